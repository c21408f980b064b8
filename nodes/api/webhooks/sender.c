/* A run of the task handles one batch. The queue starts another one while work is left. */
#include "nodes/api/webhooks/sender.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#include "nodes/api/webhooks/announce.h"
#include "nodes/api/webhooks/attempt.h"
#include "nodes/api/webhooks/owner.h"
#include "nodes/runtime/task_queue.h"
#include "views/outbox.h"

#define AT_ONCE        256
#define PENDING_MAX    5000
#define SLEEP_MAX_MS   15000 /* a task that waits longer gives up its place */
#define DISCORD_GAP_US 25000 /* Discord takes 50 requests a second from one address */
#define AGING_US       (UINT64_C(6) * 3600 * 1000000)
#define SITE_TASK      "webhooks" /* the channel of the tasks of the site's webhooks */

_Static_assert(OUTBOX_AGE_MS >= WEBHOOK_GIVE_UP_MS, "an event must wait for its collector");

struct webhook_sender {
    struct api *api;
    struct task_queue *queue;
    struct transfer_lane *lane;
    struct view_listener listener;
    struct env_timer aging;
    uint64_t discord_turn_us; /* of the steady clock */
};

/* The state of a task. */
struct sending {
    char hook_id[WEBHOOK_ID_SIZE];
    char horizon[WEBHOOK_EVENT_ID_SIZE]; /* this node has all pending deliveries up to it */
    uint32_t n_caught_up;                /* partitions of `private` */
    uint32_t n_accounts;                 /* the same of `accounts` */
    struct webhook_backlog backlog;
    unsigned n_sent, n_erased;
    const struct webhook_ids *doomed;
    unsigned n_doomed;
    struct webhook_delivery delivery;
    struct webhook hook;
    struct webhook_receiver receiver;
    struct transfer *transfer;
    bool is_announcing;
};

static void id_of(const struct task *t, char ret_id[WEBHOOK_ID_SIZE])
{
    (void)snprintf(ret_id, WEBHOOK_ID_SIZE, "%016" PRIx64, t->id);
}

static int hook_of(const struct task *t, struct webhook *ret_hook)
{
    char id[WEBHOOK_ID_SIZE];
    id_of(t, id);
    int rc = webhook_get(t->node->views, t->channel, id, ret_hook);
    return rc == WEIR_ENOTFOUND ? webhook_get(t->node->views, WEBHOOK_SITE, id, ret_hook) : rc;
}

/* --- Sending --- */

static void send_next(struct task *t);

static void proceed(struct task *t)
{
    const struct sending *s = t->state;
    t->wait_ms = 0;
    if (s->delivery.m.state == WEBHOOK_DELIVERED && t->stored.failures > 0) {
        task_end(t, 0); /* the next failure begins with a short pause again */
    } else {
        send_next(t);
    }
}

/* The task keeps its claim during a short wait, so no other node sends either. */
static void on_noted(struct task *t)
{
    const struct sending *s = t->state;
    if (s->delivery.m.state == WEBHOOK_PENDING || t->wait_ms > SLEEP_MAX_MS) {
        task_end(t, WEIR_EUNAVAILABLE);
    } else if (t->wait_ms > 0) {
        task_slice_start(t, t->wait_ms * UINT64_C(1000), proceed);
    } else {
        proceed(t);
    }
}

static void note(struct task *t)
{
    const struct sending *s = t->state;
    task_write(t, VIEW_PRIVATE, s->delivery.name, &s->delivery.m.base, on_noted);
}

static bool is_overdue(const struct task *t)
{
    const struct sending *s = t->state;
    int64_t age_ms = env_wall_ms(t->node->env) - webhook_event_time_ms(s->delivery.event_id);
    return age_ms > WEBHOOK_GIVE_UP_MS;
}

/* An earlier event's failure may be months old, unless a full queue has just dropped that event. */
static bool begins_outage(const struct sending *s, enum webhook_outcome outcome)
{
    return outcome != WEBHOOK_ACCEPTED && outcome != WEBHOOK_REJECTED &&
           s->delivery.m.attempts == 1 && s->backlog.pending.total < PENDING_MAX;
}

