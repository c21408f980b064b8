#include "media/package/repack.h"

#include <stdlib.h>
#include <sys/param.h>

#include "base/grow.h"
#include "media/package/unpack.h"

#define SILENCE_MAX_S 10 /* a longer hole stays one */

/* The samples of one track, with the bytes that they borrow. */
struct track {
    int64_t dts, end;
    struct cmaf_sample *samples;
    const uint8_t **bytes;
    size_t n, samples_cap, bytes_cap;
};

struct tracks {
    enum repack_tracks wanted;
    struct track video, audio;
};

struct codecs {
    struct codec_video video;
    struct codec_audio audio;
};

static bool wants_video(enum repack_tracks tracks)
{
    return tracks != REPACK_AUDIO;
}

static bool wants_audio(enum repack_tracks tracks)
{
    return tracks == REPACK_ALL || tracks == REPACK_AUDIO;
}

static void track_close(struct track *t)
{
    free(t->samples);
    free(t->bytes);
}

static int track_add(struct track *t, struct cmaf_sample sample, const uint8_t *bytes)
{
    struct cmaf_sample *samples = grow(t->samples, t->n, &t->samples_cap, sizeof(*samples));
    if (samples == NULL) {
        return WEIR_ENOMEM;
    }
    t->samples = samples;
    const uint8_t **all_bytes = grow(t->bytes, t->n, &t->bytes_cap, sizeof(*all_bytes));
    if (all_bytes == NULL) {
        return WEIR_ENOMEM;
    }
    t->bytes = all_bytes;
    t->samples[t->n] = sample;
    t->bytes[t->n++] = bytes;
    t->end += sample.duration;
    return 0;
}

/* A fragment has one start time for each track. So the last sample lasts until `dts`. */
static void track_reach(struct track *t, int64_t dts)
{
    if (t->n == 0) {
        t->dts = t->end = dts;
        return;
    }
    struct cmaf_sample *last = &t->samples[t->n - 1];
    const int64_t duration = last->duration + (dts - t->end);
    if (duration > 0 && duration <= UINT32_MAX) {
        last->duration = (uint32_t)duration;
        t->end = dts;
    }
}

/* --- Reading --- */

static int read_codecs(const struct repack *what, struct codecs *ret)
{
    int rc = unpack_init(what->init.data, what->init.len, &ret->video, &ret->audio);
    if (rc != 0) {
        return rc;
    }
    const bool has_video = wants_video(what->tracks) && ret->video.config_len > 0;
    const bool has_audio = wants_audio(what->tracks) && ret->audio.config_len > 0;
    return has_video || has_audio ? 0 : WEIR_ENOTFOUND;
}

static int take_sample(void *data, const struct unpack_sample *s)
{
    struct tracks *all = data;
    struct track *t = s->video ? &all->video : &all->audio;
    const bool is_wanted = s->video ? wants_video(all->wanted) : wants_audio(all->wanted);
    if (!is_wanted || (all->wanted == REPACK_FIRST_FRAME && t->n > 0)) {
        return 0;
    }
    track_reach(t, s->dts);
    return track_add(t, s->facts, s->data);
}

static int take_audio_end(void *ret_end, const struct unpack_sample *s)
{
    if (!s->video) {
        *(int64_t *)ret_end = s->dts + s->facts.duration;
    }
    return 0;
}

/* --- Moving --- */

static int64_t samples_of(int64_t ticks, const struct codec_audio *audio)
{
    const int64_t rate = audio->sample_rate;
    const int64_t rest = ticks % CMAF_VIDEO_HZ;
    return (ticks / CMAF_VIDEO_HZ * rate) + (((rest * rate) + (CMAF_VIDEO_HZ / 2)) / CMAF_VIDEO_HZ);
}

/* Makes `ret`, which begins at `start` and keeps the times of the frames that follow. */
static int splice_audio(const struct track *own, int64_t start, const struct codec_audio *codec,
                        uint8_t silence[CODEC_SILENCE_MAX], struct track *ret)
{
    const struct cmaf_sample silent = {.duration = codec->frame_samples,
                                       .size = (uint32_t)codec_audio_silence(codec, silence),
                                       .sync = true};
    int64_t dts = own->dts;
    size_t i = 0;
    while (i + 1 < own->n && dts + (own->samples[i].duration / 2) < start) {
        dts += own->samples[i++].duration;
    }
    int rc = 0;
    ret->dts = ret->end = start;
    while (rc == 0 && silent.size > 0 && ret->end + (silent.duration / 2) < dts) {
        rc = track_add(ret, silent, silence);
    }
    for (; rc == 0 && i < own->n; dts += own->samples[i++].duration) {
        if (ret->n > 0) {
            track_reach(ret, dts);
        }
        rc = track_add(ret, own->samples[i], own->bytes[i]);
    }
    return rc;
}

