/* Some of a group's topics, by their indexes. A zeroed set is empty. */
#ifndef NODES_BROKER_GROUPS_TOPIC_SET_H
#define NODES_BROKER_GROUPS_TOPIC_SET_H

#include <stdbool.h>
#include <stdint.h>
#include <string.h>

#define TOPIC_SET_WORDS 65u
#define TOPIC_SET_MAX   (TOPIC_SET_WORDS * 64u) /* more than a cluster can have */

struct topic_set {
    uint64_t words[TOPIC_SET_WORDS];
};

static inline bool topic_set_has(const struct topic_set *set, uint32_t topic)
{
    return (set->words[topic / 64] >> (topic % 64) & 1) != 0;
}

static inline void topic_set_add(struct topic_set *set, uint32_t topic)
{
    set->words[topic / 64] |= UINT64_C(1) << (topic % 64);
}

static inline void topic_set_remove(struct topic_set *set, uint32_t topic)
{
    set->words[topic / 64] &= ~(UINT64_C(1) << (topic % 64));
}

static inline bool topic_set_equal(const struct topic_set *a, const struct topic_set *b)
{
    return memcmp(a, b, sizeof(*a)) == 0;
}

/* The lowest topic that both have; -1: none. Their topics are below `n_topics`. */
static inline int32_t topic_set_common(const struct topic_set *a, const struct topic_set *b,
                                       uint32_t n_topics)
{
    for (uint32_t i = 0; i * 64 < n_topics; i++) {
        if ((a->words[i] & b->words[i]) != 0) {
            return (int32_t)(i * 64) + __builtin_ctzll(a->words[i] & b->words[i]);
        }
    }
    return -1;
}

#endif
