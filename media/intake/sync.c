#include "media/intake/sync.h"

#include <assert.h>
#include <math.h>
#include <stdlib.h>
#include <string.h>

#define WINDOW_MS 1000
/* A muxer can hold a frame until the next one, so the arrival of rare frames says little. */
#define WINDOW_FRAMES_MIN 4
#define SPEED_MAX         8.0   /* beyond this factor, a clock stands or a file is sent at once */
#define REAL_TIME_MARGIN  0.12  /* of a speed */
#define RATE_MARGIN       0.007 /* of a speed; less is left to error_ms */
#define RATE_NOISE        0.07
#define RATE_DRIFT_MS     15 /* in each window: a clock has the wrong speed */
#define REPORT_LAG_MAX_MS 1000
#define RTP_TOLERANCE_MS  20
#define NOISE_MS          50  /* of arrival times at the node */
#define AGREEMENT_MS      100 /* between the declaration and arrival times */
#define DISAGREEMENT_MS   150
#define DRIFT_MS          40 /* one move of the lag */
#define DRIFTS_MAX        5  /* a delay that changes at once makes one or two */

/* A skew is how much later the video would be if both tracks were equally fast to arrive. */
struct measurement {
    double skews_ms[SYNC_WINDOWS];
    double skew_ms; /* between the fastest frames of all windows */
    double video_speed, audio_speed;
    bool is_complete, is_steady;
    bool is_declared;
    double declared_ms; /* the error according to the source */
};

static void restart(struct sync *s)
{
    s->n_windows = s->video.n_samples = s->audio.n_samples = 0;
    s->error_ms = 0;
}

void sync_note_step(struct sync *s, bool is_shared)
{
    restart(s);
    s->has_stepped = true;
    bool is_intact = is_shared && !s->is_rtp; /* sender reports are outdated after any step */
    s->reference = is_intact ? SYNC_DECLARED : SYNC_ARRIVAL;
}

void sync_note_doubt(struct sync *s)
{
    s->n_doubtful = 2 * SYNC_WINDOWS;
}

/* --- Measuring --- */

static double transit_ms(const struct timeline_track *track, struct sync_point p, uint32_t zero_ms)
{
    return (int32_t)(p.time_ms - zero_ms) - timeline_track_position(track, p.timestamp_ms);
}

/* Leaves out the oldest window, in which a wrong speed may have begun. */
static double speed_of(const struct sync_track *track)
{
    const struct sync_point last = track->fastest[0];
    const struct sync_point first = track->fastest[SYNC_WINDOWS - 2];
    return (int32_t)(last.timestamp_ms - first.timestamp_ms) /
           fmax((int32_t)(last.time_ms - first.time_ms), 1);
}

static int compare_ms(const void *a, const void *b)
{
    double difference = *(const double *)a - *(const double *)b;
    return (difference > 0) - (difference < 0);
}

/* The median, because some senders report their last frame's timestamp, which B-frames scatter. */
static double reported_error_ms(const struct sync *s, const struct timeline_track *video,
                                const struct timeline_track *audio)
{
    double errors_ms[SYNC_WINDOWS];
    assert(s->n_windows > 0);
    for (unsigned i = 0; i < s->n_windows; i++) {
        uint32_t zero_ms = s->audio.reports[i].time_ms;
        errors_ms[i] = transit_ms(video, s->video.reports[i], zero_ms) -
                       transit_ms(audio, s->audio.reports[i], zero_ms);
    }
    qsort(errors_ms, s->n_windows, sizeof(errors_ms[0]), compare_ms);
    return errors_ms[s->n_windows / 2];
}

