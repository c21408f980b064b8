#include "nodes/api/webhooks/collection.h"

#include <stdlib.h>
#include <string.h>

#include "nodes/api/webhooks/health.h"
#include "nodes/api/webhooks/owner.h"
#include "nodes/api/webhooks/places.h"
#include "nodes/api/webhooks/sender.h"
#include "nodes/homes/homes.h"
#include "views/accounts/restored.h"

/* Between two records of the places. After a crash, the deliveries of these events still exist, so
 * they are not stored again. */
#define EVENTS_UNSAVED_MAX (WEBHOOK_KEPT / 2)

struct source_head {
    enum { HEAD_UNKNOWN, HEAD_FOUND, HEAD_NONE } state;
    struct webhook_event event;
};

struct collection {
    struct task *task;
    const struct api *api;
    struct views *views;
    uint32_t home;
    int64_t from_ms, horizon_ms; /* earlier events are skipped; later ones wait for the next run */
    struct webhook_places places;
    struct source_head *heads; /* one for each source */
};

/* --- Storing one event --- */

static bool needs_delivery(struct views *views, const struct webhook *hook, const char *event_id,
                           json_t *json)
{
    struct webhook_delivery delivery;
    if (!hook->gets_unlisted && !webhook_event_is_listed(json)) {
        return false;
    }
    struct webhook_health health;
    if (webhook_health_get(views, hook->id, &health) == 0 && webhook_is_disabled(&health)) {
        return false;
    }
    int rc = webhook_delivery_get(views, hook->id, event_id, &delivery);
    webhook_delivery_close(&delivery);
    return rc != 0;
}

static int store_delivery(struct collection *c, const struct webhook *hook, const char *event_id,
                          json_t *json)
{
    struct webhook_delivery delivery;
    if (!needs_delivery(c->views, hook, event_id, json)) {
        return 0;
    }
    int rc = webhook_delivery_new(&c->api->seal, hook, event_id, json, &delivery);
    if (rc == 0) {
        rc = task_write(c->task, VIEW_PRIVATE, delivery.name, &delivery.m.base);
    }
    webhook_delivery_close(&delivery);
    return rc;
}

static int store_event(struct collection *c, const struct webhook_event *event)
{
    struct webhook_list hooks = {0};
    json_t *json = NULL;
    int rc = webhooks_wanting(c->views, event, &hooks);
    if (rc != 0) {
        return rc;
    }
    rc = webhooks_drop_orphans(c->views, &hooks);
    if (rc != 0) {
        return rc;
    }
    rc = webhook_event_describe(c->api->node, c->api->zones, event, &json);
    for (unsigned i = 0; rc == 0 && json != NULL && i < hooks.n; i++) {
        rc = store_delivery(c, &hooks.at[i], event->id, json);
    }
    json_decref(json);
    return rc;
}

/* --- Finding the next one --- */

/* 1: a webhook wants it; 0: none does; or an error. */
static int is_wanted(const struct collection *c, const struct webhook_event *event)
{
    const struct node *node = c->api->node;
    struct webhook_list hooks;
    if (homes_partitions(node->homes) != c->places.n_partitions) {
        return WEIR_EUNAVAILABLE; /* other homes continue at these places, so nothing is skipped */
    }
    if (event->time_ms < c->from_ms || homes_partition(node->homes, event->channel) != c->home) {
        return 0;
    }
    hooks.n = 0;
    int rc = webhooks_wanting(node->views, event, &hooks);
    return rc != 0 ? rc : hooks.n > 0;
}

