/* Progress of compaction: which segments take part and which are done. */
#include <sys/param.h>

#include "log/partition_priv.h"
#include "log/transactions/stable.h"

#define BUFFER_MAX (64u << 20)
/* An open segment of more bytes counts for the next round, so that a topic with few keys stays small. */
#define OPEN_BYTES_MAX (1U << 20)
/* The limits of a merged segment. A lost one is repaired entry by entry. */
#define MERGE_BYTES_MAX   (1U << 20)
#define MERGE_ENTRIES_MAX (4U << 20)
#define MERGE_FILES_MAX   64

/* --- Segments that take part --- */

bool compact_awaits_close(const struct partition *p, const struct segment *seg)
{
    return seg->first_offset.v < p->begin.compacted.v &&
           seg->s.next_offset.v >= p->begin.compacted.v;
}

bool compact_takes_part(const struct partition *p, const struct segment *seg)
{
    return seg->closed && !seg->planned && !seg->lost &&
           seg->first_offset.v < p->begin.compacted.v && seg->s.last_index.v <= p->durable &&
           seg->s.last_index.v <= p->commit;
}

int64_t compact_reach(const struct partition *p, uint32_t *ret_n)
{
    int64_t upto = 0;
    uint32_t n = 0;
    while (n + 1 < p->n_segments && compact_takes_part(p, p->segments[n])) {
        int64_t end = p->segments[n]->s.next_offset.v;
        upto = end < p->begin.compacted.v ? end : p->begin.compacted.v;
        n++;
    }
    *ret_n = n;
    if (p->segments[n]->first_offset.v >= p->begin.compacted.v) {
        upto = p->begin.compacted.v; /* retention may have deleted all of it */
    }
    /* A follower can learn the limit before it has the markers. Its start offset, which also
     * raises the stable offset, may be within a batch without a marker. */
    const struct open_table *open = partition_transactions(p);
    if (open_table_is_used(open)) {
        struct log_offset stable = partition_stable_offset(p);
        if (stable.v == p->begin.start_offset.v) {
            stable = open_table_stable(open, partition_high_watermark(p));
        }
        upto = MIN(upto, stable.v);
    }
    return upto;
}

bool compact_is_clean(const struct segment *seg, const struct segment_clean *wanted)
{
    return seg->first_offset.v >= wanted->upto ||
           (seg->clean.upto >= wanted->upto && seg->clean.tombstones_ms >= wanted->tombstones_ms &&
            (seg->clean.packed || !wanted->packed));
}

bool compact_all_clean(const struct partition *p, uint32_t n, const struct segment_clean *wanted)
{
    for (uint32_t i = 0; i < n; i++) {
        if (!compact_is_clean(p->segments[i], wanted)) {
            return false;
        }
    }
    return true;
}

uint32_t compact_mergeable(const struct partition *p, uint32_t i)
{
    const struct segment *first = p->segments[i];
    int64_t start = p->begin.start_offset.v;
    uint64_t bytes = first->s.end;
    uint32_t n = 0;
    /* Newer records must not keep deleted ones on disk. And the file `begin` may already name a
     * segment that starts at the start offset. */
    if (first->first_offset.v < start || first->s.next_offset.v <= start) {
        return 0;
    }
    while (n < MERGE_FILES_MAX && i + n + 2 < p->n_segments) {
        const struct segment *seg = p->segments[i + n + 1];
        const struct segment *successor = p->segments[i + n + 2];
        if (successor->first_index.v > p->commit || successor->first_index.v > p->durable) {
            break; /* it may be truncated, but recovery needs it to recognize the old files */
        }
        bytes += seg->s.end - SEGMENT_HEADER_SIZE;
        if (!compact_takes_part(p, seg) || bytes > MERGE_BYTES_MAX ||
            bytes > p->options.segment_bytes ||
            (p->options.segment_span_bytes != 0 && bytes > p->options.segment_span_bytes) ||
            seg->s.last_index.v - first->first_index.v >= MERGE_ENTRIES_MAX) {
            break;
        }
        n++;
    }
    return n;
}

/* --- Accessors --- */

