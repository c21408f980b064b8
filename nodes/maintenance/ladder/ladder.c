/* Each run of the task works on one rendition, and then yields. A run that finds none ends it.
 *
 *   planned --it fits--> encoding --END--> encoded --it still fits--> published
 *      '--------------------'-----------------'--no room, or failed--> removed */
#include "nodes/maintenance/ladder/ladder.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>
#include <sys/param.h>

#include "base/metrics.h"
#include "media/input/file/wire.h"
#include "media/package/rendition.h"
#include "nodes/maintenance/ladder/source.h"
#include "nodes/services/video/ladder_plan.h"

#define CRASHES_MAX  4   /* in a row */
#define FAILURES_MAX 180 /* about a day */
#define AUDIO_BPS    160000

/* Why the encoding stops, beside errors. 0: it goes on. */
enum { STOP_ENCODED = 1, STOP_NO_ROOM, STOP_REFUSED, STOP_TURN_OVER, STOP_NOTHING_LEFT };

struct encoding {
    struct task *task;
    struct converter converter;
    struct ladder_source source;
    struct ladder_name quality, name;
    uint32_t rendition;
    uint32_t n_inits;  /* of this run */
    uint64_t next_msn; /* earlier segments only prepare the decoder */
    int64_t done_us, all_us;
    int64_t expected_bytes; /* 0: an earlier run has begun it */
    bool has_progressed;
    bool has_started;       /* this run has stored a start of the rendition */
    bool has_unstored_loss; /* it was reported before that */
};

/* --- Ends --- */

static const char *const results[] = {
    [LADDER_PUBLISHED] = "added", [LADDER_NO_ROOM] = "no_room", [LADDER_FAILED] = "failed"};

static struct metric *counter_of(enum ladder_ending how)
{
    char labels[32];
    (void)snprintf(labels, sizeof(labels), "result=\"%s\"", results[how]);
    return metric_counter("weir_ladder_renditions_total", labels,
                          "Attempts to add a rendition to a recording.");
}

static bool is_unfinished(const struct task *t)
{
    struct recording r;
    const int rc = recording_open(t->node->views, t->channel, t->id, &r);
    recording_close(&r);
    return rc == 0 && r.ladder.unfinished != 0;
}

/* A long rendition takes several records. */
static int end(struct encoding *e, enum ladder_ending how)
{
    struct task *t = e->task;
    Weir__LadderEnd m = WEIR__LADDER_END__INIT;
    m.broadcast_id = t->id;
    m.how = how;
    m.epoch = t->epoch;
    child_stop(&e->converter.child);
    do {
        const int rc = task_write(t, VIEW_LIFECYCLE, t->channel, &m.base);
        if (rc != 0) {
            return rc;
        }
        if (t->write_verdict != VERDICT_OK) {
            return t->write_verdict == VERDICT_ORDER ? WEIR_EPROTO : WEIR_EFENCED;
        }
    } while (is_unfinished(t));
    metric_add(counter_of(how), 1);
    log_event(how == LADDER_FAILED ? LOG_WARN : LOG_INFO, "ladder_ended",
              "channel=%s broadcast=%016" PRIx64 " rendition=%s result=%s", t->channel, t->id,
              e->quality.text, results[how]);
    return task_yield(t);
}

/* Gives the rendition up after too many failures. Returns the result of the run. */
static int handle_failure(struct encoding *e, int status)
{
    const struct task *t = e->task;
    while (status != 0) {
        if (converter_is_dismissed(status)) {
            return WEIR_ECLOSED;
        }
        const uint32_t failures_max = status == WEIR_EPROTO ? CRASHES_MAX : FAILURES_MAX;
        log_warn("ladder_interrupted", "channel=%s broadcast=%016" PRIx64 " error=" LOG_Q,
                 t->channel, t->id,
                 status == WEIR_EPROTO ? "the converter has failed" : error_name(status));
        if (e->has_progressed || t->stored.failures < failures_max) {
            return status;
        }
        status = end(e, LADDER_FAILED);
    }
    return 0;
}

/* --- Room --- */

static int read_sizes(const struct task *t, struct recording_sizes *ret_sizes)
{
    struct recording r;
    int rc = recording_open(t->node->views, t->channel, t->id, &r);
    if (rc != 0) {
        return rc;
    }
    rc = recording_sizes(&r, ret_sizes);
    recording_close(&r);
    return rc;
}

