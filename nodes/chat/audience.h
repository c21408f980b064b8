/* Keeps the rooms of protected channels to those who may watch
 * (nodes/services/admission/watcher.h). A node knows from its views what is protected, and a relay
 * from its feed. */
#ifndef NODES_CHAT_AUDIENCE_H
#define NODES_CHAT_AUDIENCE_H

#include "nodes/chat/command.h"
#include "nodes/site/audience/ticket.h"

/* True when the readers of the room need a right. */
bool chat_is_protected(struct chat *chat, const char *name);

/* For a request about a room. Its member `ticket` counts, or else the one that the connection has
 * joined with. Results as in source.h; after a negative one, the client got an error. With `wait`
 * NULL it does not wait. */
int request_check_right(struct conn *c, const struct request *r, struct source_wait *wait);
/* A copy of the request's ticket for its sub, or NULL. */
char *request_copy_ticket(const struct request *r);
/* On a node: the ticket that stands for the connection's log-in. */
void conn_login_ticket(const struct conn *c, const char *room, char ret_ticket[WATCH_TICKET_SIZE]);

/* For a new room. */
void room_note_audience(struct room *room);
/* The audience of this channel has changed; NULL: of any channel. */
void rooms_check_audience(struct chat *chat, const char *name);
/* Twice a second. It removes the readers who have lost the right, and the relays that have lost the
 * operator's trust. */
void rooms_check_readers(struct chat *chat);

#endif
