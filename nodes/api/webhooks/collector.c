#include "nodes/api/webhooks/collector.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#include "nodes/api/webhooks/collection.h"
#include "nodes/api/webhooks/places.h"
#include "nodes/api/webhooks/store.h"
#include "nodes/homes/homes.h"
#include "nodes/runtime/serving.h"
#include "views/lifecycle/lifecycle.h"

#define AT_ONCE   64
#define TASK_NAME "webhooks"

static const enum view_topic watched[] = {VIEW_ACCOUNTS, VIEW_LIFECYCLE, VIEW_LEDGER, VIEW_PRIVATE};
#define WATCHED (sizeof(watched) / sizeof(watched[0]))

struct webhook_collector {
    struct api *api;
    struct views *views;
    struct task_queue *queue;
    struct view_listener listeners[WATCHED];
    bool is_loaded, has_webhooks;
    int64_t newest_ms; /* of all records that this node has folded */
    uint32_t first_source[VIEW_PRIVATE], n_sources;
    /* For each partition of the homes and each source: the offset that the places must reach.
     * NULL: nothing was noticed. */
    int64_t *needed[CONFIG_PARTITIONS_MAX];
};

/* --- Noticing --- */

/* The home's row of `needed`. NULL: it is not this node's work, or a later load does it. */
static int64_t *offer(struct webhook_collector *c, uint32_t home)
{
    const struct node *node = c->api->node;
    char name[NAME_LEN_MAX + 1];
    if (!homes_serves(node->homes, home)) {
        return NULL;
    }
    if (c->needed[home] == NULL) {
        c->needed[home] = calloc(c->n_sources + 1, sizeof(int64_t));
    }
    if (c->needed[home] == NULL) {
        task_queue_reload(c->queue);
        return NULL;
    }
    home_name_in(node, TASK_NAME, home, name);
    (void)task_offer(c->queue, name, (uint64_t)home + 1);
    return c->needed[home];
}

/* Any record that this node has folded may have an event. */
static void need_all_sources(struct webhook_collector *c, uint32_t home)
{
    int64_t *needed = offer(c, home);
    for (enum view_topic topic = 0; needed != NULL && topic < VIEW_PRIVATE; topic++) {
        for (uint32_t i = 0; i < views_partitions(c->views, topic); i++) {
            needed[c->first_source[topic] + i] = views_offset(c->views, topic, i);
        }
    }
}

static void need_all_homes(struct webhook_collector *c)
{
    for (uint32_t home = 0; home < homes_partitions(c->api->node->homes); home++) {
        need_all_sources(c, home);
    }
}

/* This node may have folded an event before the webhook that wants it. */
static void on_private(struct webhook_collector *c, const struct view_event *record)
{
    const Weir__PrivateRecord *r = record->record;
    char scope[PRIVATE_NAME_MAX + 1];
    if (record->verdict != VERDICT_OK || r->body_case != PRIVATE_BODY(WEBHOOK) ||
        private_is_erased(r)) {
        return;
    }
    c->has_webhooks = true;
    (void)snprintf(scope, sizeof(scope), "%.*s", (int)strcspn(r->name, "."), r->name);
    if (strcmp(scope, WEBHOOK_SITE) == 0) {
        need_all_homes(c);
    } else {
        need_all_sources(c, homes_partition(c->api->node->homes, scope));
    }
}

static bool has_receiver(struct views *views, struct webhook_event event, enum webhook_type type)
{
    struct webhook_list hooks;
    hooks.n = 0;
    event.type = type;
    return webhooks_wanting(views, &event, &hooks) != 0 || hooks.n > 0;
}

static void on_source(struct webhook_collector *c, const struct view_event *record)
{
    struct webhook_event event;
    if (!webhook_event_of_record(record, &event)) {
        return;
    }
    bool also_ends = event.type == WEBHOOK_STREAM_START &&
                     ((const struct lifecycle_outcome *)record->outcome)->past_show != 0;
    if (!has_receiver(c->views, event, event.type) &&
        !(also_ends && has_receiver(c->views, event, WEBHOOK_STREAM_END))) {
        return;
    }
    int64_t *needed = offer(c, homes_partition(c->api->node->homes, event.channel));
    if (needed != NULL) {
        needed[c->first_source[record->topic] + record->partition] = record->offset + 1;
    }
}

