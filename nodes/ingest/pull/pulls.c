#include "nodes/ingest/pull/pulls.h"

#include <stdlib.h>
#include <string.h>

#include "base/backoff.h"
#include "base/crc32c.h"
#include "base/logging.h"
#include "base/metrics.h"
#include "base/text/strbuf.h"
#include "media/input/pull/wire.h"
#include "net/transfer.h"
#include "nodes/common/calls/calls.h"
#include "nodes/common/encoders/hold.h"
#include "nodes/common/task_queue.h"
#include "nodes/ingest/pull/attempt.h"
#include "proto/calls/api.pb-c.h"

METRIC_STATIC(gauge, sources_gauge, "weir_pull_sources", "Sources that this node holds.");
METRIC_STATIC(counter, failures_total, "weir_pull_failures_total",
              "Connections to sources that have failed or ended.");

#define TICK_US     1000000
#define PAUSE_S_MAX 30
#define STEADY_S    10 /* of frames, after which earlier failures are forgotten */

struct pulls {
    struct attempt_context context;
    struct task_work work;
    struct task_queue *queue;
    struct view_listener listener;
    struct map held;
    void (*freed)(void *data);
    void *freed_data;
};

/* The state of a running task. */
struct pull {
    struct task *task;
    struct map_link link;
    char channel[NAME_LEN_MAX + 1];
    struct env_timer timer;
    struct channel_source source;
    bool is_outdated; /* `source` may be */
    struct attempt *attempt;
    unsigned failures, pause_s, flowing_s;
    const char *problem; /* of the last attempt; "": none */
    char detail[ERROR_TEXT_MAX];
};

/* --- One source --- */

static void set_problem(struct pull *p, const char *problem, const char *detail)
{
    if (problem[0] != '\0' && strcmp(problem, p->problem) != 0) {
        log_info("pull_failed", "channel=%s source=%s problem=%s detail=\"%s\"", p->channel,
                 p->source.address.origin, problem, detail);
    }
    p->problem = problem;
    (void)str_shorten(p->detail, sizeof(p->detail), "%s", detail);
}

static void on_failed(void *data, const char *problem, const char *detail)
{
    struct pull *p = data;
    p->attempt = NULL;
    p->pause_s = (unsigned)backoff(1, p->failures++, PAUSE_S_MAX);
    set_problem(p, problem, detail);
    metric_add(failures_total, 1);
}

static void stop_attempt(struct pull *p, bool ends_broadcast)
{
    attempt_stop(p->attempt, ends_broadcast);
    p->attempt = NULL;
    p->failures = p->pause_s = 0;
    set_problem(p, "", "");
}

/* The session would refuse these too, but it would store each refusal, for as long as they last. */
static const char *reason_to_wait(const struct pull *p)
{
    const struct node *node = p->task->node;
    struct account_channel channel;
    struct hold hold;
    if (p->source.address.port == 0) {
        return "unreadable";
    }
    if (accounts_may_stream(node->views, p->channel, &channel) == WEIR_EAUTH) {
        return "suspended";
    }
    bool is_held = hold_get(node, p->channel, &hold) &&
                   hold_pauses(&hold, p->source.changed_ms, env_wall_ms(node->env));
    return is_held ? "held" : NULL;
}

static void try_again(struct pull *p)
{
    const struct pulls *pulls = p->task->owner;
    const char *reason = reason_to_wait(p);
    if (reason != NULL) {
        set_problem(p, reason, "");
        return;
    }
    p->flowing_s = 0;
    p->attempt = attempt_start(&pulls->context, p->channel, &p->source, on_failed, p);
    if (p->attempt == NULL) {
        on_failed(p, "internal", "");
    }
}

/* False: the source is removed or paused. */
static bool read_source(struct pull *p)
{
    struct channel_source now;
    int rc = channel_source_get(p->task->node, p->channel, &now);
    if (rc != 0) {
        return rc != WEIR_ENOTFOUND;
    }
    if (now.paused) {
        return false;
    }
    if (now.changed_ms != p->source.changed_ms ||
        strcmp(now.address.url, p->source.address.url) != 0) {
        stop_attempt(p, false);
    }
    p->source = now;
    p->is_outdated = now.address.port == 0;
    return true;
}

static void on_tick(struct env_timer *timer)
{
    struct pull *p = timer->data;
    if (p->is_outdated && !read_source(p)) {
        stop_attempt(p, true);
        task_end(p->task, 0);
        return;
    }
    env_timer_start_aligned(timer, TICK_US, on_tick);
    if (p->attempt != NULL) {
        if (attempt_is_flowing(p->attempt) && ++p->flowing_s == STEADY_S) {
            p->failures = 0;
            set_problem(p, "", "");
        }
    } else if (p->pause_s > 1) {
        p->pause_s--;
    } else if (p->source.changed_ms != 0 && task_holds_lease(p->task)) {
        try_again(p);
    }
}

static void reload(struct pull *p)
{
    p->is_outdated = true;
    env_timer_start(&p->timer, 0, on_tick);
}

/* --- Its task --- */

/* A stored task without a source runs once, which deletes it. */
static bool is_wanted(const struct task *t)
{
    struct channel_source source;
    int rc = channel_source_get(t->node, t->channel, &source);
    return t->stored.exists || (rc == 0 ? !source.paused : rc != WEIR_ENOTFOUND);
}

