#include "media/package/packager.h"

#include <assert.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#include "media/package/part_length.h"
#include "media/package/pending.h"

#define FRAME_TICKS_DEFAULT  (CMAF_VIDEO_HZ / 30)
#define LAST_FRAME_TICKS_MAX CMAF_VIDEO_HZ
/* A conversion to stereo AAC holds back less audio than this. */
#define CONVERSION_TICKS (CMAF_VIDEO_HZ / 10)
/* EXTINF is rounded to the nearest integer. */
#define ROUNDING_TICKS (CMAF_VIDEO_HZ / 2 - CMAF_VIDEO_HZ / 100)
/* Rounding changes the steps between frames by less. */
#define DUE_MARGIN_TICKS (CMAF_VIDEO_HZ / 500)
/* x264 describes itself at the start of its first frame. */
#define KEYINT_WITHIN 2048
#define NO_LIMIT      (INT64_MAX / 2)

struct packager {
    struct packager_options options;
    struct packager_events events;
    bool started, announced, again;
    bool has_video, has_audio, video_changed, audio_changed;
    struct codec_video avc, next_avc;
    struct codec_audio aac, next_aac;
    uint32_t target_ms; /* 0: undecided */
    uint64_t msn;
    uint32_t part;
    int64_t segment_start, part_start, last_dts, last_key;
    int64_t latest_pts;           /* since the last key frame */
    int64_t keyless_ticks;        /* since the last key frame, without pauses */
    int64_t planned_end;          /* of the segment */
    int64_t paced_ticks, n_paced; /* sum and number of its steps between frames, without pauses */
    int32_t composition;
    int64_t step_ticks; /* between the last two frames, pauses included */
    uint32_t frame_ticks, gop_ticks, gop_before;
    uint32_t keyint;    /* the interval of key frames in x264's settings, in frames; 0: unknown */
    int64_t next_sound; /* samples; end of the track, -1: no sound yet */
    bool silenced;      /* a pause was filled up to there */
    bool dependent;     /* the segment started without a key frame */
    bool is_lead_in;    /* the segment has one frame, which is marked so */
    struct pending video, audio;
};

int packager_new(const struct packager_options *options, const struct packager_events *events,
                 struct packager **ret_packager)
{
    struct packager *p = calloc(1, sizeof(*p));
    if (p == NULL) {
        return WEIR_ENOMEM;
    }
    p->options = *options;
    p->events = *events;
    p->msn = options->msn;
    p->frame_ticks = FRAME_TICKS_DEFAULT;
    p->next_sound = -1;
    pending_init(&p->video);
    pending_init(&p->audio);
    *ret_packager = p;
    return 0;
}

void packager_free(struct packager *p)
{
    if (p == NULL) {
        return;
    }
    pending_close(&p->video);
    pending_close(&p->audio);
    free(p);
}

void packager_set_pool(struct packager *p, struct pool_view pool)
{
    p->video.pool = pool;
}

void packager_set_target(struct packager *p, uint32_t target_ms)
{
    p->target_ms = target_ms;
}

uint32_t packager_gop_ticks(const struct packager *p)
{
    return p->gop_ticks;
}

uint64_t packager_msn(const struct packager *p)
{
    return p->msn;
}

/* --- Target duration --- */

/* Latest end of the open segment. After a segment without a key frame the rounding margin isn't
 * used: else a tiny segment would be left before the next key frame. */
static int64_t segment_limit(const struct packager *p)
{
    int64_t target = (int64_t)p->target_ms * (CMAF_VIDEO_HZ / 1000);
    return target == 0 ? NO_LIMIT : p->segment_start + target + (p->dependent ? 0 : ROUNDING_TICKS);
}

static uint32_t read_keyint(const uint8_t *data, size_t len)
{
    static const char name[] = " keyint=";
    len = len < KEYINT_WITHIN ? len : KEYINT_WITHIN;
    const uint8_t *at = memmem(data, len, name, sizeof(name) - 1);
    uint32_t n = 0;
    for (at = at != NULL ? at + sizeof(name) - 1 : data + len;
         at < data + len && *at >= '0' && *at <= '9' && n < 100000; at++) {
        n = n * 10 + (uint32_t)(*at - '0');
    }
    return n;
}

