/* Joins sound of changing formats into one track without gaps: AAC in stereo, at 48 kHz. Times are
 * ticks of the video. Runs inside the sandbox; one thread at a time.
 *
 * Errors: WEIR_EPROTO, WEIR_ENOMEM, and those of pending_add. */
#ifndef MEDIA_WORKER_SOUNDTRACK_H
#define MEDIA_WORKER_SOUNDTRACK_H

#include "media/package/pending.h"

struct soundtrack;

/* Its frames are added to `frames`, which must outlive it. The track begins at `start`. */
int soundtrack_new(struct pending *frames, int64_t start, struct soundtrack **ret_track,
                   struct codec_audio *ret_codec);
void soundtrack_free(struct soundtrack *s); /* may be NULL */
/* The format of the frames that follow. */
int soundtrack_input(struct soundtrack *s, const struct codec_audio *input);
/* Silence replaces a gap or a damaged frame. A frame for a time that has sound is dropped. */
int soundtrack_frame(struct soundtrack *s, int64_t time, const uint8_t *data, size_t len);
/* Adds silence up to that time. */
int soundtrack_fill(struct soundtrack *s, int64_t end);

#endif
