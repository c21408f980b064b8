/* Users on Weir's own protocol: their log-in, the decision about each request, and what replies
 * show them. Loop thread. */
#ifndef NODES_BROKER_ACCESS_NATIVE_H
#define NODES_BROKER_ACCESS_NATIVE_H

#include "proto/messages.h"

struct conn;

/* native_login.c. Takes a BROKER_LOGIN. 0: another one must follow. 1: c->session is set, and the
 * welcome needs `ret_proof`. WEIR_EAUTH, and other errors that end the connection. */
struct scram_message;
int access_take_login(struct conn *c, const Weir__AccessLogin *m, struct scram_message *ret_proof,
                      struct error *err);

/* native_requests.c. 0: the request may be handled. WEIR_EAUTH: `err` names the missing right. */
int access_check_request(const struct conn *c, enum message_type type, const ProtobufCMessage *head,
                         struct error *err);

/* native_replies.c. message_put, without the topics and groups that the user may not see. */
void access_put_reply(const struct conn *c, struct bytes *out, enum message_type type,
                      uint64_t correlation, const ProtobufCMessage *head);

/* native_admin.c */
int broker_handle_access_change(struct conn *c, const struct frame *frame,
                                const ProtobufCMessage *head, struct error *err);
int broker_handle_access_describe(struct conn *c, const struct frame *frame,
                                  const ProtobufCMessage *head, struct error *err);
/* For a list that is built in slices. */
bool access_sees_group(const struct conn *c, const char *name);

#endif
