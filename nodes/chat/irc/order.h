/* Which request of an IRC connection runs next.
 *
 * Requests run one at a time, oldest first. But one that waits for its pace, has failed, or has no
 * answer after CHAT_HOLD_MS holds up only those for its own room.
 *
 * Within a room, moderation and JOIN also overtake messages: at once if those wait for their pace,
 * and else after IRC_OVERTAKE_MS. They keep their order among requests with the same subject, and
 * overtake nothing that has failed. */
#ifndef NODES_CHAT_IRC_ORDER_H
#define NODES_CHAT_IRC_ORDER_H

#include "nodes/chat/irc/irc.h"

#define IRC_OVERTAKE_MS 200

/* Sets `subject` and `overtakes` from the request's type. */
void irc_order_classify(struct irc_request *request);
/* NULL: none may run now. Then *ret_next_ns is when one may, unless an answer comes first, or
 * UINT64_MAX. */
struct irc_request *irc_order_next(struct irc *irc, uint64_t now_ns, uint64_t *ret_next_ns);
/* True when each request waits for its pace, has failed at least once, or is held up by such a
 * one. */
bool irc_order_is_at_rest(struct irc *irc);

#endif
