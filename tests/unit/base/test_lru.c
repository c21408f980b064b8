#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdio.h>
#include <stdlib.h>

#include <cmocka.h>

#include "base/limits/lru.h"
#include "base/metrics.h"

#define LABELS "cache=\"items\""

struct item {
    struct lru_entry cached;
    bool is_pinned;
};

static struct lru lru;
static size_t n_allocated;
static bool is_out_of_memory;

void *__real_calloc(size_t n, size_t size);
void *__wrap_calloc(size_t n, size_t size);
void *__wrap_calloc(size_t n, size_t size)
{
    return is_out_of_memory ? NULL : __real_calloc(n, size);
}

static void release(struct lru *from, void *element)
{
    assert_ptr_equal(from, &lru);
    n_allocated--;
    free(element);
}

static bool is_pinned(const void *element)
{
    return ((const struct item *)element)->is_pinned;
}

LRU_KIND(items, "items", .release = release, .is_pinned = is_pinned);

static struct item *add(const char *key, size_t bytes)
{
    struct item *item = __real_calloc(1, sizeof(*item));
    assert_non_null(item);
    n_allocated++;
    lru_add(&lru, &item->cached, key, bytes);
    return item;
}

static void assert_counts(size_t n, size_t bytes, size_t evictions)
{
    assert_int_equal(n_allocated, n);
    assert_int_equal(lru.n, n);
    assert_int_equal(lru.bytes, bytes);
    assert_int_equal(metric_value(metric_gauge("weir_cache_entries", LABELS, "")), n);
    assert_int_equal(metric_value(metric_gauge("weir_cache_bytes", LABELS, "")), bytes);
    assert_int_equal(metric_value(metric_counter("weir_cache_evictions_total", LABELS, "")),
                     evictions);
}

static int reset(void **state)
{
    (void)state;
    metric_set(items.evictions, 0);
    lru_clear(&lru);
    assert_counts(0, 0, 0);
    lru_init(&lru, &items, LRU_UNLIMITED, 100);
    return 0;
}

static void full_cache__evicts_the_least_recently_used(void **state)
{
    (void)state;
    lru_init(&lru, &items, 2, LRU_UNLIMITED);
    struct item *ann = add("ann", 1), *bea = add("bea", 1);
    assert_ptr_equal(lru_get(&lru, "ann"), ann);
    assert_ptr_equal(lru_peek(&lru, "bea"), bea);
    add("cleo", 1);
    assert_null(lru_get(&lru, "bea"));
    assert_counts(2, 2, 1);
}

static void large_entry__stays_until_the_next_trim(void **state)
{
    (void)state;
    add("ann", 60);
    add(NULL, 40);
    assert_counts(2, 100, 0);
    add("cleo", 101);
    assert_counts(1, 101, 2);
    lru_trim(&lru, NULL);
    assert_counts(0, 0, 3);
}

static void pinned_entry__is_neither_evicted_nor_expired(void **state)
{
    (void)state;
    add("ann", 60)->is_pinned = true;
    add("bea", 10);
    add("cleo", 60);
    lru_expire(&lru, 1);
    assert_null(lru_peek(&lru, "bea"));
    assert_counts(2, 120, 1);
}

static void size__counts_only_while_the_entry_is_cached(void **state)
{
    (void)state;
    struct item *ann = add("ann", 10);
    lru_resize(&lru, &ann->cached, 200);
    assert_counts(1, 200, 0);
    lru_remove(&lru, &ann->cached);
    lru_resize(&lru, &ann->cached, 5);
    assert_null(lru_peek(&lru, "ann"));
    lru_drop(&lru, &ann->cached);
    assert_counts(0, 0, 0);
}

static void expiry__is_no_eviction(void **state)
{
    (void)state;
    add("ann", 1)->cached.expires_at = 10;
    add("bea", 2)->cached.expires_at = 11;
    lru_expire(&lru, 9);
    assert_counts(2, 3, 0);
    lru_expire(&lru, 10);
    assert_counts(1, 2, 0);
}

static void failed_allocations__lose_no_entry(void **state)
{
    (void)state;
    static char keys[300][16];
    is_out_of_memory = true;
    for (unsigned i = 0; i < 300; i++) {
        (void)snprintf(keys[i], sizeof(keys[i]), "%u", i);
        add(keys[i], 1);
    }
    is_out_of_memory = false;
    assert_null(lru.by_key.buckets);
    for (unsigned i = 0; i < 300; i++) {
        assert_int_equal(lru_get(&lru, keys[i]) != NULL, i >= 200);
    }
    assert_counts(100, 100, 200);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_teardown(full_cache__evicts_the_least_recently_used, reset),
        cmocka_unit_test_teardown(large_entry__stays_until_the_next_trim, reset),
        cmocka_unit_test_teardown(pinned_entry__is_neither_evicted_nor_expired, reset),
        cmocka_unit_test_teardown(size__counts_only_while_the_entry_is_cached, reset),
        cmocka_unit_test_teardown(expiry__is_no_eviction, reset),
        cmocka_unit_test_teardown(failed_allocations__lose_no_entry, reset),
    };
    return cmocka_run_group_tests(tests, reset, NULL);
}