/* Reads one event of a source, and skips it unless a webhook wants it. */
static int read_head(struct collection *c, size_t source)
{
    Weir__CollectedSource *place = &c->places.memory[source];
    struct source_head *head = &c->heads[source];
    int rc =
        webhook_event_from(c->views, place->topic, place->partition, place->next, &head->event);
    if (rc == WEIR_ENOTFOUND) {
        place->offset = views_offset(c->views, place->topic, place->partition);
        head->state = HEAD_NONE;
        return 0;
    }
    if (rc != 0) {
        return rc;
    }
    if (head->event.time_ms > c->horizon_ms) {
        head->state = HEAD_NONE;
        return 0;
    }
    rc = is_wanted(c, &head->event);
    if (rc == 0) {
        place->next = head->event.number + 1;
    } else if (rc > 0) {
        head->state = HEAD_FOUND;
    }
    return rc < 0 ? rc : 0;
}

/* Reads each source up to its first wanted event, or to its end. */
static int read_heads(struct collection *c)
{
    int rc = fiber_sleep(0);
    if (rc != 0) {
        return rc;
    }
    for (size_t i = 0; i < c->places.m.n_sources; i++) {
        while (c->heads[i].state == HEAD_UNKNOWN) {
            rc = read_head(c, i);
            if (rc != 0) {
                return rc;
            }
            rc = fiber_pace();
            if (rc != 0) {
                return rc;
            }
        }
    }
    return 0;
}

/* NULL: no source has an event left. */
static struct source_head *oldest_head(const struct collection *c)
{
    struct source_head *oldest = NULL;
    for (struct source_head *h = c->heads; h < c->heads + c->places.m.n_sources; h++) {
        if (h->state == HEAD_FOUND &&
            (oldest == NULL || strcmp(h->event.id, oldest->event.id) < 0)) {
            oldest = h;
        }
    }
    return oldest;
}

/* --- A run --- */

static int save_places(struct collection *c)
{
    return task_write(c->task, VIEW_PRIVATE, c->places.name, &c->places.m.base);
}

static int merge_sources(struct collection *c)
{
    for (unsigned n_events = 1;; n_events++) {
        int rc = read_heads(c);
        if (rc != 0) {
            return rc;
        }
        struct source_head *head = oldest_head(c);
        if (head == NULL) {
            return save_places(c);
        }
        rc = store_event(c, &head->event);
        if (rc != 0) {
            return rc;
        }
        c->places.memory[head - c->heads].next = head->event.number + 1;
        head->state = HEAD_UNKNOWN;
        rc = n_events % EVENTS_UNSAVED_MAX == 0 ? save_places(c) : 0;
        if (rc != 0) {
            return rc;
        }
    }
}

/* Loads the places, and waits until this node has all webhooks and events up to the horizon. */
static int catch_up(struct collection *c)
{
    for (uint32_t i = 0; i < views_partitions(c->views, VIEW_PRIVATE); i++) {
        const int rc = task_catch_up_partition(c->task, VIEW_PRIVATE, i);
        if (rc != 0) {
            return rc;
        }
    }
    int rc = webhook_places_load(c->api->node, c->home, &c->places);
    for (size_t i = 0; rc == 0 && i < c->places.m.n_sources; i++) {
        const Weir__CollectedSource *source = &c->places.memory[i];
        rc = task_catch_up_partition(c->task, source->topic, source->partition);
    }
    return rc;
}

static int collect(struct collection *c)
{
    Weir__RestoreState restore = WEIR__RESTORE_STATE__INIT;
    int rc = catch_up(c);
    if (rc != 0) {
        return rc;
    }
    rc = accounts_restore_state(c->views, &restore);
    if (rc != 0) {
        return rc;
    }
    c->from_ms = restore.restored_ms; /* a restore can give old events new places */
    c->heads = calloc(c->places.m.n_sources + 1, sizeof(*c->heads));
    return c->heads != NULL ? merge_sources(c) : WEIR_ENOMEM;
}

int webhook_collect(struct task *t, const struct api *api, uint32_t home, int64_t horizon_ms)
{
    struct collection c = {
        .task = t, .api = api, .views = t->node->views, .home = home, .horizon_ms = horizon_ms};
    const int rc = collect(&c);
    webhook_places_close(&c.places);
    free(c.heads);
    return rc;
}
