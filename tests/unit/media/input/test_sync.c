/* Sources with random faults of their clocks, from each protocol's packets to the timeline. Every
 * frame carries its capture time. SYNC_SEEDS sets the number of sources for each test. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#include <cmocka.h>

#include "media/input/libraries.h"
#include "media/input/pull/rtsp_tracks.h"
#include "media/input/whip/stream.h"
#include "media/intake/intake.h"

#define SPS       "\x67\x42\x00\x1e\xda\x79"
#define PPS       "\x68\xce\x3c\x80"
#define OPUS_HEAD "OpusHead\1\2\0\0\x80\xbb\0\0\0\0\0"
#define TEXT(t)   (const uint8_t *)(t), sizeof(t) - 1
#define PICK(all) ((all)[between(0, sizeof(all) / sizeof((all)[0]) - 1)])
#define TICK_MS   10
#define MARK_SIZE 7 /* "@" and the capture time */
#define UPTIME_MS 1000000

enum protocol { RTMP, SRT, RTSP, WHIP, PROTOCOLS };
enum kind { VIDEO, AUDIO, KINDS };
/* FFmpeg derives its reports from the wall clock, so they miss a fault of the timestamps. */
enum reports { NO_REPORTS, TRUE_REPORTS, NOMINAL_REPORTS };

struct track {
    int interval_ms, lag_ms;
    /* From fault_ms on: */
    int step_ms, gap_ms, delay_ms;
    double speed;

    uint32_t origin;
    uint16_t sequence;
    int next_ms, jitter_ms;
    struct tags tags;
    int n_sent, n_played; /* from check_ms on */
    int64_t shift_ms;     /* of the last frame, from its capture to the timeline */
};

static struct source {
    unsigned seed;
    uint64_t random;
    enum protocol protocol;
    enum reports reports;
    int batch_ms, stall_from_ms, stall_ms;
    int now_ms, fault_ms, check_ms;
    struct track tracks[KINDS];
    struct pull_output output;
    struct rtsp_tracks *rtsp;
    struct whip_stream *whip;
    struct intake *intake;
    int64_t dts, samples, worst_ms;
} s;

static int between(int low, int high)
{
    s.random = s.random * 6364136223846793005U + 1442695040888963407U;
    return low + (int)((s.random >> 33) % (unsigned)(high - low + 1));
}

/* --- The node --- */

static void play(enum kind kind, const uint8_t *data, size_t len, int64_t at_ms)
{
    char digits[MARK_SIZE] = "";
    if (len < MARK_SIZE || data[len - MARK_SIZE] != '@') {
        return;
    }
    memcpy(digits, data + len - MARK_SIZE + 1, MARK_SIZE - 1);
    int64_t captured_ms = strtol(digits, NULL, 10);
    s.tracks[kind].shift_ms = at_ms - captured_ms;
    if (captured_ms >= s.check_ms) {
        s.tracks[kind].n_played++;
        s.worst_ms = MAX(s.worst_ms, llabs(s.tracks[VIDEO].shift_ms - s.tracks[AUDIO].shift_ms));
    }
}

static void on_track(void *data, const struct wire_track *t)
{
    (void)data;
    if (t->type == WIRE_VIDEO) {
        assert_true(t->video.dts > s.dts);
        s.dts = t->video.dts;
        if (!t->fills) {
            play(VIDEO, t->video.data, t->video.len, (s.dts + t->video.composition) / 90);
        }
    } else if (t->type == WIRE_AUDIO) {
        assert_true(s.samples == 0 || t->audio.samples == s.samples + 960);
        s.samples = t->audio.samples;
        play(AUDIO, t->audio.data, t->audio.len, s.samples / 48);
    }
}

static void on_skipped(void *data, const char *what)
{
    (void)data;
    fail_msg("%s", what);
}

static void on_tag(void *data, enum rtmp_media type, uint32_t ms, const uint8_t *body, size_t len)
{
    (void)data;
    int64_t read_ms = UPTIME_MS + roundup(s.now_ms, s.batch_ms);
    intake_set_clock(s.intake, read_ms);
    intake_set_arrival(s.intake, read_ms);
    ms -= s.protocol == RTMP ? 20000 : 0; /* it wraps soon */
    assert_int_equal(intake_media(s.intake, type, ms, body, len, NULL), 0);
}

