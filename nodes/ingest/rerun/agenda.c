/* Each channel with reruns has a timer, which offers its task. So the cost of an event won't grow
 * with the site. All events are read at the start, and when this node serves other channels. */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#include "nodes/ingest/rerun/reruns_priv.h"
#include "nodes/services/encoders/refusal.h"
#include "nodes/site/hold.h"

#define SCAN_RECORDS 16 /* at once */
#define RETRY_US     1000000
#define ACTIVE_US    10000000 /* between checks while an event should play */
#define IDLE_US      60000000 /* before that: the wall clock may jump */
#define REFUSAL_MS   60000    /* the owner sees another refusal for so long */

struct agenda {
    struct map_link link;
    struct reruns *reruns;
    struct work check;
    char channel[NAME_LEN_MAX + 1];
};

/* --- One channel --- */

static void agenda_free(struct agenda *a)
{
    map_remove(&a->reruns->agendas, &a->link);
    work_close(&a->check);
    free(a);
}

static void report(const struct node *node, const char *channel, const char *problem)
{
    struct account_channel account;
    struct refusal last;
    if (refusal_get(node, channel, &last) &&
        (strcmp(last.reason, problem) == 0 || env_wall_ms(node->env) - last.at_ms < REFUSAL_MS)) {
        return;
    }
    if (accounts_may_stream(node->views, channel, &account) == 0) {
        refusal_store(node, channel, problem);
    }
}

static void withdraw_report(const struct node *node, const char *channel)
{
    struct refusal last;
    if (refusal_get(node, channel, &last) && strcmp(last.reason, PROGRAMME_EMPTY_TEXT) == 0) {
        refusal_clear(node, channel, last.at_ms + 1);
    }
}

static uint64_t next_check_us(const struct node *node, const struct programme *p)
{
    int64_t left_us = p->until_us - (env_wall_ms(node->env) * 1000) - PLAYOUT_LEAD_US;
    int64_t most_us = p->n_items > 0 || p->problem != NULL ? ACTIVE_US : IDLE_US;
    return (uint64_t)(left_us > 0 ? MIN(left_us, most_us) : RETRY_US);
}

static void check(struct work *work)
{
    struct agenda *a = work->data;
    struct reruns *r = a->reruns;
    struct programme p;
    if (!node_serves_channel(r->node, a->channel)) {
        agenda_free(a);
        return;
    }
    rerun_task_notify(r, a->channel);
    if (!views_current(r->node->views) ||
        playout_upcoming(r->node, r->zones, a->channel, &p) != 0) {
        work_start(work, RETRY_US, check);
        return;
    }
    if (p.problem == NULL && p.until_us == EVENT_NEVER) {
        agenda_free(a);
        return;
    }
    if (p.problem != NULL) {
        report(r->node, a->channel, p.problem);
    } else if (p.n_items > 0) {
        withdraw_report(r->node, a->channel);
    }
    if (p.n_items > 0) {
        (void)task_offer(r->queue, a->channel, RERUN_TASK_ID);
    }
    work_start(work, next_check_us(r->node, &p), check);
}

/* False: the channel has no agenda. */
static bool check_soon(struct reruns *r, const char *channel)
{
    struct agenda *a = MAP_GET(&r->agendas, channel, struct agenda, channel);
    if (a != NULL) {
        work_start(&a->check, 0, check);
    }
    return a != NULL;
}

static int take_event(void *data, const Weir__PrivateRecord *record)
{
    struct reruns *r = data;
    char channel[NAME_LEN_MAX + 1];
    if (event_record_split(record->name, channel) == 0 || !name_valid(channel) ||
        check_soon(r, channel) || record->event->n_recordings == 0 ||
        !node_serves_channel(r->node, channel)) {
        return 0;
    }
    struct agenda *a = calloc(1, sizeof(*a));
    if (a == NULL || work_init(r->node->env, &a->check) != 0) {
        free(a);
        return WEIR_ENOMEM;
    }
    a->reruns = r;
    a->check.data = a;
    (void)snprintf(a->channel, sizeof(a->channel), "%s", channel);
    map_add(&r->agendas, &a->link, map_hash_text(channel));
    work_start(&a->check, 0, check);
    return 0;
}

/* --- All channels --- */

static void scan(void *reruns)
{
    struct reruns *r = reruns;
    struct private_place place = {0};
    for (;;) {
        const int rc =
            private_slice(r->node->views, PRIVATE_BODY(EVENT), &place, SCAN_RECORDS, take_event, r);
        if (rc == 0) {
            return;
        }
        if (fiber_sleep(rc < 0 ? RETRY_US : 0) != 0) {
            routine_start(&r->scan, RETRY_US); /* unless it is closed */
            return;
        }
    }
}

