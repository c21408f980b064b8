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

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(count__is_exact_for_few_and_close_for_many),
        cmocka_unit_test(merge__counts_persons_of_both_once),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
