/* The relay's side of the command link: sends the requests that need a log-in to a node, and
 * restores log-ins and rooms at the next node. Each request gets exactly one answer.
 *
 * A node does the same for the rooms that it does not serve. It has a link for each partition of
 * the homes, and checks log-ins itself. */
#ifndef NODES_CHAT_LINK_FORWARD_H
#define NODES_CHAT_LINK_FORWARD_H

#include "nodes/chat/chat_priv.h"

struct request;

/* Requests without an answer, in bytes with their bookkeeping. More get `busy`. */
#define FORWARD_BYTES_PER_VIEWER_MAX (64u << 10)
#define FORWARD_BYTES_MAX            (16u << 20)

/* Sets chat->forwarder on a relay; does nothing on a node. WEIR_ENOMEM. */
int forward_start(struct chat *chat, struct error *err);
/* Ends the link. No request is answered afterwards. */
void forward_stop(struct chat *chat);
/* After all connections have closed. */
void forward_free(struct chat *chat);

/* The connection has entered or left the room. On a node also: it has logged in, or the room has
 * moved away. */
void forward_presence(struct conn *c, const char *room);
/* On a node: the notices that the connection wants in the room have changed. */
void forward_wants(struct conn *c, const char *room);
/* On a node: requests may wait behind the connection's own submissions. One has ended now. */
void forward_continue(struct conn *c);
/* submit.c. True if requests for this partition of the homes could overtake a submission of the
 * connection. Such a submission no longer waits to be combined with others. */
bool conn_submits_to(struct conn *c, uint32_t partition);

/* False: this process runs this request itself, now. r->command may be NULL. */
bool forward_request(struct conn *c, const struct request *r);
/* On a node, for a viewer at a relay: asks a home for the user's badges. remote_describe follows.
 * False: this node's own views must do. */
bool forward_description(struct conn *c, const char *room);
/* The connection closes. */
void forward_forget(struct conn *c);
/* As person_put, from what the node has sent with the answer that is being delivered. False:
 * this node reads its own views. */
bool forward_person_put(struct bytes *out, const struct conn *c, const char *room);
/* On a relay: the ticket that stands for the connection's log-in. NULL: a node is being asked;
 * repeat the call soon. */
const char *forward_login_ticket(const struct conn *c, const char *room);
/* As irc_skip_echo. The message may arrive before or after its `ack`. */
void forward_skip_echo(struct chat *chat, const char *room, const char *user, const char *nonce,
                       int64_t offset);

#endif
