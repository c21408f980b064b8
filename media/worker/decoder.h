/* Decodes H.264, HEVC or AV1. Runs inside the sandbox; one thread at a time. */
#ifndef MEDIA_WORKER_DECODER_H
#define MEDIA_WORKER_DECODER_H

#include "media/codec/codec.h"
#include "media/worker_wire.h"

struct AVFrame;
struct decoder;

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
/* Takes out all pictures. The next frame must be a key frame. */
int decoder_settle(struct decoder *d, struct error *err);
/* The transfer characteristics of a configuration (ITU-T H.273). Decodes no picture. */
unsigned decoder_transfer(const struct codec_video *source);

#endif
