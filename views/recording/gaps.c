/* The gaps of a recording. Each segment says whether it is recorded. This list repeats that for the
 * source, so that exports, clips and reruns need not read all segments. */
#include <string.h>

#include "views/recording/priv.h"

#define GAP_BYTES (RECORDING_SPAN_BYTES + 1)

const char *recording_gap_name(enum lifecycle_gap_reason reason)
{
    static const char *const names[LIFECYCLE_GAP_REASONS] = {[GAP_NONE] = "",
                                                             [GAP_NO_SPACE] = "no_space",
                                                             [GAP_NO_MEMORY] = "no_memory",
                                                             [GAP_LOST] = "lost"};
    return names[reason];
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
        r->gaps[i].reason = (enum lifecycle_gap_reason)cursor_u8(&c);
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
        bytes_put_u8(&b, (uint8_t)r->gaps[i].reason);
    }
    return view_put_bytes(r->txn, KEY(recording_gaps, r->channel, r->id), &b);
}

static int64_t recorded_before_us(const struct recording *r, unsigned gap)
{
    return r->gaps[gap].span.from.position_us - r->gaps[gap - 1].span.to.position_us;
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
    r->gaps[closest - 1].span.to = r->gaps[closest].span.to;
    r->n_gaps--;
    memmove(&r->gaps[closest], &r->gaps[closest + 1], (r->n_gaps - closest) * sizeof(*r->gaps));
}

/* Loads the running broadcast, and marks it for the nodes that must look for leftover files. */
static int load_marked(struct lifecycle_fold *f, struct recording *r)
{
    int rc = recording_load(f->txn, f->name, f->channel->broadcast.id, r);
    if (rc != 0 || r->has_gaps) {
        return rc;
    }
    r->has_gaps = true;
    rc = recording_save(r);
    return rc == 0 ? recording_load_gaps(r) : rc;
}

static bool continues(const struct recording_gap *last, const struct recording_gap *gap)
{
    return gap->span.from.msn < last->span.to.msn ||
           (gap->span.from.msn == last->span.to.msn && gap->reason == last->reason);
}

static int add_gap(struct lifecycle_fold *f, struct recording_gap gap)
{
    struct recording r;
    int rc = load_marked(f, &r);
    if (rc != 0) {
        return rc;
    }
    if (r.n_gaps > 0 && continues(&r.gaps[r.n_gaps - 1], &gap)) {
        r.gaps[r.n_gaps - 1].span.to = gap.span.to;
        return save_gaps(&r);
    }
    f->outcome->gap = gap.reason;
    r.gaps[r.n_gaps++] = gap;
    if (r.n_gaps > RECORDING_GAPS_MAX) {
        join_closest(&r);
    }
    return save_gaps(&r);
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

static int note_source(struct lifecycle_fold *f, const struct lifecycle_rendition *source)
{
    const struct lifecycle_segment *s = segment_back(source, 0), *before = segment_back(source, 1);
    const struct recording_span span = recording_row_of(s).span;
    if (before != NULL && s->msn == f->channel->floor_msn && s->n_parts == 1) {
        const struct recording_span skipped = {recording_row_of(before).span.to, span.from};
        int rc = add_gap(f, (struct recording_gap){skipped, GAP_LOST});
        if (rc != 0) {
            return rc;
        }
    }
    const enum lifecycle_gap_reason reason = reason_of_newest(source);
    return reason != GAP_NONE ? add_gap(f, (struct recording_gap){span, reason}) : 0;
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

int recording_note_gaps(struct lifecycle_fold *f, const struct lifecycle_rendition *of)
{
    const struct lifecycle_segment *s = lifecycle_newest(of), *before = segment_back(of, 1);
    const bool was_unrecorded = before != NULL && before->unrecorded != GAP_NONE;
    const bool is_unrecorded = s->unrecorded != GAP_NONE;
    /* Nodes then list the whole folder, so only the ends of a gap ask for that. */
    int rc = is_unrecorded != was_unrecorded ? recording_note_loss(f) : 0;
    const bool may_be_first = before == NULL || before->init != s->init || was_unrecorded;
    if (rc == 0 && f->channel->journal.is_open && may_be_first && !is_unrecorded) {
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

int recording_is_all_gaps(struct lifecycle_fold *f)
{
    struct recording r;
    struct recording_span whole;
    int rc = recording_load(f->txn, f->name, f->channel->broadcast.id, &r);
    if (rc != 0 || !r.has_gaps) {
        return rc;
    }
    rc = recording_whole(&r, &whole);
    if (rc != 0) {
        return rc == WEIR_ENOTFOUND ? 1 : rc;
    }
    r.n_cuts = 0;
    return recording_kept(&r, whole).msn == 0;
}
