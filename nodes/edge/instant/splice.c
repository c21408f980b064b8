#include "nodes/edge/instant/splice.h"

#include <assert.h>
#include <sys/param.h>

#define REORDER_MAX     16   /* pictures; the limit of H.264 and HEVC */
#define STALLED_MS      1000 /* without a picture: nobody waits for that rendition */
#define NEXT_PICTURE_MS 50
#define HOLD_MS_MIN     1000
#define ABSENT_MS       3000  /* without a useful picture of the target */
#define TIMEOUT_MS      30000 /* longer than any usual distance of key frames */

struct splice splice_begin(bool is_urgent, bool is_unaligned, int64_t now_ms)
{
    return (struct splice){.is_urgent = is_urgent,
                           .is_unaligned = is_unaligned,
                           .asked_ms = now_ms,
                           .key = INSTANT_NO_KEY};
}

void splice_note_skip(struct splice *sp)
{
    sp->key = INSTANT_NO_KEY;
}

/* --- Times in a ring --- */

static int64_t pts_at(const struct instant_source *s, uint64_t number)
{
    return instant_source_picture(s, number).pts;
}

/* The highest presentation time of the frames before `end`. */
static int64_t shown_until(const struct instant_source *s, uint64_t end)
{
    assert(end > s->ring.tail);
    int64_t highest = INT64_MIN;
    for (uint64_t number = end; number > s->ring.tail && end - number <= REORDER_MAX; number--) {
        struct instant_picture p = instant_source_picture(s, number - 1);
        highest = MAX(highest, p.pts);
        if (p.is_key) {
            break;
        }
    }
    return highest;
}

static bool has_position(const struct splice_input *in)
{
    return instant_source_has(in->old, in->cursor) || instant_source_has(in->old, in->cursor - 1);
}

/* The viewer has no picture from this time on. */
static int64_t unsent_from(const struct instant_source *s, uint64_t cursor)
{
    if (cursor == s->ring.tail) {
        return pts_at(s, cursor);
    }
    int64_t from = shown_until(s, cursor) + 1;
    if (cursor < s->ring.head && instant_source_picture(s, cursor).is_key) {
        return MIN(from, pts_at(s, cursor)); /* a new worker goes back */
    }
    return from;
}

/* The viewer has all pictures before this time. */
static int64_t complete_until(const struct instant_source *s, uint64_t cursor)
{
    int64_t from = unsent_from(s, cursor);
    if (cursor == s->ring.head) {
        return from;
    }
    struct instant_picture next = instant_source_picture(s, cursor);
    return next.is_key ? next.pts : MIN(from, next.pts);
}

/* Each may be INSTANT_NO_KEY. */
struct key_pair {
    uint64_t before, from;
};

/* The last key frame before that time, and the first from it on. What a new worker has repeated is
 * not searched. */
static struct key_pair keys_around(const struct instant_source *s, int64_t pts)
{
    struct key_pair keys = {.before = s->key, .from = INSTANT_NO_KEY};
    while (keys.before != INSTANT_NO_KEY && pts_at(s, keys.before) >= pts) {
        if (keys.from != INSTANT_NO_KEY && pts_at(s, keys.before) >= pts_at(s, keys.from)) {
            keys.before = INSTANT_NO_KEY;
            break;
        }
        keys.from = keys.before;
        keys.before = instant_source_key_before(s, keys.from);
    }
    return keys;
}

static bool has_reached(const struct instant_source *s, int64_t pts)
{
    return shown_until(s, s->ring.head) >= pts;
}

/* --- Steps --- */

static enum splice_step enter(struct splice *sp, uint64_t key)
{
    sp->key = sp->overlap_end = key;
    return SPLICE_ENTER;
}

static enum splice_step continue_old(const struct splice_input *in)
{
    return instant_source_has(in->old, in->cursor) ? SPLICE_CONTINUE : SPLICE_WAIT;
}

static enum splice_step await_target(const struct splice *sp, const struct splice_input *in)
{
    if (in->now_ms - sp->asked_ms > ABSENT_MS) {
        return SPLICE_REFUSE;
    }
    return sp->is_urgent ? SPLICE_WAIT : continue_old(in);
}