static int check_room(const struct task *t, const struct storage_report *report, int64_t new_bytes)
{
    struct recording_sizes sizes;
    const int rc = read_sizes(t, &sizes);
    if (rc != 0) {
        return rc;
    }
    if (!storage_fits_cache(report, sizes.cached, new_bytes)) {
        return STOP_NO_ROOM;
    }
    return report->is_incomplete && report->site_max != STORAGE_UNLIMITED ? WEIR_EUNAVAILABLE : 0;
}

static int measure_room(struct encoding *e, int64_t new_bytes)
{
    struct storage_report report;
    const int rc = converter_measure(&e->converter, &report);
    return rc != 0 ? rc : check_room(e->task, &report, new_bytes);
}

/* --- Output --- */

static int check_after_record(struct encoding *e)
{
    struct storage_report report;
    const int rc = converter_check_verdict(&e->converter);
    if (rc != 0) {
        return rc;
    }
    return converter_measure_if_due(&e->converter, &report) ? check_room(e->task, &report, 0) : 0;
}

static int store_loss(struct encoding *e)
{
    struct task *t = e->task;
    Weir__LadderEnd m = WEIR__LADDER_END__INIT;
    m.broadcast_id = t->id;
    m.how = LADDER_DAMAGED;
    m.epoch = t->epoch;
    e->has_unstored_loss = false;
    log_warn("ladder_incomplete", "channel=%s broadcast=%016" PRIx64 " rendition=%s", t->channel,
             t->id, e->quality.text);
    const int rc = task_write(t, VIEW_LIFECYCLE, t->channel, &m.base);
    return rc != 0 ? rc : check_after_record(e);
}

static int take_loss(struct encoding *e)
{
    e->has_unstored_loss = true;
    return e->has_started ? store_loss(e) : 0;
}

/* One of `start` and `part` is NULL. */
static int commit(struct encoding *e, Weir__RenditionStart *start, Weir__PartCommitted *part)
{
    struct task *t = e->task;
    Weir__LadderMedia m = WEIR__LADDER_MEDIA__INIT;
    m.broadcast_id = t->id;
    m.start = start;
    m.part = part;
    const int rc = task_write(t, VIEW_LIFECYCLE, t->channel, &m.base);
    if (rc != 0) {
        return rc;
    }
    e->has_progressed |= part != NULL && t->write_verdict == VERDICT_OK;
    e->has_started |= t->write_verdict == VERDICT_OK || t->write_verdict == VERDICT_DUPLICATE;
    return e->has_started && e->has_unstored_loss ? store_loss(e) : check_after_record(e);
}

static int read_progress(const struct task *t, struct ladder_progress *ret_progress)
{
    struct recording r;
    int rc = recording_open(t->node->views, t->channel, t->id, &r);
    if (rc == 0) {
        rc = ladder_progress(&r, ret_progress);
    }
    recording_close(&r);
    return rc;
}

/* Players would reset their decoder for another init segment, even with equal bytes. */
static int commit_with_init(struct encoding *e, Weir__RenditionStart start,
                            struct lifecycle_object *init)
{
    char *nodes[LIFECYCLE_NODES_MAX];
    for (unsigned i = 0; i < init->n_nodes; i++) {
        nodes[i] = init->nodes[i];
    }
    (void)snprintf(e->converter.output.object, WORKER_OBJECT_SIZE, "%s", init->name);
    start.init_nodes = nodes;
    start.n_init_nodes = init->n_nodes;
    return commit(e, &start, NULL);
}

