#include "media/intake/timeline.h"

#include <assert.h>
#include <stdlib.h>

#define TICKS_PER_MS       (TIMELINE_HZ / 1000)
#define JOIN_MS            5000 /* a track joins the other's epoch when its raw time is this near */
#define COMPOSITION_MAX_MS 10000 /* larger ones are invalid */
#define ALIGN_MS           30    /* a mean distance to correct, if frames are short enough */
#define CORRECT_EVERY      4     /* frames between two corrections */
#define OVERLAP_FRAMES_MAX 512   /* about 10 s: beyond, the encoder's times are invalid */

void timeline_init(struct timeline *t, int64_t start_ms)
{
    assert(start_ms >= 0);
    *t = (struct timeline){.start_ms = start_ms, .video_ticks = -1, .audio_samples = -1};
}

void timeline_set_audio(struct timeline *t, uint32_t sample_rate, uint32_t frame_samples)
{
    assert(sample_rate > 0 && frame_samples > 0);
    if (t->audio_samples >= 0 && t->sample_rate != sample_rate) {
        t->audio_samples = t->audio_samples * sample_rate / t->sample_rate;
    }
    t->sample_rate = sample_rate;
    t->frame_samples = frame_samples;
    t->align = (struct timeline_align){0};
}

/* --- From the encoder's times to the timeline --- */

static bool is_near(const struct timeline_track *other, uint32_t wire_ms)
{
    int32_t apart = (int32_t)(wire_ms - other->wire_ms);
    return other->started && apart > -JOIN_MS && apart < JOIN_MS;
}

static void join(struct timeline_track *track, const struct timeline_track *other, uint32_t wire_ms)
{
    track->raw_ms = other->raw_ms + (int32_t)(wire_ms - other->wire_ms);
    track->offset_ms = other->offset_ms;
    track->epoch = other->epoch;
}

/* Handles a track's first packet, or one after a jump. It uses the other track's mapping if that
 * fits, else a new one that continues at the end of both tracks. */
static void begin_epoch(struct timeline *t, struct timeline_track *track,
                        const struct timeline_track *other, uint32_t wire_ms)
{
    bool newer = !track->started || other->epoch > track->epoch;
    if (newer && is_near(other, wire_ms)) {
        join(track, other, wire_ms);
    } else {
        int64_t at = t->start_ms;
        if (track->started || other->started) {
            int64_t last = track->out_ms > other->out_ms ? track->out_ms : other->out_ms;
            at = last + (track->step_ms > 0 ? track->step_ms : 1); /* a frame later */
            t->epoch++;
        }
        track->raw_ms = wire_ms;
        track->offset_ms = at - (int64_t)wire_ms;
        track->epoch = t->epoch;
    }
    track->wire_ms = wire_ms;
    track->high_ms = track->raw_ms;
    track->n_behind = 0;
    track->started = true;
}

static void advance(struct timeline_track *track, int32_t step)
{
    track->raw_ms += step;
    if (track->raw_ms >= track->high_ms) {
        track->high_ms = track->raw_ms;
        track->step_ms = step;
    }
    bool behind = track->high_ms - track->raw_ms > TIMELINE_STEP_MS;
    track->n_behind = behind ? track->n_behind + 1 : 0;
}

static int64_t map(struct timeline *t, struct timeline_track *track,
                   const struct timeline_track *other, uint32_t wire_ms)
{
    int32_t step = (int32_t)(wire_ms - track->wire_ms); /* undoes the wrap */
    /* Only this track was paused if the other has continued in the same epoch. */
    bool paused =
        step > TIMELINE_AHEAD_MS && other->epoch == track->epoch && is_near(other, wire_ms);
    /* Pictures without sound may be a slide show. */
    bool alone = !other->started || track->out_ms - other->out_ms > TIMELINE_BACK_MS;
    paused = paused || (track == &t->video && alone && step <= TIMELINE_SLIDE_MS);
    if (!track->started || step < -TIMELINE_BACK_MS || (step > TIMELINE_AHEAD_MS && !paused)) {
        begin_epoch(t, track, other, wire_ms);
    } else {
        track->wire_ms = wire_ms;
        advance(track, step);
    }
    int64_t out = track->raw_ms + track->offset_ms;
    track->out_ms = out > 0 ? out : 0;
    return track->out_ms;
}

int64_t timeline_predict(const struct timeline *t, bool is_video, uint32_t wire_ms)
{
    struct timeline copy = *t;
    return is_video ? map(&copy, &copy.video, &copy.audio, wire_ms)
                    : map(&copy, &copy.audio, &copy.video, wire_ms);
}

/* --- Video --- */

void timeline_video(struct timeline *t, uint32_t wire_ms, int32_t composition_ms, int64_t *ret_dts,
                    int32_t *ret_composition)
{
    if (composition_ms > COMPOSITION_MAX_MS || composition_ms < -COMPOSITION_MAX_MS) {
        composition_ms = 0;
    }
    int64_t wanted = map(t, &t->video, &t->audio, wire_ms) * TICKS_PER_MS;
    int64_t dts = wanted > t->video_ticks ? wanted : t->video_ticks + 1;
    /* Times already covered are not shown again. */
    int64_t pts = (t->video.n_behind > 0 ? dts : wanted) + composition_ms * TICKS_PER_MS;
    t->video_ticks = dts;
    *ret_dts = dts;
    *ret_composition = (int32_t)(pts - dts);
}

