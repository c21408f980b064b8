#include "media/worker/chunker.h"

#include <string.h>
#include <sys/param.h>

#define STEP_TICKS_MIN (CMAF_VIDEO_HZ / 60)
#define SOUND_MAX      1024 /* frames that wait for their picture */
#define MOMENT_SIZE    sizeof(int64_t)
/* Encoders round decoding and composition times to ms, each by itself. */
#define ROUNDING_TICKS (2 * CMAF_VIDEO_HZ / 1000)

/* Precedes each frame in `kept`. A lent picture is only inserted when the frame is sent. */
struct kept_head {
    size_t len;
    const uint8_t *lent;
    size_t lent_len, sound_len; /* the sound follows it, and ends the frame */
};

void chunker_init(struct chunker *c, struct outlet *outlet, uint8_t rendition)
{
    *c = (struct chunker){.outlet = outlet, .rendition = rendition};
    pthread_mutex_init(&c->lock, NULL);
    bytes_init(&c->kept, CHUNKER_KEPT_MAX);
    bytes_init(&c->scratch, CHUNKER_KEPT_MAX);
    pending_init(&c->sound);
    bytes_init(&c->moments, SOUND_MAX * MOMENT_SIZE);
}

void chunker_close(struct chunker *c)
{
    bytes_close(&c->kept);
    bytes_close(&c->scratch);
    pending_close(&c->sound);
    bytes_close(&c->moments);
    pthread_mutex_destroy(&c->lock);
}

/* Sends the kept frames from that position on. */
static void send_kept(struct chunker *c, size_t at)
{
    struct bytes out;
    bytes_init(&out, CHUNKER_KEPT_MAX);
    while (at < c->kept.len) {
        struct kept_head head;
        memcpy(&head, c->kept.data + at, sizeof(head));
        const uint8_t *frame = c->kept.data + at + sizeof(head);
        size_t begin = out.len, sound_at = head.len - head.sound_len;
        bytes_put(&out, frame, sound_at);
        bytes_put(&out, head.lent, head.lent_len);
        bytes_put(&out, frame + sound_at, head.sound_len);
        if (head.lent_len > 0) {
            wire_seal(&out, begin);
        }
        at += sizeof(head) + head.len;
    }
    if (outlet_send(c->outlet, &out) != 0) {
        bytes_reset(&c->kept);
    }
}

void chunker_watch(struct chunker *c, const struct wire_watch *watch)
{
    pthread_mutex_lock(&c->lock);
    c->watched = (watch->wanted >> c->rendition & 1) != 0;
    if ((watch->repeated >> c->rendition & 1) != 0) {
        send_kept(c, 0);
    }
    pthread_mutex_unlock(&c->lock);
}

void chunker_forget(struct chunker *c)
{
    pthread_mutex_lock(&c->lock);
    bytes_reset(&c->kept);
    pthread_mutex_unlock(&c->lock);
}

/* --- Sound --- */

static void drop_sound(struct chunker *c, uint32_t n)
{
    const struct cmaf_run run = pending_run(&c->sound, n);
    pending_drop(&c->sound, &run);
    bytes_consume(&c->moments, MIN(n * MOMENT_SIZE, c->moments.len));
}

static void forget_sound(struct chunker *c)
{
    pending_close(&c->sound);
    bytes_reset(&c->moments);
}

void chunker_audio_config(struct chunker *c, const struct codec_audio *audio)
{
    pthread_mutex_lock(&c->lock);
    c->audio = *audio;
    c->audio_is_new = true;
    forget_sound(c);
    pthread_mutex_unlock(&c->lock);
}

void chunker_audio(struct chunker *c, const struct wire_audio *frame)
{
    pthread_mutex_lock(&c->lock);
    const struct cmaf_sample sample = {codec_audio_samples(&c->audio, frame->data, frame->len),
                                       (uint32_t)frame->len, 0, true};
    if (c->sound.n == SOUND_MAX) {
        drop_sound(c, SOUND_MAX / 4);
    }
    if (pending_add(&c->sound, frame->samples, sample, frame->data, NULL) < 0) {
        forget_sound(c);
    }
    pthread_mutex_unlock(&c->lock);
}

void chunker_moment(struct chunker *c, int64_t moment)
{
    pthread_mutex_lock(&c->lock);
    for (size_t i = c->moments.len / MOMENT_SIZE; i < c->sound.n; i++) {
        bytes_put_le64(&c->moments, (uint64_t)moment);
    }
    if (bytes_error(&c->moments) != 0) {
        forget_sound(c);
    }
    pthread_mutex_unlock(&c->lock);
}

/* The number of frames that the source has sent before that moment. */
static uint32_t sound_before(const struct chunker *c, int64_t moment)
{
    size_t end = c->moments.len;
    while (end > 0 && (int64_t)load_le64(c->moments.data + end - MOMENT_SIZE) >= moment) {
        end -= MOMENT_SIZE;
    }
    return (uint32_t)(end / MOMENT_SIZE);
}

/* --- Chunks --- */

