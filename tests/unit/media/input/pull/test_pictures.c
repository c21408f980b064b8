/* The boundaries and key frames of H.264 in RTP. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>

#include <cmocka.h>

#include "media/input/whip/pictures.h"

#define BYTES(text)  (const uint8_t *)(text), sizeof(text) - 1
#define CODE         "\0\0\1"
#define SPS          "\x67\x4d\x00\x1e\xda\x64\x80" /* it allows fields */
#define PPS          "\x68\xce\x3c\x80"
#define SECOND_PPS   "\x68\x53\x8f\x20"
#define IDR          "\x65\xb8\x01"
#define INTRA        "\x41\xb8\x01"
#define FRAME        "\x41\xe0\x01"
#define TOP_FIELD    "\x41\xe1\x40"
#define BOTTOM_FIELD "\x41\xe1\xc0"
#define SLICE_SIZE   7 /* with its length */

static struct pictures_state pictures;
static struct rtp_picture last;
static unsigned n_pictures;

static void on_picture(void *data, const struct rtp_picture *picture)
{
    (void)data;
    last = *picture;
    n_pictures++;
}

static void put(uint32_t timestamp, const uint8_t *payload, size_t len)
{
    const struct rtp_packet p = {
        .marker = true, .timestamp = timestamp, .payload = payload, .len = len};
    pictures_add(&pictures, &p, 1);
}

/* After two frames, markers are trusted. */
static int start(void **state)
{
    (void)state;
    pictures_init(&pictures, on_picture, NULL);
    pictures_describe(&pictures, BYTES(CODE CODE SPS CODE PPS CODE SECOND_PPS));
    put(1, BYTES(IDR));
    put(2, BYTES(FRAME));
    n_pictures = 0;
    return 0;
}

static int stop(void **state)
{
    (void)state;
    pictures_close(&pictures);
    return 0;
}

static void frames__with_one_timestamp_are_separate_and_not_delayed(void **state)
{
    (void)state;
    for (unsigned i = 1; i <= 3; i++) {
        put(2, BYTES(FRAME));
        assert_int_equal(n_pictures, i);
        assert_int_equal(last.len, SLICE_SIZE);
    }
}

static void fields__form_pairs(void **state)
{
    (void)state;
    put(3, BYTES(TOP_FIELD CODE BOTTOM_FIELD CODE TOP_FIELD CODE BOTTOM_FIELD));
    assert_int_equal(n_pictures, 2);
    assert_int_equal(last.len, 2 * SLICE_SIZE);
}

static void key_frame__gets_all_parameter_sets(void **state)
{
    (void)state;
    put(3, BYTES(CODE IDR));
    assert_int_equal(last.len, 4 * 4 + sizeof(SPS PPS SECOND_PPS IDR) - 1);
}

static void intra_frame__is_a_key_frame_only_with_an_sps(void **state)
{
    (void)state;
    pictures_lose(&pictures);
    put(3, BYTES(INTRA));
    put(4, BYTES(SPS CODE PPS CODE FRAME));
    assert_int_equal(n_pictures, 0);
    put(5, BYTES(SPS CODE PPS CODE INTRA));
    assert_true(n_pictures == 1 && last.is_key);
}

static void aggregate__may_have_padding(void **state)
{
    (void)state;
    put(3, BYTES("\x78\0\3" FRAME "\0"));
    assert_int_equal(n_pictures, 1);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(frames__with_one_timestamp_are_separate_and_not_delayed,
                                        start, stop),
        cmocka_unit_test_setup_teardown(fields__form_pairs, start, stop),
        cmocka_unit_test_setup_teardown(key_frame__gets_all_parameter_sets, start, stop),
        cmocka_unit_test_setup_teardown(intra_frame__is_a_key_frame_only_with_an_sps, start, stop),
        cmocka_unit_test_setup_teardown(aggregate__may_have_padding, start, stop),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