static void on_sample(void *data, const struct sync_sample *sample)
{
    (void)data;
    intake_add_rtp_sample(s.intake, sample);
}

static void on_feedback(void *data, const uint8_t *rtcp, size_t len)
{
    (void)data;
    (void)rtcp;
    (void)len;
}

/* --- The source --- */

static int64_t stamp_ms(const struct track *t, int ms)
{
    return ms < s.fault_ms ? ms : s.fault_ms + t->step_ms + (int64_t)((ms - s.fault_ms) * t->speed);
}

static uint32_t rtp_timestamp(enum kind kind, int64_t ms)
{
    return s.tracks[kind].origin + (uint32_t)(ms * (kind == VIDEO ? 90 : 48));
}

static void send_packet(enum kind kind, const uint8_t *packet, size_t len)
{
    enum rtsp_kind channel = kind == VIDEO ? RTSP_VIDEO : RTSP_SOUND;
    if (s.protocol == WHIP) {
        whip_stream_put(s.whip, packet, len, (UPTIME_MS + s.now_ms) * INT64_C(1000));
    } else if (packet[1] == 200) {
        rtsp_tracks_report(s.rtsp, channel, packet, len);
    } else {
        rtsp_tracks_packet(s.rtsp, channel, packet, len, UPTIME_MS + s.now_ms);
    }
}

static void send_rtp(enum kind kind, int64_t ms, bool is_last, const uint8_t *payload, size_t len)
{
    uint8_t packet[64] = {0x80, (uint8_t)(is_last * 128U + 96 + kind), [11] = (uint8_t)kind};
    store_be16(packet + 2, ++s.tracks[kind].sequence);
    store_be32(packet + 4, rtp_timestamp(kind, ms));
    memcpy(packet + 12, payload, len);
    send_packet(kind, packet, 12 + len);
}

static void send_report(enum kind kind, int ms)
{
    uint8_t packet[28] = {0x80, 200, 0, 6, [7] = (uint8_t)kind};
    int64_t stamped_ms = s.reports == TRUE_REPORTS ? stamp_ms(&s.tracks[kind], ms) : ms;
    store_be32(packet + 8, 4000000000U + (uint32_t)ms / 1000);
    store_be32(packet + 16, rtp_timestamp(kind, stamped_ms));
    send_packet(kind, packet, sizeof(packet));
}

/* Every video frame is a keyframe, so that none is lost after a gap. */
static void send_frame(enum kind kind, int ms)
{
    static const char sets[] = "\0\0\1" SPS "\0\0\1" PPS "\0\0\1";
    struct track *t = &s.tracks[kind];
    uint8_t data[64];
    size_t at = kind == VIDEO ? sizeof(sets) - 1 : 0;
    size_t len = 3 + MARK_SIZE;
    memcpy(data, sets, at);
    (void)snprintf((char *)data + at, 32, "%s\x88\x84@%06d", kind == VIDEO ? "\x65" : "\xfc", ms);
    t->n_sent += ms >= s.check_ms;
    if (s.protocol < RTSP) {
        int64_t ticks = (stamp_ms(t, ms) - 12000) * 90 & ((INT64_C(1) << 33) - 1);
        tags_put(&t->tags, &(struct tags_frame){.dts = ticks,
                                                .pts = ticks,
                                                .key = true,
                                                .data = data,
                                                .len = at + len,
                                                .config = (const uint8_t *)OPUS_HEAD,
                                                .config_len = sizeof(OPUS_HEAD) - 1});
        return;
    }
    if (kind == VIDEO) {
        send_rtp(kind, stamp_ms(t, ms), false, TEXT(SPS));
        send_rtp(kind, stamp_ms(t, ms), false, TEXT(PPS));
    }
    send_rtp(kind, stamp_ms(t, ms), true, data + at, len);
    if (s.reports != NO_REPORTS && ms % (s.protocol == WHIP ? 1000 : 5000) == 0) {
        send_report(kind, ms);
    }
}

