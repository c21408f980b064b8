/* Assigns partitions to the members of a consumer group: a pure function. Any thread; no memory of
 * its own.
 *
 * Sticky: a partition only leaves its owner for the balance. Balanced: no single move would make
 * the loads of two members more equal. When all members subscribe to the same topics, loads differ
 * by one partition at most, with as few moves as that takes. */
#ifndef NODES_BROKER_GROUPS_ASSIGN_H
#define NODES_BROKER_GROUPS_ASSIGN_H

#include <stdbool.h>
#include <stdint.h>

#define GROUP_TOPICS_MAX 64 /* of one group: bits of assign_member.topics */

struct assign_member {
    uint64_t topics; /* those it subscribes to, one bit each */
    uint32_t load;   /* out: partitions it gets */
    /* Used during the call: */
    uint64_t owned_topics;
    int32_t first_slot[GROUP_TOPICS_MAX]; /* of each owned topic */
    bool is_settled;                      /* it had nothing to give away */
};

struct assign_slot {
    uint32_t topic; /* bit */
    int32_t owner;  /* index of a member, -1: none; before and after */
    int32_t next;   /* used during the call: of the same owner and topic; -1: none */
};

/* Slots that no member subscribes to end with owner -1. Takes O(slots) plus O(members)
 * for each partition that moves. */
void group_assign(struct assign_member *members, uint32_t n_members, struct assign_slot *slots,
                  uint32_t n_slots);

#endif
