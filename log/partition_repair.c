/* Repair of gaps. Frames that fill exactly the missing bytes are written in place: no good data is
 * overwritten, and a torn write leaves a gap.
 *
 * Otherwise the whole segment is rewritten as mend.tmp, and renamed when it is complete and
 * durable. That is needed if the file is missing, if the other replica has compacted the entries,
 * or if they end within an unreadable block. */
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "base/logging.h"
#include "base/metrics.h"
#include "base/system/files.h"
#include "log/partition_priv.h"

METRIC_STATIC(counter, mended_total, "weir_log_holes_mended_total",
              "Gaps in logs that were repaired.");

/* --- Frames --- */

struct made {
    uint8_t *data;
    uint64_t bytes;
    struct segment_close end; /* state of the log behind them */
    unsigned n;
};

static int refuse(struct partition *p, uint64_t index, const char *what, struct error *err)
{
    return error_set(err, WEIR_EPROTO, "%s: entry %" PRIu64 " does not fit its gap: %s", p->dir,
                     index, what);
}

/* Terms must not decrease, and must match those that are known. */
static int check_term(struct partition *p, const struct gap *gap, uint64_t index, uint64_t term,
                      uint64_t before, struct error *err)
{
    const struct segment *seg = p->segments[partition_segment_at(p, index)];
    struct partition_gap around;
    if (gap->terms_known) {
        const struct index_run *run = index_run_at(&seg->index, index);
        return run != NULL && run->term == term ? 0 : refuse(p, index, "wrong term", err);
    }
    if (term == 0 || term < before) {
        return refuse(p, index, "term below that of the entry before", err);
    }
    for (unsigned n = partition_damage(p, &around, 1); n > 0; n = 0) {
        if (around.first.v == gap->next && around.anchor.v != 0 && term > around.anchor_term.v) {
            return refuse(p, index, "term above that of the entry behind", err);
        }
    }
    return 0;
}

/* Builds the frames of entries that follow `from`. */
static int make_frames(struct partition *p, const struct gap *gap, uint64_t salt,
                       const struct segment_close *from, const struct log_entry *entries,
                       unsigned n, struct made *ret, struct error *err)
{
    struct made made = {.end = *from, .n = n};
    uint64_t size = 0, term = 0;
    struct log_term before;
    for (unsigned i = 0; i < n; i++) {
        if (entries[i].len > FRAME_PAYLOAD_MAX) {
            return refuse(p, from->last_index.v + 1 + i, "too large", err);
        }
        size += frame_size(entries[i].len);
    }
    if (partition_term_at(p, from->last_index, &before) == 0) {
        term = before.v;
    }
    made.data = malloc(size);
    if (made.data == NULL) {
        return error_set(err, WEIR_ENOMEM, "%s: repair: out of memory", p->dir);
    }
    int rc = 0;
    for (unsigned i = 0; rc == 0 && i < n; i++) {
        const struct log_entry *e = &entries[i];
        uint32_t offsets = 0;
        int64_t time_ms = 0;
        struct frame f = {
            .len = e->len,
            .type = e->type,
            .term = e->term,
            .index = LOG_INDEX(made.end.last_index.v + 1),
            .base_offset = made.end.next_offset,
        };
        rc = check_term(p, gap, f.index.v, f.term.v, term, err);
        rc = rc == 0 ? frame_meaning(&f, e->payload, &offsets, &time_ms, err) : rc;
        if (rc != 0) {
            break;
        }
        frame_write(made.data + made.bytes, &f, e->payload);
        frame_seal(made.data + made.bytes, frame_seed(salt), LOG_INDEX(f.index.v - 1));
        made.bytes += frame_size(e->len);
        made.end.end += frame_size(e->len);
        made.end.last_index = f.index;
        made.end.next_offset.v += offsets;
        made.end.last_time_ms = time_ms > made.end.last_time_ms ? time_ms : made.end.last_time_ms;
        term = f.term.v;
    }
    if (rc == 0 &&
        (made.end.next_offset.v > gap->end_offset ||
         (made.end.last_index.v == gap->last && made.end.next_offset.v != gap->end_offset))) {
        rc = refuse(p, made.end.last_index.v, "wrong number of records", err);
    }
    if (rc != 0) {
        free(made.data);
        return rc;
    }
    *ret = made;
    return 0;
}

