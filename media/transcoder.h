/* Transcodes one video into one smaller one, and thumbnails. Hides FFmpeg behind a few calls.
 *
 * Runs inside the sandbox; one thread at a time. Times are ticks of CMAF_VIDEO_HZ. Encoded frames
 * come without reordering (dts = pts), in order, with length-prefixed NAL units. Each comes out
 * when the next picture goes in, because its duration decides its number of bits. Above 40 frames a
 * second the rate is halved. Pixels of the result are square. */
#ifndef MEDIA_TRANSCODER_H
#define MEDIA_TRANSCODER_H

#include "media/codec.h"
#include "media/worker_wire.h"

struct transcoder;

struct transcoder_events {
    void *data;
    /* The picture of this time is encoded next: call transcoder_repeat here for earlier times. */
    int (*before)(void *data, int64_t pts);
    /* One encoded frame. A negative result ends the call with it. */
    int (*frame)(void *data, int64_t pts, bool key, const uint8_t *bytes, size_t len);
    void (*thumbnail)(void *data, uint32_t width, uint32_t height, const uint8_t *jpeg, size_t len);
};

struct transcoder_options {
    /* Lines of the shorter side, and the bit rate of a picture of that size. A smaller source keeps
     * its size. 0 lines: no encoder, thumbnails only. */
    uint32_t lines, bps;
    uint32_t thumbnail_height;
};

int transcoder_new(const struct codec_video *source, const struct transcoder_options *options,
                   const struct transcoder_events *events, struct transcoder **ret_transcoder,
                   struct error *err);
void transcoder_free(struct transcoder *t);
/* Skips a frame that can't be decoded, as encoders lose packets. WEIR_ECORRUPT after many in a row:
 * the transcoder stays usable. WEIR_EPROTO, WEIR_ENOMEM. `thumbnail`: makes one of this frame if it
 * is a key frame. */
int transcoder_push(struct transcoder *t, const struct wire_video *frame, bool thumbnail,
                    struct error *err);
/* Takes all pictures out of the decoder. The next frame pushed must be a key frame. */
int transcoder_settle(struct transcoder *t, struct error *err);
/* Encodes the last picture once more, or a black one if there is none. Does nothing if `pts` is not
 * after the last one's. */
int transcoder_repeat(struct transcoder *t, int64_t pts, struct error *err);
/* Outputs all remaining frames; afterwards only transcoder_free may be called. */
int transcoder_flush(struct transcoder *t, struct error *err);
/* The first frame at or after pts becomes a key frame. */
void transcoder_force_key(struct transcoder *t, int64_t pts);
/* The encoder's configuration; NULL before the first picture. */
const struct codec_video *transcoder_config(const struct transcoder *t);
/* Size of the result for a source: `lines` on its shorter side, even numbers, never larger. */
void transcoder_size(const struct codec_video *source, uint32_t lines, uint32_t *ret_width,
                     uint32_t *ret_height);

#endif
