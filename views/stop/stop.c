#include "views/stop/stop.h"

#include <assert.h>
#include <inttypes.h>
#include <stdio.h>

#include "base/backoff.h"
#include "base/system/damage_count.h"
#include "base/system/lost_records.h"
#include "views/priv.h"

#define RETRY_TICKS_MAX (30000000 / VIEW_TICK_US)
#define ASK_TICKS       (2000000 / VIEW_TICK_US)

/* --- Queries --- */

const struct view_stop *views_stop_of(const struct views *views, enum view_topic topic,
                                      uint32_t partition)
{
    const struct view_partition *p =
        views != NULL ? view_partition_get(views, topic, partition) : NULL;
    return p != NULL && p->stop.is_stopped ? &p->stop.at : NULL;
}

const struct view_stop *views_stop_of_key(const struct views *views, enum view_topic topic,
                                          const char *key)
{
    if (views == NULL || views->n_stopped[topic] == 0) {
        return NULL;
    }
    return views_stop_of(views, topic, views_partition(views, topic, key));
}

const struct view_stop *views_next_stop(const struct views *views, const struct view_stop *previous)
{
    if (views == NULL) {
        return NULL;
    }
    enum view_topic topic = previous != NULL ? previous->topic : VIEW_ACCOUNTS;
    uint32_t partition = previous != NULL ? previous->partition + 1 : 0;
    for (; topic < VIEW_TOPICS; topic++, partition = 0) {
        for (; views->n_stopped[topic] > 0 && partition < views_partitions(views, topic);
             partition++) {
            const struct view_stop *stop = views_stop_of(views, topic, partition);
            if (stop != NULL) {
                return stop;
            }
        }
    }
    return NULL;
}

bool stop_is_at_record(const struct view_partition *p)
{
    return p->stop.is_stopped && p->next <= p->stop.at.offset;
}

/* Behind the record, listeners read the view again. */
bool stop_forbids_reads(const struct view_partition *p)
{
    return stop_is_at_record(p) &&
           (p->topic == VIEW_CHAT || p->topic == VIEW_LEDGER || p->stop.needs_load);
}

bool views_can_read(const struct views *views, enum view_topic topic, uint32_t partition)
{
    const struct view_partition *p = view_partition_get(views, topic, partition);
    return p != NULL && view_is_held(p) && !stop_forbids_reads(p) && !view_is_hidden(p);
}

bool views_partition_is_hidden(const struct views *views, enum view_topic topic, uint32_t partition)
{
    const struct view_partition *p = view_partition_get(views, topic, partition);
    return p != NULL && view_is_hidden(p);
}

static bool may_fold(const struct view_partition *p)
{
    return !stop_is_at_record(p) || p->stop.is_retrying;
}

bool stop_wants_records(const struct view_partition *p)
{
    return may_fold(p) || p->topic == VIEW_ACCOUNTS;
}

/* --- Stopping --- */

static struct metric *gauge_with(const char *labels)
{
    return metric_gauge("weir_views_stopped", labels,
                        "1 for each record at which a fold has stopped.");
}

void stop_add_metrics(void)
{
    (void)gauge_with("");
}

static void describe(struct view_partition *p, int64_t offset)
{
    struct stop_state *s = &p->stop;
    const char *topic = view_topic_names[p->topic];
    char labels[VIEW_STOP_TEXT_SIZE];
    s->at = (struct view_stop){.topic = p->topic, .partition = p->partition, .offset = offset};
    (void)snprintf(s->at.text, sizeof(s->at.text),
                   "the fold of topic %s, partition %" PRIu32 " has stopped at offset %" PRId64,
                   topic, p->partition, offset);
    (void)snprintf(labels, sizeof(labels),
                   "topic=\"%s\",partition=\"%" PRIu32 "\",offset=\"%" PRId64 "\"", topic,
                   p->partition, offset);
    metric_release(s->gauge);
    s->gauge = gauge_with(labels);
    metric_set(s->gauge, 1);
}

