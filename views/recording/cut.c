/* Cuts. A cut invalidates the effects of its range: pictures and clips. Segments are too many to
 * change in one record, so each is compared with the stored ranges when it is read. */
#include <sys/param.h>

#include "base/fault.h"
#include "views/captions/priv.h"
#include "views/origin/priv.h"
#include "views/recording/priv.h"
#include "views/stage/recorded.h"
#include "views/upload/priv.h"

#define IN_FLIGHT_US  1000000 /* from the encoder to the log */
#define BACKLOG_MS    30000   /* the most that a new worker replays */
#define UNRECORDED_MS 600000  /* the most that a journal is taken to be ahead of the log */

bool recording_cuts_segment(const struct recording *r, uint32_t rendition,
                            const struct lifecycle_segment *s)
{
    const struct recording_span at = recording_row_of(s).span;
    bool is_cut = false;
    for (unsigned i = 0; i < r->n_cuts && !is_cut; i++) {
        const struct recording_span *cut = &r->cuts[i];
        is_cut = rendition == 0 ? at.from.msn >= cut->from.msn && at.from.msn < cut->to.msn
                                : at.from.us + RECORDING_SAME_US < cut->to.us &&
                                      at.to.us - RECORDING_SAME_US > cut->from.us;
    }
    return is_cut;
}

int recording_apply(const struct recording *r, uint32_t rendition, struct lifecycle_segment *s)
{
    s->removed = recording_cuts_segment(r, rendition, s);
    for (unsigned i = 0; recording_has_moved(r, rendition) && i < s->n_extents; i++) {
        s->extents[i].n_nodes = 0;
    }
    int kept = r->deleted && !s->removed ? recording_in_clip(r, s->start_us) : !s->removed;
    s->removed = kept != 1;
    return kept < 0 ? kept : 0;
}

int recording_apply_live(struct fold_txn *txn, struct lifecycle_channel *c)
{
    struct recording r;
    int rc = recording_load(txn, c->name, c->broadcast.id, &r);
    if (rc != 0 || r.n_cuts + r.n_ahead == 0) {
        return rc;
    }
    c->has_cuts_ahead = r.n_ahead > 0;
    c->cut_us = r.n_cuts > 0 ? r.cuts[r.n_cuts - 1].to.us : 0;
    c->broadcast = r.broadcast;
    c->version++;
    for (unsigned i = 0; i < c->n_renditions; i++) {
        for (unsigned k = 0; rc == 0 && k < c->renditions[i]->n_segments; k++) {
            struct lifecycle_segment *s = c->renditions[i]->segments[k];
            rc = s->earlier_broadcast == 0 ? recording_apply(&r, c->renditions[i]->id, s) : 0;
        }
    }
    return rc;
}

static int invalidate(struct recording *r, const struct recording_span *cut, int64_t last_msn)
{
    int rc = recording_drop_pictures(r, cut->from.msn, last_msn);
    rc = rc == 0 ? recording_cut_clips(r, cut) : rc;
    rc = rc == 0 ? captions_on_cut(r, cut) : rc;
    if (r->deleted) {
        return rc;
    }
    rc = rc == 0 ? recording_last_picture(r, INT64_MAX, &r->broadcast.thumbnail) : rc;
    return rc == 0 ? lifecycle_put_broadcast(r->txn, r->channel, &r->broadcast) : rc;
}

static void extend(struct recording_span *cut, struct recording_point to)
{
    int64_t us = to.us > cut->to.us ? to.us : cut->to.us;
    cut->to = to.msn >= cut->to.msn ? to : cut->to;
    cut->to.us = us;
}

/* --- The record --- */

/* Extends a cut over the segment at `last`, and up to the next key frame. */
static int round_end(struct recording *r, enum recording_axis axis, int64_t last,
                     struct recording_span *ret)
{
    struct recording_row row;
    int rc = recording_seek(r, axis, last, &row);
    for (unsigned i = 0; rc == 0 && i <= RECORDING_DEPENDENT_MAX && (i == 0 || !row.independent);
         i++) {
        extend(ret, row.span.to);
        rc = recording_row_from(r, 0, ret->to.msn, &row);
    }
    /* At the end of a session, other renditions may be longer than the source. */
    if (rc == 0) {
        extend(ret, row.span.from);
    } else if (r->deleted || r->broadcast.ended_ms != 0) {
        ret->to.us += BACKLOG_MS * 1000;
    }
    return rc == WEIR_ENOTFOUND ? 0 : rc;
}

