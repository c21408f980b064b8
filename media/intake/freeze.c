#include "media/intake/freeze.h"

#include <sys/param.h>

#include "media/codec/nal.h"
#include "media/intake/intake.h"
#include "media/intake/timeline.h"

#define MS             ((int64_t)TIMELINE_HZ / 1000)
#define STEP_MIN       (16 * MS)
#define SLOW_STEP      (125 * MS)
#define LATE_MIN       (70 * MS)  /* beyond the usual lag, before a picture counts as missing */
#define QUICK_KEY      (250 * MS) /* between repeated key frames, where there are no copies */
#define LAG_MAX        (10000 * MS)
#define LAG_PICTURES   128 /* a lag is remembered for once to twice as many */
#define LEARN_PICTURES 10

void freeze_init(struct freeze *f)
{
    *f = (struct freeze){.filled_pts = -1};
    bytes_init(&f->key, WIRE_PAYLOAD_MAX);
    bytes_init(&f->copy, WIRE_PAYLOAD_MAX);
}

void freeze_close(struct freeze *f)
{
    bytes_close(&f->key);
    bytes_close(&f->copy);
}

void freeze_config(struct freeze *f, const struct codec_video *video)
{
    f->codec = video->id;
    f->skip.ready = false;
    bytes_reset(&f->key);
    if (video->id == CODEC_H264) {
        h264_skip_config(&f->skip, video);
    }
}

/* --- The encoder's pictures --- */

static bool is_filling(const struct freeze *f)
{
    return f->last_dts > f->real_dts;
}

/* The median: a gap does not change it. */
static int64_t usual_step(const struct freeze *f)
{
    size_t n = MIN(f->n_steps, FREEZE_STEPS);
    int64_t median = STEP_MIN;
    for (size_t i = 0; i < n; i++) {
        size_t shorter = 0;
        for (size_t k = 0; k < n; k++) {
            shorter += f->steps[k] < f->steps[i];
        }
        if (shorter <= n / 2) {
            median = MAX(median, f->steps[i]);
        }
    }
    return median;
}

/* A lag counts two pictures later. In MPEG-TS only the next picture ends one, so those before a gap
 * arrive at its end. That must not delay the filling of the next gap. */
void freeze_arrival(struct freeze *f, int64_t dts, bool key, int64_t now)
{
    if (f->n_lags > 0 && dts - f->arrived_dts > FREEZE_DROP_MS * MS) {
        f->resumes = !key;
    }
    if (dts - f->arrived_dts > 2 * usual_step(f)) {
        f->new_lags[0] = f->new_lags[1] = 0;
    }
    if (++f->n_lags % LAG_PICTURES == 0) {
        f->lags[1] = f->lags[0];
        f->lags[0] = 0;
    }
    f->lags[0] = MAX(f->lags[0], f->new_lags[1]);
    f->new_lags[1] = f->new_lags[0];
    f->new_lags[0] = MIN(now - dts, LAG_MAX);
    f->arrived_dts = dts;
}

/* Decoders get this picture, which changes what a copy looks like. */
static void pass(struct freeze *f, const struct wire_video *frame)
{
    int64_t pts = frame->dts + frame->composition;
    if (f->codec == CODEC_H264) {
        h264_skip_see(&f->skip, frame->data, frame->len, frame->key, pts);
    }
    bytes_reset(&f->copy);
    f->last_dts = frame->dts;
    f->key_dts = frame->key ? frame->dts : f->key_dts;
    f->shown = frame->key || pts > f->shown ? pts : f->shown;
}

static void keep_key(struct freeze *f, const struct wire_video *frame)
{
    f->compositions[1] = f->key.len > 0 ? f->compositions[0] : frame->composition;
    f->compositions[0] = frame->composition;
    f->repeats = false;
    bytes_reset(&f->key);
    bytes_put(&f->key, frame->data, frame->len);
    nal_break_link(f->codec, f->key.data, f->key.len);
}

bool freeze_see(struct freeze *f, struct wire_video *frame)
{
    int64_t step = frame->dts - f->real_dts, pts = frame->dts + frame->composition;
    f->waits = f->repeats && !frame->key;
    if (f->waits) {
        return false;
    }
    /* A congested encoder may send nothing but key frames: that is no new frame rate. */
    bool was_gap = is_filling(f) && step > SLOW_STEP;
    if (f->key.len > 0 && !was_gap && step >= MS) {
        f->steps[f->n_steps++ % FREEZE_STEPS] = step;
    }
    /* One tick for each ms keeps late pictures in their order. */
    int64_t earliest = f->filled_pts + 1 + MAX(pts - f->filled_from, 0) / MS;
    if (f->filled_pts >= 0 && pts < earliest) {
        frame->composition = (int32_t)(earliest - frame->dts);
    }
    if (frame->key) {
        keep_key(f, frame);
    }
    f->real_dts = frame->dts;
    pass(f, frame);
    return true;
}

