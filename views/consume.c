/* Consumers of the views: one per partition, restarted after failures. */
#include "base/logging.h"
#include "clients/log/losses.h"
#include "views/priv.h"
#include "views/store/space.h"

#define COMPLAIN_NS 60000000000ull

static void partition_stall(struct view_partition *p)
{
    p->stalled = true;
    if (p->consumer != NULL) {
        weir_consumer_pause(p->consumer);
    }
}

static bool is_congested(const struct views *views)
{
    return views->store != NULL && view_store_congested(views->store);
}

static void ask_range(struct view_partition *p);

static bool has_only_log(const struct view_partition *p)
{
    return client_has_one_replica(p->views->client, view_topic_names[p->topic], p->partition);
}

static void see_high_watermark(struct view_partition *p, int64_t high_watermark)
{
    p->high_watermark = high_watermark;
    if (p->target < 0) {
        p->target = high_watermark;
    }
}

static void on_records(void *data, struct weir_consumer *c, const struct batch_record *records,
                       unsigned n, int64_t high_watermark)
{
    struct view_partition *p = data;
    struct error err;
    (void)c;
    if (p->stalled || p->views->closing) {
        return;
    }
    see_high_watermark(p, high_watermark);
    p->range_retries = 0;
    if (is_congested(p->views)) { /* a later tick asks for these records again */
        if (log_throttle_pass(&p->views->complaints, env_now_ns(p->views->env), COMPLAIN_NS)) {
            log_warn("views_wait_for_disk", "dir=%s", p->views->dir);
        }
        partition_stall(p);
    } else if (stop_feed(p, records, n, &err) != 0) {
        log_error("view_stalled", "topic=%s partition=%u offset=%lld error=\"%s\"",
                  view_topic_names[p->topic], p->partition, (long long)p->next, err.text);
        p->views->damaged = true; /* memory and store may differ now: reload everything */
        partition_stall(p);
    } else if (!stop_wants_records(p)) {
        partition_stall(p);
    }
}

static void on_caught_up(void *data, struct weir_consumer *c, int64_t high_watermark)
{
    struct view_partition *p = data;
    (void)c;
    p->range_retries = 0;
    see_high_watermark(p, high_watermark);
}

/* A replica that has just started may not know the commit index yet, so an offset out of range is
 * retried. An offset before the log's start needs a snapshot (views/snapshot/recover.c). */
static void on_failed(void *data, struct weir_consumer *c, int status, const char *text)
{
    struct view_partition *p = data;
    int64_t lost_to = 0;
    if (consumer_has_met_loss(c, &lost_to)) {
        stop_at_loss(p, text);
        partition_stall(p);
        return;
    }
    if (p->range_retries == 0 || status != WEIR_ERANGE) {
        log_warn("view_consumer_failed", "topic=%s partition=%u offset=%lld error=\"%s\"",
                 view_topic_names[p->topic], p->partition, (long long)p->next, text);
    }
    if (status == WEIR_ERANGE && p->range_retries++ == 0 && p->views->snapshots != NULL) {
        snapshots_wake(p->views->snapshots);
    }
    if (status == WEIR_ERANGE && has_only_log(p)) {
        ask_range(p); /* before new records hide that the log was shorter */
    }
    partition_stall(p);
}

void consume_start_partition(struct view_partition *p)
{
    const struct weir_consumer_events events = {
        .data = p,
        .records = on_records,
        .failed = on_failed,
        .caught_up = on_caught_up,
    };
    struct error err;
    /* Only a compacted log may be folded from a later start than 0. */
    int64_t from = p->next == 0 && p->topic == VIEW_PRIVATE ? WEIR_OFFSET_BEGIN : p->next;
    p->stalled = false;
    if (weir_consume(p->views->client, view_topic_names[p->topic], p->partition, from, &events,
                     &p->consumer, &err) != 0) {
        log_warn("view_consume_failed", "topic=%s partition=%u error=\"%s\"",
                 view_topic_names[p->topic], p->partition, err.text);
        p->consumer = NULL;
        p->stalled = true;
        return;
    }
    consumer_fail_at_losses(p->consumer);
}

static void on_end(struct weir_offsets_req *req, int status)
{
    struct view_partition *p = req->data;
    p->end_asked = p->end_known = status == 0;
    views_client_done(p->views);
}

