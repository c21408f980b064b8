#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>

#include <cmocka.h>

#include "media/cmaf.h"
#include "media/transcoder.h"
#include "media_golden.h"

struct run {
    struct transcoder *transcoder;
    struct transcoder_options options;
    int64_t shift;
    uint64_t bytes, rate_bytes; /* all bytes; those after the first 5 s */
    unsigned n;
    uint32_t thumbnail_width, thumbnail_height;
};

static int before(void *data, int64_t pts)
{
    (void)data;
    (void)pts;
    return 0;
}

static int on_frame(void *data, int64_t pts, bool key, const uint8_t *bytes, size_t len)
{
    struct run *r = data;
    (void)key;
    (void)bytes;
    r->n++;
    r->bytes += len;
    r->rate_bytes += pts >= 6 * CMAF_VIDEO_HZ ? len : 0;
    return 0;
}

static void on_thumbnail(void *data, uint32_t width, uint32_t height, const uint8_t *jpeg,
                         size_t len)
{
    struct run *r = data;
    (void)jpeg;
    assert_true(len > 0);
    r->thumbnail_width = width;
    r->thumbnail_height = height;
}

static void on_input(void *data, uint8_t type, const struct bytes *frame)
{
    struct run *r = data;
    struct wire_frame f;
    struct wire_video v;
    struct codec_video avc;
    struct transcoder_events events = {r, before, on_frame, on_thumbnail};
    assert_int_equal(wire_next(frame->data, frame->len, &f, NULL), 1);
    if (type == WIRE_VIDEO_CONFIG && r->transcoder == NULL) {
        assert_int_equal(codec_video_parse(f.payload, f.len, &avc, NULL), 0);
        assert_int_equal(transcoder_new(&avc, &r->options, &events, &r->transcoder, NULL), 0);
    } else if (type == WIRE_VIDEO) {
        assert_int_equal(wire_get_video(&f, &v), 0);
        v.dts += r->shift;
        assert_int_equal(transcoder_push(r->transcoder, &v, r->n == 0, NULL), 0);
    }
}

static void transcoder__gives_15_fps_the_full_bit_rate(void **state)
{
    (void)state;
    struct run r = {.options = {.lines = 120, .bps = 40000, .thumbnail_height = 60}};
    for (int64_t i = 0; i < 4; i++) {
        r.shift = i * 5 * CMAF_VIDEO_HZ;
        golden_frames("rtmp_ffmpeg.bin", on_input, &r);
    }
    assert_int_equal(transcoder_flush(r.transcoder, NULL), 0);
    transcoder_free(r.transcoder);
    assert_int_equal(r.n, 4 * 75);
    uint64_t bps = r.rate_bytes * 8 / 15;
    assert_in_range(bps, 30000, 50000);
    assert_true(r.thumbnail_width == 80 && r.thumbnail_height == 60);
}

static void assert_size(uint32_t width, uint32_t height, uint32_t lines, uint32_t to_width,
                        uint32_t to_height)
{
    struct codec_video source = {.width = width, .height = height, .display_width = width};
    uint32_t w, h;
    transcoder_size(&source, lines, &w, &h);
    assert_int_equal(w, to_width);
    assert_int_equal(h, to_height);
}

static void rendition_height__applies_to_the_shorter_side(void **state)
{
    (void)state;
    assert_size(1920, 1080, 360, 640, 360);
    assert_size(720, 1280, 360, 360, 640);
    assert_size(1080, 1920, 360, 360, 640);
    assert_size(3840, 2160, 360, 640, 360);
    assert_size(1000, 1000, 360, 360, 360);
    assert_size(854, 480, 360, 642, 360);
    assert_size(321, 241, 360, 322, 242);
    assert_size(1, 1, 360, 2, 2);
}

static void pixels__become_square(void **state)
{
    (void)state;
    struct codec_video pal = {.width = 720, .height = 576, .display_width = 1024};
    uint32_t w, h;
    transcoder_size(&pal, 360, &w, &h);
    assert_true(w == 640 && h == 360);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(transcoder__gives_15_fps_the_full_bit_rate),
        cmocka_unit_test(rendition_height__applies_to_the_shorter_side),
        cmocka_unit_test(pixels__become_square),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
