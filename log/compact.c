/* Compaction keeps only the newest record of each key. It works in rounds. First the newest offset
 * of each key in the part that was never compacted goes into a map, up to the map's limit. Then all
 * segments, in order, lose the records that have a newer one in the map.
 *
 * A segment that loses records is rewritten as compact.tmp, and renamed when that is durable. The
 * rename is durable before the next segment changes. So no older record survives the tombstone that
 * deleted it.
 *
 * Compacting up to u1 and then up to u2 is the same as compacting up to u2, also for tombstones. So
 * a full map, a crash or an open segment only delay the rest, and replicas with other segments end
 * with the same entries.
 *
 * A compressed batch that loses records is compressed again. Versions of a compressor differ in
 * their output, so replicas compare such a batch decompressed (partition_hash).
 *
 * Transactions are settled on the way (log/transactions/outcomes.h), so aborted records replace
 * nothing.
 *
 * Entries that have lost all records are packed (log/records/pack.h), and a round ends by merging
 * small segments. Each replica decides both alone.
 *
 * Everything is done in steps from a timer. Writes, syncs and the records of costly batches are
 * off the loop. A log with gaps waits until they are repaired. */
#include <assert.h>
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#include "base/env_call.h"
#include "base/logging.h"
#include "log/partition_priv.h"
#include "log/records/compact_step.h"
#include "log/transactions/outcomes.h"

#define MAP_BYTES_MAX (16u << 20)
#define CALL_KEY      1 /* the same for all partitions, so that they occupy one I/O thread */
#define WRITE_BYTES   (512u << 10) /* written and synced at once */
#define STEP_US       1000
#define BUSY_US       50000   /* for a commit */
#define WAIT_US       1000000 /* for a segment to close, damage to be repaired, or after an error */
#define BUFFER_MAX    (64u << 20)

/* A new file being written. May outlive the partition. */
struct compact_op {
    struct env *env;
    struct partition *p; /* NULL: abandoned */
    struct env_file *file;
    struct env_io io;
    struct iovec iov;
    bool busy;
    struct bytes buf;
    char dir[PARTITION_PATH_MAX];
};

/* Ends a step, with the result of its last entry. */
typedef void (*step_end_fn)(struct partition *p, int rc);

/* A step that continues on an I/O thread. May outlive the partition. */
struct compact_job {
    struct partition *p; /* NULL: abandoned */
    struct env_call call;
    struct compact_step step;
    size_t noted; /* bytes of step.out that `fresh` describes */
    step_end_fn end;
};

static void on_step(struct env_timer *timer);

static void later(struct partition *p, uint64_t us)
{
    if (!p->failed) {
        env_timer_start(&p->compact.timer, us, on_step);
    }
}

/* Counts bytes against the limit for background work. */
static void count_bytes(struct partition *p, uint64_t bytes)
{
    bandwidth_charge(p->options.compact_pace, bytes, env_now_ns(p->env));
}

/* False: the limit is reached, a timer continues later. */
static bool within_limit(struct partition *p)
{
    uint64_t wait_ns = bandwidth_wait_ns(p->options.compact_pace, env_now_ns(p->env));
    if (wait_ns > 0) {
        later(p, wait_ns / 1000 + 1);
    }
    return wait_ns == 0;
}

static void op_free(struct compact_op *op)
{
    env_file_close(op->file);
    bytes_close(&op->buf);
    free(op);
}

/* Discards the new file. */
static void drop_file(struct partition *p)
{
    struct compaction *c = &p->compact;
    if (c->op == NULL) {
        return;
    }
    if (c->op->busy) {
        if (c->op->file != NULL) {
            env_file_wait(c->op->file);
        }
        c->op->p = NULL; /* its callback frees it */
    } else {
        op_free(c->op);
    }
    c->op = NULL;
    c->unsynced = false;
    index_close(&c->fresh.index);
    (void)env_unlink(p->env, partition_path(p, COMPACT_NAME), NULL); /* opening removes it too */
}

static void drop_round(struct partition *p)
{
    struct compaction *c = &p->compact;
    if (c->job != NULL) {
        c->job->p = NULL; /* its callback frees it */
        c->job = NULL;
    }
    drop_file(p);
    keymap_close(&c->map);
    packing_free(c->packing);
    c->packing = NULL;
    c->phase = COMPACT_IDLE;
}

/* Ends the round and starts the next one after `us`. */
static void restart(struct partition *p, uint64_t us)
{
    drop_round(p);
    later(p, us);
}

