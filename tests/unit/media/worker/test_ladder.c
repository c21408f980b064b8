/* Rungs on a machine that keeps up with as many of them as the test says. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include <cmocka.h>

#include <sys/mman.h>
#include <unistd.h>

#include "../media_golden.h"
#include "media/worker/ladder.h"
#include "media/worker/overload.h"

#define RENDITIONS 3
#define PARTS_MAX  128
#define ROUND_S    5

static const unsigned *capacity; /* for each round */

void __wrap_overload_frame(struct overload *o, const struct overload_frame *f);
void __wrap_overload_frame(struct overload *o, const struct overload_frame *f)
{
    /* Changes fall between key frames. */
    unsigned wanted = capacity[(f->media_us - 1300000) / (ROUND_S * 1000000)];
    o->active = wanted < o->active || f->key ? wanted : o->active;
}

static struct run {
    struct outlet outlet;
    struct sink sinks[RENDITIONS];
    struct packager *packager;
    struct ladder *ladder;
    bool configured, announced;
    int64_t shift;
    struct made {
        struct wire_part part;
        uint32_t pictures, declared_rate;
    } made[RENDITIONS][PARTS_MAX];
    unsigned n[RENDITIONS], thumbnails;
} r;

static int source_part(void *data, const struct packager_part *part)
{
    ladder_part(r.ladder, &(struct follower_part){.part = *part, .announces = !r.announced});
    r.announced = true;
    return sink_part(data, part);
}

static void on_input(void *data, uint8_t type, const struct bytes *frame)
{
    struct wire_frame f;
    struct wire_video v;
    struct codec_video config;
    (void)data;
    assert_int_equal(wire_next(frame->data, frame->len, &f, NULL), 1);
    if (type == WIRE_VIDEO_CONFIG && !r.configured) {
        r.configured = codec_video_parse(f.payload, f.len, &config, NULL) == 0;
        assert_int_equal(packager_video_config(r.packager, f.payload, f.len, NULL), 0);
        ladder_config(r.ladder, &config);
    } else if (type == WIRE_VIDEO) {
        assert_int_equal(wire_get_video(&f, &v), 0);
        v.dts += r.shift;
        assert_int_equal(packager_video(r.packager, &v, NULL), 0);
        ladder_video(r.ladder, &v, packager_msn(r.packager));
    }
}

static void read_output(void)
{
    static uint8_t all[4u << 20];
    size_t len = (size_t)pread(r.outlet.fd, all, sizeof(all), 0);
    uint32_t rates[RENDITIONS] = {0};
    struct wire_frame f;
    struct wire_part p;
    struct wire_rendition d;
    struct wire_thumbnail t;
    for (size_t at = 0; wire_next(all + at, len - at, &f, NULL) == 1; at += f.size) {
        if (f.type == WIRE_RENDITION && wire_get_rendition(&f, &d) == 0) {
            rates[d.rendition] = d.frame_rate_milli;
        } else if (f.type == WIRE_PART && wire_get_part(&f, &p) == 0) {
            const uint8_t *run = memmem(p.data, p.len, "trun", 4);
            assert_non_null(run);
            r.made[p.rendition][r.n[p.rendition]++] =
                (struct made){p, load_be32(run + 8), rates[p.rendition]};
        } else if (f.type == WIRE_THUMBNAIL && wire_get_thumbnail(&f, &t) == 0) {
            r.thumbnails += t.width == 160 && t.height == 120 && t.len > 0;
        }
    }
}

/* Every part of the source has a counterpart in each rung. */
static void run(const unsigned *rounds, unsigned n)
{
    memset(&r, 0, sizeof(r));
    capacity = rounds;
    outlet_init(&r.outlet, memfd_create("output", 0));
    /* The larger one needs a second thread. */
    r.outlet.start = (struct wire_start){.planned = true, .names = {"", "full", "60p"}};
    for (uint8_t i = 0; i < RENDITIONS; i++) {
        sink_init(&r.sinks[i], &r.outlet, i);
    }
    const struct packager_events events = {&r.sinks[0], sink_config, source_part};
    assert_int_equal(
        packager_new(&(struct packager_options){44820, 2 * CMAF_VIDEO_HZ, 0}, &events, &r.packager),
        0);
    assert_int_equal(ladder_new(&r.outlet, r.sinks, &r.ladder), 0);
    for (unsigned i = 0; i < n; i++, r.shift += ROUND_S * CMAF_VIDEO_HZ) {
        golden_frames("rtmp_ffmpeg.bin", on_input, NULL);
    }
    assert_int_equal(packager_finish(r.packager, NULL), 0);
    ladder_finish(r.ladder);
    ladder_free(r.ladder);
    packager_free(r.packager);
    read_output();
    for (unsigned id = 0; id < RENDITIONS; id++) {
        assert_int_equal(r.n[id], r.n[0]);
        for (unsigned i = 0; i < r.n[0]; i++) {
            const struct wire_part *a = &r.made[0][i].part, *b = &r.made[id][i].part;
            assert_true(a->msn == b->msn && a->part == b->part && a->start == b->start);
            assert_true(b->part > 0 || b->independent);
        }
        sink_close(&r.sinks[id]);
    }
    close(r.outlet.fd);
    outlet_close(&r.outlet);
}

/* At the start of that segment: it has all pictures, or is thin; and it was declared so. */
static void assert_moves(unsigned id, uint64_t msn, bool moves)
{
    unsigned i = 0;
    while (r.made[0][i].part.msn < msn) {
        i++;
    }
    assert_int_equal(r.made[id][i].pictures, moves ? r.made[0][i].pictures : 1);
    assert_int_equal(r.made[id][i].declared_rate > 5000, moves);
}

static void rungs__become_thin_from_the_top_and_return(void **state)
{
    static const unsigned rounds[] = {2, 1, 0, 1, 2};
    (void)state;
    run(rounds, 5);
    for (unsigned i = 0; i < 5; i++) {
        assert_moves(1, (i * ROUND_S + 3) / 2, rounds[i] == 2);
        assert_moves(2, (i * ROUND_S + 3) / 2, rounds[i] >= 1);
    }
    assert_int_equal(r.thumbnails, 3);
}

static void rungs__begin_thin_on_a_machine_that_is_busy_from_the_start(void **state)
{
    (void)state;
    run((const unsigned[]){0, 2, 2}, 3);
    assert_moves(1, 1, false);
    assert_moves(1, 6, true);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(rungs__become_thin_from_the_top_and_return),
        cmocka_unit_test(rungs__begin_thin_on_a_machine_that_is_busy_from_the_start),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
