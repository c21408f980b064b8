/* Real encoders lose pictures; a real decoder plays what the intake makes of that. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>
#include <sys/param.h>

#include <cmocka.h>

#include "base/crc32c.h"
#include "media/av.h"
#include "media/codec/h264.h"
#include "media/intake/fill_budget.h"
#include "media/intake/freeze.h"
#include "media/intake/intake.h"

#define STEP_MS  40
#define GOP      50
#define PICTURES 250
#define START_MS 1000
#define WIDTH    192
#define HEIGHT   128

struct clip {
    AVPacket *packets[PICTURES];
};

/* What happens to the packets [from, to). */
struct fault {
    int from, to;
    enum { DROPPED, THINNED, LATE, PAUSED } kind;
};

struct viewer {
    uint8_t track;
    AVCodecContext *decoder;
    int64_t dts_ms, pts;
    int64_t waited_ms; /* the most that sound was ahead of the pictures */
    unsigned n_sent, n_shown, n_filled, n_repeats;
    unsigned n_changes; /* of the shown picture */
    uint32_t sums[2 * PICTURES];
};

static void encode(struct clip *clip, const char *settings)
{
    AVCodecContext *c = avcodec_alloc_context3(avcodec_find_encoder_by_name("libx264"));
    AVFrame *f = av_frame_alloc();
    AVDictionary *options = NULL;
    c->width = f->width = WIDTH;
    c->height = f->height = HEIGHT;
    f->format = c->pix_fmt = AV_PIX_FMT_YUV420P;
    c->time_base = (AVRational){STEP_MS, 1000};
    c->gop_size = GOP;
    c->thread_count = 1;
    av_log_set_level(AV_LOG_ERROR);
    av_dict_set(&options, "preset", "ultrafast", 0);
    av_dict_set(&options, "x264-params", settings, 0);
    assert_int_equal(avcodec_open2(c, NULL, &options), 0);
    assert_int_equal(av_frame_get_buffer(f, 0), 0);
    AVPacket *packet = av_packet_alloc();
    for (int i = 0, n = 0; i <= PICTURES; i++) {
        for (int plane = 0; plane < 3; plane++) {
            memset(f->data[plane], i * 37, (size_t)f->linesize[plane] * HEIGHT >> (plane > 0));
        }
        f->pts = i;
        assert_int_equal(avcodec_send_frame(c, i < PICTURES ? f : NULL), 0);
        while (avcodec_receive_packet(c, packet) == 0) {
            clip->packets[n++] = av_packet_clone(packet);
        }
    }
    av_packet_free(&packet);
    av_dict_free(&options);
    av_frame_free(&f);
    avcodec_free_context(&c);
}

static void clip_close(struct clip *clip)
{
    for (int i = 0; i < PICTURES; i++) {
        av_packet_free(&clip->packets[i]);
    }
}

/* --- The viewer --- */

static void decode(struct viewer *v, const AVPacket *packet)
{
    AVFrame *f = av_frame_alloc();
    assert_int_equal(avcodec_send_packet(v->decoder, packet), 0);
    while (avcodec_receive_frame(v->decoder, f) == 0) {
        uint32_t sum = 0;
        for (ptrdiff_t y = 0; y < HEIGHT; y++) {
            sum = crc32c(sum, f->data[0] + y * f->linesize[0], WIDTH);
        }
        assert_int_equal(f->decode_error_flags, 0);
        assert_true(f->pts > v->pts);
        v->pts = f->pts;
        v->n_shown++;
        if (v->n_changes == 0 || sum != v->sums[v->n_changes - 1]) {
            v->sums[v->n_changes++] = sum;
        }
    }
    av_frame_free(&f);
}

static void on_track(void *data, const struct wire_track *t)
{
    struct viewer *v = data;
    if (t->track == v->track && t->type == WIRE_VIDEO_CONFIG) {
        v->decoder->extradata = av_mallocz(t->config_len + AV_INPUT_BUFFER_PADDING_SIZE);
        memcpy(v->decoder->extradata, t->config, t->config_len);
        v->decoder->extradata_size = (int)t->config_len;
        v->decoder->err_recognition = AV_EF_EXPLODE | AV_EF_BITSTREAM;
        assert_int_equal(avcodec_open2(v->decoder, NULL, NULL), 0);
    } else if (t->track == v->track && t->type == WIRE_VIDEO) {
        AVPacket *packet = av_packet_alloc();
        assert_int_equal(av_new_packet(packet, (int)t->video.len), 0);
        memcpy(packet->data, t->video.data, t->video.len);
        packet->pts = t->video.dts + t->video.composition;
        decode(v, packet);
        av_packet_free(&packet);
        v->dts_ms = t->video.dts / 90;
        v->n_sent++;
        v->n_filled += t->fills;
        v->n_repeats += t->fills && t->video.key;
    } else if (t->type == WIRE_AUDIO) {
        v->waited_ms = MAX(v->waited_ms, t->audio.samples / 48 - v->dts_ms);
    }
}

