/* Video that starts after its audio, through the intake, the packager and the source's sink. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include <string.h>
#include <sys/mman.h>
#include <unistd.h>

#include "media/intake/intake.h"
#include "media/intake/plan.h"
#include "media/intake/still.h"
#include "media/worker/sink.h"

#define TICKS_PER_MS (CMAF_VIDEO_HZ / 1000)
#define FRAME_MS     20
#define VIDEO_MS     20000

struct source {
    uint32_t late_ms, gop_ms, segment_ms;
};

struct run {
    struct packager *packager;
    struct outlet outlet;
    struct sink sink;
    struct plan_input plan;
    struct wire_rendition first;    /* description */
    uint32_t undeclared_keyless_ms; /* before that: it decides whether the source is replaced */
    unsigned n_lost_audio, n_fills, n_dependent;
};

static int on_config(void *data, const struct codec_video *video, const struct codec_audio *audio,
                     uint64_t first_msn, bool again)
{
    struct run *r = data;
    assert_false(again);
    return sink_config(&r->sink, video, audio, first_msn, again);
}

static int on_part(void *data, const struct packager_part *part)
{
    struct run *r = data;
    r->n_lost_audio -= part->audio.n_samples;
    return sink_part(&r->sink, part);
}

static void on_track(void *data, const struct wire_track *t)
{
    struct run *r = data;
    plan_see(&r->plan, t);
    if (!r->sink.known) {
        r->undeclared_keyless_ms = r->plan.keyless_ms;
    }
    r->n_fills += t->fills;
    if (t->type == WIRE_VIDEO) {
        assert_int_equal(packager_video(r->packager, &t->video, NULL), 0);
    } else if (t->type == WIRE_AUDIO) {
        assert_int_equal(packager_audio(r->packager, &t->audio, NULL), 0);
    } else if (t->type == WIRE_VIDEO_CONFIG) {
        assert_int_equal(packager_video_config(r->packager, t->config, t->config_len, NULL), 0);
    } else {
        assert_int_equal(packager_audio_config(r->packager, t->config, t->config_len, NULL), 0);
    }
}

static void on_skipped(void *data, const char *what)
{
    (void)data;
    fail_msg("skipped: %s", what);
}

static void put(struct intake *in, enum rtmp_media type, uint32_t ms, const void *body, size_t len)
{
    assert_int_equal(intake_media(in, type, ms, body, len, NULL), 0);
}

static void publish(struct run *r, struct source s)
{
    struct intake *in = NULL;
    uint8_t config[5 + CODEC_VIDEO_CONFIG_MAX] = {0x17};
    memcpy(config + 5, still_config, still_config_len);
    assert_int_equal(intake_new(1000, &(struct intake_events){r, on_skipped, on_track}, &in), 0);
    put(in, RTMP_VIDEO, 0, config, 5 + still_config_len);
    put(in, RTMP_AUDIO, 0, "\xaf\0\x11\x90", 4);
    for (uint32_t ms = 0, samples = 0; ms < s.late_ms + VIDEO_MS; ms += FRAME_MS) {
        for (; samples / 48 <= ms; samples += 1024) {
            r->n_lost_audio++;
            put(in, RTMP_AUDIO, samples / 48, "\xaf\1\x21\2\3", 5);
        }
        if (ms >= s.late_ms) {
            bool is_key = (ms - s.late_ms) % s.gop_ms == 0;
            put(in, RTMP_VIDEO, ms,
                is_key ? "\x17\1\0\0\0\0\0\0\2\x65\x88" : "\x27\1\0\0\0\0\0\0\2\x41\x9a", 11);
        }
    }
    intake_free(in);
}

/* One description must precede all segments, and none of them may exceed its target. */
static void read_output(struct run *r)
{
    static uint8_t all[1U << 20];
    size_t len = (size_t)pread(r->outlet.fd, all, sizeof(all), 0);
    struct wire_frame f;
    struct wire_part part;
    assert_int_equal(wire_next(all, len, &f, NULL), 1);
    assert_int_equal(f.type, WIRE_RENDITION);
    assert_int_equal(wire_get_rendition(&f, &r->first), 0);
    uint64_t msn = r->first.first_msn;
    uint32_t ticks = 0;
    for (size_t at = 0; wire_next(all + at, len - at, &f, NULL) == 1; at += f.size) {
        if (f.type != WIRE_PART) {
            continue;
        }
        assert_int_equal(wire_get_part(&f, &part), 0);
        assert_int_equal(part.msn, msn);
        ticks = part.duration + (part.part == 0 ? 0 : ticks);
        assert_true(ticks / TICKS_PER_MS < r->first.target_duration_ms + 500);
        r->n_dependent += part.part == 0 && !part.independent;
        msn += part.last;
    }
    assert_int_equal(msn, packager_msn(r->packager));
}

static void run(struct run *r, struct source s)
{
    const struct packager_options options = {
        .part_ticks = 44820, .segment_ticks = s.segment_ms * TICKS_PER_MS, .has_even_parts = true};
    const struct packager_events events = {r, on_config, on_part};
    *r = (struct run){0};
    outlet_init(&r->outlet, memfd_create("output", 0));
    sink_init(&r->sink, &r->outlet, 0);
    assert_int_equal(packager_new(&options, &events, &r->packager), 0);
    publish(r, s);
    assert_int_equal(packager_finish(r->packager, NULL), 0);
    read_output(r);
    packager_free(r->packager);
    sink_close(&r->sink);
    close(r->outlet.fd);
    outlet_close(&r->outlet);
}

static void compare_with_ordinary_start(uint32_t gop_ms, uint32_t segment_ms)
{
    static const uint32_t delays_ms[] = {520, 1000, 1500, 1900, 2000, 2700, 5000, 7900};
    struct run ordinary;
    struct run late;
    run(&ordinary, (struct source){0, gop_ms, segment_ms});
    for (size_t i = 0; i < sizeof(delays_ms) / sizeof(delays_ms[0]); i++) {
        run(&late, (struct source){delays_ms[i], gop_ms, segment_ms});
        assert_int_equal(late.first.target_duration_ms, ordinary.first.target_duration_ms);
        assert_int_equal(late.first.frame_rate_milli, ordinary.first.frame_rate_milli);
        assert_int_equal(late.undeclared_keyless_ms, ordinary.undeclared_keyless_ms);
        assert_int_equal(late.n_dependent, 0);
        assert_int_equal(late.n_lost_audio, 0);
    }
}

static void late_video__keeps_the_target_of_short_gops(void **state)
{
    (void)state;
    compare_with_ordinary_start(2000, 2000);
    compare_with_ordinary_start(1000, 1000);
    compare_with_ordinary_start(700, 2000);
    compare_with_ordinary_start(2000, 6000);
}

static void late_video__keeps_the_target_of_long_gops(void **state)
{
    (void)state;
    compare_with_ordinary_start(4000, 2000);
    compare_with_ordinary_start(8300, 2000);
}

static void ordinary_start__begins_with_its_keyframe(void **state)
{
    (void)state;
    for (uint32_t late_ms = 0; late_ms <= 500; late_ms += 100) {
        struct run r;
        run(&r, (struct source){late_ms, 2000, 2000});
        assert_int_equal(r.n_fills, 0);
        assert_int_equal(r.first.target_duration_ms, 2000);
        assert_int_equal(r.n_lost_audio, (late_ms * 48 / 1024) + 1);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(late_video__keeps_the_target_of_short_gops),
        cmocka_unit_test(late_video__keeps_the_target_of_long_gops),
        cmocka_unit_test(ordinary_start__begins_with_its_keyframe),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