int64_t compact_clean_upto(const struct partition *p)
{
    int64_t upto = p->begin.compacted.v;
    if (p->failed || p->gaps.n > 0) {
        return 0;
    }
    if (p->compact.unsynced) { /* not 0, which would restart the leader's wait for tombstones */
        upto = p->compact.synced_clean;
    }
    for (uint32_t i = 0; i < p->n_segments && p->segments[i]->first_offset.v < upto; i++) {
        const struct segment *seg = p->segments[i];
        if (seg->clean.upto < upto) {
            upto = seg->clean.upto > seg->first_offset.v ? seg->clean.upto : seg->first_offset.v;
        }
    }
    return upto;
}

void partition_compaction(const struct partition *p, struct partition_compaction *ret)
{
    uint32_t n;
    struct segment_clean wanted = {.upto = p->begin.compacted.v,
                                   .tombstones_ms = p->begin.tombstones_ms};
    int64_t upto = compact_reach(p, &n);
    *ret = (struct partition_compaction){
        .upto = p->begin.compacted,
        .tombstones_ms = p->begin.tombstones_ms,
        .running = p->begin.compacted.v > 0 &&
                   (upto < p->begin.compacted.v || !compact_all_clean(p, n, &wanted)),
        .clean = LOG_OFFSET(compact_clean_upto(p)),
        .waits = n + 1 == p->n_segments && compact_awaits_close(p, partition_active(p)),
    };
}

int64_t partition_time_at(struct partition *p, struct log_offset offset)
{
    struct bytes out;
    struct log_offset next;
    int64_t ms = 0;
    bytes_init(&out, BUFFER_MAX);
    if (offset.v < p->high_watermark &&
        partition_fetch_as(p, FETCH_ENTRIES, offset, 1, &out, &next, NULL) == 0 && out.len > 0) {
        ms = entry_append_ms(out.data, out.len);
    }
    bytes_close(&out);
    return ms;
}

bool partition_range_compacted(const struct partition *p, struct log_index first,
                               struct log_index last)
{
    struct segment_clean wanted = {.upto = p->begin.compacted.v,
                                   .tombstones_ms = p->begin.tombstones_ms};
    if (p->gaps.n > 0) {
        return false;
    }
    for (uint32_t i = partition_segment_at(p, first.v);
         i < p->n_segments && p->segments[i]->first_index.v <= last.v; i++) {
        if (!compact_is_clean(p->segments[i], &wanted)) {
            return false;
        }
    }
    return true;
}

/* --- The next round --- */

/* Bytes of frames below an offset, at least. Reads no file. */
static uint64_t bytes_below(const struct segment *seg, int64_t offset)
{
    if (offset >= seg->s.next_offset.v) {
        return MAX(seg->s.end, SEGMENT_HEADER_SIZE) - SEGMENT_HEADER_SIZE;
    }
    const struct index_position *pos = index_by_offset(&seg->index, offset);
    return pos != NULL && pos->offset <= offset ? pos->at - SEGMENT_HEADER_SIZE : 0;
}

bool partition_compactable(const struct partition *p, const struct compact_rule *rule,
                           struct log_offset *ret_upto)
{
    uint64_t clean = 0, all = 0;
    int64_t upto = 0, limit = MIN(rule->limit.v, p->high_watermark);
    for (uint32_t i = 0; i + 1 < p->n_segments; i++) {
        const struct segment *seg = p->segments[i];
        if (!seg->closed || seg->s.last_index.v > p->commit || seg->s.last_index.v > p->durable ||
            seg->s.next_offset.v > limit) {
            break;
        }
        upto = seg->s.next_offset.v;
        all += bytes_below(seg, upto);
        clean += bytes_below(seg, p->begin.compacted.v);
    }
    const struct segment *open = partition_active(p);
    uint64_t open_bytes = bytes_below(open, limit);
    bool is_complete = rule->is_idle && limit == open->s.next_offset.v;
    if (open->first_offset.v < limit &&
        (is_complete || SEGMENT_HEADER_SIZE + open_bytes > OPEN_BYTES_MAX)) {
        all += open_bytes;
        upto = limit;
    }
    double least = rule->dirty_ppm != 0 ? rule->dirty_ppm / 1e6 : 0.5;
    if (upto <= p->begin.compacted.v || (double)(all - clean) < least * (double)all) {
        return false;
    }
    *ret_upto = LOG_OFFSET(upto);
    return true;
}