/* The health comes first, so that no successor uses a webhook that is gone. */
static void note_attempt(struct task *t, enum webhook_outcome outcome)
{
    const struct webhook_sender *sender = t->owner;
    struct sending *s = t->state;
    struct webhook_health health;
    struct webhook_delivery record;
    int rc = webhook_health_get(t->node->views, s->hook_id, &health);
    if (health.stage == WEBHOOK_FAILING && begins_outage(s, outcome)) {
        health.stage = WEBHOOK_WORKING;
    }
    if (rc != 0 || !webhook_health_count(&health, outcome, &s->delivery)) {
        note(t);
        return;
    }
    if (webhook_is_disabled(&health)) {
        s->delivery.m.state = WEBHOOK_FAILED;
        t->wait_ms = 0;
    } else if (outcome == WEBHOOK_ACCEPTED && is_overdue(t) &&
               s->n_sent < s->backlog.pending.total) {
        /* The events behind it have waited for the same outage, and must not expire now. */
        health =
            (struct webhook_health){.stage = WEBHOOK_FAILING, .since_ms = s->delivery.m.tried_ms};
    }
    rc = webhook_health_record(&sender->api->seal, &s->hook, &health, &record);
    if (rc == 0) {
        task_write(t, VIEW_PRIVATE, record.name, &record.m.base, note);
    } else {
        task_end(t, rc);
    }
    webhook_delivery_close(&record);
}

static void on_sent(struct transfer *transfer)
{
    struct task *t = transfer->data;
    const struct webhook_sender *sender = t->owner;
    struct sending *s = t->state;
    const struct webhook_response r = webhook_attempt_end(sender->api, transfer, &s->delivery);
    s->transfer = NULL;
    t->wait_ms = r.wait_ms;
    note_attempt(t, r.outcome);
}

static void attempt(struct task *t)
{
    const struct webhook_sender *sender = t->owner;
    struct sending *s = t->state;
    t->wait_ms = webhook_pause_ms(sender->api, &s->receiver);
    if (t->wait_ms > 0 || !task_holds_lease(t)) {
        task_end(t, WEIR_EBUSY);
        return;
    }
    struct transfer *transfer =
        webhook_attempt_begin(sender->api, sender->lane, &s->hook, &s->delivery);
    if (transfer == NULL) {
        note_attempt(t, WEBHOOK_UNCLEAR);
        return;
    }
    transfer->data = t;
    int rc = transfer_start(transfer, on_sent);
    if (rc != 0) {
        task_end(t, rc);
        return;
    }
    s->transfer = transfer;
}

static void attempt_in_turn(struct task *t)
{
    struct webhook_sender *sender = t->owner;
    struct sending *s = t->state;
    s->receiver = webhook_receiver_of(sender->api, &s->hook);
    if (s->receiver.service != WEBHOOK_DISCORD) {
        attempt(t);
        return;
    }
    uint64_t now_us = env_now_ns(t->node->env) / 1000;
    sender->discord_turn_us = MAX(sender->discord_turn_us + DISCORD_GAP_US, now_us);
    task_slice_start(t, sender->discord_turn_us - now_us, attempt);
}

/* NULL: it is still worth an attempt. The events of a failing webhook wait until it recovers or is
 * disabled. */
static const char *reason_to_give_up(const struct task *t, const struct webhook_health *health)
{
    const struct sending *s = t->state;
    if (webhook_is_disabled(health)) {
        return "disabled";
    }
    if (s->backlog.pending.total - s->n_sent >= PENDING_MAX) {
        return "overflow";
    }
    return health->stage == WEBHOOK_WORKING && is_overdue(t) ? "expired" : NULL;
}

static void send_next(struct task *t)
{
    struct sending *s = t->state;
    const struct webhook_ids *pending = &s->backlog.pending;
    struct webhook_health health;
    if (s->n_sent == pending->n || strcmp(pending->at[s->n_sent], s->horizon) > 0 ||
        !task_holds_lease(t)) {
        task_end(t, 0);
        return;
    }
    webhook_delivery_close(&s->delivery);
    int rc =
        webhook_delivery_get(t->node->views, s->hook_id, pending->at[s->n_sent++], &s->delivery);
    rc = rc == 0 ? hook_of(t, &s->hook) : rc;
    rc = rc == 0 ? webhook_is_orphan(t->node->views, &s->hook) : rc;
    rc = rc == 0 ? webhook_health_get(t->node->views, s->hook_id, &health) : rc;
    if (rc != 0) { /* the next run cleans up after a webhook that is gone or an orphan */
        task_end(t, rc == WEIR_ENOTFOUND || rc > 0 ? 0 : rc);
        return;
    }
    const char *reason = reason_to_give_up(t, &health);
    if (reason != NULL) {
        webhook_give_up(&s->delivery, reason);
        note(t);
    } else {
        attempt_in_turn(t);
    }
}

/* --- Telling the owner; the run ends with that request --- */

static void on_announced(void *request)
{
    const struct api_request *req = request;
    task_end(req->task, req->status == 200 ? 0 : WEIR_EUNAVAILABLE);
}

static void begin_announcement(struct api_request *req)
{
    const struct sending *s = req->task->state;
    api_prepare(req, 200, json_object());
    webhook_announce(req, &s->hook);
}

