/* A node's budget for encoding in virtual time, with workers whose real costs the test sets. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>

#include <cmocka.h>

#include "media/package/cmaf.h"
#include "nodes/transcode/budget/budget.h"
#include "virtual_env.h"

#define WORKERS 6
#define LARGE   (1U << 1)
#define SMALL   (1U << 2)
#define BOTH    (LARGE | SMALL)
/* The estimates for decoding 1080p60, for 720p and for 360p. */
#define DECODING_COST 311
#define LARGE_COST    314
#define SMALL_COST    119

static const struct plan plan = {{"", "720p", "360p"}};

static struct node_model {
    struct virtual_env env;
    struct budget budget;
    uint32_t real_millicores; /* that the encoders can get */
    uint32_t cost_percent;    /* of the estimates */
    unsigned n, late_s;
    struct worker {
        struct budget_member member;
        struct wire_grant grant;
        uint32_t viewers, requested;
        unsigned changes;
    } workers[WORKERS];
} t;

static void on_grant(void *data, const struct wire_grant *grant)
{
    struct worker *w = data;
    w->changes += grant->refused != w->grant.refused;
    w->grant = *grant;
}

static void begin(uint32_t millicores, uint32_t qualities_max)
{
    t = (struct node_model){.real_millicores = millicores, .cost_percent = 100};
    virtual_env_init(&t.env);
    assert_int_equal(budget_init(&t.budget, &t.env.base, millicores, qualities_max, WORKERS), 0);
}

static int end(void **state)
{
    (void)state;
    for (unsigned i = 0; i < t.n; i++) {
        budget_leave(&t.workers[i].member);
    }
    budget_close(&t.budget);
    virtual_env_close(&t.env);
    return 0;
}

static struct worker *add_with(const struct claim_start *start, uint8_t traits)
{
    static const char *const names[WORKERS] = {"a", "b", "c", "d", "e", "f"};
    const struct wire_rendition source = {.width = 1920,
                                          .height = 1080,
                                          .frame_rate_milli = 60000,
                                          .target_duration_ms = 2000,
                                          .traits = traits};
    struct worker *w = &t.workers[t.n];
    w->member = (struct budget_member){
        .channel = names[t.n], .account = names[t.n], .plan = &plan, .send = on_grant, .data = w};
    t.n++;
    budget_join(&t.budget, &w->member, start);
    budget_see_source(&w->member, &source);
    return w;
}

static struct worker *add(uint32_t viewers, uint32_t requested)
{
    struct worker *w = add_with(&(struct claim_start){.on_demand = BOTH, .paused = BOTH}, 0);
    w->viewers = viewers;
    w->requested = requested;
    return w;
}

static uint32_t moving_of(const struct worker *w)
{
    return w->requested & ~w->grant.refused;
}

static uint32_t cost_of(const struct worker *w)
{
    const uint32_t moving = moving_of(w);
    uint32_t cost = moving != 0 ? DECODING_COST : 0;
    cost += (moving & LARGE) != 0 ? LARGE_COST : 0;
    cost += (moving & SMALL) != 0 ? SMALL_COST : 0;
    return cost * t.cost_percent / 100;
}

static void run(unsigned seconds)
{
    for (unsigned s = 0; s < seconds; s += 2) {
        uint32_t needed = 0;
        for (struct worker *w = t.workers; w < t.workers + t.n; w++) {
            if (w->requested != 0) {
                budget_see_viewers(&w->member, w->viewers);
                budget_see_watch(&w->member, &(struct wire_watch){.requested = w->requested});
            }
        }
        for (const struct worker *w = t.workers; w < t.workers + t.n; w++) {
            needed += cost_of(w);
        }
        const bool is_late = needed > t.real_millicores;
        t.late_s += is_late ? 2 : 0;
        virtual_env_run(&t.env, 2000000);
        for (struct worker *w = t.workers; w < t.workers + t.n; w++) {
            const struct wire_load load = {.moving = moving_of(w),
                                           .ticks = 2 * CMAF_VIDEO_HZ,
                                           .cpu_us = 2000 * cost_of(w),
                                           .wall_us = is_late ? 2500000 : 2000000,
                                           .is_behind = is_late && moving_of(w) != 0};
            budget_see_load(&w->member, &load);
        }
    }
}

static unsigned n_served(void)
{
    unsigned n = 0;
    for (unsigned i = 0; i < t.n; i++) {
        n += moving_of(&t.workers[i]) != 0;
    }
    return n;
}

static void measured_costs__replace_the_estimates(void **state)
{
    (void)state;
    begin(2000, UINT32_MAX);
    t.cost_percent = 50;
    for (unsigned i = 0; i < WORKERS; i++) {
        add(10, SMALL);
    }
    run(10);
    assert_int_equal(n_served(), WORKERS);
    t.cost_percent = 110;
    run(600);
    assert_int_equal(n_served(), 3);
}

