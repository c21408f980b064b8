/* tests/golden/media:
 *   rtmp_ffmpeg.bin      ffmpeg 5.1 publishes 5 s of 160x120 at 15 frames a second to
 *                        rtmp://host/live/live_alice_key?a=b: H.264 with B frames and a key frame
 *                        each second, AAC of 44.1 kHz in mono
 *   worker_wire_v1.bin   one frame of each type of the worker's wire */
#ifndef TESTS_MEDIA_GOLDEN_H
#define TESTS_MEDIA_GOLDEN_H

#include "base/bytes.h"

/* The whole file; fails if it is missing. The caller closes it. */
struct bytes golden_read(const char *name);
void golden_write(const char *name, const struct bytes *data);

/* Passes the frames of an RTMP recording to `cb` as input frames of a worker (media/worker_wire.h),
 * in order, on a timeline that starts at 1 s. Returns their number. */
unsigned golden_frames(const char *name, void (*cb)(void *data, uint8_t type, const struct bytes *),
                       void *data);

/* The audio and video messages of a recording, as they are. */
typedef void (*golden_message_cb)(void *data, bool video, uint32_t ms, const uint8_t *body,
                                  size_t len);
void golden_messages(const char *name, golden_message_cb cb, void *data);

/* Decodes the 5 s of rtmp_ffmpeg.bin into an encoder, with its times later by `shift` ticks. */
struct encoder;
void golden_encode(struct encoder *encoder, int64_t shift);
#define GOLDEN_PICTURE (&(const struct codec_video){.display_width = 160, .height = 120})

#endif
