/* Traces each part of a running rerun to its origins. Cues say what is about to play, and committed
 * parts turn them into ranges. So ranges end with the video, and follow divisions. */
#include <stdlib.h>
#include <sys/param.h>

#include "views/origin/priv.h"

#define TIME_US_MAX (INT64_C(1) << 53)
#define FRAME_US    (ORIGIN_SLACK_US * INT64_C(2)) /* of a still, in its origin */

/* --- Ranges --- */

static int64_t origin_end_us(const Weir__CopyRange *range)
{
    return range->origin_us + (range->is_still ? FRAME_US : range->to_us - range->from_us);
}

bool copy_range_select(const Weir__CopyRange *range, int64_t from_us, int64_t to_us,
                       Weir__CopyRange *ret_part)
{
    from_us = MAX(from_us, range->origin_us);
    to_us = MIN(to_us, origin_end_us(range));
    if (to_us - from_us <= ORIGIN_SLACK_US) {
        return false;
    }
    *ret_part = *range;
    ret_part->origin_us = from_us;
    if (!range->is_still) {
        ret_part->from_us += from_us - range->origin_us;
        ret_part->to_us = ret_part->from_us + (to_us - from_us);
    }
    return true;
}

static int64_t origin_us_at(const Weir__CopyRange *range, int64_t us)
{
    return range->origin_us + (range->is_still ? 0 : us - range->from_us);
}

static int take_range(void *ret_range, const struct stored_key *kv)
{
    int rc = stored_message(kv, ret_range);
    return rc == 0 ? 1 : rc;
}

/* Extends the range before it, if it continues that one. */
static int add_range(struct lifecycle_fold *f, const Weir__CopyOrigin *origin,
                     Weir__CopyRange range)
{
    const uint64_t copy = f->channel->broadcast.id, id = origin->broadcast_id;
    const struct table_key *key =
        KEY(copy_ranges, f->name, copy, id, range.is_still, range.from_us);
    const struct view_range earlier = {KEY_PREFIX(key, 4), key, .reverse = true};
    Weir__CopyRange *last = NULL;
    int rc = view_scan_range(f->txn, earlier, take_range, (void *)&last);
    if (rc < 0) {
        return rc;
    }
    if (last != NULL && llabs(range.from_us - last->to_us) <= ORIGIN_SLACK_US &&
        origin_us_at(last, range.from_us) == range.origin_us) {
        last->to_us = range.to_us;
        range = *last;
    }
    rc = view_put(f->txn, KEY(copy_ranges, f->name, copy, id, range.is_still, range.from_us),
                  &range.base);
    return rc == 0 ? origins_add(f, copy, *origin) : rc;
}

/* --- Reruns of reruns --- */

struct inheritance {
    struct lifecycle_fold *f;
    const Weir__CopyRange *played;  /* from the recorded rerun */
    const Weir__CopyOrigin *origin; /* of that rerun */
};

/* Newest first. */
static int inherit_range(void *data, const struct stored_key *kv)
{
    const struct inheritance *h = data;
    Weir__CopyRange *older = NULL, part;
    int rc = stored_message(kv, (void *)&older);
    if (rc != 0) {
        return rc;
    }
    if (!copy_range_select(h->played, older->from_us, older->to_us, &part)) {
        return older->to_us <= h->played->origin_us;
    }
    part.origin_us = origin_us_at(older, part.origin_us);
    part.is_still = part.is_still || older->is_still;
    return add_range(h->f, h->origin, part);
}

static int inherit(struct inheritance h, uint64_t rerun)
{
    int rc = 0;
    for (unsigned is_still = 0; rc >= 0 && is_still <= 1; is_still++) {
        const struct table_key *end = KEY(copy_ranges, h.f->name, rerun, h.origin->broadcast_id,
                                          is_still, origin_end_us(h.played));
        const struct view_range before = {KEY_PREFIX(end, 4), end, .reverse = true};
        rc = view_scan_range(h.f->txn, before, inherit_range, &h);
    }
    return MIN(rc, 0);
}

/* --- Parts --- */

static bool shows_cut(const struct recording *r, const Weir__CopyRange *range)
{
    Weir__CopyRange part;
    for (unsigned i = 0; i < r->n_cuts; i++) {
        if (copy_range_select(range, r->cuts[i].from.us, r->cuts[i].to.us, &part)) {
            return true;
        }
    }
    return false;
}

static Weir__CopyOrigin origin_of(const struct recording *r, const Weir__OriginPoint *point)
{
    Weir__CopyOrigin origin = WEIR__COPY_ORIGIN__INIT;
    origin.broadcast_id = r->id;
    origin.started_ms = r->broadcast.started_ms;
    origin.audience = point->audience;
    origin.in_trash = recording_in_trash(r);
    return origin;
}

static int trace_range(struct lifecycle_fold *f, const Weir__OriginPoint *point,
                       const Weir__CopyRange *range)
{
    struct recording r;
    Weir__CopyOrigins *older = NULL;
    if (range->to_us - range->from_us <= ORIGIN_SLACK_US) {
        return 0;
    }
    int rc = recording_load(f->txn, f->name, point->broadcast_id, &r);
    if (rc == 0 || rc == WEIR_ENOTFOUND) {
        rc = origins_read(f->txn, f->name, r.id, &older);
    }
    if (rc != 0) {
        return rc;
    }
    if (r.deleted || older->pending_cuts > 0 || shows_cut(&r, range)) { /* it was in flight */
        return recording_cut_copy(f, f->channel->broadcast.id, range->from_us, range->to_us);
    }
    if (r.broadcast.ended_ms == 0) {
        return 0; /* no rerun plays it, and a copy must not become its own origin */
    }
    const Weir__CopyOrigin origin = origin_of(&r, point);
    rc = add_range(f, &origin, *range);
    for (size_t i = 0; rc == 0 && i < older->n_all; i++) {
        rc = inherit((struct inheritance){f, range, older->all[i]}, r.id);
    }
    return rc;
}

