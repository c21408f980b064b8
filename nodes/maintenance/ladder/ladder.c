/* Each run of the task works on one rendition, and then yields. A run that finds none ends it.
 *
 *   PLANNED --it fits--> ENCODING --END--> ENCODED --it still fits--> published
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

struct encoding {
    struct converter converter;
    enum { PLANNED, ENCODING, ENCODED } phase;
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
    enum ladder_ending ending;
    /* What is being stored. */
    struct wire_rendition description;
    Weir__RenditionStart start;
    Weir__PartCommitted part;
    bool is_storing_init;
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

static void end(struct task *t, enum ladder_ending how);

static void on_ended(struct task *t)
{
    const struct encoding *e = t->state;
    struct recording r;
    if (t->write_verdict != VERDICT_OK) {
        converter_fail(t, t->write_verdict == VERDICT_ORDER ? WEIR_EPROTO : WEIR_EFENCED);
        return;
    }
    int rc = recording_open(t->node->views, t->channel, t->id, &r);
    recording_close(&r);
    if (rc == 0 && r.ladder.unfinished != 0) {
        end(t, e->ending);
        return;
    }
    metric_add(counter_of(e->ending), 1);
    log_event(e->ending == LADDER_FAILED ? LOG_WARN : LOG_INFO, "ladder_ended",
              "channel=%s broadcast=%016" PRIx64 " rendition=%s result=%s", t->channel, t->id,
              e->quality.text, results[e->ending]);
    task_yield(t);
}

static void end(struct task *t, enum ladder_ending how)
{
    struct encoding *e = t->state;
    Weir__LadderEnd m = WEIR__LADDER_END__INIT;
    m.broadcast_id = t->id;
    m.how = e->ending = how;
    m.epoch = t->epoch;
    child_stop(&e->converter.child);
    task_write(t, VIEW_LIFECYCLE, t->channel, &m.base, on_ended);
}

static void on_failed(struct task *t, int status)
{
    const struct encoding *e = t->state;
    const uint32_t failures_max = status == WEIR_EPROTO ? CRASHES_MAX : FAILURES_MAX;
    log_warn("ladder_interrupted", "channel=%s broadcast=%016" PRIx64 " error=" LOG_Q, t->channel,
             t->id, status == WEIR_EPROTO ? "the converter has failed" : error_name(status));
    if (!e->has_progressed && t->stored.failures >= failures_max) {
        end(t, LADDER_FAILED);
    } else {
        task_end(t, status);
    }
}

/* --- Output --- */

static void store_loss(struct task *t)
{
    struct encoding *e = t->state;
    Weir__LadderEnd m = WEIR__LADDER_END__INIT;
    m.broadcast_id = t->id;
    m.how = LADDER_DAMAGED;
    m.epoch = t->epoch;
    e->has_unstored_loss = false;
    log_warn("ladder_incomplete", "channel=%s broadcast=%016" PRIx64 " rendition=%s", t->channel,
             t->id, e->quality.text);
    task_write(t, VIEW_LIFECYCLE, t->channel, &m.base, converter_committed);
}

static int on_loss(struct task *t)
{
    struct encoding *e = t->state;
    if (!e->has_started) {
        e->has_unstored_loss = true;
        return CONVERTER_HANDLED;
    }
    store_loss(t);
    return CONVERTER_WAITS;
}

static void on_committed(struct task *t)
{
    struct encoding *e = t->state;
    e->has_progressed |= !e->is_storing_init && t->write_verdict == VERDICT_OK;
    e->has_started |= t->write_verdict == VERDICT_OK || t->write_verdict == VERDICT_DUPLICATE;
    if (e->has_started && e->has_unstored_loss) {
        store_loss(t);
        return;
    }
    converter_committed(t);
}

