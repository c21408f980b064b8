/* The size of a channel's clips. From rules level 15 on, a segment counts once, however many clips
 * share it. Such a clip is stored with 0 bytes. An earlier one keeps its own size. */
#include "views/recording/priv.h"

static bool shares_segments(const struct recording *r)
{
    return fold_rules(r->txn) >= VIEW_RULES_15;
}

/* Looking up each rendition of each segment would hold the fold. So the clip's size is divided in
 * the proportions of the source. */
static int64_t bytes_before(const struct clip *clip, int64_t source_byte)
{
    const int64_t all = clip->span.to.byte - clip->span.from.byte;
    if (all <= 0) {
        return 0;
    }
    return (int64_t)((__int128_t)clip->bytes * (source_byte - clip->span.from.byte) / all);
}

static int load_segment(const struct recording *r, const struct clip *clip, int64_t msn,
                        Weir__ClipSegment **ret_segment)
{
    struct recording_row row;
    int rc = view_get(r->txn, KEY(clip_segments, r->channel, r->id, msn), ret_segment);
    if (rc != 0 || (*ret_segment)->clips > 0) {
        return rc;
    }
    rc = recording_row(r, 0, msn, &row);
    if (rc == 0) {
        (*ret_segment)->bytes =
            bytes_before(clip, row.span.to.byte) - bytes_before(clip, row.span.from.byte);
    }
    return rc;
}

int clip_bytes_add(struct recording *r, const struct clip *clip, Weir__ChannelLimits *limits)
{
    if (!shares_segments(r)) {
        limits->clip_bytes += clip->bytes;
        return 0;
    }
    for (int64_t msn = clip->span.from.msn; msn < clip->span.to.msn; msn++) {
        Weir__ClipSegment *s = NULL;
        int rc = load_segment(r, clip, msn, &s);
        if (rc != 0) {
            return rc;
        }
        limits->clip_bytes += s->clips == 0 ? s->bytes : 0;
    }
    return 0;
}

int clip_bytes_hold(struct recording *r, struct clip *clip)
{
    if (!shares_segments(r)) {
        return 0;
    }
    for (int64_t msn = clip->span.from.msn; msn < clip->span.to.msn; msn++) {
        Weir__ClipSegment *s = NULL;
        int rc = load_segment(r, clip, msn, &s);
        if (rc == 0) {
            s->clips++;
            rc = view_put(r->txn, KEY(clip_segments, r->channel, r->id, msn), &s->base);
        }
        if (rc != 0) {
            return rc;
        }
    }
    clip->bytes = 0;
    return 0;
}

static int release_segment(struct recording *r, int64_t msn, Weir__ChannelLimits *limits)
{
    const struct table_key *key = KEY(clip_segments, r->channel, r->id, msn);
    Weir__ClipSegment *s = NULL;
    int rc = view_get(r->txn, key, &s);
    if (rc != 0) {
        return rc;
    }
    if (s->clips > 1) {
        s->clips--;
        return view_put(r->txn, key, &s->base);
    }
    limits->clip_bytes -= s->bytes;
    return view_delete(r->txn, key);
}

int clip_bytes_release(struct recording *r, const struct clip *clip, int64_t to_msn,
                       Weir__ChannelLimits *limits)
{
    if (clip->bytes != 0 || !shares_segments(r)) {
        limits->clip_bytes -= to_msn == clip->span.to.msn ? clip->bytes : 0;
        return 0;
    }
    int rc = 0;
    for (int64_t msn = clip->span.from.msn; rc == 0 && msn < to_msn; msn++) {
        rc = release_segment(r, msn, limits);
    }
    return rc;
}
