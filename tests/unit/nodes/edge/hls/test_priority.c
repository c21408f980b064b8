/* The priority with which requests reach the store. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "../edge_node.h"
#include "store/priority.h"

#define OBJECT_PATH "/internal/store/" BROADCAST "/x?position=0"

static enum store_priority priority;
static bool is_put, is_cancelled;

__typeof__(store_get_start) __wrap_store_get_start;
__typeof__(store_put_start) __wrap_store_put_start;
__typeof__(store_request_cancel) __wrap_store_request_cancel;

int __wrap_store_get_start(struct store *store, const struct store_access *access, uint64_t size,
                           store_get_cb cb, void *data, struct store_request **ret_request,
                           struct error *err)
{
    (void)store;
    (void)size;
    (void)cb;
    (void)data;
    (void)ret_request;
    priority = access->priority;
    return error_set(err, WEIR_EBUSY, "busy");
}

/* It never ends. */
int __wrap_store_put_start(struct store *store, const struct store_access *access,
                           struct http_body *bytes, store_put_cb cb, void *data,
                           struct store_request **ret_request, struct error *err)
{
    (void)store;
    (void)bytes;
    (void)cb;
    (void)data;
    (void)err;
    priority = access->priority;
    is_put = true;
    *ret_request = (void *)&is_put;
    return 0;
}

void __wrap_store_request_cancel(struct store_request *abandoned)
{
    assert_ptr_equal(abandoned, &is_put);
    is_cancelled = true;
}

static void assert_video_is(enum store_priority expected)
{
    static const char *const paths[] = {BROADCAST "/source/part-0.1.m4s",
                                        BROADCAST "/source/seg-0.m4s",
                                        BROADCAST "/source/init-0.mp4"};
    for (unsigned i = 0; i < 3; i++) {
        priority = expected == STORE_LIVE ? STORE_BACKGROUND : STORE_LIVE;
        get(paths[i], 503);
        assert_int_equal(priority, expected);
    }
}

static void video__is_live_until_its_broadcast_ends(void **state)
{
    (void)state;
    feed_live(&f);
    feed_segments(&f, 0, 0, 1);
    assert_video_is(STORE_LIVE);
    assert_int_equal(feed_end(&f, f.session), VERDICT_OK);
    assert_video_is(STORE_BACKGROUND);
}

static void abandon_put(const char *path)
{
    static struct reply r;
    is_put = is_cancelled = false;
    request(&r, "PUT", path, "X-Weir-Secret: " SECRET "\r\n", "part");
    run_until(&is_put);
    http_call_cancel(r.call);
    run_until(&is_cancelled);
}

static void put__has_its_senders_priority_and_ends_with_its_connection(void **state)
{
    (void)state;
    abandon_put(OBJECT_PATH);
    assert_int_equal(priority, STORE_LIVE);
    abandon_put(OBJECT_PATH "&background=1");
    assert_int_equal(priority, STORE_BACKGROUND);
}

#define TEST(t) cmocka_unit_test_setup_teardown(t, edge_setup, edge_teardown)
int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(video__is_live_until_its_broadcast_ends),
        TEST(put__has_its_senders_priority_and_ends_with_its_connection),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
