#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/logging.h"
#include "base/system/damage_count.h"
#include "log/partition_priv.h"

/* --- The list --- */

struct gap *gap_at(const struct gaps *gaps, uint64_t index)
{
    for (uint32_t i = 0; i < gaps->n; i++) {
        if (index >= gaps->all[i].first && index <= gaps->all[i].last) {
            return &gaps->all[i];
        }
    }
    return NULL;
}

const struct gap *gap_before(const struct gaps *gaps, uint64_t segment, uint64_t index)
{
    const struct gap *found = NULL;
    for (uint32_t i = 0; i < gaps->n && gaps->all[i].last < index; i++) {
        found = gaps->all[i].segment == segment ? &gaps->all[i] : found;
    }
    return found;
}

bool gap_in_segment(const struct gaps *gaps, uint64_t segment)
{
    return gap_before(gaps, segment, UINT64_MAX) != NULL;
}

void gap_remove(struct gaps *gaps, struct gap *gap)
{
    size_t i = (size_t)(gap - gaps->all);
    gaps->n--;
    memmove(gap, gap + 1, (gaps->n - i) * sizeof(*gap));
}

void gaps_cut(struct gaps *gaps, uint64_t from)
{
    while (gaps->n > 0 && gaps->all[gaps->n - 1].first >= from) {
        gaps->n--;
    }
}

void gaps_drop(struct gaps *gaps, uint64_t first)
{
    while (gaps->n > 0 && gaps->all[0].segment < first) {
        gap_remove(gaps, &gaps->all[0]);
    }
}

void gaps_close(struct gaps *gaps)
{
    free(gaps->all);
    *gaps = (struct gaps){0};
}

int gap_error(struct partition *p, const struct gap *gap, struct error *err)
{
    return error_set(err, WEIR_ECORRUPT, "%s: %s", partition_segment_path(p, gap->segment),
                     gap->what);
}

static void widen(struct gap *to, const struct gap *with)
{
    if (with->first < to->first) {
        to->first = to->next = with->first;
        to->first_offset = with->first_offset;
        to->at = with->at;
    }
    if (with->last > to->last) {
        to->last = with->last;
        to->end_offset = with->end_offset;
        to->end = with->end;
    }
    to->terms_known = to->terms_known && with->terms_known;
}

/* Adds a gap, or widens an existing one. WEIR_ENOMEM. */
static int gap_add(struct partition *p, const struct gap *gap)
{
    struct gaps *gaps = &p->gaps;
    uint32_t i = 0;
    while (i < gaps->n && gaps->all[i].last < gap->first) {
        i++;
    }
    bool overlaps = i < gaps->n && gaps->all[i].first <= gap->last;
    if (overlaps && gaps->all[i].first <= gap->first && gaps->all[i].last >= gap->last) {
        return 0;
    }
    if (!overlaps && gaps->n >= GAPS_MAX && i > 0 && gaps->all[i - 1].segment == gap->segment) {
        overlaps = true;
        i--;
    }
    if (overlaps) {
        widen(&gaps->all[i], gap);
        while (i + 1 < gaps->n && gaps->all[i + 1].first <= gaps->all[i].last) {
            widen(&gaps->all[i], &gaps->all[i + 1]);
            gap_remove(gaps, &gaps->all[i + 1]);
        }
    } else {
        if (gaps->n == gaps->cap) {
            uint32_t cap = gaps->cap == 0 ? 4 : gaps->cap * 2;
            struct gap *all = realloc(gaps->all, cap * sizeof(*all));
            if (all == NULL) {
                return WEIR_ENOMEM;
            }
            gaps->all = all;
            gaps->cap = cap;
        }
        memmove(&gaps->all[i + 1], &gaps->all[i], (gaps->n - i) * sizeof(*gaps->all));
        gaps->all[i] = *gap;
        gaps->n++;
    }
    damage_count(DAMAGED_LOG);
    log_error("log_damaged",
              "dir=" LOG_Q " segment=%" PRIu64 " first=%" PRIu64 " last=%" PRIu64 " what=" LOG_Q,
              p->dir, gap->segment, gap->first, gap->last, gap->what);
    return 0;
}

/* --- Finding gaps --- */

static bool is_damage(int rc)
{
    return rc == WEIR_ECORRUPT || rc == WEIR_EPROTO || rc == WEIR_EIO;
}

static void set_what(struct gap *gap, const char *what)
{
    (void)snprintf(gap->what, sizeof(gap->what), "%.95s", what);
}

/* Notes the frame's header, if only the payload is bad. */
static bool note_header(struct segment *seg, uint64_t index)
{
    uint8_t head[FRAME_HEADER_SIZE];
    struct frame f;
    size_t n = 0;
    if (env_file_pread(seg->file, head, sizeof(head), seg->s.end, &n, NULL) != 0 ||
        n < sizeof(head) || !frame_header_ok(head, frame_seed(seg->salt), &f) ||
        f.index.v != index || index_reserve(&seg->index, 1) != 0) {
        return false;
    }
    index_add(&seg->index, &f, seg->s.end, seg->s.last_time_ms);
    if (f.type == LOG_ENTRY_CONFIG) {
        seg->s.config_index = f.index;
    }
    return true;
}