static int begin_audio_at(int64_t start, const struct codec_audio *codec,
                          uint8_t silence[CODEC_SILENCE_MAX], struct track *audio)
{
    if (start < 0 || llabs(audio->dts - start) > (int64_t)SILENCE_MAX_S * codec->sample_rate) {
        return 0;
    }
    struct track spliced = {0};
    const int rc = splice_audio(audio, start, codec, silence, &spliced);
    track_close(audio);
    *audio = spliced;
    return rc;
}

static int continue_audio(const struct repack *what, const struct codec_audio *codec,
                          uint8_t silence[CODEC_SILENCE_MAX], struct track *audio)
{
    int64_t start = -1;
    int rc = unpack_segment(what->previous.data, what->previous.len, take_audio_end, &start);
    if (rc != 0 || start < 0 || codec->frame_samples == 0) {
        return rc;
    }
    start -= samples_of(what->previous_back_ticks, codec);
    return begin_audio_at(start, codec, silence, audio);
}

static int move_back(const struct repack *what, const struct codec_audio *codec,
                     uint8_t silence[CODEC_SILENCE_MAX], struct tracks *all)
{
    if (all->video.n > 0) {
        all->video.dts -= what->back_ticks;
    }
    if (all->audio.n > 0) {
        all->audio.dts -= samples_of(what->back_ticks, codec);
    }
    if (all->audio.n > 0 && what->previous.data != NULL) {
        const int rc = continue_audio(what, codec, silence, &all->audio);
        if (rc != 0) {
            return rc;
        }
    }
    return all->video.dts < 0 || all->audio.dts < 0 ? WEIR_EINVAL : 0;
}

/* --- Writing --- */

static struct cmaf_run run_of(const struct track *t)
{
    struct cmaf_run run = {.dts = t->dts, .samples = t->samples, .n_samples = (uint32_t)t->n};
    for (size_t i = 0; i < t->n; i++) {
        run.lent_len += t->samples[i].size;
    }
    return run;
}

static void put_samples(const struct track *t, struct bytes *out)
{
    for (size_t i = 0; i < t->n; i++) {
        bytes_put(out, t->bytes[i], t->samples[i].size);
    }
}

static int put_fragment(uint32_t sequence, const struct tracks *all, struct bytes *out)
{
    const struct cmaf_run video = run_of(&all->video), audio = run_of(&all->audio);
    cmaf_put_fragment(out, sequence, &video, &audio);
    bytes_expect(out, out->len + video.lent_len + audio.lent_len);
    put_samples(&all->video, out);
    put_samples(&all->audio, out);
    return bytes_error(out);
}

int repack_init(const struct repack *what, struct bytes *out)
{
    struct codecs codecs;
    int rc = read_codecs(what, &codecs);
    if (rc != 0) {
        return rc;
    }
    const bool has_video = wants_video(what->tracks) && codecs.video.config_len > 0;
    const bool has_audio = wants_audio(what->tracks) && codecs.audio.config_len > 0;
    cmaf_put_init(out, has_video ? &codecs.video : NULL, has_audio ? &codecs.audio : NULL);
    return bytes_error(out);
}

int repack_segment(const struct repack *what, struct bytes *out)
{
    struct codecs codecs;
    struct tracks all = {.wanted = what->tracks};
    uint8_t silence[CODEC_SILENCE_MAX];
    int rc = read_codecs(what, &codecs);
    if (rc == 0) {
        rc = unpack_segment(what->segment.data, what->segment.len, take_sample, &all);
    }
    if (rc == 0) {
        rc = move_back(what, &codecs.audio, silence, &all);
    }
    if (rc == 0) {
        rc = put_fragment(what->sequence, &all, out);
    }
    track_close(&all.video);
    track_close(&all.audio);
    return rc;
}

int repack_audio(const struct cmaf_run *audio, int64_t start, const struct codec_audio *codec,
                 struct pending *out)
{
    struct track t = {.dts = audio->dts, .end = audio->dts};
    uint8_t silence[CODEC_SILENCE_MAX];
    const uint8_t *bytes = audio->data;
    int rc = 0;
    for (uint32_t i = 0; rc == 0 && i < audio->n_samples; i++) {
        rc = track_add(&t, audio->samples[i], bytes);
        bytes += audio->samples[i].size;
    }
    if (rc == 0 && codec->frame_samples > 0) {
        rc = begin_audio_at(start, codec, silence, &t);
    }
    int64_t dts = t.dts;
    for (size_t i = 0; rc == 0 && i < t.n; i++) {
        rc = pending_add(out, dts, t.samples[i], t.bytes[i], NULL);
        dts += t.samples[i].duration;
    }
    track_close(&t);
    return rc;
}
