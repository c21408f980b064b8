/* The low rendition on an overloaded machine: its thread's clock runs ahead of the source's. */
#include <setjmp.h>
#include <stdarg.h>
#include <stdatomic.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>
#include <unistd.h>

#include <cmocka.h>

#include "media/low_rendition.h"
#include "media/packager.h"
#include "media/transcoder.h"
#include "media_golden.h"

#define SECOND_US 1000000ll
#define PARTS_MAX 512

static _Thread_local bool is_source;
static atomic_llong now_us, lag_us;
static atomic_uint looks; /* clock readings of the low rendition's thread: at least one a frame */

int64_t __wrap_av_gettime_relative(void);
int64_t __wrap_av_gettime_relative(void)
{
    if (is_source) {
        return now_us;
    }
    int64_t now = now_us + lag_us;
    atomic_fetch_add(&looks, 1);
    return now;
}

struct made {
    uint64_t msn;
    uint32_t part, n_video;
    bool independent;
};

struct run {
    struct packager *packager;
    struct low_rendition *low_rendition;
    struct made source[PARTS_MAX],
        made[PARTS_MAX]; /* the source's parts; the low rendition's parts */
    unsigned n_source, n_made, n_thin, n_full, n_dropped;
    uint64_t first_msn;
    struct codec_video avc;
    int64_t shift; /* of the recording */
};

static int source_config(void *data, const struct codec_video *video,
                         const struct codec_audio *audio, uint64_t first_msn, bool again)
{
    struct run *r = data;
    (void)video;
    low_rendition_announce(r->low_rendition, audio, first_msn, again);
    return 0;
}

static int source_part(void *data, const struct packager_part *part)
{
    struct run *r = data;
    assert_true(r->n_source < PARTS_MAX);
    r->source[r->n_source++] =
        (struct made){part->msn, part->part, part->video.n_samples, part->independent};
    low_rendition_part(r->low_rendition, part);
    return 0;
}

static int low_rendition_config_made(void *data, const struct codec_video *video,
                                     const struct codec_audio *audio, uint64_t first_msn,
                                     bool again)
{
    struct run *r = data;
    (void)video;
    (void)audio;
    (void)again;
    r->first_msn = first_msn;
    return 0;
}

static int low_rendition_part_made(void *data, const struct packager_part *part)
{
    struct run *r = data;
    r->made[r->n_made++] =
        (struct made){part->msn, part->part, part->video.n_samples, part->independent};
    return 0;
}

static void on_thumbnail(void *data, uint64_t msn, uint32_t width, uint32_t height,
                         const uint8_t *jpeg, size_t len)
{
    (void)data;
    (void)msn;
    (void)width;
    (void)height;
    (void)jpeg;
    (void)len;
}

static void on_thin(void *data, bool thin, const char *why)
{
    struct run *r = data;
    (void)why;
    r->n_thin += thin;
    r->n_full += !thin;
}

static void on_dropped(void *data, const char *why)
{
    struct run *r = data;
    (void)why;
    r->n_dropped++;
}

static void on_input(void *data, uint8_t type, const struct bytes *frame)
{
    struct run *r = data;
    struct wire_frame f;
    struct wire_video v;
    assert_int_equal(wire_next(frame->data, frame->len, &f, NULL), 1);
    if (type == WIRE_VIDEO_CONFIG && r->avc.config_len == 0) {
        assert_int_equal(codec_video_parse(f.payload, f.len, &r->avc, NULL), 0);
        assert_int_equal(packager_video_config(r->packager, f.payload, f.len, NULL), 0);
        low_rendition_config(r->low_rendition, &r->avc);
    } else if (type == WIRE_VIDEO) {
        assert_int_equal(wire_get_video(&f, &v), 0);
        v.dts += r->shift;
        now_us = v.dts * 100 / 9;
        unsigned before = looks;
        assert_int_equal(packager_video(r->packager, &v, NULL), 0);
        low_rendition_video(r->low_rendition, &v, packager_msn(r->packager));
        while (looks == before) {
            usleep(100);
        }
    }
}

/* 5 s of pictures for each entry, during which the low rendition lags by that many seconds. */
static void run_lags(struct run *r, const int64_t *lags, unsigned n)
{
    memset(r, 0, sizeof(*r));
    is_source = true;
    struct packager_events source = {r, source_config, source_part};
    struct packager_options options = {44820, 2 * CMAF_VIDEO_HZ, 0};
    struct low_rendition_events events = {
        r, low_rendition_config_made, low_rendition_part_made, on_thumbnail, on_thin, on_dropped};
    struct low_rendition_options low_rendition = {.lines = 60, .bps = 100000};
    assert_int_equal(packager_new(&options, &source, &r->packager), 0);
    assert_int_equal(low_rendition_new(&low_rendition, &events, &r->low_rendition), 0);
    for (unsigned i = 0; i < n; i++) {
        lag_us = lags[i] * SECOND_US;
        r->shift = (int64_t)i * 5 * CMAF_VIDEO_HZ;
        golden_frames("rtmp_ffmpeg.bin", on_input, r);
    }
    assert_int_equal(packager_finish(r->packager, NULL), 0);
    low_rendition_finish(r->low_rendition);
    low_rendition_free(r->low_rendition);
    packager_free(r->packager);
    assert_int_equal(r->n_dropped, 0);
}

/* Every part of the source has a counterpart, from segment `msn` on. */
static void check_complete(const struct run *r, uint64_t msn)
{
    unsigned skipped = 0;
    while (r->source[skipped].msn < msn) {
        skipped++;
    }
    assert_int_equal(r->n_made, r->n_source - skipped);
    for (unsigned i = 0; i < r->n_made; i++) {
        const struct made *a = &r->source[skipped + i], *b = &r->made[i];
        assert_true(a->msn == b->msn && a->part == b->part);
        assert_true(b->n_video > 0 && (b->part > 0 || b->independent));
    }
}

static void
a_low_rendition_that_falls_behind__goes_on_with_few_pictures_until_it_keeps_up(void **state)
{
    struct run r;
    (void)state;
    run_lags(&r, (const int64_t[]){0, 4, 0, 0, 0, 0}, 6);
    check_complete(&r, 0);
    assert_int_equal(r.n_thin, 1);
    assert_int_equal(r.n_full, 1);
    assert_true(r.made[12].n_video < r.source[12].n_video / 2);
    assert_int_equal(r.made[r.n_made - 2].n_video, r.source[r.n_source - 2].n_video);
}

static void low_rendition__starts_later_when_it_lags_from_the_start(void **state)
{
    struct run r;
    (void)state;
    run_lags(&r, (const int64_t[]){4, 0, 0, 0, 0}, 5);
    assert_int_equal(r.n_thin, 1);
    assert_int_equal(r.n_full, 1);
    assert_true(r.first_msn > 2);
    check_complete(&r, r.first_msn);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(
            a_low_rendition_that_falls_behind__goes_on_with_few_pictures_until_it_keeps_up),
        cmocka_unit_test(low_rendition__starts_later_when_it_lags_from_the_start),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
