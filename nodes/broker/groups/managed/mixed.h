/* Classic consumers in a managed group, during a rolling change of the protocol.
 *
 *     classic group --a member of KIP-848 joins--> managed group
 *           ^---only classic members remain, all settled---'
 *
 * JoinGroup acts as a heartbeat with all fields, SyncGroup fetches its answer, and Heartbeat asks
 * for the next JoinGroup. A member's generation is its epoch. */
#ifndef NODES_BROKER_GROUPS_MANAGED_MIXED_H
#define NODES_BROKER_GROUPS_MANAGED_MIXED_H

#include "nodes/broker/groups/classic/member.h"
#include "nodes/broker/groups/managed/managed.h"

struct mixed_join {
    struct classic_join join;
    char new_id[CLASSIC_MEMBER_ID_MAX + 1]; /* for a member without one */
    /* Other topics are left out of the subscription. NULL: all are allowed. */
    bool (*may_describe)(const void *data, const char *topic);
    const void *data;
};

int16_t mixed_join(struct managed_group *g, const struct mixed_join *request, uint64_t now_ns,
                   struct managed_answer *ret_answer);
int16_t mixed_sync(struct managed_group *g, const struct classic_sync *sync, uint64_t now_ns,
                   struct managed_answer *ret_answer);
int16_t mixed_heartbeat(struct managed_group *g, const struct classic_sender *sender,
                        uint64_t now_ns);
/* Also for members of KIP-848, which tools remove by their instance id. */
int16_t mixed_leave(struct managed_group *g, const struct classic_sender *sender);

/* Copies the members and their partitions into a new group. On failure, free that. */
int16_t mixed_from_classic(struct managed_group *g, const struct classic_group *from,
                           uint64_t now_ns);
/* The classic group that replaces `g`. Its first record must come with group_drop_managed. NULL: it
 * is too early, or there is no memory. */
struct classic_group *mixed_to_classic(const struct managed_group *g, struct classic_host *host,
                                       uint64_t now_ns);

#endif
