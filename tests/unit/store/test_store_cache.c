#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <string.h>

#include <cmocka.h>

#include "store/cache.h"

#define A "00000000000000aa/a"
#define B "00000000000000aa/b"

static struct store_cache *cache;

static int setup(void **state)
{
    (void)state;
    return store_cache_new(1 << 20, &cache);
}

static int teardown(void **state)
{
    (void)state;
    store_cache_free(cache);
    return 0;
}

static void put(const char *object, uint64_t position, const char *text)
{
    struct http_body *body = http_body_copy(text, strlen(text));
    assert_non_null(body);
    store_cache_put(cache, object, position, body);
    http_body_unref(body);
}

static void assert_get(const char *object, uint64_t position, const char *text)
{
    struct http_body *body = store_cache_get(cache, object, position, strlen(text));
    assert_non_null(body);
    assert_int_equal(body->len, strlen(text));
    assert_memory_equal(body->data, text, body->len);
    http_body_unref(body);
}

static void assert_absent(const char *object, uint64_t position, uint64_t size)
{
    assert_null(store_cache_get(cache, object, position, size));
}

static void get__finds_a_range_inside_a_chunk(void **state)
{
    (void)state;
    put(A, 100, "hello world");
    assert_get(A, 100, "hello world");
    assert_get(A, 106, "world");
    assert_absent(A, 99, 2);
    assert_absent(A, 110, 2);
    assert_absent(B, 100, 1);
}

static void get__joins_neighbours_and_keeps_their_bytes_once(void **state)
{
    (void)state;
    put(A, 0, "one ");
    put(A, 8, "three");
    assert_absent(A, 0, 13);
    put(A, 4, "two ");
    uint64_t before = store_cache_bytes(cache);
    assert_get(A, 0, "one two three");
    assert_true(store_cache_bytes(cache) < before);
    assert_get(A, 4, "two ");
    assert_get(A, 2, "e two th");
}

static void get__slice_outlives_the_cache(void **state)
{
    (void)state;
    put(A, 0, "one two");
    struct http_body *slice = store_cache_get(cache, A, 4, 3);
    assert_non_null(slice);
    store_cache_free(cache);
    assert_memory_equal(slice->data, "two", 3);
    http_body_unref(slice);
    assert_int_equal(store_cache_new(1 << 20, &cache), 0);
}

static void put__replaces_what_overlaps(void **state)
{
    (void)state;
    put(A, 0, "aaaa");
    put(A, 4, "bbbb");
    put(A, 2, "cccc");
    assert_absent(A, 0, 1);
    assert_get(A, 2, "cccc");
    assert_absent(A, 7, 1);
    put(A, 2, "dddd");
    assert_get(A, 2, "dddd");
}

static void put__evicts_the_least_recently_used(void **state)
{
    (void)state;
    store_cache_free(cache);
    assert_int_equal(store_cache_new(3000, &cache), 0);
    char kilobyte[1001];
    memset(kilobyte, 'x', 1000);
    kilobyte[1000] = 0;
    put(A, 0, kilobyte);
    put(B, 0, kilobyte);
    assert_get(A, 0, "x");
    put(A, 5000, kilobyte);
    assert_absent(B, 0, 1);
    assert_get(A, 0, kilobyte);
    assert_get(A, 5000, kilobyte);
    assert_true(store_cache_bytes(cache) <= 3000);
    char big[3001];
    memset(big, 'y', 3000);
    big[3000] = 0;
    put(B, 0, big);
    assert_absent(B, 0, 1);
    assert_get(A, 0, kilobyte);
}

static void offer(uint64_t position, const char *text, uint64_t now_ns)
{
    struct http_body *body = http_body_copy(text, strlen(text));
    assert_non_null(body);
    store_cache_offer(cache, A, position, body, now_ns);
    http_body_unref(body);
}

static void offer__drops_old_offers_that_nobody_read(void **state)
{
    (void)state;
    put(B, 0, "asked for");
    offer(0, "unread", 0);
    offer(10, "read", 0);
    offer(20, "joi", 0);
    offer(23, "ned", 0);
    offer(30, "recent", 1);
    assert_get(A, 10, "read");
    assert_get(A, 20, "joined");
    offer(40, "new", STORE_CACHE_UNREAD_NS);
    assert_absent(A, 0, 6);
    assert_get(A, 10, "read");
    assert_get(A, 20, "joined");
    assert_get(A, 30, "recent");
    assert_get(B, 0, "asked for");
}

static void fill_with_recordings(void)
{
    static uint8_t bytes[100000];
    struct http_body *body = http_body_copy(bytes, sizeof(bytes));
    for (unsigned i = 0; i < 20; i++) {
        store_cache_put(cache, B, i * sizeof(bytes), body);
    }
    http_body_unref(body);
}

static void live_video__is_not_displaced_until_it_is_old(void **state)
{
    (void)state;
    struct http_body *body = http_body_copy("live", 4);
    store_cache_offer_live(cache, A, 0, body, 0);
    store_cache_put_live(cache, A, 4, body, 0);
    for (unsigned i = 0; i < 2; i++) { /* apart, and joined */
        fill_with_recordings();
        assert_get(A, 0, "livelive");
    }
    store_cache_age(cache, STORE_CACHE_LIVE_NS);
    fill_with_recordings();
    assert_absent(A, 0, 4);
    store_cache_put_live(cache, A, 0, body, STORE_CACHE_LIVE_NS);
    store_cache_drop(cache, A);
    assert_absent(A, 0, 4);
    http_body_unref(body);
}

#define TEST(f) cmocka_unit_test_setup_teardown(f, setup, teardown)
int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(get__finds_a_range_inside_a_chunk),
        TEST(get__joins_neighbours_and_keeps_their_bytes_once),
        TEST(get__slice_outlives_the_cache),
        TEST(put__replaces_what_overlaps),
        TEST(put__evicts_the_least_recently_used),
        TEST(offer__drops_old_offers_that_nobody_read),
        TEST(live_video__is_not_displaced_until_it_is_old),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
