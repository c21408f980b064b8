/* The media of a WHIP encoder on a simulated clock, and its STUN. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdlib.h>
#include <string.h>

#include <cmocka.h>

#include "../../nomem_countdown.h"
#include "media/input/whip/arrivals.h"
#include "media/input/whip/rtp.h"
#include "media/input/whip/stream.h"
#include "media/intake/timeline.h"
#include "net/webrtc/stun.h"

#define BYTES(text) (const uint8_t *)(text), sizeof(text) - 1
#define BASELINE    "\x67\x42\x00\x1e\xda\x79"
#define MAIN        "\x67\x4d\x00\x1e\xec\xaf\x20" /* without VUI */
#define PPS         "\x68\xce\x3c\x80"
#define IDR         "\x65\x88\x84"
#define SLICE       "\x41\x9a\x21"
#define FRAMES_MAX  1024
#define ORIGIN      0xffff0000U /* of the pictures' clock, which wraps soon */

enum { VIDEO = 96, REPAIR = 97, AUDIO = 111, MARKER = 128 };

static struct {
    struct whip_stream *stream;
    struct timeline timeline;
    int64_t now_ms;
    uint16_t numbers[MARKER];
    struct seen {
        int64_t dts, pts;
        size_t len;
    } pictures[FRAMES_MAX], sounds[FRAMES_MAX];
    unsigned n_pictures, n_sounds, n_nacks, n_key_requests;
    uint32_t nack;
} t;

static void on_tag(void *data, enum rtmp_media type, uint32_t ms, const uint8_t *body, size_t len)
{
    int64_t time = 0;
    int32_t composition = 0;
    (void)data;
    if (type == RTMP_VIDEO && body[1] == 1) {
        timeline_video(&t.timeline, ms, 0, &time, &composition);
        time = t.timeline.video.out_ms;
        t.pictures[t.n_pictures++] = (struct seen){time, time + load_be16(body + 3), len - 5};
    } else if (body[0] == 0x91) {
        (void)timeline_audio(&t.timeline, ms, &time);
        time = t.timeline.audio.out_ms;
        t.sounds[t.n_sounds++] = (struct seen){time, time, len - 5};
    }
}

static void on_sample(void *data, const struct sync_sample *sample)
{
    (void)data;
    timeline_add_rtp_sample(&t.timeline, sample);
}

static void on_feedback(void *data, const uint8_t *rtcp, size_t len)
{
    (void)data;
    t.n_key_requests += (load_be16(rtcp) & 0x1fff) == RTCP_PICTURE_LOSS;
    if ((load_be16(rtcp) & 0x1fff) == RTCP_NACK) {
        t.n_nacks++;
        t.nack = load_be32(rtcp + len - 4);
    }
}

static int start(void **state)
{
    static const struct sdp_offer offer = {
        .tracks = {{VIDEO, .repair_type = REPAIR}, {AUDIO, .repair_type = SDP_NO_TYPE}}};
    (void)state;
    whip_stream_free(t.stream);
    memset(&t, 0, sizeof(t));
    timeline_init(&t.timeline, 1000);
    timeline_set_audio(&t.timeline, 48000, 960);
    t.now_ms = 5000;
    t.numbers[VIDEO] = 65532;
    t.stream =
        whip_stream_new(&offer, &(struct whip_stream_events){NULL, on_tag, on_feedback, on_sample});
    return 0;
}

static void put(uint8_t type, uint32_t ms, const uint8_t *payload, size_t len)
{
    uint8_t packet[64] = {0x80, type, [11] = type % MARKER};
    store_be16(packet + 2, t.numbers[type % MARKER]++);
    store_be32(packet + 4, type == AUDIO ? ms * 48 : ORIGIN + ms * 90);
    memcpy(packet + 12, payload, len);
    whip_stream_put(t.stream, packet, 12 + len, t.now_ms * 1000);
}

static void pass(int64_t ms)
{
    t.now_ms += ms;
    whip_stream_tick(t.stream, t.now_ms * 1000);
}

/* Four packets. */
static void put_two_pictures(void)
{
    put(VIDEO, 0, BYTES(BASELINE));
    put(VIDEO, 0, BYTES(PPS));
    put(VIDEO | MARKER, 0, BYTES(IDR));
    pass(40);
    put(VIDEO | MARKER, 40, BYTES(SLICE));
}

