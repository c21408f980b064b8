/* The messages of the SRT process, and its conversion of frames. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <string.h>

#include <cmocka.h>

#include "media/srt/tags.h"
#include "media/srt/wire.h"

static void wire__matches_its_golden_file_and_detects_damage(void **state)
{
    (void)state;
    uint8_t golden[64];
    char text[SRT_TEXT_MAX];
    struct srt_message m = {SRT_WIRE_CLOSE, 7, 1, "a\n\"b", 4};
    struct frame_parser parser;
    struct bytes out;
    FILE *file = fopen("tests/golden/srt/close.bin", "r");
    assert_non_null(file);
    size_t n = fread(golden, 1, sizeof(golden), file);
    (void)fclose(file);
    bytes_init(&out, SRT_WIRE_MAX);
    srt_wire_put(&out, &m);
    assert_int_equal(out.len, n);
    assert_memory_equal(out.data, golden, n);
    golden[n - 1] ^= 1;
    bytes_put(&out, golden, n);
    m = (struct srt_message){0};
    frame_parser_init(&parser, SRT_WIRE_MAX);
    assert_int_equal(frame_parser_feed(&parser, out.data, out.len), 0);
    assert_int_equal(srt_wire_next(&parser, &m), 1);
    assert_true(m.type == SRT_WIRE_CLOSE && m.caller == 7 && m.number == 1);
    srt_wire_text(&m, text);
    assert_string_equal(text, "a  b");
    assert_int_equal(srt_wire_next(&parser, &m), WEIR_ECORRUPT);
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

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(wire__matches_its_golden_file_and_detects_damage),
        cmocka_unit_test(sound__keeps_its_times_across_the_wrap_of_the_clock),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