/* Expected distance of the next key frame: the last one if they are regular, else x264's
 * setting. */
static int64_t gop_expected(const struct packager *p)
{
    int64_t x264_gop = (int64_t)p->keyint * p->frame_ticks, gop = p->gop_ticks;
    int64_t change = gop > p->gop_before ? gop - p->gop_before : p->gop_before - gop;
    bool usable =
        change > p->frame_ticks && x264_gop < (int64_t)PACKAGER_SEGMENT_MAX_S * CMAF_VIDEO_HZ;
    return usable && x264_gop > gop ? x264_gop : gop;
}

/* The first segment ends: no later one may round to more than the target declared now. With key
 * frames at scene cuts, x264 starts with short segments. A whole number of half seconds is a
 * deliberate interval, whatever x264 would do by itself. */
static void decide_target(struct packager *p, int64_t end)
{
    int64_t ticks = end - p->segment_start;
    int64_t odd = (ticks + p->frame_ticks) % (CMAF_VIDEO_HZ / 2);
    bool scene_cuts = odd > 2 * (int64_t)p->frame_ticks;
    int64_t expected = scene_cuts ? gop_expected(p) : 0;
    ticks = ticks > p->options.segment_ticks ? ticks : p->options.segment_ticks;
    ticks = ticks > expected ? ticks : expected;
    p->target_ms = (uint32_t)((ticks + CMAF_VIDEO_HZ / 2) / CMAF_VIDEO_HZ * 1000);
}

/* --- Silence --- */

static int64_t to_samples(const struct packager *p, int64_t ticks)
{
    return ticks * p->aac.sample_rate / CMAF_VIDEO_HZ;
}

/* Fills gaps of the encoder's sound, up to `end` in samples. */
static int add_silence(struct packager *p, int64_t end, struct error *err)
{
    uint8_t data[CODEC_SILENCE_MAX];
    int rc = 0;
    size_t len = codec_audio_silence(&p->aac, data);
    if (p->next_sound < 0) {
        p->next_sound = to_samples(p, p->part_start);
    }
    while (rc == 0 && len > 0 && p->next_sound + p->aac.frame_samples <= end) {
        struct cmaf_sample sample = {
            .duration = p->aac.frame_samples, .size = (uint32_t)len, .sync = true};
        rc = pending_add(&p->audio, p->next_sound, sample, data, err);
        p->next_sound += p->aac.frame_samples;
    }
    return rc;
}

/* True when the encoder has sent neither sound nor pictures for longer than a part, up to `now`.
 * Parts of that time would be empty without added sound. */
static bool has_paused(const struct packager *p, int64_t now)
{
    int64_t sound =
        p->next_sound < 0 ? p->part_start : p->next_sound * CMAF_VIDEO_HZ / p->aac.sample_rate;
    int64_t last = sound > p->last_dts ? sound : p->last_dts;
    return now - last > p->options.part_ticks;
}

/* --- Parts --- */

static int announce(struct packager *p)
{
    if (p->announced) {
        return 0;
    }
    p->announced = true;
    return p->events.config(p->events.data, &p->avc, p->has_audio ? &p->aac : NULL, p->msn,
                            p->again);
}

/* A segment that begins with a key frame is expected to have whole GOPs like the last one. */
static int64_t planned_length(const struct packager *p)
{
    const int64_t gop = p->gop_ticks != 0 ? p->gop_ticks : p->options.gop_ticks;
    const int64_t least = MAX((int64_t)p->options.segment_ticks - PACKAGER_SLACK_TICKS, 1);
    return gop != 0 ? roundup(least, gop) : p->options.segment_ticks;
}

/* Of a part that starts so long before the planned end, which may have passed. */
static struct part_length even_length(const struct packager *p, int64_t rest)
{
    const int64_t frame = p->n_paced > 0 ? p->paced_ticks / p->n_paced : p->options.part_ticks + 1;
    if (rest <= 0) {
        assert(p->options.segment_ticks > 0);
        rest = p->options.segment_ticks + (rest % p->options.segment_ticks);
    }
    return part_even_length(rest, frame, p->options.part_ticks);
}