int64_t timeline_fill_video(struct timeline *t, int64_t at_ms)
{
    int64_t wanted = at_ms * TICKS_PER_MS;
    t->video_ticks = wanted > t->video_ticks ? wanted : t->video_ticks + 1;
    return t->video_ticks;
}

/* --- Sound --- */

static int64_t samples_of(const struct timeline *t, int64_t ms)
{
    return ms * t->sample_rate / 1000;
}

/* The distance to correct, in samples. After a correction by one frame it must be clearly smaller
 * on the other side, or corrections would alternate. */
static int64_t tolerance(const struct timeline *t)
{
    int64_t frame = t->frame_samples, usual = frame * 3 / 4, limit = samples_of(t, ALIGN_MS);
    int64_t least = frame * 11 / 20;
    usual = usual < limit ? usual : limit;
    return usual > least ? usual : least;
}

/* Runs at the end of a window. Ignores times that do not advance about as fast as the sound: some
 * encoders stamp all sound with 0. */
static void judge(struct timeline *t)
{
    struct timeline_align *a = &t->align;
    int64_t frame = t->frame_samples;
    int64_t played = frame * (a->n - 1);
    int64_t stamped = samples_of(t, t->audio.raw_ms - a->begin_ms);
    int64_t mean = a->late_sum / (int64_t)a->n;
    if (stamped > played * 3 / 4 && stamped < played * 5 / 4 && llabs(mean) > tolerance(t)) {
        int64_t n = (llabs(mean) + frame / 2) / frame;
        n = n < 1 ? 1 : n > TIMELINE_ALIGN_FRAMES ? TIMELINE_ALIGN_FRAMES : n;
        a->correct = mean > 0 ? (int)n : -(int)n;
    }
    a->n = 0;
    a->late_sum = 0;
}

/* Returns the number of frames to add before this one; -1: drop it. */
static int align(struct timeline *t, int64_t late)
{
    struct timeline_align *a = &t->align;
    if (a->correct != 0) {
        if (++a->n_since < CORRECT_EVERY) {
            return 0;
        }
        a->n_since = 0;
        int sign = a->correct > 0 ? 1 : -1;
        a->correct -= sign;
        return -sign;
    }
    if (a->n++ == 0) {
        a->begin_ms = t->audio.raw_ms;
    }
    a->late_sum += late;
    if (a->n == TIMELINE_ALIGN_FRAMES) {
        judge(t);
    }
    return 0;
}

/* True when this frame's place already has sound: silence, or sound from before the clock was set
 * back. */
static bool overlaps(struct timeline *t, int64_t late)
{
    if (t->audio.n_behind == TIMELINE_STEP_PACKETS) {
        t->n_overlap = OVERLAP_FRAMES_MAX;
    }
    if (t->n_overlap == 0) {
        return false;
    }
    if (late <= (int64_t)t->frame_samples / 2) {
        t->n_overlap = 0;
        return false;
    }
    return --t->n_overlap > 0;
}

int timeline_audio(struct timeline *t, uint32_t wire_ms, int64_t *ret_samples)
{
    assert(t->sample_rate > 0);
    int64_t wanted = samples_of(t, map(t, &t->audio, &t->video, wire_ms));
    int64_t missing = 0;
    if (t->audio_samples < 0) {
        t->audio_samples = wanted;
    }
    int64_t late = t->audio_samples - wanted;
    if (overlaps(t, late)) {
        return -1;
    }
    if (t->audio.n_behind > 0) {
        /* Out of order, or the next packets will reveal a step. */
    } else if (-late > samples_of(t, TIMELINE_GAP_MS)) {
        missing = -late / t->frame_samples;
        t->align = (struct timeline_align){0};
        if (missing > TIMELINE_MISSING_MAX) {
            t->audio_samples = wanted;
            missing = 0;
        }
    } else {
        missing = align(t, late);
        if (missing < 0) {
            return -1;
        }
    }
    *ret_samples = t->audio_samples;
    t->audio_samples += (missing + 1) * t->frame_samples;
    return (int)missing;
}

unsigned timeline_fill_audio(struct timeline *t, int64_t from_ms, int64_t until_ms,
                             int64_t *ret_samples)
{
    assert(t->sample_rate > 0);
    if (t->audio_samples < 0) {
        t->audio_samples = samples_of(t, from_ms);
    }
    int64_t n = (samples_of(t, until_ms) - t->audio_samples) / t->frame_samples;
    if (n <= 0) {
        return 0;
    }
    if (n > TIMELINE_MISSING_MAX) {
        t->audio_samples = samples_of(t, until_ms) - t->frame_samples;
        n = 1;
    }
    *ret_samples = t->audio_samples;
    t->audio_samples += n * t->frame_samples;
    t->n_overlap = OVERLAP_FRAMES_MAX;
    t->align = (struct timeline_align){0};
    return (unsigned)n;
}

int64_t timeline_audio_end_ms(const struct timeline *t)
{
    return t->audio_samples < 0 ? -1 : t->audio_samples * 1000 / t->sample_rate;
}
