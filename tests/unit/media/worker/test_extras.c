/* Sound alone that fails. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include <sys/mman.h>
#include <unistd.h>

#include "media/intake/still.h"
#include "media/package/rendition.h"
#include "media/worker/extras.h"
#include "media/worker/sound.h"

#define SOUND (1U << 1)

static struct outlet outlet;
static struct sink sinks[2];
static struct extras *extras;

__typeof__(sound_config) __wrap_sound_config;
int __wrap_sound_config(struct sound *s, const struct codec_audio *input, struct error *err)
{
    (void)s;
    (void)input;
    return error_set(err, WEIR_ENOMEM, "the encoder does not open");
}

static int setup(void **state)
{
    (void)state;
    outlet_init(&outlet, memfd_create("output", 0));
    outlet.start = (struct wire_start){
        .planned = true, .names = {"", "audio"}, .on_demand = SOUND, .paused = SOUND};
    sink_init(&sinks[1], &outlet, 1);
    return extras_new(&outlet, sinks, &extras);
}

static int teardown(void **state)
{
    (void)state;
    extras_free(extras);
    sink_close(&sinks[1]);
    close(outlet.fd);
    outlet_close(&outlet);
    return 0;
}

/* Its code; 0: none was sent. */
static uint32_t last_warning(void)
{
    static uint8_t all[1U << 16];
    size_t len = (size_t)pread(outlet.fd, all, sizeof(all), 0);
    struct wire_frame f;
    struct wire_text text = {0};
    for (size_t at = 0; wire_next(all + at, len - at, &f, NULL) == 1; at += f.size) {
        assert_true(f.type != WIRE_WARNING || wire_get_text(&f, &text) == 0);
    }
    return text.code;
}

static const struct follower_part silent_part = {
    .part = {.duration = CMAF_VIDEO_HZ, .target_ms = 2000}, .announces = true};

static void paused_sound__reports_that_it_cannot_resume(void **state)
{
    static const uint8_t aac[] = {0x11, 0x90};
    struct follower_part part = silent_part;
    (void)state;
    assert_int_equal(codec_audio_parse(aac, sizeof(aac), &part.audio, NULL), 0);
    extras_part(extras, &part);
    assert_int_equal(sinks[1].state, SINK_PAUSED);
    assert_int_equal(last_warning(), 0);
    extras_demand(extras, &(struct demand_bits){.needed = SOUND});
    assert_int_equal(last_warning(), WIRE_WARN_SOUND_ON_DEMAND);
}

static void missing_sound__needs_no_other_worker(void **state)
{
    (void)state;
    extras_part(extras, &silent_part);
    assert_int_equal(last_warning(), WIRE_WARN_TRACK);
}

static void paused_sink__keeps_its_target_when_it_resumes_in_the_first_segment(void **state)
{
    static const uint8_t aac[] = {0x11, 0x90};
    const struct packager_part first = {.duration = CMAF_VIDEO_HZ};
    struct sink *sink = &sinks[1];
    struct codec_audio audio;
    (void)state;
    assert_int_equal(codec_audio_parse(aac, sizeof(aac), &audio, NULL), 0);
    assert_int_equal(sink_config(sink, NULL, &audio, 0, false), 0);
    assert_int_equal(sink_pause(sink, 128000, 0, 2000), 0);
    sink_resume(sink);
    assert_int_equal(sink_config(sink, NULL, &audio, 0, false), 0);
    assert_int_equal(sink_part(sink, &first), 0);
    assert_false(sink->rendition.paused);
    assert_int_equal(sink->rendition.target_duration_ms, 2000);
}

static void encoded_sink__declares_its_cap_once_whatever_the_bitrate(void **state)
{
    static const uint8_t frame[250000];
    struct sink *sink = &sinks[1];
    struct codec_video video;
    (void)state;
    sink->state = SINK_RUNNING;
    sink->cap_fps = 30;
    assert_int_equal(codec_video_parse(still_config, still_config_len, &video, NULL), 0);
    assert_int_equal(sink_config(sink, &video, NULL, 0, false), 0);
    for (uint32_t size = 2000; size <= sizeof(frame); size *= 5) {
        const struct cmaf_sample sample = {.size = size, .duration = 2 * CMAF_VIDEO_HZ};
        const struct packager_part segment = {
            .last = true,
            .duration = sample.duration,
            .target_ms = 2000,
            .video = {.samples = &sample, .n_samples = 1, .data = frame, .len = size}};
        assert_int_equal(sink_part(sink, &segment), 0);
        assert_int_equal(sink->rendition.bandwidth, rendition_bps(360, 30) * 14 / 10);
        assert_true(sink->described);
    }
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, setup, teardown)

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(paused_sound__reports_that_it_cannot_resume),
        TEST(encoded_sink__declares_its_cap_once_whatever_the_bitrate),
        TEST(missing_sound__needs_no_other_worker),
        TEST(paused_sink__keeps_its_target_when_it_resumes_in_the_first_segment),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
