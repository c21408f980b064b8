/* The live and file profiles, the scaler and the deinterlacer, with generated frames. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>
#include <string.h>

#include "media/image/picture_frame.h"
#include "media/package/cmaf.h"
#include "media/package/rendition.h"
#include "media/worker/decoder.h"
#include "media/worker/encoding/deinterlace.h"
#include "media/worker/encoding/file_encoder.h"
#include "media/worker/scaler.h"
#include "media/worker/tone.h"

#define WIDTH       192
#define HEIGHT      128
#define FRAME_TICKS 3600
#define GOP         25
#define DARK        60
#define BRIGHT      180

static const struct codec_video source = {.width = WIDTH, .display_width = WIDTH, .height = HEIGHT};

/* Decodes everything with the first configuration. */
struct player {
    struct decoder *decoder;
    struct codec_video config;
    int64_t dts_min, pts_sum;
    size_t bytes;
    unsigned frames, keys, decoded, b_frames, captions;
};

static int on_decoded(void *data, const AVFrame *frame, struct error *err)
{
    struct player *p = data;
    (void)err;
    assert_int_equal(frame->decode_error_flags, 0);
    p->decoded++;
    p->pts_sum += frame->pts;
    p->b_frames += frame->pict_type == AV_PICTURE_TYPE_B;
    p->captions += av_frame_get_side_data(frame, AV_FRAME_DATA_A53_CC) != NULL;
    return 0;
}

static int on_frame(void *data, const struct wire_video *frame, const struct codec_video *config)
{
    struct player *p = data;
    if (p->decoder == NULL) {
        p->config = *config;
        assert_int_equal(decoder_new(config, on_decoded, p, &p->decoder, NULL), 0);
    }
    assert_true(!frame->key || codec_video_equal(config, &p->config));
    assert_true(frame->dts >= p->dts_min && frame->composition >= 0);
    p->dts_min = frame->dts + 1;
    p->bytes += frame->len;
    p->frames++;
    p->keys += frame->key;
    return decoder_push(p->decoder, frame, NULL);
}

static void player_end(struct player *p, unsigned frames)
{
    assert_int_equal(decoder_settle(p->decoder, NULL), 0);
    assert_int_equal(p->decoded, frames);
    decoder_free(p->decoder);
}

static uint8_t *line_of(const AVFrame *f, int y)
{
    return f->data[0] + (ptrdiff_t)y * f->linesize[0];
}

static AVFrame *dark_frame(int width, int height, enum AVPixelFormat format)
{
    AVFrame *f = picture_frame_new(width, height, format);
    assert_non_null(f);
    memset(f->buf[0]->data, DARK, f->buf[0]->size);
    return f;
}

/* Squares of random brightness, moved left by `shift`. */
static AVFrame *scene(unsigned shift)
{
    AVFrame *f = dark_frame(WIDTH, HEIGHT, AV_PIX_FMT_YUV420P);
    for (unsigned y = 0; y < HEIGHT; y++) {
        uint8_t *line = line_of(f, (int)y);
        for (unsigned x = 0; x < WIDTH; x++) {
            uint32_t square = (x + shift) / 7 * 31 + y / 7;
            line[x] = (uint8_t)(DARK + (square * square * 2654435761U >> 25));
        }
    }
    return f;
}

/* --- Live --- */

static struct encoder *live_encoder(struct player *p)
{
    struct encoder *e = NULL;
    const struct encoder_events events = {.data = p, .frame = on_frame};
    assert_int_equal(encoder_new(&source, HEIGHT, 30, &events, &e), 0);
    return e;
}

/* The mean of 8 s at 12.5 fps, as a percentage of rendition_bps. */
static size_t live_rate(unsigned speed)
{
    struct player p = {0};
    struct encoder *e = live_encoder(&p);
    for (unsigned i = 0; i < 4 * GOP; i++) {
        AVFrame *f = scene(i * speed);
        assert_int_equal(encoder_push(e, f, i * 2 * FRAME_TICKS, i % GOP == 0, NULL, NULL), 0);
        av_frame_free(&f);
    }
    assert_int_equal(encoder_flush(e, NULL), 0);
    encoder_free(e);
    player_end(&p, 4 * GOP);
    return p.bytes * 100 / rendition_bps(HEIGHT, 30);
}

