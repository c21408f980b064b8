/* Instant mode of one rendition: a CHUNK for each picture, with the sound since the last one.
 *
 * Chunks are sent only while somebody watches. Those since the last key frame are kept for the next
 * viewer. Nothing depends on them, so a failure only costs the chunks up to the next key frame. Any
 * thread. */
#ifndef MEDIA_WORKER_CHUNKER_H
#define MEDIA_WORKER_CHUNKER_H

#include "media/package/pending.h"
#include "media/worker/outlet.h"

#define CHUNKER_KEPT_MAX (16u << 20)

struct chunker {
    struct outlet *outlet;
    uint8_t rendition;
    pthread_mutex_t lock;
    bool watched;
    struct bytes kept, scratch;
    struct codec_audio audio; /* sample_rate 0: none */
    bool audio_is_new;        /* no key frame has announced it */
    struct pending sound;
    int64_t last_dts;
    uint32_t sequence;
};

void chunker_init(struct chunker *c, struct outlet *outlet, uint8_t rendition);
void chunker_close(struct chunker *c);
void chunker_watch(struct chunker *c, const struct wire_watch *watch);
void chunker_audio_config(struct chunker *c, const struct codec_audio *audio);
void chunker_audio(struct chunker *c, const struct wire_audio *frame);
/* Key frames need their `config`. */
void chunker_video(struct chunker *c, const struct wire_video *frame,
                   const struct codec_video *config);

#endif