/* --- Filling --- */

/* The delay for reordering. A key frame behind a pause may have a much longer one. */
static int32_t composition_of(const struct freeze *f)
{
    return MIN(f->compositions[0], f->compositions[1]);
}

static bool has_copies(const struct freeze *f)
{
    return f->skip.ready && f->n_steps >= LEARN_PICTURES;
}

/* The decoding time that a further picture must follow, to be shown behind all others. */
static int64_t end_of(const struct freeze *f)
{
    return MAX(f->last_dts, f->shown - composition_of(f));
}

/* Repeats count from the last key frame, so that the tracks of an encoder have them together. */
static int64_t next_key(const struct freeze *f, int64_t from, int64_t interval)
{
    from = MAX(from, end_of(f));
    return f->key_dts + ((from - f->key_dts) / interval + 1) * interval;
}

static struct wire_video fill(struct freeze *f, int64_t dts, const struct bytes *picture)
{
    f->last_dts = dts;
    f->shown = f->filled_pts = dts + composition_of(f);
    f->filled_from = f->real_dts;
    return (struct wire_video){dts, composition_of(f), picture == &f->key, picture->data,
                               picture->len};
}

static bool repeat_key(struct freeze *f, int64_t dts, int64_t until, struct wire_video *ret_frame)
{
    if (dts > until) {
        return false;
    }
    *ret_frame = fill(f, dts, &f->key);
    pass(f, ret_frame);
    f->repeats = true;
    return true;
}

static bool copy_picture(struct freeze *f, int64_t until, struct wire_video *ret_frame)
{
    int64_t dts = end_of(f) + usual_step(f);
    if (dts > until) {
        return false;
    }
    if (f->copy.len == 0) {
        h264_skip_put(&f->skip, &f->copy);
    }
    if (bytes_error(&f->copy) != 0) {
        f->skip.ready = false;
        return false;
    }
    *ret_frame = fill(f, dts, &f->copy);
    return true;
}

/* The time from which a gap counts as a pause. */
static int64_t pause_from(const struct freeze *f)
{
    return f->real_dts + MAX(3 * usual_step(f), FREEZE_PAUSE_MS * MS);
}

static bool next_with_copies(struct freeze *f, int64_t now, struct wire_video *ret_frame)
{
    int64_t step = usual_step(f), until = now - step / 2;
    /* At a stream's end, the sound outlasts the decoding times by the reordering. */
    int64_t late = MAX(step * 3 / 2, LATE_MIN + MAX(composition_of(f), 0));
    if (!is_filling(f) && now <= f->real_dts + step + late) {
        return false;
    }
    /* Copies count towards the longest time without a key frame. */
    int64_t from = MIN(pause_from(f), f->key_dts + (INTAKE_KEY_MS - FREEZE_KEY_MS) * MS);
    int64_t key = next_key(f, from, FREEZE_KEY_MS * MS);
    if (key < end_of(f) + step * 3 / 2) {
        return repeat_key(f, key, until, ret_frame);
    }
    return copy_picture(f, until, ret_frame);
}

static bool next_without_copies(struct freeze *f, int64_t now, struct wire_video *ret_frame)
{
    int64_t step = usual_step(f);
    bool moves = f->n_steps >= LEARN_PICTURES && step <= SLOW_STEP;
    int64_t from = moves && !f->resumes ? f->real_dts + FREEZE_DROP_MS * MS : pause_from(f);
    if (!is_filling(f) && now <= from) {
        return false;
    }
    int64_t key = next_key(f, 0, moves ? QUICK_KEY : FREEZE_KEY_MS * MS);
    return repeat_key(f, key, now - STEP_MIN, ret_frame);
}

bool freeze_next(struct freeze *f, int64_t now, struct wire_video *ret_frame)
{
    if (f->key.len == 0) {
        return false;
    }
    now -= MAX(f->lags[0], f->lags[1]);
    return (has_copies(f) ? next_with_copies : next_without_copies)(f, now, ret_frame);
}

bool freeze_rest(struct freeze *f, int64_t dts, struct wire_video *ret_frame)
{
    /* A slide show without sound: decoders hold pictures back until more arrive. Repeating a key
     * frame that nothing has followed harms no later picture. */
    if (f->key.len > 0 && f->key_dts == f->last_dts && !f->repeats &&
        dts - f->real_dts > TIMELINE_AHEAD_MS * MS) {
        bool due = repeat_key(f, f->last_dts + FREEZE_KEY_MS * MS, dts - LATE_MIN, ret_frame);
        f->repeats = false;
        return due;
    }
    return is_filling(f) && has_copies(f) && !f->waits && dts - f->last_dts <= FREEZE_KEY_MS * MS &&
           copy_picture(f, dts - usual_step(f) / 2, ret_frame);
}
