#include "media/package/join.h"

#include <stdlib.h>
#include <string.h>

#include "base/crc32c.h"
#include "media/package/repack.h"

void join_init(struct join *j)
{
    *j = (struct join){.video_end = -1, .audio_end = -1};
    pending_init(&j->audio);
}

static void forget_result(struct join *j)
{
    free(j->video_samples);
    j->video_samples = NULL;
    pending_close(&j->audio);
}

void join_close(struct join *j)
{
    forget_result(j);
    join_init(j);
}

void join_config(struct join *j, const struct bytes *init, const struct codec_audio *audio)
{
    join_close(j);
    j->init_crc32c = crc32c(0, init->data, init->len);
    if (audio != NULL) {
        j->codec = *audio;
    }
}

/* Rounds to the nearest. */
static int64_t convert(int64_t time, int64_t from_hz, int64_t to_hz)
{
    return (time / from_hz * to_hz) + (((time % from_hz * to_hz) + (from_hz / 2)) / from_hz);
}

void join_follow(struct join *j, const struct wire_join *previous)
{
    if (previous->ends.init_crc32c == 0) {
        return;
    }
    j->video_end = previous->end + previous->ends.video_ticks;
    j->audio_end =
        convert(previous->end + previous->ends.audio_ticks, CMAF_VIDEO_HZ, j->codec.sample_rate);
    j->moves_video = j->video_end >= 0;
    j->moves_audio = j->audio_end >= 0;
}

static int64_t end_of(const struct cmaf_run *run)
{
    int64_t end = run->dts;
    for (uint32_t i = 0; i < run->n_samples; i++) {
        end += run->samples[i].duration;
    }
    return end;
}

/* An encoded rendition ends late if the source lost its last B-frames. The first frames of the
 * next session then become shorter, down to one tick each. */
static void absorb_overlap(struct cmaf_sample *samples, uint32_t n_samples, int64_t overlap)
{
    for (uint32_t i = 0; overlap > 0 && i < n_samples; i++) {
        const int64_t spare = (int64_t)samples[i].duration - 1;
        const int64_t taken = overlap < spare ? overlap : spare;
        samples[i].duration = (uint32_t)(samples[i].duration - taken);
        overlap -= taken;
    }
}

static int move_video(struct join *j, struct cmaf_run *video)
{
    const int64_t hole = video->dts - j->video_end;
    j->moves_video = false;
    if (end_of(video) - j->video_end < video->n_samples ||
        video->samples[0].duration + hole > UINT32_MAX) {
        return 0;
    }
    const size_t size = video->n_samples * sizeof(*video->samples);
    j->video_samples = malloc(size);
    if (j->video_samples == NULL) {
        return WEIR_ENOMEM;
    }
    memcpy(j->video_samples, video->samples, size);
    if (hole >= 0) {
        j->video_samples[0].duration += (uint32_t)hole;
    } else {
        absorb_overlap(j->video_samples, video->n_samples, -hole);
    }
    video->samples = j->video_samples;
    video->dts = j->video_end;
    return 0;
}

static int move_audio(struct join *j, struct cmaf_run *audio)
{
    const int64_t own_end = end_of(audio);
    const int rc = repack_audio(audio, j->audio_end, &j->codec, &j->audio);
    if (rc != 0) {
        return rc;
    }
    *audio = pending_run(&j->audio, j->audio.n);
    j->moves_audio = end_of(audio) != own_end;
    return 0;
}

int join_part(struct join *j, struct packager_part *part)
{
    forget_result(j);
    if (part->video.n_samples > 0) {
        const int rc = j->moves_video ? move_video(j, &part->video) : 0;
        if (rc != 0) {
            return rc;
        }
        j->video_end = end_of(&part->video);
    }
    if (part->audio.n_samples > 0) {
        const int rc = j->moves_audio ? move_audio(j, &part->audio) : 0;
        if (rc != 0) {
            return rc;
        }
        j->audio_end = end_of(&part->audio);
    }
    return 0;
}

struct wire_ends join_ends(const struct join *j, const struct packager_part *part)
{
    const int64_t end = part->start + part->duration;
    const bool has_audio = j->audio_end >= 0 && j->codec.sample_rate > 0;
    const int64_t video = j->video_end >= 0 ? j->video_end - end : 0;
    const int64_t audio =
        has_audio ? convert(j->audio_end, j->codec.sample_rate, CMAF_VIDEO_HZ) - end : 0;
    if (llabs(video) > INT32_MAX || llabs(audio) > INT32_MAX) {
        return (struct wire_ends){0};
    }
    return (struct wire_ends){j->init_crc32c, (int32_t)video, (int32_t)audio};
}
