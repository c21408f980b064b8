/* Retention deletes the segments before the start offset. The new `begin` is written and synced off
 * the loop. When it is durable, the segments before it are dropped and their files deleted one by
 * one. */
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#include "base/logging.h"
#include "log/partition_priv.h"

#define REMOVE_INTERVAL_US 20000
#define RETRY_US           10000000
#define HOLD_NS            (PARTITION_HOLD_MS * UINT64_C(1000000))

/* A running write of `begin`. May outlive the partition. */
struct begin_op {
    struct env *env;
    struct partition *p; /* NULL: abandoned */
    struct env_file *file;
    struct env_io io;
    struct iovec iov;
    struct begin begin;
    char dir[PARTITION_PATH_MAX];
    uint8_t buf[BEGIN_FILE_SIZE];
};

static void remove_next(struct env_timer *timer)
{
    struct partition *p = timer->data;
    struct error err = {0};
    /* Merged segments are needed until the name of their new file is durable. */
    if (p->failed || p->n_leftovers == 0 || p->compact.unsynced) {
        return;
    }
    salvage_remove_copies(p);
    if (begin_remove_leftover(p, &err) != 0) {
        log_warn("log_segment_not_removed", "dir=" LOG_Q " error=" LOG_Q, p->dir, err.text);
        return; /* opening tries again */
    }
    retention_later(p);
}

void retention_later(struct partition *p)
{
    if (p->n_leftovers > 0) {
        env_timer_start(&p->remove_timer, REMOVE_INTERVAL_US, remove_next);
    }
}

void partition_hold(struct partition *p, struct log_offset from)
{
    const uint64_t period = env_now_ns(p->env) / HOLD_NS;
    const uint64_t until_ns = (period + 2) * HOLD_NS;
    struct partition_hold *hold = &p->holds[period % 2];
    if (hold->until_ns != until_ns || from.v < hold->from) {
        *hold = (struct partition_hold){from.v, until_ns};
    }
}

void partition_drop_holds(struct partition *p)
{
    memset(p->holds, 0, sizeof(p->holds));
}

struct log_offset partition_held_from(const struct partition *p)
{
    int64_t from = INT64_MAX;
    for (unsigned i = 0; i < 2; i++) {
        if (p->holds[i].until_ns != 0 && env_now_ns(p->env) < p->holds[i].until_ns) {
            from = MIN(from, p->holds[i].from);
        }
    }
    return LOG_OFFSET(from);
}

/* A segment whose file is lost has one pin, but no reader. */
static bool is_in_use(const struct segment *seg)
{
    return seg->pins > seg->lost;
}

/* Number of leading segments that may be deleted, when entries above `keep` stay. The first
 * remaining segment holds a committed entry, so that no truncation can reach it. */
static uint32_t count_old(const struct partition *p, uint64_t keep)
{
    const int64_t needed_from = MIN(p->begin.start_offset.v, partition_held_from(p).v);
    uint32_t n = 0;
    while (n + 1 < p->n_segments) {
        const struct segment *next = p->segments[n + 1];
        if (next->planned || next->first_offset.v > needed_from || next->first_index.v - 1 > keep ||
            next->first_index.v > p->commit || next->first_index.v > p->durable ||
            is_in_use(p->segments[n])) {
            break;
        }
        n++;
    }
    return n;
}

static void on_retry(struct env_timer *timer)
{
    retention_work(timer->data);
}

/* An idle partition has no other occasion to write `begin` again. */
static void write_failed(struct partition *p, int status)
{
    log_warn("log_begin_not_written", "dir=" LOG_Q " error=" LOG_Q, p->dir, error_name(status));
    env_timer_start(&p->begin_timer, RETRY_US, on_retry);
}

/* True when `begin` differs from the file. */
static bool is_news(const struct partition *p, const struct begin *begin)
{
    return begin->first_index.v > p->begin.first_index.v ||
           begin->start_offset.v > p->start_stored.v ||
           begin->compacted.v > p->compact.stored.upto ||
           begin->tombstones_ms > p->compact.stored.tombstones_ms;
}

static void op_free(struct begin_op *op)
{
    env_file_close(op->file);
    free(op);
}

