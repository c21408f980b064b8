/* Parses media playlists, and finds the sessions and frames of a part.
 *
 * Encoders of these workloads write a mark into every frame (film.h): the numbers of their session
 * and of the frame, as an H.264 SEI message, which transcoders of the source leave unchanged. So
 * the bytes of a part identify its frames independently of the servers. Pure functions. */
#ifndef JEPSEN_WORKLOADS_HLS_H
#define JEPSEN_WORKLOADS_HLS_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "base/text/strbuf.h"

#define HLS_PARTS_MAX    256
#define HLS_SEGMENTS_MAX 1024
#define HLS_MARK_SESSION "WeirWatermark!\x01\x02session=" /* begins with 16 bytes of UUID */
#define HLS_MARK_FRAME   " frame="
#define HLS_MARKS_MAX    16

struct hls_part {
    uint64_t msn;
    uint32_t part, duration_ms;
};

struct hls_segment {
    uint64_t msn;
    bool source; /* of this rendition */
    bool discontinuity;
    bool unrecorded; /* a gap that is not a cut */
    uint32_t duration_us;
};

struct hls_playlist {
    char broadcast[17];  /* whose media it lists; empty: it lists none */
    uint64_t first;      /* EXT-X-MEDIA-SEQUENCE */
    uint32_t n_segments; /* complete ones */
    struct hls_segment segments[HLS_SEGMENTS_MAX];
    uint32_t target_ms, hold_back_ms; /* PART-HOLD-BACK; 0: none */
    uint64_t init;                    /* number of the last init segment */
    bool ended, hinted, is_recording;
    struct hls_part next; /* the preload hint */
    struct hls_part parts[HLS_PARTS_MAX];
    unsigned n_parts;
};

/* NULL, or an error. A segment's number must match its position. Only a lower rendition of an ended
 * broadcast lists the source's segments where its own are missing; there its own numbers only need
 * to rise. A recording may skip numbers at a discontinuity. */
const char *hls_parse(const void *text, size_t len, struct hls_playlist *ret_playlist);
/* CRC-32C of the text without the lines about other renditions, the hint of an init segment, and
 * the marks of cuts. */
uint32_t hls_hash(const void *text, size_t len);
/* The sessions marked in these bytes, in order, without adjacent repeats. Returns their number. */
unsigned hls_sessions(const void *bytes, size_t len, unsigned ret_sessions[HLS_MARKS_MAX]);
/* Appends "[msn session first last]" for each run of consecutive frames in these bytes. */
void hls_put_frames(struct strbuf *out, uint64_t msn, const void *bytes, size_t len);

#endif
