/* Which qualities a node encodes: examples, and properties of seeded random nodes. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>

#include <cmocka.h>

#include <sys/param.h>

#include "nodes/transcode/budget/allocation.h"

#define SEEDS       2000
#define STREAMS_MAX 24
#define QUALITIES   4 /* their numbers begin at 1, with the cheapest */
#define ANY_NUMBER  UINT32_MAX

static const char *const accounts[] = {"ann", "bob", "cy", "di"};
static const uint32_t costs[QUALITIES + 1] = {0, 70, 120, 170, 310};

struct site {
    struct allocation_stream streams[STREAMS_MAX];
    unsigned n;
    struct allocation_amount limit;
};

static uint64_t seed;

static uint32_t below(uint32_t n)
{
    seed = (seed * 6364136223846793005U) + 1442695040888963407U;
    return (uint32_t)(seed >> 33) % n;
}

static struct allocation_stream *add(struct site *site, const char *account, uint32_t viewers,
                                     unsigned n_qualities)
{
    struct allocation_stream *s = &site->streams[site->n++];
    *s = (struct allocation_stream){
        .account = account, .viewers = viewers, .decoding_millicores = 300};
    for (unsigned id = 1; id <= n_qualities; id++) {
        s->qualities[id] =
            (struct allocation_quality){id == 1 ? USE_SMALLEST : USE_BETTER, costs[id]};
    }
    return s;
}

static struct site random_site(unsigned number, bool has_one_account)
{
    seed = number;
    struct site site = {.limit = {400 + below(6000), ANY_NUMBER}};
    for (unsigned n = 2 + below(STREAMS_MAX - 1); n > 0; n--) {
        const char *account = accounts[has_one_account ? 0 : below(4)];
        const uint32_t viewers = below(1U << below(14));
        add(&site, account, viewers, 1 + below(QUALITIES))->decoding_millicores = 100 + below(300);
    }
    return site;
}

/* Returns the number of qualities that start or end. */
static unsigned decide(struct site *site)
{
    const struct allocation_amount used = allocation_decide(site->streams, site->n, site->limit);
    struct allocation_amount sum = {0};
    unsigned changes = 0;
    for (struct allocation_stream *s = site->streams; s < site->streams + site->n; s++) {
        sum.millicores += s->granted != 0 ? s->decoding_millicores : 0;
        for (unsigned id = 0; id < WIRE_RENDITIONS; id++) {
            sum.millicores += (s->granted >> id & 1) * s->qualities[id].millicores;
            sum.qualities += s->granted >> id & 1;
        }
        changes += (unsigned)__builtin_popcount(s->granted ^ s->running);
        s->running = s->granted;
    }
    assert_memory_equal(&used, &sum, sizeof(sum));
    assert_true(used.millicores <= site->limit.millicores || used.qualities == 1);
    assert_true(used.qualities <= site->limit.qualities);
    return changes;
}

/* --- Examples --- */

static void large_audience__takes_the_cpu_time_of_small_ones(void **state)
{
    struct site site = {.limit = {1200, ANY_NUMBER}};
    (void)state;
    add(&site, "ann", 1, 2);
    add(&site, "bob", 2, 2);
    decide(&site);
    assert_true(site.streams[0].granted == 6 && site.streams[1].granted == 6);
    add(&site, "cy", 1000, 4);
    decide(&site);
    assert_int_equal(site.streams[0].granted | site.streams[1].granted, 0);
    assert_int_equal(site.streams[2].granted, 0x1e);
}

static void smallest_qualities__come_before_the_better_ones_of_similar_audiences(void **state)
{
    struct site site = {.limit = {1300, ANY_NUMBER}};
    (void)state;
    add(&site, "ann", 30, 4);
    add(&site, "bob", 20, 4);
    add(&site, "cy", 25, 4);
    decide(&site);
    for (unsigned i = 0; i < site.n; i++) {
        assert_int_equal(site.streams[i].granted, 2);
    }
}

static void unwatched_copy__ranks_between_small_and_large_audiences(void **state)
{
    struct site site = {.limit = {100000, 1}};
    (void)state;
    struct allocation_stream *copy = add(&site, "ann", 0, 0), *other = add(&site, "bob", 3, 1);
    copy->qualities[1] = (struct allocation_quality){USE_COPY, 1200};
    decide(&site);
    assert_true(copy->granted != 0 && other->granted == 0);
    other->viewers = 50;
    decide(&site);
    assert_true(copy->granted == 0 && other->granted != 0);
}

static void unwatched_quality_that_never_pauses__gets_only_what_is_left(void **state)
{
    struct site site = {.limit = {100000, 2}};
    (void)state;
    struct allocation_stream *always = add(&site, "ann", 100000, 0);
    always->qualities[1] = (struct allocation_quality){USE_RECORDED, 10};
    decide(&site);
    assert_int_equal(always->granted, 2);
    const struct allocation_stream *watched = add(&site, "bob", 0, 2);
    decide(&site);
    assert_true(always->granted == 0 && watched->granted == 6);
}

static void best_quality__runs_without_any_budget(void **state)
{
    struct site site = {.limit = {0, ANY_NUMBER}};
    (void)state;
    add(&site, "ann", 1, 2);
    add(&site, "bob", 9, 2);
    decide(&site);
    assert_true(site.streams[0].granted == 0 && site.streams[1].granted == 2);
}