int compact_init(struct partition *p)
{
    p->compact.timer.data = p;
    p->compact.map_bytes_max = MAP_BYTES_MAX;
    return env_timer_init(p->env, &p->compact.timer);
}

void compact_start(struct partition *p)
{
    p->compact.stored = (struct segment_clean){.upto = p->begin.compacted.v,
                                               .tombstones_ms = p->begin.tombstones_ms};
    if (p->begin.compacted.v > 0) {
        later(p, STEP_US);
    }
}

void compact_stop(struct partition *p)
{
    env_timer_stop(&p->compact.timer);
    drop_round(p);
}

/* The segment being read; NULL: it has changed since. */
static struct segment *current(struct partition *p)
{
    const struct compaction *c = &p->compact;
    struct segment *seg = p->segments[partition_segment_at(p, c->segment)];
    return seg->first_index.v == c->segment && seg->salt == c->salt && compact_takes_part(p, seg)
               ? seg
               : NULL;
}

/* Starts a round. */
static void plan(struct partition *p)
{
    struct compaction *c = &p->compact;
    uint32_t n;
    struct segment_clean wanted = {.upto = compact_reach(p, &n),
                                   .packed = c->may_pack,
                                   .tombstones_ms = p->begin.tombstones_ms};
    if (n == 0 || compact_all_clean(p, n, &wanted)) {
        if (wanted.upto < p->begin.compacted.v) {
            later(p, WAIT_US);
        }
        return;
    }
    c->packing_index = last_index_of(p);
    c->packing_is_stale = false;
    c->packing = c->may_pack ? packing_new(partition_producers(p), c->packing_index) : NULL;
    if (c->may_pack && c->packing == NULL) {
        later(p, WAIT_US);
        return;
    }
    c->clean = wanted;
    c->dirty_from = wanted.upto;
    c->last = p->segments[n - 1]->s.last_index.v;
    c->next = c->last + 1;
    int64_t low = INT64_MAX;
    for (uint32_t i = 0; i < n; i++) {
        const struct segment *seg = p->segments[i];
        int64_t end = seg->s.next_offset.v < wanted.upto ? seg->s.next_offset.v : wanted.upto;
        if (seg->first_offset.v == seg->s.next_offset.v) {
            continue; /* no records at all */
        }
        low = seg->clean.upto < low ? seg->clean.upto : low;
        if (seg->clean.upto < end) {
            c->dirty_from = low > seg->first_offset.v ? low : seg->first_offset.v;
            c->next = seg->first_index.v;
            break;
        }
    }
    keymap_init(&c->map, c->map_bytes_max, env_random_u64(p->env), env_random_u64(p->env));
    c->phase = COMPACT_MAPPING;
    later(p, STEP_US);
}

/* --- Reading entries --- */

/* Lends the map, the packing and the new file's buffer to a step, or takes them back. */
static void swap_memory(struct compaction *c, struct compact_step *s)
{
    struct keymap map = c->map;
    c->map = s->map;
    s->map = map;
    struct packing *packing = c->packing;
    c->packing = s->packing;
    s->packing = packing;
    if (c->phase == COMPACT_COPYING) {
        struct bytes buf = c->op->buf;
        c->op->buf = s->out;
        s->out = buf;
    }
}

static void step_open(struct compaction *c, struct compact_step *s, compact_entry_fn visit)
{
    compact_step_init(s, visit);
    s->clean = c->clean;
    s->dirty_from = c->dirty_from;
    s->keeps_codecs = c->may_pack;
    s->next = c->next;
    s->last = c->last;
    s->salt = c->fresh.salt;
    swap_memory(c, s);
}

static void step_close(struct partition *p, struct compact_step *s)
{
    struct compaction *c = &p->compact;
    c->clean = s->clean;
    c->next = s->next;
    count_bytes(p, s->bytes);
    swap_memory(c, s);
    compact_step_close(s);
}

/* Adds the frames from byte `at` on to the description of the new file. */
static int note_frames(struct compaction *c, const struct bytes *out, size_t at)
{
    int rc = 0;
    while (rc == 0 && at < out->len) {
        struct frame f = frame_peek(out->data + at);
        rc = segment_note(&c->fresh, &f, out->data + at + FRAME_HEADER_SIZE, NULL);
        at += frame_size(f.len);
    }
    return rc;
}

static bool awaits_repair(const struct partition *p)
{
    return p->gaps.n > 0 || p->repairing.on;
}