static void announce(struct task *t)
{
    const struct webhook_sender *sender = t->owner;
    struct sending *s = t->state;
    struct api_request *req = api_request_new(sender->api, &api_no_route);
    if (req == NULL) {
        task_end(t, WEIR_ENOMEM);
        return;
    }
    req->task = t;
    s->is_announcing = true;
    (void)api_own(req, req, on_announced); /* the handler does not run without a free fiber */
    api_request_start(req, begin_announcement);
}

static void abort_run(struct task *t)
{
    const struct sending *s = t->state;
    if (!s->is_announcing) {
        task_end(t, WEIR_ECLOSED);
    }
}

/* --- A run --- */

static void erase_next(struct task *t)
{
    struct sending *s = t->state;
    const Weir__PrivateDelivery empty = WEIR__PRIVATE_DELIVERY__INIT;
    char name[PRIVATE_NAME_MAX + 1];
    if (s->n_erased == s->n_doomed) {
        send_next(t);
        return;
    }
    webhook_record_name(s->hook_id, s->doomed->at[s->n_erased++], name);
    task_write(t, VIEW_PRIVATE, name, &empty.base, erase_next);
}

/* How many of the oldest finished deliveries must go. */
static unsigned count_outdated(const struct task *t, const struct webhook_ids *finished)
{
    int64_t oldest_ms = env_wall_ms(t->node->env) - WEBHOOK_AGE_MS;
    unsigned n = 0;
    if (finished->total >= 2 * WEBHOOK_KEPT) {
        n = MIN(finished->n, finished->total - WEBHOOK_KEPT);
    }
    while (n < finished->n && webhook_event_time_ms(finished->at[n]) < oldest_ms) {
        n++;
    }
    return n;
}

static void plan(struct task *t)
{
    struct sending *s = t->state;
    const struct webhook_backlog *b = &s->backlog;
    struct webhook hook;
    int rc = webhook_backlog(t->node->views, s->hook_id, &s->backlog);
    rc = rc == 0 ? hook_of(t, &hook) : rc;
    if (rc != 0 && rc != WEIR_ENOTFOUND) {
        task_end(t, rc);
        return;
    }
    s->doomed = &b->finished;
    if (rc == WEIR_ENOTFOUND) {
        s->doomed = b->pending.n > 0 ? &b->pending : &b->finished;
        s->n_doomed = s->doomed->n;
    } else {
        s->n_doomed = count_outdated(t, &b->finished);
    }
    erase_next(t);
}

static void check_health(struct task *t)
{
    struct sending *s = t->state;
    const Weir__PrivateDelivery empty = WEIR__PRIVATE_DELIVERY__INIT;
    struct webhook_health health;
    int rc = webhook_health_get(t->node->views, s->hook_id, &health);
    rc = rc == 0 ? hook_of(t, &s->hook) : rc;
    if (rc == WEIR_ENOTFOUND && health.stage != WEBHOOK_WORKING) {
        task_write(t, VIEW_PRIVATE, s->hook_id, &empty.base, plan);
    } else if (rc == 0 && health.stage == WEBHOOK_DISABLED) {
        announce(t);
    } else {
        plan(t);
    }
}

/* Removes a webhook of a former owner. It can also look like one because this node lags. */
static void check_owner(struct task *t)
{
    struct sending *s = t->state;
    const Weir__PrivateWebhook empty = WEIR__PRIVATE_WEBHOOK__INIT;
    char name[PRIVATE_NAME_MAX + 1];
    struct webhook hook;
    if (hook_of(t, &hook) != 0 || webhook_is_orphan(t->node->views, &hook) <= 0) {
        check_health(t);
    } else if (s->n_accounts < views_partitions(t->node->views, VIEW_ACCOUNTS)) {
        task_catch_up_partition(t, VIEW_ACCOUNTS, s->n_accounts++, check_owner);
    } else {
        webhook_record_name(hook.scope, hook.id, name);
        task_write(t, VIEW_PRIVATE, name, &empty.base, plan);
    }
}

static void catch_up(struct task *t)
{
    struct sending *s = t->state;
    if (s->n_caught_up < views_partitions(t->node->views, VIEW_PRIVATE)) {
        task_catch_up_partition(t, VIEW_PRIVATE, s->n_caught_up++, catch_up);
    } else {
        check_owner(t);
    }
}

/* Deliveries are written one after the other, but to different partitions. So this node may have a
 * later one without an earlier one, until it has caught up. */
static void start(struct task *t)
{
    struct sending *s = t->state;
    id_of(t, s->hook_id);
    int rc = webhook_backlog(t->node->views, s->hook_id, &s->backlog);
    if (rc != 0) {
        task_end(t, rc);
        return;
    }
    memcpy(s->horizon, s->backlog.newest_pending, sizeof(s->horizon));
    catch_up(t);
}