/* Entries between two of the same term have that term too. */
static bool same_term_around(const struct segment *seg, uint64_t term)
{
    const struct index *x = &seg->index;
    return x->n_runs > 0 && x->runs[x->n_runs - 1].term == term;
}

/* Records a gap from the end of the descriptor to `to`. */
static int skip_over(struct partition *p, struct segment *seg, const struct segment_close *to,
                     uint64_t to_term, const char *what, struct error *err)
{
    struct gap gap = {
        .first = seg->s.last_index.v + 1,
        .last = to->last_index.v,
        .next = seg->s.last_index.v + 1,
        .first_offset = seg->s.next_offset.v,
        .end_offset = to->next_offset.v,
        .at = seg->s.end,
        .end = to->end,
        .segment = seg->first_index.v,
        .terms_known = same_term_around(seg, to_term),
    };
    if (gap.end_offset < gap.first_offset) {
        return error_set(err, WEIR_ECORRUPT, "%s: at byte %" PRIu64 ": offsets go back",
                         partition_segment_path(p, seg->first_index.v), seg->s.end);
    }
    set_what(&gap, what);
    if (gap.first == gap.last && seg->file != NULL && note_header(seg, gap.first)) {
        gap.terms_known = true;
    }
    if (gap_add(p, &gap) != 0) {
        return error_set(err, WEIR_ENOMEM, "%s: out of memory", p->dir);
    }
    seg->s.last_index = to->last_index;
    seg->s.next_offset = to->next_offset;
    seg->s.end = to->end > seg->s.end ? to->end : seg->s.end;
    return 0;
}

/* Finds the first good frame behind the bad one at seg->s.end, to continue there. */
static int find_next_good(struct segment *seg, const struct segment_close *bound,
                          struct segment_found *ret_found, struct error *err)
{
    uint64_t bad = seg->s.last_index.v + 1;
    return segment_search(seg->file, seg->salt, seg->s.end + FRAME_ALIGN,
                          bound != NULL && bound->end != 0 ? bound->end : UINT64_MAX, bad + 1,
                          bound != NULL ? bound->last_index.v : UINT64_MAX, bound != NULL,
                          ret_found, err);
}

int segment_examine(struct partition *p, struct segment *seg, const struct segment_close *bound,
                    uint64_t *known, bool *ret_lost, struct error *err)
{
    for (;;) {
        struct error why = {0};
        struct segment_found found;
        int rc = segment_scan(seg, bound != NULL ? bound->last_index.v : UINT64_MAX, known, &why);
        if (rc == 0) {
            return bound == NULL || seg->s.next_offset.v == bound->next_offset.v
                       ? 0
                       : error_set(err, WEIR_ECORRUPT,
                                   "%s: ends at offset %" PRId64
                                   ", the segment behind it begins at %" PRId64,
                                   partition_segment_path(p, seg->first_index.v),
                                   seg->s.next_offset.v, bound->next_offset.v);
        }
        rc = is_damage(rc) ? find_next_good(seg, bound, &found, &why) : rc;
        if (rc != 0) {
            return error_set(err, rc, "%s", why.text);
        }
        struct segment_close to = {
            .last_index = LOG_INDEX(found.frame.index.v - 1),
            .next_offset = found.frame.base_offset,
            .end = found.at,
        };
        if (bound == NULL) {
            *known = found.synced > *known ? found.synced : *known;
            if (*known <= seg->s.last_index.v) {
                return 0; /* torn: never durable */
            }
            if (found.at == 0 || to.last_index.v > *known) {
                *ret_lost = true;
                return 0;
            }
        } else if (found.at == 0) {
            to = *bound;
        }
        rc = skip_over(p, seg, &to, found.at != 0 ? found.frame.term.v : 0, why.text, err);
        if (rc != 0) {
            return rc;
        }
    }
}

int segment_lost(struct partition *p, struct segment *seg, const struct segment_close *end,
                 const char *what, struct error *err)
{
    struct segment_close to = {.last_index = end->last_index, .next_offset = end->next_offset};
    env_file_close(seg->file);
    seg->file = NULL;
    seg->lost = seg->closed = seg->allocated = seg->loaded = true;
    seg->pins++; /* it has no file to close */
    return skip_over(p, seg, &to, 0, what, err);
}

/* State of the log behind the last durable entry; false: unknown now. */
static bool durable_end(struct partition *p, const struct segment *seg, struct segment_close *ret)
{
    *ret = seg->s;
    if (seg->s.last_index.v <= p->durable) {
        return true;
    }
    if (p->writing || p->durable < seg->first_index.v || p->durable + 1 < p->tail.first) {
        return false;
    }
    size_t run;
    ret->last_index = LOG_INDEX(p->durable);
    ret->next_offset = frame_peek(tail_frame(&p->tail, p->durable + 1, &run)).base_offset;
    ret->end = p->write_at;
    return true;
}