static void stop_at(struct view_partition *p, int64_t offset, const char *reason)
{
    struct stop_state *s = &p->stop;
    struct views *views = p->views;
    if (!s->is_stopped || s->at.offset != offset) {
        s->failures = 0;
        describe(p, offset);
    }
    views->n_stopped[p->topic] += !s->is_stopped;
    s->is_stopped = true;
    s->is_retrying = false;
    s->retry_ticks = views->ticks + (uint32_t)backoff(1, s->failures++, RETRY_TICKS_MAX);
    log_error("view_stopped", "topic=%s partition=%" PRIu32 " offset=%" PRId64 " error=" LOG_Q,
              view_topic_names[p->topic], p->partition, offset, reason);
}

void stop_at_loss(struct view_partition *p, const char *reason)
{
    struct stop_state *s = &p->stop;
    p->high_watermark = -1; /* that of a log without its end must not count as reached */
    if (!may_fold(p)) {
        return;
    }
    stop_at(p, p->next, reason);
    (void)snprintf(s->at.text, sizeof(s->at.text),
                   "topic %s, partition %" PRIu32
                   " is unavailable, because its log has lost records",
                   view_topic_names[p->topic], p->partition);
    submit_ask_others(p);
    catch_up_folded(p->views);
}

void stop_ahead_of_log(struct view_partition *p, int64_t log_end)
{
    const char *topic = view_topic_names[p->topic];
    struct lost_records lost = {.partition = p->partition};
    struct strbuf b = strbuf_over(lost.text, sizeof(lost.text));
    if (p->stop.is_stopped && p->stop.retry_ticks == UINT32_MAX) {
        return;
    }
    (void)str_shorten(lost.topic, sizeof(lost.topic), "%s", topic);
    strbuf_printf(&b,
                  "log/%s-%" PRIu32 " is an old copy, and has lost the records at offsets %" PRId64
                  " to %" PRId64 ", so the partition waits; ",
                  topic, p->partition, log_end, p->next - 1);
    lost_records_put_remedy(&b, topic, p->partition);
    lost_records_put(p, &lost);
    damage_count(DAMAGED_LOG);
    stop_at_loss(p, "the view is ahead of the only log");
    p->stop.retry_ticks = UINT32_MAX;
}

void stop_clear(struct view_partition *p)
{
    if (!p->stop.is_stopped) {
        return;
    }
    lost_records_drop(p);
    assert(p->views->n_stopped[p->topic] > 0);
    p->views->n_stopped[p->topic]--;
    p->stop.is_stopped = false;
    metric_release(p->stop.gauge);
    p->stop.gauge = NULL;
    withheld_clear(p);
}

static int load_memory(struct view_partition *p, struct error *err)
{
    const struct view *v = &p->views->view[p->topic];
    const struct crash_site site = {&p->views->crashes, p->topic, p->partition, p->next,
                                    .is_load = true};
    struct fold_txn *txn = NULL;
    if (v->ops->load == NULL) {
        return 0;
    }
    /* The record was not folded again, so a further crash was in this load. */
    if (crash_marks_count(&site) > CRASHES_MAX) {
        return crash_marks_refuse(site.marks, err);
    }
    int rc = view_read_begin(p, &txn);
    if (rc != 0) {
        return error_set(err, rc, "views: load: %s", error_name(rc));
    }
    const struct crash_site *outer = crash_site_set(&site);
    rc = v->ops->load(v->state, p->partition, txn, err);
    (void)crash_site_set(outer);
    views_read_end(txn);
    return rc;
}

int stop_load(struct view_partition *p, struct error *err)
{
    struct error why = {0};
    int rc = load_memory(p, &why);
    p->stop.needs_load = rc != 0;
    if (rc == 0) {
        return 0;
    }
    if (p->views->client == NULL || p->views->damaged) {
        return error_set(err, rc, "%s", why.text);
    }
    stop_at(p, p->next, why.text);
    return 0;
}

