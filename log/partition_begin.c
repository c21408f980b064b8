/* The start of the log: the file `begin`, and partition_reset. */
#include <assert.h>
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "base/logging.h"
#include "base/system/damage_count.h"
#include "base/system/files.h"
#include "log/partition_recover.h"

/* --- The file --- */

int begin_load(struct partition *p, bool *ret_damaged, struct error *err)
{
    uint8_t *buf = malloc(BEGIN_FILE_SIZE);
    size_t n = 0;
    unsigned n_unreadable = 0;
    if (buf == NULL) {
        return error_set(err, WEIR_ENOMEM, "%s: out of memory", p->dir);
    }
    *ret_damaged = false;
    int rc = file_salvage_start(p->env, partition_path(p, BEGIN_NAME), buf, BEGIN_FILE_SIZE, &n,
                                &n_unreadable, err);
    if (rc == WEIR_ENOTFOUND) {
        p->begin = (struct begin){.first_index = LOG_INDEX(1)};
        rc = 0;
    } else if (rc == 0 && !begin_decode(buf, n, &p->begin, ret_damaged)) {
        /* Entries before the first segment file then count as damaged; other replicas know the
         * start. */
        damage_count(DAMAGED_LOG);
        log_error("log_begin_lost", "file=" LOG_Q " what=\"no copy with a good checksum\"",
                  partition_path(p, BEGIN_NAME));
        p->begin = (struct begin){.first_index = LOG_INDEX(1)};
    } else if (rc == 0 && *ret_damaged) {
        damage_count(DAMAGED_LOG);
        log_warn("log_begin_damaged",
                 "file=" LOG_Q " what=\"one copy has a wrong checksum, the other is used\"",
                 partition_path(p, BEGIN_NAME));
    }
    *ret_damaged |= n_unreadable > 0;
    free(buf);
    return rc;
}

int begin_store(struct partition *p, const struct begin *begin, struct error *err)
{
    uint8_t *buf = malloc(BEGIN_FILE_SIZE);
    if (buf == NULL) {
        return error_set(err, WEIR_ENOMEM, "%s: out of memory", p->dir);
    }
    begin_encode(begin, buf);
    int rc = small_file_replace(p, BEGIN_TMP_NAME, BEGIN_NAME, buf, BEGIN_FILE_SIZE, err);
    free(buf);
    return rc;
}

/* --- Files before the log's start --- */

int begin_reserve_leftovers(struct partition *p, uint32_t n, struct error *err)
{
    if (n == 0) {
        return 0;
    }
    uint64_t *all = realloc(p->leftovers, (p->n_leftovers + n) * sizeof(*all));
    if (all == NULL) {
        return error_set(err, WEIR_ENOMEM, "%s: out of memory", p->dir);
    }
    p->leftovers = all;
    return 0;
}

/* Adds the first n segments to the leftovers; memory is reserved. */
static void note_leftovers(struct partition *p, uint32_t n)
{
    for (uint32_t i = 0; i < n; i++) {
        p->leftovers[p->n_leftovers++] = p->segments[i]->first_index.v;
    }
}

static void drop_segments(struct partition *p, uint32_t n)
{
    note_leftovers(p, n);
    if (n > 0) {
        segments_shift(p, n);
    }
}

int begin_drop_segments(struct partition *p, struct error *err)
{
    uint32_t n = partition_segment_at(p, p->begin.first_index.v);
    int rc = begin_reserve_leftovers(p, n, err);
    if (rc == 0) {
        drop_segments(p, n);
    }
    return rc;
}

void begin_drop_merged(struct partition *p, uint32_t i, uint32_t n)
{
    for (uint32_t k = 1; k <= n; k++) {
        p->leftovers[p->n_leftovers++] = p->segments[i + k]->first_index.v;
    }
    segments_remove(p, i + 1, n);
}

int begin_remove_leftover(struct partition *p, struct error *err)
{
    uint64_t first = p->leftovers[p->n_leftovers - 1];
    /* A reset may restart the log at an old segment's first entry: that file is replaced. */
    int rc = first == p->begin.first_index.v ? 0 : segment_unlink(p, first, err);
    p->n_leftovers -= rc == 0;
    return rc;
}

int begin_remove_leftovers(struct partition *p, struct error *err)
{
    int rc = 0;
    while (rc == 0 && p->n_leftovers > 0) {
        rc = begin_remove_leftover(p, err);
    }
    return rc;
}

/* --- Reset --- */

/* Removes files that would look like a part of the new log. The others can be removed later. */
static int remove_overlapping(struct partition *p, struct error *err)
{
    uint32_t kept = 0;
    int rc = 0;
    for (uint32_t i = 0; i < p->n_leftovers; i++) {
        uint64_t first = p->leftovers[i];
        if (rc == 0 && first > p->begin.first_index.v) {
            rc = segment_unlink(p, first, err);
        }
        if (rc != 0 || first < p->begin.first_index.v) {
            p->leftovers[kept++] = first;
        }
    }
    p->n_leftovers = kept;
    return rc;
}

