#include "nodes/broker/groups/assign.h"

#include <stdbool.h>
#include <stddef.h>

static bool subscribes(const struct assign_member *m, uint32_t topic)
{
    return (m->topics >> topic & 1) != 0;
}

/* The subscriber of any of these topics with the fewest partitions, the first of equals; -1: there
 * is none. */
static int32_t least_loaded(const struct assign_member *members, uint32_t n, uint64_t topics)
{
    int32_t best = -1;
    uint32_t least = UINT32_MAX;
    for (uint32_t i = 0; i < n; i++) {
        if (members[i].load < least && (members[i].topics & topics) != 0) {
            best = (int32_t)i;
            least = members[i].load;
        }
    }
    return best;
}

/* Of those that are not settled. NULL: none has a partition to spare. */
static struct assign_member *most_loaded(struct assign_member *members, uint32_t n)
{
    struct assign_member *best = NULL;
    uint32_t most = 1;
    for (uint32_t i = 0; i < n; i++) {
        if (members[i].load > most && !members[i].is_settled) {
            best = &members[i];
            most = best->load;
        }
    }
    return best;
}

static void give(struct assign_member *members, int32_t to, struct assign_slot *slots, int32_t slot)
{
    struct assign_member *m = &members[to];
    struct assign_slot *s = &slots[slot];
    uint64_t bit = UINT64_C(1) << s->topic;
    s->owner = to;
    s->next = (m->owned_topics & bit) != 0 ? m->first_slot[s->topic] : -1;
    m->first_slot[s->topic] = slot;
    m->owned_topics |= bit;
    m->load++;
}

/* Takes a slot of one of these topics from the member, and returns it. */
static int32_t take(struct assign_member *m, const struct assign_slot *slots, uint64_t topics)
{
    int topic = __builtin_ctzll(m->owned_topics & topics);
    int32_t slot = m->first_slot[topic];
    m->first_slot[topic] = slots[slot].next;
    if (slots[slot].next < 0) {
        m->owned_topics &= ~(UINT64_C(1) << topic);
    }
    m->load--;
    return slot;
}

/* Moves partitions until each member was settled once. False: none has moved. */
static bool balance(struct assign_member *members, uint32_t n, struct assign_slot *slots)
{
    struct assign_member *from = NULL;
    bool has_moved = false;
    for (uint32_t i = 0; i < n; i++) {
        members[i].is_settled = false;
    }
    while ((from = most_loaded(members, n)) != NULL) {
        int32_t to = least_loaded(members, n, from->owned_topics);
        from->is_settled = from->load <= members[to].load + 1;
        if (!from->is_settled) {
            give(members, to, slots, take(from, slots, members[to].topics));
            has_moved = true;
        }
    }
    return has_moved;
}

void group_assign(struct assign_member *members, uint32_t n_members, struct assign_slot *slots,
                  uint32_t n_slots)
{
    for (uint32_t i = 0; i < n_members; i++) {
        members[i].load = 0;
        members[i].owned_topics = 0;
    }
    for (int32_t i = (int32_t)n_slots - 1; i >= 0; i--) { /* so the lowest ones move first */
        struct assign_slot *s = &slots[i];
        if (s->owner >= 0 && subscribes(&members[s->owner], s->topic)) {
            give(members, s->owner, slots, i);
        } else {
            s->owner = -1;
        }
    }
    for (uint32_t i = 0; i < n_slots; i++) {
        if (slots[i].owner >= 0) {
            continue;
        }
        int32_t to = least_loaded(members, n_members, UINT64_C(1) << slots[i].topic);
        if (to >= 0) {
            give(members, to, slots, (int32_t)i);
        }
    }
    while (balance(members, n_members, slots)) {}
}
