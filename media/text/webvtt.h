/* Writes WebVTT. Errors stick in `out`. Pure; any thread. */
#ifndef MEDIA_TEXT_WEBVTT_H
#define MEDIA_TEXT_WEBVTT_H

#include "base/text/cues.h"

#define WEBVTT_TYPE        "text/vtt; charset=utf-8"
#define WEBVTT_FILE_HEADER "WEBVTT\n\n"
/* Both times are equal, so cues have the video's timestamps. They are not 0: when MPEGTS equals the
 * video's first timestamp, hls.js moves all cues behind a discontinuity. */
#define WEBVTT_SEGMENT_HEADER "WEBVTT\nX-TIMESTAMP-MAP=LOCAL:00:00:00.007,MPEGTS:630\n\n"

/* The times, the text with its markup escaped, and an empty line. */
void webvtt_put_cue(struct bytes *out, const struct cue *cue);
/* Copies a segment that Weir has written, with all cues that much earlier, but not before 0. */
void webvtt_put_earlier(struct bytes *out, const char *segment, size_t len, int64_t by_ms);

#endif
