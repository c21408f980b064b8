/* An encoder that sends anything: a sequence of packets, each a byte of type, 2 of time, 1 of
 * length and the body. The output must be valid input for the packager: rising times, audio without
 * gaps. Bit 1 of the type adds an RTP sample, and the higher bits advance the arrival time. */
#include <stdlib.h>

#include "media/codec/codec.h"
#include "media/intake/intake.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

struct seen {
    int64_t dts, samples; /* lower bounds of the next times */
    struct codec_audio audio;
    struct codec_video video;
    int64_t track_dts[WIRE_TRACKS];
};

static void require(bool holds)
{
    if (!holds) {
        abort();
    }
}

static void on_config(void *data, enum wire_type type, const uint8_t *config, size_t len)
{
    struct seen *s = data;
    if (type == WIRE_VIDEO_CONFIG) {
        require(codec_video_parse(config, len, &s->video, NULL) == 0);
    } else {
        require(codec_audio_parse(config, len, &s->audio, NULL) == 0);
        s->samples = INT64_MIN; /* counts restart at another rate */
    }
}

static void on_video(void *data, const struct wire_video *frame)
{
    struct seen *s = data;
    require(frame->dts > s->dts && frame->len > (s->video.id == CODEC_H264 ? 4 : 0));
    s->dts = frame->dts;
}

static void on_audio(void *data, const struct wire_audio *frame)
{
    struct seen *s = data;
    uint32_t samples = codec_audio_samples(&s->audio, frame->data, frame->len);
    require(frame->samples >= s->samples && frame->len > 0 && samples > 0);
    s->samples = frame->samples + samples;
}

static void on_first_track(void *data, const struct wire_track *t)
{
    if (t->type == WIRE_VIDEO) {
        on_video(data, &t->video);
    } else if (t->type == WIRE_AUDIO) {
        on_audio(data, &t->audio);
    } else {
        on_config(data, t->type, t->config, t->config_len);
    }
}

static void on_track(void *data, const struct wire_track *t)
{
    struct seen *s = data;
    if (t->track == 0) {
        on_first_track(s, t);
        return;
    }
    require(t->track > 0 && t->audio.samples >= 0);
    require(t->track < WIRE_TRACKS || (t->track == WIRE_LIVE_TRACK && t->type != WIRE_VIDEO));
    if (t->type == WIRE_VIDEO) {
        require(t->video.dts > s->track_dts[t->track]);
        s->track_dts[t->track] = t->video.dts;
    }
}

static void on_skipped(void *data, const char *what)
{
    (void)data;
    (void)what;
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    struct seen seen = {.dts = -1, .samples = INT64_MIN};
    struct intake_events events = {&seen, on_skipped, on_track};
    struct intake *in;
    struct cursor c;
    int rc = 0;
    if (intake_new(1000, &events, &in) < 0) {
        return 0;
    }
    intake_choose_audio(in, size % 2);
    cursor_init(&c, data, size);
    uint32_t ms = 0;
    int64_t now_ms = 0;
    while (rc == 0 && cursor_left(&c) > 0) {
        uint8_t type = cursor_u8(&c);
        ms += (uint32_t)(int16_t)cursor_be16(&c);
        size_t len = cursor_u8(&c);
        const uint8_t *body = cursor_take(&c, len);
        now_ms += (type >> 2) * 16;
        intake_set_arrival(in, now_ms);
        if (cursor_ok(&c) && (type & 2) != 0 && len >= 4) {
            const struct sync_sample sample = {
                (type & 1) != 0, len % 2 == 0, {ms, (uint32_t)now_ms}, {ms, load_le32(body)}};
            intake_add_rtp_sample(in, &sample);
        }
        if (cursor_ok(&c)) {
            rc = intake_media(in, (type & 1) != 0 ? RTMP_VIDEO : RTMP_AUDIO, ms, body, len, NULL);
        }
    }
    intake_free(in);
    return 0;
}