static void live_rate__follows_the_content_up_to_the_cap(void **state)
{
    (void)state;
    assert_in_range(live_rate(0), 1, 30);
    assert_in_range(live_rate(1001), 110, 120 + 100 / 8);
}

static void live_presets__share_their_parameter_sets_and_add_no_delay(void **state)
{
    struct player p = {0};
    struct encoder *e = live_encoder(&p);
    (void)state;
    for (unsigned i = 0; i < 2 * GOP; i++) {
        AVFrame *f = scene(i);
        encoder_set_preset(e, i % GOP == 10 ? PRESET_LIVE_CHEAP : PRESET_LIVE);
        assert_int_equal(encoder_push(e, f, i * FRAME_TICKS, i % GOP == 0, NULL, NULL), 0);
        assert_true(p.frames >= i);
        av_frame_free(&f);
    }
    assert_int_equal(encoder_flush(e, NULL), 0);
    encoder_free(e);
    player_end(&p, 2 * GOP);
    assert_int_equal(p.keys, 4); /* only a step down inserts one */
    assert_int_equal(p.b_frames, 0);
}

/* --- Files --- */

/* With its own encoder, as after a failure. Some frames last longer. Returns its bytes. */
static size_t file_segment(struct player *p, unsigned msn, size_t limit_bytes)
{
    const struct file_encoder_options options = {HEIGHT, 30, file_encoder_delay(FRAME_TICKS)};
    const struct encoder_events events = {.data = p, .frame = on_frame};
    const struct sei_captions captions = {{0xfc, 'a', 'b'}, 3};
    struct file_encoder *e = NULL;
    assert_int_equal(file_encoder_new(&source, &options, &events, &e), 0);
    for (unsigned i = 0; i < GOP; i++) {
        unsigned n = msn * GOP + i;
        int64_t pts = (n + n / 13 * 5) * FRAME_TICKS;
        AVFrame *f = scene(i / 9 * 1001);
        assert_int_equal(file_encoder_push(e, f, pts, i == 0, i == 7 ? &captions : NULL, NULL), 0);
        p->pts_sum -= pts;
        av_frame_free(&f);
    }
    p->bytes = 0;
    assert_int_equal(file_encoder_end_segment(e, limit_bytes, NULL), 0);
    file_encoder_free(e);
    return p->bytes;
}

static void file_segments__fit_their_limit_and_keep_frames_times_and_captions(void **state)
{
    struct player p = {0};
    (void)state;
    size_t limit = file_segment(&p, 0, FILE_ENCODER_NO_LIMIT) * 2 / 3;
    assert_in_range(file_segment(&p, 1, limit), limit / 2, limit - 1);
    assert_true(file_segment(&p, 2, 1) > limit); /* it can't fit, and keeps its quality */
    player_end(&p, 3 * GOP);
    assert_int_equal(p.pts_sum, 0);
    assert_int_equal(p.captions, 3);
    assert_true(p.b_frames > GOP);
}

/* Encodes a segment twice, because no frame fits its limit. */
static void encode_interlaced(int width, int height, enum AVPixelFormat format)
{
    const struct codec_video size = {.display_width = (uint32_t)width, .height = (uint32_t)height};
    const struct file_encoder_options options = {36, 30, file_encoder_delay(FRAME_TICKS)};
    struct player p = {0};
    const struct encoder_events events = {.data = &p, .frame = on_frame};
    struct file_encoder *e = NULL;
    AVFrame *f = dark_frame(width, height, format), *progressive = av_frame_alloc();
    assert_int_equal(file_encoder_new(&size, &options, &events, &e), 0);
    assert_int_equal(file_encoder_push(e, f, 0, true, NULL, NULL), 0);
    ffmpeg_set_interlaced(f, true);
    const AVFrame *second = f;
    if (deinterlace_applies(f)) {
        assert_int_equal(deinterlace(f, f, progressive), 0);
        second = progressive;
    }
    assert_int_equal(file_encoder_push(e, second, FRAME_TICKS, false, NULL, NULL), 0);
    assert_int_equal(file_encoder_end_segment(e, 1, NULL), 0);
    file_encoder_free(e);
    player_end(&p, 2);
    av_frame_free(&f);
    av_frame_free(&progressive);
}

