#include "media/input/speech/splitter.h"

#include <float.h>
#include <stdbool.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#define FRAME_MS      10
#define FRAME_SAMPLES ((size_t)FRAME_MS * SPLIT_SAMPLES_PER_MS)
#define FRAMES(ms)    ((size_t)(ms) / FRAME_MS)
#define FRAMES_MAX    FRAMES(SPLIT_PIECE_MS_MAX)

#define LEVEL_FRAMES      FRAMES(40)   /* two periods of mains hum */
#define BACKGROUND_FRAMES FRAMES(1500) /* speech has a dip within this time */
#define ONSET_FRAMES      FRAMES(80)   /* a click is shorter, and a syllable is longer */
#define MARGIN_FRAMES     FRAMES(200)  /* around speech, for its weak consonants */
#define JITTER_MS         60

#define ACTIVE_RATIO 4.0F    /* 6 dB above the background */
#define FAINT_RATIO  0.0003F /* 35 dB below the loudest frame */
#define LEVEL_MIN    100.0F  /* 70 dB below full scale */
#define HIGH_PASS    0.93F   /* about 190 Hz: hum and rumble must not hide speech */

static const struct rule {
    size_t pause;             /* ends a piece */
    size_t shortest, longest; /* a piece without a pause is split between these lengths */
    size_t dip;               /* the width of the quietest point */
    float faint;              /* sounds below this share of the loudest frame count as a pause */
} rules[SPLIT_MODES] = {
    [SPLIT_RECORDING] = {FRAMES(2000), FRAMES(15000), FRAMES_MAX, FRAMES(300), 0},
    [SPLIT_LIVE] = {FRAMES(400), FRAMES(2000), FRAMES(5000), FRAMES(120), FAINT_RATIO},
};

/* These are mean squares of samples. A level also covers the frames just before. */
struct frame {
    float energy, level, background;
};

struct high_pass {
    float input, output;
};

/* The audio since the last break. */
struct run {
    uint64_t n_frames;
    struct high_pass filters[2];
    float energies[LEVEL_FRAMES], levels[BACKGROUND_FRAMES]; /* rings of the newest frames */
};

struct splitter {
    const struct rule *rule;
    split_cb cb;
    void *data;
    struct run run;
    /* The audio that is neither returned nor discarded. */
    int64_t start_ms;
    size_t n_frames, n_samples;
    struct frame frames[FRAMES_MAX];
    int16_t samples[FRAMES_MAX * FRAME_SAMPLES];
};

struct splitter *splitter_new(enum split_mode mode, int64_t from_ms, split_cb cb, void *data)
{
    struct splitter *s = calloc(1, sizeof(*s));
    if (s != NULL) {
        s->rule = &rules[mode];
        s->cb = cb;
        s->data = data;
        s->start_ms = from_ms;
    }
    return s;
}

void splitter_free(struct splitter *s)
{
    free(s);
}

int64_t splitter_done_ms(const struct splitter *s)
{
    return s->start_ms;
}

/* --- Levels --- */

static float filter(struct high_pass *f, float input)
{
    const float output = HIGH_PASS * (f->output + input - f->input);
    f->input = input;
    f->output = output * output > FLT_EPSILON ? output : 0; /* denormal numbers are slow */
    return output;
}

static struct frame measure(struct run *r, const int16_t *samples)
{
    struct frame frame = {0};
    for (size_t i = 0; i < FRAME_SAMPLES; i++) {
        const float value = filter(&r->filters[1], filter(&r->filters[0], samples[i]));
        frame.energy += value * value;
    }
    frame.energy /= (float)FRAME_SAMPLES;
    r->energies[r->n_frames % LEVEL_FRAMES] = frame.energy;
    for (size_t i = 0; i < LEVEL_FRAMES; i++) {
        frame.level += r->energies[i];
    }
    frame.level /= (float)MIN(r->n_frames + 1, LEVEL_FRAMES);
    r->levels[r->n_frames++ % BACKGROUND_FRAMES] = frame.level;
    return frame;
}

/* From then on, backgrounds only rise, so a frame that is not active stays so. */
static bool knows_background(const struct splitter *s)
{
    return s->run.n_frames > BACKGROUND_FRAMES;
}

static void update_backgrounds(struct splitter *s)
{
    const size_t n_levels = MIN(s->run.n_frames, BACKGROUND_FRAMES);
    float lowest = FLT_MAX;
    for (size_t i = 0; i < n_levels; i++) {
        lowest = MIN(lowest, s->run.levels[i]);
    }
    for (size_t i = s->n_frames - MIN(s->n_frames, n_levels); i < s->n_frames; i++) {
        struct frame *f = &s->frames[i];
        f->background = knows_background(s) ? MAX(f->background, lowest) : lowest;
    }
}

static bool is_active(const struct frame *f)
{
    return f->level > LEVEL_MIN && f->level > f->background * ACTIVE_RATIO;
}

/* --- Pieces --- */

/* The first frame of speech. False: there is none. */
static bool find_onset(const struct splitter *s, size_t *ret_onset)
{
    size_t n_active = 0;
    for (size_t i = 0; i < s->n_frames; i++) {
        n_active = is_active(&s->frames[i]) ? n_active + 1 : 0;
        if (n_active == ONSET_FRAMES) {
            *ret_onset = i + 1 - ONSET_FRAMES;
            return true;
        }
    }
    return false;
}

