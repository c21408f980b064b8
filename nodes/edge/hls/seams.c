#include "nodes/edge/hls/seams.h"

#include <string.h>

#include "media/package/cmaf.h"

#define SOURCE_ID 0
#define US_PER_S  1000000

struct seam_source seam_source_of(const struct lifecycle_segment *s)
{
    return (struct seam_source){.msn = s->msn,
                                .start_us = s->start_us,
                                .duration_us = s->duration_us,
                                .init = s->init,
                                .is_missing = !lifecycle_segment_is_recorded(s),
                                .is_gap = s->unrecorded != GAP_NONE,
                                .discontinuity = lifecycle_segment_breaks(s),
                                .starts_with_key = s->n_parts == 0 || s->parts[0].independent};
}

static bool is_omitted(const struct omission *omission, const struct seam_source *s)
{
    return s->is_missing &&
           (omission->kind == OMIT_ALL || s->is_gap || omission_lists(omission, s->msn));
}

/* Stored times are rounded from ticks, so this restores them. */
static int64_t ticks_of(int64_t us)
{
    const int64_t rest = us % US_PER_S;
    return (us / US_PER_S * CMAF_VIDEO_HZ) + (((rest * CMAF_VIDEO_HZ) + (US_PER_S / 2)) / US_PER_S);
}

/* 1: both init segments have the same bytes; 0: they differ, or nobody knows. */
static int are_inits_equal(const struct seams *s, uint32_t rendition, uint32_t one, uint32_t other)
{
    struct lifecycle_object a, b;
    if (one == other) {
        return 1;
    }
    int rc = lifecycle_init(s->views, s->channel, s->broadcast, rendition, one, &a);
    if (rc == 0) {
        rc = lifecycle_init(s->views, s->channel, s->broadcast, rendition, other, &b);
    }
    if (rc != 0) {
        return rc == WEIR_ENOTFOUND ? 0 : rc;
    }
    return a.has_crc && b.has_crc && a.crc32c == b.crc32c && a.size == b.size;
}

/* Players start their decoders again at each EXT-X-MAP. */
static int reuse_init(const struct seams *s, struct playlist_segment *listed)
{
    const struct playlist_segment *previous = &s->at.listed;
    if (listed->prefix != previous->prefix) {
        return 0;
    }
    const uint32_t rendition = listed->prefix != NULL ? SOURCE_ID : s->rendition;
    const int is_equal = are_inits_equal(s, rendition, s->at.stored_init, listed->init);
    if (is_equal == 1) {
        listed->init = previous->init;
    }
    return is_equal < 0 ? is_equal : 0;
}

static int close_seam(const struct seams *s, const struct seam_source *source,
                      struct playlist_segment *listed)
{
    const struct seam_source *before = &s->at.source;
    const struct playlist_segment *previous = &s->at.listed;
    const int64_t hole_ticks =
        ticks_of(source->start_us) - ticks_of(before->start_us + (int64_t)before->duration_us);
    const int is_same_encoding = are_inits_equal(s, SOURCE_ID, before->init, source->init);
    if (is_same_encoding < 0) {
        return is_same_encoding;
    }
    listed->discontinuity = !is_same_encoding || !source->starts_with_key || hole_ticks < 0;
    listed->move.back_ticks += hole_ticks > 0 ? (uint64_t)hole_ticks : 0;
    if (listed->discontinuity || previous->gap || listed->prefix != previous->prefix) {
        return 0;
    }
    listed->move.has_previous = true;
    listed->move.previous_msn = previous->msn + (uint64_t)previous->ahead;
    listed->move.previous_back_ticks = previous->move.back_ticks;
    listed->removed |= before->is_missing; /* its audio is made from both */
    return 0;
}

int seams_next(struct seams *s, const struct seam_source *source, struct playlist_segment *listed)
{
    if (s->omission.kind == OMIT_NONE) {
        return 1;
    }
    if (is_omitted(&s->omission, source)) {
        s->at.follows_omitted = true;
        return 0;
    }
    const uint32_t stored_init = listed->init;
    int rc = 0;
    listed->discontinuity = false;
    listed->move.back_ticks = s->at.listed.move.back_ticks;
    if (s->at.has_previous && (s->at.follows_omitted || source->discontinuity)) {
        rc = close_seam(s, source, listed);
    }
    if (rc == 0 && s->at.has_previous) {
        rc = reuse_init(s, listed);
    }
    if (rc != 0) {
        return rc;
    }
    s->at = (struct seam_position){
        .has_previous = true, .source = *source, .listed = *listed, .stored_init = stored_init};
    return 1;
}