static int run_job(struct env_call *call)
{
    struct compact_job *job = call->data;
    return compact_step_run_postponed(&job->step);
}

static void on_job_done(struct env_call *call, int status)
{
    struct compact_job *job = call->data;
    struct partition *p = job->p;
    if (p == NULL) {
        compact_step_close(&job->step);
        free(job);
        return;
    }
    p->compact.job = NULL;
    int rc = status == 0 ? note_frames(&p->compact, &job->step.out, job->noted) : status;
    step_close(p, &job->step);
    job->end(p, p->failed || awaits_repair(p) ? WEIR_EBUSY : rc);
    free(job);
}

/* The job takes over the step. WEIR_ENOMEM. */
static int start_job(struct partition *p, struct compact_step *s, step_end_fn end)
{
    struct compact_job *job = malloc(sizeof(*job));
    if (job == NULL) {
        return WEIR_ENOMEM;
    }
    count_bytes(p, s->bytes); /* now, or all partitions would start a job at once */
    s->bytes = 0;
    *job =
        (struct compact_job){.p = p, .call.data = job, .step = *s, .noted = s->out.len, .end = end};
    p->compact.job = job;
    env_call_start(p->env, CALL_KEY, &job->call, run_job, on_job_done);
    return 0;
}

static int take_settled(struct partition *p, struct compact_step *s, const struct frame *f,
                        const uint8_t *payload)
{
    int rc = outcomes_settle(p, &s->clean, f, payload, &s->settled);
    if (rc == 0) {
        return compact_step_take(s, f, payload);
    }
    if (rc < 0 || p->compact.phase == COMPACT_CHECKING) {
        return rc;
    }
    struct frame settled = *f;
    settled.len = (uint32_t)s->settled.len;
    s->bytes += f->len - settled.len;
    return compact_step_take(s, &settled, s->settled.data);
}

static int read_entries(struct partition *p, struct compact_step *s, uint64_t last)
{
    struct walk w;
    uint64_t bytes = 0;
    int rc = 0;
    walk_init(&w, p, s->next);
    w.disk_only = p->compact.phase != COMPACT_MAPPING;
    while (rc == 0 && w.next <= last && bytes < COMPACT_STEP_BYTES &&
           s->records < COMPACT_STEP_RECORDS) {
        struct frame f;
        const uint8_t *payload;
        size_t noted = s->out.len;
        rc = walk_next(&w, &f, &payload, NULL);
        if (rc != 1) {
            rc = rc == 0 ? WEIR_ECORRUPT : rc;
            break;
        }
        bytes += frame_size(f.len);
        rc = take_settled(p, s, &f, payload);
        if (rc == 0) {
            rc = note_frames(&p->compact, &s->out, noted);
        }
    }
    walk_close(&w);
    return rc;
}

/* Visits the next entries, at most up to `last`. Calls `end` now, or after a job. */
static void run_step(struct partition *p, uint64_t last, compact_entry_fn visit, step_end_fn end)
{
    struct compact_step s;
    step_open(&p->compact, &s, visit);
    int rc = read_entries(p, &s, last);
    if (rc == 0 && s.postponed.len > 0) {
        rc = start_job(p, &s, end);
        if (rc == 0) {
            return;
        }
    }
    step_close(p, &s);
    end(p, rc);
}

/* --- The map --- */

static void end_map_step(struct partition *p, int rc)
{
    struct compaction *c = &p->compact;
    if (rc < 0) {
        restart(p, WAIT_US);
        return;
    }
    if (rc == 1 || c->next > c->last) {
        c->phase = COMPACT_CHECKING;
        c->segment = 0;
    }
    later(p, STEP_US);
}

/* --- Checking a segment --- */

static void set_mark(struct partition *p, struct segment *seg, const struct segment_clean *clean)
{
    uint8_t buf[SEGMENT_CLEAN_SIZE] = {0};
    seg->clean = *clean;
    if (clean->upto > 0) {
        segment_clean_encode(clean, seg->salt, buf);
    }
    /* If the mark gets lost, the segment is only checked once more. */
    if (segment_use(p, seg, NULL) == 0 && seg->file != NULL) {
        (void)env_file_pwrite(seg->file, buf, sizeof(buf), SEGMENT_CLEAN_AT, NULL);
    }
}