/* A failure discards its whole batch, so the records before the failed one are folded again. */
static int fold_until_failure(struct view_partition *p, const struct batch_record *records,
                              unsigned n, struct error *err)
{
    struct views *views = p->views;
    struct error why = {0};
    int64_t failed = -1;
    while (!p->stop.needs_load &&
           views_feed(views, p->topic, p->partition, records, n, &why) != 0) {
        failed = views->txn.offset;
        views->view[p->topic].resets++; /* also ends the checks that callers have kept */
        if (views->damaged || stop_load(p, &why) != 0) {
            return error_set(err, why.code, "%s", why.text);
        }
        while (n > 0 && records[n - 1].offset.v >= failed) {
            n--;
        }
    }
    if (failed >= 0) {
        stop_at(p, failed, why.text);
        submit_ask_others(p);
    }
    return 0;
}

int stop_feed(struct view_partition *p, const struct batch_record *records, unsigned n,
              struct error *err)
{
    int rc = may_fold(p) ? fold_until_failure(p, records, n, err) : 0;
    if (rc != 0 || !p->stop.is_stopped) {
        return rc;
    }
    if (p->topic == VIEW_ACCOUNTS) {
        withheld_screen(p, records, n);
    }
    catch_up_folded(p->views);
    return 0;
}

/* --- Whether other nodes have stopped too --- */

static void on_verdict(struct view_submit *req, int status, enum verdict verdict)
{
    struct view_partition *p = req->data;
    (void)verdict;
    p->stop.is_asking = false;
    p->stop.at.is_local = status == 0 && req->offset >= p->stop.at.offset;
    views_client_done(p->views);
}

bool views_submit_seeks_running(const struct view_submit *req)
{
    return req->cb == on_verdict;
}

/* It asks about the last record, because nodes keep only the newest verdicts. */
static void on_end(struct weir_offsets_req *end, int status)
{
    struct view_partition *p = end->data;
    const struct view_division *division = p->views->division;
    struct view_submit *req = &p->stop.verdict;
    *req = (struct view_submit){.data = p,
                                .cb = on_verdict,
                                .views = p->views,
                                .topic = p->topic,
                                .partition = p->partition,
                                .offset = end->high_watermark - 1};
    if (status != 0 || p->views->closing || division == NULL ||
        division->ask_verdict(division->data, req) != 0) {
        on_verdict(req, WEIR_EUNKNOWN, VERDICT_OK);
    }
}

static void ask_other_nodes(struct view_partition *p)
{
    p->stop.end.data = p;
    p->stop.is_asking = weir_offsets(p->views->client, view_topic_names[p->topic], p->partition,
                                     true, &p->stop.end, on_end) == 0;
    p->views->in_client += p->stop.is_asking;
}

/* --- Trying again --- */

/* The tick then starts a consumer at the record. */
static void retry(struct view_partition *p)
{
    if (p->stop.needs_load && stop_load(p, NULL) == 0 && !p->stop.needs_load) {
        view_partition_skipped(p);
    }
    if (!p->stop.needs_load) {
        consume_stop_partition(p);
        p->stop.is_retrying = true;
    }
}

static bool has_recovered(const struct view_partition *p)
{
    return may_fold(p) && p->high_watermark >= 0 && p->next >= p->high_watermark &&
           p->next >= p->stop.screened;
}

void stop_tick(struct view_partition *p)
{
    struct views *views = p->views;
    if (!p->stop.is_stopped || p->loading || views->damaged || !view_is_held(p)) {
        return;
    }
    if (has_recovered(p)) {
        log_info("view_resumed", "topic=%s partition=%" PRIu32 " offset=%" PRId64,
                 view_topic_names[p->topic], p->partition, p->stop.at.offset);
        p->mark_ticks = views->ticks;
        stop_clear(p);
        return;
    }
    if (!p->stop.is_asking && views->ticks % ASK_TICKS == 0) {
        ask_other_nodes(p);
    }
    if (!may_fold(p) && views->ticks >= p->stop.retry_ticks) {
        retry(p);
    }
}
