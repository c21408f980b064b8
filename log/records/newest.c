/* Close records and indexes have upper bounds of the timestamps. The search goes from the log's end
 * to its start, and reads only what could exceed the highest timestamp so far. While timestamps
 * rise, that is the last batch. A search by that time then finds the record. */
#include "log/records/newest.h"

#include <sys/param.h>

#include "log/damage.h"
#include "log/partition_priv.h"

#define STEP_BYTES (256U << 10U) /* read or decompressed; the last position may exceed it */

struct step {
    struct newest_search *search;
    struct partition *p;
    int64_t start;
    struct bytes plain;
    uint64_t work_bytes;
};

void newest_search_init(struct newest_search *s)
{
    *s = (struct newest_search){.before = INT64_MAX, .ms = BATCH_NO_TIME};
}

static int examine_batch(struct step *step, const struct frame *f, const uint8_t *payload,
                         struct error *err)
{
    struct newest_search *s = step->search;
    struct entry_info info;
    struct batch_iter it;
    struct batch_record r;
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
    rc = batch_iter_expand(&it, payload, f->len, &step->plain, err);
    if (rc != 0) {
        return rc;
    }
    step->work_bytes += step->plain.len;
    while ((rc = batch_iter_next(&it, &r, err)) == 1) {
        if (r.offset.v >= step->start) {
            s->ms = MAX(s->ms, r.timestamp_ms);
        }
    }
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
    struct newest_search *s = step->search;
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

int newest_search_step(struct newest_search *s, struct partition *p,
                       struct partition_record *ret_record, struct error *err)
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
    if (rc != 0 || s->ms == BATCH_NO_TIME) {
        return rc;
    }
    rc = partition_record_for_time(p, s->ms, ret_record, err);
    return rc != 0 ? rc : error_set(err, WEIR_ENOTFOUND, "the newest record was deleted");
}
