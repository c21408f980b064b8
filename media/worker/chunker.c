#include "media/worker/chunker.h"

#include <string.h>

#define STEP_TICKS_MIN (CMAF_VIDEO_HZ / 60)
#define SOUND_MAX      256 /* frames without a picture */

void chunker_init(struct chunker *c, struct outlet *outlet, uint8_t rendition)
{
    *c = (struct chunker){.outlet = outlet, .rendition = rendition};
    pthread_mutex_init(&c->lock, NULL);
    bytes_init(&c->kept, CHUNKER_KEPT_MAX);
    bytes_init(&c->scratch, CHUNKER_KEPT_MAX);
    pending_init(&c->sound);
}

void chunker_close(struct chunker *c)
{
    bytes_close(&c->kept);
    bytes_close(&c->scratch);
    pending_close(&c->sound);
    pthread_mutex_destroy(&c->lock);
}

void chunker_watch(struct chunker *c, const struct wire_watch *watch)
{
    pthread_mutex_lock(&c->lock);
    c->watched = (watch->wanted >> c->rendition & 1) != 0;
    if ((watch->repeated >> c->rendition & 1) != 0) {
        (void)outlet_write(c->outlet, c->kept.data, c->kept.len);
    }
    pthread_mutex_unlock(&c->lock);
}

void chunker_audio_config(struct chunker *c, const struct codec_audio *audio)
{
    pthread_mutex_lock(&c->lock);
    c->audio = *audio;
    c->audio_is_new = true;
    pending_close(&c->sound);
    pthread_mutex_unlock(&c->lock);
}

void chunker_audio(struct chunker *c, const struct wire_audio *frame)
{
    pthread_mutex_lock(&c->lock);
    const struct cmaf_sample sample = {codec_audio_samples(&c->audio, frame->data, frame->len),
                                       (uint32_t)frame->len, 0, true};
    if (c->sound.n == SOUND_MAX ||
        pending_add(&c->sound, frame->samples, sample, frame->data, NULL) < 0) {
        pending_close(&c->sound);
    }
    pthread_mutex_unlock(&c->lock);
}

/* The next picture is unknown: this one is declared as long as the last. */
static void put_fragment(struct chunker *c, const struct wire_video *frame)
{
    int64_t step = frame->dts - c->last_dts;
    step = c->sequence == 0 || step > CMAF_VIDEO_HZ ? CMAF_VIDEO_HZ / 30 : step;
    const struct cmaf_sample sample = {(uint32_t)(step < STEP_TICKS_MIN ? STEP_TICKS_MIN : step),
                                       (uint32_t)frame->len, frame->composition, frame->key};
    const struct cmaf_run video = {frame->dts, &sample, 1, frame->data, frame->len};
    const struct cmaf_run audio = pending_run(&c->sound, c->audio_is_new ? 0 : c->sound.n);
    cmaf_put_fragment(&c->scratch, ++c->sequence, &video, &audio);
    pending_drop(&c->sound, &audio);
    c->last_dts = frame->dts;
}

static int put_chunk(struct chunker *c, const struct wire_video *frame,
                     const struct codec_video *config)
{
    char codecs[CMAF_CODECS_MAX] = "", caption[CAPTIONS_TEXT_MAX];
    const struct codec_audio *audio = c->audio.sample_rate > 0 ? &c->audio : NULL;
    bytes_reset(&c->scratch);
    if (frame->key) {
        c->audio_is_new = false;
        cmaf_codecs(config, audio, codecs);
        cmaf_put_init(&c->scratch, config, audio);
    }
    size_t init = c->scratch.len;
    put_fragment(c, frame);
    if (bytes_error(&c->scratch) != 0) {
        return bytes_error(&c->scratch);
    }
    const struct wire_chunk chunk = {.rendition = c->rendition,
                                     .key = frame->key,
                                     .dts = frame->dts,
                                     .composition = frame->composition,
                                     .wall_ms = c->outlet->start.wall_ms,
                                     .codecs = {codecs, strlen(codecs)},
                                     .init = {c->scratch.data, init},
                                     .caption = {caption, outlet_caption(c->outlet, caption)},
                                     .fragment = {c->scratch.data + init, c->scratch.len - init}};
    wire_put_chunk(&c->kept, &chunk);
    return bytes_error(&c->kept);
}

void chunker_video(struct chunker *c, const struct wire_video *frame,
                   const struct codec_video *config)
{
    pthread_mutex_lock(&c->lock);
    if (frame->key) {
        bytes_reset(&c->kept);
    }
    size_t at = c->kept.len;
    if ((!frame->key && at == 0) || put_chunk(c, frame, config) < 0) {
        bytes_reset(&c->kept);
    } else if (c->watched) {
        (void)outlet_write(c->outlet, c->kept.data + at, c->kept.len - at);
    }
    pthread_mutex_unlock(&c->lock);
}