/* Updates the values that the segments behind `i` inherit. */
static void carry_on(struct partition *p, uint32_t i)
{
    for (; i + 1 < p->n_segments; i++) {
        const struct segment_close *s = &p->segments[i]->s;
        struct segment_close *next = &p->segments[i + 1]->s;
        if (next->config_index.v < s->config_index.v) {
            next->config_index = s->config_index;
        }
        if (next->last_time_ms < s->last_time_ms) {
            next->last_time_ms = s->last_time_ms;
        }
    }
}

static void repaired(struct partition *p, uint64_t segment, const char *how)
{
    state_repaired(p);
    compact_unmark(p, p->segments[partition_segment_at(p, segment)]);
    metric_add(mended_total, 1);
    log_info("log_mended", "dir=" LOG_Q " segment=%" PRIu64 " how=" LOG_Q, p->dir, segment, how);
}

/* --- In place --- */

/* Adds the restored entries to the segment's descriptor; memory was reserved. */
static void note_repaired(struct segment *seg, uint64_t at, const struct made *made)
{
    for (uint64_t done = 0; done < made->bytes;) {
        struct frame f = frame_peek(made->data + done);
        index_repair(&seg->index, &f, at + done, made->end.last_time_ms);
        index_note_records(&seg->index, &f, made->data + done + FRAME_HEADER_SIZE);
        if (f.type == LOG_ENTRY_CONFIG && f.index.v > seg->s.config_index.v) {
            seg->s.config_index = f.index;
        }
        done += frame_size(f.len);
    }
    if (seg->s.last_time_ms < made->end.last_time_ms) {
        seg->s.last_time_ms = made->end.last_time_ms;
    }
}

static bool is_active(const struct partition *p, const struct segment *seg)
{
    return seg == partition_active(p) || !seg->closed;
}

static int write_in_place(struct partition *p, struct segment *seg, uint64_t at,
                          const struct made *made, struct error *err)
{
    if (is_active(p, seg)) {
        env_file_wait(seg->file); /* a write in flight must not touch the same block */
    }
    int rc = env_file_pwrite(seg->file, made->data, made->bytes, at, err);
    if (rc == 0) {
        rc = env_file_sync(seg->file, err);
    }
    if (rc != 0 && is_active(p, seg)) {
        partition_fail(p, rc, "repair"); /* the failed sync may have been that of an append */
    }
    return rc;
}

/* A write of a part of a block needs the rest of it. */
static bool are_ends_readable(const struct segment *seg, uint64_t from, uint64_t to)
{
    const uint64_t ends[] = {from, to};
    for (unsigned i = 0; i < 2; i++) {
        uint8_t byte;
        size_t n = 0;
        if (ends[i] % FILE_BLOCK_BYTES != 0 &&
            env_file_pread(seg->file, &byte, 1, ends[i] - 1, &n, NULL) == WEIR_EIO) {
            return false;
        }
    }
    return true;
}

static int repair_in_place(struct partition *p, struct segment *seg, struct gap *gap,
                           const struct made *made, struct error *err)
{
    uint64_t segment = seg->first_index.v;
    int rc = index_reserve(&seg->index, 2 * made->n + 1);
    rc = rc == 0 ? aborted_reserve(&seg->index.aborted, made->n) : rc;
    if (rc != 0) {
        return error_set(err, rc, "%s: repair: out of memory", p->dir);
    }
    rc = write_in_place(p, seg, gap->at, made, err);
    if (rc != 0) {
        return rc;
    }
    note_repaired(seg, gap->at, made);
    gap->at += made->bytes;
    gap->first = gap->next = made->end.last_index.v + 1;
    gap->first_offset = made->end.next_offset.v;
    if (gap->first <= gap->last) {
        return 0;
    }
    if (seg->s.end < gap->at) { /* the entries of this segment were known, but not its end */
        seg->s.end = gap->at;
        seg->size = seg->size < gap->at ? gap->at : seg->size;
    }
    gap_remove(&p->gaps, gap);
    carry_on(p, partition_segment_at(p, segment));
    if (seg->closed) {
        segment_finish(p, seg);
    }
    repaired(p, segment, "in place");
    return 0;
}

/* --- By a new file --- */

void repairing_drop(struct partition *p)
{
    struct repairing *m = &p->repairing;
    if (!m->on) {
        return;
    }
    m->on = false;
    env_file_close(m->fresh.file);
    index_close(&m->fresh.index);
    (void)env_unlink(p->env, partition_path(p, REPAIR_NAME), NULL); /* opening removes it too */
    for (uint32_t i = 0; i < p->gaps.n; i++) {
        if (p->gaps.all[i].segment == m->segment) {
            p->gaps.all[i].next = p->gaps.all[i].first;
        }
    }
}

