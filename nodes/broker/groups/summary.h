/* A group, whatever its kind of members, for lists and descriptions. The partition must be ready.
 * Pointers are valid until the next change of the group. */
#ifndef NODES_BROKER_GROUPS_SUMMARY_H
#define NODES_BROKER_GROUPS_SUMMARY_H

#include "nodes/broker/groups/coordinator_priv.h"

struct group_summary {
    const char *name;
    /* Each may be NULL; at most one of the first three is set. */
    const struct group_state *native;
    const struct classic_group *classic;
    const struct managed_group *managed;
    const struct view_group *known;
    const char *protocol_type; /* of Kafka's members, also after they left; else "" */
    const char *state;         /* Kafka's name; a constant */
    bool is_managed;           /* by KIP-848, also after its members left */
    uint64_t generation;
    uint32_t n_members;
};

/* False: no such group. Offsets of an open transaction are enough for a group to exist. */
bool part_summary(struct groups_part *part, const char *group, struct group_summary *ret_summary);
/* Calls `visit` at most part_groups_max times. */
void part_each_group(struct groups_part *part,
                     void (*visit)(void *data, const struct group_summary *summary), void *data);
size_t part_groups_max(const struct groups_part *part);

#endif