/* As in a DUE frame, for the part that begins at `start`. */
static int64_t next_due(const struct packager *p, int64_t start, bool begins_segment)
{
    int64_t length = p->options.part_ticks;
    if (p->options.has_even_parts) {
        const struct part_length even =
            even_length(p, begins_segment ? planned_length(p) : p->planned_end - start);
        length = MIN(even.greatest, even.least + p->frame_ticks - DUE_MARGIN_TICKS);
    }
    const int64_t target = (int64_t)p->target_ms * (CMAF_VIDEO_HZ / 1000);
    return MIN(start + length, begins_segment ? start + target : segment_limit(p));
}

static int close_part(struct packager *p, int64_t end, bool last, uint32_t n_video,
                      uint32_t n_audio)
{
    int rc = announce(p);
    if (rc < 0) {
        return rc;
    }
    struct packager_part part = {
        .msn = p->msn,
        .part = p->part,
        .start = p->part_start,
        .duration = (uint32_t)(end - p->part_start),
        .composition = p->composition,
        .independent = n_video > 0 && p->video.samples[0].sync,
        .last = last,
        .target_ms = p->target_ms,
        .next_due = next_due(p, end, last),
        .video = pending_run(&p->video, n_video),
        .audio = pending_run(&p->audio, n_audio),
    };
    rc = p->events.part(p->events.data, &part);
    pending_drop(&p->video, &part.video);
    pending_drop(&p->audio, &part.audio);
    p->part_start = end;
    p->part++;
    return rc;
}

static void next_segment(struct packager *p)
{
    p->msn++;
    p->part = 0;
    p->segment_start = p->part_start;
    p->dependent = true;
}

static int64_t latest_part_end(const struct packager *p)
{
    if (p->options.has_even_parts) {
        return p->part_start + even_length(p, p->planned_end - p->part_start).greatest;
    }
    return p->part_start + p->options.part_ticks;
}

/* Closes the parts whose latest end is before `now`. Stops at an empty part, and before
 * the last samples unless more follow at once. After a pause longer than a segment may be, it ends
 * segments, too. */
static int close_elapsed(struct packager *p, int64_t now, bool more_follows)
{
    int rc = 0;
    while (rc == 0 && now > latest_part_end(p)) {
        int64_t end = latest_part_end(p), limit = segment_limit(p);
        uint32_t n_video = pending_before(&p->video, end);
        uint32_t n_audio = p->has_audio ? pending_before(&p->audio, to_samples(p, end)) : 0;
        bool all = n_video == p->video.n && n_audio == p->audio.n;
        if (n_video + n_audio == 0 || (all && !more_follows)) {
            break;
        }
        bool last = now > limit && end + p->options.part_ticks + p->frame_ticks > limit;
        rc = close_part(p, end, last, n_video, n_audio);
        if (last) {
            next_segment(p);
        }
    }
    return rc;
}

/* The segment ends too late for its last part. Moves the last frame, or else the last sound, to a
 * part of its own, which starts a little earlier. */
static int split_last(struct packager *p)
{
    uint32_t n_video = p->video.n, n_audio = p->audio.n;
    if (n_video >= 2) {
        int64_t last = p->video.last;
        n_video--;
        n_audio = p->has_audio ? pending_before(&p->audio, to_samples(p, last)) : 0;
    } else if (n_audio >= 2) {
        n_audio--;
    } else {
        return 0;
    }
    return close_part(p, latest_part_end(p), false, n_video, n_audio);
}

/* Closes all parts of the segment but its last one. */
static int close_earlier_parts(struct packager *p, int64_t end)
{
    if (p->target_ms == 0 && !p->is_lead_in) {
        decide_target(p, end);
    }
    int rc = close_elapsed(p, end, false);
    if (rc == 0 && end > p->part_start + p->options.part_ticks) {
        rc = split_last(p);
    }
    return rc;
}

