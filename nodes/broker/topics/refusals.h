/* The names whose creation has failed, as a part of the fold of `meta` (MetaTopicRefusal).
 *
 * MirrorMaker only warns of a refused topic, and then produces to it. A creation by first use would
 * give it the default retention and cleanup policy. So such a name can only be created explicitly.
 *
 * When all slots are used, a name that was not refused for a day makes room. If there is none, a
 * refusal can't be recorded, and so no topic is created by first use. Pure; any thread. */
#ifndef NODES_BROKER_TOPICS_REFUSALS_H
#define NODES_BROKER_TOPICS_REFUSALS_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#define REFUSALS_MAX    8192U
#define REFUSALS_KEY    "topic_refusal/"
#define REFUSALS_LEVEL  3
#define REFUSAL_KEPT_MS 86400000

struct cluster;
struct cluster_record;

struct refusal {
    uint32_t name_hash; /* after a collision, another name also needs an explicit creation */
    int64_t time_ms;    /* 0: the slot is free */
};

/* Zeroed: empty. */
struct refusals {
    struct refusal *slots;
    uint32_t n_slots;
};

/* Overwrites `ret_copy`. WEIR_ENOMEM. */
int refusals_copy(const struct refusals *from, struct refusals *ret_copy);
void refusals_close(struct refusals *all);

bool refusals_forbid_first_use(const struct refusals *all, const char *name, int64_t now_ms);

/* These change the planner's copy. True: `r` has the record of that change; its errors stick. */
bool refusals_add(struct refusals *all, const char *name, int64_t now_ms, struct cluster_record *r);
bool refusals_remove(struct refusals *all, const char *name, struct cluster_record *r);

/* False: rejected, or no memory. */
bool refusals_fold(struct cluster *c, const char *key, const uint8_t *value, size_t len);
void refusals_put(struct cluster_record *r, const struct refusals *all, uint32_t slot);

#endif