static int repairing_begin(struct partition *p, uint32_t i, struct error *err)
{
    struct repairing *m = &p->repairing;
    const struct segment *seg = p->segments[i];
    uint8_t header[SEGMENT_HEADER_SIZE];
    *m = (struct repairing){.segment = seg->first_index.v};
    struct segment *fresh = &m->fresh;
    fresh->first_index = seg->first_index;
    fresh->first_offset = seg->first_offset;
    fresh->salt = env_random_u64(p->env);
    fresh->s = segment_state_at_first(p, i);
    index_init(&fresh->index, p->options.index_bytes);
    int rc = env_file_open(p->env, partition_path(p, REPAIR_NAME),
                           ENV_OPEN_WRITE | ENV_OPEN_CREATE | ENV_OPEN_APPEND, &fresh->file, err);
    if (rc != 0) {
        return rc;
    }
    m->on = true;
    segment_header_encode(
        &(struct segment_header){fresh->first_index, fresh->first_offset, fresh->salt}, header);
    rc = env_file_truncate(fresh->file, 0, err);
    return rc == 0 ? env_file_pwrite(fresh->file, header, sizeof(header), 0, err) : rc;
}

/* Appends frames to the new file. */
static int repairing_add(struct partition *p, const struct made *made, struct error *err)
{
    struct segment *fresh = &p->repairing.fresh;
    int rc = env_file_pwrite(fresh->file, made->data, made->bytes, fresh->s.end, err);
    for (uint64_t done = 0; rc == 0 && done < made->bytes;) {
        struct frame f = frame_peek(made->data + done);
        rc = segment_note(fresh, &f, made->data + done + FRAME_HEADER_SIZE, err);
        done += frame_size(f.len);
    }
    return rc;
}

/* Copies the good frames of the old file, up to the next gap or the end. */
static int repairing_copy(struct partition *p, uint64_t last, struct error *err)
{
    struct segment *fresh = &p->repairing.fresh;
    struct walk w;
    int rc = 0;
    walk_init(&w, p, fresh->s.last_index.v + 1);
    w.disk_only = true;
    while (rc == 0 && w.next <= last && gap_at(&p->gaps, w.next) == NULL) {
        struct frame f;
        const uint8_t *payload;
        rc = walk_next(&w, &f, &payload, err);
        if (rc != 1) {
            rc = rc == 0 ? WEIR_ECORRUPT : rc;
            break;
        }
        struct made one = {.bytes = frame_size(f.len), .n = 1};
        one.data = malloc(one.bytes);
        if (one.data == NULL) {
            rc = error_set(err, WEIR_ENOMEM, "%s: repair: out of memory", p->dir);
            break;
        }
        frame_write(one.data, &f, payload);
        frame_seal(one.data, frame_seed(fresh->salt), LOG_INDEX(f.index.v - 1));
        rc = repairing_add(p, &one, err);
        free(one.data);
    }
    walk_close(&w);
    return rc;
}

/* Replaces the old file by the new one, which is complete. */
static int repairing_commit(struct partition *p, struct segment *seg, struct error *err)
{
    struct repairing *m = &p->repairing;
    struct segment *fresh = &m->fresh;
    char from[sizeof(p->path)];
    memcpy(from, partition_path(p, REPAIR_NAME), sizeof(from));
    int rc = env_file_sync(fresh->file, err);
    if (rc == 0) {
        rc = env_rename(p->env, from, partition_segment_path(p, m->segment), err);
    }
    if (rc != 0) {
        return rc;
    }
    rc = env_dir_sync(p->env, p->dir, err);
    if (rc != 0) { /* either file may have the name now */
        partition_fail(p, rc, "repair");
        return rc;
    }
    bool active = seg == partition_active(p);
    env_file_close(seg->file);
    index_close(&seg->index);
    seg->pins -= seg->lost;
    seg->file = fresh->file;
    seg->index = fresh->index;
    seg->salt = fresh->salt;
    seg->s = fresh->s;
    seg->clean = (struct segment_clean){0};
    seg->size = active ? segment_size_for(p, seg->s.end) : seg->s.end;
    seg->allocated = !active;
    seg->reserved = 0;
    seg->lost = seg->header_bad = false;
    seg->loaded = true;
    if (active) {
        p->write_at = seg->s.end;
    }
    m->on = false;
    for (uint32_t i = p->gaps.n; i-- > 0;) {
        if (p->gaps.all[i].segment == m->segment) {
            gap_remove(&p->gaps, &p->gaps.all[i]);
        }
    }
    carry_on(p, partition_segment_at(p, m->segment));
    if (seg->closed) {
        segment_finish(p, seg);
    }
    repaired(p, m->segment, "new file");
    return 0;
}

