/* Searching by the records' own timestamps, which are in no order. The close records tell which
 * segments may hold a late enough record, and their indexes which entries. */
#include <sys/param.h>

#include "log/partition_priv.h"

#define CHEAP_BYTES_MAX (1U << 20)

struct search {
    struct partition *p;
    int64_t from, ms;
    struct bytes *aside;
    struct partition_record found;
};

bool search_is_costly(const struct frame *f, const uint8_t *payload)
{
    struct batch_info info;
    return batch_parse(payload, f->len, &info, NULL) == 0 &&
           (info.size > CHEAP_BYTES_MAX || batch_codec_of(&info) != BATCH_CODEC_NONE);
}

/* All steps return 1: found; 0: not there; or an error. */
static int search_batch(struct search *s, const struct frame *f, const uint8_t *payload,
                        struct error *err)
{
    struct batch_iter it;
    struct batch_record r;
    if (f->type != LOG_ENTRY_BATCH || entry_record_ms(payload) < s->ms ||
        f->base_offset.v + batch_producer_of(payload).records <= s->from) {
        return 0;
    }
    if (search_is_costly(f, payload)) {
        bytes_put(s->aside, payload, f->len);
        s->found = (struct partition_record){.offset = f->base_offset, .term = f->term};
        return bytes_error(s->aside) == 0 ? WEIR_EBUSY
                                          : error_set(err, WEIR_ENOMEM, "no memory for a batch");
    }
    int rc = batch_iter_init(&it, payload, f->len, err);
    if (rc != 0) {
        return rc;
    }
    while ((rc = batch_iter_next(&it, &r, err)) == 1) {
        if (r.offset.v >= s->from && r.timestamp_ms >= s->ms) {
            s->found = (struct partition_record){r.offset, r.timestamp_ms, f->term};
            break;
        }
    }
    return rc;
}

static int search_entries(struct search *s, uint64_t first, uint64_t last, struct error *err)
{
    struct walk w;
    int rc = 0;
    walk_init(&w, s->p, first);
    while (rc == 0 && w.next <= last) {
        struct frame f;
        const uint8_t *payload;
        rc = walk_next(&w, &f, &payload, err);
        if (rc != 1 || f.base_offset.v >= s->p->high_watermark) {
            rc = MIN(rc, 0);
            break;
        }
        rc = search_batch(s, &f, payload, err);
    }
    walk_close(&w);
    return rc;
}

static bool may_hold(const struct search *s, const struct segment *seg)
{
    if (seg->lost || seg->s.next_offset.v <= s->from ||
        seg->first_offset.v >= s->p->high_watermark) {
        return false;
    }
    if (seg->loaded || !seg->closed) {
        return true;
    }
    return (seg->s.record_ms != 0 ? seg->s.record_ms : seg->s.last_time_ms) >= s->ms;
}

static int search_segment(struct search *s, struct segment *seg, struct error *err)
{
    const struct index *x = &seg->index;
    int rc = segment_use(s->p, seg, err);
    for (uint32_t i = 0; rc == 0 && i < x->n_positions; i++) {
        const struct index_position *position = &x->positions[i];
        bool is_last = i + 1 == x->n_positions;
        if (position->record_ms >= s->ms && (is_last || position[1].offset > s->from)) {
            rc = search_entries(s, position->index,
                                is_last ? seg->s.last_index.v : position[1].index - 1, err);
        }
    }
    return rc;
}

int search_records(struct partition *p, int64_t from, int64_t ms, struct bytes *aside,
                   struct partition_record *ret_record, struct error *err)
{
    struct search s = {.p = p, .from = from, .ms = ms, .aside = aside};
    int rc = 0;
    for (uint32_t i = 0; rc == 0 && i < p->n_segments; i++) {
        rc = may_hold(&s, p->segments[i]) ? search_segment(&s, p->segments[i], err) : 0;
    }
    bool has_stopped = rc == 1 || rc == WEIR_EBUSY;
    int64_t upto = has_stopped ? s.found.offset.v : p->high_watermark;
    /* The times in a gap are unknown, so nothing behind one is certain to be the first. */
    if ((rc == 0 || has_stopped) && gaps_check_offsets(p, from, upto, err) != 0) {
        return WEIR_ECORRUPT;
    }
    if (has_stopped) {
        *ret_record = s.found;
    }
    return rc;
}

bool partition_has_client_times(const struct partition *p)
{
    for (uint32_t i = 0; i < p->n_segments; i++) {
        const struct segment *seg = p->segments[i];
        if (seg->index.has_client_times || seg->s.record_ms != 0) {
            return true;
        }
    }
    return false;
}
