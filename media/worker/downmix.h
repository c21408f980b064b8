/* Converts sound to AAC in stereo: decodes, mixes and encodes it. Some players lack Opus, and
 * browsers refuse AAC in a channel layout without a number, as ffmpeg writes 5.1(side).
 *
 * Runs in a sandbox. The output is up to two frames late. One thread at a time. */
#ifndef MEDIA_WORKER_DOWNMIX_H
#define MEDIA_WORKER_DOWNMIX_H

#include "media/worker_wire.h"

struct downmix;

/* Arguments are valid during the call. The calling function returns a negative result. */
typedef int (*downmix_cb)(void *data, const struct wire_audio *frame);

/* `config` is as in codec.h. WEIR_EVERSION: it can't be decoded, with a text for the
 * streamer. WEIR_ENOMEM. */
int downmix_new(const uint8_t *config, size_t len, struct downmix **ret_downmix, struct error *err);
void downmix_free(struct downmix *d); /* may be NULL */
/* The AudioSpecificConfig of the output. */
const uint8_t *downmix_config(const struct downmix *d, size_t *ret_len);
/* A damaged frame becomes silence. */
int downmix_frame(struct downmix *d, const struct wire_audio *frame, downmix_cb cb, void *data);

/* For callers with a decoder of their own. WEIR_EVERSION: AAC lacks this rate. WEIR_ENOMEM. */
struct AVFrame;
int downmix_new_decoded(int sample_rate, struct downmix **ret_downmix);
/* `n` samples that begin at the time `samples`, as floats, in 16 bits, or interleaved in 32.
 * `decoded` NULL: silence. */
int downmix_decoded(struct downmix *d, const struct AVFrame *decoded, int n, int64_t samples,
                    downmix_cb cb, void *data);

#endif