static int repair_again(struct partition *p, uint32_t i, struct gap *gap,
                        const struct log_entry *entries, unsigned n, struct error *err)
{
    struct repairing *m = &p->repairing;
    struct segment *seg = p->segments[i];
    struct made made;
    if ((m->on && m->segment != seg->first_index.v) || (!seg->lost && seg->pins > 0) ||
        (is_active(p, seg) && partition_busy(p))) {
        return error_set(err, WEIR_EBUSY, "%s: repair: busy, retry later", p->dir);
    }
    int rc = m->on ? 0 : repairing_begin(p, i, err);
    if (rc == 0) {
        rc = repairing_copy(p, gap->next - 1, err);
    }
    if (rc == 0 && m->fresh.s.last_index.v + 1 != gap->next) {
        return error_set(err, WEIR_EBUSY, "%s: repair: the new file needs another gap", p->dir);
    }
    if (rc == 0) {
        rc = make_frames(p, gap, m->fresh.salt, &m->fresh.s, entries, n, &made, err);
        if (rc == WEIR_EPROTO) {
            return rc; /* another replica may have better ones */
        }
    }
    if (rc == 0) {
        rc = repairing_add(p, &made, err);
        free(made.data);
    }
    if (rc == 0) {
        gap->next = m->fresh.s.last_index.v + 1;
        rc = repairing_copy(p, seg->s.last_index.v, err);
    }
    if (rc == 0 && m->fresh.s.last_index.v == seg->s.last_index.v) {
        rc = repairing_commit(p, seg, err);
    } else if (rc == 0) {
        rc = env_file_sync(m->fresh.file, err); /* per piece, to avoid a long sync at the end */
    }
    if (rc != 0) {
        repairing_drop(p);
    }
    /* Copying found another gap in the same segment, which is known from now on. */
    return rc == WEIR_ECORRUPT ? WEIR_EBUSY : rc;
}

/* --- Entry point --- */

int partition_repair(struct partition *p, struct log_index first, const struct log_entry *entries,
                     unsigned n, struct error *err)
{
    struct gap *gap = gap_at(&p->gaps, first.v);
    if (p->failed) {
        return error_set(err, WEIR_EIO, "%s: the partition failed earlier", p->dir);
    }
    if (gap == NULL || gap->next != first.v || n == 0 || first.v + n - 1 > gap->last) {
        return error_set(err, WEIR_ENOTFOUND, "%s: no gap starts at entry %" PRIu64, p->dir,
                         first.v);
    }
    uint32_t i = partition_segment_at(p, first.v);
    struct segment *seg = p->segments[i];
    if (seg->lost || gap->rewrite || (p->repairing.on && p->repairing.segment == gap->segment)) {
        return repair_again(p, i, gap, entries, n, err);
    }
    int rc = segment_use(p, seg, err); /* may find more gaps */
    gap = gap_at(&p->gaps, first.v);
    if (rc != 0 || gap == NULL || gap->next != first.v) {
        return rc != 0 ? rc : error_set(err, WEIR_EBUSY, "%s: repair: busy, retry later", p->dir);
    }
    struct made made;
    struct segment_close from = {
        .last_index = LOG_INDEX(first.v - 1),
        .next_offset = LOG_OFFSET(gap->first_offset),
        .end = gap->at,
    };
    rc = make_frames(p, gap, seg->salt, &from, entries, n, &made, err);
    if (rc != 0) {
        return rc;
    }
    gap = gap_at(&p->gaps, first.v);
    bool whole = made.end.last_index.v == gap->last;
    bool fits = gap->end == 0 || (whole ? made.end.end == gap->end : made.end.end < gap->end);
    fits = fits && are_ends_readable(seg, gap->at, made.end.end);
    if (fits) {
        rc = repair_in_place(p, seg, gap, &made, err);
    }
    free(made.data);
    if (!fits) {
        gap->rewrite = true;
        rc = repair_again(p, i, gap, entries, n, err);
    }
    return rc;
}
