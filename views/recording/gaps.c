/* The gaps of a recording. Each segment says whether it is recorded. This list repeats that for the
 * source, so that exports, clips and reruns need not read all segments. */
#include <string.h>
#include <sys/param.h>

#include "base/fault.h"
#include "views/recording/priv.h"

#define GAP_BYTES (RECORDING_SPAN_BYTES + 1)
#define IS_OPEN   0x80U  /* in the byte of the reason */
#define SKIP_US   100000 /* a shorter jump is a matter of timestamps */

const char *recording_gap_name(enum lifecycle_gap_reason reason)
{
    static const char *const names[LIFECYCLE_GAP_REASONS] = {[GAP_NONE] = "",
                                                             [GAP_NO_SPACE] = "no_space",
                                                             [GAP_NO_MEMORY] = "no_memory",
                                                             [GAP_LOST] = "lost"};
    return names[reason];
}

/* Below rules level 16, skipped numbers have no mark. */
bool recording_gap_length(const struct recording_gap *gap, int64_t *ret_us)
{
    const struct recording_span *span = &gap->span;
    *ret_us = MAX(span->to.us - span->from.us, span->to.position_us - span->from.position_us);
    if (fault_on("gap_length_halved")) {
        *ret_us /= 2;
    }
    return !gap->is_open && *ret_us >= RECORDING_SAME_US;
}

/* --- The list --- */

/* It has room for one more. */
int recording_load_gaps(struct recording *r)
{
    struct cursor c = {0};
    int rc = view_read(r->txn, KEY(recording_gaps, r->channel, r->id), &c);
    if (rc != 0 && rc != WEIR_ENOTFOUND) {
        return rc;
    }
    const size_t n = rc == 0 ? c.len / GAP_BYTES : 0;
    r->gaps = fold_alloc(r->txn, (n + 1) * sizeof(*r->gaps));
    if (r->gaps == NULL) {
        return WEIR_ENOMEM;
    }
    for (size_t i = 0; i < n; i++) {
        recording_span_take(&c, &r->gaps[i].span);
        const unsigned reason = cursor_u8(&c);
        r->gaps[i].reason = (enum lifecycle_gap_reason)(reason & ~IS_OPEN);
        r->gaps[i].is_open = (reason & IS_OPEN) != 0;
        if (r->gaps[i].reason >= LIFECYCLE_GAP_REASONS) {
            return WEIR_ECORRUPT;
        }
    }
    r->n_gaps = (unsigned)n;
    return 0;
}

static int save_gaps(const struct recording *r)
{
    struct bytes b;
    bytes_init(&b, LIFECYCLE_VALUE_MAX);
    for (unsigned i = 0; i < r->n_gaps; i++) {
        recording_span_put(&b, &r->gaps[i].span);
        bytes_put_u8(&b, (uint8_t)(r->gaps[i].reason | (r->gaps[i].is_open ? IS_OPEN : 0)));
    }
    return view_put_bytes(r->txn, KEY(recording_gaps, r->channel, r->id), &b);
}

static int64_t recorded_before_us(const struct recording *r, unsigned gap)
{
    return r->gaps[gap].span.from.position_us - r->gaps[gap - 1].span.to.position_us;
}

static void join_previous(struct recording *r, unsigned gap)
{
    struct recording_gap *previous = &r->gaps[gap - 1];
    if (r->gaps[gap].span.to.msn >= previous->span.to.msn) {
        previous->span.to = r->gaps[gap].span.to;
    }
    previous->is_open |= r->gaps[gap].is_open;
    r->n_gaps--;
    memmove(&r->gaps[gap], &r->gaps[gap + 1], (r->n_gaps - gap) * sizeof(*r->gaps));
}

/* The video between them keeps its files, and stays in the recording's playlists. */
static void join_closest(struct recording *r)
{
    unsigned closest = 1;
    for (unsigned i = 2; i < r->n_gaps; i++) {
        if (recorded_before_us(r, i) < recorded_before_us(r, closest)) {
            closest = i;
        }
    }
    join_previous(r, closest);
}

/* Marks it for the nodes that must look for leftover files. */
static int mark(struct recording *r)
{
    if (r->has_gaps) {
        return 0;
    }
    r->has_gaps = true;
    int rc = recording_save(r);
    return rc == 0 ? recording_load_gaps(r) : rc;
}