static int close_segment(struct packager *p, int64_t end)
{
    int rc = close_earlier_parts(p, end);
    if (rc == 0) {
        rc = close_part(p, end, true, p->video.n, p->audio.n);
    }
    next_segment(p);
    return rc;
}

static bool part_ends_at(const struct packager *p, int64_t now)
{
    const int64_t length = now - p->part_start, limit = p->options.part_ticks;
    if (p->options.has_even_parts) {
        return length >= even_length(p, p->planned_end - p->part_start).least;
    }
    return length + p->frame_ticks > limit && length * 100 >= limit * PART_PERCENT_MIN;
}

/* Called before the frame at `now` is added: closes the open part if it ends here. */
static int close_at_frame(struct packager *p, int64_t now)
{
    int rc = close_elapsed(p, now, true);
    if (rc == 0 && part_ends_at(p, now) && p->video.n + p->audio.n > 0) {
        rc = close_part(p, now, false, p->video.n, p->audio.n);
    }
    return rc;
}

/* --- Input --- */

int packager_video_config(struct packager *p, const uint8_t *config, size_t len, struct error *err)
{
    struct codec_video avc;
    int rc = codec_video_parse(config, len, &avc, err);
    if (rc < 0) {
        return rc;
    }
    p->next_avc = avc;
    p->video_changed = !p->has_video || !codec_video_equal(&avc, &p->avc);
    p->is_lead_in = p->started && !p->dependent && p->last_dts == p->segment_start;
    return 0;
}

void packager_orientation(struct packager *p, struct codec_orientation orientation)
{
    p->next_avc.orientation = orientation;
    if (p->has_video) {
        p->video_changed = !codec_video_equal(&p->next_avc, &p->avc);
    }
}

int packager_audio_config(struct packager *p, const uint8_t *config, size_t len, struct error *err)
{
    struct codec_audio aac;
    int rc = codec_audio_parse(config, len, &aac, err);
    if (rc < 0) {
        return rc;
    }
    p->next_aac = aac;
    p->audio_changed = !p->has_audio || aac.config_len != p->aac.config_len ||
                       memcmp(aac.config, p->aac.config, aac.config_len) != 0;
    if (p->audio_changed && !p->announced && p->audio.n == 0) {
        /* No sound was announced yet: no need to wait for a key frame. */
        p->aac = aac;
        p->has_audio = true;
        p->audio_changed = false;
    }
    return 0;
}

static void take_configs(struct packager *p)
{
    if (!p->video_changed && !p->audio_changed) {
        return;
    }
    if (p->video_changed) {
        p->avc = p->next_avc;
        p->has_video = true;
    }
    if (p->audio_changed) {
        p->aac = p->next_aac;
        p->has_audio = true;
        p->next_sound = -1;
    }
    p->again = p->announced;
    p->announced = false;
    p->video_changed = p->audio_changed = false;
}

static void begin_segment(struct packager *p, const struct wire_video *frame)
{
    take_configs(p);
    p->segment_start = p->part_start = frame->dts;
    p->planned_end = frame->dts + planned_length(p);
    p->paced_ticks = p->n_paced = 0;
    p->dependent = false;
    p->composition = frame->composition;
    p->started = true;
}

/* Without a key frame in time, the segment ends before another frame. */
static int on_other_frame(struct packager *p, const struct wire_video *frame)
{
    bool paused = frame->dts > segment_limit(p);
    int rc = paused ? close_elapsed(p, frame->dts, true) : 0;
    bool ends_first =
        p->target_ms == 0 && p->keyless_ticks > (int64_t)PACKAGER_SEGMENT_MAX_S * CMAF_VIDEO_HZ;
    bool full = (ends_first || frame->dts + p->frame_ticks > segment_limit(p)) &&
                p->video.n + p->audio.n > 0;
    if (rc == 0) {
        rc = full ? close_segment(p, frame->dts) : close_at_frame(p, frame->dts);
    }
    return rc;
}

