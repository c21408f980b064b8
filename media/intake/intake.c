#include "media/intake/intake_priv.h"

#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#include "media/codec/aac.h"
#include "media/codec/g711.h"
#include "media/codec/h264.h"
#include "media/codec/nal.h"
#include "media/intake/still.h"
#include "media/intake/tracks.h"
#include "media/package/packager.h"

#define UNIT_MAX     (RTMP_MESSAGE_MAX + (64u << 10))
#define HELD_MAX     (64u << 10) /* units waiting for their picture */
#define LAG_MAX      5000        /* ms: limit for the usual delay between the tracks */
#define LAG_DECAY    64          /* packets until a smaller lag applies */
#define MARGIN_MS    100         /* filling ends this much before real packets are expected */
#define LATE_MS      500         /* a first keyframe within this time is an ordinary start */
#define TICKS_PER_MS (TIMELINE_HZ / 1000)

/* AAC-LC, 48 kHz, stereo: used by most encoders. */
static const uint8_t usual_sound[] = {0x11, 0x90};

int intake_new(int64_t start_ms, const struct intake_events *events, struct intake **ret_intake)
{
    struct intake *in = calloc(1, sizeof(*in));
    if (in == NULL) {
        return WEIR_ENOMEM;
    }
    in->events = *events;
    timeline_init(&in->timeline, start_ms);
    bytes_init(&in->video.unit, UNIT_MAX);
    freeze_init(&in->video.freeze);
    bytes_init(&in->audio.last, RTMP_MESSAGE_MAX);
    early_audio_init(&in->audio.early);
    bytes_init(&in->config, 256u << 10);
    in->video.waits_ms = NONE;
    in->video.length_size = 4;
    in->audio.first_ms = NONE;
    in->audio.from_ms = NONE;
    *ret_intake = in;
    return 0;
}

void intake_free(struct intake *in)
{
    if (in == NULL) {
        return;
    }
    bytes_close(&in->video.unit);
    freeze_close(&in->video.freeze);
    bytes_close(&in->audio.last);
    early_audio_close(&in->audio.early);
    bytes_close(&in->config);
    tracks_free(in->tracks);
    free(in);
}

void intake_set_pool(struct intake *in, struct pool *pool)
{
    in->pool = pool;
}

void intake_set_continuing(struct intake *in, bool is_continuing)
{
    in->is_continuing = is_continuing;
}

void intake_set_clock(struct intake *in, int64_t now_ms)
{
    fill_budget_renew(&in->budget, now_ms);
}

void intake_set_arrival(struct intake *in, int64_t now_ms)
{
    timeline_set_arrival(&in->timeline, now_ms);
}

void intake_add_rtp_sample(struct intake *in, const struct sync_sample *sample)
{
    timeline_add_rtp_sample(&in->timeline, sample);
}

void intake_skip(struct intake *in, const char *what)
{
    in->events.skipped(in->events.data, what);
}

static void emit_config(struct intake *in, enum wire_type type, const uint8_t *config, size_t len)
{
    const struct wire_track out = {.type = type, .config = config, .config_len = len};
    in->events.track(in->events.data, &out);
}

static void emit_early_audio(struct intake *in, int64_t before_ms)
{
    struct wire_track out = {.type = WIRE_AUDIO};
    while (early_audio_next(&in->audio.early, before_ms, &out.audio)) {
        in->events.track(in->events.data, &out);
    }
}

static void emit_video(struct intake *in, const struct wire_video *frame)
{
    emit_early_audio(in, frame->dts / TICKS_PER_MS);
    in->events.track(in->events.data, &(struct wire_track){.type = WIRE_VIDEO, .video = *frame});
}

/* The usual delay of a track's packets: rises at once, falls slowly. */
static int64_t usual_lag(int64_t lag, int64_t now)
{
    now = now < 0 ? 0 : now > LAG_MAX ? LAG_MAX : now;
    return now > lag ? now : lag - (lag - now) / LAG_DECAY;
}

/* --- Filling --- */