static enum splice_step advance_urgent(struct splice *sp, const struct splice_input *in)
{
    const struct instant_source *old = in->old, *target = in->target;
    if (in->cursor == old->ring.head && in->now_ms - sp->asked_ms < NEXT_PICTURE_MS) {
        return SPLICE_WAIT; /* if a key frame is next, nothing has to be repeated */
    }
    uint64_t old_key = instant_source_key_before(old, MIN(in->cursor + 1, old->ring.head));
    if (old_key != INSTANT_NO_KEY && !has_reached(target, pts_at(old, old_key))) {
        return await_target(sp, in); /* all that it has is stale */
    }
    int64_t position = complete_until(old, in->cursor);
    struct key_pair keys = keys_around(target, position + 1);
    sp->key = sp->overlap_end = keys.before != INSTANT_NO_KEY ? keys.before : keys.from;
    while (sp->overlap_end < target->ring.head && pts_at(target, sp->overlap_end) < position) {
        sp->overlap_end++;
    }
    return SPLICE_ENTER;
}

/* No picture from `cursor` on is shown before this time. */
static int64_t earliest_unsent(const struct instant_source *s, uint64_t cursor)
{
    struct instant_picture next = instant_source_picture(s, cursor);
    if (next.is_key) {
        return next.pts;
    }
    if (!instant_source_has(s, s->key) || next.pts < unsent_from(s, cursor)) {
        return next.dts; /* B-frames of a picture that is sent */
    }
    struct instant_picture key = instant_source_picture(s, s->key);
    return MIN(next.pts, next.dts + (key.pts - key.dts));
}

static enum splice_step approach_key(struct splice *sp, const struct splice_input *in)
{
    if (in->cursor == in->old->ring.head) {
        bool is_stalled = instant_source_is_silent(in->old, STALLED_MS, in->now_ms);
        return is_stalled ? enter(sp, sp->key) : SPLICE_WAIT;
    }
    int64_t time = earliest_unsent(in->old, in->cursor);
    return time >= pts_at(in->target, sp->key) ? enter(sp, sp->key) : SPLICE_CONTINUE;
}

static enum splice_step hold(struct splice *sp, const struct splice_input *in)
{
    if (!sp->is_held) {
        sp->is_held = true;
        sp->held_ms = in->now_ms;
    }
    int64_t limit_ms = MAX(in->patience_ms, HOLD_MS_MIN);
    return in->now_ms - sp->held_ms > limit_ms ? SPLICE_REFUSE : SPLICE_WAIT;
}

static enum splice_step await_key(struct splice *sp, const struct splice_input *in)
{
    if (instant_source_is_silent(in->target, ABSENT_MS, in->now_ms)) {
        return await_target(sp, in);
    }
    if (in->cursor == in->old->ring.head) {
        return SPLICE_WAIT;
    }
    struct instant_picture next = instant_source_picture(in->old, in->cursor);
    if (has_reached(in->target, next.pts)) {
        sp->is_unaligned = sp->is_unaligned || next.is_key;
    } else if ((next.is_key || sp->is_unaligned) &&
               !instant_source_is_silent(in->target, STALLED_MS, in->now_ms)) {
        return hold(sp, in);
    }
    sp->is_held = false;
    return SPLICE_CONTINUE;
}

enum splice_step splice_advance(struct splice *sp, const struct splice_input *in)
{
    if (in->target == NULL || !instant_source_has(in->target, in->target->key)) {
        sp->key = INSTANT_NO_KEY;
        return await_target(sp, in);
    }
    if (!has_position(in)) {
        return enter(sp, in->target->key);
    }
    if (sp->is_urgent) {
        return advance_urgent(sp, in);
    }
    if (in->now_ms - sp->asked_ms > TIMEOUT_MS) {
        return SPLICE_REFUSE;
    }
    if (!instant_source_has(in->target, sp->key)) {
        sp->key = keys_around(in->target, unsent_from(in->old, in->cursor)).from;
    }
    return sp->key != INSTANT_NO_KEY ? approach_key(sp, in) : await_key(sp, in);
}
