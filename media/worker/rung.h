/* One encoded rendition: takes the decoded pictures and the parts of the source.
 *
 * It has a key frame at the start of every segment, and wherever the source has one. A thin rung
 * encodes only the source's key frames, and repeats them once a part. That costs next to nothing,
 * and its playlist stays complete. One thread at a time. */
#ifndef MEDIA_WORKER_RUNG_H
#define MEDIA_WORKER_RUNG_H

#include "media/package/follower.h"
#include "media/package/rendition.h"
#include "media/worker/decoder.h"
#include "media/worker/encoding/file_encoder.h"
#include "media/worker/sink.h"

struct rung {
    struct rendition what;
    struct sink *sink;
    const struct codec_video *source;
    struct encoder *encoder; /* NULL: not open */
    struct follower follower;
    struct sei_captions captions; /* of pictures that were left out */
    int64_t encoded, before;      /* times of the last two pictures that the encoder got */
    bool thin, key_due, skipping;
    bool is_cheap;              /* it uses PRESET_LIVE_CHEAP; the owner sets it */
    bool is_refused, is_frugal; /* by the node's budget: it must be thin; it must be cheap */
    struct rung_file {
        uint32_t frame_ticks;         /* 0: the rung is live */
        struct file_encoder *encoder; /* replaces the other one */
        bool has_segment;             /* the encoder holds a complete one, with this limit: */
        size_t limit_bytes;
    } file;
};

/* `source` is borrowed; it may change after rung_flush. */
void rung_init(struct rung *r, const struct rendition *what, const struct codec_video *source,
               struct sink *sink);
/* For a file or a recording whose frames last `frame_ticks` (file_encoder.h). Call it before the
 * first frame. Each part must be a whole segment. If it is independent, its `video.len` limits the
 * rung's bytes. */
void rung_use_file_profile(struct rung *r, uint32_t frame_ticks);
void rung_close(struct rung *r);
void rung_set_thin(struct rung *r, bool thin);
/* A part comes before the pictures behind it. */
int rung_part(struct rung *r, const struct follower_part *part);
int rung_picture(struct rung *r, const struct AVFrame *picture, struct error *err);
/* False if it would leave out the picture at `pts`, after those that the decoder holds. */
bool rung_needs(const struct rung *r, const struct delayed_frames *delayed, int64_t pts);
/* What it needs of the decoder at its size and preset. */
enum decoder_deblocking rung_deblocking(const struct rung *r);
/* No more pictures come for the present parts. */
int rung_fill(struct rung *r, struct error *err);
/* The same, and completes them. */
int rung_flush(struct rung *r, struct error *err);

/* Of the source's parts since its last configuration. */
struct rung_rates {
    uint32_t frame_rate_milli, sound_bps;
    uint32_t target_ms; /* 0: undecided */
};
/* Frees its encoder and all that is unfinished, after its sink has stopped. */
void rung_reset(struct rung *r);
/* Gives the sink its configuration without any input: encodes one black picture. */
int rung_probe(struct rung *r, const struct codec_audio *audio, struct error *err);
/* sink_pause, with the rates that the rung would have. */
int rung_pause(struct rung *r, const struct rung_rates *source);

#endif
