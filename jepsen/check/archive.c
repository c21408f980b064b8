/* Final reads of all broadcasts, from every edge.
 *
 *   :broadcasts {:edge "n1", :channel 1} -> and :broadcasts [["63f5.." duration-ms] ..]
 *   :vod {:edge "n1", :channel 1, :broadcast "63f5..", :rendition "source"} -> and :hash of the
 *     playlist, :segments [[msn size crc [session ..] place :discontinuity?] ..] (crc nil: unreadable),
 *     :stand-ins, how many of the source's segments are listed where a lower rendition has none, or
 *     :missing true; or :malformed "why"
 *
 *   inconsistent-broadcasts   edges list different broadcasts
 *   lost-broadcast            one whose parts were shown is not listed
 *   inconsistent-vod          edges have different playlists of an ended broadcast
 *   malformed-vod             one that can't be read
 *   vod-gap                   its numbers have gaps, or it marks one (crc :gap); see losses.c
 *   lost-part                 it, or one of its segments, lacks a part that was shown
 *   unreadable                an edge can't serve a playlist or a segment
 *   wrong-segment             a segment is not its parts joined, or edges differ
 *   old-epoch                 see lifecycle.c
 *
 * A lower rendition's playlist has the same places as the source's. It may omit its own segments in
 * two cases, for vod-gap and lost-part alike:
 *
 *   - One for each stand-in, at the stand-in's place. Its own segment was too short.
 *   - One where a session ends: at a discontinuity of the source's playlist, and at its end.
 *     Renditions are committed independently, so the lower one may be one segment ahead there.
 *     Recordings follow the source. */
#include <stdlib.h>
#include <string.h>

#include "jepsen/check/lifecycle_priv.h"

#define LISTED_MAX 100 /* an edge lists only the newest ones */

/* --- CRC-32C of joined texts ---
 *
 * Appending a byte of zeros multiplies the register, as a polynomial modulo P, by x^8; see zlib's
 * crc32_combine, with the polynomial of RFC 3720 appendix B.4, bits reversed. */

#define POLYNOMIAL 0x82f63b78u

static uint32_t times(const uint32_t matrix[32], uint32_t vector)
{
    uint32_t sum = 0;
    for (unsigned i = 0; i < 32; i++) {
        sum ^= (vector >> i & 1) != 0 ? matrix[i] : 0;
    }
    return sum;
}

static void square(uint32_t out[32], const uint32_t matrix[32])
{
    for (unsigned i = 0; i < 32; i++) {
        out[i] = times(matrix, matrix[i]);
    }
}

static uint32_t joined(uint32_t a, uint32_t b, uint64_t len_b)
{
    uint32_t step[2][32] = {{POLYNOMIAL}}; /* for one bit */
    unsigned now = 0;
    for (unsigned i = 1; i < 32; i++) {
        step[0][i] = 1u << (i - 1);
    }
    for (unsigned i = 0; i < 3; i++, now ^= 1) {
        square(step[now ^ 1], step[now]);
    }
    for (; len_b != 0; len_b >>= 1, now ^= 1) {
        a = (len_b & 1) != 0 ? times(step[now], a) : a;
        square(step[now ^ 1], step[now]);
    }
    return a ^ b;
}

/* --- A segment --- */

/* Checked only when all of its parts were seen. */
static void judge_parts_of(struct lifecycle *l, const struct op *op, int64_t msn, int64_t size,
                           int64_t crc)
{
    int64_t stream = lifecycle_stream(op), sum = 0;
    int64_t last = table_get(&l->last_of, stream, msn, -1);
    uint32_t all = 0;
    for (int64_t k = 0; k <= last; k++) {
        const int64_t *one = table_find(&l->crc, stream, lifecycle_number(msn, k));
        if (one == NULL) {
            return;
        }
        int64_t n = table_get(&l->size, stream, lifecycle_number(msn, k), 0);
        all = joined(all, (uint32_t)*one, (uint64_t)n);
        sum += n;
    }
    if (last >= 0 && (sum != size || (int64_t)all != crc)) {
        report_anomaly(l->r, "wrong-segment",
                       "{:channel %lld :msn %lld :parts %lld :sizes [%lld %lld] :index %lld}",
                       (long long)lifecycle_field(op, "channel"), (long long)msn,
                       (long long)last + 1, (long long)sum, (long long)size, (long long)op->index);
    }
}

