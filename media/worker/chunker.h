/* Instant mode of one rendition: a CHUNK for each picture, with sound.
 *
 * A viewer can change renditions at a key frame, because the chunks before it have the same sound
 * in all of them. The source decides: its picture takes the sound that has come since the last one.
 * Other renditions send that sound with their picture of the same moment (moment.h). Sound that a
 * rendition still owes at a key frame is sent before it, in a chunk without a picture.
 *
 * Chunks are sent only while somebody watches. Those since the last key frame are kept for the next
 * viewer. Nothing depends on them, so a failure only costs the chunks up to the next key frame. Any
 * thread. */
#ifndef MEDIA_WORKER_CHUNKER_H
#define MEDIA_WORKER_CHUNKER_H

#include "media/package/pending.h"
#include "media/worker/moment.h"
#include "media/worker/outlet.h"

#define CHUNKER_KEPT_MAX (16u << 20)
#define CHUNKER_UNKNOWN  INT64_MIN

struct chunker {
    struct outlet *outlet;
    uint8_t rendition;
    pthread_mutex_t lock;
    bool watched;
    struct bytes kept, scratch;
    size_t lent_len;          /* of the pictures that `kept` refers to */
    struct codec_audio audio; /* sample_rate 0: none */
    bool audio_is_new;        /* no key frame has announced it */
    struct pending sound;
    struct bytes moments; /* 8 bytes for each frame of `sound` that the source has sent */
    struct moment_clock clock;
    int64_t epoch_ms; /* of the last key frame */
    int64_t last_dts;
    int64_t declared_dts_max; /* for the next picture */
    uint32_t sequence;
};

void chunker_init(struct chunker *c, struct outlet *outlet, uint8_t rendition);
void chunker_close(struct chunker *c);
void chunker_watch(struct chunker *c, const struct wire_watch *watch);
/* Drops the kept chunks, because no pictures follow for now. */
void chunker_forget(struct chunker *c);
void chunker_audio_config(struct chunker *c, const struct codec_audio *audio);
void chunker_audio(struct chunker *c, const struct wire_audio *frame);
/* The source has a picture of this moment. Call it before this rendition gets that picture. */
void chunker_moment(struct chunker *c, int64_t moment);
/* Key frames need their `config`. `next`: the moment of the next picture, or CHUNKER_UNKNOWN. */
void chunker_video(struct chunker *c, const struct wire_video *frame,
                   const struct codec_video *config, int64_t next);

#endif
