/* The order of a worker's frames around a division. Segments have two parts of a second. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "base/text/strbuf.h"
#include "media/intake/timeline.h"
#include "nodes/transcode/division.h"

static struct division division;
static struct bytes input;
static char text[1024];
static struct strbuf passed; /* renditions are a and b; their starts A and B */

static int on_pass(void *data, const struct wire_frame *frame, struct error *err)
{
    struct wire_rendition start;
    struct wire_part part;
    (void)data;
    (void)err;
    if (frame->type == WIRE_RENDITION) {
        assert_int_equal(wire_get_rendition(frame, &start), 0);
        assert_memory_equal(start.init, "init", 4);
        strbuf_printf(&passed, "%c%d ", 'A' + start.rendition, (int)start.first_msn);
    } else if (frame->type == WIRE_PART) {
        assert_int_equal(wire_get_part(frame, &part), 0);
        strbuf_printf(&passed, "%c%d.%u ", 'a' + part.rendition, (int)part.msn, part.part);
    } else {
        strbuf_printf(&passed, "picture ");
    }
    return 0;
}

static void expect(const char *frames, enum division_state state)
{
    assert_string_equal(text, frames);
    assert_int_equal(division.state, state);
    passed = strbuf_over(text, sizeof(text));
}

static void take(void)
{
    struct wire_frame frame;
    assert_int_equal(wire_next(input.data, input.len, &frame, NULL), 1);
    assert_int_equal(division_take(&division, input.data, &frame, NULL), 0);
    bytes_reset(&input);
}

static void send_part(uint8_t rendition, uint64_t msn, uint32_t part, bool independent)
{
    const struct wire_part m = {.rendition = rendition,
                                .independent = independent,
                                .last = part == 1,
                                .part = part,
                                .duration = TIMELINE_HZ,
                                .msn = msn,
                                .start = (int64_t)(2 * msn + part) * TIMELINE_HZ,
                                .data = (const uint8_t *)"x",
                                .len = 1};
    wire_put_part(&input, &m);
    take();
}

static void send_picture(uint64_t msn)
{
    const struct wire_thumbnail m = {msn, 16, 9, (const uint8_t *)"x", 1};
    wire_put_thumbnail(&input, &m);
    take();
}

static void wait_beats(unsigned n)
{
    for (unsigned i = 0; i < n; i++) {
        division_beat(&division);
    }
}

/* The source is at the boundary, and the other rendition one part before it. */
static int setup(void **state)
{
    (void)state;
    passed = strbuf_over(text, sizeof(text));
    bytes_init(&input, 4096);
    division_init(&division, on_pass, NULL);
    for (uint8_t i = 0; i < 2; i++) {
        const struct wire_rendition m = {
            .rendition = i, .codecs = "avc1", .init = (const uint8_t *)"init", .init_len = 4};
        wire_put_rendition(&input, &m);
        take();
        send_part(i, 0, 0, true);
    }
    division_request(&division);
    send_part(0, 0, 1, false);
    expect("A0 a0.0 B0 b0.0 a0.1 ", DIVISION_HOLDING);
    return 0;
}

static int teardown(void **state)
{
    (void)state;
    division_close(&division);
    bytes_close(&input);
    return 0;
}

static void renditions__cross_together_and_start_again(void **state)
{
    (void)state;
    send_picture(1);
    send_part(0, 1, 0, true);
    expect("", DIVISION_HOLDING);
    send_part(1, 0, 1, false);
    send_part(1, 1, 0, true);
    send_picture(0);
    expect("b0.1 ", DIVISION_READY);
    assert_int_equal(division_end(&division, true, NULL), 0);
    expect("picture A1 a1.0 B1 b1.0 ", DIVISION_NONE);
}

static void refusal__loses_nothing(void **state)
{
    (void)state;
    send_part(0, 1, 0, true);
    wait_beats(DIVISION_WAIT_BEATS);
    send_part(1, 0, 1, false);
    assert_int_equal(division_end(&division, false, NULL), 0);
    expect("a1.0 b0.1 ", DIVISION_NONE);
}

static void stuck_rendition__continues_with_its_next_segment(void **state)
{
    (void)state;
    send_part(0, 1, 0, true);
    wait_beats(DIVISION_WAIT_BEATS - 1);
    expect("", DIVISION_HOLDING);
    wait_beats(1);
    assert_int_equal(division_end(&division, true, NULL), 0);
    send_part(1, 0, 1, false);
    send_part(1, 1, 0, true);
    expect("A1 a1.0 B1 b1.0 ", DIVISION_NONE);
}

static void lagging_rendition__is_divided_at_its_own_boundary(void **state)
{
    (void)state;
    send_part(0, 1, 0, false);
    send_part(0, 1, 1, false);
    send_part(0, 2, 0, true);
    send_part(1, 0, 1, false);
    expect("a1.0 a1.1 b0.1 ", DIVISION_HOLDING);
    wait_beats(DIVISION_LAG_BEATS);
    expect("", DIVISION_READY);
}

static void source__waits_for_a_key_frame_but_not_forever(void **state)
{
    (void)state;
    for (unsigned msn = 1; msn < DIVISION_KEYLESS_MAX; msn++) {
        send_part(0, msn, 0, false);
        assert_int_equal(division.state, DIVISION_WANTED);
        send_part(0, msn, 1, false);
    }
    send_part(0, DIVISION_KEYLESS_MAX, 0, false);
    wait_beats(DIVISION_WAIT_BEATS);
    assert_int_equal(division.state, DIVISION_READY);
}

static void describe_third(bool paused)
{
    const struct wire_rendition m = {
        .rendition = 2, .init = (const uint8_t *)"init", .init_len = 4, .paused = paused};
    wire_put_rendition(&input, &m);
    take();
}

static void paused_rendition__delays_nothing_and_resumes_behind_the_boundary(void **state)
{
    (void)state;
    describe_third(true);
    send_part(0, 1, 0, true);
    send_part(1, 0, 1, false);
    expect("C0 b0.1 ", DIVISION_READY);
    assert_int_equal(division_end(&division, true, NULL), 0);
    describe_third(false);
    send_part(2, 0, 0, true);
    send_part(2, 0, 1, false);
    send_part(2, 1, 0, true);
    expect("A1 a1.0 C0 c1.0 ", DIVISION_NONE);
}

int main(void)
{
#define T(t) cmocka_unit_test_setup_teardown(t, setup, teardown)
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(
            paused_rendition__delays_nothing_and_resumes_behind_the_boundary, setup, teardown),
        T(renditions__cross_together_and_start_again),
        T(refusal__loses_nothing),
        T(stuck_rendition__continues_with_its_next_segment),
        T(lagging_rendition__is_divided_at_its_own_boundary),
        T(source__waits_for_a_key_frame_but_not_forever),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