static void file_segments__take_odd_sizes_and_formats(void **state)
{
    static const int sizes[][2] = {{1, 1}, {3, 9}, {201, 5}, {39, 77}, {66, 38}};
    static const enum AVPixelFormat formats[] = {
        AV_PIX_FMT_YUV420P, AV_PIX_FMT_YUV410P, AV_PIX_FMT_YUVJ422P, AV_PIX_FMT_GRAY16,
        AV_PIX_FMT_PAL8,    AV_PIX_FMT_RGB555,  AV_PIX_FMT_BGR24,    AV_PIX_FMT_YUVA420P};
    (void)state;
    for (size_t i = 0; i < sizeof(sizes) / sizeof(sizes[0]); i++) {
        for (size_t k = 0; k < sizeof(formats) / sizeof(formats[0]); k++) {
            encode_interlaced(sizes[i][0], sizes[i][1], formats[k]);
        }
    }
}

/* --- Filters --- */

/* A bilinear filter keeps three quarters of this contrast. NV12 is the input of hardware. */
static void scaler__keeps_the_contrast_of_fine_stripes(void **state)
{
    static const enum AVPixelFormat formats[] = {AV_PIX_FMT_YUV420P, AV_PIX_FMT_NV12};
    (void)state;
    for (size_t i = 0; i < sizeof(formats) / sizeof(formats[0]); i++) {
        struct scaler scaler = {0};
        AVFrame *to = dark_frame(WIDTH / 2, HEIGHT / 2, formats[i]);
        for (int width = WIDTH; width > 0; width -= 47) {
            AVFrame *from = dark_frame(width, HEIGHT, AV_PIX_FMT_YUV420P);
            for (int y = 0; y < HEIGHT; y += 8) {
                memset(line_of(from, y), BRIGHT, 4 * (size_t)from->linesize[0]);
            }
            assert_true(scaler_run(&scaler, from, to) >= 0);
            assert_true(line_of(to, 32)[90] - line_of(to, 34)[90] > (BRIGHT - DARK) * 7 / 8);
            av_frame_free(&from);
        }
        av_frame_free(&to);
        scaler_close(&scaler);
    }
}

static void scaler__uses_one_filter_wherever_frames_are_allocated(void **state)
{
    AVFrame *frames[16];
    const int n = sizeof(frames) / sizeof(frames[0]);
    (void)state;
    for (int i = 0; i < n; i++) {
        frames[i] = dark_frame(WIDTH + 2 * i, HEIGHT, AV_PIX_FMT_YUV420P);
        assert_true(i == 0 || lanczos_applies(frames[i], frames[0]));
    }
    for (int i = 0; i < n; i++) {
        av_frame_free(&frames[i]);
    }
}

static void assert_matrix(int width, int height, enum AVColorSpace tag, enum AVColorSpace expected)
{
    struct scaler scaler = {0};
    AVFrame *from = dark_frame(width, height, AV_PIX_FMT_YUV420P);
    AVFrame *to = dark_frame(WIDTH, HEIGHT, AV_PIX_FMT_YUV420P);
    from->colorspace = tag;
    assert_true(scaler_run(&scaler, from, to) >= 0);
    assert_int_equal(to->colorspace, expected);
    assert_int_equal(to->color_primaries == AVCOL_PRI_BT709 && to->color_trc == AVCOL_TRC_BT709,
                     expected != AVCOL_SPC_UNSPECIFIED);
    av_frame_free(&from);
    av_frame_free(&to);
    scaler_close(&scaler);
}

static void scaler__tags_what_players_guess_for_the_source(void **state)
{
    (void)state;
    assert_matrix(1280, 720, AVCOL_SPC_UNSPECIFIED, AVCOL_SPC_BT709);
    assert_matrix(1280, 536, AVCOL_SPC_UNSPECIFIED, AVCOL_SPC_BT709);
    assert_matrix(720, 1280, AVCOL_SPC_UNSPECIFIED, AVCOL_SPC_BT709);
    assert_matrix(854, 480, AVCOL_SPC_UNSPECIFIED, AVCOL_SPC_UNSPECIFIED);
    assert_matrix(854, 480, AVCOL_SPC_BT709, AVCOL_SPC_BT709);
    assert_matrix(1280, 720, AVCOL_SPC_BT470BG, AVCOL_SPC_BT470BG);
}