/* --- Properties --- */

static void more_viewers__never_cost_a_stream_its_smallest_quality(void **state)
{
    (void)state;
    for (unsigned number = 0; number < SEEDS; number++) {
        const struct site before = random_site(number, true);
        const unsigned i = below(before.n);
        uint32_t had = 0;
        for (uint32_t viewers = 0; viewers < 100000; viewers = (viewers * 3 / 2) + 1) {
            struct site site = before;
            site.streams[i].viewers = viewers;
            decide(&site);
            assert_true((site.streams[i].granted & 2) >= had);
            had = site.streams[i].granted & 2;
        }
        assert_int_equal(had, 2);
    }
}

/* Whoever ran before, and whichever accounts they have. */
static void large_audience__has_every_quality_that_a_small_one_has(void **state)
{
    (void)state;
    for (unsigned number = 0; number < SEEDS; number++) {
        struct site site = random_site(number, false);
        struct allocation_stream *small = &site.streams[0], *large = &site.streams[1];
        site.limit = (struct allocation_amount){1000000, 1 + below(30)};
        *large = *small;
        large->account = accounts[below(4)];
        large->viewers = 0;
        decide(&site);
        large->viewers = 3 * (small->viewers + 1);
        decide(&site);
        assert_int_equal(small->granted & ~large->granted, 0);
    }
}

/* Also when one account has come first, and has filled the node. */
static void accounts__take_turns_among_equal_streams(void **state)
{
    (void)state;
    for (seed = 0; seed < SEEDS; seed++) {
        const uint64_t number = seed;
        struct site site = {.limit = {400 + below(5000), ANY_NUMBER}};
        const uint32_t viewers = below(1000);
        unsigned wanted[4] = {0}, got[4] = {0};
        for (unsigned i = 0; i < STREAMS_MAX; i++) {
            const unsigned account = i < STREAMS_MAX / 2 ? 0 : below(4);
            add(&site, accounts[account], viewers, 1);
            wanted[account]++;
            decide(&site);
        }
        for (unsigned i = 0; i < 4 * STREAMS_MAX; i++) {
            const struct allocation_stream *s = &site.streams[i / 4];
            got[i % 4] += s->account == accounts[i % 4] && s->granted != 0;
        }
        const unsigned most = MAX(MAX(got[0], got[1]), MAX(got[2], got[3]));
        for (unsigned a = 0; a < 4; a++) {
            assert_true(got[a] == wanted[a] || got[a] + 1 >= most);
        }
        seed = number;
    }
}

static void same_claims__change_nothing(void **state)
{
    (void)state;
    for (unsigned number = 0; number < SEEDS; number++) {
        struct site site = random_site(number, false);
        for (unsigned i = 0; i < 5; i++) {
            decide(&site);
        }
        assert_int_equal(decide(&site), 0);
    }
}

static uint32_t varied(uint32_t value)
{
    return value * (950 + below(101)) / 1000;
}

/* Each stream's costs vary by 5 % in both directions, anew for each decision. */
static unsigned changes_under_noise(unsigned number, bool remembers)
{
    const struct site calm = random_site(number, false);
    struct site site = calm;
    uint32_t before[STREAMS_MAX] = {0};
    unsigned changes = 0;
    for (unsigned second = 0; second < 400; second++) {
        for (unsigned i = 0; i < site.n; i++) {
            struct allocation_stream *s = &site.streams[i];
            const uint32_t scale = varied(1000);
            s->decoding_millicores = calm.streams[i].decoding_millicores * scale / 1000;
            for (unsigned id = 1; id <= QUALITIES; id++) {
                s->qualities[id].millicores = costs[id] * scale / 1000;
            }
            before[i] = s->granted;
            s->running = remembers ? s->running : 0;
        }
        decide(&site);
        for (unsigned i = 0; second >= 100 && i < site.n; i++) {
            changes += (unsigned)__builtin_popcount(before[i] ^ site.streams[i].granted);
        }
    }
    return changes;
}

static void noisy_costs__cause_no_flapping(void **state)
{
    unsigned with_margins = 0, without = 0, most = 0;
    (void)state;
    for (unsigned number = 0; number < SEEDS / 10; number++) {
        const unsigned changes = changes_under_noise(number, true);
        most = MAX(most, changes);
        with_margins += changes;
        without += changes_under_noise(number, false);
    }
    print_message("changes: %u, at most %u a node; %u without margins\n", with_margins, most,
                  without);
    assert_in_range(most, 0, 6);
    assert_true(with_margins * 100 < without);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(large_audience__takes_the_cpu_time_of_small_ones),
        cmocka_unit_test(smallest_qualities__come_before_the_better_ones_of_similar_audiences),
        cmocka_unit_test(unwatched_copy__ranks_between_small_and_large_audiences),
        cmocka_unit_test(unwatched_quality_that_never_pauses__gets_only_what_is_left),
        cmocka_unit_test(best_quality__runs_without_any_budget),
        cmocka_unit_test(more_viewers__never_cost_a_stream_its_smallest_quality),
        cmocka_unit_test(large_audience__has_every_quality_that_a_small_one_has),
        cmocka_unit_test(accounts__take_turns_among_equal_streams),
        cmocka_unit_test(same_claims__change_nothing),
        cmocka_unit_test(noisy_costs__cause_no_flapping),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