int rerun_agendas_load(void *reruns)
{
    struct reruns *r = reruns;
    routine_start(&r->scan, 0);
    return 0;
}

static void on_private(void *data, const struct view_event *event)
{
    struct reruns *r = data;
    const Weir__PrivateRecord *record = event->record;
    char channel[NAME_LEN_MAX + 1];
    if (event->verdict != VERDICT_OK || record == NULL) {
        return;
    }
    const char *dot = strchr(record->name, '.');
    if (record->body_case == PRIVATE_BODY(EVENT) && take_event(r, record) != 0) {
        task_queue_reload(r->queue);
    } else if (record->body_case == PRIVATE_BODY(HOLIDAYS)) {
        /* A series that they had cancelled entirely has no agenda. */
        (void)private_each_of(r->node->views, PRIVATE_BODY(EVENT), record->name, take_event, r);
    } else if (dot != NULL && strcmp(dot + 1, hold_setting.name) == 0) {
        (void)event_record_split(record->name, channel);
        (void)check_soon(r, channel);
    }
}

static void on_lifecycle(void *data, const struct view_event *event)
{
    const struct lifecycle_outcome *outcome = event->outcome;
    if (event->verdict == VERDICT_OK && outcome != NULL && outcome->removed) {
        (void)check_soon(data, outcome->channel);
    }
}

static int check_channel(void *reruns, const char *channel)
{
    (void)check_soon(reruns, channel);
    return 0;
}

/* Audiences, and the end of a suspension. */
static void on_accounts(void *data, const struct view_event *event)
{
    const struct account_outcome *outcome = event->outcome;
    const Weir__AccountsRecord *record = event->record;
    if (event->verdict != VERDICT_OK || record == NULL) {
        return;
    }
    if (record->body_case == WEIR__ACCOUNTS_RECORD__BODY_AUDIENCE_SET) {
        (void)check_soon(data, record->audience_set->channel);
    } else if (outcome->standing_changed && outcome->channel != NULL) {
        (void)check_soon(data, outcome->channel);
    } else if (outcome->standing_changed && outcome->user != NULL) {
        const struct reruns *r = data;
        (void)accounts_channels_of(r->node->views, outcome->user, check_channel, data);
    }
}

static void on_skipped(void *data, enum view_topic topic, uint32_t partition)
{
    const struct reruns *r = data;
    (void)topic;
    (void)partition;
    task_queue_reload(r->queue);
}

/* --- Start and stop --- */

static void release(struct reruns *r)
{
    routine_close(&r->scan, NULL, NULL);
    zones_free(r->zones);
    free(r);
}

int reruns_new(struct node *node, publisher_seat_cb seat, void *data, struct reruns **ret_reruns,
               struct error *err)
{
    struct reruns *r = calloc(1, sizeof(*r));
    if (r == NULL || routine_init(node->env, &r->scan, "rerun_scan", scan, r) != 0) {
        free(r);
        return error_set(err, WEIR_ENOMEM, "reruns: out of memory");
    }
    r->node = node;
    r->seat = seat;
    r->seat_data = data;
    int rc = zones_new(node->env, &r->zones, err);
    if (rc == 0) {
        rc = task_queue_new(node, &rerun_work, r, &r->queue, err);
    }
    if (rc != 0) {
        release(r);
        return rc;
    }
    r->events = (struct view_listener){.data = r, .event = on_private, .skipped = on_skipped};
    views_listen(node->views, VIEW_PRIVATE, &r->events);
    r->recordings = (struct view_listener){.data = r, .event = on_lifecycle};
    views_listen(node->views, VIEW_LIFECYCLE, &r->recordings);
    r->accounts = (struct view_listener){.data = r, .event = on_accounts};
    views_listen(node->views, VIEW_ACCOUNTS, &r->accounts);
    *ret_reruns = r;
    return 0;
}

bool reruns_hand_over(struct reruns *reruns)
{
    return task_queue_hand_over(reruns->queue);
}

void reruns_free(struct reruns *reruns, void (*cb)(void *data), void *data)
{
    if (reruns == NULL) {
        cb(data);
        return;
    }
    views_unlisten(&reruns->events);
    views_unlisten(&reruns->recordings);
    views_unlisten(&reruns->accounts);
    MAP_FOREACH(it, &reruns->agendas)
    {
        agenda_free(container_of(it, struct agenda, link));
    }
    task_queue_free(reruns->queue, cb, data); /* running tasks end at once */
    release(reruns);
}