static size_t silence_before(const struct splitter *s, size_t end)
{
    size_t n = 0;
    while (n < end && !is_active(&s->frames[end - 1 - n])) {
        n++;
    }
    return n;
}

/* A breath or an echo must not delay a live cue. Such sounds stay in the piece. */
static bool ends_in_pause(const struct splitter *s)
{
    if (s->n_frames <= s->rule->pause) {
        return false;
    }
    const size_t first = s->n_frames - s->rule->pause;
    float loudest = 0;
    for (size_t i = first; i < s->n_frames; i++) {
        if (is_active(&s->frames[i])) {
            loudest = MAX(loudest, s->frames[i].level);
        }
    }
    for (size_t i = 0; i < first; i++) {
        if (is_active(&s->frames[i]) && s->frames[i].level * s->rule->faint >= loudest) {
            return true;
        }
    }
    return false;
}

static size_t find_quietest(const struct splitter *s)
{
    const size_t dip = s->rule->dip;
    size_t quietest = s->rule->shortest;
    float least = FLT_MAX;
    for (size_t first = s->rule->shortest; first + dip <= s->n_frames; first++) {
        float sum = 0;
        for (size_t i = first; i < first + dip; i++) {
            sum += s->frames[i].energy;
        }
        if (sum <= least) {
            least = sum;
            quietest = first + (dip / 2);
        }
    }
    return quietest;
}

/* Keeps the last `n` frames. It is never called within a frame. */
static void keep_last(struct splitter *s, size_t n)
{
    if (n >= s->n_frames) {
        return;
    }
    const size_t first = s->n_frames - n;
    memmove(s->frames, s->frames + first, n * sizeof(s->frames[0]));
    memmove(s->samples, s->samples + (first * FRAME_SAMPLES),
            n * FRAME_SAMPLES * sizeof(s->samples[0]));
    s->start_ms += (int64_t)first * FRAME_MS;
    s->n_frames = n;
    s->n_samples = n * FRAME_SAMPLES;
}

/* Returns the speech between these frames, with its margins. */
static void end_piece(struct splitter *s, size_t onset, size_t limit)
{
    const size_t first = onset - MIN(onset, MARGIN_FRAMES);
    const size_t end = MIN(limit, limit - silence_before(s, limit) + MARGIN_FRAMES);
    const struct split_audio piece = {.start_ms = s->start_ms + ((int64_t)first * FRAME_MS),
                                      .samples = s->samples + (first * FRAME_SAMPLES),
                                      .n_samples = (end - first) * FRAME_SAMPLES};
    s->cb(s->data, &piece);
    keep_last(s, s->n_frames - end);
}

static void add_frame(struct splitter *s)
{
    size_t onset = 0;
    s->frames[s->n_frames] = measure(&s->run, s->samples + (s->n_frames * FRAME_SAMPLES));
    s->n_frames++;
    update_backgrounds(s);
    if (!find_onset(s, &onset)) {
        if (knows_background(s)) {
            keep_last(s, MARGIN_FRAMES + ONSET_FRAMES);
        }
    } else if (onset > MARGIN_FRAMES && knows_background(s)) {
        keep_last(s, s->n_frames - onset + MARGIN_FRAMES);
    } else if (ends_in_pause(s)) {
        end_piece(s, onset, s->n_frames);
    } else if (s->n_frames == s->rule->longest) {
        end_piece(s, onset, find_quietest(s));
    }
}

/* --- Input --- */

void splitter_break(struct splitter *s)
{
    size_t onset = 0;
    if (find_onset(s, &onset)) {
        end_piece(s, onset, s->n_frames);
    }
    keep_last(s, 0);
    s->n_samples = 0;
    s->run = (struct run){0};
}

/* Returns the part of the audio that is new. */
static struct split_audio place(struct splitter *s, struct split_audio audio)
{
    const int64_t next_ms = s->start_ms + (int64_t)(s->n_samples / SPLIT_SAMPLES_PER_MS);
    const bool has_run = s->run.n_frames > 0 || s->n_samples > 0;
    if (has_run && audio.start_ms <= next_ms + JITTER_MS) {
        return audio.start_ms >= next_ms - JITTER_MS ? audio : (struct split_audio){0};
    }
    splitter_break(s);
    s->start_ms = MAX(s->start_ms, audio.start_ms);
    const uint64_t n_old = (uint64_t)(s->start_ms - audio.start_ms) * SPLIT_SAMPLES_PER_MS;
    if (n_old >= audio.n_samples) {
        return (struct split_audio){0};
    }
    return (struct split_audio){s->start_ms, audio.samples + n_old, audio.n_samples - n_old};
}

void splitter_put(struct splitter *s, struct split_audio audio)
{
    audio = place(s, audio);
    for (size_t at = 0; at < audio.n_samples;) {
        const size_t n = MIN(audio.n_samples - at, FRAME_SAMPLES - (s->n_samples % FRAME_SAMPLES));
        memcpy(s->samples + s->n_samples, audio.samples + at, n * sizeof(s->samples[0]));
        s->n_samples += n;
        at += n;
        if (s->n_samples % FRAME_SAMPLES == 0) {
            add_frame(s);
        }
    }
}
