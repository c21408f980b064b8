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
#define FULL       (1u << 1)
#define SMALL      (1u << 2)
#define BOTH       (FULL | SMALL)

static const unsigned *capacity; /* for each round */
/* On demand: the bits that are needed in each round. NULL: rungs never pause. */
static const uint32_t *needed;
static const uint32_t *refused; /* the same, by the node's budget; NULL: it has none */
static bool is_busy, can_catch_up = true;

void __wrap_overload_frame(struct overload *o, const struct overload_frame *f);
void __wrap_overload_frame(struct overload *o, const struct overload_frame *f)
{
    if (!can_catch_up) {
        o->active = o->has_budget ? o->active : 0;
        return;
    }
    /* Changes fall between key frames. */
    unsigned wanted = capacity[(f->media_us - 1300000) / (ROUND_S * 1000000)];
    wanted = MIN(wanted, o->all);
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
    unsigned n[RENDITIONS], pauses[RENDITIONS], thumbnails;
    unsigned loads[1 << RENDITIONS]; /* whole samples, by the rungs that they cover */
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
    struct wire_load load;
    memset(r.loads, 0, sizeof(r.loads));
    memset(r.n, 0, sizeof(r.n));
    memset(r.pauses, 0, sizeof(r.pauses));
    r.thumbnails = 0;
    for (size_t at = 0; wire_next(all + at, len - at, &f, NULL) == 1; at += f.size) {
        if (f.type == WIRE_RENDITION && wire_get_rendition(&f, &d) == 0) {
            rates[d.rendition] = d.frame_rate_milli;
            r.pauses[d.rendition] += d.paused;
        } else if (f.type == WIRE_PART && wire_get_part(&f, &p) == 0) {
            const uint8_t *run = memmem(p.data, p.len, "trun", 4);
            assert_non_null(run);
            r.made[p.rendition][r.n[p.rendition]++] =
                (struct made){p, load_be32(run + 8), rates[p.rendition]};
        } else if (f.type == WIRE_THUMBNAIL && wire_get_thumbnail(&f, &t) == 0) {
            r.thumbnails += t.width == 160 && t.height == 120 && t.len > 0;
        } else if (f.type == WIRE_LOAD && wire_get_load(&f, &load) == 0) {
            r.loads[load.moving] += load.ticks >= 2 * CMAF_VIDEO_HZ && load.cpu_us > 0;
        }
    }
}

static void await_needed(uint32_t bits)
{
    read_output();
    const int64_t start = r.made[0][r.n[0] - 5].part.start; /* thin rungs lag */
    for (unsigned id = 1; id < RENDITIONS; id++) {
        while ((bits >> id & 1) != 0 &&
               (r.n[id] == 0 || r.made[id][r.n[id] - 1].part.start < start)) {
            usleep(1000);
            read_output();
        }
    }
}

static void run_round(unsigned i)
{
    if (needed != NULL) {
        ladder_demand(r.ladder, &(struct demand_bits){.needed = needed[i],
                                                      .has_budget = refused != NULL,
                                                      .refused = refused != NULL ? refused[i] : 0,
                                                      .is_busy = is_busy});
    }
    if (needed != NULL && i == 3) {
        ladder_request_thumbnail(r.ladder);
    }
    golden_frames("rtmp_ffmpeg.bin", on_input, NULL);
    if (needed != NULL) {
        await_needed(needed[i]);
    }
}

/* The source's part with the same start. */
static const struct made *source_of(const struct made *m)
{
    const struct made *s = r.made[0];
    while (s->part.start < m->part.start) {
        s++;
    }
    return s;
}

