#include "nodes/services/directory/live_set.h"

#include <stdio.h>
#include <stdlib.h>

#include "base/error.h"

static uint32_t hash_of(uint64_t position)
{
    return map_hash(&position, sizeof(position));
}

/* --- Changes --- */

static void channel_free(struct live_set *set, struct live_channel *ch)
{
    map_remove(&set->by_name, &ch->link);
    map_remove(&set->by_position, &ch->position_link);
    list_remove(&ch->in_order);
    list_remove(&ch->in_recent);
    free(ch);
}

/* NULL: out of memory. */
static struct live_channel *channel_new(struct live_set *set, const char *name)
{
    struct live_channel *ch = calloc(1, sizeof(*ch));
    if (ch == NULL) {
        return NULL;
    }
    (void)snprintf(ch->name, sizeof(ch->name), "%s", name);
    ch->has_ended = true;
    list_init(&ch->in_order);
    list_init(&ch->in_recent);
    map_add(&set->by_name, &ch->link, map_hash_text(ch->name));
    return ch;
}

static void move_to_end(struct live_set *set, struct live_channel *ch)
{
    if (ch->position != 0) {
        map_remove(&set->by_position, &ch->position_link);
    }
    ch->position = ++set->newest;
    map_add(&set->by_position, &ch->position_link, hash_of(ch->position));
    list_remove(&ch->in_order);
    list_push_back(&set->in_order, &ch->in_order);
}

static void mark_recent(struct live_set *set, struct live_channel *ch)
{
    ch->changed_ms = set->now_ms;
    list_remove(&ch->in_recent);
    list_push_back(&set->recent, &ch->in_recent);
    set->version++;
}

static void channel_end(struct live_set *set, struct live_channel *ch)
{
    if (!ch->has_ended) {
        ch->has_ended = true;
        move_to_end(set, ch);
        mark_recent(set, ch);
    }
}

int live_set_put(struct live_set *set, const char *name, uint64_t broadcast, int64_t started_ms)
{
    struct live_channel *ch = MAP_GET(&set->by_name, name, struct live_channel, name);
    if (ch == NULL) {
        ch = channel_new(set, name);
    }
    if (ch == NULL) {
        return WEIR_ENOMEM;
    }
    ch->round = set->round;
    if (!ch->has_ended && ch->broadcast == broadcast && ch->started_ms == started_ms) {
        return 0;
    }
    bool is_news = set->was_filled || started_ms > set->wall_ms - LIVE_SET_RECENT_MS;
    if (ch->has_ended && (is_news || !list_empty(&ch->in_recent))) {
        mark_recent(set, ch);
    }
    ch->has_ended = false;
    ch->broadcast = broadcast;
    ch->started_ms = started_ms;
    move_to_end(set, ch);
    return 0;
}

void live_set_end(struct live_set *set, const char *name)
{
    struct live_channel *ch = MAP_GET(&set->by_name, name, struct live_channel, name);
    if (ch != NULL) {
        channel_end(set, ch);
    }
}

void live_set_begin_filling(struct live_set *set)
{
    set->round++;
}

void live_set_finish_filling(struct live_set *set)
{
    MAP_FOREACH(it, &set->by_name)
    {
        struct live_channel *ch = container_of(it, struct live_channel, link);
        if (ch->round != set->round) {
            channel_end(set, ch);
        }
    }
    set->was_filled = true;
}

void live_set_advance(struct live_set *set, uint64_t now_ms, int64_t wall_ms)
{
    set->now_ms = now_ms;
    set->wall_ms = wall_ms;
    LIST_FOREACH_SAFE(it, next, &set->recent)
    {
        struct live_channel *ch = list_entry(it, struct live_channel, in_recent);
        if (now_ms - ch->changed_ms < LIVE_SET_RECENT_MS) {
            return;
        }
        set->version++;
        list_remove(&ch->in_recent);
        if (ch->has_ended) {
            channel_free(set, ch);
        }
    }
}

void live_set_init(struct live_set *set)
{
    *set = (struct live_set){0};
    list_init(&set->in_order);
    list_init(&set->recent);
}

void live_set_close(struct live_set *set)
{
    MAP_FOREACH(it, &set->by_name)
    {
        channel_free(set, container_of(it, struct live_channel, link));
    }
}

/* --- Queries --- */

const struct live_channel *live_set_find(const struct live_set *set, const char *name)
{
    const struct live_channel *ch = MAP_GET(&set->by_name, name, struct live_channel, name);
    return ch != NULL && !ch->has_ended ? ch : NULL;
}

static const struct live_channel *in_order_at(const struct live_set *set, struct list *it)
{
    return it != &set->in_order ? list_entry(it, struct live_channel, in_order) : NULL;
}

const struct live_channel *live_set_after(const struct live_set *set, uint64_t position)
{
    if (position == 0) {
        return in_order_at(set, set->in_order.next);
    }
    MAP_FIND(it, &set->by_position, hash_of(position))
    {
        const struct live_channel *ch = container_of(it, struct live_channel, position_link);
        if (ch->position == position) {
            return in_order_at(set, ch->in_order.next);
        }
    }
    /* That channel has changed again. Most readers are near the end. */
    const struct live_channel *first = NULL;
    const struct live_channel *ch = in_order_at(set, set->in_order.prev);
    for (; ch != NULL && ch->position > position; ch = in_order_at(set, ch->in_order.prev)) {
        first = ch;
    }
    return first;
}

const struct live_channel *live_set_recent(const struct live_set *set,
                                           const struct live_channel *later)
{
    struct list *it = later != NULL ? later->in_recent.prev : set->recent.prev;
    return it != &set->recent ? list_entry(it, struct live_channel, in_recent) : NULL;
}
