#include "media/intake/timeline.h"

#include <assert.h>
#include <math.h>
#include <stdlib.h>
#include <sys/param.h>

#define TICKS_PER_MS       (TIMELINE_HZ / 1000)
#define APART_MS           5000 /* the most between tracks whose timestamps belong together */
#define PAUSE_MS           1000 /* muxers interleave more finely */
#define IRREGULAR_MS       150  /* from the usual interval between frames */
#define EARLY_MS           200  /* the node may read a source only every 100 ms */
#define REGULAR_FRAMES     4
#define PACE_MAX           16
#define SLEW               0.1  /* of the video's speed; more could reorder B-frames */
#define FINE_SLEW          0.03 /* for small errors, which are often noise */
#define FINE_MS            100
#define SLEW_MAX_MS        500   /* a larger error is removed at once */
#define SAME_PTS_MS        200   /* frames with one timestamp are spread over at most this */
#define COMPOSITION_MAX_MS 10000 /* larger ones are invalid */
#define ALIGN_MS           30    /* a mean distance to correct, if frames are short enough */
#define CORRECT_EVERY      4     /* frames between two corrections */
#define OVERLAP_FRAMES_MAX 512   /* about 10 s: beyond, the encoder's times are invalid */

void timeline_init(struct timeline *t, int64_t start_ms)
{
    assert(start_ms >= 0);
    *t = (struct timeline){
        .start_ms = start_ms, .video_ticks = -1, .audio_samples = -1, .last_pts = INT64_MIN};
    t->video.rate = t->audio.rate = 1;
}