static void emit_audio(struct intake *in, int64_t samples, const uint8_t *data, size_t len)
{
    const struct wire_track out = {.type = WIRE_AUDIO, .audio = {samples, data, len}};
    if (in->video.source == SOURCE_NONE) {
        early_audio_put(&in->audio.early, &out.audio, in->timeline.sample_rate);
        return;
    }
    in->events.track(in->events.data, &out);
}

static void emit_silence(struct intake *in, int64_t samples, unsigned n)
{
    for (unsigned i = 0; i < n && in->audio.silence_len > 0; i++) {
        emit_audio(in, samples + (int64_t)i * in->timeline.frame_samples, in->audio.silence,
                   in->audio.silence_len);
    }
}

static int take_audio_config(struct intake *in, const uint8_t *data, size_t len, struct error *err);

/* Runs after each picture. */
static void fill_sound(struct intake *in)
{
    struct audio *a = &in->audio;
    int64_t now = in->video.last_ms, end = timeline_audio_end_ms(&in->timeline), samples = 0;
    if (in->video.source == SOURCE_NONE) {
        return;
    }
    a->from_ms = a->from_ms == NONE ? now : a->from_ms;
    if (!a->known) { /* the encoder's own can replace it, without a trace in the first part */
        (void)take_audio_config(in, usual_sound, sizeof(usual_sound), NULL);
    }
    if (!a->known || a->silence_len == 0) {
        return;
    }
    end = end < 0 ? a->from_ms : end;
    if (!a->muted && now - end <= a->lag_ms + INTAKE_MISSING_MS) {
        return;
    }
    a->muted = true;
    unsigned n =
        timeline_fill_audio(&in->timeline, a->from_ms, now - a->lag_ms - MARGIN_MS, &samples);
    emit_silence(in, samples, n);
}

static void emit_filling(struct intake *in, const struct wire_video *frame)
{
    const struct wire_track out = {.type = WIRE_VIDEO, .video = *frame, .fills = true};
    fill_budget_spend(&in->budget, frame->len);
    in->video.last_ms = frame->dts / TICKS_PER_MS;
    in->timeline.video_ticks = MAX(in->timeline.video_ticks, frame->dts);
    in->events.track(in->events.data, &out);
    if (in->tracks != NULL) {
        tracks_release(in->tracks, frame->dts + frame->composition);
    }
}

static void fill_stills(struct intake *in, int64_t now)
{
    struct video *v = &in->video;
    if (v->source == SOURCE_NONE) {
        int64_t patience = v->known ? INTAKE_WARM_UP_MS : INTAKE_NO_PICTURE_MS;
        if (v->waits_ms != NONE || now - in->audio.first_ms <= patience) {
            return;
        }
        emit_config(in, WIRE_VIDEO_CONFIG, still_config, still_config_len);
        v->source = SOURCE_STILL;
        v->due = true;
        v->last_ms = early_audio_start_ms(&in->audio.early, now) - INTAKE_FILL_MS;
    }
    while (fill_budget_left(&in->budget) && v->last_ms + INTAKE_FILL_MS <= now - v->lag_ms) {
        fill_budget_spend(&in->budget, still_frame_len);
        v->last_ms += INTAKE_FILL_MS;
        const struct wire_video frame = {timeline_fill_video(&in->timeline, v->last_ms), 0, true,
                                         still_frame, still_frame_len};
        emit_video(in, &frame);
    }
    emit_early_audio(in, INT64_MAX);
}

/* A stream that was joined between two keyframes begins at the next one instead. */
static bool needs_lead_in(const struct intake *in, const struct wire_video *key)
{
    const int64_t key_ms = key->dts / TICKS_PER_MS;
    return key_ms - early_audio_start_ms(&in->audio.early, key_ms) > LATE_MS &&
           !in->video.was_joined_late && in->tracks == NULL &&
           !nal_is_open_key(in->video.avc.id, key->data, key->len);
}

