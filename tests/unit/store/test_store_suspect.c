/* Which objects may be incomplete, and the functions for completing them. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include <cmocka.h>
#include <uv.h>

#include "store_fixture.h"

#define CACHE_BYTES (1 << 20)

static int setup(void **state)
{
    (void)state;
    begin(CACHE_BYTES);
    return 0;
}

struct result {
    bool done;
    int status;
    char text[16];
};

static void put_done(void *data, int status)
{
    struct result *r = data;
    r->done = true;
    r->status = status;
}

static void get_done(void *data, int status, struct http_body *body)
{
    struct result *r = data;
    put_done(data, status);
    if (body != NULL) {
        memcpy(r->text, body->data, body->len);
    }
}

static void wait_for(const struct result *r)
{
    while (!r->done) {
        uv_run(&loop, UV_RUN_ONCE);
    }
}

static void put_start(uint64_t position, const char *text, bool quiet, struct result *r)
{
    struct http_body *body = http_body_copy(text, strlen(text));
    int rc = quiet ? store_put_quiet(store, OBJECT, position, body, put_done, r, NULL)
                   : store_put(store, OBJECT, position, body, put_done, r, NULL);
    assert_int_equal(rc, 0);
    http_body_unref(body);
}

static void put(uint64_t position, const char *text)
{
    struct result r = {0};
    put_start(position, text, false, &r);
    wait_for(&r);
    assert_int_equal(r.status, 0);
}

static void looked(struct store_scan *look, int status)
{
    struct result *r = look->data;
    r->status = status;
    r->done = true;
}

static int scan(uint64_t *ret_size, bool *ret_suspect)
{
    struct result r = {0};
    struct store_scan l = {.data = &r};
    assert_int_equal(store_scan_start(store, OBJECT, &l, looked), 0);
    assert_false(r.done);
    wait_for(&r);
    *ret_size = l.size;
    *ret_suspect = l.suspect;
    return r.status;
}

static void assert_scan(int status, uint64_t size, bool suspect)
{
    uint64_t is = 99;
    bool is_suspect = !suspect;
    assert_int_equal(scan(&is, &is_suspect), status);
    assert_int_equal(is, size);
    assert_int_equal(is_suspect, suspect);
}

static void scan__returns_the_size(void **state)
{
    (void)state;
    assert_scan(WEIR_ENOTFOUND, 0, false);
    put(0, "abc");
    put(3, "def");
    assert_scan(0, 6, false);
    close_store();
    open_store(CACHE_BYTES, 0);
    assert_scan(0, 6, false);
}

static void put__after_the_end_leaves_the_object_suspect_until_trusted(void **state)
{
    (void)state;
    put(0, "abc");
    put(4, "efg");
    assert_scan(0, 7, true);
    close_store();
    open_store(CACHE_BYTES, 0);
    assert_scan(0, 7, true);
    put(3, "d"); /* only reading the object shows that the gap is closed */
    assert_scan(0, 7, true);
    assert_int_equal(change(store_trust, OBJECT), 0);
    assert_scan(0, 7, false);
    assert_int_equal(change(store_trust, OBJECT), 0);
}

static void put__without_the_start_of_an_object_leaves_it_suspect(void **state)
{
    (void)state;
    put(3, "def");
    assert_scan(0, 6, true);
}

static void put__after_one_in_flight_does_not_leave_the_object_suspect(void **state)
{
    (void)state;
    struct result a = {0}, b = {0};
    put_start(0, "abc", false, &a);
    put_start(3, "def", false, &b);
    wait_for(&a);
    wait_for(&b);
    assert_scan(0, 6, false);
}

static void put__that_fails_leaves_the_object_suspect(void **state)
{
    (void)state;
    char path[128];
    put(0, "abc");
    (void)snprintf(path, sizeof(path), "%s/00/" OBJECT, dir);
    assert_int_equal(change(store_remove, OBJECT), 0);
    assert_int_equal(symlink("/dev/full", path), 0);
    struct result r = {0};
    put_start(0, "abc", false, &r);
    wait_for(&r);
    assert_int_equal(r.status, WEIR_ENOSPC);
    assert_int_equal(unlink(path), 0);
    assert_scan(WEIR_ENOTFOUND, 0, true);
}

static void suspect__comes_before_the_object(void **state)
{
    (void)state;
    assert_int_equal(change(store_suspect, OBJECT), 0);
    assert_scan(WEIR_ENOTFOUND, 0, true);
    put(0, "abc");
    assert_scan(0, 3, true);
    assert_int_equal(change(store_suspect, OBJECT), 0);
}

static void quiet__reads_the_disk_and_caches_nothing(void **state)
{
    (void)state;
    struct result r = {0};
    put_start(0, "abc", true, &r);
    wait_for(&r);
    assert_null(store_cached(store, OBJECT, 0, 3));
    put(0, "abc");
    char path[128];
    (void)snprintf(path, sizeof(path), "%s/00/" OBJECT, dir);
    FILE *f = fopen(path, "r+");
    assert_non_null(f);
    assert_int_equal(fputc('X', f), 'X');
    assert_int_equal(fclose(f), 0);
    struct result g = {0};
    assert_int_equal(store_get_quiet(store, OBJECT, 0, 3, get_done, &g, NULL), 0);
    wait_for(&g);
    assert_string_equal(g.text, "Xbc");
}

static void remove__deletes_object_and_suspect_mark_unless_in_use(void **state)
{
    (void)state;
    struct result r = {0};
    assert_int_equal(change(store_remove, OBJECT), WEIR_ENOTFOUND);
    put_start(3, "def", false, &r);
    assert_int_equal(change(store_remove, OBJECT), WEIR_EBUSY);
    wait_for(&r);
    assert_int_equal(change(store_remove, OBJECT), 0);
    assert_scan(WEIR_ENOTFOUND, 0, false);
    put(0, "new");
    assert_scan(0, 3, false);
}

#define TEST(f) cmocka_unit_test_setup_teardown(f, setup, teardown)
int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(scan__returns_the_size),
        TEST(put__after_the_end_leaves_the_object_suspect_until_trusted),
        TEST(put__without_the_start_of_an_object_leaves_it_suspect),
        TEST(put__after_one_in_flight_does_not_leave_the_object_suspect),
        TEST(put__that_fails_leaves_the_object_suspect),
        TEST(suspect__comes_before_the_object),
        TEST(quiet__reads_the_disk_and_caches_nothing),
        TEST(remove__deletes_object_and_suspect_mark_unless_in_use),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