static void commit(struct task *t, char **nodes, unsigned n_nodes)
{
    const struct encoding *e = t->state;
    Weir__LadderMedia m = WEIR__LADDER_MEDIA__INIT;
    Weir__RenditionStart start = e->start;
    Weir__PartCommitted part = e->part;
    start.init_nodes = part.nodes = nodes;
    start.n_init_nodes = part.n_nodes = n_nodes;
    m.broadcast_id = t->id;
    if (e->is_storing_init) {
        m.start = &start;
    } else {
        m.part = &part;
    }
    task_write(t, VIEW_LIFECYCLE, t->channel, &m.base, on_committed);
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
static int commit_with_init(struct task *t, struct lifecycle_object *init)
{
    struct encoding *e = t->state;
    char *nodes[LIFECYCLE_NODES_MAX];
    for (unsigned i = 0; i < init->n_nodes; i++) {
        nodes[i] = init->nodes[i];
    }
    (void)snprintf(e->converter.output.object, WORKER_OBJECT_SIZE, "%s", init->name);
    commit(t, nodes, init->n_nodes);
    return CONVERTER_WAITS;
}

static int on_rendition(struct task *t, const struct wire_frame *f)
{
    struct encoding *e = t->state;
    struct wire_rendition *m = &e->description;
    struct ladder_progress progress;
    int rc = wire_get_rendition(f, m) == 0 ? read_progress(t, &progress) : WEIR_EPROTO;
    if (rc != 0) {
        return rc;
    }
    e->is_storing_init = true;
    e->start = worker_output_start(&e->converter.output, m, e->name.text);
    e->start.rendition = e->rendition;
    e->start.part_target_ms = m->target_duration_ms;
    if (progress.init.size == m->init_len && progress.init.crc32c == e->start.init_crc32c) {
        return commit_with_init(t, &progress.init);
    }
    /* The erasure goes by the rendition and the epoch (views/recording/files.c). */
    (void)snprintf(e->converter.output.object, WORKER_OBJECT_SIZE,
                   "%016" PRIx64 "/%s-%" PRId64 "-%" PRIu32 "-init.mp4", t->id, e->name.text,
                   t->epoch, e->n_inits++);
    return converter_store(t, m->init, m->init_len);
}

/* 1: a cut has taken the segment meanwhile. */
static int copy_times(void *data, const struct lifecycle_segment *source)
{
    struct encoding *e = data;
    e->part.start_us = source->start_us;
    e->part.duration_us = (uint32_t)source->duration_us;
    e->part.wall_ms = source->wall_ms;
    e->done_us = source->us_before;
    return source->removed;
}

static int on_part(struct task *t, const struct wire_frame *f)
{
    struct encoding *e = t->state;
    struct wire_part m;
    if (wire_get_part(f, &m) != 0 || m.n_ranges != 0 || m.msn > e->source.segment.msn) {
        return WEIR_EPROTO;
    }
    if (m.msn < e->next_msn) {
        return CONVERTER_HANDLED;
    }
    if (converter_ends_turn(t)) {
        return CONVERTER_YIELDS;
    }
    m.start = 0; /* the source's times count */
    e->next_msn = m.msn + 1;
    e->is_storing_init = false;
    e->part = worker_output_part(&e->converter.output, &m, e->name.text, m.data);
    e->part.rendition = e->rendition;
    int rc = lifecycle_segment(t->node->views, t->channel, t->id, 0, m.msn, copy_times, e);
    if (rc != 0) {
        return rc < 0 ? rc : CONVERTER_HANDLED;
    }
    return converter_store(t, m.data, m.len);
}

static int handle(struct task *t, const struct wire_frame *f)
{
    struct encoding *e = t->state;
    switch (f->type) {
    case FILE_READ:
        return ladder_source_send_next(&e->source);
    case WIRE_RENDITION:
        return on_rendition(t, f);
    case WIRE_PART:
        return on_part(t, f);
    case WIRE_END:
        child_stop(&e->converter.child);
        e->phase = ENCODED;
        return converter_measure(t);
    case FILE_LOSSES:
        return on_loss(t);
    case FILE_REFUSAL:
        end(t, LADDER_FAILED);
        return CONVERTER_WAITS;
    case WIRE_WARNING:
        return CONVERTER_HANDLED;
    default:
        return WEIR_EPROTO;
    }
}

/* --- The start --- */

static void start_process(struct task *t)
{
    struct encoding *e = t->state;
    e->phase = ENCODING;
    int rc = converter_start(t, e->quality.text);
    if (rc != 0) {
        converter_fail(t, rc);
        return;
    }
    log_info("ladder_encoding",
             "channel=%s broadcast=%016" PRIx64 " rendition=%s segment=%" PRIu64 " pid=%ld",
             t->channel, t->id, e->quality.text, e->next_msn,
             process_pid(e->converter.child.process));
}

static int read_sizes(const struct task *t, struct recording_sizes *ret_sizes)
{
    struct recording r;
    int rc = recording_open(t->node->views, t->channel, t->id, &r);
    if (rc == 0) {
        rc = recording_sizes(&r, ret_sizes);
    }
    recording_close(&r);
    return rc;
}

static void on_measured(struct task *t, const struct storage_report *report)
{
    const struct encoding *e = t->state;
    const int64_t new_bytes = e->phase == PLANNED ? e->expected_bytes : 0;
    struct recording_sizes sizes;
    int rc = read_sizes(t, &sizes);
    if (rc != 0) {
        converter_fail(t, rc);
    } else if (!storage_fits_cache(report, sizes.cached, new_bytes)) {
        end(t, LADDER_NO_ROOM);
    } else if (report->is_incomplete && report->site_max != STORAGE_UNLIMITED) {
        converter_fail(t, WEIR_EUNAVAILABLE);
    } else if (e->phase == PLANNED) {
        start_process(t);
    } else if (e->phase == ENCODING) {
        converter_resume(t, 0);
    } else {
        end(t, LADDER_PUBLISHED);
    }
}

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

/* 1: no quality is left to try. The claim is folded here, so the view has all that earlier
 * holders have stored. */
static int prepare(struct task *t, struct recording *r)
{
    struct encoding *e = t->state;
    struct ladder_plan plan;
    struct ladder_progress progress;
    int rc = ladder_plan(t->node, r, &plan);
    if (rc == 0) {
        rc = ladder_progress(r, &progress);
    }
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
        return 1;
    }
    e->quality = ladder_quality_of(e->name.text);
    e->next_msn = (uint64_t)progress.rest.from.msn;
    e->done_us = progress.rest.from.position_us;
    e->all_us = progress.rest.to.position_us;
    e->source = (struct ladder_source){.task = t, .rest = progress.rest};
    e->source.description.target_duration_ms = plan.source.target_duration_ms;
    e->source.description.traits = plan.source.traits;
    return ladder_decoding_start(r, progress.rest.from.msn, &e->source.rest.from.msn);
}

