#include "nodes/runtime/task_listing.h"

#include <assert.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#include "base/fiber/routine.h"
#include "base/text/strbuf.h"
#include "net/json/text.h"
#include "nodes/runtime/json/build.h"
#include "nodes/runtime/task_priv.h"

#define NS_PER_MS 1000000

const char *const task_kind_names[TASK_KINDS] = {
    [TASK_EXPORT] = "export",
    [TASK_BUCKET] = "bucket",
    [TASK_MAIL] = "mail",
    [TASK_NOTIFY] = "notify",
    [TASK_NOTIFY_AGAIN] = "notify_again",
    [TASK_RETENTION] = "retention",
    [TASK_BRIDGE] = "chat_events",
    [TASK_STOP_PLANS] = "stop_plans",
    [TASK_DELETE_USER] = "delete_user",
    [TASK_REFUND_TRIAL] = "refund_trial",
    [TASK_ERASE_CHANNEL] = "erase_channel",
    [TASK_REMIND] = "remind",
    [TASK_COLLECT] = "webhook_events",
    [TASK_WEBHOOK] = "webhook",
    [TASK_FETCH_PAYMENTS] = "fetch_payments",
    [TASK_DELIVER_FOLLOWS] = "deliver_follows",
    [TASK_MOVE_FOLLOWS] = "move_follows",
    [TASK_CHECK_FOLLOWER] = "check_follower",
    [TASK_SWEEP_FOLLOWS] = "sweep_follows",
    [TASK_FORGET_FOLLOWS] = "forget_follows",
    [TASK_PULL] = "pull",
    [TASK_UPLOAD] = "upload",
    [TASK_RERUN] = "rerun",
    [TASK_LADDER] = "ladder",
    [TASK_ERASE_THUMBNAIL] = "erase_thumbnail",
    [TASK_CONFIRM_USERS] = "confirm_users",
    [TASK_TRANSCRIBE] = "transcribe",
    [TASK_LISTEN] = "listen",
};

static uint64_t ms_since(const struct node *node, uint64_t then_ns)
{
    return (env_now_ns(node->env) - then_ns) / NS_PER_MS;
}

/* --- The order --- */

enum group { GROUP_RUNNING, GROUP_CHANGING, GROUP_FAILING, GROUP_READY, GROUP_WAITING };

static enum group group_of(enum task_phase phase, bool has_failed)
{
    if (phase == TASK_RUNNING) {
        return GROUP_RUNNING;
    }
    if (phase == TASK_CLAIMING || phase == TASK_REPORTING) {
        return GROUP_CHANGING;
    }
    if (has_failed) {
        return GROUP_FAILING;
    }
    return phase == TASK_READY ? GROUP_READY : GROUP_WAITING;
}

static bool precedes(const struct task *a, const struct task *b)
{
    const enum group of_a = group_of(a->phase, task_failures(a) > 0);
    const enum group of_b = group_of(b->phase, task_failures(b) > 0);
    return of_a != of_b ? of_a < of_b : a->known_ns < b->known_ns;
}

static enum group group_of_row(const json_t *row)
{
    const char *name = json_string_value(json_object_get(row, "phase"));
    const bool has_failed = json_integer_value(json_object_get(row, "failures")) > 0;
    for (enum task_phase phase = 0; name != NULL && phase < TASK_PHASES; phase++) {
        if (strcmp(name, task_phase_name(phase)) == 0) {
            return group_of(phase, has_failed);
        }
    }
    return GROUP_WAITING;
}

int task_listing_compare(const json_t *a, const json_t *b)
{
    const int by_group = (int)group_of_row(a) - (int)group_of_row(b);
    const json_int_t age_of_a = json_integer_value(json_object_get(a, "age_ms"));
    const json_int_t age_of_b = json_integer_value(json_object_get(b, "age_ms"));
    return by_group != 0 ? by_group : (age_of_a < age_of_b) - (age_of_a > age_of_b);
}

/* --- One task --- */