static void cleanup(struct task *t)
{
    struct sending *s = t->state;
    transfer_cancel(s->transfer);
    webhook_delivery_close(&s->delivery);
}

/* --- Finding work --- */

static bool is_wanted(const struct task *t)
{
    char id[WEBHOOK_ID_SIZE];
    struct webhook_backlog b;
    struct webhook hook;
    struct webhook_health health;
    id_of(t, id);
    if (t->stored.exists || webhook_backlog(t->node->views, id, &b) != 0 ||
        webhook_health_get(t->node->views, id, &health) != 0) {
        return true;
    }
    bool has_records = b.finished.total > 0 || health.stage != WEBHOOK_WORKING;
    return b.pending.total > 0 || count_outdated(t, &b.finished) > 0 ||
           health.stage == WEBHOOK_DISABLED || (has_records && hook_of(t, &hook) == WEIR_ENOTFOUND);
}

static int offer(const struct webhook_sender *sender, const char *scope, const char *hook_id)
{
    uint64_t id = strtoull(hook_id, NULL, 16);
    const char *channel = strcmp(scope, WEBHOOK_SITE) == 0 ? SITE_TASK : scope;
    return id != 0 && name_valid(channel) ? task_offer(sender->queue, channel, id) : 0;
}

static int offer_delivery(void *sender, const Weir__PrivateRecord *record)
{
    return offer(sender, record->delivery->scope, record->name);
}

static int load(void *owner)
{
    const struct webhook_sender *sender = owner;
    return private_each(sender->api->node->views, PRIVATE_BODY(DELIVERY), offer_delivery, owner);
}

static void on_record(void *sender, const struct view_event *event)
{
    const Weir__PrivateRecord *r = event->record;
    char scope[PRIVATE_NAME_MAX + 1];
    if (event->verdict != VERDICT_OK) {
        return;
    }
    if (r->body_case == PRIVATE_BODY(DELIVERY) && !private_is_erased(r)) {
        (void)offer_delivery(sender, r);
    } else if (r->body_case == PRIVATE_BODY(WEBHOOK) && private_is_erased(r)) {
        size_t len = strcspn(r->name, ".");
        (void)snprintf(scope, sizeof(scope), "%.*s", (int)len, r->name);
        (void)offer(sender, scope, r->name + len + strspn(r->name + len, "."));
    }
}

static void on_skipped(void *data, enum view_topic topic, uint32_t partition)
{
    const struct webhook_sender *sender = data;
    (void)topic;
    (void)partition;
    task_queue_reload(sender->queue);
}

/* No record announces that a delivery has reached its age. */
static void look_for_aged(struct env_timer *timer)
{
    const struct webhook_sender *sender = timer->data;
    task_queue_reload(sender->queue);
    env_timer_start(timer, AGING_US, look_for_aged);
}

static const struct task_work send_work = {.kind = TASK_WEBHOOK,
                                           .running_max = AT_ONCE,
                                           .writes_outside = true,
                                           .state_size = sizeof(struct sending),
                                           .load = load,
                                           .wanted = is_wanted,
                                           .start = start,
                                           .abort = abort_run,
                                           .cleanup = cleanup};

int webhook_sender_new(struct api *api, struct webhook_sender **ret_sender, struct error *err)
{
    struct transfer_lane *lane = transfer_lane_new(api->node->transfers, AT_ONCE, AT_ONCE);
    struct webhook_sender *sender = lane != NULL ? calloc(1, sizeof(*sender)) : NULL;
    if (sender == NULL || env_timer_init(api->node->env, &sender->aging) != 0) {
        free(sender);
        return error_set(err, WEIR_ENOMEM, "webhooks: out of memory");
    }
    sender->api = api;
    sender->lane = lane;
    sender->listener =
        (struct view_listener){.data = sender, .event = on_record, .skipped = on_skipped};
    views_listen(api->node->views, VIEW_PRIVATE, &sender->listener);
    sender->aging.data = sender;
    env_timer_start(&sender->aging, AGING_US, look_for_aged);
    *ret_sender = sender;
    return task_queue_new(api->node, &send_work, sender, &sender->queue, err);
}

static void on_queue_freed(void *data)
{
    struct webhook_sender *sender = data;
    api_release(sender->api);
    free(sender);
}

void webhook_sender_free(struct webhook_sender *sender)
{
    if (sender != NULL) {
        views_unlisten(&sender->listener);
        env_timer_close(&sender->aging);
        api_hold(sender->api);
        task_queue_free(sender->queue, on_queue_freed, sender);
    }
}