/* No playlist may have shown where the segment ends. A part of unknown size has at least a byte. */
static void judge_size(struct lifecycle *l, const struct op *op, int64_t msn, int64_t size)
{
    int64_t stream = lifecycle_stream(op), reached = table_get(&l->reached, stream, msn, -1);
    uint64_t shown = 0;
    for (int64_t k = 0; k <= reached; k++) {
        shown += (uint64_t)table_get(&l->size, stream, lifecycle_number(msn, k), 1);
    }
    if (shown > (uint64_t)size) {
        report_anomaly(l->r, "lost-part", "{:channel %lld :part [%lld %lld] :index %lld}",
                       (long long)lifecycle_field(op, "channel"), (long long)msn,
                       (long long)reached, (long long)op->index);
    }
}

static void judge_segment(struct lifecycle *l, const struct op *op, const struct edn *segment,
                          int64_t *session)
{
    int64_t msn = edn_int(edn_at(segment, 0), -1);
    const struct edn *size = edn_at(segment, 1), *crc = edn_at(segment, 2),
                     *marks = edn_at(segment, 3);
    l->segments++;
    if (edn_is(crc, "gone")) {
        return;
    }
    if (!edn_is_int(crc)) {
        const struct edn *edge = edn_get(op->value, "edge");
        report_anomaly(l->r, "unreadable", "{:edge %.*s :channel %lld :msn %lld :index %lld}",
                       edge != NULL ? (int)edge->len : 0, edge != NULL ? edge->text : "",
                       (long long)lifecycle_field(op, "channel"), (long long)msn,
                       (long long)op->index);
        return;
    }
    for (const struct edn *m = marks != NULL ? marks->first : NULL; m != NULL; m = m->next) {
        lifecycle_session(l, op, m, session);
    }
    lifecycle_hash(l, op, lifecycle_stream(op) ^ HASH_SEGMENT, msn, crc, "wrong-segment");
    judge_parts_of(l, op, msn, edn_int(size, -1), crc->i);
    judge_size(l, op, msn, edn_int(size, -1));
}

/* --- A playlist --- */

/* The last segment that was judged. */
struct position {
    int64_t msn, place; /* -1: none */
};

/* Limits a number of the history, so that sums can't overflow. */
static int64_t limited(const struct edn *number)
{
    int64_t n = edn_int(number, -1);
    if (n < -1) {
        return -1;
    }
    return n < INT32_MAX ? n : INT32_MAX;
}

static bool is_source(const struct op *op)
{
    const struct edn *name = edn_get(op->value, "rendition");
    return name == NULL || memmem(name->text, name->len, "source", 6) != NULL;
}

static int64_t broadcast_of(const struct op *op)
{
    return lifecycle_name(edn_get(op->value, "broadcast"), 0);
}

static const struct edn *first_segment(const struct op *op)
{
    const struct edn *segments = edn_get(op->value, "segments");
    return segments != NULL ? segments->first : NULL;
}

/* The place after the last one. */
static int64_t end_place(const struct op *op)
{
    const struct edn *segments = edn_get(op->value, "segments");
    int64_t own = segments != NULL ? segments->n : 0;
    int64_t stand_ins = limited(edn_get(op->value, "stand-ins"));
    return stand_ins > 0 ? own + stand_ins : own;
}

/* How many sessions end between two places of the source's playlist. */
static int64_t session_ends(const struct op *source, int64_t from, int64_t to)
{
    int64_t n = to == end_place(source);
    for (const struct edn *s = first_segment(source); s != NULL; s = s->next) {
        int64_t place = limited(edn_at(s, 4));
        n += place > from && place <= to && edn_is(edn_at(s, 5), "discontinuity");
    }
    return n;
}

