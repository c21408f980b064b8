/* The partitions of one member (state.h), topic by topic:
 *
 *     struct group_share share = {.member = m, .kind = SHARE_HELD};
 *     while (group_share_next(&share)) { ... }
 */
#ifndef NODES_BROKER_GROUPS_SHARE_H
#define NODES_BROKER_GROUPS_SHARE_H

#include "nodes/broker/groups/state.h"

enum share_kind {
    SHARE_HELD,
    SHARE_ASSIGNED, /* held, and not being revoked */
    SHARE_TARGET,
};

struct group_share {
    const struct membership *member;
    enum share_kind kind;
    uint32_t next_slot;
    const struct group_topic *topic;
    uint32_t partitions[TOPIC_PARTITIONS_MAX];
    uint32_t n; /* not 0 */
};

bool group_share_next(struct group_share *share);
uint32_t group_share_count_topics(const struct membership *m, enum share_kind kind);
/* Appends it as an assignment of classic/consumer.h. */
void group_share_encode(const struct membership *m, enum share_kind kind, struct bytes *out);

#endif
