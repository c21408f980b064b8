/* The file profile: encodes one segment at a time, with B-frames and lookahead.
 *
 * A segment depends on no earlier one, so another process can continue after any of them. Its
 * frames are held until it ends, and are encoded again if they exceed its limit.
 *
 * Presentation times are unchanged. Decoding times are file_encoder_delay earlier, but never
 * negative. Runs inside the sandbox; one thread at a time. */
#ifndef MEDIA_WORKER_ENCODING_FILE_ENCODER_H
#define MEDIA_WORKER_ENCODING_FILE_ENCODER_H

#include "media/worker/encoder.h"

#define FILE_ENCODER_NO_LIMIT 0

struct file_encoder;

struct file_encoder_options {
    uint32_t lines, fps; /* as for encoder_new */
    uint32_t delay;      /* of file_encoder_delay; 0: no B-frames */
};

/* In ticks, for frames of that duration. 0 if it would be noticeable, as below 20 fps. */
uint32_t file_encoder_delay(uint32_t frame_ticks);

/* It never uses hardware. WEIR_ENOMEM. */
int file_encoder_new(const struct codec_video *source, const struct file_encoder_options *options,
                     const struct encoder_events *events, struct file_encoder **ret_encoder);
void file_encoder_free(struct file_encoder *f); /* may be NULL */
/* As encoder_push, but outputs nothing. */
int file_encoder_push(struct file_encoder *f, const struct AVFrame *picture, int64_t pts, bool key,
                      const struct sei_captions *captions, struct error *err);
/* Outputs the frames since the last call. They have fewer than `limit_bytes`, unless even the
 * lowest quality needs more. */
int file_encoder_end_segment(struct file_encoder *f, size_t limit_bytes, struct error *err);

#endif