static void keep_chunk(struct chunker *c, const struct wire_chunk *chunk,
                       const struct cmaf_run *video, size_t sound_len)
{
    struct kept_head head = {.lent = video->lent != NULL ? video->lent[0] : NULL,
                             .lent_len = video->lent_len,
                             .sound_len = sound_len};
    size_t at = c->kept.len;
    c->lent_len = (at > 0 ? c->lent_len : 0) + head.lent_len;
    bytes_put(&c->kept, &head, sizeof(head));
    wire_put_chunk(&c->kept, chunk);
    if (bytes_error(&c->kept) == 0) {
        head.len = c->kept.len - at - sizeof(head);
        memcpy(c->kept.data + at, &head, sizeof(head));
    }
}

/* `head` has the times, and of a key frame the codecs; its init segment is in c->scratch. */
static void send_chunk(struct chunker *c, const struct wire_chunk *head,
                       const struct cmaf_run *video, uint32_t n_sound)
{
    char caption[CAPTIONS_TEXT_MAX];
    size_t at = c->kept.len, init = c->scratch.len;
    const struct cmaf_run audio = pending_run(&c->sound, n_sound);
    cmaf_put_fragment(&c->scratch, ++c->sequence, video, &audio);
    drop_sound(c, n_sound);
    if (bytes_error(&c->scratch) == 0) {
        struct wire_chunk chunk = *head;
        chunk.rendition = c->rendition;
        chunk.wall_ms = c->epoch_ms;
        chunk.init = (struct wire_span){c->scratch.data, init};
        chunk.caption = (struct wire_span){caption, outlet_caption(c->outlet, caption)};
        chunk.fragment = (struct wire_span){c->scratch.data + init, c->scratch.len - init};
        keep_chunk(c, &chunk, video, audio.len);
    }
    if (bytes_error(&c->scratch) != 0 || bytes_error(&c->kept) != 0 ||
        c->kept.len + c->lent_len > CHUNKER_KEPT_MAX) {
        bytes_reset(&c->kept);
    } else if (c->watched) {
        send_kept(c, at);
    }
    bytes_reset(&c->scratch);
}

/* Leaves the sound that begins with this key frame. */
static void end_group(struct chunker *c, const struct wire_video *key)
{
    uint32_t owed = sound_before(c, key->dts + key->composition - ROUNDING_TICKS);
    const struct wire_chunk head = {.dts = c->last_dts + 1, .composition = c->clock.delay};
    if (c->kept.len == 0) {
        drop_sound(c, owed);
    } else if (owed > 0 && !c->audio_is_new && head.dts < key->dts) {
        send_chunk(c, &head, &(struct cmaf_run){0}, owed);
    }
    bytes_reset(&c->kept);
}

/* Without the next picture, this one is declared as long as the last.
 *
 * When decoding times step by more than two durations, browsers discard all pictures up to the next
 * key frame (Media Source Extensions, "coded frame processing"). So a picture behind a gap is
 * decoded early, and shown at its time. */
static void send_picture(struct chunker *c, const struct wire_chunk *head,
                         const struct wire_video *frame, int64_t next)
{
    int64_t moment = moment_next(&c->clock, frame), step = frame->dts - c->last_dts;
    bool follows = c->sequence > 0 && step > 0 && step <= CMAF_VIDEO_HZ;
    int64_t dts = follows ? MIN(frame->dts, c->declared_dts_max) : frame->dts;
    int64_t duration = follows ? MAX(step, STEP_TICKS_MIN) : CMAF_VIDEO_HZ / 30;
    int64_t sound_end = moment + ROUNDING_TICKS;
    if (next > moment) {
        duration = MIN(next - moment, INT32_MAX);
        sound_end = next - ROUNDING_TICKS;
    }
    const struct cmaf_sample sample = {(uint32_t)duration, (uint32_t)frame->len,
                                       (int32_t)(frame->dts + frame->composition - dts),
                                       frame->key};
    struct cmaf_run video = {.dts = dts, .samples = &sample, .n_samples = 1};
    if (pool_view_has(&c->outlet->pool, frame->data)) {
        video.lent = &frame->data;
        video.lent_len = frame->len;
    } else {
        video.data = frame->data;
        video.len = frame->len;
    }
    send_chunk(c, head, &video, c->audio_is_new ? 0 : sound_before(c, sound_end));
    c->last_dts = frame->dts;
    c->declared_dts_max = dts + 2 * duration - 1;
}

void chunker_video(struct chunker *c, const struct wire_video *frame,
                   const struct codec_video *config, int64_t next)
{
    char codecs[CMAF_CODECS_MAX];
    struct wire_chunk head = {
        .key = frame->key, .dts = frame->dts, .composition = frame->composition};
    pthread_mutex_lock(&c->lock);
    if (frame->key) {
        const struct codec_audio *audio = c->audio.sample_rate > 0 ? &c->audio : NULL;
        end_group(c, frame);
        c->audio_is_new = false;
        c->epoch_ms = outlet_epoch_ms(c->outlet, frame->dts + frame->composition + ROUNDING_TICKS);
        cmaf_codecs(config, audio, codecs);
        head.codecs = (struct wire_span){codecs, strlen(codecs)};
        cmaf_put_init(&c->scratch, config, audio);
    }
    if (frame->key || c->kept.len > 0) {
        send_picture(c, &head, frame, next);
    }
    pthread_mutex_unlock(&c->lock);
}