/* Both from 0 to 1, without the limited range. */
static double mapped_grey(enum AVColorTransferCharacteristic transfer, double signal)
{
    AVFrame *from = dark_frame(2, 2, AV_PIX_FMT_YUV420P10);
    AVFrame *to = dark_frame(2, 2, AV_PIX_FMT_YUV420P);
    const uint16_t luma = (uint16_t)(64.5 + (876 * signal)), line[] = {luma, luma}, neutral = 512;
    memcpy(line_of(from, 0), line, sizeof(line));
    memcpy(line_of(from, 1), line, sizeof(line));
    memcpy(from->data[1], &neutral, sizeof(neutral));
    memcpy(from->data[2], &neutral, sizeof(neutral));
    tone_map(from, transfer, to);
    const double grey = (to->data[0][0] - 16) / 219.0;
    av_frame_free(&from);
    av_frame_free(&to);
    return grey;
}

/* The values are from ffmpeg 5.1, with zscale=t=linear:npl=100,tonemap=hable:desat=0. */
static void hlg__keeps_its_highlights_like_hable(void **state)
{
    static const struct {
        double signal;
        int grey;
    } steps[] = {{0.1, 26},   {0.25, 65}, {0.38, 97},  {0.5, 125}, {0.6, 149},  {0.7, 178},
                 {0.75, 193}, {0.8, 207}, {0.85, 222}, {0.9, 234}, {0.95, 246}, {1, 255}};
    (void)state;
    for (size_t i = 0; i < sizeof(steps) / sizeof(steps[0]); i++) {
        const int grey = (int)(255 * mapped_grey(AVCOL_TRC_ARIB_STD_B67, steps[i].signal));
        assert_in_range(grey, steps[i].grey - 8, steps[i].grey + 8);
    }
}

/* 203, 400, 1,000 and 4,000 nits. */
static void pq__keeps_its_highlights_apart(void **state)
{
    static const double signals[] = {0.58, 0.652, 0.752, 0.903};
    (void)state;
    for (size_t i = 1; i < sizeof(signals) / sizeof(signals[0]); i++) {
        assert_true(mapped_grey(AVCOL_TRC_SMPTE2084, signals[i]) >
                    mapped_grey(AVCOL_TRC_SMPTE2084, signals[i - 1]) + 0.05);
    }
}

/* Lines 10 and 21 are still. A bar appears in the second field, which is the top one. */
static void deinterlacer__keeps_still_lines_and_removes_combing(void **state)
{
    static const enum AVPixelFormat formats[] = {AV_PIX_FMT_YUV420P, AV_PIX_FMT_YUV411P,
                                                 AV_PIX_FMT_YUV422P16, AV_PIX_FMT_UYVY422};
    (void)state;
    for (size_t i = 0; i < sizeof(formats) / sizeof(formats[0]); i++) {
        AVFrame *previous = dark_frame(WIDTH, HEIGHT - 1, formats[i]);
        AVFrame *frame = dark_frame(WIDTH, HEIGHT - 1, formats[i]), *result = av_frame_alloc();
        memset(line_of(previous, 10), BRIGHT, WIDTH);
        memset(line_of(previous, 21), BRIGHT, WIDTH);
        assert_true(av_frame_copy(frame, previous) >= 0);
        for (int y = 40; y < frame->height; y += 2) {
            memset(line_of(frame, y), BRIGHT, WIDTH);
        }
        assert_false(deinterlace_applies(frame));
        ffmpeg_set_interlaced(frame, true);
        assert_int_equal(deinterlace(previous, frame, result), 0);
        assert_false(ffmpeg_is_interlaced(result));
        for (int y = 0; y < frame->height; y++) {
            assert_memory_equal(line_of(result, y), line_of(previous, y), WIDTH);
        }
        av_frame_free(&previous);
        av_frame_free(&frame);
        av_frame_free(&result);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(live_rate__follows_the_content_up_to_the_cap),
        cmocka_unit_test(live_presets__share_their_parameter_sets_and_add_no_delay),
        cmocka_unit_test(file_segments__fit_their_limit_and_keep_frames_times_and_captions),
        cmocka_unit_test(file_segments__take_odd_sizes_and_formats),
        cmocka_unit_test(scaler__keeps_the_contrast_of_fine_stripes),
        cmocka_unit_test(scaler__uses_one_filter_wherever_frames_are_allocated),
        cmocka_unit_test(scaler__tags_what_players_guess_for_the_source),
        cmocka_unit_test(hlg__keeps_its_highlights_like_hable),
        cmocka_unit_test(pq__keeps_its_highlights_apart),
        cmocka_unit_test(deinterlacer__keeps_still_lines_and_removes_combing),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