static struct measurement measure(const struct sync *s, const struct timeline_track *video,
                                  const struct timeline_track *audio)
{
    struct measurement m = {.is_complete = s->n_windows == SYNC_WINDOWS};
    double least_video_ms = HUGE_VAL;
    double least_audio_ms = HUGE_VAL;
    m.is_steady = m.is_complete;
    for (unsigned i = 0; i < s->n_windows; i++) {
        double video_ms = transit_ms(video, s->video.fastest[i], s->window_ms);
        double audio_ms = transit_ms(audio, s->audio.fastest[i], s->window_ms);
        least_video_ms = fmin(least_video_ms, video_ms);
        least_audio_ms = fmin(least_audio_ms, audio_ms);
        m.skews_ms[i] = video_ms - audio_ms;
        m.is_steady &= fabs(m.skews_ms[i] - m.skews_ms[0]) <= AGREEMENT_MS;
    }
    m.skew_ms = least_video_ms - least_audio_ms;
    m.video_speed = m.is_complete ? speed_of(&s->video) : 1;
    m.audio_speed = m.is_complete ? speed_of(&s->audio) : 1;
    if (!s->is_rtp) {
        m.is_declared = true;
        m.declared_ms =
            audio->position_ms - video->position_ms + (int32_t)(video->wire_ms - audio->wire_ms);
    } else if (s->video.has_report && s->audio.has_report) {
        m.declared_ms = reported_error_ms(s, video, audio);
        m.is_declared = fabs(m.skew_ms - m.declared_ms) < REPORT_LAG_MAX_MS;
    }
    return m;
}

/* Arrival times mean something only if a clock runs in real time, and the other runs at all. */
static bool is_usable(const struct measurement *m)
{
    return fmin(fabs(m->video_speed - 1), fabs(m->audio_speed - 1)) < REAL_TIME_MARGIN &&
           fmin(m->video_speed, m->audio_speed) > 1 / SPEED_MAX &&
           fmax(m->video_speed, m->audio_speed) < SPEED_MAX;
}

static bool is_diverging(const struct measurement *m)
{
    double sign = copysign(1, m->skews_ms[0] - m->skews_ms[1]);
    for (unsigned i = 1; i < SYNC_WINDOWS; i++) {
        if ((m->skews_ms[i - 1] - m->skews_ms[i]) * sign < RATE_DRIFT_MS) {
            return false;
        }
    }
    return m->is_complete;
}

/* --- The reference --- */

static void learn_lag(struct sync *s, const struct measurement *m)
{
    if (!s->knows_first_lag && m->is_declared) {
        s->knows_first_lag = true;
        s->first_lag_ms = m->skews_ms[0] - m->declared_ms;
    }
    bool has_wrong_speed = fabs(m->video_speed - m->audio_speed) > RATE_NOISE;
    if (s->knows_lag || !m->is_steady || has_wrong_speed || (s->is_rtp && !m->is_declared)) {
        return;
    }
    s->knows_lag = true;
    s->usual_lag_ms = m->skew_ms;
    if (s->reference == SYNC_DECLARED) {
        s->usual_lag_ms -= m->declared_ms;
    }
}

static void count_drift(struct sync *s, double excess_ms)
{
    double growth_ms = fabs(excess_ms) - fabs(s->drift_ms);
    if (growth_ms < -DISAGREEMENT_MS || excess_ms * s->drift_ms < 0) {
        s->drift_ms = excess_ms;
        s->n_drifts = 0;
    } else if (growth_ms >= DRIFT_MS) {
        s->drift_ms = excess_ms;
        s->n_drifts++;
    }
}

static void choose_reference(struct sync *s, const struct measurement *m)
{
    if (!m->is_declared) {
        return;
    }
    double excess_ms = m->skews_ms[0] - m->declared_ms - s->usual_lag_ms;
    count_drift(s, excess_ms);
    if (s->n_drifts >= DRIFTS_MAX && fabs(s->first_lag_ms) < fabs(s->usual_lag_ms)) {
        s->usual_lag_ms = s->first_lag_ms; /* it was learned during the drift */
    }
    bool is_exact = m->is_steady && (s->is_rtp || s->video.n_samples >= 2 * WINDOW_FRAMES_MIN);
    bool has_stepped = s->n_doubtful > 0 && is_exact && fabs(excess_ms) > DISAGREEMENT_MS;
    if (s->n_drifts >= DRIFTS_MAX || has_stepped) {
        s->reference = SYNC_ARRIVAL;
        s->knows_lag = true;
    } else if (m->is_steady && fabs(excess_ms) < AGREEMENT_MS) {
        s->reference = SYNC_DECLARED;
    }
}

/* --- Correcting --- */

