#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdlib.h>
#include <string.h>

#include <cmocka.h>

#include "media/worker_wire.h"
#include "media_golden.h"

static const uint8_t DATA[] = {1, 2, 3, 4, 5};
/* A frame that only earlier versions write. */
static const uint8_t STATS[] = {0x6f, 0x50, 0x9a, 0x85, 0x14, 0x00, 0x00, 0x00, 0x01, 0x13, 0x00,
                                0x00, 0x09, 0x00, 0x00, 0x00, 0x00, 0x00, 0x00, 0x00, 0x60, 0xe3,
                                0x16, 0x00, 0xd0, 0x07, 0x00, 0x00, 0x30, 0x75, 0x00, 0x00};

static struct wire_start start_message(void)
{
    return (struct wire_start){.part_ticks = 44820,
                               .segment_ticks = 180000,
                               .low_rendition_height = 360,
                               .low_rendition_bps = 777600,
                               .target_duration_ms = 2000,
                               .first_msn = {7, 5},
                               .next = {{8, 2}, {6, 0}}};
}

/* One frame of each type. */
static void put_all(struct bytes *b)
{
    struct wire_start start = start_message();
    wire_put_start(b, &start);
    wire_put_config(b, WIRE_VIDEO_CONFIG, DATA, 5);
    wire_put_config(b, WIRE_AUDIO_CONFIG, DATA, 2);
    wire_put_video(b, &(struct wire_video){90000, -3000, true, DATA, 5});
    wire_put_audio(b, &(struct wire_audio){48000, DATA, 4});
    wire_put_empty(b, WIRE_FINISH);
    struct wire_rendition r = {.rendition = 1,
                               .discontinuity = true,
                               .width = 640,
                               .height = 360,
                               .bandwidth = 900000,
                               .frame_rate_milli = 29970,
                               .target_duration_ms = 2000,
                               .first_msn = 5,
                               .codecs = "avc1.64001e,mp4a.40.2",
                               .init = DATA,
                               .init_len = 5};
    wire_put_rendition(b, &r);
    struct wire_part p = {1, true, false, 3, 45000, 9, 270000, DATA, 5, NULL, 0, {0}};
    wire_put_part(b, &p);
    wire_put_thumbnail(b, &(struct wire_thumbnail){9, 320, 180, DATA, 5});
    bytes_put(b, STATS, sizeof(STATS));
    wire_put_warning(b, WIRE_WARN_LONG_GOP, "too long");
    wire_put_error(b, "no video");
    wire_put_empty(b, WIRE_END);
    wire_put_empty(b, WIRE_BEAT);
    assert_int_equal(bytes_error(b), 0);
}

static const uint8_t TYPES[] = {WIRE_START,     WIRE_VIDEO_CONFIG, WIRE_AUDIO_CONFIG, WIRE_VIDEO,
                                WIRE_AUDIO,     WIRE_FINISH,       WIRE_RENDITION,    WIRE_PART,
                                WIRE_THUMBNAIL, WIRE_STATS,        WIRE_WARNING,      WIRE_ERROR,
                                WIRE_END,       WIRE_BEAT};

static void frames__are_read_as_written(void **state)
{
    (void)state;
    struct bytes b;
    bytes_init(&b, 4096);
    put_all(&b);
    size_t at = 0;
    struct wire_frame f;
    for (size_t i = 0; i < sizeof(TYPES); i++) {
        assert_int_equal(wire_next(b.data + at, b.len - at, &f, NULL), 1);
        assert_int_equal(f.type, TYPES[i]);
        at += f.size;
    }
    assert_int_equal(at, b.len);
    bytes_close(&b);
}