/* How many of its own segments a playlist may omit between two places. */
static int64_t may_omit(struct lifecycle *l, const struct op *op, int64_t from, int64_t to)
{
    if (is_source(op) || to <= from) {
        return 0;
    }
    int64_t stand_ins = to - from - 1;
    int64_t source = table_get(&l->source, lifecycle_field(op, "channel"), broadcast_of(op), -1);
    if (source < 0) {
        return stand_ins;
    }
    return stand_ins + session_ends(&l->ops->at[source], from, to);
}

/* The number of the source's segment at that place. They differ after skipped numbers. */
static int64_t source_msn(struct lifecycle *l, const struct op *op, int64_t place)
{
    int64_t source = table_get(&l->source, lifecycle_field(op, "channel"), broadcast_of(op), -1);
    if (source < 0 || place < 0) {
        return place;
    }
    for (const struct edn *s = first_segment(&l->ops->at[source]); s != NULL; s = s->next) {
        if (limited(edn_at(s, 4)) == place) {
            return limited(edn_at(s, 0));
        }
    }
    return place;
}

static bool may_follow(struct lifecycle *l, const struct op *op, struct position last,
                       struct position next)
{
    if (last.msn < 0 && (!is_source(op) || !losses_has_shown(l, op, next.msn))) {
        return true;
    }
    int64_t omitted = next.msn - last.msn - 1;
    if (omitted <= 0) {
        return omitted == 0;
    }
    if (is_source(op) && removals_cover(l, op, last.msn, next.msn)) {
        return true;
    }
    int64_t allowed = may_omit(l, op, last.place, next.place);
    return omitted <= allowed || losses_excuse(l, op, last.msn, next.msn, allowed);
}

static void judge_gap(struct lifecycle *l, const struct op *op, struct position last,
                      struct position next)
{
    losses_check_recorded(l, op, last.msn, next.msn);
    if (!may_follow(l, op, last, next)) {
        report_anomaly(l->r, "vod-gap", "{:channel %lld :msns [%lld %lld] :index %lld}",
                       (long long)lifecycle_field(op, "channel"), (long long)last.msn,
                       (long long)next.msn, (long long)op->index);
    }
}

static void judge_end(struct lifecycle *l, const struct op *op, struct position last)
{
    const int64_t *top = table_find(&l->top, lifecycle_stream(op), 0);
    int64_t allowed = may_omit(l, op, last.place, end_place(op));
    losses_check_recorded(l, op, last.msn, INT64_MAX);
    if (top != NULL && MSN_OF(*top) > last.msn + allowed &&
        !(is_source(op) && removals_cover(l, op, last.msn, MSN_OF(*top) + 1)) &&
        !losses_excuse(l, op, last.msn, INT64_MAX, allowed)) {
        report_anomaly(l->r, "lost-part",
                       "{:channel %lld :part [%lld %lld] :last-msn %lld :index %lld}",
                       (long long)lifecycle_field(op, "channel"), MSN_OF(*top), PART_OF(*top),
                       (long long)last.msn, (long long)op->index);
    }
}

static void judge_vod(struct lifecycle *l, const struct op *op)
{
    const struct edn *malformed = edn_get(op->value, "malformed");
    const struct edn *hash = edn_get(op->value, "hash");
    struct position last = {-1, -1};
    int64_t session = -1;
    l->vods++;
    if (malformed != NULL) {
        report_anomaly(l->r, "malformed-vod", "{:why \"%.*s\" :index %lld}", (int)malformed->len,
                       malformed->text, (long long)op->index);
        return;
    }
    lifecycle_hash(l, op, lifecycle_stream(op) ^ HASH_VOD, 0,
                   hash != NULL ? hash : edn_get(op->value, "missing"), "inconsistent-vod");
    for (const struct edn *s = first_segment(op); s != NULL; s = s->next) {
        struct position next = {limited(edn_at(s, 0)), limited(edn_at(s, 4))};
        if (edn_is(edn_at(s, 2), "gap")) {
            continue;
        }
        judge_gap(l, op, last, next);
        removals_segment(l, op, source_msn(l, op, next.place), edn_is(edn_at(s, 2), "gone"));
        judge_segment(l, op, s, &session);
        last = next;
    }
    judge_end(l, op, last);
}