/* Whole segments, up to the next key frame. */
static int round_out(struct recording *r, const Weir__BroadcastCut *m, struct recording_span *ret)
{
    struct recording_row row;
    int rc = recording_seek(r, RECORDING_POSITION, m->from_ms * 1000 + 999, &row);
    if (rc != 0 || row.span.to.position_us <= m->from_ms * 1000) {
        return rc != 0 && rc != WEIR_ENOTFOUND ? rc : VERDICT_ORDER;
    }
    *ret = row.span;
    return round_end(r, RECORDING_POSITION, m->to_ms != 0 ? m->to_ms * 1000 - 1 : INT64_MAX, ret);
}

/* Adds the cut in memory. It grows by those that it touches. */
static int merge(struct recording *r, struct recording_span *cut)
{
    struct recording_span *all = fold_alloc(r->txn, (r->n_cuts + 1) * sizeof(*all));
    unsigned i = 0, n = 0;
    int64_t bytes = 0;
    int rc = 0;
    if (all == NULL) {
        return WEIR_ENOMEM;
    }
    while (i < r->n_cuts && r->cuts[i].to.msn < cut->from.msn) {
        all[n++] = r->cuts[i++];
    }
    for (; rc == 0 && i < r->n_cuts && r->cuts[i].from.msn <= cut->to.msn; i++) {
        cut->from = r->cuts[i].from.msn < cut->from.msn ? r->cuts[i].from : cut->from;
        extend(cut, r->cuts[i].to);
        rc = recording_span_bytes(r, &r->cuts[i], &bytes);
        r->cut_bytes -= bytes;
    }
    all[n++] = *cut;
    while (i < r->n_cuts) {
        all[n++] = r->cuts[i++];
    }
    r->cuts = all;
    r->n_cuts = n;
    rc = rc == 0 ? recording_span_bytes(r, cut, &bytes) : rc;
    r->cut_bytes += bytes;
    return rc == 0 && n > RECORDING_CUTS_MAX ? VERDICT_LIMIT : rc;
}

static int64_t in_flight_us(const struct lifecycle_fold *f, int64_t last_part_ms)
{
    const int64_t most_ms = f->channel->journal.is_open ? UNRECORDED_MS : BACKLOG_MS;
    int64_t late_ms = MAX(f->record->append_ms - last_part_ms, 0);
    return IN_FLIGHT_US + (1000 * MIN(late_ms, most_ms));
}

/* A cut up to now includes the video on its way. Right after a division, there is no other. */
static int round_out_to_now(const struct lifecycle_fold *f, struct recording *r,
                            const Weir__BroadcastCut *m, struct recording_span *ret)
{
    const struct lifecycle_rendition *source = lifecycle_rendition_by_id(f->channel, 0);
    const struct lifecycle_segment *newest = source != NULL ? lifecycle_newest(source) : NULL;
    if (m->from_ms == 0 && newest != NULL && newest->earlier_broadcast != 0) {
        const struct recording_point end = recording_row_of(newest).span.to;
        ret->from = ret->to = (struct recording_point){.msn = end.msn, .us = end.us};
        ret->to.us += in_flight_us(f, recording_row_of(newest).append_ms);
        return 0;
    }
    int rc = round_out(r, m, ret);
    if (rc == 0) {
        ret->to.us += in_flight_us(f, r->bounds[1].append_ms);
    }
    return rc;
}

static bool is_running(const struct lifecycle_fold *f, const struct recording *r)
{
    return f->channel != NULL && f->channel->broadcast.id == r->id;
}

static int apply_cut(struct lifecycle_fold *f, struct recording *r, struct recording_span cut,
                     bool to_now)
{
    /* A picture may precede its segment. */
    bool to_end = to_now || cut.to.msn == r->bounds[1].span.to.msn;
    int rc = merge(r, &cut);
    const int64_t last_msn = to_end ? INT64_MAX : cut.to.msn - 1;
    rc = rc == 0 ? invalidate(r, &cut, last_msn) : rc;
    rc = rc == 0 ? recording_drop_export(r, f->record->offset) : rc;
    rc = rc == 0 ? recording_removed(f, r) : rc;
    return rc == 0 && is_running(f, r) ? recording_apply_live(f->txn, f->channel) : rc;
}