static void move_to_start(struct intake *in, struct wire_video *key)
{
    struct timeline *t = &in->timeline;
    const int64_t by_ms = MAX((key->dts / TICKS_PER_MS) - t->start_ms, 0);
    key->dts -= by_ms * TICKS_PER_MS;
    timeline_move_back(t, by_ms);
    early_audio_move_back(&in->audio.early, by_ms, t->start_ms, t->sample_rate);
    tracks_forget_times(in->tracks);
}

/* Repeats the first keyframe for the audio before it, as a lead-in (packager.h). */
static void fill_start(struct intake *in, const struct wire_video *key)
{
    const struct video *v = &in->video;
    const int64_t key_ms = key->dts / TICKS_PER_MS;
    const int64_t from_ms = early_audio_start_ms(&in->audio.early, key_ms);
    const bool is_short = MAX(key_ms, in->timeline.audio.out_ms) - from_ms <= LATE_MS;
    if (!in->is_continuing && (is_short || v->was_joined_late)) {
        emit_early_audio(in, INT64_MAX); /* in the order of arrival */
        return;
    }
    if (!needs_lead_in(in, key)) {
        return;
    }
    const struct wire_track config = {.type = WIRE_VIDEO_CONFIG,
                                      .config = v->avc.config,
                                      .config_len = v->avc.config_len,
                                      .fills = true};
    struct wire_track repeat = {.type = WIRE_VIDEO, .video = *key, .fills = true};
    const int64_t ticks = key->dts - from_ms * TICKS_PER_MS;
    const int64_t n = howmany(ticks, PACKAGER_LEAD_IN_TICKS);
    for (int64_t left = n; left > 0 && fill_budget_left(&in->budget); left--) {
        fill_budget_spend(&in->budget, key->len);
        repeat.video.dts = key->dts - ticks * left / n;
        emit_early_audio(in, repeat.video.dts / TICKS_PER_MS);
        in->events.track(in->events.data, &repeat);
        in->events.track(in->events.data, &config);
    }
}

/* Runs after each sound packet. */
static void fill_pictures(struct intake *in)
{
    struct video *v = &in->video;
    struct wire_video frame;
    int64_t now = in->timeline.audio.out_ms;
    if (v->source != SOURCE_CAMERA) {
        fill_stills(in, now);
        return;
    }
    while (fill_budget_left(&in->budget) && freeze_next(&v->freeze, now * TICKS_PER_MS, &frame)) {
        emit_filling(in, &frame);
    }
    if (v->freeze.repeats && !v->freeze.waits) {
        v->waits_ms = NONE; /* the pause does not count */
    }
    if (in->tracks != NULL) {
        tracks_fill(in->tracks);
    }
}

/* Runs before each picture. */
static void close_gap(struct intake *in, int64_t dts)
{
    struct wire_video frame;
    while (fill_budget_left(&in->budget) && freeze_rest(&in->video.freeze, dts, &frame)) {
        emit_filling(in, &frame);
        fill_sound(in);
    }
}

/* --- Pictures --- */

static void set_video_config(struct video *v, const struct codec_video *config)
{
    if (!v->known || !codec_video_equal(config, &v->avc)) {
        v->due = true;
        v->own_parameters = false;
    }
    v->avc = *config;
    v->known = true;
}

/* Applies the configuration in `in->config`. False: it is invalid, and nothing has changed. */
static bool take_video_config(struct intake *in)
{
    struct video *v = &in->video;
    struct codec_video avc;
    if (bytes_error(&in->config) != 0 || in->config.len < 5) {
        return false;
    }
    in->config.data[4] |= 3; /* h264_put_unit writes lengths of 4 bytes */
    if (codec_video_parse(in->config.data, in->config.len, &avc, NULL) < 0) {
        return false;
    }
    set_video_config(v, &avc);
    return true;
}

/* Parameter sets in the stream apply when there is no other configuration, or when the picture's
 * size differs. */