static void op_done(struct begin_op *op, int status)
{
    struct partition *p = op->p;
    if (p != NULL) {
        p->begin_op = NULL;
        if (status != 0) {
            write_failed(p, status);
        }
    }
    op_free(op);
}

static void on_begin_durable(struct env_io *io, int status)
{
    struct begin_op *op = io->data;
    struct partition *p = op->p;
    if (status == 0 && p != NULL) {
        struct begin now = p->begin; /* may have moved on */
        struct error err = {0};
        uint32_t had = p->n_segments;
        p->start_stored = op->begin.start_offset;
        p->begin = op->begin;
        p->begin.start_offset = now.start_offset;
        p->begin.compacted = now.compacted;
        p->begin.tombstones_ms = now.tombstones_ms;
        p->compact.stored = (struct segment_clean){.upto = op->begin.compacted.v,
                                                   .tombstones_ms = op->begin.tombstones_ms};
        if (begin_drop_segments(p, &err) != 0) {
            log_warn("log_segments_not_removed", "dir=" LOG_Q " error=" LOG_Q, p->dir, err.text);
        } else if (p->n_segments < had) {
            log_info("log_segments_removed",
                     "dir=" LOG_Q " segments=%u first=%" PRIu64 " start_offset=%" PRId64, p->dir,
                     had - p->n_segments, p->begin.first_index.v, p->begin.start_offset.v);
        }
        retention_later(p);
    }
    op_done(op, status);
    if (status == 0 && p != NULL) {
        meta_resume(p);
        if (is_news(p, &p->begin)) { /* a decision came during this write */
            retention_work(p);
        }
    }
}

static void on_begin_written(struct env_io *io, int status)
{
    struct begin_op *op = io->data;
    struct partition *p = op->p;
    if (status == 0 && p != NULL) {
        char from[sizeof(p->path)];
        memcpy(from, partition_path(p, BEGIN_TMP_NAME), sizeof(from));
        status = env_rename(op->env, from, partition_path(p, BEGIN_NAME), NULL);
        if (status == 0) {
            op->io = (struct env_io){.data = op};
            env_dir_sync_start(op->env, op->dir, &op->io, on_begin_durable);
            return;
        }
    }
    op_done(op, status);
}

/* The start of the log without its first n segments. Fewer go when the term of the entry before it
 * is unknown (partition_adopt_begin). The only replica takes that of the next entry instead. */
static void begin_behind(struct partition *p, uint32_t n, bool is_alone, struct begin *ret_begin)
{
    struct log_term term;
    *ret_begin = p->begin;
    while (n > 0 && partition_term_at(p, p->segments[n - 1]->s.last_index, &term) != 0 &&
           !(is_alone && partition_term_at(p, p->segments[n]->first_index, &term) == 0)) {
        n--;
    }
    if (n == 0) {
        return;
    }
    const struct segment_close *before = &p->segments[n - 1]->s;
    ret_begin->first_index = p->segments[n]->first_index;
    ret_begin->first_offset = p->segments[n]->first_offset;
    ret_begin->prev_term = term;
    ret_begin->time_ms = before->last_time_ms;
    ret_begin->config_index = before->config_index;
}

static void start_writing(struct partition *p, uint32_t n, bool is_alone)
{
    struct begin_op *op = calloc(1, sizeof(*op));
    if (op == NULL) {
        write_failed(p, WEIR_ENOMEM);
        return;
    }
    *op = (struct begin_op){.env = p->env, .p = p};
    memcpy(op->dir, p->dir, sizeof(op->dir));
    struct error err = {0};
    begin_behind(p, n, is_alone, &op->begin);
    if (!is_news(p, &op->begin)) {
        op_free(op);
        return;
    }
    int rc = env_file_open(p->env, partition_path(p, BEGIN_TMP_NAME),
                           ENV_OPEN_WRITE | ENV_OPEN_CREATE, &op->file, &err);
    if (rc != 0) {
        write_failed(p, rc);
        op_free(op);
        return;
    }
    begin_encode(&op->begin, op->buf);
    op->iov = (struct iovec){op->buf, BEGIN_FILE_SIZE};
    op->io = (struct env_io){.data = op, .iov = &op->iov, .n_iov = 1, .sync = true};
    p->begin_op = op;
    env_file_write(op->file, &op->io, on_begin_written);
}

