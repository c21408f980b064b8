#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "nodes/upstream/sketch.h"

/* A well mixed number for i. */
static uint64_t hash_of(uint64_t i)
{
    uint64_t h = (i + 1) * 0x9e3779b97f4a7c15u;
    h = (h ^ h >> 30) * 0xbf58476d1ce4e5b9u;
    h = (h ^ h >> 27) * 0x94d049bb133111ebu;
    return h ^ h >> 31;
}

static void count__is_exact_for_few_and_close_for_many(void **state)
{
    (void)state;
    for (uint64_t n = 1; n <= 1000000; n *= 10) {
        struct sketch s = {0};
        for (uint64_t i = 0; i < n; i++) {
            sketch_add(&s, hash_of(i));
            sketch_add(&s, hash_of(i / 2)); /* seen before */
        }
        uint64_t count = sketch_count(&s);
        if (n < SKETCH_MAX) {
            assert_int_equal(count, n);
        } else {
            assert_in_range(count, n * 9 / 10, n * 11 / 10);
        }
        sketch_close(&s);
    }
}

static void merge__counts_persons_of_both_once(void **state)
{
    (void)state;
    struct sketch a = {0}, b = {0};
    for (uint64_t i = 0; i < 300; i++) {
        sketch_add(&a, hash_of(i));
        sketch_add(&b, hash_of(i + 200));
    }
    sketch_merge(&a, &b);
    assert_int_equal(sketch_count(&a), 500);
    sketch_close(&a);
    sketch_close(&b);
}

static void add_persons(struct sketch *s, uint64_t first, uint64_t n)
{
    for (uint64_t i = first; i < first + n; i++) {
        sketch_add(s, hash_of(i));
    }
}

static void check_merge(uint64_t n_own, uint64_t n_other)
{
    struct sketch own = {0}, other = {0}, both = {0};
    add_persons(&own, 0, n_own);
    add_persons(&other, n_own / 2, n_other);
    add_persons(&both, 0, n_own);
    add_persons(&both, n_own / 2, n_other);
    sketch_merge(&own, &other);
    assert_int_equal(own.n, both.n);
    for (uint32_t i = 0; i < own.n; i++) {
        assert_int_equal(own.least[i], both.least[i]);
    }
    sketch_close(&own);
    sketch_close(&other);
    sketch_close(&both);
}

static void merge__equals_adding_each_hash(void **state)
{
    static const uint64_t sizes[] = {0, 1, 9, 700, SKETCH_MAX - 1, SKETCH_MAX, 5000};
    const size_t n = sizeof(sizes) / sizeof(sizes[0]);
    (void)state;
    for (size_t i = 0; i < n * n; i++) {
        check_merge(sizes[i / n], sizes[i % n]);
    }
}

/* As a node counts what a relay has reported while the channel had `known` viewers. */
static uint64_t count_reported(uint64_t persons, uint64_t known, size_t *ret_sent)
{
    enum { RELAYS = 20 };
    struct sketch node = {0};
    *ret_sent = 0;
    for (uint64_t relay = 0; relay < RELAYS; relay++) {
        struct sketch seen = {0};
        for (uint64_t person = relay; person < persons; person += RELAYS) {
            sketch_add(&seen, sketch_hash(7, person));
        }
        json_t *report = sketch_to_json(&seen, sketch_limit(known));
        *ret_sent += json_array_size(report);
        sketch_add_json(&node, report);
        json_decref(report);
        sketch_close(&seen);
    }
    uint64_t count = sketch_count_sample(&node, sketch_limit(known));
    sketch_close(&node);
    return count;
}

static void sample__keeps_reports_small_and_counts_close(void **state)
{
    (void)state;
    size_t sent = 0;
    assert_int_equal(count_reported(900, 900, &sent), 900);
    assert_in_range(count_reported(200000, 200000, &sent), 180000, 220000);
    assert_in_range(sent, SKETCH_SAMPLE * 9 / 10, SKETCH_SAMPLE * 11 / 10);
    assert_in_range(count_reported(20000, 200000, &sent), 17000, 23000); /* most have left */
    assert_true(sent < SKETCH_MAX);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(count__is_exact_for_few_and_close_for_many),
        cmocka_unit_test(sample__keeps_reports_small_and_counts_close),
        cmocka_unit_test(merge__counts_persons_of_both_once),
        cmocka_unit_test(merge__equals_adding_each_hash),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
