/* The clients of RTSP and HLS, with recorded answers. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <string.h>

#include <cmocka.h>

#include "../../../nomem_countdown.h"
#include "media/input/libraries.h"
#include "media/input/pull/hls.h"
#include "media/input/pull/hls_playlist.h"
#include "media/input/pull/hls_segment.h"
#include "media/input/pull/rtsp.h"

#define CAMERA_PICTURES 4

static uint8_t file[32768];

static size_t read_file(const char *path)
{
    FILE *f = fopen(path, "r");
    assert_non_null(f);
    size_t len = fread(file, 1, sizeof(file), f);
    (void)fclose(f);
    return len;
}

static unsigned count_pictures(const struct bytes *wire)
{
    struct frame_parser parser;
    struct input_message m;
    unsigned n = 0;
    frame_parser_init(&parser, INPUT_WIRE_MAX);
    int rc = wire->len > 0 ? frame_parser_feed(&parser, wire->data, wire->len) : WEIR_ECLOSED;
    while (rc == 0 && input_wire_next(&parser, &m) == 1) {
        n += m.type == INPUT_WIRE_VIDEO && ((const uint8_t *)m.data)[1] == 1;
    }
    frame_parser_close(&parser);
    return n;
}

/* The recording has a challenge, and garbage and a request between its packets. */
static unsigned play_camera(size_t piece)
{
    const struct source_address address = {.url = "rtsp://camera/", .user = "a"};
    size_t len = read_file("tests/fuzz/corpus/pull_rtsp/h264_pcma");
    struct pull_output output;
    struct bytes requests;
    assert_int_equal(input_libraries_load(NULL), 0);
    bytes_init(&requests, 65536);
    pull_output_init(&output);
    struct rtsp *r = rtsp_new(&address, "", 1, &requests, &output, 1);
    for (size_t used = 0, end = len % piece; r != NULL && end <= len; end += piece) {
        used += rtsp_receive(r, file + used, end - used);
    }
    unsigned n = count_pictures(&output.wire);
    rtsp_free(r);
    pull_output_close(&output);
    bytes_close(&requests);
    return n;
}

static void camera__plays_however_its_bytes_are_divided(void **state)
{
    (void)state;
    for (size_t piece = 1; piece < sizeof(file); piece *= 3) {
        assert_int_equal(play_camera(piece), CAMERA_PICTURES);
    }
}

static void camera__survives_each_failed_allocation(void **state)
{
    (void)state;
    unsigned failing = 0;
    unsigned n = 0;
    do {
        countdown = ++failing;
        n = play_camera(1000);
        assert_true(n <= CAMERA_PICTURES);
    } while (countdown == 0);
    countdown = 0;
    assert_true(failing > 5 && n == CAMERA_PICTURES);
}

static void note_teardown_and_resume__match_their_golden_file(void **state)
{
    static const char responses[] = "RTSP/1.0 200 OK\n\n"
                                    "RTSP/1.0 200 OK\nContent-Length: 20\n\nm=video 0 RTP/AVP 96"
                                    "RTSP/1.0 200 OK\nSession: 7\n\n"
                                    "RTSP/1.0 401 No\nWWW-Authenticate: Basic\n\n";
    const struct source_address address = {.url = "rtsp://camera/", .user = "a"};
    struct pull_output output;
    struct bytes requests;
    (void)state;
    bytes_init(&requests, 65536);
    pull_output_init(&output);
    struct rtsp *r = rtsp_new(&address, "", 1, &requests, &output, 1);
    pull_note(&output, "It is sent once.");
    pull_note(&output, "It is sent once.");
    (void)rtsp_receive(r, (const uint8_t *)responses, strlen(responses));
    rtsp_closed(r);
    assert_int_equal(output.wire.len, read_file("tests/golden/pull/rtsp.bin"));
    assert_memory_equal(output.wire.data, file, output.wire.len);
    rtsp_free(r);
    pull_output_close(&output);
    bytes_close(&requests);
}

static void fetch__matches_its_golden_file(void **state)
{
    (void)state;
    const struct source_address address = {.url = "http://video.example/a.m3u8"};
    struct pull_output output;
    pull_output_init(&output);
    struct hls *h = hls_new(&address, &output, 0);
    hls_tick(h, 0);
    assert_int_equal(output.wire.len, read_file("tests/golden/pull/fetch.bin"));
    assert_memory_equal(output.wire.data, file, output.wire.len);
    hls_free(h);
    pull_output_close(&output);
}

static void master__gives_the_best_h264_and_its_default_sound(void **state)
{
    (void)state;
    struct hls_playlist p;
    char text[] = "\xef\xbb\xbf#EXTM3U\r\n"
                  "#EXT-X-STREAM-INF:BANDWIDTH=9,CODECS=\"hvc1\"\r\nhevc\r\n"
                  "#EXT-X-STREAM-INF:CODECS=\"mp4a,avc1\",BANDWIDTH=5,AUDIO=\"g\"\r\nbest\r\n"
                  "#EXT-X-STREAM-INF:AVERAGE-BANDWIDTH=7,BANDWIDTH=2\r\nsmall\r\n"
                  "#EXT-X-MEDIA:TYPE=AUDIO,GROUP-ID=\"g\",URI=\"de\"\r\n"
                  "#EXT-X-MEDIA:TYPE=AUDIO,GROUP-ID=\"g\",DEFAULT=YES,URI=\"en\"\r\n"
                  "#EXT-X-MEDIA:TYPE=AUDIO,GROUP-ID=\"h\",DEFAULT=YES,URI=\"fr\"";
    assert_true(hls_playlist_parse(text, &p));
    assert_string_equal(p.variant, "best");
    assert_string_equal(p.sound, "en");
}

static void packed_sound__has_the_time_of_its_id3_tag(void **state)
{
    (void)state;
    struct hls_segment s;
    int64_t dts = 900000;
    assert_int_equal(input_libraries_load(NULL), 0);
    hls_segment_read(file, read_file("tests/golden/pull/packed.aac"), false, true, &s);
    assert_false(list_empty(&s.frames));
    for (; !list_empty(&s.frames); dts += 1920) {
        assert_int_equal(hls_frames_next_dts(&s.frames), dts);
        free(list_entry(list_pop(&s.frames), struct hls_frame, link));
    }
    assert_int_equal(s.end, dts);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(camera__plays_however_its_bytes_are_divided),
        cmocka_unit_test(camera__survives_each_failed_allocation),
        cmocka_unit_test(note_teardown_and_resume__match_their_golden_file),
        cmocka_unit_test(fetch__matches_its_golden_file),
        cmocka_unit_test(master__gives_the_best_h264_and_its_default_sound),
        cmocka_unit_test(packed_sound__has_the_time_of_its_id3_tag),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