static void on_record(void *data, const struct view_event *record)
{
    struct webhook_collector *c = data;
    c->newest_ms = MAX(c->newest_ms, record->append_ms);
    if (!c->is_loaded) {
        return;
    }
    if (record->topic == VIEW_PRIVATE) {
        on_private(c, record);
    } else if (c->has_webhooks) {
        on_source(c, record);
    }
}

static void on_skipped(void *data, enum view_topic topic, uint32_t partition)
{
    const struct webhook_collector *c = data;
    (void)topic;
    (void)partition;
    task_queue_reload(c->queue);
}

static void forget_needs(struct webhook_collector *c)
{
    for (size_t home = 0; home < CONFIG_PARTITIONS_MAX; home++) {
        free(c->needed[home]);
        c->needed[home] = NULL;
    }
}

static int stop_at_first(void *data, const Weir__PrivateRecord *record)
{
    (void)data;
    (void)record;
    return 1;
}

static int load(void *owner)
{
    struct webhook_collector *c = owner;
    int rc = private_each(c->views, PRIVATE_BODY(WEBHOOK), stop_at_first, NULL);
    if (rc < 0) {
        return rc;
    }
    forget_needs(c);
    c->n_sources = 0;
    for (enum view_topic topic = 0; topic < VIEW_PRIVATE; topic++) {
        c->first_source[topic] = c->n_sources;
        c->n_sources += views_partitions(c->views, topic);
    }
    c->is_loaded = true;
    c->has_webhooks = rc > 0;
    if (c->has_webhooks) {
        need_all_homes(c);
    }
    return 0;
}

/* --- The task --- */

/* False for a task from before the homes got more partitions. */
static bool is_current(const struct task *t)
{
    char name[NAME_LEN_MAX + 1];
    if (t->id > homes_partitions(t->node->homes)) {
        return false;
    }
    home_name_in(t->node, TASK_NAME, (uint32_t)t->id - 1, name);
    return strcmp(name, t->channel) == 0;
}

static bool is_wanted(const struct task *t)
{
    const struct webhook_collector *c = t->owner;
    struct webhook_places places;
    if (t->stored.exists || !is_current(t) || c->needed[t->id - 1] == NULL) {
        return t->stored.exists;
    }
    const int64_t *needed = c->needed[t->id - 1];
    bool is_behind = webhook_places_load(t->node, (uint32_t)t->id - 1, &places) != 0;
    for (size_t i = 0; !is_behind && i < places.m.n_sources; i++) {
        const Weir__CollectedSource *place = &places.memory[i];
        is_behind = place->offset < needed[c->first_source[place->topic] + place->partition];
    }
    webhook_places_close(&places);
    return is_behind;
}

static int run(struct task *t)
{
    const struct webhook_collector *c = t->owner;
    return is_current(t) ? webhook_collect(t, c->api, (uint32_t)t->id - 1, c->newest_ms) : 0;
}

static const struct task_work collect_work = {
    .kind = TASK_COLLECT, .running_max = AT_ONCE, .load = load, .wanted = is_wanted, .run = run};

int webhook_collector_new(struct api *api, struct webhook_collector **ret_collector,
                          struct error *err)
{
    struct webhook_collector *c = calloc(1, sizeof(*c));
    if (c == NULL) {
        return error_set(err, WEIR_ENOMEM, "webhooks: out of memory");
    }
    c->api = api;
    c->views = api->node->views;
    for (size_t i = 0; i < WATCHED; i++) {
        c->listeners[i] =
            (struct view_listener){.data = c, .event = on_record, .skipped = on_skipped};
        views_listen(c->views, watched[i], &c->listeners[i]);
    }
    *ret_collector = c;
    return task_queue_new(api->node, &collect_work, c, &c->queue, err);
}

static void on_queue_freed(void *data)
{
    struct webhook_collector *c = data;
    api_release(c->api);
    forget_needs(c);
    free(c);
}

void webhook_collector_free(struct webhook_collector *c)
{
    if (c == NULL) {
        return;
    }
    for (size_t i = 0; i < WATCHED; i++) {
        views_unlisten(&c->listeners[i]);
    }
    api_hold(c->api);
    task_queue_free(c->queue, on_queue_freed, c);
}