void compact_unmark(struct partition *p, struct segment *seg)
{
    if (seg->clean.upto > 0) {
        set_mark(p, seg, &(struct segment_clean){0});
    }
    if (p->compact.job != NULL || p->compact.phase >= COMPACT_COPYING) {
        drop_round(p); /* its copies of entries may be out of date */
    }
    if (p->begin.compacted.v > 0 && p->compact.phase == COMPACT_IDLE) {
        later(p, WAIT_US);
    }
}

static void start_reading(struct compaction *c, const struct segment *seg)
{
    c->segment = c->next = seg->first_index.v;
    c->salt = seg->salt;
    if (c->packing != NULL) {
        pack_clear(&c->packing->pack);
    }
}

/* Moves to the next segment that is not compacted; false: there is none. */
static bool next_segment(struct partition *p)
{
    struct compaction *c = &p->compact;
    uint32_t n;
    (void)compact_reach(p, &n);
    for (uint32_t i = 0; i < n; i++) {
        const struct segment *seg = p->segments[i];
        if (!compact_is_clean(seg, &c->clean)) {
            start_reading(c, seg);
            return true;
        }
    }
    return false;
}

static int begin_copy(struct partition *p, struct segment *seg, uint32_t n_merged)
{
    struct compaction *c = &p->compact;
    struct compact_op *op = calloc(1, sizeof(*op));
    if (op == NULL) {
        return WEIR_ENOMEM;
    }
    *op = (struct compact_op){.env = p->env, .p = p};
    memcpy(op->dir, p->dir, sizeof(op->dir));
    bytes_init(&op->buf, BUFFER_MAX);
    c->op = op;
    uint32_t i = partition_segment_at(p, seg->first_index.v);
    start_reading(c, seg);
    c->phase = COMPACT_COPYING;
    c->n_merged = n_merged;
    c->last = p->segments[i + n_merged]->s.last_index.v;
    c->fresh = (struct segment){
        .first_index = seg->first_index,
        .first_offset = seg->first_offset,
        .salt = seg->salt + 1, /* segment_is_superseded */
        .s = segment_state_at_first(p, i),
        .clean = c->clean,
    };
    index_init(&c->fresh.index, p->options.index_bytes);
    int rc = env_file_open(p->env, partition_path(p, COMPACT_NAME),
                           ENV_OPEN_WRITE | ENV_OPEN_CREATE, &op->file, NULL);
    return rc == 0 ? env_file_truncate(op->file, 0, NULL) : rc;
}

static void end_check_step(struct partition *p, int rc)
{
    struct compaction *c = &p->compact;
    struct segment *seg = rc >= 0 ? current(p) : NULL;
    if (seg == NULL || (rc == 1 && begin_copy(p, seg, 0) != 0)) {
        restart(p, WAIT_US);
        return;
    }
    if (rc == 0 && c->next > seg->s.last_index.v) {
        set_mark(p, seg, &c->clean);
        c->segment = 0;
    }
    later(p, STEP_US);
}

/* Starts to copy small neighbours into one file. False: none, or that failed. */
static bool begin_merge(struct partition *p)
{
    uint32_t n;
    (void)compact_reach(p, &n);
    for (uint32_t i = 0; p->compact.clean.packed && i < n; i++) {
        uint32_t n_merged = compact_mergeable(p, i);
        if (n_merged > 0) {
            return begin_copy(p, p->segments[i], n_merged) == 0;
        }
    }
    return false;
}

/* Reads on until it finds a record to remove. */
static void step_check(struct partition *p)
{
    struct compaction *c = &p->compact;
    struct segment *seg = c->segment != 0 ? current(p) : NULL;
    if (seg == NULL) {
        if (next_segment(p) || begin_merge(p)) {
            later(p, STEP_US);
        } else {
            restart(p, STEP_US); /* the round is over */
        }
        return;
    }
    run_step(p, seg->s.last_index.v, compact_check_entry, end_check_step);
}

/* --- Rewriting a segment --- */

static void on_written(struct env_io *io, int status)
{
    struct compact_op *op = io->data;
    struct partition *p = op->p;
    op->busy = false;
    if (p == NULL) {
        op_free(op);
        return;
    }
    if (status != 0) {
        log_warn("log_compact_not_written", "dir=" LOG_Q " error=" LOG_Q, p->dir,
                 error_name(status));
        restart(p, WAIT_US);
        return;
    }
    op->buf.len = 0;
    later(p, STEP_US);
}