/* MPEG-TS has several audio frames in a packet. */
static int due_ms(enum kind kind)
{
    const struct track *t = &s.tracks[kind];
    int ms = s.protocol == SRT && kind == AUDIO ? roundup(t->next_ms, 160) : t->next_ms;
    return ms + t->lag_ms + t->jitter_ms + (ms >= s.fault_ms ? t->delay_ms : 0);
}

static void send_due_frames(void)
{
    while (MIN(due_ms(VIDEO), due_ms(AUDIO)) <= s.now_ms) {
        enum kind kind = due_ms(VIDEO) <= due_ms(AUDIO) ? VIDEO : AUDIO;
        struct track *t = &s.tracks[kind];
        if (t->next_ms < s.fault_ms || t->next_ms >= s.fault_ms + t->gap_ms) {
            send_frame(kind, t->next_ms);
        }
        t->next_ms += t->interval_ms;
        t->jitter_ms = between(0, 20);
    }
}

static bool declares_sync(void)
{
    return s.protocol < RTSP || s.reports != NO_REPORTS;
}

static void choose_source(unsigned seed)
{
    static const int intervals_ms[] = {20, 40, 100};
    s = (struct source){.seed = seed, .random = seed, .protocol = seed % PROTOCOLS};
    s.reports = seed / PROTOCOLS % 3;
    s.batch_ms = between(0, 1) == 0 ? 1 : 100;
    s.fault_ms = between(8000, 12000);
    s.stall_from_ms = between(1000, 30000);
    s.stall_ms = between(0, 1500);
    for (struct track *t = s.tracks; t < s.tracks + KINDS; t++) {
        *t = (struct track){.interval_ms = 20, .speed = 1};
        t->origin = (uint32_t)between(0, 65535) << 16;
        t->lag_ms = declares_sync() ? between(0, 300) : 0;
    }
    s.tracks[VIDEO].interval_ms = PICK(intervals_ms);
}

static void run(void)
{
    static const struct sdp_offer offer = {
        .tracks = {{96, .repair_type = SDP_NO_TYPE}, {97, .repair_type = SDP_NO_TYPE}}};
    static const struct rtsp_format formats[RTSP_KINDS] = {
        {.codec = RTSP_H264, .name = "H264", .payload_type = 96, .hz = 90000},
        {.codec = RTSP_OTHER_AUDIO,
         .name = "OPUS",
         .payload_type = 97,
         .hz = 48000,
         .channels = 2}};
    const struct intake_events events = {NULL, on_skipped, on_track};
    assert_int_equal(intake_new(1000, &events, &s.intake), 0);
    s.output.stream = (struct tags_stream){.cb = on_tag, .sample = on_sample};
    tags_init(&s.tracks[VIDEO].tags, TAGS_H264, &s.output.stream);
    tags_init(&s.tracks[AUDIO].tags, TAGS_OPUS, &s.output.stream);
    s.rtsp = rtsp_tracks_new(formats, &s.output);
    s.whip =
        whip_stream_new(&offer, &(struct whip_stream_events){NULL, on_tag, on_feedback, on_sample});
    for (; s.now_ms < s.check_ms + 25000; s.now_ms += TICK_MS) {
        if (s.now_ms < s.stall_from_ms || s.now_ms >= s.stall_from_ms + s.stall_ms) {
            send_due_frames();
        }
    }
    whip_stream_free(s.whip);
    rtsp_tracks_free(s.rtsp);
    tags_close(&s.tracks[VIDEO].tags);
    tags_close(&s.tracks[AUDIO].tags);
    intake_free(s.intake);
}

/* --- Properties --- */