/* The running broadcast. */
static int load_marked(struct lifecycle_fold *f, struct recording *r)
{
    int rc = recording_load(f->txn, f->name, f->channel->broadcast.id, r);
    return rc == 0 ? mark(r) : rc;
}

static bool continues(const struct recording_gap *last, const struct recording_gap *gap)
{
    return gap->span.from.msn < last->span.to.msn ||
           (gap->span.from.msn == last->span.to.msn && gap->reason == last->reason);
}

/* `r` is marked. */
static int insert_gap(struct lifecycle_fold *f, struct recording *r, struct recording_gap gap)
{
    const unsigned n_before = r->n_gaps;
    unsigned at = r->n_gaps++;
    for (; at > 0 && r->gaps[at - 1].span.from.msn > gap.span.from.msn; at--) {
        r->gaps[at] = r->gaps[at - 1];
    }
    r->gaps[at] = gap;
    if (at + 1 < r->n_gaps && continues(&gap, &r->gaps[at + 1])) {
        join_previous(r, at + 1);
    }
    if (at > 0 && continues(&r->gaps[at - 1], &gap)) {
        join_previous(r, at);
    }
    if (r->n_gaps > n_before) {
        f->outcome->gap = gap.reason;
    }
    if (r->n_gaps > RECORDING_GAPS_MAX) {
        join_closest(r);
    }
    return save_gaps(r);
}

static int add_gap(struct lifecycle_fold *f, struct recording_span span,
                   enum lifecycle_gap_reason reason)
{
    struct recording r;
    int rc = load_marked(f, &r);
    return rc == 0 ? insert_gap(f, &r, (struct recording_gap){span, reason, false}) : rc;
}

/* --- The fold --- */

/* Counts from the newest one of this broadcast. NULL: the ring has no more. */
static const struct lifecycle_segment *segment_back(const struct lifecycle_rendition *r, unsigned n)
{
    const struct lifecycle_segment *s =
        n < r->n_segments ? r->segments[r->n_segments - 1 - n] : NULL;
    return s != NULL && s->earlier_broadcast == 0 ? s : NULL;
}

/* Segments can't be decoded without their key frame. */
static enum lifecycle_gap_reason reason_of_newest(const struct lifecycle_rendition *source)
{
    for (unsigned n = 0; n <= RECORDING_DEPENDENT_MAX; n++) {
        const struct lifecycle_segment *s = segment_back(source, n);
        if (s == NULL) {
            break;
        }
        if (s->unrecorded != GAP_NONE || s->parts[0].independent) {
            return s->unrecorded;
        }
    }
    return GAP_NONE;
}

/* A new worker of the same session continues the timeline. So its first part shows how much video
 * is missing, whether a journal has lost it or ingest has dropped it. */
static int note_skip(struct lifecycle_fold *f, const struct lifecycle_rendition *source,
                     struct recording_span skipped)
{
    const bool is_measured = source->start_skips && source->start_msn == (uint64_t)skipped.to.msn;
    const bool has_jumped = is_measured && skipped.to.us - skipped.from.us >= SKIP_US;
    if ((uint64_t)skipped.to.msn != f->channel->floor_msn) {
        return has_jumped ? add_gap(f, skipped, GAP_NO_MEMORY) : 0;
    }
    struct recording r;
    int rc = load_marked(f, &r);
    if (rc != 0) {
        return rc;
    }
    if (has_jumped && r.n_gaps > 0) {
        r.gaps[r.n_gaps - 1].is_open = false;
    }
    return insert_gap(f, &r, (struct recording_gap){skipped, GAP_LOST, false});
}

static int note_source(struct lifecycle_fold *f, const struct lifecycle_rendition *source)
{
    const struct lifecycle_segment *s = segment_back(source, 0), *before = segment_back(source, 1);
    const struct recording_span span = recording_row_of(s).span;
    if (before != NULL && s->n_parts == 1) {
        const struct recording_span skipped = {recording_row_of(before).span.to, span.from};
        int rc = note_skip(f, source, skipped);
        if (rc != 0) {
            return rc;
        }
    }
    const enum lifecycle_gap_reason reason = reason_of_newest(source);
    return reason != GAP_NONE ? add_gap(f, span, reason) : 0;
}