/* NULL: it computes. */
static const char *waits_for(const struct task *t)
{
    switch (t->phase) {
    case TASK_WAITING:
        return t->reason;
    case TASK_READY:
        return task_order_admits(t) ? "place" : "account";
    case TASK_RUNNING:
        return fiber_waits_for(t->fiber);
    default:
        return "record";
    }
}

static int copy_error(void *text, const Weir__Task *stored)
{
    (void)str_shorten(text, TASK_ERROR_MAX + 1, "%s", stored->error);
    return 0;
}

static json_t *error_json(const struct task *t)
{
    char text[TASK_ERROR_MAX + 1] = "";
    if (task_failures(t) == 0) {
        return json_null();
    }
    if (!t->stored.exists) { /* it ran without a claim */
        return json_text_or_null(t->status != 0 ? error_name(t->status) : NULL);
    }
    (void)task_find(t->node->views, t->queue->work->kind, t->channel, t->id, copy_error, text);
    return json_text_or_null(text[0] != '\0' ? text : NULL);
}

/* The time of a claimed task is the end of its lease, which its holder renews. */
static json_t *next_attempt_json(const struct task *t)
{
    if (t->phase != TASK_WAITING || t->stored.epoch != 0) {
        return json_null();
    }
    const int64_t left_ms = task_ms_until_due(t);
    if (left_ms <= 0 || t->stored.due_ms == TASK_NEVER) {
        return json_null();
    }
    return json_integer(env_wall_ms(t->node->env) + left_ms);
}

static json_t *task_json(const struct task *t)
{
    const struct task_work *work = t->queue->work;
    const bool runs = t->phase == TASK_RUNNING;
    const bool has_percent = runs && t->progress != NULL && work->percent != NULL;
    const json_int_t run_ms = (json_int_t)ms_since(t->node, t->entered_ns);
    char id[sizeof("0123456789abcdef")];
    (void)snprintf(id, sizeof(id), "%016" PRIx64, t->id);
    return JSON_OBJECT(
        JSON_TEXT("kind", task_kind_names[work->kind]), JSON_TEXT("channel", t->channel),
        JSON_TEXT("id", id), JSON_TEXT("phase", task_phase_name(t->phase)),
        JSON_TEXT("node", t->node->self->name), JSON_INT("age_ms", ms_since(t->node, t->known_ns)),
        JSON_TAKE("run_ms", runs ? json_integer(run_ms) : json_null()),
        JSON_INT("failures", task_failures(t)), JSON_TAKE("error", error_json(t)),
        JSON_TAKE("next_attempt_ms", next_attempt_json(t)),
        JSON_TAKE("percent", has_percent ? json_integer(work->percent(t)) : json_null()),
        JSON_TEXT_OR_NULL("waits_for", waits_for(t)));
}

/* --- All tasks --- */

struct count {
    uint32_t all, running, failing;
};

struct selection {
    struct count counts[TASK_KINDS][CONFIG_PARTITIONS_MAX];
    const struct task *first[TASKS_LISTED_MAX]; /* in their order */
    size_t n, limit;
};

static void keep_if_among_first(struct selection *s, const struct task *t)
{
    if (s->n == s->limit && !precedes(t, s->first[s->n - 1])) {
        return;
    }
    s->n = MIN(s->n + 1, s->limit);
    size_t i = s->n - 1;
    for (; i > 0 && precedes(t, s->first[i - 1]); i--) {
        s->first[i] = s->first[i - 1];
    }
    s->first[i] = t;
}

static void select_from(struct selection *s, const struct task_queue *q, const char *channel)
{
    MAP_FOREACH(it, &q->tasks)
    {
        const struct task *t = container_of(it, struct task, in_map);
        if (task_is_unchecked(t) || (channel[0] != '\0' && strcmp(channel, t->channel) != 0)) {
            continue;
        }
        const uint32_t partition = homes_partition(q->node->homes, t->channel);
        assert(partition < CONFIG_PARTITIONS_MAX);
        struct count *count = &s->counts[q->work->kind][partition];
        count->all++;
        count->running += t->phase == TASK_RUNNING;
        count->failing += task_failures(t) > 0;
        keep_if_among_first(s, t);
    }
}

