/* Close records and indexes have upper bounds of the timestamps. The search for the highest one
 * goes from the log's end to its start, and reads only what could exceed the highest so far. While
 * timestamps rise, that is the last batch. A search by that time then finds the record. */
#include "log/records/time_search.h"

#include <assert.h>
#include <sys/param.h>

#include "log/damage.h"
#include "log/partition_priv.h"

#define STEP_BYTES (256U << 10U) /* read or decompressed; the last position may exceed it */

struct step {
    struct time_search *search;
    struct partition *p;
    int64_t start;
    struct bytes plain;
    uint64_t work_bytes;
};

void time_search_init(struct time_search *s, int64_t ms)
{
    *s = (struct time_search){.knows_ms = true, .ms = ms};
    bytes_init(&s->batch, FRAME_PAYLOAD_MAX);
}

void time_search_init_newest(struct time_search *s)
{
    *s = (struct time_search){.wants_newest = true, .ms = BATCH_NO_TIME, .before = INT64_MAX};
    bytes_init(&s->batch, FRAME_PAYLOAD_MAX);
}

void time_search_close(struct time_search *s)
{
    bytes_close(&s->batch);
}

/* --- The records of one batch --- */

/* 1: found; 0: not there, or only the highest timestamp is wanted yet. */
static int scan(struct time_search *s, const uint8_t *batch, size_t len, struct bytes *plain,
                struct error *err)
{
    struct batch_iter it;
    struct batch_record r;
    int rc = batch_iter_expand(&it, batch, len, plain, err);
    if (rc != 0) {
        return rc;
    }
    while ((rc = batch_iter_next(&it, &r, err)) == 1) {
        if (r.offset.v < s->from || r.timestamp_ms < s->ms) {
            continue;
        }
        if (s->knows_ms) {
            s->found.offset = r.offset;
            s->found.timestamp_ms = r.timestamp_ms;
            return 1;
        }
        s->ms = r.timestamp_ms;
    }
    if (s->knows_ms) {
        s->from = it.info.base_offset.v + batch_offsets(&it.info);
    }
    return rc;
}

bool time_search_needs_scan(const struct time_search *s)
{
    return s->batch.len > 0;
}

void time_search_scan(struct time_search *s)
{
    struct bytes plain;
    bytes_init(&plain, BATCH_PLAIN_MAX);
    s->status = scan(s, s->batch.data, s->batch.len, &plain, NULL);
    bytes_close(&plain);
    bytes_close(&s->batch);
}

/* --- The highest timestamp --- */

static int examine_batch(struct step *step, const struct frame *f, const uint8_t *payload,
                         struct error *err)
{
    struct time_search *s = step->search;
    struct entry_info info;
    if (f->type != LOG_ENTRY_BATCH || entry_record_ms(payload) <= s->ms) {
        return 0;
    }
    int rc = entry_parse(payload, f->len, &info, err);
    if (rc != 0 || entry_end(&info) <= step->start) {
        return rc;
    }
    if (f->base_offset.v >= step->start && info.batch.record_count == batch_offsets(&info.batch)) {
        s->ms = info.batch.max_timestamp_ms; /* it has lost no record */
        return 0;
    }
    if (search_is_costly(f, payload) && !time_search_needs_scan(s)) {
        step->work_bytes += STEP_BYTES;
        bytes_put(&s->batch, payload, f->len);
        return bytes_error(&s->batch);
    }
    rc = scan(s, payload, f->len, &step->plain, err);
    step->work_bytes += step->plain.len;
    return rc;
}

static int examine_entries(struct step *step, uint64_t first, uint64_t last, struct error *err)
{
    struct walk w;
    int rc = 0;
    walk_init(&w, step->p, first);
    while (rc == 0 && w.next <= last) {
        struct frame f;
        const uint8_t *payload;
        rc = walk_next(&w, &f, &payload, err);
        if (rc != 1 || f.base_offset.v >= step->p->high_watermark) {
            rc = MIN(rc, 0);
            break;
        }
        step->work_bytes += f.len;
        rc = examine_batch(step, &f, payload, err);
    }
    walk_close(&w);
    return rc;
}

/* 0: all of it is examined. */
static int examine_segment(struct step *step, struct segment *seg, struct error *err)
{
    struct time_search *s = step->search;
    const struct index *x = &seg->index;
    if (step->work_bytes >= STEP_BYTES) {
        return WEIR_EBUSY;
    }
    uint64_t load_bytes = seg->loaded ? 0 : STEP_BYTES;
    int rc = segment_use(step->p, seg, err);
    for (uint32_t i = x->n_positions; rc == 0 && i > 0 && s->before > step->start; i--) {
        const struct index_position *position = &x->positions[i - 1];
        if (position->offset >= s->before) {
            continue;
        }
        if (step->work_bytes >= STEP_BYTES) {
            return WEIR_EBUSY;
        }
        s->before = position->offset;
        if (position->record_ms > s->ms) {
            uint64_t last = i == x->n_positions ? seg->s.last_index.v : position[1].index - 1;
            rc = examine_entries(step, position->index, last, err);
        }
    }
    step->work_bytes += load_bytes; /* only now, so that each step advances */
    return rc;
}

static bool may_exceed(const struct step *step, const struct segment *seg)
{
    if (seg->first_offset.v >= step->search->before || seg->s.next_offset.v <= step->start) {
        return false;
    }
    if (seg->loaded || !seg->closed) {
        return true;
    }
    return (seg->s.record_ms != 0 ? seg->s.record_ms : seg->s.last_time_ms) > step->search->ms;
}

/* 0: s->ms is the highest. */
static int find_highest(struct time_search *s, struct partition *p, struct error *err)
{
    struct step step = {.search = s, .p = p, .start = partition_start_offset(p).v};
    int rc = 0;
    if (partition_damaged(p)) {
        return error_set(err, WEIR_ECORRUPT, "the timestamps in a damaged range are unknown");
    }
    s->before = MIN(s->before, p->high_watermark);
    bytes_init(&step.plain, BATCH_PLAIN_MAX);
    for (uint32_t i = p->n_segments; rc == 0 && i > 0 && s->before > step.start; i--) {
        struct segment *seg = p->segments[i - 1];
        rc = may_exceed(&step, seg) ? examine_segment(&step, seg, err) : 0;
    }
    bytes_close(&step.plain);
    return rc == 0 && time_search_needs_scan(s) ? WEIR_EBUSY : rc;
}

/* --- Steps --- */

static int find_record(struct time_search *s, struct partition *p, struct error *err)
{
    s->from = MAX(s->from, partition_start_offset(p).v);
    if (!s->knows_ms) {
        int rc = find_highest(s, p, err);
        if (rc != 0 || s->ms == BATCH_NO_TIME) {
            return rc;
        }
        s->knows_ms = true;
    }
    int rc = search_records(p, s->from, s->ms, &s->batch, &s->found, err);
    if (rc == 0 && s->wants_newest) {
        return error_set(err, WEIR_ENOTFOUND, "the newest record was deleted");
    }
    return rc;
}

int time_search_step(struct time_search *s, struct partition *p,
                     struct partition_record *ret_record, struct error *err)
{
    assert(!time_search_needs_scan(s));
    if (s->status < 0) {
        return error_set(err, s->status, "a batch can't be read: %s", error_name(s->status));
    }
    int rc = s->status == 1 ? 1 : find_record(s, p, err);
    if (rc == 1) {
        *ret_record = s->found;
    }
    return rc;
}