int begin_finish_reset(struct partition *p, struct error *err)
{
    /* The mark must not claim entries that will be gone. */
    struct mark mark = {.meta_counter = p->mark.meta_counter};
    assert(p->begin.resetting);
    if (partition_rejection(p) == LOG_OUTVOTED) {
        salvage_keep_segments(p);
    }
    int rc = mark_write_now(p, &mark, err);
    rc = rc == 0 ? remove_overlapping(p, err) : rc;
    rc = rc == 0 ? env_dir_sync(p->env, p->dir, err) : rc;
    rc = rc == 0 ? partition_create_first(p, err) : rc;
    if (rc == 0) {
        struct meta meta = p->meta;
        meta.counter++;
        meta.rejection = LOG_NOT_REJECTED;
        meta.start_offset = p->begin.start_offset;
        meta.snapshot_index = LOG_INDEX(p->begin.first_index.v - 1);
        meta.snapshot_term = p->begin.prev_term;
        meta.snapshot_config_index = p->begin.config_index;
        meta.config_len = p->begin.config_len;
        memcpy(meta.config, p->begin.config, p->begin.config_len);
        rc = meta_write(p, &meta, err);
        p->meta = rc == 0 ? meta : p->meta;
    }
    if (rc == 0) {
        mark.synced = LOG_INDEX(p->begin.first_index.v - 1);
        mark.meta_counter = p->meta.counter;
        rc = mark_write_now(p, &mark, err);
    }
    if (rc == 0) {
        struct begin done = p->begin;
        done.resetting = false;
        done.config_len = 0;
        rc = begin_store(p, &done, err);
        p->begin = rc == 0 ? done : p->begin;
    }
    return rc;
}

int begin_start_reset(struct partition *p, struct error *err)
{
    int rc = begin_reserve_leftovers(p, p->n_segments, err);
    if (rc == 0) {
        note_leftovers(p, p->n_segments);
        while (p->n_segments > 1) {
            segment_pop(p);
        }
        if (p->n_segments == 1) {
            segment_renew(p);
        }
        repairing_drop(p);
        gaps_cut(&p->gaps, 0);
    }
    return rc;
}

/* In memory: an empty log that starts at p->begin. */
static void take_empty(struct partition *p)
{
    p->durable = p->submitted = p->commit = p->begin.first_index.v - 1;
    p->high_watermark = p->begin.start_offset.v;
    p->start_stored = p->begin.start_offset;
    p->keep = 0;
    p->compact.stored = (struct segment_clean){0};
    p->compact.pending_index = 0;
    p->write_at = partition_active(p)->s.end;
    tail_close(&p->tail);
    tail_init(&p->tail, p->begin.first_index.v);
}

/* Waits for writes of the next segment's file and the mark. Their callbacks only free memory then
 * (background_release). */
static int detach_background(struct partition *p)
{
    struct background *next = calloc(1, sizeof(*next)), *mark = calloc(1, sizeof(*mark));
    if (next == NULL || mark == NULL) {
        free(next);
        free(mark);
        return WEIR_ENOMEM;
    }
    append_cancel_next(p);
    small_file_wait(p->mark_file);
    env_timer_stop(&p->mark_timer);
    p->mark_timer_on = false;
    background_release(p->next_op);
    background_release(p->mark_op);
    next->p = mark->p = p;
    p->next_op = next;
    p->mark_op = mark;
    return 0;
}

int partition_reset(struct partition *p, const struct partition_begin *to, const void *config,
                    uint32_t config_len, struct error *err)
{
    assert(!partition_busy(p) && to->first_index.v > 0);
    if (p->failed) {
        return error_set(err, WEIR_EIO, "%s: the partition failed earlier", p->dir);
    }
    if (config_len > META_CONFIG_MAX || to->start_offset.v < to->first_offset.v) {
        return error_set(err, WEIR_EINVAL, "%s: reset to entry %" PRIu64 " with %u bytes", p->dir,
                         to->first_index.v, config_len);
    }
    retention_stop(p);
    compact_stop(p);
    if (detach_background(p) != 0) {
        return error_set(err, WEIR_ENOMEM, "%s: out of memory", p->dir);
    }
    struct begin begin = {
        .first_index = to->first_index,
        .prev_term = to->prev_term,
        .first_offset = to->first_offset,
        .start_offset = to->start_offset,
        .time_ms = to->time_ms,
        .config_index = to->config_index,
        .resetting = true,
        .config_len = config_len,
    };
    memcpy(begin.config, config, config_len);
    log_warn("log_reset", "dir=" LOG_Q " had=%" PRIu64 "..%" PRIu64 " first=%" PRIu64, p->dir,
             partition_first_index(p).v, last_index_of(p), begin.first_index.v);
    const bool had_no_entries = p->n_leftovers == 0 && last_index_of(p) < p->begin.first_index.v;
    struct error why;
    int rc = begin_store(p, &begin, &why);
    if (rc == 0) {
        p->begin = begin;
        rc = begin_start_reset(p, &why);
    }
    if (rc == 0) {
        take_empty(p);
        state_reset(p);
        p->n_resets++;
        rc = begin_finish_reset(p, &why);
    }
    if (rc != 0) {
        partition_fail(p, rc, why.text);
        return error_set(err, rc, "%s: reset: %s", p->dir, why.text);
    }
    /* A refill may reset the empty log again. Retention would remove the salvaged copies too. */
    if (had_no_entries && p->has_salvaged_copies) {
        (void)begin_remove_leftovers(p, NULL);
    }
    retention_later(p);
    return 0;
}

