#include "media/worker/sound.h"

#include "media/codec/aac.h"

#define GAP_FRAMES_MAX 4096

void sound_init(struct sound *s)
{
    *s = (struct sound){.next = -1};
    pending_init(&s->frames);
}

void sound_close(struct sound *s)
{
    downmix_free(s->downmix);
    pending_close(&s->frames);
    sound_init(s);
}

int sound_config(struct sound *s, const struct codec_audio *in, struct error *err)
{
    if (in->id != CODEC_AAC || aac_channel_config(in->config, in->config_len) == 0) {
        return sound_convert(s, in, err);
    }
    sound_close(s);
    s->codec = *in;
    return 0;
}

bool sound_needs_conversion(const struct codec_audio *in, const struct wire_start *start)
{
    return in->id != CODEC_AAC || (start->mixes_to_stereo && codec_audio_is_surround(in));
}

int sound_convert(struct sound *s, const struct codec_audio *in, struct error *err)
{
    size_t len = 0;
    sound_close(s);
    int rc = downmix_new(in->config, in->config_len, &s->downmix, err);
    const uint8_t *config = rc == 0 ? downmix_config(s->downmix, &len) : NULL;
    return rc < 0 ? rc : codec_audio_parse(config, len, &s->codec, err);
}

static void forget_taken(struct sound *s)
{
    pending_drop(&s->frames, &s->taken);
    s->taken = (struct cmaf_run){0};
}

static int append(struct sound *s, int64_t at, const uint8_t *data, size_t len)
{
    const struct cmaf_sample sample = {s->codec.frame_samples, (uint32_t)len, 0, true};
    forget_taken(s);
    s->next = at + sample.duration;
    return pending_add(&s->frames, at, sample, data, NULL);
}

static int fill(struct sound *s, int64_t end)
{
    uint8_t silence[CODEC_SILENCE_MAX];
    int rc = 0;
    for (unsigned i = 0; rc == 0 && i < GAP_FRAMES_MAX && s->next + s->codec.frame_samples <= end;
         i++) {
        size_t len = codec_audio_silence(&s->codec, silence);
        rc = len == 0 ? 0 : append(s, s->next, silence, len);
    }
    return rc;
}

static int add(void *data, const struct wire_audio *frame)
{
    struct sound *s = data;
    if (frame->samples < 0 || frame->samples < s->next) {
        return 0;
    }
    int rc = s->next < 0 ? 0 : fill(s, frame->samples);
    return rc < 0 ? rc : append(s, frame->samples, frame->data, frame->len);
}

int sound_frame(struct sound *s, const struct wire_audio *frame)
{
    if (s->codec.sample_rate == 0) {
        return 0;
    }
    return s->downmix != NULL ? downmix_frame(s->downmix, frame, add, s) : add(s, frame);
}

int sound_run(struct sound *s, const struct cmaf_run *run)
{
    struct wire_audio frame = {.samples = run->dts, .data = run->data};
    int rc = 0;
    for (uint32_t i = 0; rc == 0 && i < run->n_samples; i++) {
        frame.len = run->samples[i].size;
        rc = sound_frame(s, &frame);
        frame.samples += run->samples[i].duration;
        frame.data += frame.len;
    }
    return rc;
}

struct cmaf_run sound_take(struct sound *s)
{
    forget_taken(s);
    return s->taken = pending_run(&s->frames, s->frames.n);
}

/* One frame is saved for the next part, which may be too short to get one. */
int sound_take_alone(struct sound *s, const struct packager_part *part, struct cmaf_run *ret_run)
{
    int64_t rate = s->codec.sample_rate;
    forget_taken(s);
    s->next = s->next < 0 ? part->start * rate / CMAF_VIDEO_HZ : s->next;
    int rc = fill(s, (part->start + part->duration - SOUND_MISSING_TICKS) * rate / CMAF_VIDEO_HZ);
    if (rc == 0 && s->frames.n == 0) {
        rc = fill(s, s->next + s->codec.frame_samples);
    }
    *ret_run = s->taken = pending_run(&s->frames, s->frames.n - (s->frames.n > 1 && !part->last));
    return rc;
}