static void ask_end(struct view_partition *p)
{
    if (view_needs_leader(p) && !p->end_asked) {
        p->end_req.data = p;
        p->end_asked = weir_offsets(p->views->client, view_topic_names[p->topic], p->partition,
                                    true, &p->end_req, on_end) == 0;
        p->views->in_client += p->end_asked;
    }
}

/* It changes with each gap in the folded offsets. */
static int64_t count_skipped(const struct view_partition *p)
{
    return p->next - (int64_t)p->folded_records;
}

static bool knows_end_of_gaps(const struct view_partition *p)
{
    return p->gaps.is_known && p->gaps.n_skipped == count_skipped(p);
}

bool consume_has_exact_state(const struct view_partition *p)
{
    return p->topic != VIEW_PRIVATE ||
           (knows_end_of_gaps(p) && p->next >= p->gaps.end.high_watermark);
}

static void on_end_of_gaps(struct weir_offsets_req *req, int status)
{
    struct view_partition *p = req->data;
    p->gaps.is_asked = false;
    p->gaps.is_known = status == 0;
    views_client_done(p->views);
}

/* The record that has replaced a missing one is below the leader's end. The local replica's end may
 * be lower, and an earlier process may have passed gaps too. */
static void ask_end_of_gaps(struct view_partition *p)
{
    if (p->topic != VIEW_PRIVATE || p->views->snapshots == NULL || p->gaps.is_asked ||
        knows_end_of_gaps(p)) {
        return;
    }
    p->gaps.is_known = false;
    p->gaps.n_skipped = count_skipped(p);
    p->gaps.end.data = p;
    p->gaps.is_asked = weir_offsets(p->views->client, view_topic_names[p->topic], p->partition,
                                    true, &p->gaps.end, on_end_of_gaps) == 0;
    p->views->in_client += p->gaps.is_asked;
}

void consume_topic(struct views *views, enum view_topic topic)
{
    for (uint32_t i = 0; i < views->view[topic].n_partitions; i++) {
        struct view_partition *p = &views->view[topic].partitions[i];
        if (!view_is_held(p)) {
            continue;
        }
        ask_end(p);
        ask_end_of_gaps(p);
        if (p->consumer == NULL && !p->loading && stop_wants_records(p) && !is_congested(views)) {
            consume_start_partition(p);
        }
    }
}

static void on_topic(struct weir_topic_req *req, int status, uint32_t n)
{
    struct view *v = req->data;
    enum view_topic topic = v->ops->topic;
    struct views *views = list_entry(v - topic, struct views, view[0]);
    struct error err;
    v->topic_requested = false;
    if (views->store == NULL) {
        views_client_done(views); /* requested again with the next tick */
        return;
    }
    if (!views->closing && status == 0) {
        status = view_set_partitions(views, topic, n, &err);
        if (status == 0) {
            v->topic_known = true;
            division_apply(views, topic);
            consume_topic(views, topic);
        } else if (!v->logged) {
            log_error("view_topic_failed", "topic=%s error=\"%s\"", view_topic_names[topic],
                      err.text);
            v->logged = true;
        }
    } else if (!views->closing && !v->logged) {
        log_warn("view_topic_unknown", "topic=%s error=\"%s\"", view_topic_names[topic],
                 error_name(status));
        v->logged = true;
    }
    views_client_done(views);
}

static void topic_request(struct views *views, enum view_topic topic)
{
    struct view *v = &views->view[topic];
    if (v->ops == NULL || v->topic_known || v->topic_requested) {
        return;
    }
    v->topic_requested = true;
    v->topic_req.data = v;
    views->in_client++;
    weir_topic(views->client, view_topic_names[topic], &v->topic_req, on_topic);
}

void consume_start(struct views *views)
{
    for (unsigned t = 0; t < VIEW_TOPICS; t++) {
        topic_request(views, (enum view_topic)t);
    }
}

void consume_stop_partition(struct view_partition *p)
{
    if (p->consumer != NULL) {
        weir_consumer_close(p->consumer);
        p->consumer = NULL;
    }
}

void consume_stop(struct views *views)
{
    for (unsigned t = 0; t < VIEW_TOPICS; t++) {
        for (uint32_t i = 0; i < views->view[t].n_partitions; i++) {
            consume_stop_partition(&views->view[t].partitions[i]);
        }
    }
}

