#include "nodes/maintenance/recordings/pack_backlog.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/system/map_key.h"
#include "views/recording/stored.h"

struct backlog_entry {
    struct map_link link;
    struct list in_list;
    uint64_t broadcast;
    bool is_pending;
    char channel[NAME_LEN_MAX + 1];
};

static struct backlog_entry *find(const struct pack_backlog *b, uint64_t broadcast)
{
    return MAP_GET_KEY(&b->known, broadcast, struct backlog_entry, broadcast);
}

static void add(struct pack_backlog *b, struct list *round, const char *channel, uint64_t broadcast)
{
    if (find(b, broadcast) != NULL || !node_serves_channel(b->node, channel)) {
        return;
    }
    struct backlog_entry *e = calloc(1, sizeof(*e));
    if (e == NULL) {
        b->needs_walk = true;
        return;
    }
    e->broadcast = broadcast;
    e->is_pending = true;
    (void)snprintf(e->channel, sizeof(e->channel), "%s", channel);
    map_add(&b->known, &e->link, map_hash(&broadcast, sizeof(broadcast)));
    list_push_back(round, &e->in_list);
}

static void drop(struct pack_backlog *b, struct backlog_entry *e)
{
    map_remove(&b->known, &e->link);
    list_remove(&e->in_list);
    free(e);
}

void pack_backlog_set_pending(struct pack_backlog *b, uint64_t broadcast)
{
    struct backlog_entry *e = find(b, broadcast);
    if (e != NULL && !e->is_pending) {
        e->is_pending = true;
        list_remove(&e->in_list);
        list_push_back(&b->next_round, &e->in_list);
    }
}

void pack_backlog_forget(struct pack_backlog *b, uint64_t broadcast)
{
    struct backlog_entry *e = find(b, broadcast);
    if (e != NULL) {
        drop(b, e);
    }
}

/* --- Rounds --- */

static int add_stored(void *data, const struct recording *r)
{
    struct pack_backlog *b = data;
    if (!r->moved && !r->deleted) {
        add(b, &b->this_round, r->channel, r->id);
    }
    return 0;
}

static void walk_step(struct pack_backlog *b)
{
    struct views *views = b->node->views;
    uint32_t partition = b->place.partition;
    if (partition >= views_partitions(views, VIEW_LIFECYCLE)) {
        b->is_walking = false;
        return;
    }
    int rc = 0;
    if (views_hold(views, VIEW_LIFECYCLE, partition)) {
        rc = recordings_stored_in(views, &b->place, 1, add_stored, b);
    }
    if (rc < 0) {
        b->needs_walk = true;
    }
    if (rc != 1) {
        b->place = (struct lifecycle_place){.partition = partition + 1};
    }
}

/* NULL: this node no longer serves it, and it was dropped. */
static const struct backlog_entry *settle_first(struct pack_backlog *b, struct list *from)
{
    struct backlog_entry *e = list_entry(list_pop(from), struct backlog_entry, in_list);
    e->is_pending = false;
    list_push_back(&b->settled, &e->in_list);
    if (!node_serves_channel(b->node, e->channel)) {
        drop(b, e);
        return NULL;
    }
    return e;
}

void pack_backlog_begin_round(struct pack_backlog *b)
{
    list_move_all(&b->this_round, &b->next_round);
    if (b->needs_walk) {
        b->needs_walk = !views_ready(b->node->views) || !homes_are_known(b->node->homes);
        b->is_walking = true;
        b->place = (struct lifecycle_place){0};
        list_move_all(&b->unchecked, &b->settled);
    }
}

bool pack_backlog_step(struct pack_backlog *b, char ret_channel[NAME_LEN_MAX + 1],
                       uint64_t *ret_broadcast)
{
    if (!list_empty(&b->this_round)) {
        const struct backlog_entry *e = settle_first(b, &b->this_round);
        if (e != NULL) {
            memcpy(ret_channel, e->channel, sizeof(e->channel));
            *ret_broadcast = e->broadcast;
        }
    } else if (!list_empty(&b->unchecked)) {
        (void)settle_first(b, &b->unchecked);
    } else if (b->is_walking) {
        walk_step(b);
    } else {
        return false;
    }
    return true;
}

/* --- Changes --- */

static void on_record(void *data, const struct view_event *event)
{
    struct pack_backlog *b = data;
    const struct lifecycle_outcome *o = event->outcome;
    if (event->verdict != VERDICT_OK || o == NULL || o->changes_no_video || o->broadcast == 0) {
        return;
    }
    add(b, &b->next_round, o->channel, o->broadcast);
    if (o->discards || o->deleted) { /* the round forgets one that has left this disk */
        pack_backlog_set_pending(b, o->broadcast);
    }
    for (const struct lifecycle_copy *c = o->copies; c != NULL; c = c->next) {
        add(b, &b->next_round, o->channel, c->broadcast);
        pack_backlog_set_pending(b, c->broadcast);
    }
}

static void on_skipped(void *data, enum view_topic topic, uint32_t partition)
{
    struct pack_backlog *b = data;
    (void)topic;
    (void)partition;
    b->needs_walk = true;
}

static void on_homes_changed(void *data)
{
    struct pack_backlog *b = data;
    const struct homes *homes = b->node->homes;
    for (uint32_t p = 0; p < homes_partitions(homes); p++) {
        if (b->served[p] != homes_serves(homes, p)) {
            b->served[p] = !b->served[p];
            b->needs_walk = true;
        }
    }
}

void pack_backlog_open(struct pack_backlog *b, const struct node *node)
{
    *b = (struct pack_backlog){.node = node,
                               .needs_walk = true,
                               .records = {.data = b, .event = on_record, .skipped = on_skipped},
                               .homes = {.data = b, .changed = on_homes_changed}};
    list_init(&b->this_round);
    list_init(&b->next_round);
    list_init(&b->settled);
    list_init(&b->unchecked);
    views_listen(node->views, VIEW_LIFECYCLE, &b->records);
    homes_listen(node->homes, &b->homes);
    on_homes_changed(b);
}

void pack_backlog_close(struct pack_backlog *b)
{
    if (b->node == NULL) {
        return;
    }
    views_unlisten(&b->records);
    homes_unlisten(&b->homes);
    MAP_FOREACH(it, &b->known)
    {
        drop(b, container_of(it, struct backlog_entry, link));
    }
}
