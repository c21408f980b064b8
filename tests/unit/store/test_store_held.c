/* Held video, in a store without a cache unless a test opens one. */
#include <string.h>

#include "store/held.h"
#include "store/priority.h"
#include "store_fixture.h"

static int setup(void **state)
{
    (void)state;
    begin(0);
    return 0;
}

static struct store_hold *hold(uint64_t position, const char *text)
{
    struct store_hold *h = NULL;
    struct http_body *body = http_body_copy(text, strlen(text));
    assert_int_equal(store_hold(store, OBJECT, position, body, &h), 0);
    http_body_unref(body);
    return h;
}

static bool reads(uint64_t position, const char *text)
{
    struct http_body *body = store_cached(store, OBJECT, position, strlen(text));
    bool is_equal = body != NULL && memcmp(body->data, text, strlen(text)) == 0;
    http_body_unref(body);
    return is_equal;
}

static void reads__find_ranges_until_their_last_release(void **state)
{
    struct store_hold *holds[] = {hold(3, "def"), hold(3, "def"), hold(0, "abc"), hold(7, "h")};
    struct store_pieces pieces;
    (void)state;
    assert_true(store_held_bytes(store) == 7 && store_held_broadcasts(store) == 1);
    store_hold_release(holds[0], true);
    assert_true(reads(4, "e") && reads(1, "bcde"));
    assert_null(store_cached(store, OBJECT, 3, 5));
    assert_true(store_held_pieces(store, OBJECT, 0, 6, &pieces) && pieces.n == 2);
    assert_false(store_held_pieces(store, OBJECT, 0, 5, &pieces));
    assert_false(store_held_pieces(store, OBJECT, 0, 7, &pieces));
    for (unsigned i = 1; i < 4; i++) {
        store_hold_release(holds[i], true);
    }
    assert_true(store_held_bytes(store) == 0 && store_held_broadcasts(store) == 0);
    assert_false(reads(4, "e"));
}

static void live_bytes__pass_to_the_cache_and_join_held_ones(void **state)
{
    (void)state;
    close_store();
    open_store(1u << 20, 0);
    struct store_hold *last = hold(0, "abc");
    store_hold_release(hold(0, "abc"), true);
    store_hold_release(last, false);
    store_hold_release(hold(6, "ghi"), false);
    struct store_hold *h = hold(3, "def");
    assert_true(reads(0, "abcdef") && !reads(6, "ghi"));
    store_hold_release(h, false);
}

static int put_live(const char *object)
{
    const struct store_access access = {.object = object, .priority = STORE_LIVE};
    struct http_body *body = http_body_copy("abc", 3);
    int status = 1;
    assert_int_equal(store_put_start(store, &access, body, set_status, &status, NULL, NULL), 0);
    http_body_unref(body);
    while (status == 1) {
        uv_run(&loop, UV_RUN_ONCE);
    }
    return status;
}

static void full_disk__still_takes_init_segments(void **state)
{
    (void)state;
    close_store();
    open_store(0, INT64_MAX);
    assert_int_equal(put_live(OBJECT), WEIR_ENOSPC);
    assert_int_equal(put_live("00000000000000ab/init-1.mp4"), 0);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(reads__find_ranges_until_their_last_release, setup,
                                        teardown),
        cmocka_unit_test_setup_teardown(live_bytes__pass_to_the_cache_and_join_held_ones, setup,
                                        teardown),
        cmocka_unit_test_setup_teardown(full_disk__still_takes_init_segments, setup, teardown),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