void timeline_set_arrival(struct timeline *t, int64_t now_ms)
{
    t->has_arrivals = true;
    t->arrival_ms = now_ms;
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

static void move(struct timeline_track *track, double by_ms)
{
    track->position_ms += by_ms;
    track->out_ms = MAX((int64_t)(track->position_ms + 0.5), 0);
}

/* Unlike a frame's interval, a correction says nothing about the next arrival. */
static void shift(struct timeline_track *track, struct timeline_track *other, double by_ms)
{
    int64_t before_ms = track->out_ms;
    move(track, by_ms);
    track->transit_ms -= track->out_ms - before_ms;
    if (other->other_ms >= 0) {
        other->other_ms += track->out_ms - before_ms;
    }
}

/* --- Steps. An interval is the difference between two timestamps of a track. --- */

/* The median, which a gap does not change. */
static int64_t usual_interval(const struct timeline_track *track)
{
    const int32_t *ms = track->intervals_ms;
    int32_t low = MIN(ms[0], ms[1]);
    int32_t high = MAX(ms[0], ms[1]);
    high = MIN(high, ms[2]);
    return MAX(low, high);
}

/* How far the other track has come since this one's last frame, as an interval of this one. */
static int64_t other_progress(const struct timeline_track *track,
                              const struct timeline_track *other)
{
    int64_t from_ms = track->other_ms >= 0 ? track->other_ms : track->out_ms;
    return other->started ? (int64_t)((double)(other->out_ms - from_ms) / track->rate) : 0;
}

static int64_t expected_interval(const struct timeline_track *track,
                                 const struct timeline_track *other)
{
    int64_t progress = other_progress(track, other);
    if (progress > PAUSE_MS) {
        return progress;
    }
    int64_t usual = usual_interval(track);
    return MAX(usual, 1);
}

static bool is_large_step(const struct timeline *t, const struct timeline_track *track,
                          const struct timeline_track *other, int64_t interval)
{
    if (interval <= TIMELINE_AHEAD_MS) {
        return interval < -TIMELINE_BACK_MS;
    }
    double at_ms = track->position_ms + (double)interval * track->rate;
    bool was_paused = other->started && fabs(at_ms - other->position_ms) < APART_MS;
    bool is_alone = !other->started || track->out_ms - other->out_ms > TIMELINE_BACK_MS;
    bool is_slide = track == &t->video && is_alone && interval <= TIMELINE_SLIDE_MS;
    return !was_paused && !is_slide;
}

/* After a real gap, a frame is neither ahead of real time nor of the other track. */
static bool is_small_step(const struct timeline *t, const struct timeline_track *track,
                          const struct timeline_track *other, int64_t interval)
{
    if (!t->has_arrivals) {
        return false;
    }
    if (interval < 0) {
        return track->n_regular >= REGULAR_FRAMES;
    }
    int64_t at_ms = track->out_ms + (int64_t)((double)interval * track->rate);
    return track->pace >= PACE_MAX / 2 && interval > usual_interval(track) &&
           at_ms + track->transit_ms > t->arrival_ms + EARLY_MS &&
           at_ms > other->out_ms + EARLY_MS && interval > other_progress(track, other) + EARLY_MS;
}

/* The track has made the same step as the other one, or has taken back its own. If it would now
 * overlap its earlier frames, both tracks make room. */
static int64_t share_step(struct timeline *t, struct timeline_track *track,
                          struct timeline_track *other, int64_t interval)
{
    int64_t expected = expected_interval(track, other);
    if (llabs((int32_t)t->open_step_ms) < APART_MS) {
        sync_note_doubt(&t->sync); /* two small steps can be alike by chance */
    }
    t->open_step_ms = 0;
    sync_note_step(&t->sync, t->had_shared_clock && llabs(interval - expected) < PAUSE_MS / 2);
    if (interval > 0) {
        return interval;
    }
    if (other->started) {
        shift(other, track, (double)(expected - interval) * track->rate);
    }
    return expected;
}

/* Returns the interval without a step of the track's clock. */
static int64_t remove_step(struct timeline *t, struct timeline_track *track,
                           struct timeline_track *other, int64_t interval)
{
    bool is_large = is_large_step(t, track, other, interval);
    int64_t margin_ms = t->open_step_ms != 0 ? TIMELINE_STEP_MS : IRREGULAR_MS;
    if (!is_large && llabs(interval - usual_interval(track)) <= margin_ms) {
        return interval;
    }
    int64_t sign = track == &t->video ? 1 : -1;
    int64_t expected = expected_interval(track, other);
    int64_t shared = (int32_t)(uint32_t)(interval + sign * t->open_step_ms);
    if (llabs(shared - expected) < MIN(llabs(interval - expected), APART_MS)) {
        return share_step(t, track, other, shared);
    }
    if (is_large || is_small_step(t, track, other, interval)) {
        if (t->open_step_ms == 0) {
            t->had_shared_clock = t->sync.reference == SYNC_DECLARED;
        }
        t->open_step_ms += (uint32_t)(sign * (interval - expected));
        sync_note_step(&t->sync, false);
        return expected;
    }
    if (llabs(interval - other_progress(track, other)) > IRREGULAR_MS) {
        sync_note_doubt(&t->sync);
    }
    return interval;
}

/* --- Sync --- */

/* A large error becomes a gap in the track that is behind, so that no frame is lost. */
static void add_sample(struct timeline *t, const struct sync_sample *sample)
{
    struct sync *s = &t->sync;
    if (!t->video.started || !t->audio.started || !sync_add(s, sample, &t->video, &t->audio) ||
        s->n_windows < SYNC_WINDOWS) {
        return;
    }
    t->open_step_ms = 0;
    if (fabs(s->error_ms) <= SLEW_MAX_MS) {
        return;
    }
    double gap_ms = fmin(fabs(s->error_ms), TIMELINE_AHEAD_MS);
    if (s->error_ms > 0) {
        shift(&t->video, &t->audio, gap_ms);
    } else {
        shift(&t->audio, &t->video, gap_ms);
    }
    s->error_ms = 0;
}

void timeline_add_rtp_sample(struct timeline *t, const struct sync_sample *sample)
{
    if (!t->sync.is_rtp) {
        t->sync = (struct sync){.is_rtp = true};
    }
    /* Converted audio follows its samples, so its step may not be removed yet. */
    const struct timeline_track *track = sample->is_video ? &t->video : &t->audio;
    if (llabs((int32_t)(sample->arrival.timestamp_ms - track->wire_ms)) < PAUSE_MS) {
        add_sample(t, sample);
    }
}

static void slew_video(struct timeline *t, int64_t interval)
{
    if (t->sync.error_ms == 0 || interval <= 0) {
        return;
    }
    double slew = fabs(t->sync.error_ms) < FINE_MS ? FINE_SLEW : SLEW;
    double most_ms = (double)interval * t->video.rate * slew;
    double by_ms = copysign(fmin(fabs(t->sync.error_ms), most_ms), t->sync.error_ms);
    shift(&t->video, &t->audio, by_ms);
    t->sync.error_ms -= by_ms;
}

/* --- From timestamps to the timeline --- */

static void start_track(struct timeline *t, struct timeline_track *track,
                        const struct timeline_track *other, uint32_t wire_ms)
{
    int64_t apart_ms = (int32_t)(wire_ms - other->wire_ms);
    bool is_near = llabs(apart_ms) < APART_MS;
    if (!other->started) {
        move(track, (double)t->start_ms);
    } else if (is_near) {
        move(track, other->position_ms + (double)apart_ms);
        t->sync = (struct sync){.is_rtp = t->sync.is_rtp};
    } else {
        move(track, other->position_ms + 1);
        sync_note_step(&t->sync, false);
    }
    /* Some encoders stamp only their first frame with 0. */
    int64_t sign = track == &t->video ? 1 : -1;
    t->open_step_ms = other->started && !is_near ? (uint32_t)(sign * (apart_ms - 1)) : 0;
    track->started = true;
    track->transit_ms = t->arrival_ms - track->out_ms;
}

static void note_interval(struct timeline_track *track, int64_t interval)
{
    bool is_regular = interval >= 0 && interval <= usual_interval(track) * 3 / 2;
    track->n_regular = is_regular ? track->n_regular + 1 : 0;
    if (interval > 0) {
        int32_t *ms = track->intervals_ms;
        ms[2] = ms[1];
        ms[1] = ms[0];
        ms[0] = (int32_t)MIN(interval, TIMELINE_SLIDE_MS);
        ms[1] = ms[1] > 0 ? ms[1] : ms[0];
    }
}

/* The least transit time rises by 1 ms a frame, which forgets an old one. */
static void note_arrival(struct timeline_track *track, int64_t arrival_ms)
{
    int64_t transit_ms = arrival_ms - track->out_ms;
    if (transit_ms < track->transit_ms - usual_interval(track) / 4) {
        track->pace = MAX(track->pace - 2, 0);
    } else {
        track->pace = MIN(track->pace + 1, PACE_MAX);
    }
    track->transit_ms = MIN(transit_ms, track->transit_ms + 1);
}

static int64_t map(struct timeline *t, struct timeline_track *track, struct timeline_track *other,
                   uint32_t wire_ms)
{
    bool is_video = track == &t->video;
    if (track->started) {
        int64_t interval = remove_step(t, track, other, (int32_t)(wire_ms - track->wire_ms));
        move(track, (double)interval * track->rate);
        note_interval(track, interval);
        note_arrival(track, t->arrival_ms);
        if (is_video) {
            slew_video(t, interval);
        }
    } else {
        start_track(t, track, other, wire_ms);
    }
    track->wire_ms = wire_ms;
    track->other_ms = other->started ? other->out_ms : -1;
    if (t->has_arrivals && !t->sync.is_rtp) {
        add_sample(t, &(struct sync_sample){.is_video = is_video,
                                            .arrival = {wire_ms, (uint32_t)t->arrival_ms}});
    }
    track->high_ms = MAX(track->high_ms, track->out_ms);
    track->n_behind = track->high_ms - track->out_ms > TIMELINE_STEP_MS ? track->n_behind + 1 : 0;
    return track->out_ms;
}

int64_t timeline_predict(const struct timeline *t, bool is_video, uint32_t wire_ms)
{
    struct timeline copy = *t;
    return is_video ? map(&copy, &copy.video, &copy.audio, wire_ms)
                    : map(&copy, &copy.audio, &copy.video, wire_ms);
}

int64_t timeline_last(const struct timeline *t, bool is_video, uint32_t wire_ms)
{
    const struct timeline_track *track = is_video ? &t->video : &t->audio;
    if (!track->started || llabs((int32_t)(wire_ms - track->wire_ms)) > TIMELINE_BACK_MS) {
        return timeline_predict(t, is_video, wire_ms);
    }
    if (is_video && t->sync.is_rtp) {
        return track->high_ms; /* its decode times are estimates, and can fall */
    }
    return (int64_t)floor(timeline_track_position(track, wire_ms) + 0.5);
}

void timeline_move_back(struct timeline *t, int64_t by_ms)
{
    struct timeline_track *both[] = {&t->video, &t->audio};
    for (unsigned i = 0; i < 2; i++) {
        if (both[i]->started) {
            shift(both[i], both[1 - i], (double)-by_ms);
            both[i]->high_ms -= by_ms;
        }
    }
    t->video_ticks -= by_ms * TICKS_PER_MS;
    t->last_pts -= by_ms * TICKS_PER_MS;
    t->align.begin_ms -= by_ms;
    if (t->audio_samples >= 0) {
        t->audio_samples = MAX(t->audio_samples - (by_ms * t->sample_rate / 1000), 0);
    }
}

/* --- Video --- */

/* Players show only one of the frames that have the same time. Returns the ticks to add. */
static int64_t spread(struct timeline *t, int64_t pts)
{
    t->n_same_pts = pts == t->last_pts ? t->n_same_pts + 1 : 0;
    t->last_pts = pts;
    if (t->n_same_pts == 0) {
        return 0;
    }
    int64_t usual_ms = usual_interval(&t->video);
    int64_t room = (MIN(usual_ms, SAME_PTS_MS) + 1) * TICKS_PER_MS;
    return room * t->n_same_pts / (t->n_same_pts + 1);
}

void timeline_video(struct timeline *t, uint32_t wire_ms, int32_t composition_ms, int64_t *ret_dts,
                    int32_t *ret_composition)
{
    if (composition_ms > COMPOSITION_MAX_MS || composition_ms < -COMPOSITION_MAX_MS) {
        composition_ms = 0;
    }
    int64_t wanted = map(t, &t->video, &t->audio, wire_ms) * TICKS_PER_MS;
    const int64_t composition_ticks = (int64_t)composition_ms * TICKS_PER_MS;
    int64_t composition = (int64_t)((double)composition_ticks * t->video.rate);
    wanted += spread(t, wanted + composition);
    int64_t dts = wanted > t->video_ticks ? wanted : t->video_ticks + 1;
    /* Times already covered are not shown again. */
    int64_t pts = (t->video.n_behind > 0 ? dts : wanted) + composition;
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
    int64_t stamped = samples_of(t, t->audio.out_ms - a->begin_ms);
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
        a->begin_ms = t->audio.out_ms;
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
