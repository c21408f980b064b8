/* An aborted range is in the index of its marker's segment. Each marker also tells below which
 * offset all transactions have ended. So a search ends where its own transactions end. */
#include "log/transactions/outcomes.h"

struct search {
    int64_t from, end;
    struct aborted_ranges *found;
};

static int search_ranges(const struct search *s, const struct aborted_ranges *ranges,
                         struct error *err)
{
    for (uint32_t i = aborted_count_below(ranges, s->from); i < ranges->n; i++) {
        const struct aborted_range *range = &ranges->all[i];
        if (range->first < s->end) {
            if (aborted_reserve(s->found, 1) != 0) {
                return error_set(err, WEIR_ENOMEM, "no memory for the aborted transactions");
            }
            aborted_insert(s->found, range);
        }
        if (range->stable >= s->end) {
            break;
        }
    }
    return 0;
}

/* 1: no later segment has a range for the search. */
static int search_segment(struct partition *p, struct segment *seg, const struct search *s,
                          struct error *err)
{
    bool is_needed = seg->loaded || !seg->markers.is_known || seg->markers.aborted_from < s->end;
    int rc = is_needed && !seg->loaded && !seg->lost ? segment_use(p, seg, err) : 0;
    if (rc == 0) { /* only now, because loading may find a gap */
        rc = gaps_check_offsets(p, s->from, seg->s.next_offset.v, err);
    }
    if (rc != 0) {
        return rc;
    }
    if (!is_needed) {
        return seg->markers.stable >= s->end;
    }
    rc = search_ranges(s, &seg->index.aborted, err);
    return rc != 0 ? rc : seg->index.stable >= s->end;
}

int outcomes_find_aborted(struct partition *p, int64_t from, int64_t end,
                          struct aborted_ranges *found, struct error *err)
{
    const struct open_table *open = &p->state.now.transactions;
    const struct search s = {from, end, found};
    int rc = 0;
    if (!open_table_is_complete(open) && end > open->unread_from) {
        return error_set(err, WEIR_ECORRUPT, "%s: unreadable entries hide the open transactions",
                         p->dir);
    }
    for (uint32_t i = partition_segment_of_offset(p, from); rc == 0 && i < p->n_segments; i++) {
        rc = search_segment(p, p->segments[i], &s, err);
    }
    return rc < 0 ? rc : 0;
}

/* 1, 0 or an error. */
static int is_aborted(struct partition *p, const uint8_t *batch)
{
    struct aborted_ranges ranges = {0};
    int64_t offset = batch_base_offset(batch).v;
    int rc = outcomes_find_aborted(p, offset, offset + 1, &ranges, NULL);
    if (rc == 0) {
        rc = aborted_covers(&ranges, batch_producer_of(batch).id, offset);
    }
    aborted_close(&ranges);
    return rc;
}

int outcomes_settle(struct partition *p, const struct segment_clean *limits, const struct frame *f,
                    const uint8_t *payload, struct bytes *out)
{
    if (f->type != LOG_ENTRY_BATCH || f->base_offset.v >= limits->upto ||
        (batch_attributes(payload) & BATCH_ATTRIBUTE_TRANSACTIONAL) == 0) {
        return 0;
    }
    /* A marker stays as long as a tombstone: until every member has settled its batches. */
    bool is_marker = (batch_attributes(payload) & BATCH_ATTRIBUTE_CONTROL) != 0;
    if (is_marker && entry_append_ms(payload, f->len) >= limits->tombstones_ms) {
        return 0;
    }
    int loses_records = is_marker ? 1 : is_aborted(p, payload);
    if (loses_records < 0) {
        return loses_records;
    }
    bytes_reset(out);
    bytes_put(out, payload, f->len);
    if (bytes_error(out) != 0) {
        return bytes_error(out);
    }
    out->len = entry_settle(out->data, out->len, loses_records == 0);
    return 1;
}