/* Leaves the state of a replacement that starts with the next frame. */
static void forget_lead_in(struct packager *p)
{
    p->is_lead_in = false;
    p->options.gop_ticks = p->gop_ticks;
    p->gop_ticks = p->gop_before = 0;
    p->frame_ticks = FRAME_TICKS_DEFAULT;
    p->step_ticks = 0;
}

static int on_key_frame(struct packager *p, const struct wire_video *frame)
{
    int64_t due = p->segment_start + p->options.segment_ticks - PACKAGER_SLACK_TICKS;
    p->gop_before = p->gop_ticks;
    p->gop_ticks = (uint32_t)(frame->dts - p->last_key);
    p->last_key = frame->dts;
    due = frame->dts + gop_expected(p) > segment_limit(p) ? frame->dts : due;
    if (frame->dts < due && !p->is_lead_in && !p->video_changed && !p->audio_changed) {
        return close_at_frame(p, frame->dts);
    }
    int rc = close_segment(p, frame->dts);
    if (p->is_lead_in) {
        forget_lead_in(p);
    }
    begin_segment(p, frame);
    return rc;
}

/* Applies the time since the last frame: to that frame's duration, and to sound. */
static int take_step(struct packager *p, const struct wire_video *frame, struct error *err)
{
    int64_t step = frame->dts - p->last_dts;
    if (step <= 0 || step > (int64_t)PACKAGER_PAUSE_MAX_S * CMAF_VIDEO_HZ) {
        return error_set(err, WEIR_EPROTO, "video times go %s",
                         step <= 0 ? "backwards" : "too far ahead");
    }
    int rc = 0;
    if (p->has_audio && has_paused(p, frame->dts)) { /* recent sound may still arrive */
        p->silenced = true;
        rc = add_silence(p, to_samples(p, frame->dts - p->options.part_ticks / 2), err);
    }
    if (rc < 0) {
        return rc;
    }
    pending_extend(&p->video, frame->dts);
    bool pause = p->step_ticks > 0 && step > p->options.part_ticks && step > 3 * p->step_ticks;
    p->step_ticks = step;
    if (step <= p->options.part_ticks) {
        p->paced_ticks += step;
        p->n_paced++;
    }
    p->keyless_ticks += pause ? p->frame_ticks : step;
    p->frame_ticks = pause ? p->frame_ticks : (uint32_t)step;
    p->is_lead_in = p->is_lead_in && frame->key && step <= PACKAGER_LEAD_IN_TICKS &&
                    !p->video_changed && !p->audio_changed;
    rc = frame->key ? on_key_frame(p, frame) : on_other_frame(p, frame);
    return rc < 0 ? error_set(err, rc, "part %llu.%u", (unsigned long long)p->msn, p->part) : 0;
}

int packager_video(struct packager *p, const struct wire_video *frame, struct error *err)
{
    int rc = 0;
    if (frame->key && p->keyint == 0) {
        p->keyint = read_keyint(frame->data, frame->len);
    }
    if (p->started) {
        rc = take_step(p, frame, err);
    } else if (!frame->key || !(p->has_video || p->video_changed)) {
        return 0;
    } else {
        p->last_key = frame->dts;
        begin_segment(p, frame);
    }
    p->keyless_ticks = frame->key ? 0 : p->keyless_ticks;
    if (rc == 0 && p->keyless_ticks > (int64_t)PACKAGER_KEYLESS_MAX_S * CMAF_VIDEO_HZ) {
        return error_set(err, WEIR_EPROTO,
                         "no keyframe for %u seconds: set the encoder's keyframe interval to 2 s",
                         PACKAGER_KEYLESS_MAX_S);
    }
    if (rc < 0) {
        return rc;
    }
    const int64_t pts = frame->dts + frame->composition;
    p->latest_pts = frame->key ? pts : MAX(p->latest_pts, pts);
    p->last_dts = frame->dts;
    struct cmaf_sample sample = {.duration = p->frame_ticks,
                                 .size = (uint32_t)frame->len,
                                 .composition = frame->composition,
                                 .sync = frame->key};
    return pending_add(&p->video, frame->dts, sample, frame->data, err);
}

