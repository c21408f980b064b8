/* The messages of `weir whip` and `weir splice` match their golden files. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "../media_golden.h"
#include "media/input/rerun/splice.h"
#include "media/input/wire.h"

#define TEXT(text) text, sizeof(text) - 1

static void expect_file(const char *name, struct bytes *written)
{
    struct bytes golden = golden_read(name);
    assert_int_equal(written->len, golden.len);
    assert_memory_equal(written->data, golden.data, golden.len);
    bytes_close(&golden);
    bytes_close(written);
}

static void whip__matches_its_golden_file(void **state)
{
    (void)state;
    static const struct input_message later[] = {
        {INPUT_WIRE_ANSWER, 7, 201, TEXT("v=0\r\n")},
        {INPUT_WIRE_ACCEPT, 7, 0, TEXT("")},
        {INPUT_WIRE_PACE, 7, 1, TEXT("")},
        {INPUT_WIRE_AUDIO, 7, 20, TEXT("\x91Opus\xfc")},
        {INPUT_WIRE_VIDEO, 7, 40, TEXT("\x17\1\0\0\0")},
        {INPUT_WIRE_CLOSE, 7, 1, TEXT("")},
    };
    struct bytes offer;
    struct bytes out;
    bytes_init(&offer, INPUT_OFFER_MAX);
    bytes_init(&out, INPUT_WIRE_MAX);
    input_wire_begin_offer(&offer, 7, "password", "192.0.2.1");
    bytes_put(&offer, TEXT("v=0\r\n"));
    input_wire_put(&out, &(struct input_message){INPUT_WIRE_OFFER, 7, 1945, offer.data, offer.len});
    for (size_t i = 0; i < sizeof(later) / sizeof(later[0]); i++) {
        input_wire_put(&out, &later[i]);
    }
    bytes_close(&offer);
    expect_file("whip_wire_v1.bin", &out);
}

static void sample__matches_its_golden_file(void **state)
{
    (void)state;
    struct sync_sample sample = {true, true, {1, 2}, {3, 4}};
    struct input_message m;
    struct bytes out;
    bytes_init(&out, INPUT_WIRE_MAX);
    input_wire_put_sample(&out, 7, &sample);
    assert_int_equal(input_wire_decode(out.data, out.len, &m), 1);
    sample = (struct sync_sample){0};
    assert_true(input_wire_get_sample(&m, &sample));
    m.len--;
    assert_false(input_wire_get_sample(&m, &sample));
    bytes_reset(&out);
    input_wire_put_sample(&out, 7, &sample);
    expect_file("input_wire_sample.bin", &out);
}

static void splice__matches_its_golden_file(void **state)
{
    (void)state;
    const struct splice_place place = {-2000000, 1000000, 5000000000, true};
    uint8_t head[SPLICE_HEAD_MAX];
    struct bytes out;
    bytes_init(&out, SPLICE_FRAME_MAX);
    bytes_put(&out, head, splice_head_encode(SPLICE_INIT, &place, 4, head));
    bytes_put(&out, TEXT("init"));
    bytes_put(&out, head, splice_head_encode(SPLICE_SEGMENT, &place, 7, head));
    bytes_put(&out, TEXT("segment"));
    expect_file("splice_wire_v1.bin", &out);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(whip__matches_its_golden_file),
        cmocka_unit_test(sample__matches_its_golden_file),
        cmocka_unit_test(splice__matches_its_golden_file),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