static void find_sources(struct lifecycle *l)
{
    for (size_t i = 0; i < l->ops->n; i++) {
        const struct op *op = &l->ops->at[i];
        if (op_is(op, HISTORY_OK, "vod") && is_source(op)) {
            (void)table_put(&l->source, lifecycle_field(op, "channel"), broadcast_of(op),
                            (int64_t)i);
        }
    }
}

/* --- All playlists of a channel --- */

static void judge_broadcasts(struct lifecycle *l, const struct op *op)
{
    const struct edn *all = edn_get(op->value, "broadcasts");
    int64_t channel = lifecycle_field(op, "channel");
    if (all == NULL) {
        return;
    }
    (void)table_put(&l->listed, channel, 0, all->n);
    lifecycle_hash(l, op, channel, 0, all, "inconsistent-broadcasts");
    for (const struct edn *b = all->first; b != NULL; b = b->next) {
        (void)table_put(&l->listed, channel, lifecycle_name(edn_at(b, 0), 0), 1);
        removals_listed(l, op, lifecycle_name(edn_at(b, 0), 0));
    }
}

static bool has_recorded_video(const struct lifecycle *l, const struct op *playlist)
{
    const int64_t broadcast = lifecycle_name(edn_get(playlist->value, "broadcast"), 0);
    for (size_t i = 0; i < l->ops->n; i++) {
        const struct op *op = &l->ops->at[i];
        if (op_is(op, HISTORY_OK, "recording") &&
            edn_at(edn_get(op->value, "recorded"), 0) != NULL &&
            lifecycle_name(edn_get(op->value, "broadcast"), 0) == broadcast) {
            return true;
        }
    }
    return false;
}

/* A broadcast without any recorded video is no recording. A fault can cost all of a brief one. */
static bool is_all_gaps(struct lifecycle *l, const struct op *playlist)
{
    return edn_get(playlist->value, "brief") != NULL && !has_recorded_video(l, playlist) &&
           losses_excuse(l, playlist, -1, INT64_MAX, 0);
}

static void find_lost(struct lifecycle *l)
{
    for (size_t i = 0; l->shown.n > 0 && i <= l->shown.mask; i++) {
        const struct table_entry *e = &l->shown.entries[i];
        int64_t n = e->used ? table_get(&l->listed, e->a, 0, LISTED_MAX) : LISTED_MAX;
        if (n >= LISTED_MAX || table_find(&l->listed, e->a, e->b) != NULL ||
            removals_may_lack(l, e->b)) {
            continue;
        }
        if (!is_all_gaps(l, &l->ops->at[e->value])) {
            report_anomaly(l->r, "lost-broadcast", "{:channel %lld :index %lld}", (long long)e->a,
                           (long long)l->ops->at[e->value].index);
        }
    }
}

void archive_check(struct lifecycle *l)
{
    find_sources(l);
    removals_check(l);
    for (size_t i = 0; i < l->ops->n; i++) {
        const struct op *op = &l->ops->at[i];
        if (op_is(op, HISTORY_OK, "vod")) {
            judge_vod(l, op);
        } else if (op_is(op, HISTORY_OK, "broadcasts")) {
            judge_broadcasts(l, op);
        } else if (op_is(op, HISTORY_FAIL, "vod") || op_is(op, HISTORY_FAIL, "broadcasts")) {
            report_anomaly(l->r, "unreadable", "{:channel %lld :index %lld}",
                           (long long)lifecycle_field(op, "channel"), (long long)op->index);
        }
    }
    find_lost(l);
}