int packager_audio(struct packager *p, const struct wire_audio *frame, struct error *err)
{
    if (!p->started || !p->has_audio || p->audio_changed) {
        return 0;
    }
    if (p->silenced && frame->samples < p->next_sound) {
        return 0; /* late: silence has filled its time */
    }
    bool paused = has_paused(p, frame->samples * CMAF_VIDEO_HZ / p->aac.sample_rate);
    int rc = p->silenced || paused ? add_silence(p, frame->samples, err) : 0;
    if (rc < 0) {
        return rc;
    }
    struct cmaf_sample sample = {.duration = codec_audio_samples(&p->aac, frame->data, frame->len),
                                 .size = (uint32_t)frame->len,
                                 .sync = true};
    p->silenced = false;
    p->next_sound = frame->samples + sample.duration;
    return pending_add(&p->audio, frame->samples, sample, frame->data, err);
}

/* If a connection has broken between a frame and its B-frames, that frame is shown after the last
 * decode time. The stream includes it, or the next session's frames would overlap it. */
static int64_t stream_end(const struct packager *p)
{
    const int64_t frame = MIN(p->frame_ticks, LAST_FRAME_TICKS_MAX);
    const int64_t end = p->last_dts + frame;
    const int64_t missing = p->latest_pts - p->composition - p->last_dts;
    if (missing <= frame / 2 || end >= segment_limit(p)) {
        return end;
    }
    return MIN(end + MIN(missing, LAST_FRAME_TICKS_MAX), segment_limit(p));
}

/* Players wait for the audio of a long last frame, and separate audio needs a sample in each
 * segment. */
static int complete_audio(struct packager *p, int64_t end, struct error *err)
{
    const bool is_empty = p->part == 0 && p->audio.n == 0;
    if (!p->has_audio || !(is_empty || has_paused(p, end))) {
        return 0;
    }
    int rc = add_silence(p, to_samples(p, end), err);
    if (rc == 0 && is_empty && p->audio.n == 0) {
        rc = add_silence(p, p->next_sound + p->aac.frame_samples, err);
    }
    return rc;
}

/* If the stream ends too late for the open part, the last part begins with the frame that is shown
 * last. Otherwise encoded qualities would have no frame in it, and Shaka misplaces such a part. */
static int split_before_last_frame(struct packager *p, int64_t end)
{
    const int64_t at = MIN(latest_part_end(p), end - p->frame_ticks);
    const bool is_long_enough =
        (at - p->part_start) * 100 >= (int64_t)p->options.part_ticks * PART_PERCENT_MIN;
    if (end <= latest_part_end(p) || p->video.n < 2 || !is_long_enough) {
        return 0;
    }
    const uint32_t n_audio = p->has_audio ? pending_before(&p->audio, to_samples(p, at)) : 0;
    return close_part(p, at, false, p->video.n - 1, n_audio);
}

/* B-frames delay the video against the audio that came with it. hls.js ends only when it has both
 * for the last part, also in the qualities whose audio is converted. */
static int add_delayed_audio(struct packager *p, int64_t end, struct error *err)
{
    if (!p->has_audio) {
        return 0;
    }
    int64_t delay = MIN(MAX(p->composition, 0), (int64_t)p->options.part_ticks);
    if (p->aac.id != CODEC_AAC || codec_audio_is_surround(&p->aac)) {
        delay += CONVERSION_TICKS;
    }
    return add_silence(p, to_samples(p, end + delay), err);
}

int packager_finish(struct packager *p, struct error *err)
{
    if (!p->started) {
        return 0;
    }
    p->started = p->is_lead_in = false;
    const int64_t end = stream_end(p);
    pending_extend(&p->video, end);
    int rc = complete_audio(p, end, err);
    if (rc == 0) {
        rc = split_before_last_frame(p, end);
    }
    if (rc == 0) {
        rc = close_earlier_parts(p, end);
    }
    if (rc == 0) {
        rc = add_delayed_audio(p, end, err);
    }
    if (rc == 0) {
        rc = close_part(p, end, true, p->video.n, p->audio.n);
    }
    next_segment(p);
    return rc < 0 ? error_set(err, rc, "last part") : 0;
}