static void take_parameters(struct intake *in, const struct h264_unit *u)
{
    const struct video *v = &in->video;
    struct codec_video avc;
    bytes_reset(&in->config);
    if (h264_put_config(&in->config, u) && bytes_error(&in->config) == 0 &&
        codec_video_parse(in->config.data, in->config.len, &avc, NULL) == 0 &&
        (!v->known || avc.width != v->avc.width || avc.height != v->avc.height)) {
        (void)take_video_config(in);
    }
}

static void on_video_config(struct intake *in, const struct flv_packet *p)
{
    struct h264_unit u;
    unsigned length_size = p->len > 4 ? (p->data[4] & 3u) + 1 : 4;
    bytes_reset(&in->config);
    bytes_put(&in->config, p->data, p->len);
    if (p->data[0] == 1 && take_video_config(in)) {
        in->video.length_size = length_size;
        return;
    }
    /* It may be plain parameter sets; else they may come with the pictures. */
    bytes_reset(&in->video.unit);
    h264_put_unit(&in->video.unit, p->data, p->len, 4, &u);
    take_parameters(in, &u);
    bytes_reset(&in->video.unit);
    if (!in->video.known) {
        intake_skip(in, "H.264 configuration without valid parameter sets");
    }
}

/* HEVC and AV1 pass as they are. */
static void on_other_config(struct intake *in, const struct flv_packet *p)
{
    struct codec_video config;
    if (flv_video_config(p, &config) == 0) {
        set_video_config(&in->video, &config);
    } else {
        intake_skip(in, "video configuration without a valid header");
    }
}

static bool collect_other(struct video *v, const struct flv_packet *p)
{
    bool useful = v->known && v->avc.id == p->codec && (p->key || !v->due);
    bytes_reset(&v->unit);
    v->picture = (struct wire_span){p->data, p->len};
    v->held_key = useful && p->key;
    v->n_useless = useful ? 0 : v->n_useless + 1;
    return useful;
}

/* Adds the packet's NAL units to those waiting for a picture. False: there is none yet. */
static bool collect(struct intake *in, const struct flv_packet *p, struct h264_unit *ret_unit)
{
    struct video *v = &in->video;
    size_t from = 0;
    if (v->known && v->unit.len == 0 && v->length_size == 4 &&
        h264_find_unit(p->data, p->len, &from, ret_unit) && ret_unit->picture) {
        v->picture = (struct wire_span){p->data + from, p->len - from};
    } else {
        h264_put_unit(&v->unit, p->data, p->len, v->length_size, ret_unit);
        v->picture = (struct wire_span){v->unit.data, v->unit.len};
    }
    take_parameters(in, ret_unit);
    if (ret_unit->damaged) {
        intake_skip(in, "damaged NAL unit");
    }
    if (ret_unit->picture && !v->known) { /* the two parameter sets may have come separately */
        struct h264_unit all;
        struct bytes copy;
        bytes_init(&copy, UNIT_MAX);
        h264_put_unit(&copy, v->unit.data, v->unit.len, 4, &all);
        take_parameters(in, &all);
        bytes_close(&copy);
    }
    bool useful = ret_unit->picture && v->known && bytes_error(&v->unit) == 0;
    v->held_key = v->held_key || p->key;
    v->n_useless = useful ? 0 : v->n_useless + 1;
    if (!useful && bytes_error(&v->unit) == 0 && (ret_unit->picture || v->unit.len > HELD_MAX)) {
        bytes_reset(&v->unit);
    }
    return useful;
}

static int refuse_useless(const struct intake *in, bool h264, struct error *err)
{
    if (in->video.n_useless < INTAKE_USELESS_FRAMES) {
        return 0;
    }
    if (!h264) {
        return error_set(err, WEIR_EPROTO,
                         "The encoder sends no valid configuration for its video codec. Restart "
                         "the stream, or set the codec to H.264.");
    }
    return error_set(
        err, WEIR_EPROTO,
        in->video.known
            ? "The encoder's frames are not valid H.264. Set its video codec to H.264 (AVC)."
            : "The encoder sends no H.264 parameter sets, so its frames cannot be shown. Restart "
              "the stream, or use another encoder.");
}