/* The range within the published video. */
static struct recording_cut_ahead published_range(const Weir__BroadcastCut *m,
                                                  const Weir__PublishedEnd *end)
{
    struct recording_cut_ahead cut = {.from_us = (m->from_ms * 1000) + 999,
                                      .to_us = end->position_us + end->duration_us,
                                      .until_us = end->start_us + end->duration_us,
                                      .to_now = m->to_ms == 0};
    if (cut.to_now) {
        cut.until_us += IN_FLIGHT_US + (1000 * MIN((int64_t)end->idle_ms, BACKLOG_MS));
    } else {
        cut.to_us = MIN(cut.to_us, m->to_ms * 1000);
    }
    return cut;
}

/* Cuts what the log has of the range, and keeps the rest for the segments to come. */
static int cut_published(struct lifecycle_fold *f, struct recording *r, const Weir__BroadcastCut *m,
                         struct recording_cut_ahead ahead)
{
    const int64_t recorded_us = lifecycle_live_size(f->channel).us;
    if (ahead.from_us >= MAX(ahead.to_us, recorded_us)) {
        return VERDICT_ORDER;
    }
    const bool reaches_ahead = ahead.to_us > recorded_us;
    if (reaches_ahead && r->n_cuts + r->n_ahead >= RECORDING_CUTS_MAX) {
        return VERDICT_LIMIT;
    }
    if (ahead.from_us < recorded_us) {
        struct recording_span cut = {0};
        int rc = round_out(r, m, &cut);
        if (rc != 0) {
            return rc;
        }
        if (ahead.to_now) {
            cut.to.us = MAX(cut.to.us, ahead.until_us);
        }
        rc = apply_cut(f, r, cut, ahead.to_now);
        if (rc == 0 && !m->is_loss) {
            rc = appearances_on_cut(r, &cut);
        }
        if (rc != 0) {
            return rc;
        }
    }
    return reaches_ahead ? recording_add_cut_ahead(f, r, ahead) : VERDICT_OK;
}

int recording_fold_cut(struct lifecycle_fold *f, const Weir__BroadcastCut *m)
{
    struct recording r;
    struct recording_span cut = {0};
    if (m->from_ms < 0 || m->from_ms > RECORDING_MS_MAX || m->to_ms > RECORDING_MS_MAX ||
        (m->to_ms != 0 && m->to_ms <= m->from_ms)) {
        return VERDICT_MALFORMED;
    }
    int rc = recording_of_record(f, m->broadcast_id, &r);
    if (rc != 0) {
        return rc;
    }
    if (r.deleted || recording_in_trash(&r)) {
        return VERDICT_NOT_FOUND;
    }
    const Weir__PublishedEnd *end = lifecycle_published_if_valid(f, m->published);
    if (end != NULL && is_running(f, &r)) { /* so it has no copies */
        return fault_on("removal_ignored_here") ? 0
                                                : cut_published(f, &r, m, published_range(m, end));
    }
    bool to_now = is_running(f, &r) && m->to_ms == 0;
    rc = to_now ? round_out_to_now(f, &r, m, &cut) : round_out(&r, m, &cut);
    if (rc != 0 || fault_on("removal_ignored_here")) {
        return rc;
    }
    rc = apply_cut(f, &r, cut, to_now);
    if (rc != 0 || m->is_loss) {
        return rc;
    }
    rc = appearances_on_cut(&r, &cut);
    if (rc != 0) {
        return rc;
    }
    rc = upload_on_cut(f, r.id);
    return rc == 0 ? copies_on_cut(f, r.id, &cut) : rc;
}

/* --- Copies --- */

static bool touches_a_cut(const struct recording *r, const struct recording_span *span)
{
    for (unsigned i = 0; i < r->n_cuts && r->cuts[i].from.msn <= span->to.msn; i++) {
        if (r->cuts[i].to.msn >= span->from.msn) {
            return true;
        }
    }
    return false;
}

static int64_t kept_before_us(const struct recording *r, unsigned cut)
{
    return r->cuts[cut].from.position_us - r->cuts[cut - 1].to.position_us;
}

/* The cut of a copy can't be refused. At the limit, the two closest cuts become one. Only a short
 * loop has so many, and its other rounds repeat the video between them. */
static int make_room(struct lifecycle_fold *f, struct recording *r,
                     const struct recording_span *cut)
{
    if (r->n_cuts < RECORDING_CUTS_MAX || touches_a_cut(r, cut)) {
        return 0;
    }
    unsigned closest = 1;
    for (unsigned i = 2; i < r->n_cuts; i++) {
        if (kept_before_us(r, i) <= kept_before_us(r, closest)) {
            closest = i;
        }
    }
    const struct recording_span both = {r->cuts[closest - 1].from, r->cuts[closest].to};
    return apply_cut(f, r, both, false);
}