static void pictures__separate_parameter_sets_and_several_slices_form_one(void **state)
{
    (void)state;
    put(VIDEO | MARKER, 0, BYTES(BASELINE));
    put(VIDEO | MARKER, 1, BYTES(PPS));
    for (uint32_t ms = 40; ms <= 160; ms += 40) {
        put(VIDEO | MARKER, ms, BYTES("\x78\0\3" IDR "\0\3\x65\x40\x11"));
        put(VIDEO, ms, BYTES("\x7c\x85\x20"));
        put(VIDEO | MARKER, ms, BYTES("\x7c\x45\x12"));
    }
    assert_int_equal(t.n_pictures, 3);
    for (unsigned i = 0; i < t.n_pictures; i++) {
        assert_int_equal(t.pictures[i].len, 5 * 4 + 6 + 4 + 3 * 3);
    }
}

static void loss__is_requested_until_it_is_repaired_and_sound_waits(void **state)
{
    (void)state;
    put_two_pictures();
    t.numbers[VIDEO] += 2;
    put(VIDEO | MARKER, 160, BYTES(SLICE));
    pass(1);
    put(AUDIO, 160, BYTES("\xfc\1"));
    pass(1);
    assert_true(t.n_nacks == 1 && t.nack == 0x00000001);
    put(REPAIR | MARKER, 80, BYTES("\0\0" SLICE));
    pass(100);
    assert_true(t.n_nacks == 2 && t.nack == 0x00010000);
    assert_true(t.n_pictures == 3 && t.n_sounds == 0);
    put(REPAIR | MARKER, 120, BYTES("\0\1" SLICE));
    put(REPAIR | MARKER, 120, BYTES("\0\1" SLICE));
    pass(1000);
    assert_true(t.n_pictures == 5 && t.n_sounds == 1 && t.n_nacks == 2 && t.n_key_requests == 0);
}

static void loss__for_good_drops_pictures_until_a_requested_key_frame(void **state)
{
    static const uint16_t gaps[] = {1, 2000, 5000, 40000};
    for (unsigned i = 0; i < 4; i++) {
        start(state);
        put_two_pictures();
        t.numbers[VIDEO] += gaps[i];
        for (uint32_t ms = 120; ms < 1600; ms += 40) {
            pass(40);
            put(VIDEO | MARKER, ms, BYTES(SLICE));
        }
        put(VIDEO | MARKER, 1600, BYTES("\x65\x40\x11")); /* without its first slice */
        assert_true(t.n_pictures == 2 && t.n_key_requests > 0);
        put(VIDEO | MARKER, 1640, BYTES(IDR));
        assert_int_equal(t.pictures[2].pts - t.pictures[0].pts, 1640);
    }
}

static void loss__of_sound_is_concealed(void **state)
{
    (void)state;
    put(AUDIO, 0, BYTES("\xfc\1"));
    t.numbers[AUDIO]++;
    put(AUDIO, 40, BYTES("\xfc\1"));
    pass(WHIP_AUDIO_WAIT_US / 1000);
    assert_int_equal(t.n_sounds, 3);
    assert_true(t.sounds[1].len == 1 && t.sounds[1].dts == t.sounds[0].dts + 20);
}

static void dts__rises_with_b_frames_without_vui_and_after_lost_packets(void **state)
{
    static const uint32_t order[] = {0, 4, 2, 1, 3, 8, 6, 5, 7, 9};
    uint32_t shown[100];
    unsigned n = 0;
    (void)state;
    put(VIDEO, 0, BYTES(MAIN));
    put(VIDEO, 0, BYTES(PPS));
    for (uint32_t i = 0; i < 100; i++) {
        shown[n] = 40 * (i / 10 * 10 + order[i % 10]);
        if (i == 32) {
            t.numbers[VIDEO]++;
        }
        put(VIDEO | MARKER, shown[n], (const uint8_t *)(i % 10 == 0 ? IDR : SLICE), 3);
        n += i < 32 || i >= 40;
        pass(40);
    }
    assert_int_equal(t.n_pictures, n);
    for (unsigned i = 1; i < n; i++) {
        assert_true(t.pictures[i].dts >= t.pictures[i - 1].dts + 30);
        assert_int_equal(t.pictures[i].pts - t.pictures[0].pts, shown[i]);
    }
}

