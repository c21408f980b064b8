/* Scales frames to square pixels, and encodes them as H.264, with x264 or with hardware. The
 * quality is constant up to 1.2 times rendition_bps, with a buffer of rendition_bps bits.
 *
 * Live presets don't reorder frames. x264 holds one back, because its duration decides its number
 * of bits. When the hardware fails, x264 continues with a keyframe. Keyframes contain their
 * parameter sets, so that one segment can have frames of two encoders. Runs inside the sandbox; one
 * thread at a time. */
#ifndef MEDIA_WORKER_ENCODER_H
#define MEDIA_WORKER_ENCODER_H

#include "media/codec/sei.h"
#include "media/worker/encoding/preset.h"
#include "media/worker_wire.h"

struct AVFrame;
struct encoder;
struct gpu;

struct encoder_events {
    void *data;
    /* `config` comes with key frames; else NULL. A negative result ends the call with it. */
    int (*frame)(void *data, const struct wire_video *frame, const struct codec_video *config);
    void (*hardware_failed)(void *data, const char *why);
};

/* Chooses the GPU's encoder for this process, and loads its driver. Call it before the
 * sandbox. After an error, x264 is used. */
int encoder_use_hardware(const struct gpu *gpu, struct error *err);
/* Encodes one frame, before any other encoder exists. After an error, x264 is used. */
int encoder_probe(struct error *err);
/* False: the hardware has only a constant quantizer. */
bool encoder_limits_bitrate(void);

/* A source with fewer lines keeps its size. WEIR_ENOMEM. */
int encoder_new(const struct codec_video *source, uint32_t lines, uint32_t fps,
                const struct encoder_events *events, struct encoder **ret_encoder);
void encoder_free(struct encoder *e); /* may be NULL */
/* The default is PRESET_LIVE. A change waits for the next keyframe, but PRESET_LIVE_CHEAP inserts
 * one. Hardware has only one live preset. Set a file's preset before the first frame. */
void encoder_set_preset(struct encoder *e, enum preset_id preset);
/* While it is set, x264 encodes, so that the GPU has no session. A change waits for the next
 * keyframe. */
void encoder_set_software(struct encoder *e, bool is_software);
/* Lowers the preset's quality. Call it before the first frame, or after encoder_flush. */
void encoder_set_crf_offset(struct encoder *e, double offset);
/* `picture` NULL: the last one again, or a black one. Times ascend. `captions` may be NULL. */
int encoder_push(struct encoder *e, const struct AVFrame *picture, int64_t pts, bool key,
                 const struct sei_captions *captions, struct error *err);
/* Outputs all remaining frames. The next one is a keyframe. */
int encoder_flush(struct encoder *e, struct error *err);
/* Size of the result for a source: `lines` on its shorter side, even numbers, never larger. */
void encoder_size(const struct codec_video *source, uint32_t lines, uint32_t *ret_width,
                  uint32_t *ret_height);

#endif