/* What is left of a part. */
struct tracing {
    struct lifecycle_fold *f;
    int64_t from_us, to_us;
};

/* Newest first, because a cue ends the earlier ones. */
static int trace_cue(void *data, const struct stored_key *kv)
{
    struct tracing *t = data;
    Weir__RerunCue *cue = NULL;
    int rc = stored_message(kv, (void *)&cue);
    if (rc != 0 || cue->plays == NULL) {
        return rc != 0 ? rc : WEIR_ECORRUPT;
    }
    if (t->to_us <= t->from_us) {
        return view_delete(t->f->txn, KEY(rerun_cues, t->f->name, cue->number));
    }
    Weir__CopyRange range = WEIR__COPY_RANGE__INIT;
    range.from_us = MAX(t->from_us, cue->from_us);
    range.to_us = MIN(t->to_us, cue->from_us + cue->duration_us);
    range.origin_us = cue->plays->us + (range.from_us - cue->from_us);
    rc = trace_range(t->f, cue->plays, &range);
    if (rc == 0 && cue->still != NULL) {
        range.to_us = t->to_us;
        range.origin_us = cue->still->us;
        range.is_still = true;
        rc = trace_range(t->f, cue->still, &range);
    }
    t->to_us = MIN(t->to_us, cue->from_us);
    return rc;
}

static bool is_traced(const struct lifecycle_fold *f)
{
    return lifecycle_is_rerun(&f->channel->broadcast) && fold_rules(f->txn) >= ORIGIN_RULES;
}

int origins_on_part(struct lifecycle_fold *f, const Weir__PartCommitted *m)
{
    if (m->rendition != 0 || !is_traced(f)) {
        return 0;
    }
    struct tracing t = {f, m->start_us, m->start_us + m->duration_us};
    const struct view_range cues = {KEY(rerun_cues, f->name), .reverse = true};
    return view_scan_range(f->txn, cues, trace_cue, &t);
}

/* --- Cues --- */

static bool is_time(int64_t us)
{
    return us >= 0 && us < TIME_US_MAX;
}

static bool cue_valid(const Weir__RerunCue *m)
{
    return is_time(m->from_us) && is_time(m->duration_us) && m->plays != NULL &&
           is_time(m->plays->us) && (m->still == NULL || is_time(m->still->us));
}

static int add_point(struct lifecycle_fold *f, const Weir__OriginPoint *point)
{
    const uint64_t copy = f->channel->broadcast.id;
    struct recording r;
    Weir__CopyOrigins *older = NULL;
    int rc = recording_load(f->txn, f->name, point->broadcast_id, &r);
    if (rc != 0 || r.deleted || r.broadcast.ended_ms == 0) {
        return rc == WEIR_ENOTFOUND ? 0 : rc;
    }
    rc = origins_read(f->txn, f->name, r.id, &older);
    for (size_t i = 0; rc == 0 && i < older->n_all; i++) {
        rc = origins_add(f, copy, *older->all[i]);
    }
    return rc == 0 ? origins_add(f, copy, origin_of(&r, point)) : rc;
}

static int add_cued(void *data, const struct stored_key *kv)
{
    struct lifecycle_fold *f = data;
    const struct lifecycle_rendition *source = lifecycle_rendition_by_id(f->channel, 0);
    const int64_t traced_us = source != NULL ? source->end_us : 0;
    Weir__RerunCue *cue = NULL;
    int rc = stored_message(kv, (void *)&cue);
    if (rc != 0 || cue->plays == NULL) {
        return rc != 0 ? rc : WEIR_ECORRUPT;
    }
    if (cue->from_us + cue->duration_us <= traced_us + ORIGIN_SLACK_US) {
        return 0;
    }
    rc = add_point(f, cue->plays);
    return rc == 0 && cue->still != NULL ? add_point(f, cue->still) : rc;
}

int origins_add_cued(struct lifecycle_fold *f)
{
    if (!f->channel->journal.is_open || !is_traced(f)) {
        return 0;
    }
    return view_scan(f->txn, KEY(rerun_cues, f->name), add_cued, f);
}

int origins_fold_cue(struct lifecycle_fold *f, const Weir__RerunCue *m)
{
    if (!cue_valid(m)) {
        return VERDICT_MALFORMED;
    }
    if (m->session_epoch != f->channel->session_epoch || !is_traced(f)) {
        return VERDICT_FENCED;
    }
    int rc = view_put(f->txn, KEY(rerun_cues, f->name, m->number), &m->base);
    return rc == 0 ? origins_add_cued(f) : rc;
}

int origins_on_session(struct lifecycle_fold *f, const Weir__RerunCue *first)
{
    if (fold_rules(f->txn) < ORIGIN_RULES) {
        return 0;
    }
    int rc = view_delete_all(f->txn, KEY(rerun_cues, f->name));
    if (rc != 0 || first == NULL) {
        return rc;
    }
    Weir__RerunCue cue = *first;
    cue.session_epoch = f->channel->session_epoch;
    cue.number = 0;
    cue.from_us = lifecycle_session_start_ms(f->channel) * 1000;
    rc = origins_fold_cue(f, &cue);
    return MIN(rc, 0); /* the claim is already accepted */
}