/* Handles a picture that is not a key frame, while one is needed. */
static int miss_key_frame(struct intake *in, int64_t now, struct error *err)
{
    struct video *v = &in->video;
    bool started = v->source != SOURCE_NONE;
    int64_t limit = started ? INTAKE_KEY_MS : INTAKE_FIRST_KEY_MS;
    v->waits_ms = v->waits_ms == NONE ? now : v->waits_ms;
    if (!v->marked && v->n_unmarked >= 2 && now - v->waits_ms >= INTAKE_UNMARKED_MS) {
        return error_set(err, WEIR_EPROTO,
                         "The encoder marks none of its frames as a keyframe, so viewers cannot "
                         "begin to watch. Update the encoder, or use another one.");
    }
    if (now - v->waits_ms < limit) {
        return 0;
    }
    return error_set(
        err, WEIR_EPROTO,
        "No keyframe has arrived for %d seconds. Set the encoder's keyframe interval to 2 seconds.",
        (int)(limit / 1000));
}

/* Key frames get their parameter sets. Tools that read only the first init segment of a playlist, or
 * the first description in an MP4 file, then follow a change of size or profile. */
static void add_parameters(struct intake *in, struct wire_video *frame)
{
    struct video *v = &in->video;
    struct bytes *key = &v->key.bytes;
    /* Their lengths grow from 2 bytes to 4. */
    pool_buffer_open(&v->key, in->pool, frame->len + 2 * (size_t)v->avc.config_len);
    nal_put_with_parameters(key, &v->avc, frame->data, frame->len);
    if (bytes_error(key) == 0) {
        frame->data = key->data;
        frame->len = key->len;
    }
}

/* False: it cannot be decoded without a key frame. */
static bool emit_picture(struct intake *in, const struct wire_video *frame, int64_t now)
{
    struct video *v = &in->video;
    if (!frame->key && v->source != SOURCE_CAMERA) {
        v->was_joined_late = true;
        return false;
    }
    if (frame->key && v->due) {
        emit_config(in, WIRE_VIDEO_CONFIG, v->avc.config, v->avc.config_len);
        freeze_config(&v->freeze, &v->avc);
        v->due = false;
    }
    struct wire_video out = *frame;
    enum nal_parameters parameters = nal_parameters(&v->avc, frame->data, frame->len);
    v->own_parameters = v->own_parameters || parameters == NAL_PARAMETERS_OTHER;
    if (frame->key && parameters == NAL_PARAMETERS_NONE && !v->own_parameters) {
        add_parameters(in, &out);
    }
    if (!freeze_see(&v->freeze, &out)) {
        return false;
    }
    if (v->source == SOURCE_NONE) {
        fill_start(in, &out);
    }
    v->source = SOURCE_CAMERA;
    v->last_ms = now;
    emit_video(in, &out);
    emit_early_audio(in, INT64_MAX);
    if (in->tracks != NULL) {
        tracks_release(in->tracks, out.dts + out.composition);
    }
    return true;
}

static int on_picture(struct intake *in, uint32_t timestamp_ms, const struct flv_packet *p,
                      struct error *err)
{
    struct video *v = &in->video;
    struct h264_unit u = {0};
    bool h264 = p->codec == CODEC_H264 && v->avc.id == CODEC_H264;
    if (!(h264 ? collect(in, p, &u) : collect_other(v, p))) {
        int failed = bytes_error(&v->unit);
        return failed != 0 ? error_set(err, failed, "video frame of %zu bytes", p->len)
                           : refuse_useless(in, h264, err);
    }
    v->marked = v->marked || v->held_key;
    v->n_unmarked += !v->marked && u.idr;
    struct wire_video frame = {
        .key = p->key || (v->marked && u.idr), .data = v->picture.data, .len = v->picture.len};
    int64_t ticks = in->timeline.video_ticks;
    timeline_video(&in->timeline, timestamp_ms, p->composition_ms, &frame.dts, &frame.composition);
    if (in->is_continuing && v->source == SOURCE_NONE && frame.key && !needs_lead_in(in, &frame)) {
        move_to_start(in, &frame);
    }
    int64_t now = in->timeline.video.out_ms;
    int rc = 0;
    if (frame.key) {
        v->waits_ms = NONE;
    } else {
        rc = miss_key_frame(in, now, err);
    }
    if (in->audio.first_ms != NONE) {
        v->lag_ms = usual_lag(v->lag_ms, in->timeline.audio.out_ms - now);
        freeze_arrival(&v->freeze, now * TICKS_PER_MS, frame.key,
                       in->timeline.audio.out_ms * TICKS_PER_MS);
    }
    close_gap(in, frame.dts);
    if (!emit_picture(in, &frame, now)) {
        in->timeline.video_ticks = MAX(ticks, v->freeze.last_dts);
    }
    v->held_key = false;
    pool_buffer_close(&v->key);
    bytes_reset(&v->unit);
    fill_sound(in);
    return rc;
}