void consume_build_again(struct view_partition *p)
{
    struct error err = {0};
    if (p->views->snapshots != NULL) {
        snapshots_release_partition(p->views->snapshots, p);
    }
    consume_stop_partition(p);
    p->hidden_below = p->next;
    if (view_wipe(p, &err) != 0 || view_partition_load(p, &err) != 0) {
        log_error("view_wipe_failed", "error=\"%s\"", err.text);
        p->views->damaged = true;
        return;
    }
    views_flush(p->views); /* or a crash would bring the wrong state back */
}

/* The log was replaced by a shorter one: the partition begins again. */
static void partition_restart(struct view_partition *p)
{
    struct error err;
    log_error("view_rebuild", "topic=%s partition=%u offset=%lld reason=\"not in the log\"",
              view_topic_names[p->topic], p->partition, (long long)p->next);
    p->range_retries = 0;
    p->beyond_log = false;
    if (view_wipe(p, &err) != 0) {
        log_error("view_wipe_failed", "error=\"%s\"", err.text);
    }
    p->notified = p->hidden_below = 0;
    stop_clear(p);
    p->views->damaged = true;
}

static void on_range(struct weir_offsets_req *req, int status)
{
    struct view_partition *p = req->data;
    struct views *views = p->views;
    p->range_asked = false;
    const bool is_answered = status == 0 && !views->closing && !p->loading;
    if (is_answered && p->next > req->end && has_only_log(p)) {
        stop_ahead_of_log(p, req->end); /* the view may be the last copy */
    } else if (is_answered && p->range_retries > VIEW_RANGE_RETRIES) {
        p->beyond_log = p->next > req->end || (p->topic == VIEW_PRIVATE && p->next < req->start);
        if (p->next < req->start && !p->beyond_log &&
            log_throttle_pass(&views->complaints, env_now_ns(views->env), COMPLAIN_NS)) {
            log_error("view_needs_snapshot",
                      "topic=%s partition=%u offset=%lld log_start=%lld reason=\"the log is "
                      "trimmed, and no snapshot can be loaded yet\"",
                      view_topic_names[p->topic], p->partition, (long long)p->next,
                      (long long)req->start);
        }
    }
    views_client_done(views);
}

static void ask_range(struct view_partition *p)
{
    if (!p->range_asked) {
        p->range_req.data = p;
        p->range_asked = weir_offsets(p->views->client, view_topic_names[p->topic], p->partition,
                                      true, &p->range_req, on_range) == 0;
        p->views->in_client += p->range_asked;
    }
}

static void partition_tick(struct view_partition *p)
{
    if (!p->stalled || p->loading) {
        return;
    }
    consume_stop_partition(p);
    if (p->range_retries <= VIEW_RANGE_RETRIES || p->views->store == NULL) {
        p->beyond_log = false;
    } else if (p->beyond_log) {
        partition_restart(p);
    } else {
        ask_range(p);
    }
}

static void topic_tick(struct views *views, enum view_topic topic)
{
    struct view *v = &views->view[topic];
    int64_t lag = 0;
    topic_request(views, topic);
    for (uint32_t i = 0; i < v->n_partitions; i++) {
        struct view_partition *p = &v->partitions[i];
        partition_tick(p);
        stop_tick(p);
        if (p->consumer != NULL && !p->stalled && p->next >= p->mark) {
            p->mark = p->high_watermark;
            p->mark_ticks = views->ticks;
        }
        lag += p->high_watermark > p->next ? p->high_watermark - p->next : 0;
    }
    metric_set(v->lag, lag);
}

void consume_tick(struct views *views)
{
    struct error err;
    for (unsigned t = 0; t < VIEW_TOPICS; t++) {
        topic_tick(views, (enum view_topic)t);
    }
    bool was_damaged = views->damaged;
    if (was_damaged && views->store != NULL && !view_store_can_open(views->dir)) {
        consume_stop(views); /* it stays open for reading, so that running broadcasts play */
        return;
    }
    if (was_damaged && views_reopen(views, &err) != 0) {
        if (log_throttle_pass(&views->complaints, env_now_ns(views->env), COMPLAIN_NS)) {
            log_error("views_reopen_failed", "dir=%s error=\"%s\"", views->dir, err.text);
        }
        return;
    }
    for (unsigned t = 0; t < VIEW_TOPICS; t++) {
        if (was_damaged) {
            division_apply(views, (enum view_topic)t);
        }
        if (views->view[t].topic_known) {
            consume_topic(views, (enum view_topic)t);
        }
    }
}