void retention_work(struct partition *p)
{
    if (p->failed || p->begin_op != NULL) {
        return;
    }
    uint32_t n = count_old(p, p->keep);
    if (n > 0 || is_news(p, &p->begin)) {
        start_writing(p, n, false);
    }
}

void partition_drop_deleted_damage(struct partition *p)
{
    const uint32_t n = count_old(p, p->keep);
    if (!p->failed && p->begin_op == NULL && p->gaps.n > 0 &&
        p->gaps.all[0].first < p->segments[n]->first_index.v) {
        start_writing(p, n, true);
    }
}

/* No segment is dropped for it, so an older `begin` may replace what it has written. */
static void abandon_write(struct partition *p)
{
    if (p->begin_op != NULL) {
        if (p->begin_op->file != NULL) {
            env_file_wait(p->begin_op->file);
        }
        p->begin_op->p = NULL;
        p->begin_op = NULL;
    }
}

void retention_stop(struct partition *p)
{
    env_timer_stop(&p->remove_timer);
    env_timer_stop(&p->begin_timer);
    abandon_write(p);
}

bool retention_store_start(struct partition *p)
{
    struct error err = {0};
    if (p->start_stored.v >= p->begin.start_offset.v) {
        return true;
    }
    abandon_write(p);
    int rc = begin_store(p, &p->begin, &err);
    if (rc != 0) {
        write_failed(p, rc);
        return false;
    }
    p->start_stored = p->begin.start_offset;
    return true;
}

void partition_set_start(struct partition *p, struct log_offset start)
{
    if (start.v > p->begin.start_offset.v) {
        p->begin.start_offset = start;
        if (p->high_watermark < start.v) {
            p->high_watermark = start.v; /* everything below it was committed */
        }
        retention_work(p);
    }
}

void partition_others_begin(struct partition *p, struct log_index index)
{
    uint32_t i = partition_segment_at(p, index.v);
    const struct segment *seg = p->segments[i];
    if (i > 0 && !seg->planned && seg->first_index.v <= index.v &&
        seg->first_index.v <= p->commit) {
        partition_set_start(p, seg->first_offset);
    }
}

void partition_set_keep(struct partition *p, struct log_index index)
{
    if (index.v > p->keep) {
        p->keep = index.v;
    }
    retention_work(p);
}

struct log_index partition_removable(const struct partition *p)
{
    uint32_t n = count_old(p, UINT64_MAX);
    return n > 0 ? p->segments[n - 1]->s.last_index : LOG_INDEX(0);
}

uint64_t partition_size_bytes(const struct partition *p)
{
    uint64_t bytes = 0;
    for (uint32_t i = 0; i < p->n_segments; i++) {
        bytes += p->segments[i]->s.end;
    }
    return bytes;
}

/* Remembers the time of the oldest record, so that an idle partition does not read its files for
 * every decision. */
static bool has_older(struct partition *p, int64_t ms)
{
    int64_t start = p->begin.start_offset.v;
    if (start >= p->high_watermark) {
        return false;
    }
    if (p->oldest.time_ms == 0 || p->oldest.offset != start) {
        p->oldest.offset = start;
        p->oldest.time_ms = partition_time_at(p, LOG_OFFSET(start));
    }
    return p->oldest.time_ms < ms;
}

int partition_retained_from(struct partition *p, int64_t oldest_ms, uint64_t bytes_max,
                            struct log_offset *ret_start, struct error *err)
{
    struct log_offset start = p->begin.start_offset;
    if (oldest_ms > 0 && has_older(p, oldest_ms)) {
        struct log_offset found;
        int rc = partition_offset_for_time(p, oldest_ms, &found, err);
        if (rc != 0) {
            return rc;
        }
        start = found.v > start.v ? found : start;
    }
    uint64_t bytes = partition_size_bytes(p);
    for (uint32_t i = 0; bytes_max > 0 && i + 1 < p->n_segments; i++) {
        bytes -= p->segments[i]->s.end;
        if (bytes < bytes_max || p->segments[i + 1]->first_offset.v > p->high_watermark) {
            break;
        }
        if (p->segments[i + 1]->first_offset.v > start.v) {
            start = p->segments[i + 1]->first_offset;
        }
    }
    *ret_start = start;
    return 0;
}