static void write_buffer(struct compact_op *op, uint64_t at)
{
    op->iov = (struct iovec){op->buf.data, op->buf.len};
    op->io = (struct env_io){.data = op, .iov = &op->iov, .n_iov = 1, .offset = at, .sync = true};
    op->busy = true;
    env_file_write(op->file, &op->io, on_written);
}

/* Written last, with the segment's final description. */
static int write_header(struct partition *p)
{
    struct compaction *c = &p->compact;
    struct segment *fresh = &c->fresh;
    fresh->s.record_ms = index_record_ms(&fresh->index);
    uint8_t *at = bytes_reserve(&c->op->buf, SEGMENT_HEADER_SIZE);
    if (at == NULL) {
        return WEIR_ENOMEM;
    }
    segment_header_encode(
        &(struct segment_header){fresh->first_index, fresh->first_offset, fresh->salt}, at);
    segment_close_encode(&fresh->s, fresh->salt, at + SEGMENT_CLOSE_AT);
    segment_clean_encode(&fresh->clean, fresh->salt, at + SEGMENT_CLEAN_AT);
    c->op->buf.len += SEGMENT_HEADER_SIZE;
    write_buffer(c->op, 0);
    return 0;
}

static void end_copy_step(struct partition *p, int rc)
{
    struct compaction *c = &p->compact;
    const struct segment *seg = rc == 0 ? current(p) : NULL;
    if (seg == NULL) {
        restart(p, WAIT_US);
    } else if (c->op->buf.len >= WRITE_BYTES || c->next > c->last) {
        write_buffer(c->op, c->fresh.s.end - c->op->buf.len);
    } else {
        later(p, STEP_US);
    }
}

static void step_copy(struct partition *p)
{
    struct compaction *c = &p->compact;
    struct segment *seg = current(p);
    assert(c->op != NULL); /* since the phase began */
    if (seg == NULL) {
        restart(p, STEP_US);
        return;
    }
    if (c->next > c->last) {
        c->phase = COMPACT_SWITCH;
        if (write_header(p) != 0) {
            restart(p, WAIT_US);
        }
        return;
    }
    seg = p->segments[partition_segment_at(p, c->next)]; /* a step opens at most one file */
    run_step(p, seg->s.last_index.v, compact_copy_entry, end_copy_step);
}

/* --- Replacing the old file --- */

/* Its index file says that the old file is superseded, so it must not be durable before the new. */
static void finish_replaced(struct partition *p)
{
    const struct segment *fresh = &p->compact.fresh;
    struct segment *seg = p->segments[partition_segment_at(p, fresh->first_index.v)];
    if (seg->salt == fresh->salt && seg->closed && segment_use(p, seg, NULL) == 0) {
        segment_finish(p, seg);
    }
}

static void on_dir_synced(struct env_io *io, int status)
{
    struct compact_op *op = io->data;
    struct partition *p = op->p;
    op->busy = false;
    if (p != NULL) {
        p->compact.op = NULL;
        p->compact.unsynced = false;
        if (status != 0) { /* either file may have the name now */
            partition_fail(p, status, "compaction");
        } else {
            finish_replaced(p);
        }
        retention_later(p);
        later(p, STEP_US);
    }
    op_free(op);
}

static void take_place(struct partition *p, struct segment *seg)
{
    struct compaction *c = &p->compact;
    uint32_t i = partition_segment_at(p, c->segment);
    const struct segment_close *end = &p->segments[i + c->n_merged]->s;
    assert(c->fresh.s.last_index.v == end->last_index.v &&
           c->fresh.s.next_offset.v == end->next_offset.v);
    log_info("log_segment_compacted",
             "dir=" LOG_Q " segment=%" PRIu64 " upto=%" PRId64 " bytes=%" PRIu64 " before=%" PRIu64
             " merged=%u",
             p->dir, seg->first_index.v, c->clean.upto, c->fresh.s.end, seg->s.end, c->n_merged);
    salvage_remove_copies(p);
    begin_drop_merged(p, i, c->n_merged);
    env_file_close(seg->file);
    index_close(&seg->index);
    seg->file = c->op->file;
    seg->index = c->fresh.index;
    seg->salt = c->fresh.salt;
    seg->s = c->fresh.s;
    seg->size = seg->s.end;
    seg->clean = c->fresh.clean;
    seg->loaded = seg->allocated = true;
    seg->header_bad = false;
    c->op->file = NULL;
    index_init(&c->fresh.index, 0);
    if (seg->s.last_index.v < p->tail.next) {
        tail_skip(&p->tail, seg->s.last_index.v); /* the frames on disk have other sizes now */
    }
    segment_finish(p, seg);
}