static void start(struct task *t)
{
    struct pulls *pulls = t->owner;
    struct pull *p = t->state;
    p->task = t;
    p->problem = "";
    memcpy(p->channel, t->channel, sizeof(p->channel));
    map_add(&pulls->held, &p->link, map_hash_text(p->channel));
    metric_add(sources_gauge, 1);
    /* Without a claim, every home would connect. */
    if (t->epoch == 0 || env_timer_init(t->node->env, &p->timer) != 0) {
        task_end(t, WEIR_EUNAVAILABLE);
        return;
    }
    p->timer.data = p;
    reload(p);
}

/* Not as a failure: the next holder would have to wait. */
static void hand_over(struct task *t)
{
    task_end(t, 0);
}

static void cleanup(struct task *t)
{
    struct pulls *pulls = t->owner;
    struct pull *p = t->state;
    stop_attempt(p, false);
    env_timer_close(&p->timer);
    map_remove(&pulls->held, &p->link);
    metric_add(sources_gauge, -1);
}

/* --- All sources --- */

/* The id decides which home claims first, so it spreads the sources. */
static int offer(void *data, const Weir__PrivateRecord *record)
{
    struct pulls *pulls = data;
    size_t len = strlen(record->name);
    struct pull *p = MAP_GET(&pulls->held, record->name, struct pull, channel);
    if (p != NULL) {
        reload(p);
    }
    if (len > NAME_LEN_MAX) {
        return 0;
    }
    return task_offer(pulls->queue, record->name, UINT64_C(1) + crc32c(0, record->name, len));
}

static int load(void *owner)
{
    struct pulls *pulls = owner;
    return private_each(pulls->context.node->views, PRIVATE_BODY(PULL), offer, pulls);
}

static void on_record(void *data, const struct view_event *event)
{
    const Weir__PrivateRecord *record = event->record;
    if (event->verdict == VERDICT_OK && record != NULL && record->body_case == PRIVATE_BODY(PULL)) {
        (void)offer(data, record);
    }
}

static void on_skipped(void *data, enum view_topic topic, uint32_t partition)
{
    struct pulls *pulls = data;
    (void)topic;
    (void)partition;
    MAP_FOREACH(it, &pulls->held)
    {
        reload(container_of(it, struct pull, link));
    }
    task_queue_reload(pulls->queue);
}

static void serve_status(void *data, struct incoming *call, const void *message)
{
    const struct pulls *pulls = data;
    const Weir__PullStatusRequest *request = message;
    Weir__PullStatusReply reply = WEIR__PULL_STATUS_REPLY__INIT;
    const struct pull *p = MAP_GET(&pulls->held, request->channel, struct pull, channel);
    if (p == NULL || p->source.changed_ms != request->changed_ms) {
        call_fail(call, CALL_NOT_SERVED);
        return;
    }
    bool flows = p->attempt != NULL && attempt_is_flowing(p->attempt);
    reply.state =
        message_text(p->attempt != NULL ? attempt_state(p->attempt, p->channel) : "connecting");
    reply.failures = p->failures;
    if (!flows && p->problem[0] != '\0') {
        reply.state = message_text("failed");
        reply.problem = message_text(p->problem);
        reply.detail = message_text(p->detail);
    }
    call_reply(call, &reply.base);
}

int pulls_new(struct node *node, publisher_seat_cb seat, void *data, struct pulls **ret_pulls,
              struct error *err)
{
    unsigned max = node->config->pull_sources_max;
    unsigned fetches_max = PULL_FETCHES * (max + 1);
    struct transfer_lane *lane = transfer_lane_new(node->transfers, fetches_max, fetches_max);
    struct pulls *pulls = lane != NULL ? calloc(1, sizeof(*pulls)) : NULL;
    if (pulls == NULL) {
        return error_set(err, WEIR_ENOMEM, "sources: out of memory");
    }
    pulls->context = (struct attempt_context){node, lane, seat, data};
    pulls->work = (struct task_work){.kind = TASK_PULL,
                                     .running_max = max,
                                     .writes_outside = true,
                                     .state_size = sizeof(struct pull),
                                     .load = load,
                                     .wanted = is_wanted,
                                     .start = start,
                                     .abort = hand_over,
                                     .cleanup = cleanup};
    int rc = task_queue_new(node, &pulls->work, pulls, &pulls->queue, err);
    if (rc != 0) {
        free(pulls);
        return rc;
    }
    pulls->listener =
        (struct view_listener){.data = pulls, .event = on_record, .skipped = on_skipped};
    views_listen(node->views, VIEW_PRIVATE, &pulls->listener);
    call_serve(node, &weir__pull_status_request__descriptor, serve_status, pulls);
    *ret_pulls = pulls;
    return 0;
}

static void on_queue_freed(void *data)
{
    struct pulls *pulls = data;
    pulls->freed(pulls->freed_data);
    free(pulls);
}

void pulls_free(struct pulls *pulls, void (*cb)(void *data), void *data)
{
    if (pulls == NULL) {
        cb(data);
        return;
    }
    pulls->freed = cb;
    pulls->freed_data = data;
    views_unlisten(&pulls->listener);
    task_queue_free(pulls->queue, on_queue_freed, pulls);
}
