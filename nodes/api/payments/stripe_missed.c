/* Fetches the events that no webhook has brought. Stripe repeats an event for three days, and lists
 * it for 30.
 *
 * The id of a task is the time from which it fetches. At its end, a task requests the next one.
 * A node that starts offers the task ALL_EVENTS.
 *
 * Stripe lists the newest events first, but a refund can't be booked before its payment. So the
 * task walks to the last page, and books the pages on its way back. Each page and each event is a
 * request of its own, which frees its memory and can fail alone (stripe_unbooked.h). */
#include <stdio.h>
#include <sys/param.h>

#include "nodes/api/homes.h"
#include "nodes/api/jobs.h"
#include "nodes/api/payments/stripe_events.h"
#include "nodes/api/payments/stripe_unbooked.h"
#include "views/accounts/restored.h"

#define ALL_EVENTS  1
#define INTERVAL_MS 3600000
#define OVERLAP_MS  600000 /* clocks differ, and an event may be listed late */
#define PAGES_MAX   200000

struct fetch {
    int64_t from_s;
    json_t *cursors;    /* the id of the last event of each page before `events` */
    json_t *first_page; /* it is kept, because new events would shift it */
    json_t *events;     /* left to book, newest first */
    bool has_more;
    bool has_failed;
};

static json_t *last_of(const json_t *array)
{
    return json_array_get(array, json_array_size(array) - 1);
}

static void remove_last(json_t *array)
{
    (void)json_array_remove(array, json_array_size(array) - 1);
}

/* Takes the reference. */
static void set_events(struct fetch *f, json_t *events)
{
    json_decref(f->events);
    f->events = events;
}

/* --- Child requests --- */

struct child {
    struct api_request *parent, *req;
    int status; /* of its answer */
    char problem[TASK_ERROR_MAX + 1];
};

static void on_child_freed(void *data)
{
    struct child *child = data;
    child->status = child->req->status;
    (void)snprintf(child->problem, sizeof(child->problem), "%s", child->req->problem);
    api_resume(child->parent);
}

/* Waits until the child has ended. False: `req` is answered. */
static bool run_child(struct api_request *req,
                      void (*handler)(struct api_request *child, void *data), void *data,
                      struct child *ret_child)
{
    static const struct endpoint route = {
        .method = "", .path = "missed events", .right = API_OPERATOR};
    if (!api_wait(req)) {
        return false;
    }
    struct api_request *child = api_request_new(req->api, &route);
    if (child == NULL) {
        (void)api_check(req, WEIR_ENOMEM, "events");
        api_resume(req);
        return false;
    }
    *ret_child = (struct child){.parent = req, .req = child};
    child->who = req->who;
    (void)api_own(child, ret_child, on_child_freed);
    api_request_start_with(child, handler, data);
    return api_await(req, "request");
}

/* --- Pages --- */

static void request_page(struct api_request *child, void *fetch)
{
    struct fetch *f = fetch;
    const char *after = json_string_value(last_of(f->cursors));
    const json_t *page = stripe_list_events(child, f->from_s, after != NULL ? after : "");
    if (page == NULL) {
        return;
    }
    set_events(f, json_incref(json_object_get(page, "data")));
    f->has_more = json_is_true(json_object_get(page, "has_more"));
    api_reply(child, 200, json_object());
}

/* The one behind the last cursor. */
static bool load_page(struct api_request *req, struct fetch *f)
{
    struct child child;
    return run_child(req, request_page, f, &child) &&
           api_check(req, child.status == 200 ? 0 : WEIR_EUNAVAILABLE, "events");
}

/* NULL: no event has one. */
static json_t *last_id(const json_t *events)
{
    for (size_t i = json_array_size(events); i > 0; i--) {
        const json_t *event = json_array_get(events, i - 1);
        if (stripe_is_id(stripe_text(event, "id"))) {
            return json_object_get(event, "id");
        }
    }
    return NULL;
}

static bool seek_last_page(struct api_request *req, struct fetch *f)
{
    if (!load_page(req, f)) {
        return false;
    }
    f->first_page = json_incref(f->events);
    while (f->has_more) {
        if (json_array_size(f->cursors) == PAGES_MAX ||
            json_array_append(f->cursors, last_id(f->events)) != 0) {
            return api_check(req, WEIR_EPROTO, "events");
        }
        if (!load_page(req, f)) {
            return false;
        }
    }
    return true;
}

/* --- Booking --- */

