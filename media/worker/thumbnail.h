/* A key frame as a small JPEG. Runs inside the sandbox; any thread. */
#ifndef MEDIA_WORKER_THUMBNAIL_H
#define MEDIA_WORKER_THUMBNAIL_H

#include "media/codec/codec.h"
#include "media/worker_wire.h"

#define THUMBNAIL_HEIGHT 180

/* Appends a THUMBNAIL frame, or nothing when the picture can't be decoded. */
void thumbnail_put(struct bytes *out, const struct codec_video *source,
                   const struct wire_video *frame, uint64_t msn, uint32_t lines);

#endif