static void start__is_read_as_written(void **state)
{
    (void)state;
    struct bytes b;
    struct wire_frame f;
    struct wire_start in = start_message(), out;
    bytes_init(&b, 4096);
    wire_put_start(&b, &in);
    assert_int_equal(wire_next(b.data, b.len, &f, NULL), 1);
    memset(&out, 0, sizeof(out));
    assert_int_equal(wire_get_start(&f, &out), 0);
    assert_int_equal(out.next[0].msn, 8);
    assert_int_equal(out.next[0].part, 2);
    assert_int_equal(out.first_msn[1], 5);
    assert_int_equal(out.low_rendition_bps, 777600);
    assert_false(out.has_even_parts);
    in.planned = in.has_even_parts = true;
    in.gop_ticks = 180180;
    bytes_reset(&b);
    wire_put_start(&b, &in);
    assert_memory_equal(b.data + b.len - 13, "\0\0\0\0\0\0\0\0\0\xd4\xbf\x02\0", 13);
    assert_int_equal(wire_next(b.data, b.len, &f, NULL), 1);
    assert_int_equal(wire_get_start(&f, &out), 0);
    assert_true(out.has_even_parts);
    assert_int_equal(out.gop_ticks, 180180);
    in.part_ticks = 0;
    bytes_reset(&b);
    wire_put_start(&b, &in);
    assert_int_equal(wire_next(b.data, b.len, &f, NULL), 1);
    assert_int_equal(wire_get_start(&f, &out), WEIR_EPROTO);
    bytes_close(&b);
}

static void video_and_part__are_read_as_written(void **state)
{
    (void)state;
    struct bytes b;
    struct wire_frame f;
    struct wire_video v;
    struct wire_part p;
    bytes_init(&b, 4096);
    wire_put_video(&b, &(struct wire_video){90000, -3000, true, DATA, 5});
    assert_int_equal(wire_next(b.data, b.len, &f, NULL), 1);
    assert_int_equal(wire_get_video(&f, &v), 0);
    assert_true(v.dts == 90000 && v.composition == -3000 && v.key && v.len == 5);
    assert_memory_equal(v.data, DATA, 5);
    bytes_reset(&b);
    wire_put_part(&b,
                  &(struct wire_part){1, true, true, 3, 45000, 9, 270000, DATA, 5, NULL, 0, {0}});
    assert_int_equal(wire_next(b.data, b.len, &f, NULL), 1);
    assert_int_equal(wire_get_part(&f, &p), 0);
    assert_true(p.rendition == 1 && p.independent && p.last && p.part == 3 && p.msn == 9);
    assert_true(p.start == 270000 && p.duration == 45000 && p.len == 5);
    bytes_close(&b);
}

static void frames__wait_for_their_last_byte(void **state)
{
    (void)state;
    struct bytes b;
    struct wire_frame f;
    bytes_init(&b, 4096);
    wire_put_error(&b, "no video");
    for (size_t n = 0; n < b.len; n++) {
        assert_int_equal(wire_next(b.data, n, &f, NULL), 0);
    }
    assert_int_equal(wire_next(b.data, b.len, &f, NULL), 1);
    bytes_close(&b);
}

static void frames__fail_on_every_flipped_bit(void **state)
{
    (void)state;
    struct bytes b;
    struct wire_frame f;
    bytes_init(&b, 4096);
    bytes_put(&b, STATS, sizeof(STATS));
    for (size_t bit = 0; bit < b.len * 8; bit++) {
        b.data[bit / 8] ^= (uint8_t)(1u << (bit % 8));
        assert_int_not_equal(wire_next(b.data, b.len, &f, NULL), 1);
        b.data[bit / 8] ^= (uint8_t)(1u << (bit % 8));
    }
    bytes_close(&b);
}

static void golden_file__still_opens_and_matches_new_output(void **state)
{
    (void)state;
    struct bytes now;
    bytes_init(&now, 4096);
    put_all(&now);
    if (getenv("WEIR_GOLDEN_WRITE") != NULL) {
        golden_write("worker_wire_v1.bin", &now);
    }
    struct bytes golden = golden_read("worker_wire_v1.bin");
    assert_int_equal(golden.len, now.len);
    assert_memory_equal(golden.data, now.data, now.len);
    bytes_close(&golden);
    bytes_close(&now);
}

