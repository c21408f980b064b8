/* The segment that ends a rendition's pause takes the discontinuities of the source's segment with
 * its number. A journal's renditions reach the log in any order, and the result must be the one
 * that was published. So whichever of the two segments comes second makes them equal. */
#include "views/recording/priv.h"

struct breaks {
    bool is_found, discontinuity, joins, ends_pause;
    uint32_t discontinuities;
};

/* The last one of the ring up to that number, or NULL. */
static struct lifecycle_segment *ring_up_to(const struct lifecycle_rendition *r, uint64_t msn)
{
    unsigned n = r != NULL ? r->n_segments : 0;
    while (n > 0 && r->segments[n - 1]->msn > msn) {
        n--;
    }
    return n > 0 ? r->segments[n - 1] : NULL;
}

static int read_breaks(const struct lifecycle_fold *f, const struct lifecycle_rendition *r,
                       uint64_t msn, struct breaks *ret)
{
    const struct lifecycle_segment *s = ring_up_to(r, msn);
    struct lifecycle_segment *stored = NULL;
    if (s == NULL && r->n_segments == LIFECYCLE_RING_SEGMENTS && f->channel->journal.is_open) {
        const struct recording of = {
            .txn = f->txn, .channel = f->name, .id = f->channel->broadcast.id};
        int rc = recording_read_segment(&of, r->id, (int64_t)msn, &stored);
        if (rc != 0 && rc != WEIR_ENOTFOUND) {
            return rc;
        }
        s = stored;
    }
    *ret = (struct breaks){0};
    if (s != NULL && s->msn == msn) {
        *ret = (struct breaks){true, s->discontinuity, s->joins, s->ends_pause, s->discontinuities};
    }
    lifecycle_segment_free(stored);
    return 0;
}

static int end_pause(struct lifecycle_fold *f, struct lifecycle_rendition *r)
{
    const struct lifecycle_channel *c = f->channel;
    const struct lifecycle_rendition *source = lifecycle_rendition_by_id(c, 0);
    struct lifecycle_segment *first = lifecycle_newest(r);
    const struct lifecycle_segment *before = ring_up_to(source, first->msn);
    struct breaks same = {0};
    int rc = source != NULL ? read_breaks(f, source, first->msn, &same) : 0;
    if (rc != 0) {
        return rc;
    }
    if (same.is_found) {
        first->discontinuity = same.discontinuity;
        first->joins = same.joins;
        first->discontinuities = same.discontinuities;
    } else if (source != NULL && before != NULL && before->msn >= c->floor_msn) {
        const bool has_begun = source->session_epoch == c->session_epoch;
        first->discontinuity =
            !has_begun || (source->start_discontinuity && source->start_msn == first->msn);
        first->joins = first->discontinuity && (has_begun ? source->start_joins : r->session_joins);
        first->discontinuities = before->discontinuities + lifecycle_segment_breaks(first);
    }
    first->ends_pause = c->journal.is_open;
    r->is_paused = false;
    return lifecycle_put_rendition(f->txn, c, r);
}

/* --- The source comes second --- */

struct correction {
    const struct lifecycle_channel *channel;
    const struct lifecycle_rendition *rendition;
    const struct lifecycle_segment *source;
    uint32_t guessed; /* discontinuities */
};

/* 1: the next pause has ended here. */
static int correct_segment(void *data, const struct stored_key *kv)
{
    const struct correction *c = data;
    struct lifecycle_segment *s = NULL;
    int rc = lifecycle_stored_segment(kv, &s);
    if (rc != 0) {
        return rc;
    }
    if (s->msn == c->source->msn) {
        s->discontinuity = c->source->discontinuity;
        s->joins = c->source->joins;
    } else if (s->ends_pause) {
        lifecycle_segment_free(s);
        return 1;
    }
    s->discontinuities = s->discontinuities - c->guessed + c->source->discontinuities;
    struct lifecycle_segment *live = ring_up_to(c->rendition, s->msn);
    if (live != NULL) {
        live->discontinuity = s->discontinuity;
        live->joins = s->joins;
        live->discontinuities = s->discontinuities;
    }
    rc = lifecycle_put_segment(kv->txn, c->channel, c->rendition->id, s);
    lifecycle_segment_free(s);
    return rc;
}

static int correct_rendition(struct lifecycle_fold *f, const struct lifecycle_rendition *r,
                             const struct lifecycle_segment *source)
{
    struct breaks own;
    int rc = read_breaks(f, r, source->msn, &own);
    if (rc != 0 || !own.ends_pause ||
        (own.discontinuity == source->discontinuity && own.joins == source->joins &&
         own.discontinuities == source->discontinuities)) {
        return rc;
    }
    struct correction c = {f->channel, r, source, own.discontinuities};
    const struct table_key *from =
        KEY(broadcast_segments, f->name, f->channel->broadcast.id, r->id, source->msn);
    const struct view_range later = {.prefix = KEY_PREFIX(from, 3), .from = from};
    rc = view_scan_range(f->txn, later, correct_segment, &c);
    return rc < 0 ? rc : 0;
}

int lifecycle_pause_on_segment(struct lifecycle_fold *f, struct lifecycle_rendition *r)
{
    const struct lifecycle_channel *c = f->channel;
    if (r->is_paused) {
        return end_pause(f, r);
    }
    if (r->id != 0 || !c->journal.is_open) {
        return 0;
    }
    int rc = 0;
    for (unsigned i = 1; rc == 0 && i < c->n_renditions; i++) {
        if (c->renditions[i]->has_paused) {
            rc = correct_rendition(f, c->renditions[i], lifecycle_newest(r));
        }
    }
    return rc;
}