static int take_rendition(struct encoding *e, const struct wire_frame *f)
{
    const struct task *t = e->task;
    struct wire_rendition m;
    struct ladder_progress progress;
    struct store_holders holders;
    if (wire_get_rendition(f, &m) != 0) {
        return WEIR_EPROTO;
    }
    int rc = read_progress(t, &progress);
    if (rc != 0) {
        return rc;
    }
    Weir__RenditionStart start = worker_output_start(&e->converter.output, &m, e->name.text);
    start.rendition = e->rendition;
    start.part_target_ms = m.target_duration_ms;
    if (progress.init.size == m.init_len && progress.init.crc32c == start.init_crc32c) {
        return commit_with_init(e, start, &progress.init);
    }
    /* The erasure goes by the rendition and the epoch (views/recording/files.c). */
    (void)snprintf(e->converter.output.object, WORKER_OBJECT_SIZE,
                   "%016" PRIx64 "/%s-%" PRId64 "-%" PRIu32 "-init.mp4", t->id, e->name.text,
                   t->epoch, e->n_inits++);
    rc = converter_store(&e->converter, m.init, m.init_len, &holders);
    if (rc != 0) {
        return rc;
    }
    start.init_nodes = holders.nodes;
    start.n_init_nodes = holders.n;
    return commit(e, &start, NULL);
}

struct timed_part {
    Weir__PartCommitted *part;
    int64_t *position_us;
};

/* 1: a cut has taken the segment meanwhile. */
static int copy_times(void *data, const struct lifecycle_segment *source)
{
    const struct timed_part *to = data;
    to->part->start_us = source->start_us;
    to->part->duration_us = (uint32_t)source->duration_us;
    to->part->wall_ms = source->wall_ms;
    *to->position_us = source->us_before;
    return source->removed;
}

static int take_part(struct encoding *e, const struct wire_frame *f)
{
    const struct task *t = e->task;
    struct wire_part m;
    struct store_holders holders;
    if (wire_get_part(f, &m) != 0 || m.n_ranges != 0 || m.msn > e->source.segment.msn) {
        return WEIR_EPROTO;
    }
    if (m.msn < e->next_msn) {
        return 0;
    }
    if (converter_ends_turn(&e->converter)) {
        return STOP_TURN_OVER;
    }
    m.start = 0; /* the source's times count */
    e->next_msn = m.msn + 1;
    Weir__PartCommitted part = worker_output_part(&e->converter.output, &m, e->name.text, m.data);
    part.rendition = e->rendition;
    struct timed_part timed = {&part, &e->done_us};
    int rc = lifecycle_segment(t->node->views, t->channel, t->id, 0, m.msn, copy_times, &timed);
    if (rc != 0) {
        return MIN(rc, 0);
    }
    rc = converter_store(&e->converter, m.data, m.len, &holders);
    if (rc != 0) {
        return rc;
    }
    part.nodes = holders.nodes;
    part.n_nodes = holders.n;
    return commit(e, NULL, &part);
}

static int take_next_frame(struct encoding *e)
{
    struct wire_frame f;
    const int rc = converter_next_frame(&e->converter, &f);
    if (rc != 0) {
        return rc;
    }
    switch (f.type) {
    case FILE_READ:
        return ladder_source_send_next(&e->source);
    case WIRE_RENDITION:
        return take_rendition(e, &f);
    case WIRE_PART:
        return take_part(e, &f);
    case WIRE_END:
        return STOP_ENCODED;
    case FILE_LOSSES:
        return take_loss(e);
    case FILE_REFUSAL:
        return STOP_REFUSED;
    case WIRE_WARNING:
        return 0;
    default:
        return WEIR_EPROTO;
    }
}

/* --- A run --- */

/* Rather too many, so that an attempt rarely runs out of room. */
static int64_t expected_bytes(const char *quality, struct recording_point source)
{
    const struct rendition what = rendition_of(quality);
    if (what.kind == RENDITION_TRACK) {
        return source.byte + (source.position_us / 1000 * AUDIO_BPS / 8000);
    }
    const int64_t bps = AUDIO_BPS + rendition_bps(what.lines, what.fps);
    return MIN(source.position_us / 1000 * bps / 8000, source.byte);
}