static void other_work_on_the_machine__costs_the_small_audiences_until_it_ends(void **state)
{
    (void)state;
    begin(4000, UINT32_MAX);
    const struct worker *small = add(1, SMALL), *large = add(1000, BOTH);
    add(2, SMALL);
    run(20);
    assert_int_equal(n_served(), 3);
    t.real_millicores = 1000;
    run(3600);
    assert_int_equal(large->changes, 0);
    assert_int_equal(n_served(), 1);
    assert_in_range(t.late_s, 2, 30);
    t.real_millicores = 4000;
    run(CAPACITY_REST_MS_MAX / 1000 + 100);
    assert_int_equal(moving_of(small), SMALL);
}

static void worker_that_is_too_slow_on_an_idle_machine__costs_no_other_one(void **state)
{
    (void)state;
    begin(16000, UINT32_MAX);
    struct worker *slow = add(1000, LARGE);
    add(1, SMALL);
    run(4);
    budget_see_load(&slow->member,
                    &(struct wire_load){.cpu_us = 500000, .wall_us = 500000, .is_behind = true});
    assert_int_equal(n_served(), 2);
}

static void count_that_dips__changes_nothing_but_an_audience_that_leaves_does(void **state)
{
    (void)state;
    begin(16000, 1);
    struct worker *first = add(500, SMALL);
    const struct worker *second = add(50, SMALL);
    run(10);
    assert_true(first->grant.frugal == 0 && second->grant.frugal == BOTH);
    first->viewers = 1;
    run(CLAIM_WINDOW_MS / 1000 - 2);
    assert_int_equal(first->changes, 0);
    run(CLAIM_WINDOW_MS / 1000 + 4);
    assert_true(moving_of(first) == 0 && moving_of(second) == SMALL);
}

static void quality_without_requests__makes_room_unless_it_has_a_link(void **state)
{
    (void)state;
    begin(16000, 1);
    struct worker *first = add(500, SMALL);
    const struct worker *second = add(1, SMALL);
    run(2);
    first->requested = 0;
    budget_see_watch(&first->member, &(struct wire_watch){.wanted = SMALL});
    run(20);
    budget_see_watch(&first->member, &(struct wire_watch){0});
    run(12);
    assert_int_equal(moving_of(second), 0);
    run(4);
    assert_int_equal(moving_of(second), SMALL);
}

static void successor_of_a_worker__keeps_its_qualities_until_a_home_reports(void **state)
{
    (void)state;
    begin(16000, 1);
    const struct worker *small = add(20, SMALL);
    run(2);
    struct worker *next = add_with(&(struct claim_start){.on_demand = BOTH, .paused = LARGE}, 0);
    run(4);
    next->viewers = 1000;
    next->requested = SMALL;
    run(4);
    assert_true(next->changes == 0 && moving_of(small) == 0);
}

static void qualities_that_never_pause__yield_to_viewers_except_for_a_copy(void **state)
{
    (void)state;
    begin(16000, 2);
    const struct worker *always = add_with(&(struct claim_start){0}, RENDITION_COMMON);
    run(10);
    assert_true(always->grant.refused == 0 && always->grant.frugal == 0);
    const struct worker *hevc = add_with(&(struct claim_start){0}, RENDITION_HEVC);
    const struct worker *watched = add(1, SMALL);
    run(10);
    assert_int_equal(always->grant.refused, BOTH);
    assert_int_equal(hevc->grant.refused, SMALL);
    assert_int_equal(watched->grant.refused, 0);
}

static void worker_that_is_too_slow_on_a_half_used_machine__costs_no_other_one(void **state)
{
    (void)state;
    begin(2000, UINT32_MAX);
    struct worker *slow = add(1000, LARGE);
    add(1, SMALL);
    run(4);
    budget_see_load(&slow->member,
                    &(struct wire_load){.cpu_us = 500000, .wall_us = 500000, .is_behind = true});
    assert_int_equal(n_served(), 2);
}

static void refused_quality__is_held_while_its_viewers_take_a_smaller_one(void **state)
{
    (void)state;
    begin(16000, 1);
    struct worker *w = add(500, BOTH);
    run(4);
    w->requested = SMALL;
    run(600);
    assert_true(w->grant.refused == LARGE && w->grant.held == LARGE && w->changes == 1);
    w->requested = 0;
    run(80);
    assert_int_equal(w->grant.held, 0);
}

static void only_quality_that_is_refused__is_held_while_its_viewers_take_the_source(void **state)
{
    (void)state;
    begin(16000, 1);
    add(500, SMALL);
    struct worker *small = add(1, SMALL);
    run(4);
    small->requested = 0;
    for (unsigned i = 0; i < 100; i++) {
        budget_see_viewers(&small->member, 1);
        run(4);
        assert_int_equal(small->grant.held, SMALL);
    }
}