/* 0: the new file can replace its segments; WEIR_EBUSY: later; another error: never. */
static int prepare_switch(struct partition *p)
{
    const struct compaction *c = &p->compact;
    uint32_t i = partition_segment_at(p, c->segment);
    if ((c->clean.packed && c->packing_is_stale) || compact_mergeable(p, i) < c->n_merged) {
        return WEIR_EINVAL;
    }
    bool waits = c->clean.packed && c->packing_index > MIN(p->commit, p->durable);
    for (uint32_t k = i; k <= i + c->n_merged; k++) {
        waits |= p->segments[k]->pins > 0;
    }
    return waits ? WEIR_EBUSY : begin_reserve_leftovers(p, c->n_merged, NULL);
}

static void step_switch(struct partition *p)
{
    struct compaction *c = &p->compact;
    struct segment *seg = current(p);
    char from[sizeof(p->path)];
    if (seg == NULL) {
        restart(p, STEP_US);
        return;
    }
    int rc = prepare_switch(p);
    if (rc == WEIR_EBUSY) {
        later(p, BUSY_US);
        return;
    }
    memcpy(from, partition_path(p, COMPACT_NAME), sizeof(from));
    if (rc != 0 || env_rename(p->env, from, partition_segment_path(p, c->segment), NULL) != 0) {
        restart(p, WAIT_US);
        return;
    }
    c->synced_clean = compact_clean_upto(p);
    c->unsynced = true;
    take_place(p, seg);
    c->phase = COMPACT_CHECKING;
    c->segment = 0;
    c->op->busy = true;
    c->op->io = (struct env_io){.data = c->op};
    env_dir_sync_start(p->env, c->op->dir, &c->op->io, on_dir_synced);
}

/* --- Steps --- */

static void on_step(struct env_timer *timer)
{
    struct partition *p = timer->data;
    struct compaction *c = &p->compact;
    if (p->failed || c->job != NULL || (c->op != NULL && c->op->busy)) {
        return; /* its callback continues */
    }
    if (awaits_repair(p)) {
        restart(p, WAIT_US);
        return;
    }
    if (!within_limit(p)) {
        return;
    }
    switch (c->phase) {
    case COMPACT_IDLE:
        plan(p);
        break;
    case COMPACT_MAPPING:
        run_step(p, c->last, compact_map_entry, end_map_step);
        break;
    case COMPACT_CHECKING:
        step_check(p);
        break;
    case COMPACT_COPYING:
        step_copy(p);
        break;
    case COMPACT_SWITCH:
        step_switch(p);
        break;
    }
}

void partition_compact(struct partition *p, struct log_offset upto, int64_t tombstones_ms)
{
    if (upto.v <= p->begin.compacted.v && tombstones_ms <= p->begin.tombstones_ms) {
        return;
    }
    if (upto.v > p->begin.compacted.v) {
        p->begin.compacted = upto;
    }
    if (tombstones_ms > p->begin.tombstones_ms) {
        p->begin.tombstones_ms = tombstones_ms;
    }
    retention_work(p);
    if (p->compact.phase == COMPACT_IDLE) {
        later(p, STEP_US);
    }
}

void partition_allow_packs(struct partition *p)
{
    if (!p->compact.may_pack && p->begin.compacted.v > 0 && p->compact.phase == COMPACT_IDLE) {
        later(p, STEP_US); /* for segments that were compacted without packs */
    }
    p->compact.may_pack = true;
}

void compact_appended(struct partition *p, const struct partition_append *req)
{
    for (unsigned i = 0; i < req->n; i++) {
        const struct log_entry *e = &req->entries[i];
        struct control control;
        if (e->type == LOG_ENTRY_CONTROL &&
            control_decode(e->payload, e->len, &control, NULL) == 0 &&
            control.kind == CONTROL_COMPACT) {
            p->compact.pending_index = req->first.v + i;
            p->compact.pending = control;
        }
    }
}

void compact_committed(struct partition *p)
{
    struct compaction *c = &p->compact;
    if (c->pending_index != 0 && c->pending_index <= p->commit) {
        c->pending_index = 0;
        partition_compact(p, c->pending.offset, c->pending.time_ms);
    }
}

void compact_truncated(struct partition *p, uint64_t from)
{
    p->compact.packing_is_stale |= p->compact.packing_index >= from;
    if (p->compact.pending_index >= from) {
        p->compact.pending_index = 0;
    }
}
