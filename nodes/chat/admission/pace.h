/* How often a user may send. A user has a pace in each room, which is higher from the role of VIP
 * on, and one for all rooms together. Each node counts for itself, in slots that users may share.
 * The fold has its own limit for each room (views/chat/chat.h).
 *
 * Only for the node that runs the room's requests. Elsewhere, send the request, and use the
 * `retry_ms` of its refusal. */
#ifndef NODES_CHAT_ADMISSION_PACE_H
#define NODES_CHAT_ADMISSION_PACE_H

#include "nodes/chat/chat_priv.h"

/* `burst` requests at once, and then one in each interval. */
struct pace {
    uint32_t interval_ms, burst;
};

struct pace_sender {
    const char *user;
    const char *room; /* "": the request has none */
    enum account_role role;
};

/* The time until the user may send a message in the room; 0: now. */
int64_t pace_message_wait_ms(struct chat *chat, const struct pace_sender *sender);
/* The pace that causes this time. */
struct pace pace_exceeded(struct chat *chat, const struct pace_sender *sender);
/* `address` is as in a connection. */
void pace_count_message(struct chat *chat, const struct pace_sender *sender, uint64_t address);
/* The slot of the user's last message in the room; NULL: it is forgotten. */
const struct rate_slot *pace_last_message(struct chat *chat, const char *user, const char *room);
/* Messages at this pace pass both the node's limit for the room and the fold's. */
struct pace pace_advised(struct chat *chat, const struct pace_sender *sender);

/* Counts another type of request, which has a viewer's pace. Otherwise returns the time to wait. */
int64_t pace_take_request(struct chat *chat, const struct pace_sender *sender, const char *type);

#endif