static json_t *counts_json(const struct selection *s)
{
    json_t *list = json_array();
    for (unsigned kind = 0; kind < TASK_KINDS; kind++) {
        for (unsigned partition = 0; partition < CONFIG_PARTITIONS_MAX; partition++) {
            const struct count *c = &s->counts[kind][partition];
            if (c->all == 0) {
                continue;
            }
            list = json_with_element(list, JSON_OBJECT(JSON_TEXT("kind", task_kind_names[kind]),
                                                       JSON_INT("partition", partition),
                                                       JSON_INT("all", c->all),
                                                       JSON_INT("running", c->running),
                                                       JSON_INT("failing", c->failing)));
        }
    }
    return list;
}

static json_t *tasks_json(const struct selection *s)
{
    json_t *list = json_array();
    for (size_t i = 0; i < s->n; i++) {
        list = json_with_element(list, task_json(s->first[i]));
    }
    return list;
}

/* --- Routines --- */

static bool has_text(const json_t *object, const char *name, const char *text)
{
    return strcmp(json_string_value(json_object_get(object, name)), text) == 0;
}

/* Equal ones share a row. The walk begins with the oldest one. */
static int add_routine(void *list, const struct routine *routine)
{
    const char *waits = fiber_waits_for(routine->fiber);
    const char *what = waits != NULL ? waits : "";
    for (size_t i = 0; i < json_array_size(list); i++) {
        const json_t *row = json_array_get(list, i);
        if (has_text(row, "name", routine->name) && has_text(row, "waits_for", what)) {
            json_t *count = json_object_get(row, "count");
            return json_integer_set(count, json_integer_value(count) + 1);
        }
    }
    const uint64_t age_ms = (env_now_ns(routine->env) - routine->started_ns) / NS_PER_MS;
    return json_array_append_new(
        list, JSON_OBJECT(JSON_TEXT("name", routine->name), JSON_TEXT("waits_for", what),
                          JSON_INT("count", 1), JSON_INT("age_ms", age_ms)));
}

static json_t *routines_json(const struct node *node)
{
    json_t *list = json_array();
    if (routines_each(node->env, add_routine, list) != 0) {
        json_decref(list);
        return NULL;
    }
    return list;
}

/* --- The listing --- */

json_t *task_listing_json(const struct node *node, const Weir__TaskListRequest *filter)
{
    struct selection *s = calloc(1, sizeof(*s));
    if (s == NULL) {
        return NULL;
    }
    s->limit = MAX(1, MIN(filter->limit, TASKS_LISTED_MAX));
    LIST_FOREACH(it, task_queues())
    {
        const struct task_queue *q = list_entry(it, struct task_queue, link);
        const char *kind = task_kind_names[q->work->kind];
        if (q->node == node && (filter->kind[0] == '\0' || strcmp(filter->kind, kind) == 0)) {
            select_from(s, q, filter->channel);
        }
    }
    json_t *listing = JSON_OBJECT(
        JSON_TAKE("tasks", tasks_json(s)), JSON_TAKE("counts", counts_json(s)),
        JSON_TAKE("routines", routines_json(node)), JSON_TAKE("requests", json_object()));
    free(s);
    return listing;
}

void task_listing_reply(struct incoming *in, json_t *listing)
{
    Weir__TaskListReply reply = WEIR__TASK_LIST_REPLY__INIT;
    reply.json = listing != NULL ? json_to_text(listing, JSON_COMPACT) : NULL;
    json_decref(listing);
    if (reply.json == NULL) {
        call_fail(in, WEIR_ENOMEM);
        return;
    }
    call_reply(in, &reply.base);
    free(reply.json);
}

static void serve(void *node, struct incoming *in, const void *request)
{
    task_listing_reply(in, task_listing_json(node, request));
}

void task_listing_serve(struct node *node)
{
    if ((node->config->roles & CONFIG_ROLE_API) == 0) {
        call_serve(node, &weir__task_list_request__descriptor, serve, node);
    }
}