static void on_skipped(void *data, const char *what)
{
    (void)data;
    fail_msg("%s", what);
}

/* --- The encoder: two equal video tracks of Enhanced RTMP, and sound --- */

static void put_video(struct intake *in, int ms, const AVPacket *p, bool config)
{
    struct bytes body, units;
    struct h264_unit unit;
    bytes_init(&units, 1u << 20);
    h264_put_unit(&units, p->data, (size_t)p->size, 4, &unit);
    for (uint8_t track = 0; track < 2; track++) {
        bytes_init(&body, 1u << 20);
        bytes_put_u8(&body, (p->flags & AV_PKT_FLAG_KEY) != 0 ? 0x96 : 0xa6);
        bytes_put_u8(&body, !config);
        bytes_put(&body, "avc1", 4);
        bytes_put_u8(&body, track);
        if (config) {
            assert_true(h264_put_config(&body, &unit));
        } else {
            bytes_put_be24(&body, (uint32_t)(p->pts - p->dts) * STEP_MS);
            bytes_put(&body, units.data, units.len);
        }
        assert_int_equal(intake_media(in, RTMP_VIDEO, (uint32_t)ms, body.data, body.len, NULL), 0);
        bytes_close(&body);
    }
    bytes_close(&units);
}

static struct viewer play(const struct clip *clip, struct fault fault, uint8_t track)
{
    static const uint8_t stereo[] = {0xaf, 0, 0x11, 0x90}, sound[] = {0xaf, 1, 0x21, 2, 3};
    struct viewer v = {.track = track,
                       .decoder = avcodec_alloc_context3(avcodec_find_decoder(AV_CODEC_ID_H264))};
    const struct intake_events events = {&v, on_skipped, on_track};
    struct intake *in = NULL;
    assert_int_equal(intake_new(START_MS, &events, &in), 0);
    assert_int_equal(intake_media(in, RTMP_AUDIO, 0, stereo, sizeof(stereo), NULL), 0);
    put_video(in, 0, clip->packets[0], true);
    for (int i = 0, samples = 0; i < PICTURES; i++) {
        bool hit = i >= fault.from && i < fault.to;
        int pause = fault.kind == PAUSED && i >= fault.from ? fault.to - fault.from : 0;
        int ms = (i + pause) * STEP_MS;
        int arrival_ms = hit && fault.kind == LATE ? fault.to * STEP_MS : ms;
        for (; samples / 48 < arrival_ms; samples += 1024) {
            assert_int_equal(
                intake_media(in, RTMP_AUDIO, (uint32_t)samples / 48, sound, sizeof(sound), NULL),
                0);
        }
        bool lost = fault.kind == DROPPED || (fault.kind == THINNED && i % GOP != 0);
        if (!hit || !lost) {
            put_video(in, ms, clip->packets[i], false);
        }
    }
    decode(&v, NULL);
    assert_int_equal(v.n_shown, v.n_sent);
    avcodec_free_context(&v.decoder);
    intake_free(in);
    return v;
}

static void check_gaps(const struct clip *clip, uint8_t track, int64_t waited_ms)
{
    const struct viewer whole = play(clip, (struct fault){0}, track);
    assert_int_equal(whole.n_filled, 0);
    for (int from = GOP + 10; from < GOP + 14; from++) { /* each place among B-frames */
        struct viewer v = play(clip, (struct fault){from, 2 * GOP, DROPPED}, track);
        assert_in_range(v.waited_ms, 0, waited_ms);
        assert_int_equal(v.n_repeats, 0);
        assert_int_equal(v.n_changes, v.n_sent - v.n_filled);
    }
    const struct fault harmless[] = {{GOP + 13, GOP + 40, LATE}, {GOP + 13, GOP + 40, PAUSED}};
    for (size_t i = 0; i < 2; i++) {
        struct viewer v = play(clip, harmless[i], track);
        assert_in_range(v.waited_ms, 0, waited_ms);
        assert_memory_equal(v.sums, whole.sums, sizeof(whole.sums));
    }
    struct viewer v = play(clip, (struct fault){21, 3 * GOP - 5, DROPPED}, track);
    assert_in_range(v.waited_ms, 0, waited_ms);
    assert_int_equal(v.n_repeats, 3);
    assert_int_equal(v.n_sent - v.n_filled, 21 + 2 * GOP);
    v = play(clip, (struct fault){21, PICTURES, THINNED}, track);
    assert_in_range(v.waited_ms, 0, waited_ms);
}