uint32_t partition_resets(const struct partition *p)
{
    return p->n_resets;
}

/* --- Adopting another replica's start --- */

static bool is_damaged_before(const struct partition *p, uint64_t index)
{
    return p->gaps.n > 0 && p->gaps.all[0].first < index;
}

/* 0: the log may start at that entry, which is in p->segments[i]. */
static int may_adopt(struct partition *p, const struct partition_begin *to, uint32_t i,
                     struct error *err)
{
    const struct segment *seg = p->segments[i];
    const struct gap *gap = gap_at(&p->gaps, to->first_index.v);
    uint64_t first = to->first_index.v;
    bool inside = first > seg->first_index.v;
    if (p->failed) {
        return error_set(err, WEIR_EIO, "%s: the partition failed earlier", p->dir);
    }
    if (first <= p->begin.first_index.v || first > p->commit || first > p->durable ||
        first - 1 > p->keep || (inside && !seg->lost) || !is_damaged_before(p, first)) {
        return error_set(err, WEIR_ENOTFOUND,
                         "%s: no damage before the new start; the log starts at entry %" PRIu64,
                         p->dir, p->begin.first_index.v);
    }
    if (to->first_offset.v < seg->first_offset.v ||
        (inside ? gap == NULL || to->first_offset.v > gap->end_offset
                : to->first_offset.v != seg->first_offset.v)) {
        return error_set(err, WEIR_EPROTO,
                         "%s: entry %" PRIu64 " does not start at offset %" PRId64, p->dir, first,
                         to->first_offset.v);
    }
    bool busy = p->begin_op != NULL;
    for (uint32_t k = 0; k < i + inside; k++) {
        busy = busy || p->segments[k]->pins > p->segments[k]->lost;
    }
    return busy ? error_set(err, WEIR_EBUSY, "%s: move of the start: busy, retry later", p->dir)
                : 0;
}

/* Moves the start of the first segment, whose file is lost. */
static void move_lost(struct partition *p)
{
    struct segment *seg = p->segments[0];
    if (seg->first_index.v == p->begin.first_index.v) {
        return;
    }
    if (p->repairing.on && p->repairing.segment == seg->first_index.v) {
        repairing_drop(p);
    }
    struct gap *gap = gap_at(&p->gaps, p->begin.first_index.v);
    note_leftovers(p, 1);
    seg->first_index = p->begin.first_index;
    seg->first_offset = p->begin.first_offset;
    gap->first = gap->next = gap->segment = seg->first_index.v;
    gap->first_offset = seg->first_offset.v;
}

/* Applies the values known from before the start to the segments behind it. */
static void carry_on(struct partition *p)
{
    for (uint32_t i = 0; i < p->n_segments; i++) {
        struct segment_close *s = &p->segments[i]->s;
        if (s->config_index.v < p->begin.config_index.v) {
            s->config_index = p->begin.config_index;
        }
        if (s->last_time_ms < p->begin.time_ms) {
            s->last_time_ms = p->begin.time_ms;
        }
    }
}

int partition_adopt_begin(struct partition *p, const struct partition_begin *to, struct error *err)
{
    uint32_t n = partition_segment_at(p, to->first_index.v);
    int rc = may_adopt(p, to, n, err);
    rc = rc == 0 ? begin_reserve_leftovers(p, n + 1, err) : rc;
    if (rc != 0) {
        return rc;
    }
    struct begin begin = p->begin;
    begin.first_index = to->first_index;
    begin.prev_term = to->prev_term;
    begin.first_offset = to->first_offset;
    begin.time_ms = to->time_ms;
    begin.config_index = to->config_index;
    if (begin.start_offset.v < to->first_offset.v) {
        begin.start_offset = to->first_offset;
    }
    rc = begin_store(p, &begin, err);
    if (rc != 0) {
        return rc;
    }
    log_warn("log_begin_adopted",
             "dir=" LOG_Q " had=%" PRIu64 " first=%" PRIu64 " start_offset=%" PRId64, p->dir,
             p->begin.first_index.v, begin.first_index.v, begin.start_offset.v);
    p->begin = begin;
    p->start_stored = begin.start_offset;
    p->compact.stored =
        (struct segment_clean){.upto = begin.compacted.v, .tombstones_ms = begin.tombstones_ms};
    drop_segments(p, n);
    move_lost(p);
    carry_on(p);
    state_repaired(p);
    retention_later(p);
    meta_resume(p);
    return 0;
}

void partition_begin(const struct partition *p, struct partition_begin *ret_begin)
{
    *ret_begin = (struct partition_begin){
        .first_index = p->begin.first_index,
        .prev_term = p->begin.prev_term,
        .first_offset = p->begin.first_offset,
        .start_offset = p->begin.start_offset,
        .time_ms = p->begin.time_ms,
        .config_index = p->begin.config_index,
    };
}