static bool holds(int tolerance_ms)
{
    const struct track *video = &s.tracks[VIDEO];
    const struct track *audio = &s.tracks[AUDIO];
    if (s.worst_ms <= tolerance_ms && video->n_played >= video->n_sent - 1 &&
        audio->n_played >= audio->n_sent * 97 / 100) {
        return true;
    }
    print_error("seed %u, protocol %u, reports %u: %d ms apart", s.seed, s.protocol, s.reports,
                (int)s.worst_ms);
    for (const struct track *t = s.tracks; t < s.tracks + KINDS; t++) {
        print_error("; lag %d, step %d, gap %d, speed %g, %d of %d frames", t->lag_ms, t->step_ms,
                    t->gap_ms, t->speed, t->n_played, t->n_sent);
    }
    print_error("\n");
    return false;
}

/* From `within_ms` after the fault on, the tracks are in sync, and their frames are played. */
static void check(void (*add_fault)(struct track *t), int within_ms, int tolerance_ms)
{
    const char *seeds = getenv("SYNC_SEEDS");
    unsigned n = seeds != NULL ? (unsigned)strtoul(seeds, NULL, 10) : 120;
    unsigned n_failed = 0;
    for (unsigned seed = 0; seed < n; seed++) {
        choose_source(seed);
        add_fault(&s.tracks[between(VIDEO, AUDIO)]);
        s.check_ms = s.fault_ms + s.tracks[VIDEO].gap_ms + s.tracks[AUDIO].gap_ms + within_ms;
        run();
        n_failed += !holds(tolerance_ms);
    }
    assert_int_equal(n_failed, 0);
}

static void add_step(struct track *t)
{
    static const int steps_ms[] = {400, 700, 1000, 1500, 3000, 5000, 9000, 20000, 3600000};
    t->step_ms = PICK(steps_ms);
    t->step_ms *= between(0, 1) * 2 - 1;
}

static void add_clear_step(struct track *t)
{
    add_step(t);
    t->step_ms *= 2;
    s.stall_ms = 0;
}

static void add_shared_step(struct track *t)
{
    add_step(t);
    s.tracks[VIDEO].step_ms = s.tracks[AUDIO].step_ms = t->step_ms;
}

static void add_two_steps_and_a_gap(struct track *t)
{
    add_step(&s.tracks[VIDEO]);
    add_step(&s.tracks[AUDIO]);
    t->gap_ms = between(0, 1) * 2000;
}

static void add_wrong_speed(struct track *t)
{
    static const double speeds[] = {0.5, 0.83, 0.92, 0.97, 0.99, 1.01, 1.03, 1.09, 1.2, 2};
    t->speed = PICK(speeds);
    if (between(0, 2) == 0) { /* the usual lag can then not be learned */
        s.fault_ms = s.tracks[VIDEO].lag_ms = s.tracks[AUDIO].lag_ms = 0;
    }
}

static void add_gap(struct track *t)
{
    t->gap_ms = between(0, 12000);
}

static void add_delay(struct track *t)
{
    if (declares_sync()) {
        t->delay_ms = between(0, s.protocol < RTSP ? 3000 : 600);
    }
}

static void step__is_removed_at_once(void **state)
{
    (void)state;
    check(add_clear_step, 0, 50);
}

static void step__that_is_small_or_in_a_stall_is_removed_soon(void **state)
{
    (void)state;
    check(add_step, 13000, 100);
    check(add_two_steps_and_a_gap, 13000, 100);
}

static void step__of_both_tracks_keeps_their_sync(void **state)
{
    (void)state;
    check(add_shared_step, 3000, 50);
}

static void wrong_speed__is_corrected(void **state)
{
    (void)state;
    check(add_wrong_speed, 40000, 200); /* arrival times can be 100 ms off, twice */
}

static void gaps_and_delays__are_no_faults_of_the_clock(void **state)
{
    (void)state;
    check(add_gap, 3000, 50);
    check(add_delay, 7000, 50);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(step__is_removed_at_once),
        cmocka_unit_test(step__that_is_small_or_in_a_stall_is_removed_soon),
        cmocka_unit_test(step__of_both_tracks_keeps_their_sync),
        cmocka_unit_test(wrong_speed__is_corrected),
        cmocka_unit_test(gaps_and_delays__are_no_faults_of_the_clock),
    };
    assert_int_equal(input_libraries_load(NULL), 0);
    return cmocka_run_group_tests(tests, NULL, NULL);
}