/* The claim is folded here, so the view has all that earlier holders have stored. */
static int prepare(struct encoding *e, struct recording *r)
{
    const struct task *t = e->task;
    struct ladder_plan plan;
    struct ladder_progress progress;
    int rc = ladder_plan(t->node, r, &plan);
    if (rc != 0) {
        return rc;
    }
    rc = ladder_progress(r, &progress);
    if (rc != 0) {
        return rc;
    }
    /* Those that have failed are still missing, and come first. */
    const unsigned n_failed = ladder_count_failed(t->stored.subject);
    if (r->ladder.unfinished != 0) {
        e->rendition = r->ladder.unfinished;
        memcpy(e->name.text, progress.rendition.name, sizeof(e->name.text));
    } else if (plan.n_missing > n_failed) {
        const char *quality = plan.missing[n_failed].text;
        e->rendition = plan.free_id;
        e->name = ladder_name_new(quality, (uint32_t)env_random_u64(t->node->env));
        e->expected_bytes = expected_bytes(quality, recording_kept(r, progress.rest));
    } else {
        return STOP_NOTHING_LEFT;
    }
    e->quality = ladder_quality_of(e->name.text);
    e->next_msn = (uint64_t)progress.rest.from.msn;
    e->done_us = progress.rest.from.position_us;
    e->all_us = progress.rest.to.position_us;
    e->source = (struct ladder_source){.converter = &e->converter, .rest = progress.rest};
    e->source.description.target_duration_ms = plan.source.target_duration_ms;
    e->source.description.traits = plan.source.traits;
    return ladder_decoding_start(r, progress.rest.from.msn, &e->source.rest.from.msn);
}

static int run_process(struct encoding *e)
{
    const struct task *t = e->task;
    int rc = converter_start(&e->converter, e->quality.text);
    if (rc != 0) {
        return rc;
    }
    log_info("ladder_encoding",
             "channel=%s broadcast=%016" PRIx64 " rendition=%s segment=%" PRIu64 " pid=%ld",
             t->channel, t->id, e->quality.text, e->next_msn,
             process_pid(e->converter.child.process));
    while (rc == 0) {
        rc = take_next_frame(e);
    }
    child_stop(&e->converter.child);
    return rc;
}

/* Returns why it has stopped. */
static int encode(struct encoding *e)
{
    const struct task *t = e->task;
    struct recording r;
    int rc = recording_open_listed(t->node->views, t->channel, t->id, &r);
    if (rc != 0) {
        return rc;
    }
    rc = prepare(e, &r);
    recording_close(&r);
    if (rc != 0) {
        return rc;
    }
    rc = measure_room(e, e->expected_bytes);
    if (rc != 0) {
        return rc;
    }
    rc = run_process(e);
    if (rc != STOP_ENCODED) {
        return rc;
    }
    rc = measure_room(e, 0);
    return rc != 0 ? rc : STOP_ENCODED;
}

static int add_rendition(struct encoding *e)
{
    const int rc = encode(e);
    switch (rc) {
    case STOP_ENCODED:
        return end(e, LADDER_PUBLISHED);
    case STOP_NO_ROOM:
        return end(e, LADDER_NO_ROOM);
    case STOP_REFUSED:
        return end(e, LADDER_FAILED);
    case STOP_TURN_OVER:
        return task_yield(e->task);
    case STOP_NOTHING_LEFT:
        return 0;
    default:
        return rc;
    }
}

static int run(struct task *t)
{
    struct encoding e = {.task = t};
    converter_init(&e.converter, t, STORAGE_FOR_CACHE);
    t->progress = &e;
    const int rc = handle_failure(&e, add_rendition(&e));
    t->progress = NULL;
    converter_close(&e.converter);
    return rc;
}

/* --- The service --- */

static bool is_wanted(const struct task *t)
{
    return t->stored.exists && ladder_is_enabled(t->node, t->channel);
}

static unsigned percent_of(const struct task *t)
{
    const struct encoding *e = t->progress;
    return (unsigned)(e->done_us * 100 / (e->all_us + 1));
}

int ladder_service_start(struct node *node, void **ret_state, struct error *err)
{
    static const struct task_work work = {.kind = TASK_LADDER,
                                          .order = TASK_BY_TIME,
                                          .running_max = 1,
                                          .wanted = is_wanted,
                                          .run = run,
                                          .percent = percent_of};
    struct task_queue *queue = NULL;
    for (enum ladder_ending how = LADDER_PUBLISHED; how <= LADDER_FAILED; how++) {
        (void)counter_of(how);
    }
    int rc = task_queue_new(node, &work, NULL, &queue, err);
    if (rc == 0) {
        *ret_state = queue;
    }
    return rc;
}

void ladder_service_stop(void *state, void (*cb)(void *data), void *data)
{
    task_queue_free(state, cb, data);
}