int recording_force_cut(struct lifecycle_fold *f, struct recording *r, struct recording_span cut)
{
    int rc = make_room(f, r, &cut);
    if (rc == 0) {
        rc = apply_cut(f, r, cut, false);
    }
    return rc > 0 ? WEIR_ECORRUPT : rc; /* it had more cuts than the limit */
}

int recording_cut_copy(struct lifecycle_fold *f, uint64_t id, int64_t from_us, int64_t to_us)
{
    struct recording r;
    struct recording_row first;
    int rc = recording_load(f->txn, f->name, id, &r);
    if (rc == 0) {
        rc = recording_seek(&r, RECORDING_US, from_us + ORIGIN_SLACK_US, &first);
    }
    if (rc != 0) {
        return rc == WEIR_ENOTFOUND ? 0 : rc;
    }
    struct recording_span cut = first.span;
    rc = round_end(&r, RECORDING_US, to_us - ORIGIN_SLACK_US, &cut);
    if (rc != 0 || recording_is_all_cut(&r, cut)) {
        return rc;
    }
    return recording_force_cut(f, &r, cut);
}

/* --- While the broadcast goes on --- */

static bool needs_earlier(const struct lifecycle_rendition *source)
{
    for (unsigned back = 0; back <= RECORDING_DEPENDENT_MAX && back < source->n_segments; back++) {
        if (source->segments[source->n_segments - 1 - back]->parts[0].independent) {
            return back > 0;
        }
    }
    return false;
}

int recording_on_part(struct lifecycle_fold *f, const struct lifecycle_rendition *of,
                      int64_t added_bytes)
{
    struct lifecycle_channel *c = f->channel;
    struct lifecycle_segment *s = lifecycle_newest(of);
    struct recording r;
    if (c->cut_us == 0 || s->start_us > c->cut_us + RECORDING_SAME_US) {
        return 0;
    }
    int rc = recording_load(f->txn, c->name, c->broadcast.id, &r);
    if (rc != 0) {
        return rc;
    }
    struct recording_span *cut = &r.cuts[r.n_cuts - 1], at = recording_row_of(s).span;
    const bool is_next = at.from.msn <= cut->to.msn ||
                         (c->floor_msn != 0 && at.from.position_us <= cut->to.position_us);
    if (of->id == 0 && is_next &&
        (s->removed || s->start_us + RECORDING_SAME_US < cut->to.us || needs_earlier(of))) {
        extend(cut, at.to);
        rc = invalidate(&r, &at, at.from.msn);
    }
    rc = rc == 0 ? recording_apply(&r, of->id, s) : rc;
    if (rc != 0 || !s->removed) {
        return rc;
    }
    r.cut_bytes += added_bytes;
    f->outcome->discards = true;
    rc = recording_save(&r);
    return rc == 0 ? recording_apply_live(f->txn, c) : rc;
}

int recording_on_claim(struct lifecycle_fold *f)
{
    struct lifecycle_channel *c = f->channel;
    struct recording r;
    if (c->cut_us <= c->end_us) {
        return 0;
    }
    int rc = recording_load(f->txn, c->name, c->broadcast.id, &r);
    if (rc == 0) {
        r.cuts[r.n_cuts - 1].to.us = c->end_us;
        rc = recording_save(&r);
    }
    return rc == 0 ? recording_apply_live(f->txn, c) : rc;
}

int recording_cuts_msn(struct lifecycle_fold *f, int64_t msn)
{
    const struct lifecycle_channel *c = f->channel;
    const struct lifecycle_rendition *source = lifecycle_rendition_by_id(c, 0);
    struct recording r;
    if (c->has_cuts_ahead && (source == NULL || (uint64_t)msn >= source->next_msn)) {
        return 1; /* the log can't tell yet */
    }
    if (c->cut_us == 0 || source == NULL) {
        return 0;
    }
    int rc = recording_load(f->txn, c->name, c->broadcast.id, &r);
    for (unsigned i = 0; rc == 0 && i < r.n_cuts; i++) {
        rc = msn >= r.cuts[i].from.msn &&
             (msn < r.cuts[i].to.msn || r.cuts[i].to.us > source->end_us);
    }
    return rc;
}