static int mark_init(struct lifecycle_fold *f, uint32_t rendition, uint32_t init, bool is_unstored)
{
    const uint64_t id = f->channel->broadcast.id;
    return view_set(f->txn, KEY(recording_unstored_inits, f->name, id, rendition, init),
                    is_unstored);
}

int recording_note_unstored_init(struct lifecycle_fold *f, const struct lifecycle_rendition *of)
{
    struct recording r;
    int rc = load_marked(f, &r);
    return rc == 0 ? mark_init(f, of->id, of->init, true) : rc;
}

int recording_note_stored_init(const struct recording *r, uint32_t rendition, uint32_t init)
{
    const struct table_key *key = KEY(recording_unstored_inits, r->channel, r->id, rendition, init);
    return r->has_gaps ? view_delete(r->txn, key) : 0;
}

int recording_add_open_gap(struct lifecycle_fold *f)
{
    if (fault_on("gap_not_at_end")) {
        return 0;
    }
    const struct recording_point end = recording_live_end(f->channel);
    struct recording_gap gap = {{end, end}, GAP_LOST, true};
    struct recording r;
    gap.span.to.msn = (int64_t)f->channel->floor_msn;
    int rc = load_marked(f, &r);
    return rc == 0 ? insert_gap(f, &r, gap) : rc;
}

/* One that has no other video is no recording. */
static int update_duration(struct recording *r)
{
    int rc = r->broadcast.ended_ms != 0 ? recording_is_all_gaps(r) : 0;
    if (rc != 1) {
        return rc;
    }
    r->broadcast.duration_us = 0;
    return lifecycle_put_broadcast(r->txn, r->channel, &r->broadcast);
}

int recording_add_late_gap(struct lifecycle_fold *f, struct recording *r, uint32_t rendition,
                           const struct lifecycle_segment *s)
{
    int rc = mark(r);
    if (rc == 0 && rendition == 0) {
        rc = insert_gap(f, r,
                        (struct recording_gap){recording_row_of(s).span, s->unrecorded, false});
    }
    if (rc != 0) {
        return rc;
    }
    rc = update_duration(r);
    if (rc != 0) {
        return rc;
    }
    rc = recording_drop_export(r, f->record->offset);
    return rc == 0 ? recording_removed(f, r) : rc;
}

int recording_note_gaps(struct lifecycle_fold *f, const struct lifecycle_rendition *of)
{
    const struct lifecycle_segment *s = lifecycle_newest(of), *before = segment_back(of, 1);
    const bool was_unrecorded = before != NULL && before->unrecorded != GAP_NONE;
    const bool is_unrecorded = s->unrecorded != GAP_NONE;
    /* Nodes then list the whole folder, so only the ends of a gap ask for that. */
    int rc = is_unrecorded != was_unrecorded ? recording_note_loss(f) : 0;
    const bool may_be_first = before == NULL || before->init != s->init || was_unrecorded ||
                              lifecycle_segment_is_pending(before);
    const bool is_stored = !is_unrecorded && !lifecycle_segment_is_pending(s);
    if (rc == 0 && f->channel->journal.is_open && may_be_first && is_stored) {
        rc = mark_init(f, of->id, s->init, false);
    }
    return rc == 0 && of->id == 0 ? note_source(f, of) : rc;
}

int recording_note_loss(struct lifecycle_fold *f)
{
    struct recording r;
    f->outcome->discards = true;
    return load_marked(f, &r);
}

int recording_discard_gaps(struct lifecycle_fold *f)
{
    struct recording r;
    int rc = recording_load(f->txn, f->name, f->channel->broadcast.id, &r);
    f->outcome->discards |= r.has_gaps;
    return rc;
}

int recording_is_all_gaps(const struct recording *of)
{
    struct recording r = *of;
    struct recording_span whole;
    if (!r.has_gaps) {
        return 0;
    }
    int rc = recording_whole(&r, &whole);
    if (rc != 0) {
        return rc == WEIR_ENOTFOUND ? 1 : rc;
    }
    r.n_cuts = 0;
    return recording_kept(&r, whole).msn == 0;
}
