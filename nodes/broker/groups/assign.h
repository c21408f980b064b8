/* Assigns partitions to the members of a consumer group: pure functions. Any thread.
 *
 * group_assign is Kafka's `uniform`.
 * Sticky: a partition only leaves its owner for the balance. Balanced: no single move would make
 * the loads of two members more equal. When all members subscribe to the same topics, loads differ
 * by one partition at most, with as few moves as that takes. */
#ifndef NODES_BROKER_GROUPS_ASSIGN_H
#define NODES_BROKER_GROUPS_ASSIGN_H

#include <stdbool.h>
#include <stdint.h>

#include "nodes/broker/groups/topic_set.h"

struct assign_member {
    struct topic_set topics; /* those it subscribes to */
    uint32_t load;           /* out: partitions it gets */
    /* Used during the call: */
    struct topic_set owned_topics;
    int32_t *first_slot; /* of each owned topic */
    bool is_settled;     /* it had nothing to give away */
};

struct assign_slot {
    uint32_t topic; /* index */
    int32_t owner;  /* index of a member, -1: none; before and after */
    int32_t next;   /* used during the call: of the same owner and topic; -1: none */
};

/* Slots that no member subscribes to end with owner -1. Takes O(slots) plus O(members)
 * for each partition that moves. False: no memory. */
bool group_assign(struct assign_member *members, uint32_t n_members, struct assign_slot *slots,
                  uint32_t n_slots);
/* Kafka's `range`: the subscribers of a topic get consecutive partitions, in the members' order. So
 * equal partitions of equally large topics meet at one member. A topic's slots must be adjacent. */
void group_assign_ranges(const struct assign_member *members, uint32_t n_members,
                         struct assign_slot *slots, uint32_t n_slots);

#endif