/* The track that is further from real time takes the speed of the other. */
static void update_rates(const struct measurement *m, bool is_drifting,
                         struct timeline_track *video, struct timeline_track *audio)
{
    double ratio = m->audio_speed / m->video_speed;
    double present = video->rate / audio->rate;
    bool is_audio_wrong = audio->rate != 1;
    if (is_diverging(m)) {
        is_audio_wrong = fabs(m->audio_speed - 1) > fabs(m->video_speed - 1);
    } else if (m->is_complete && (present != 1 || is_drifting) &&
               fabs(ratio / present - 1) < RATE_NOISE) {
        ratio = present + (ratio - present) / 4;
    } else {
        return;
    }
    if (fabs(ratio - 1) < RATE_MARGIN && (is_audio_wrong || !is_drifting)) {
        ratio = 1;
    }
    video->rate = is_audio_wrong ? 1 : ratio;
    audio->rate = is_audio_wrong ? 1 / ratio : 1;
}

static void set_error(struct sync *s, double error_ms, double tolerance_ms)
{
    if (s->error_ms != 0 || fabs(error_ms) > tolerance_ms) {
        s->error_ms = error_ms;
    }
}

static void judge(struct sync *s, struct timeline_track *video, struct timeline_track *audio)
{
    struct measurement m = measure(s, video, audio);
    if (!is_usable(&m) || (s->has_stepped && !m.is_complete)) {
        return;
    }
    learn_lag(s, &m);
    choose_reference(s, &m);
    bool is_trusted = m.is_declared && s->reference == SYNC_DECLARED;
    if (is_trusted && !s->is_rtp) {
        video->rate = audio->rate = 1;
        s->error_ms = m.declared_ms;
        return;
    }
    /* A queue that grows looks like a slow clock, but sender reports don't confirm it. */
    if (!is_trusted || fabs(m.declared_ms) > NOISE_MS || video->rate != audio->rate) {
        update_rates(&m, s->n_drifts >= DRIFTS_MAX, video, audio);
        m = measure(s, video, audio);
    }
    if (is_trusted && m.is_declared) {
        set_error(s, m.declared_ms, RTP_TOLERANCE_MS);
    } else if (s->is_rtp) {
        set_error(s, m.skew_ms - s->usual_lag_ms, RTP_TOLERANCE_MS);
    } else if (s->knows_lag) {
        /* The removal of a step is mostly more exact than the node's arrival times. */
        set_error(s, m.skew_ms - s->usual_lag_ms,
                  s->n_drifts >= DRIFTS_MAX ? NOISE_MS : AGREEMENT_MS);
    }
}

/* --- Windows --- */

static void keep_fastest(struct sync_track *t, const struct timeline_track *track,
                         struct sync_point p)
{
    if (t->n_samples++ == 0) {
        memmove(t->fastest + 1, t->fastest, sizeof(t->fastest) - sizeof(p));
        t->fastest[0] = p;
    } else if (transit_ms(track, p, p.time_ms) <= transit_ms(track, t->fastest[0], p.time_ms)) {
        t->fastest[0] = p;
    }
}

static void keep_report(struct sync_track *t, struct sync_point report)
{
    for (unsigned i = 0; i < SYNC_WINDOWS && !t->has_report; i++) {
        t->reports[i] = report;
    }
    if (t->n_samples == 0) {
        memmove(t->reports + 1, t->reports, sizeof(t->reports) - sizeof(report));
    }
    t->has_report = true;
    t->reports[0] = report;
}

static bool end_window(struct sync *s, struct timeline_track *video, struct timeline_track *audio)
{
    if (!s->is_rtp && s->video.n_samples < WINDOW_FRAMES_MIN) {
        s->n_windows = 0;
        return false;
    }
    s->n_windows += s->n_windows < SYNC_WINDOWS;
    judge(s, video, audio);
    s->n_doubtful -= s->n_doubtful > 0;
    return true;
}

bool sync_add(struct sync *s, const struct sync_sample *sample, struct timeline_track *video,
              struct timeline_track *audio)
{
    assert(video->started && audio->started);
    bool has_ended = false;
    if ((int32_t)(sample->arrival.time_ms - s->window_ms) >= WINDOW_MS && s->video.n_samples > 0 &&
        s->audio.n_samples > 0) {
        has_ended = end_window(s, video, audio);
        s->video.n_samples = s->audio.n_samples = 0;
    }
    if (s->video.n_samples == 0 && s->audio.n_samples == 0) {
        s->window_ms = sample->arrival.time_ms;
    }
    struct sync_track *t = sample->is_video ? &s->video : &s->audio;
    if (sample->has_report) {
        keep_report(t, sample->report);
    }
    keep_fastest(t, sample->is_video ? video : audio, sample->arrival);
    return has_ended;
}