/* --- Sound --- */

static void set_frame_samples(struct intake *in, uint32_t samples)
{
    struct audio *a = &in->audio;
    a->codec.frame_samples = samples;
    a->silence_len = codec_audio_silence(&a->codec, a->silence);
    bytes_reset(&a->last);
    timeline_set_audio(&in->timeline, a->codec.sample_rate, samples);
}

static int take_audio_config(struct intake *in, const uint8_t *data, size_t len, struct error *err)
{
    struct audio *a = &in->audio;
    struct codec_audio aac;
    bytes_reset(&in->config);
    bool is_aac = true;
    for (unsigned id = CODEC_OPUS; id < CODEC_AUDIO_IDS && len >= CODEC_TAG_SIZE; id++) {
        is_aac = is_aac && memcmp(data, codec_audio_tags[id], CODEC_TAG_SIZE) != 0;
    }
    bytes_put(&in->config, data, is_aac ? 0 : len);
    int rc = is_aac ? aac_put_config(&in->config, data, len, err) : 0;
    if (rc < 0) {
        return rc;
    }
    rc = codec_audio_parse(in->config.data, in->config.len, &aac, err);
    if (rc < 0) {
        return rc == WEIR_EVERSION ? rc
                                   : error_set(err, rc,
                                               "The audio configuration is damaged. Set the "
                                               "encoder's audio codec to AAC-LC.");
    }
    if (a->known && codec_audio_equal(&a->codec, &aac)) {
        return 0;
    }
    emit_early_audio(in, INT64_MAX);
    a->codec = aac;
    a->known = true;
    set_frame_samples(in, aac.frame_samples);
    emit_config(in, WIRE_AUDIO_CONFIG, aac.config, aac.config_len);
    return 0;
}

static int on_audio_config(struct intake *in, const struct flv_packet *p, struct error *err)
{
    struct cursor c;
    struct aac_frame frame;
    cursor_init(&c, p->data, p->len);
    bool adts = aac_next_adts(&c, &frame) > 0;
    int rc = adts ? take_audio_config(in, frame.config, sizeof(frame.config), err)
                  : take_audio_config(in, p->data, p->len, err);
    in->audio.announced = rc == 0;
    return rc;
}

static void on_sound(struct intake *in, uint32_t timestamp_ms, const uint8_t *data, size_t len)
{
    struct audio *a = &in->audio;
    int64_t samples = 0;
    int missing = timeline_audio(&in->timeline, timestamp_ms, &samples);
    int64_t now = in->timeline.audio.out_ms;
    a->first_ms = a->first_ms == NONE ? now : a->first_ms;
    if (in->video.source != SOURCE_NONE) {
        a->lag_ms = usual_lag(a->lag_ms, in->timeline.video.out_ms - now);
    }
    if (missing < 0) {
        return;
    }
    if (missing == 1 && a->last.len > 0) {
        emit_audio(in, samples, a->last.data, a->last.len); /* less audible than a gap */
    } else {
        emit_silence(in, samples, (unsigned)missing);
    }
    emit_audio(in, samples + (int64_t)missing * in->timeline.frame_samples, data, len);
    a->muted = false;
    bytes_reset(&a->last);
    bytes_put(&a->last, data, len);
}