static void streams_that_resume_together__get_no_past_on_a_small_node(void **state)
{
    (void)state;
    begin(2000, UINT32_MAX);
    struct worker *first = add(10, SMALL), *second = add(10, SMALL);
    budget_see_viewers(&first->member, 10);
    budget_see_watch(&first->member, &(struct wire_watch){.requested = SMALL});
    assert_false(first->grant.is_busy);
    run(2);
    assert_true(second->grant.is_busy);
    run(CLAIM_RESUMING_MS / 1000);
    assert_false(first->grant.is_busy || second->grant.is_busy);
}

static void qualities_that_never_pause__return_for_viewers_of_the_source(void **state)
{
    (void)state;
    begin(16000, 1);
    add(1, SMALL);
    struct worker *always = add_with(&(struct claim_start){0}, RENDITION_COMMON);
    run(10);
    assert_int_equal(always->grant.refused, BOTH);
    budget_see_viewers(&always->member, 1000);
    run(2);
    assert_int_equal(always->grant.refused, LARGE);
}

static void worker_of_several_threads_that_gets_less_than_usual__costs_a_small_one(void **state)
{
    (void)state;
    begin(16000, UINT32_MAX);
    t.cost_percent = 400;
    struct worker *large = add(1000, BOTH);
    const struct worker *small = add(1, SMALL);
    run(4);
    const struct wire_load late = {
        .moving = BOTH, .cpu_us = 750000, .wall_us = 500000, .is_behind = true};
    budget_see_load(&large->member, &late);
    assert_true(moving_of(large) == BOTH && moving_of(small) == 0);
}

static void stream_that_was_refused_for_a_hard_scene__gets_another_chance(void **state)
{
    (void)state;
    begin(1200, UINT32_MAX);
    add(100, SMALL);
    struct worker *hard = add(1, SMALL);
    run(4);
    const struct wire_load scene = {
        .moving = SMALL, .ticks = 2 * CMAF_VIDEO_HZ, .cpu_us = 4000000, .wall_us = 2000000};
    budget_see_load(&hard->member, &scene);
    virtual_env_run(&t.env, 1000000);
    run(CLAIM_MEASURED_MS / 1000 - 10);
    assert_int_equal(moving_of(hard), 0);
    run(20);
    assert_int_equal(moving_of(hard), SMALL);
}

/* The viewers of the larger quality can take the smaller one, but not the other way round. */
static void slowest_viewers_of_all_streams__come_before_a_running_larger_quality(void **state)
{
    (void)state;
    begin(1100, UINT32_MAX);
    struct worker *first = add(20, LARGE);
    run(10);
    assert_int_equal(moving_of(first), LARGE);
    first->requested = BOTH;
    const struct worker *second = add(10, BOTH);
    run(60);
    assert_true(moving_of(first) == SMALL && moving_of(second) == SMALL);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_teardown(measured_costs__replace_the_estimates, end),
        cmocka_unit_test_teardown(
            other_work_on_the_machine__costs_the_small_audiences_until_it_ends, end),
        cmocka_unit_test_teardown(worker_that_is_too_slow_on_an_idle_machine__costs_no_other_one,
                                  end),
        cmocka_unit_test_teardown(count_that_dips__changes_nothing_but_an_audience_that_leaves_does,
                                  end),
        cmocka_unit_test_teardown(quality_without_requests__makes_room_unless_it_has_a_link, end),
        cmocka_unit_test_teardown(successor_of_a_worker__keeps_its_qualities_until_a_home_reports,
                                  end),
        cmocka_unit_test_teardown(qualities_that_never_pause__yield_to_viewers_except_for_a_copy,
                                  end),
        cmocka_unit_test_teardown(
            worker_that_is_too_slow_on_a_half_used_machine__costs_no_other_one, end),
        cmocka_unit_test_teardown(refused_quality__is_held_while_its_viewers_take_a_smaller_one,
                                  end),
        cmocka_unit_test_teardown(
            only_quality_that_is_refused__is_held_while_its_viewers_take_the_source, end),
        cmocka_unit_test_teardown(streams_that_resume_together__get_no_past_on_a_small_node, end),
        cmocka_unit_test_teardown(qualities_that_never_pause__return_for_viewers_of_the_source,
                                  end),
        cmocka_unit_test_teardown(
            worker_of_several_threads_that_gets_less_than_usual__costs_a_small_one, end),
        cmocka_unit_test_teardown(stream_that_was_refused_for_a_hard_scene__gets_another_chance,
                                  end),
        cmocka_unit_test_teardown(
            slowest_viewers_of_all_streams__come_before_a_running_larger_quality, end),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