static void book_event(struct api_request *child, void *event)
{
    child->body = api_own_json(child, json_incref(event));
    if (!child->answered) {
        home_stripe_event.run(child);
    }
}

/* Events of one second are listed in any order, so a refund may come before its payment. Its own
 * task then books it. Without one, the whole fetch is repeated, unless the event is refused. */
static bool book_page(struct api_request *req, struct fetch *f)
{
    while (json_array_size(f->events) > 0) {
        json_t *event = last_of(f->events);
        struct child child;
        if (!run_child(req, book_event, event, &child)) {
            return false;
        }
        if (child.status != 200 &&
            !stripe_start_note_unbooked(req, event, child.status, child.problem)) {
            f->has_failed |= child.status != 400;
        }
        remove_last(f->events);
        if (!api_sleep(req, 0)) {
            return false;
        }
    }
    return true;
}

static bool book_pages(struct api_request *req, struct fetch *f)
{
    if (!seek_last_page(req, f) || !book_page(req, f)) {
        return false;
    }
    while (json_array_size(f->cursors) > 1) {
        remove_last(f->cursors);
        if (!load_page(req, f) || !book_page(req, f)) {
            return false;
        }
    }
    set_events(f, json_incref(f->first_page)); /* it is empty by now if it was the only one */
    return book_page(req, f);
}

/* --- The task --- */

static int note_newest(void *data, const Weir__Task *task)
{
    int64_t *newest_ms = data;
    *newest_ms = MAX(*newest_ms, (int64_t)task->broadcast_id);
    return 0;
}

/* All events before this time were fetched. */
static int64_t fetched_until_ms(struct views *views)
{
    int64_t newest_ms = 0;
    (void)tasks_each(views, TASK_FETCH_PAYMENTS, note_newest, &newest_ms);
    return newest_ms;
}

/* The events before a restore belong to `weir restore --finish`, which may skip them. */
static void fetch_events(struct api_request *req, const Weir__RestoreState *restore)
{
    int64_t now_ms = api_now_ms(req);
    int64_t began_ms = MAX(now_ms, req->api->payments->started_ms);
    int64_t from_ms = MIN((int64_t)req->task->id, now_ms - INTERVAL_MS) - OVERLAP_MS;
    int64_t earliest_ms = restore->stage != RESTORE_NONE ? restore->restored_ms : 0;
    struct fetch f = {.from_s = MAX(from_ms, earliest_ms) / 1000, .cursors = json_array()};
    if (book_pages(req, &f) && api_check(req, f.has_failed ? WEIR_EUNAVAILABLE : 0, "events")) {
        uint64_t next_id = MAX((uint64_t)began_ms, req->task->id + 1);
        api_job_request(req, &job_fetch_payments, STRIPE_TASK_CHANNEL, next_id, INTERVAL_MS);
    }
    json_decref(f.cursors);
    json_decref(f.first_page);
    json_decref(f.events);
}

static void run(struct api_request *req)
{
    Weir__RestoreState restore;
    int64_t id = (int64_t)req->task->id;
    if (id != ALL_EVENTS && id < fetched_until_ms(req->views)) {
        return; /* a newer task replaces it */
    }
    if (!api_require_rules(req, VIEW_LIFECYCLE, STRIPE_TASK_CHANNEL,
                           task_level(TASK_FETCH_PAYMENTS)) ||
        !api_check(req, accounts_restore_state(req->views, &restore), "restore")) {
        return;
    }
    if (restore.stage != RESTORE_NONE && restore.stage != RESTORE_FINISHED) {
        (void)api_check(req, WEIR_EUNAVAILABLE, "restore");
        return;
    }
    fetch_events(req, &restore);
}

static int offer(struct api *api, struct task_queue *queue)
{
    if (!stripe_is_provider(api)) {
        return 0;
    }
    if (api->payments->started_ms == 0) {
        api->payments->started_ms = env_wall_ms(api->node->env);
    }
    return task_offer(queue, STRIPE_TASK_CHANNEL, ALL_EVENTS);
}

static bool is_needed(struct api *api, const struct task *t)
{
    if (!stripe_is_provider(api) || t->stored.subject[0] != '\0') {
        return false;
    }
    return t->stored.exists ||
           (t->id == ALL_EVENTS && fetched_until_ms(api->node->views) < api->payments->started_ms);
}

const struct api_job job_fetch_payments = {.kind = TASK_FETCH_PAYMENTS,
                                           .run = run,
                                           .writes_outside = true,
                                           .offer = offer,
                                           .is_needed = is_needed};
