/* Decodes H.264, HEVC or AV1. Runs inside the sandbox; one thread at a time. */
#ifndef MEDIA_WORKER_DECODER_H
#define MEDIA_WORKER_DECODER_H

#include "media/codec/codec.h"
#include "media/worker/decoding/delayed.h"
#include "media/worker_wire.h"

struct AVFrame;
struct decoder;

/* The frames that pass the deblocking filter, in ascending order of cost and quality. */
enum decoder_deblocking {
    DEBLOCK_KEYFRAMES, /* errors add up until the next keyframe */
    DEBLOCK_ANCHORS,   /* all but B-frames, from which little is predicted */
    DEBLOCK_ALL,
};

/* Pictures come in the order in which they are shown; `pts` is in ticks. A negative result ends the
 * call with it. */
typedef int (*decoder_cb)(void *data, const struct AVFrame *picture, struct error *err);

int decoder_new(const struct codec_video *source, decoder_cb cb, void *data,
                struct decoder **ret_decoder, struct error *err);
/* The same with several threads. Each further one delays the pictures by a frame. */
int decoder_new_parallel(const struct codec_video *source, unsigned threads, decoder_cb cb,
                         void *data, struct decoder **ret_decoder, struct error *err);
void decoder_free(struct decoder *d); /* may be NULL */
void decoder_set_data(struct decoder *d, void *data);
/* Skips a frame that can't be decoded, as encoders lose packets. WEIR_ECORRUPT after many in a row:
 * the decoder stays usable. WEIR_ENOMEM. */
int decoder_push(struct decoder *d, const struct wire_video *frame, struct error *err);
/* True for a B-frame of progressive H.264 that no other frame needs, and that has no captions. */
bool decoder_can_skip(const struct decoder *d, const struct wire_video *frame);
/* Replaces decoder_push for such a frame. The other pictures come no later than they would have. */
int decoder_skip(struct decoder *d, const struct wire_video *frame, struct error *err);
/* Valid until the next frame. */
const struct delayed_frames *decoder_delayed(const struct decoder *d);
/* For the following frames of progressive H.264. The default is DEBLOCK_ALL. */
void decoder_set_deblocking(struct decoder *d, enum decoder_deblocking deblocking);
/* Both have got the same last frame. True if `d` holds the same pictures as `other`, but has left
 * out less. */
bool decoder_is_more_exact(const struct decoder *d, const struct decoder *other);
/* Takes out all pictures. The next frame must be a key frame. */
int decoder_settle(struct decoder *d, struct error *err);
/* The transfer characteristics of a configuration (ITU-T H.273). Decodes no picture. */
unsigned decoder_transfer(const struct codec_video *source);

#endif
