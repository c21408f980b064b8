/* The messages of the SRT process, and its conversion of frames. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <string.h>

#include <cmocka.h>

#include "media/input/tags.h"
#include "media/input/wire.h"

static void wire__matches_its_golden_file_and_detects_damage(void **state)
{
    (void)state;
    uint8_t golden[64];
    char text[INPUT_TEXT_MAX];
    struct input_message m = {INPUT_WIRE_CLOSE, 7, 1, "a\n\"b", 4};
    struct frame_parser parser;
    struct bytes out;
    FILE *file = fopen("tests/golden/srt/close.bin", "r");
    assert_non_null(file);
    size_t n = fread(golden, 1, sizeof(golden), file);
    (void)fclose(file);
    bytes_init(&out, INPUT_WIRE_MAX);
    input_wire_put(&out, &m);
    assert_int_equal(out.len, n);
    assert_memory_equal(out.data, golden, n);
    golden[n - 1] ^= 1;
    bytes_put(&out, golden, n);
    m = (struct input_message){0};
    frame_parser_init(&parser, INPUT_WIRE_MAX);
    assert_int_equal(frame_parser_feed(&parser, out.data, out.len), 0);
    assert_int_equal(input_wire_next(&parser, &m), 1);
    assert_true(m.type == INPUT_WIRE_CLOSE && m.caller == 7 && m.number == 1);
    input_wire_text(&m, text);
    assert_string_equal(text, "a  b");
    assert_int_equal(input_wire_next(&parser, &m), WEIR_ECORRUPT);
    frame_parser_close(&parser);
    bytes_close(&out);
}

static void print_tag(void *data, enum rtmp_media type, uint32_t timestamp_ms, const uint8_t *body,
                      size_t len)
{
    char *text = data;
    assert_int_equal(type, RTMP_AUDIO);
    (void)snprintf(text + strlen(text), 32, "%x/%zu@%u ", load_be16(body), len, timestamp_ms);
}

static void sound__keeps_its_times_across_the_wrap_of_the_clock(void **state)
{
    (void)state;
    static const uint8_t stereo[] = {0x11, 0x90}, sound[] = {1, 2, 3};
    static const int64_t times[] = {TAGS_NO_TIME, (INT64_C(1) << 33) - 2000, TAGS_NO_TIME, 1840};
    char text[256] = "";
    struct tags_stream stream = {.cb = print_tag, .data = text};
    struct tags t;
    tags_init(&t, TAGS_AAC, &stream);
    for (size_t i = 0; i < sizeof(times) / sizeof(times[0]); i++) {
        tags_put(&t, &(struct tags_frame){.dts = times[i],
                                          .data = sound,
                                          .len = sizeof(sound),
                                          .config = stereo,
                                          .config_len = sizeof(stereo)});
    }
    assert_string_equal(text, "af00/4@10000 af01/5@10000 af01/5@10021 af01/5@10042 ");
    tags_close(&t);
}

static void print_kind(void *data, enum rtmp_media type, uint32_t ms, const uint8_t *body,
                       size_t len)
{
    (void)type;
    (void)ms;
    (void)len;
    if (body[1] == 1) {
        *strchr(data, '\0') = body[0] == 0x17 ? 'K' : '-';
    }
}

static void i_picture__is_a_key_frame_only_where_decoding_can_begin(void **state)
{
    static const uint8_t idr[] = {0, 0, 1,    0x67, 66, 0, 30, 0x80, 0,
                                  0, 1, 0x68, 0xce, 0,  0, 1,  0x65, 0x88};
    static const uint8_t scene_cut[] = {0, 0, 1, 0x41, 0x88};
    static const uint8_t recovery[] = {0, 0, 1, 6, 6, 1, 0xc4, 0x80, 0, 0, 1, 0x41, 0x88};
    char kinds[8] = "";
    struct tags_stream stream = {.cb = print_kind, .data = kinds};
    struct tags t;
    (void)state;
    tags_init(&t, TAGS_H264, &stream);
    tags_put(&t, &(struct tags_frame){.key = true, .data = idr, .len = sizeof(idr)});
    tags_put(&t, &(struct tags_frame){.key = true, .data = scene_cut, .len = sizeof(scene_cut)});
    tags_put(&t, &(struct tags_frame){.key = true, .data = recovery, .len = sizeof(recovery)});
    assert_string_equal(kinds, "K-K");
    tags_close(&t);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(wire__matches_its_golden_file_and_detects_damage),
        cmocka_unit_test(sound__keeps_its_times_across_the_wrap_of_the_clock),
        cmocka_unit_test(i_picture__is_a_key_frame_only_where_decoding_can_begin),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
