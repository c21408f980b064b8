/* Converts the CEA-608 captions of a video (sei.h) to text and to segments of WebVTT. Runs inside
 * the sandbox; one thread at a time. Times are ticks of CMAF_VIDEO_HZ. */
#ifndef MEDIA_WORKER_CAPTIONS_H
#define MEDIA_WORKER_CAPTIONS_H

#include "media/codec/codec.h"
#include "media/text/webvtt.h"
#include "media/worker_wire.h"

#define CAPTIONS_TEXT_MAX 1024

struct captions;

/* WEIR_ENOMEM. */
int captions_new(struct captions **ret_captions);
void captions_free(struct captions *c); /* may be NULL */
/* Frames in decoding order. */
void captions_video(struct captions *c, enum codec_video_id codec, const struct wire_video *frame);
/* What is shown now, as the text of a cue; "": nothing. */
const char *captions_text(const struct captions *c);
/* Appends a file with the cues since the last one, up to `end`. */
void captions_put_segment(struct captions *c, int64_t end, struct bytes *out);

#endif
