#include "nodes/api/payments/stripe_unbooked.h"

#include <sodium.h>
#include <stdio.h>
#include <string.h>

#include "base/logging.h"
#include "nodes/api/notify/notifier.h"
#include "nodes/api/payments/stripe_events.h"
#include "nodes/runtime/json/build.h"

#define ID_BITS         39    /* far below the times that are the ids of fetches */
#define WEBHOOK_WAIT_MS 10000 /* a refund's event may have overtaken that of its payment */
#define HOUR_MS         3600000
#define LISTED_MAX      100
#define TOLD_MAX        3 /* events; an outage of Stripe must not flood the operators */

/* Numbers of earlier failures */
#define TELL_FROM     2
#define HOURLY_FROM   12
#define MISSING_UNTIL (HOURLY_FROM + 24) /* of an event that Stripe does not have */
#define TRIED_UNTIL   (HOURLY_FROM + 30 * 24)

/* --- Requesting the task --- */

static bool make_request(const char *id, Weir__TaskStep *m)
{
    uint8_t hash[crypto_generichash_BYTES_MIN];
    if (!stripe_is_id(id) || strlen(id) > TASK_SUBJECT_MAX) {
        return false;
    }
    crypto_generichash(hash, sizeof(hash), (const uint8_t *)id, strlen(id), NULL, 0);
    m->broadcast_id = (load_be64(hash) >> (64 - ID_BITS)) + 2;
    m->kind = TASK_FETCH_PAYMENTS;
    m->step = TASK_REQUEST;
    m->subject = message_text(id);
    return true;
}

static void log_unbooked(const json_t *event, int status, const char *problem)
{
    log_warn("payment_event_not_booked",
             "provider=stripe event=%.255s type=%.64s status=%d reason=\"%s\"",
             stripe_text(event, "id"), stripe_text(event, "type"), status, problem);
}

bool stripe_start_note_unbooked(struct api_request *req, const json_t *event, int status,
                                const char *problem)
{
    Weir__TaskStep m = WEIR__TASK_STEP__INIT;
    log_unbooked(event, status, problem);
    if (!make_request(stripe_text(event, "id"), &m)) {
        return false;
    }
    api_start_submit(req, "task", VIEW_LIFECYCLE, STRIPE_TASK_CHANNEL, &m.base, ACCEPT(EXISTS));
    return true;
}

/* Only a snapshot event can be requested again. */
static void note_webhook(void *request)
{
    const struct api_request *req = request;
    Weir__TaskStep m = WEIR__TASK_STEP__INIT;
    bool is_snapshot = strcmp(stripe_text(req->body, "object"), "event") == 0;
    m.wait_ms = WEBHOOK_WAIT_MS;
    log_unbooked(req->body, req->status, req->problem);
    if (!req->api->stopping &&
        make_request(stripe_text(req->body, is_snapshot ? "id" : "snapshot_event"), &m)) {
        node_submit_detached(req->node, VIEW_LIFECYCLE, STRIPE_TASK_CHANNEL, &m.base);
    }
}

/* The status is known only after the answer. */
void stripe_note_failed_webhook(struct api_request *req)
{
    (void)api_own(req, req, note_webhook);
}

/* --- The list --- */

struct listing {
    json_t *events;
    size_t max;
};

static int list_task(void *data, const Weir__Task *task)
{
    const struct listing *l = data;
    if (task->subject[0] == '\0' || task->failures == 0) {
        return 0;
    }
    if (json_array_size(l->events) == l->max) {
        return 1;
    }
    json_t *event =
        JSON_OBJECT(JSON_TEXT("id", task->subject), JSON_INT("attempts", task->failures),
                    JSON_TEXT("problem", task->error));
    return json_array_append_new(l->events, event) == 0 ? 0 : WEIR_ENOMEM;
}

static void get_unbooked(struct api_request *req)
{
    if (api_hand_to_home(req, &home_unbooked, STRIPE_TASK_CHANNEL)) {
        return;
    }
    struct listing l = {json_array(), LISTED_MAX};
    int rc = tasks_each(req->views, TASK_FETCH_PAYMENTS, list_task, &l);
    api_reply_query(req, rc, "events",
                    JSON_OBJECT(JSON_TAKE("events", l.events), JSON_FLAG("more", rc > 0)));
}

const struct api_home_step home_unbooked = {.name = "unbooked", .run = get_unbooked};

const struct endpoint api_payments_unbooked[] = {
    API_ROW("GET", "/api/admin/payments/unbooked", API_OPERATOR, AT_CHOSEN, UNCACHED, get_unbooked,
            NULL, "UnbookedList", "up to 100 events of Stripe that could not be booked"),
    {0},
};

/* --- The task --- */

static void tell_operators(struct api_request *req)
{
    const char *id = req->task->stored.subject;
    const struct problem_notice notice = {
        .key = "eventUnbooked", .name = id, .path = "/-/admin/payments", .full_in_s = -1};
    struct listing first = {json_array(), TOLD_MAX};
    (void)tasks_each(req->views, TASK_FETCH_PAYMENTS, list_task, &first);
    for (size_t i = 0; i < json_array_size(first.events); i++) {
        if (strcmp(stripe_text(json_array_get(first.events, i), "id"), id) == 0) {
            problem_notices_offer_to_operators(&req->api->notifier->notices, &notice);
        }
    }
    json_decref(first.events);
}

static void note_attempt(struct api_request *req, unsigned failures_max)
{
    struct task *t = req->task;
    (void)snprintf(t->error, sizeof(t->error), "%s", req->problem);
    t->wait_ms = t->stored.failures >= HOURLY_FROM ? HOUR_MS : 0;
    if (t->stored.failures >= TELL_FROM) {
        tell_operators(req);
    }
    if (t->stored.failures >= failures_max) {
        log_warn("payment_event_abandoned", "provider=stripe event=%s", t->stored.subject);
        t->refusal = "abandoned";
    }
}

static void note_failure(struct api_request *req)
{
    note_attempt(req, TRIED_UNTIL);
}

static void note_missing(struct api_request *req)
{
    note_attempt(req, MISSING_UNTIL);
}

static void run(struct api_request *req)
{
    if (req->task->stored.subject[0] == '\0') {
        return; /* another node has ended it before this claim */
    }
    req->before_error = note_failure;
    struct api_fetched event;
    if (!api_fetch(req, stripe_transfer(req, "events", req->task->stored.subject), &event)) {
        return;
    }
    if (event.status == 404) {
        req->before_error = note_missing;
    }
    if (stripe_check_answer(req, &event)) {
        req->body = event.json;
        home_stripe_event.run(req);
    }
}

static bool is_needed(struct api *api, const struct task *t)
{
    return stripe_is_provider(api) && t->stored.exists && t->stored.subject[0] != '\0';
}

const struct api_job job_book_event = {.kind = TASK_FETCH_PAYMENTS,
                                       .run = run,
                                       .writes_outside = true,
                                       .ends_with_answer = true,
                                       .is_needed = is_needed};