/* The first pictures come 150 ms late, and the others `late_ms`. Returns the error at the end. */
static int64_t sync_error_ms(uint32_t late_ms, bool has_reports)
{
    uint8_t reports[56] = {0x80, 200, 0, 6, [7] = VIDEO, [28] = 0x80, 200, 0, 6, [35] = AUDIO};
    uint32_t next_ms = 80;
    store_be32(reports + 16, ORIGIN);
    put(AUDIO, 0, BYTES("\xfc\1"));
    pass(150);
    put_two_pictures();
    if (has_reports) {
        whip_stream_put(t.stream, reports, sizeof(reports), t.now_ms * 1000);
    }
    pass(10);
    for (uint32_t ms = 200; ms < 5000; ms += 20) {
        put(AUDIO, ms, BYTES("\xfc\1"));
        for (; next_ms + late_ms <= ms; next_ms += 40) {
            put(VIDEO | MARKER, next_ms, BYTES(SLICE));
        }
        pass(20);
    }
    return llabs(t.pictures[t.n_pictures - 1].pts - t.sounds[0].pts - (next_ms - 40));
}

static void sync__holds_without_sender_reports(void **state)
{
    (void)state;
    assert_in_range(sync_error_ms(0, false), 0, 20);
}

static void sync__follows_sender_reports_when_pictures_are_slow(void **state)
{
    (void)state;
    assert_in_range(sync_error_ms(300, true), 0, 20);
}

static void arrivals__report_losses_and_disorder(void **state)
{
    static const char expected[] = "\xff\xff\0\4\0\0\2\0\xd2\x80\4\1\x90\xff\xfc";
    struct rtp_arrivals a = {0};
    struct bytes out;
    (void)state;
    assert_true(rtp_arrivals_add(&a, 65535, 129000));
    assert_true(rtp_arrivals_add(&a, 2, 228000));
    assert_true(rtp_arrivals_add(&a, 1, 229000));
    assert_false(rtp_arrivals_add(&a, ARRIVALS_MAX, 230000));
    bytes_init(&out, RTCP_SIZE_MAX);
    rtp_arrivals_put_report(&a, &out);
    assert_int_equal(out.len, sizeof(expected) - 1);
    assert_memory_equal(out.data, expected, out.len);
    bytes_close(&out);
}

static void stream__recovers_from_each_failed_allocation(void **state)
{
    for (unsigned i = 1; i < 20; i++) {
        start(state);
        countdown = i;
        put_two_pictures();
        countdown = 0;
        pass(1000);
        unsigned before = t.n_pictures;
        put(VIDEO, 1000, BYTES(BASELINE));
        put(VIDEO, 1000, BYTES(PPS));
        put(VIDEO | MARKER, 1000, BYTES(IDR));
        put(VIDEO | MARKER, 1040, BYTES(SLICE));
        assert_int_equal(t.n_pictures, before + 2);
    }
}

static void stun__refuses_any_changed_byte_and_other_credentials(void **state)
{
    uint8_t data[] = "\x00\x01\x00\x28\x21\x12\xa4\x42\x74\x72\x61\x6e\x73\x61\x63"
                     "\x74\x69\x6f\x6e\x21\x00\x06\x00\x08\x6f\x77\x6e\x3a\x70\x65"
                     "\x65\x72\x00\x25\x00\x00\x00\x08\x00\x14\xc8\x7f\xed\xde\x79"
                     "\x58\xe2\x65\x76\x7d\x8f\xa8\x41\x7a\xfa\x21\x38\x1e\x93\xea";
    struct stun_message r;
    (void)state;
    assert_true(stun_parse(data, sizeof(data) - 1, &r) && r.nominates);
    assert_true(stun_is_authentic(&r, "own", "password"));
    assert_false(stun_is_authentic(&r, "ow", "password") || stun_is_authentic(&r, "own", "other"));
    for (size_t i = 0; i < sizeof(data) - 1; i++) {
        data[i] ^= 1;
        assert_false(stun_parse(data, sizeof(data) - 1, &r) &&
                     stun_is_authentic(&r, "own", "password"));
        data[i] ^= 1;
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup(pictures__separate_parameter_sets_and_several_slices_form_one,
                               start),
        cmocka_unit_test_setup(loss__is_requested_until_it_is_repaired_and_sound_waits, start),
        cmocka_unit_test_setup(loss__for_good_drops_pictures_until_a_requested_key_frame, start),
        cmocka_unit_test_setup(loss__of_sound_is_concealed, start),
        cmocka_unit_test_setup(dts__rises_with_b_frames_without_vui_and_after_lost_packets, start),
        cmocka_unit_test_setup(sync__holds_without_sender_reports, start),
        cmocka_unit_test_setup(sync__follows_sender_reports_when_pictures_are_slow, start),
        cmocka_unit_test_setup(arrivals__report_losses_and_disorder, start),
        cmocka_unit_test_setup(stream__recovers_from_each_failed_allocation, start),
        cmocka_unit_test_setup(stun__refuses_any_changed_byte_and_other_credentials, start),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