static void start(struct task *t)
{
    static const struct converter_ops ops = {STORAGE_FOR_CACHE, handle, commit, on_measured,
                                             on_failed};
    struct recording r;
    converter_init(t, &ops);
    int rc = recording_open_listed(t->node->views, t->channel, t->id, &r);
    if (rc == 0) {
        rc = prepare(t, &r);
    }
    recording_close(&r);
    if (rc == 0) {
        rc = converter_measure(t);
    }
    if (rc == 1) {
        task_end(t, 0);
    } else if (rc != 0) {
        converter_fail(t, rc);
    }
}

/* --- The service --- */

static bool is_wanted(const struct task *t)
{
    return t->stored.exists && ladder_is_enabled(t->node, t->channel);
}

static unsigned percent_of(const struct task *t)
{
    const struct encoding *e = t->state;
    return (unsigned)(e->done_us * 100 / (e->all_us + 1));
}

int ladder_service_start(struct node *node, void **ret_state, struct error *err)
{
    static const struct task_work work = {.kind = TASK_LADDER,
                                          .order = TASK_BY_TIME,
                                          .running_max = 1,
                                          .state_size = sizeof(struct encoding),
                                          .wanted = is_wanted,
                                          .start = start,
                                          .abort = converter_abort,
                                          .cleanup = converter_cleanup,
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
