/* What a relay keeps of a room to answer readers: the newest events, some older pages, and the
 * anonymous state. All rooms share one limit; the least recently used pages go first. Pure. */
#ifndef NODES_CHAT_FEED_KEPT_H
#define NODES_CHAT_FEED_KEPT_H

#include "base/limits/lru.h"
#include "nodes/chat/feed/wire.h"

#define KEPT_NEWEST_MAX 256 /* events */
#define KEPT_OLDER_MAX  16  /* pages */

/* All events of a room in (low, high] that the cluster keeps. */
struct span {
    struct lru_entry cached;
    struct kept *kept;
    struct list in_room;
    int64_t low, high;
    struct room_event *events; /* oldest first; they own their JSON */
    unsigned n, cap;
};

struct kept {
    struct lru *pool;
    struct span newest; /* its `high` is the room's position; its size includes `state` */
    struct list older;
    unsigned n_older;
    int64_t kept_from;
    struct bytes state; /* empty: unknown */
};

void kept_pool_init(struct lru *pool, size_t size_max);
void kept_init(struct kept *kept, struct lru *pool);
/* Forgets everything but the position, and releases all memory. */
void kept_clear(struct kept *kept);

static inline int64_t kept_position(const struct kept *kept)
{
    return kept->newest.high;
}
/* The room has no event between the position and this offset. A lower offset has no effect. */
void kept_advance(struct kept *kept, int64_t offset);
/* The next event of the room. */
void kept_append(struct kept *kept, const struct room_event *event);
/* The answer to FEED_AFTER or FEED_BEFORE. WEIR_EPROTO, WEIR_ENOMEM. */
int kept_add_page(struct kept *kept, const struct feed_frame *answer);
int kept_set_state(struct kept *kept, const uint8_t *members, size_t n);

/* As in struct source. False: events are lacking, and the callback has not run. */
bool kept_read_after(struct kept *kept, int64_t after, struct source_page *page);
bool kept_read_before(struct kept *kept, int64_t before, struct source_page *page);
/* True when the newest page would add events. Most readers need only that one. */
bool kept_lacks_newest(const struct kept *kept);

#endif