/* It has no configuration. A stray packet among other sound changes nothing. */
static int on_g711(struct intake *in, uint32_t timestamp_ms, const struct flv_packet *p,
                   struct error *err)
{
    struct audio *a = &in->audio;
    if (p->len > G711_HZ || (a->first_ms != NONE && !codec_is_g711(a->codec.id))) {
        intake_skip(in, "audio packet of another codec");
        return 0;
    }
    int rc =
        take_audio_config(in, (const uint8_t *)codec_audio_tags[p->codec], CODEC_TAG_SIZE, err);
    if (rc < 0) {
        return rc;
    }
    for (size_t at = 0; at < p->len;) {
        size_t n = MIN(p->len - at, G711_FRAME_SAMPLES - a->g711_len);
        int32_t after_ms = ((int32_t)at - (int32_t)a->g711_len) * 1000 / G711_HZ;
        memcpy(a->g711 + a->g711_len, p->data + at, n);
        at += n;
        a->g711_len = (a->g711_len + n) % G711_FRAME_SAMPLES;
        if (a->g711_len == 0) {
            on_sound(in, timestamp_ms + (uint32_t)after_ms, a->g711, G711_FRAME_SAMPLES);
            fill_pictures(in);
        }
    }
    return 0;
}

static int on_audio_frames(struct intake *in, uint32_t timestamp_ms, const struct flv_packet *p,
                           struct error *err)
{
    struct cursor c;
    struct aac_frame frame;
    cursor_init(&c, p->data, p->len);
    uint32_t n = 0;
    uint32_t samples = codec_audio_samples(&in->audio.codec, p->data, p->len);
    if (p->codec != in->audio.codec.id || (p->codec == CODEC_OPUS && samples == 0)) {
        intake_skip(in, "audio that does not match its configuration");
        return 0;
    }
    if (samples != in->audio.codec.frame_samples) {
        set_frame_samples(in, samples);
    }
    while (p->codec == CODEC_AAC && aac_next_adts(&c, &frame) > 0) {
        int rc = in->audio.announced
                     ? 0
                     : take_audio_config(in, frame.config, sizeof(frame.config), err);
        if (rc < 0) {
            return rc;
        }
        in->audio.announced = true;
        uint32_t after = n++ * in->timeline.frame_samples * 1000 / in->timeline.sample_rate;
        on_sound(in, timestamp_ms + after, frame.data, frame.len);
    }
    if (n == 0 && !in->audio.announced) {
        intake_skip(in, "audio without a configuration");
        return 0;
    }
    if (n == 0) {
        on_sound(in, timestamp_ms, p->data, p->len);
    }
    fill_pictures(in);
    return 0;
}

/* --- Packets --- */

int intake_first_track(struct intake *in, bool video, uint32_t timestamp_ms,
                       const struct flv_packet *p, struct error *err)
{
    if (p->kind == FLV_FRAME && !video && codec_is_g711(p->codec)) {
        return on_g711(in, timestamp_ms, p, err);
    }
    if (p->kind == FLV_FRAME) {
        return video ? on_picture(in, timestamp_ms, p, err)
                     : on_audio_frames(in, timestamp_ms, p, err);
    }
    if (p->kind == FLV_CONFIG && video) {
        (p->codec == CODEC_H264 ? on_video_config : on_other_config)(in, p);
    }
    return p->kind == FLV_CONFIG && !video ? on_audio_config(in, p, err) : 0;
}

int64_t intake_predict_ms(const struct intake *in, enum rtmp_media type, uint32_t timestamp_ms)
{
    return timeline_predict(&in->timeline, type == RTMP_VIDEO, timestamp_ms);
}

int64_t intake_last_ms(const struct intake *in, enum rtmp_media type, uint32_t timestamp_ms)
{
    return timeline_last(&in->timeline, type == RTMP_VIDEO, timestamp_ms);
}