static void frames_of_plans__match_their_golden_file(void **state)
{
    struct wire_start start = start_message(), read;
    const struct wire_chunk chunk = {
        2, true, 90000, 1700000000000, 3000, {"avc1.64001e", 11}, {DATA, 2}, {"hi", 2}, {DATA, 5}};
    struct wire_chunk other;
    struct wire_frame f;
    struct bytes now;
    (void)state;
    start.planned = true;
    start.next[15].part = 4;
    memcpy(start.names[15], "720p60", 7);
    bytes_init(&now, 4096);
    wire_put_chunk(&now, &chunk);
    wire_put_start(&now, &start);
    wire_put_watch(&now, &(struct wire_watch){5, 4, 0});
    wire_put_track(&now,
                   &(struct wire_track){.track = 3, .type = WIRE_AUDIO, .audio = {48000, DATA, 4}});
    if (getenv("WEIR_GOLDEN_WRITE") != NULL) {
        golden_write("worker_wire_plans.bin", &now);
    }
    struct bytes golden = golden_read("worker_wire_plans.bin");
    assert_int_equal(golden.len, now.len);
    assert_memory_equal(golden.data, now.data, now.len);
    assert_int_equal(wire_next(golden.data, golden.len, &f, NULL), 1);
    assert_int_equal(wire_get_chunk(&f, &other), 0);
    assert_true(other.dts == 90000 && other.caption.len == 2 && other.fragment.len == 5);
    assert_int_equal(wire_next(golden.data + f.size, golden.len - f.size, &f, NULL), 1);
    assert_int_equal(wire_get_start(&f, &read), 0);
    assert_true(read.planned && read.next[15].part == 4);
    assert_string_equal(read.names[15], "720p60");
    bytes_close(&golden);
    bytes_close(&now);
}

static void date__matches_its_golden_file(void **state)
{
    const struct wire_date date = {90000, 1700000000000};
    struct wire_date read;
    struct wire_frame f;
    struct bytes now, golden = golden_read("worker_wire_date.bin");
    (void)state;
    bytes_init(&now, 4096);
    wire_put_date(&now, &date);
    assert_int_equal(golden.len, now.len);
    assert_memory_equal(golden.data, now.data, now.len);
    assert_int_equal(wire_next(golden.data, golden.len, &f, NULL), 1);
    assert_int_equal(wire_get_date(&f, &read), 0);
    assert_memory_equal(&read, &date, sizeof(date));
    bytes_close(&golden);
    bytes_close(&now);
}

static void frames_on_demand__match_their_golden_file(void **state)
{
    struct wire_start start = start_message();
    struct wire_watch watch = {.requested = 6};
    struct wire_rendition rendition = {
        .codecs = "avc1", .init = DATA, .init_len = 2, .paused = true};
    struct wire_frame f[3];
    struct bytes now;
    (void)state;
    start.planned = true;
    start.on_demand = 6;
    start.paused = 4;
    bytes_init(&now, 4096);
    wire_put_start(&now, &start);
    wire_put_watch(&now, &watch);
    wire_put_rendition(&now, &rendition);
    if (getenv("WEIR_GOLDEN_WRITE") != NULL) {
        golden_write("worker_wire_demand.bin", &now);
    }
    struct bytes golden = golden_read("worker_wire_demand.bin");
    assert_int_equal(golden.len, now.len);
    assert_memory_equal(golden.data, now.data, now.len);
    for (size_t i = 0, at = 0; i < 3; at += f[i++].size) {
        assert_int_equal(wire_next(golden.data + at, golden.len - at, &f[i], NULL), 1);
    }
    watch.requested = rendition.paused = 0;
    assert_true(wire_get_start(&f[0], &start) == 0 && start.on_demand == 6 && start.paused == 4);
    assert_true(wire_get_watch(&f[1], &watch) == 0 && watch.requested == 6);
    assert_true(wire_get_rendition(&f[2], &rendition) == 0 && rendition.paused);
    bytes_close(&golden);
    bytes_close(&now);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(frames_on_demand__match_their_golden_file),
        cmocka_unit_test(frames__are_read_as_written),
        cmocka_unit_test(start__is_read_as_written),
        cmocka_unit_test(video_and_part__are_read_as_written),
        cmocka_unit_test(frames__wait_for_their_last_byte),
        cmocka_unit_test(frames__fail_on_every_flipped_bit),
        cmocka_unit_test(golden_file__still_opens_and_matches_new_output),
        cmocka_unit_test(date__matches_its_golden_file),
        cmocka_unit_test(frames_of_plans__match_their_golden_file),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
