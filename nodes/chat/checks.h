/* What requests need from the accounts and the follows, kept until a record changes it.
 *
 * Each query answers as the view would now. Only successful reads are kept, and without memory
 * nothing is. Bans, a room's settings and the right to a protected room are never kept. Only nodes
 * use this: a relay forwards the requests of users. */
#ifndef NODES_CHAT_CHECKS_H
#define NODES_CHAT_CHECKS_H

#include "nodes/chat/person.h"

void checks_start(struct chat *chat);
void checks_stop(struct chat *chat);
/* The connection's log-in ends. */
void checks_forget(struct conn *c);

/* As accounts_by_token, for the connection's token. */
int checks_identity(struct conn *c, struct account_identity *ret_id);
/* Results as of accounts_channel. */
int checks_channel(struct chat *chat, const char *name, struct request_channel *ret_channel);
/* The user's role in the room, for a request that has its identity and its channel. */
enum account_role checks_role(struct conn *c, const struct request *r);
/* Since when that user follows the channel; 0: no follower. */
int64_t checks_follows_ms(struct conn *c, const struct request *r);
/* As person_color, for the request's user. */
void checks_color(struct conn *c, const struct request *r, char ret_color[PERSON_COLOR_SIZE]);
/* True: the accounts give the channel no audience. False: ask the view. */
bool checks_is_public(struct chat *chat, const char *name);
/* The channel's setting `chat_off`. False also while that can't be read. */
bool checks_chat_is_off(struct chat *chat, const char *name);

#endif
