/* The listed channels of the whole site that are live and have video, in the order of their
 * changes. Every front node has this set, because an entry is small and rarely changes. It
 * feeds the news, so it has no reruns. Pure. */
#ifndef NODES_SERVICES_DIRECTORY_LIVE_SET_H
#define NODES_SERVICES_DIRECTORY_LIVE_SET_H

#include "base/list.h"
#include "base/map.h"
#include "views/name.h"

/* A change is recent for so long. Then a channel that has ended is dropped. */
#define LIVE_SET_RECENT_MS 90000

struct live_channel {
    char name[NAME_LEN_MAX + 1];
    bool has_ended;
    uint64_t broadcast;
    int64_t started_ms;
    uint64_t position; /* of its last change */

    /* The set's own. */
    struct map_link link, position_link;
    struct list in_order, in_recent;
    uint64_t changed_ms, round;
};

struct live_set {
    struct map by_name, by_position;
    struct list in_order, recent; /* the oldest change first */
    uint64_t newest;              /* position */
    uint64_t version;             /* grows when the recent changes differ */
    uint64_t round;
    bool was_filled;
    uint64_t now_ms;
    int64_t wall_ms;
};

void live_set_init(struct live_set *set);
void live_set_close(struct live_set *set);
/* Sets the time of further changes, and forgets old ones. `now_ms` never falls. */
void live_set_advance(struct live_set *set, uint64_t now_ms, int64_t wall_ms);

/* `name` is valid. WEIR_ENOMEM. */
int live_set_put(struct live_set *set, const char *name, uint64_t broadcast, int64_t started_ms);
void live_set_end(struct live_set *set, const char *name);
/* Between these two, a source puts all its channels. The second one ends all others. Before the
 * first filling is finished, only channels that have just started count as recent. */
void live_set_begin_filling(struct live_set *set);
void live_set_finish_filling(struct live_set *set);

/* The results are valid until the set changes. NULL: there is none. */
const struct live_channel *live_set_find(const struct live_set *set, const char *name);
/* The first change behind a position. These two also give channels that have ended. */
const struct live_channel *live_set_after(const struct live_set *set, uint64_t position);
/* The recent change before `later`; with NULL the newest one. */
const struct live_channel *live_set_recent(const struct live_set *set,
                                           const struct live_channel *later);

#endif
