/* A run of the task handles one batch. The queue starts another one while work is left. */
#include "nodes/api/webhooks/sender.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#include "base/text/strbuf.h"
#include "net/transfer/await.h"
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

/* A run of a task. */
struct sending {
    struct task *task;
    struct webhook_sender *sender;
    struct views *views;
    char hook_id[WEBHOOK_ID_SIZE];
    char horizon[WEBHOOK_EVENT_ID_SIZE]; /* this node has all pending deliveries up to it */
    struct webhook hook;
    struct webhook_backlog backlog;
    unsigned n_sent; /* of the pending ones, including `delivery` */
    struct webhook_delivery delivery;
    struct webhook_response response; /* to its attempt */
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

/* --- One delivery --- */

static bool is_overdue(const struct sending *s)
{
    int64_t age_ms = env_wall_ms(s->task->node->env) - webhook_event_time_ms(s->delivery.event_id);
    return age_ms > WEBHOOK_GIVE_UP_MS;
}

/* An earlier event's failure may be months old, unless a full queue has just dropped that event. */
static bool begins_outage(const struct sending *s, enum webhook_outcome outcome)
{
    return outcome != WEBHOOK_ACCEPTED && outcome != WEBHOOK_REJECTED &&
           s->delivery.m.attempts == 1 && s->backlog.pending.total < PENDING_MAX;
}

static int update_health(struct sending *s, enum webhook_outcome outcome)
{
    struct webhook_health health;
    struct webhook_delivery record;
    if (webhook_health_get(s->views, s->hook_id, &health) != 0) {
        return 0; /* the delivery is stored all the same */
    }
    if (health.stage == WEBHOOK_FAILING && begins_outage(s, outcome)) {
        health.stage = WEBHOOK_WORKING;
    }
    if (!webhook_health_count(&health, outcome, &s->delivery)) {
        return 0;
    }
    if (webhook_is_disabled(&health)) {
        s->delivery.m.state = WEBHOOK_FAILED;
        s->task->wait_ms = 0;
    } else if (outcome == WEBHOOK_ACCEPTED && is_overdue(s) &&
               s->n_sent < s->backlog.pending.total) {
        /* The events behind it have waited for the same outage, and must not expire now. */
        health =
            (struct webhook_health){.stage = WEBHOOK_FAILING, .since_ms = s->delivery.m.tried_ms};
    }
    int rc = webhook_health_record(&s->sender->api->seal, &s->hook, &health, &record);
    if (rc == 0) {
        rc = task_write(s->task, VIEW_PRIVATE, record.name, &record.m.base);
    }
    webhook_delivery_close(&record);
    return rc;
}

static int await_turn(struct webhook_sender *sender, const struct webhook_receiver *receiver)
{
    if (receiver->service != WEBHOOK_DISCORD) {
        return 0;
    }
    const uint64_t now_us = env_now_ns(sender->api->node->env) / 1000;
    sender->discord_turn_us = MAX(sender->discord_turn_us + DISCORD_GAP_US, now_us);
    return fiber_sleep(sender->discord_turn_us - now_us);
}

static void take_response(void *data, struct transfer *transfer)
{
    struct sending *s = data;
    s->response = webhook_attempt_end(s->sender->api, transfer, &s->delivery);
}

/* 0: the delivery has the result, whatever that is. The health is stored before the delivery, so
 * that no successor uses a webhook that is gone. */
static int attempt(struct sending *s)
{
    struct task *t = s->task;
    const struct api *api = s->sender->api;
    const struct webhook_receiver receiver = webhook_receiver_of(api, &s->hook);
    int rc = await_turn(s->sender, &receiver);
    if (rc != 0) {
        return rc;
    }
    t->wait_ms = webhook_pause_ms(api, &receiver);
    if (t->wait_ms > 0 || !task_holds_lease(t)) {
        return WEIR_EBUSY;
    }
    struct transfer *transfer = webhook_attempt_begin(api, s->sender->lane, &s->hook, &s->delivery);
    if (transfer == NULL) {
        return update_health(s, WEBHOOK_UNCLEAR);
    }
    rc = transfer_await(transfer, take_response, s);
    if (rc != 0) {
        return rc;
    }
    t->wait_ms = s->response.wait_ms;
    return update_health(s, s->response.outcome);
}

/* NULL: it is still worth an attempt. The events of a failing webhook wait until it recovers or is
 * disabled. */
static const char *reason_to_give_up(const struct sending *s, const struct webhook_health *health)
{
    if (webhook_is_disabled(health)) {
        return "disabled";
    }
    if (s->backlog.pending.total - s->n_sent >= PENDING_MAX) {
        return "overflow";
    }
    return health->stage == WEBHOOK_WORKING && is_overdue(s) ? "expired" : NULL;
}

/* Sends the delivery or gives it up, and stores the result. */
static int deliver(struct sending *s, const struct webhook_health *health)
{
    const char *reason = reason_to_give_up(s, health);
    if (reason != NULL) {
        webhook_give_up(&s->delivery, reason);
    } else {
        const int rc = attempt(s);
        if (rc != 0) {
            return rc;
        }
    }
    return task_write(s->task, VIEW_PRIVATE, s->delivery.name, &s->delivery.m.base);
}

/* --- The pending deliveries --- */

static bool has_next(const struct sending *s)
{
    const struct webhook_ids *pending = &s->backlog.pending;
    return s->n_sent < pending->n && strcmp(pending->at[s->n_sent], s->horizon) <= 0;
}

/* WEIR_ENOTFOUND: the delivery or its webhook is gone, or that is an orphan. */
static int read_next(struct sending *s, struct webhook_health *ret_health)
{
    const char *event_id = s->backlog.pending.at[s->n_sent++];
    webhook_delivery_close(&s->delivery);
    int rc = webhook_delivery_get(s->views, s->hook_id, event_id, &s->delivery);
    if (rc != 0) {
        return rc;
    }
    rc = hook_of(s->task, &s->hook);
    if (rc != 0) {
        return rc;
    }
    rc = webhook_is_orphan(s->views, &s->hook);
    if (rc != 0) {
        return rc > 0 ? WEIR_ENOTFOUND : rc;
    }
    return webhook_health_get(s->views, s->hook_id, ret_health);
}

/* The task keeps its claim during a short wait, so no other node sends either. */
static int pause_as_asked(struct task *t)
{
    if (t->wait_ms > SLEEP_MAX_MS) {
        return WEIR_EUNAVAILABLE;
    }
    const int rc = t->wait_ms > 0 ? fiber_sleep(t->wait_ms * UINT64_C(1000)) : 0;
    if (rc == 0) {
        t->wait_ms = 0;
    }
    return rc;
}

/* Gives the task the result of the delivery's last attempt as its error. */
static int fail_with_attempt(struct sending *s)
{
    const Weir__PrivateDelivery *delivery = &s->delivery.m;
    struct task *t = s->task;
    if (delivery->status != 0) {
        (void)str_shorten(t->error, sizeof(t->error), "the receiver responded with status %u",
                          delivery->status);
    } else {
        (void)str_shorten(t->error, sizeof(t->error), "no response from the receiver: %s",
                          delivery->problem);
    }
    return WEIR_EUNAVAILABLE;
}

static int send_pending(struct sending *s)
{
    while (has_next(s) && task_holds_lease(s->task)) {
        struct webhook_health health;
        int rc = read_next(s, &health);
        if (rc != 0) {
            return rc == WEIR_ENOTFOUND ? 0 : rc; /* the next run cleans up */
        }
        rc = deliver(s, &health);
        if (rc != 0) {
            return rc;
        }
        if (s->delivery.m.state == WEBHOOK_PENDING) {
            return fail_with_attempt(s);
        }
        rc = pause_as_asked(s->task);
        if (rc != 0) {
            return rc;
        }
        if (s->delivery.m.state == WEBHOOK_DELIVERED && s->task->stored.failures > 0) {
            return 0; /* the next failure begins with a short pause again */
        }
    }
    return 0;
}

/* --- Erasing deliveries --- */

static int erase_first(struct sending *s, const struct webhook_ids *ids, unsigned n)
{
    const Weir__PrivateDelivery empty = WEIR__PRIVATE_DELIVERY__INIT;
    char name[PRIVATE_NAME_MAX + 1];
    for (unsigned i = 0; i < n; i++) {
        webhook_record_name(s->hook_id, ids->at[i], name);
        const int rc = task_write(s->task, VIEW_PRIVATE, name, &empty.base);
        if (rc != 0) {
            return rc;
        }
    }
    return 0;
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

/* Erases the outdated ones, or a whole batch if the webhook is gone. */
static int trim_backlog(struct sending *s)
{
    const struct webhook_backlog *b = &s->backlog;
    const int rc = hook_of(s->task, &s->hook);
    if (rc == WEIR_ENOTFOUND) {
        const struct webhook_ids *doomed = b->pending.n > 0 ? &b->pending : &b->finished;
        return erase_first(s, doomed, doomed->n);
    }
    if (rc != 0) {
        return rc;
    }
    return erase_first(s, &b->finished, count_outdated(s->task, &b->finished));
}

static int handle_backlog(struct sending *s)
{
    int rc = webhook_backlog(s->views, s->hook_id, &s->backlog);
    if (rc != 0) {
        return rc;
    }
    rc = trim_backlog(s);
    if (rc != 0) {
        return rc;
    }
    return send_pending(s);
}

/* --- The webhook itself --- */

static void handle_announcement(struct api_request *req, void *hook)
{
    api_prepare(req, 200, json_object());
    (void)webhook_announce(req, hook);
}

static int announce(struct sending *s)
{
    struct api_request *req = api_request_new(s->sender->api, &api_no_route);
    if (req == NULL) {
        return WEIR_ENOMEM;
    }
    req->task = s->task;
    if (api_request_run_here(req, handle_announcement, &s->hook) == 200) {
        return 0;
    }
    return fiber_is_cancelled() ? WEIR_ECLOSED : WEIR_EUNAVAILABLE;
}

static bool is_orphan(struct sending *s)
{
    return hook_of(s->task, &s->hook) == 0 && webhook_is_orphan(s->views, &s->hook) > 0;
}

/* 1: the webhook belongs to a former owner; 0: it does not; or an error. It can also look like
 * that because this node lags. */
static int confirm_orphan(struct sending *s)
{
    for (uint32_t partition = 0; is_orphan(s); partition++) {
        if (partition >= views_partitions(s->views, VIEW_ACCOUNTS)) {
            return 1;
        }
        const int rc = task_catch_up_partition(s->task, VIEW_ACCOUNTS, partition);
        if (rc != 0) {
            return rc;
        }
    }
    return 0;
}

static int erase_webhook(struct sending *s)
{
    const Weir__PrivateWebhook empty = WEIR__PRIVATE_WEBHOOK__INIT;
    char name[PRIVATE_NAME_MAX + 1];
    webhook_record_name(s->hook.scope, s->hook.id, name);
    return task_write(s->task, VIEW_PRIVATE, name, &empty.base);
}

/* Erases an orphan, or the health of a webhook that is gone. */
static int check_webhook(struct sending *s, bool *ret_is_unannounced)
{
    const Weir__PrivateDelivery empty = WEIR__PRIVATE_DELIVERY__INIT;
    struct webhook_health health;
    *ret_is_unannounced = false;
    int rc = confirm_orphan(s);
    if (rc != 0) {
        return rc > 0 ? erase_webhook(s) : rc;
    }
    if (webhook_health_get(s->views, s->hook_id, &health) != 0) {
        return 0;
    }
    rc = hook_of(s->task, &s->hook);
    if (rc == WEIR_ENOTFOUND && health.stage != WEBHOOK_WORKING) {
        return task_write(s->task, VIEW_PRIVATE, s->hook_id, &empty.base);
    }
    *ret_is_unannounced = rc == 0 && health.stage == WEBHOOK_DISABLED;
    return 0;
}

/* --- A run --- */

/* Deliveries are written one after the other, but to different partitions. So this node may have a
 * later one without an earlier one, until it has caught up. */
static int catch_up(struct sending *s)
{
    int rc = webhook_backlog(s->views, s->hook_id, &s->backlog);
    if (rc != 0) {
        return rc;
    }
    memcpy(s->horizon, s->backlog.newest_pending, sizeof(s->horizon));
    for (uint32_t i = 0; i < views_partitions(s->views, VIEW_PRIVATE); i++) {
        rc = task_catch_up_partition(s->task, VIEW_PRIVATE, i);
        if (rc != 0) {
            return rc;
        }
    }
    return 0;
}

static int run(struct task *t)
{
    struct sending s = {.task = t, .sender = t->owner, .views = t->node->views};
    bool is_unannounced = false;
    id_of(t, s.hook_id);
    int rc = catch_up(&s);
    if (rc != 0) {
        return rc;
    }
    rc = check_webhook(&s, &is_unannounced);
    if (rc != 0) {
        return rc;
    }
    if (is_unannounced) {
        return announce(&s);
    }
    rc = handle_backlog(&s);
    webhook_delivery_close(&s.delivery);
    return rc;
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
                                           .load = load,
                                           .wanted = is_wanted,
                                           .run = run};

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
