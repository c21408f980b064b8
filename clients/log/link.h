/* One connection to one broker: dials, proves the secret, matches replies to requests, sends pings.
 * The client has one per broker; the command line uses it directly to query single nodes. The
 * protocol is in docs/reference/protocol.md.
 *
 * Requests of one turn of the loop are sent in one write. Requests in flight and unsent bytes are
 * limited. Loop thread only; callbacks come later, unless a function says otherwise. */
#ifndef CLIENTS_LOG_LINK_H
#define CLIENTS_LOG_LINK_H

#include "base/env.h"
#include "proto/messages.h"

/* End of an error message about a silent peer. */
#define LINK_SILENT_HELP "; is it the port of broker=, and do both sides speak TLS?"

struct broker_link;
struct link_user;

struct broker_link_events {
    void *data;
    /* The handshake is done: requests may be made. `welcome` is borrowed. */
    void (*ready)(void *data, struct broker_link *link, const Weir__BrokerWelcome *welcome);
    /* An unsolicited frame (BROKER_LEADERS), its head unpacked; borrowed. May be NULL. */
    void (*pushed)(void *data, struct broker_link *link, const struct frame *frame,
                   const ProtobufCMessage *head);
    /* The link failed, after its requests were completed. It is freed after this. */
    void (*closed)(void *data, struct broker_link *link, const struct error *why);
};

struct broker_request;
/* Status 0: a reply as expected; `reply` and `head` (of the expected type) are borrowed. An error
 * reply: its code and head (BrokerError), with a text. No reply: WEIR_ECLOSED (never sent) or
 * WEIR_EUNKNOWN (sent), both NULL. It runs once, except for a fetch whose answer `continues`: that
 * request stays active. */
typedef void (*broker_reply_cb)(struct broker_request *req, int status, const struct frame *reply,
                                const ProtobufCMessage *head);
struct broker_request {
    void *data;
    broker_reply_cb cb;
    struct broker_link *link; /* valid while it is active */
    uint64_t correlation;
    uint64_t sent_at; /* position in the link's output, bytes */
    uint16_t expected;
    bool active;
};

/* Starts dialling over `sockets` (NULL: env's own; net/tls.h has encrypted ones). Later errors come
 * with `closed`. The strings are copied. */
int broker_link_open(struct env *env, struct env *sockets, const char *host, uint16_t port,
                     const char *secret, const char *name, const struct broker_link_events *events,
                     struct broker_link **ret_link, struct error *err);
/* Right after broker_link_open: logs in as this user (user.h) instead of proving the secret. The
 * user is borrowed until the link is closed. NULL: no effect. */
void broker_link_log_in(struct broker_link *link, struct link_user *user);
/* Completes its requests inside this call; `closed` does not run. cb (may be NULL) runs when the
 * connection is closed. */
void broker_link_close(struct broker_link *link, void (*cb)(void *data), void *data);
/* When the broker last sent something, or when dialling started. A silent broker is pinged every
 * half second. */
uint64_t broker_link_received_ns(const struct broker_link *link);
/* Sends a request; head and attachment are copied. WEIR_EUNAVAILABLE (not ready), WEIR_EBUSY (too
 * many), WEIR_ENOMEM, WEIR_ETOOBIG: cb does not run. */
int broker_link_request(struct broker_link *link, enum message_type type,
                        const ProtobufCMessage *head, const void *attachment, size_t len,
                        enum message_type expected, struct broker_request *req, broker_reply_cb cb);
/* Cancels a request: cb does not run. No effect when it is not active. */
void broker_request_cancel(struct broker_request *req);

#endif