void gap_discover(struct partition *p, uint64_t index, const struct error *why)
{
    uint32_t i = partition_segment_at(p, index);
    struct segment *seg = p->segments[i];
    struct segment_close before, to;
    struct segment_found found = {0};
    if (index > p->durable || seg->lost || gap_at(&p->gaps, index) != NULL || !seg->loaded ||
        !durable_end(p, seg, &to) || segment_state_before(p, i, index, &before, NULL) != 0 ||
        gap_at(&p->gaps, index) != NULL) {
        return;
    }
    for (uint32_t k = 0; k < seg->index.n_positions; k++) {
        const struct index_position *pos = &seg->index.positions[k];
        if (pos->index > index && pos->index <= to.last_index.v) {
            to.last_index.v = pos->index - 1;
            to.next_offset.v = pos->offset;
            to.end = pos->at;
            break;
        }
    }
    if (segment_search(seg->file, seg->salt, before.end + FRAME_ALIGN, to.end, index + 1,
                       to.last_index.v, true, &found, NULL) != 0) {
        return;
    }
    if (found.at != 0) {
        to.last_index.v = found.frame.index.v - 1;
        to.next_offset = found.frame.base_offset;
        to.end = found.at;
    }
    struct gap gap = {
        .first = index,
        .last = to.last_index.v,
        .next = index,
        .first_offset = before.next_offset.v,
        .end_offset = to.next_offset.v,
        .at = before.end,
        .end = to.end,
        .segment = seg->first_index.v,
        .terms_known = true, /* the index was made of good frames */
    };
    if (gap.end_offset >= gap.first_offset && gap.end > gap.at) {
        set_what(&gap, why->text);
        (void)gap_add(p, &gap); /* without memory it is found again later */
    }
}

/* --- Accessors --- */

int gaps_check_offsets(struct partition *p, int64_t from, int64_t upto, struct error *err)
{
    for (uint32_t i = 0; i < p->gaps.n; i++) {
        const struct gap *gap = &p->gaps.all[i];
        if (gap->end_offset > from && gap->first_offset < upto) {
            (void)gap_error(p, gap, err);
            return WEIR_ECORRUPT;
        }
    }
    return 0;
}

bool partition_damaged(const struct partition *p)
{
    return p->gaps.n > 0;
}

bool partition_next_loss(const struct partition *p, struct log_offset from,
                         struct partition_loss *ret_loss)
{
    for (uint32_t i = 0; i < p->gaps.n; i++) {
        const struct gap *gap = &p->gaps.all[i];
        const int64_t first = gap->first_offset > from.v ? gap->first_offset : from.v;
        if (gap->end_offset > first) {
            ret_loss->first = LOG_OFFSET(first);
            ret_loss->end = LOG_OFFSET(gap->end_offset);
            segment_name(gap->segment, ret_loss->file);
            return true;
        }
    }
    return false;
}

bool partition_in_gap(const struct partition *p, struct log_index index)
{
    return gap_at(&p->gaps, index.v) != NULL;
}

int partition_place(struct partition *p, struct log_index index, char *ret_path, size_t size,
                    uint64_t *ret_at)
{
    struct index_position start;
    if (index.v < partition_first_index(p).v || index.v > p->durable) {
        return WEIR_ENOTFOUND;
    }
    struct segment *seg = p->segments[partition_segment_at(p, index.v)];
    int rc = segment_use(p, seg, NULL);
    if (rc != 0 || seg->lost || !segment_start_for(p, seg, index.v, &start)) {
        return rc != 0 ? rc : WEIR_ECORRUPT;
    }
    (void)snprintf(ret_path, size, "%s", partition_segment_path(p, seg->first_index.v));
    *ret_at = start.at;
    return 0;
}

/* An entry at or behind the gap's last one whose term is known. */
static void find_anchor(struct partition *p, const struct gap *gap, struct partition_gap *ret)
{
    uint64_t index = gap->terms_known ? gap->last : gap->last + 1;
    uint64_t last = last_index_of(p);
    ret->anchor = LOG_INDEX(0);
    ret->anchor_term = LOG_TERM(0);
    while (index <= last) {
        const struct gap *other = gap_at(&p->gaps, index);
        if (partition_term_at(p, LOG_INDEX(index), &ret->anchor_term) == 0) {
            ret->anchor = LOG_INDEX(index);
            return;
        }
        if (other == NULL && (other = gap_at(&p->gaps, index)) == NULL) {
            return;
        }
        index = other->last + 1;
    }
}

unsigned partition_damage(struct partition *p, struct partition_gap *ret_gaps, unsigned max)
{
    unsigned n = 0;
    for (uint32_t i = 0; i < p->gaps.n; i++) {
        struct gap gap = p->gaps.all[i]; /* a copy, because find_anchor may add gaps */
        if (gap.next > gap.last) {
            continue; /* all of it is in the new file */
        }
        if (n < max) {
            struct partition_gap *h = &ret_gaps[n];
            *h = (struct partition_gap){.first = LOG_INDEX(gap.next), .last = LOG_INDEX(gap.last)};
            find_anchor(p, &gap, h);
            (void)snprintf(h->text, sizeof(h->text), "%020" PRIu64 ".log: %s", gap.segment,
                           gap.what);
        }
        n++;
    }
    return n;
}