/* Every part of the source has a counterpart in each rung that is not paused. */
static void run(const unsigned *rounds, unsigned n)
{
    memset(&r, 0, sizeof(r));
    capacity = rounds;
    outlet_init(&r.outlet, memfd_create("output", 0));
    /* The larger one needs a second thread. */
    r.outlet.start = (struct wire_start){.planned = true, .names = {"", "full", "60p"}};
    if (needed != NULL) {
        r.outlet.start.on_demand = FULL | SMALL | 1u << WIRE_THUMBNAILS;
        r.outlet.start.paused = (FULL | SMALL) & ~needed[0];
    }
    for (uint8_t i = 0; i < RENDITIONS; i++) {
        sink_init(&r.sinks[i], &r.outlet, i);
    }
    const struct packager_events events = {&r.sinks[0], sink_config, source_part};
    assert_int_equal(packager_new(&(struct packager_options){.part_ticks = 44820,
                                                             .segment_ticks = 2 * CMAF_VIDEO_HZ},
                                  &events, &r.packager),
                     0);
    assert_int_equal(ladder_new(&r.outlet, r.sinks, &r.ladder), 0);
    for (unsigned i = 0; i < n; i++, r.shift += ROUND_S * CMAF_VIDEO_HZ) {
        run_round(i);
    }
    assert_int_equal(packager_finish(r.packager, NULL), 0);
    ladder_finish(r.ladder);
    ladder_free(r.ladder);
    packager_free(r.packager);
    read_output();
    for (unsigned id = 0; id < RENDITIONS; id++) {
        assert_true(needed != NULL || r.n[id] == r.n[0]);
        for (unsigned i = 0; i < r.n[id]; i++) {
            const struct wire_part *a = &source_of(&r.made[id][i])->part, *b = &r.made[id][i].part;
            assert_true(a->msn == b->msn && a->part == b->part && a->start == b->start);
            assert_true(b->part > 0 || b->independent);
        }
        sink_close(&r.sinks[id]);
    }
    close(r.outlet.fd);
    outlet_close(&r.outlet);
    needed = refused = NULL;
    is_busy = false;
    can_catch_up = true;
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

/* A bit for each of its segments. Only whole ones count, with all pictures. */
static uint32_t segments_of(unsigned id)
{
    uint32_t bits = 0, pictures[32] = {0};
    for (unsigned i = 0; i < r.n[0]; i++) {
        pictures[r.made[0][i].part.msn] += r.made[0][i].pictures;
    }
    for (const struct made *m = r.made[id]; m < r.made[id] + r.n[id]; m++) {
        pictures[m->part.msn] -= m->pictures;
        bits |= (uint32_t)(pictures[m->part.msn] == 0) << m->part.msn;
    }
    return bits;
}

static void rungs_without_viewers__are_only_described(void **state)
{
    (void)state;
    needed = (const uint32_t[]){0, 0, 0};
    run((const unsigned[]){2, 2, 2}, 3);
    assert_true(r.n[1] == 0 && r.n[2] == 0 && r.pauses[1] == 1 && r.pauses[2] == 1);
    assert_int_equal(r.thumbnails, 1);
}

static void rungs_on_demand__pause_and_resume_in_the_past_by_their_cost(void **state)
{
    (void)state;
    needed = (const uint32_t[]){SMALL, 0, 0, FULL, FULL, FULL | SMALL, FULL | SMALL};
    run((const unsigned[]){2, 2, 2, 2, 2, 2, 2}, 7);
    assert_int_equal(segments_of(1), 0x3ffc0); /* needed in segment 7 */
    assert_int_equal(segments_of(2), 0x3fe07); /* until 2, and again in 12 */
    assert_true(r.pauses[1] == 1 && r.pauses[2] == 1);
    assert_int_equal(r.thumbnails, 2);
}

static void rung_that_resumes__moves_beside_a_larger_one_on_a_slow_machine(void **state)
{
    (void)state;
    needed = (const uint32_t[]){FULL, FULL | SMALL, FULL | SMALL, FULL | SMALL, FULL | SMALL};
    run((const unsigned[]){1, 1, 1, 1, 1}, 5);
    assert_moves(1, 1, true);
    assert_moves(2, 11, true);
    assert_int_equal(r.n[1], r.n[0]);
}

static void rungs_that_the_budget_refuses__are_thin_in_any_order_and_return(void **state)
{
    (void)state;
    needed = (const uint32_t[]){BOTH, BOTH, BOTH, BOTH, BOTH};
    const uint32_t rounds[] = {0, SMALL, BOTH, FULL, 0};
    refused = rounds;
    run((const unsigned[]){2, 2, 2, 2, 2}, 5);
    for (unsigned i = 0; i < 5; i++) {
        assert_moves(1, (i * ROUND_S + 3) / 2, (rounds[i] & FULL) == 0);
        assert_moves(2, (i * ROUND_S + 3) / 2, (rounds[i] & SMALL) == 0);
    }
    assert_true(r.loads[BOTH] > 0 && r.loads[FULL] > 0 && r.loads[SMALL] > 0);
}

static void rung_that_is_refused__resumes_thin(void **state)
{
    (void)state;
    needed = (const uint32_t[]){SMALL, BOTH, BOTH};
    refused = (const uint32_t[]){0, FULL, FULL};
    run((const unsigned[]){2, 2, 2}, 3);
    assert_true(r.n[1] > 0);
    for (unsigned i = 0; i < r.n[1]; i++) {
        assert_true(r.made[1][i].pictures <= 2 && r.made[1][i].declared_rate == 0);
    }
    assert_moves(2, 6, true);
}

static void granted_rung_that_cannot_catch_up__moves_from_a_later_keyframe_on(void **state)
{
    (void)state;
    needed = (const uint32_t[]){0, SMALL, SMALL, SMALL};
    refused = (const uint32_t[]){0, 0, 0, 0};
    can_catch_up = false;
    run(NULL, 4);
    assert_int_equal(r.made[2][0].pictures, 1);
    assert_int_equal(segments_of(2) >> 8 & 3, 3);
}

static void rung_on_a_busy_node__resumes_with_the_open_segment(void **state)
{
    (void)state;
    needed = (const uint32_t[]){0, 0, 0, SMALL, SMALL};
    refused = (const uint32_t[]){0, 0, 0, 0, 0};
    is_busy = true;
    run((const unsigned[]){2, 2, 2, 2, 2}, 5);
    assert_int_equal(r.made[2][0].part.msn, 7);
}

static void demand__lasts_while_a_grant_holds_it(void **state)
{
    struct demand d;
    (void)state;
    demand_init(&d, &(struct wire_start){.on_demand = BOTH, .paused = SMALL});
    demand_grant(&d, &(struct wire_grant){.linger_ms = 14000, .held = FULL});
    assert_false(demand_advance(&d, 0));
    assert_false(demand_advance(&d, (int64_t)100 * CMAF_VIDEO_HZ));
    demand_grant(&d, &(struct wire_grant){.linger_ms = 14000});
    assert_true(demand_advance(&d, (int64_t)114 * CMAF_VIDEO_HZ));
}

static void demand__lasts_as_long_as_a_grant_says(void **state)
{
    struct demand d;
    (void)state;
    demand_init(&d, &(struct wire_start){.on_demand = BOTH, .paused = FULL});
    demand_grant(&d, &(struct wire_grant){.linger_ms = 14000});
    assert_false(demand_advance(&d, 0));
    assert_false(demand_advance(&d, (int64_t)13 * CMAF_VIDEO_HZ));
    assert_true(demand_advance(&d, (int64_t)14 * CMAF_VIDEO_HZ));
}

static void demand__lasts_beyond_the_last_request_and_link(void **state)
{
    struct demand d;
    (void)state;
    demand_init(&d, &(struct wire_start){.on_demand = FULL | SMALL, .paused = FULL | SMALL});
    assert_true(demand_watch(&d, &(struct wire_watch){.wanted = FULL, .requested = SMALL}));
    assert_false(demand_advance(&d, DEMAND_LINGER_TICKS));
    assert_false(demand_advance(&d, 2 * DEMAND_LINGER_TICKS - 1));
    assert_true(demand_advance(&d, 2 * DEMAND_LINGER_TICKS));
    assert_int_equal(~d.bits.needed, SMALL);
    assert_false(demand_watch(&d, &(struct wire_watch){0}));
    assert_true(demand_advance(&d, 3 * DEMAND_LINGER_TICKS));
    assert_int_equal(~d.bits.needed, FULL | SMALL);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(rungs_without_viewers__are_only_described),
        cmocka_unit_test(rungs_on_demand__pause_and_resume_in_the_past_by_their_cost),
        cmocka_unit_test(rung_that_resumes__moves_beside_a_larger_one_on_a_slow_machine),
        cmocka_unit_test(rungs_that_the_budget_refuses__are_thin_in_any_order_and_return),
        cmocka_unit_test(rung_that_is_refused__resumes_thin),
        cmocka_unit_test(granted_rung_that_cannot_catch_up__moves_from_a_later_keyframe_on),
        cmocka_unit_test(rung_on_a_busy_node__resumes_with_the_open_segment),
        cmocka_unit_test(demand__lasts_while_a_grant_holds_it),
        cmocka_unit_test(demand__lasts_as_long_as_a_grant_says),
        cmocka_unit_test(demand__lasts_beyond_the_last_request_and_link),
        cmocka_unit_test(rungs__become_thin_from_the_top_and_return),
        cmocka_unit_test(rungs__begin_thin_on_a_machine_that_is_busy_from_the_start),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