static void gaps_of_h264__show_the_last_picture_and_harm_no_other(void **state)
{
    static const struct {
        const char *settings;
        uint8_t track;
        int64_t waited_ms;
    } cases[] = {
        {"cabac=0", 0, 150},
        {"cabac=1:weightp=2:ref=3:slices=2:deblock=1", 1, 150},
        {"cabac=1:bframes=3:b-pyramid=normal:ref=3:8x8dct=1", 0, 250},
        {"cabac=1:tff=1", 0, 150},
    };
    (void)state;
    for (size_t i = 0; i < sizeof(cases) / sizeof(cases[0]); i++) {
        struct clip clip = {0};
        encode(&clip, cases[i].settings);
        check_gaps(&clip, cases[i].track, cases[i].waited_ms);
        clip_close(&clip);
    }
}

/* Returns the time from the last of 20 pictures to the first repeat. The last two come late,
 * as in MPEG-TS. */
static int64_t patience_ms(struct freeze *f, int64_t from_ms)
{
    static const uint8_t open_key[] = {0, 0, 0, 2, 21 << 1, 1};
    struct wire_video frame;
    for (int64_t i = 0; i < 20; i++) {
        frame = (struct wire_video){(from_ms + i * STEP_MS) * 90, 0, i == 0, open_key, 6};
        freeze_arrival(f, frame.dts, frame.key, frame.dts + (i < 18 ? 0 : 90000));
        assert_true(freeze_see(f, &frame));
    }
    int64_t last = frame.dts, ms = 0;
    while (!freeze_next(f, last + (ms + 1) * 90, &frame)) {
        ms++;
    }
    assert_true(frame.key && frame.data[4] == 16 << 1);
    return ms;
}

static void gaps_of_other_codecs__get_key_frames_soon_unless_that_costs_pictures(void **state)
{
    struct freeze f;
    (void)state;
    freeze_init(&f);
    freeze_config(&f, &(struct codec_video){.id = CODEC_HEVC});
    assert_int_equal(patience_ms(&f, 1000), FREEZE_DROP_MS);
    freeze_arrival(&f, 260000, false, 260000);
    assert_false(freeze_see(&f, &(struct wire_video){.dts = 260000}));
    assert_int_equal(patience_ms(&f, 3000), FREEZE_PAUSE_MS);
    assert_int_equal(patience_ms(&f, 7000), FREEZE_DROP_MS);
    freeze_close(&f);
}

/* --- The budget: `data` sums the costs of the pictures --- */

static void charge_track(void *data, const struct wire_track *t)
{
    if (t->fills || (t->track == 0 && t->type == WIRE_VIDEO)) {
        *(size_t *)data += t->video.len + FILL_BUDGET_PICTURE;
    }
}

/* Hours of sound arrive at once, behind so many pictures of two tracks. */
static void check_budget(const struct clip *clip, int n_pictures)
{
    static const uint8_t stereo[] = {0xaf, 0, 0x11, 0x90}, sound[] = {0xaf, 1, 0x21, 2, 3};
    const size_t allowed[] = {FILL_BUDGET_BURST, (size_t)100 * FILL_BUDGET_PER_MS};
    const size_t one_picture = 16u << 10;
    size_t cost = 0;
    const struct intake_events events = {&cost, on_skipped, charge_track};
    struct intake *in = NULL;
    assert_int_equal(intake_new(START_MS, &events, &in), 0);
    assert_int_equal(intake_media(in, RTMP_AUDIO, 0, stereo, sizeof(stereo), NULL), 0);
    put_video(in, 0, clip->packets[0], true);
    for (int i = 0; i < n_pictures; i++) {
        put_video(in, i * STEP_MS, clip->packets[i], false);
    }
    uint32_t ms = 0;
    for (int64_t round = 0; round < 2; round++) {
        cost = 0;
        intake_set_clock(in, 60000 + round * 100);
        for (int i = 0; i < 2000; i++, ms += 4000) {
            assert_int_equal(intake_media(in, RTMP_AUDIO, ms, sound, sizeof(sound), NULL), 0);
        }
        assert_in_range(cost, allowed[round] - one_picture, allowed[round] + one_picture);
    }
    intake_free(in);
}

static void filling__is_limited_by_the_clock_of_the_node(void **state)
{
    struct clip clip = {0};
    (void)state;
    encode(&clip, "cabac=0");
    check_budget(&clip, 0);  /* still pictures */
    check_budget(&clip, 1);  /* key frames */
    check_budget(&clip, 20); /* copies */
    clip_close(&clip);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(gaps_of_h264__show_the_last_picture_and_harm_no_other),
        cmocka_unit_test(gaps_of_other_codecs__get_key_frames_soon_unless_that_costs_pictures),
        cmocka_unit_test(filling__is_limited_by_the_clock_of_the_node),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
