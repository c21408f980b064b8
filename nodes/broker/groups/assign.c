#include "nodes/broker/groups/assign.h"

#include <stdbool.h>
#include <stdlib.h>
#include <sys/param.h>

static bool subscribes(const struct assign_member *m, uint32_t topic)
{
    return topic_set_has(&m->topics, topic);
}

/* The topic's subscriber with the fewest partitions, the first of equals; -1: there is none. */
static int32_t least_loaded_of(const struct assign_member *members, uint32_t n, uint32_t topic)
{
    int32_t best = -1;
    for (uint32_t i = 0; i < n; i++) {
        if ((best < 0 || members[i].load < members[best].load) && subscribes(&members[i], topic)) {
            best = (int32_t)i;
        }
    }
    return best;
}

/* The same for any of these topics. */
static int32_t least_loaded(const struct assign_member *members, uint32_t n,
                            const struct topic_set *topics, uint32_t n_topics)
{
    int32_t best = -1;
    uint32_t least = UINT32_MAX;
    for (uint32_t i = 0; i < n; i++) {
        if (members[i].load < least &&
            topic_set_common(&members[i].topics, topics, n_topics) >= 0) {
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
    s->owner = to;
    s->next = topic_set_has(&m->owned_topics, s->topic) ? m->first_slot[s->topic] : -1;
    m->first_slot[s->topic] = slot;
    topic_set_add(&m->owned_topics, s->topic);
    m->load++;
}

/* Takes a slot of one of these topics from the member, and returns it. */
static int32_t take(struct assign_member *m, const struct assign_slot *slots,
                    const struct topic_set *topics)
{
    uint32_t topic = (uint32_t)topic_set_common(&m->owned_topics, topics, TOPIC_SET_MAX);
    int32_t slot = m->first_slot[topic];
    m->first_slot[topic] = slots[slot].next;
    if (slots[slot].next < 0) {
        topic_set_remove(&m->owned_topics, topic);
    }
    m->load--;
    return slot;
}

/* Moves partitions until each member was settled once. False: none has moved. */
static bool balance(struct assign_member *members, uint32_t n, struct assign_slot *slots,
                    uint32_t n_topics)
{
    struct assign_member *from = NULL;
    bool has_moved = false;
    for (uint32_t i = 0; i < n; i++) {
        members[i].is_settled = false;
    }
    while ((from = most_loaded(members, n)) != NULL) {
        int32_t to = least_loaded(members, n, &from->owned_topics, n_topics);
        from->is_settled = from->load <= members[to].load + 1;
        if (!from->is_settled) {
            give(members, to, slots, take(from, slots, &members[to].topics));
            has_moved = true;
        }
    }
    return has_moved;
}

bool group_assign(struct assign_member *members, uint32_t n_members, struct assign_slot *slots,
                  uint32_t n_slots)
{
    uint32_t n_topics = 1;
    for (uint32_t i = 0; i < n_slots; i++) {
        n_topics = MAX(n_topics, slots[i].topic + 1);
    }
    int32_t *first_slots = malloc(((size_t)n_members + 1) * n_topics * sizeof(*first_slots));
    if (first_slots == NULL) {
        return false;
    }
    for (uint32_t i = 0; i < n_members; i++) {
        members[i].load = 0;
        members[i].owned_topics = (struct topic_set){0};
        members[i].first_slot = first_slots + (size_t)i * n_topics;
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
        int32_t to = least_loaded_of(members, n_members, slots[i].topic);
        if (to >= 0) {
            give(members, to, slots, (int32_t)i);
        }
    }
    while (balance(members, n_members, slots, n_topics)) {}
    free(first_slots);
    return true;
}

static void divide_topic(const struct assign_member *members, uint32_t n_members,
                         struct assign_slot *slots, uint32_t n_slots)
{
    uint32_t n_left = 0, next = 0;
    for (uint32_t i = 0; i < n_members; i++) {
        n_left += subscribes(&members[i], slots->topic);
    }
    for (uint32_t i = 0; n_left > 0; i++) {
        if (!subscribes(&members[i], slots->topic)) {
            continue;
        }
        for (uint32_t share = howmany(n_slots - next, n_left); share > 0; share--) {
            slots[next++].owner = (int32_t)i;
        }
        n_left--;
    }
}

void group_assign_ranges(const struct assign_member *members, uint32_t n_members,
                         struct assign_slot *slots, uint32_t n_slots)
{
    uint32_t first = 0;
    for (uint32_t i = 0; i < n_slots; i++) {
        slots[i].owner = -1;
        if (i + 1 == n_slots || slots[i + 1].topic != slots[i].topic) {
            divide_topic(members, n_members, slots + first, i + 1 - first);
            first = i + 1;
        }
    }
}
