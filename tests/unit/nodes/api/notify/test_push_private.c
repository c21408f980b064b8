/* The walk over a kind of private records, which another node can continue. */
#include "../../../views/feed.h"

#include <stdio.h>
#include <string.h>

#include "log/batch.h"
#include "proto/messages.h"
#include "views/accounts/private.h"

#define DEVICES 100

struct fixture {
    char dir[64];
    struct views *views;
};

/* Two records of a user are in different partitions. */
static void put(struct fixture *f, const char *name, const char *content)
{
    struct bytes packed;
    struct error err;
    uint32_t partition = strchr(name, '1') != NULL;
    Weir__PrivateDevice m = WEIR__PRIVATE_DEVICE__INIT;
    Weir__PrivateRecord r = WEIR__PRIVATE_RECORD__INIT;
    m.content.data = (uint8_t *)(uintptr_t)content;
    m.content.len = strlen(content);
    r.name = message_text(name);
    r.body_case = WEIR__PRIVATE_RECORD__BODY_DEVICE;
    r.device = &m;
    bytes_init(&packed, 1024);
    message_pack(&packed, &r.base);
    const struct batch_record record = {
        .offset = LOG_OFFSET(views_offset(f->views, VIEW_PRIVATE, partition)),
        .key_len = -1,
        .value = packed.data,
        .value_len = (int32_t)packed.len};
    assert_int_equal(views_feed(f->views, VIEW_PRIVATE, partition, &record, 1, &err), 0);
    bytes_close(&packed);
}

static void open_devices(struct fixture *f)
{
    static const uint32_t partitions[VIEW_TOPICS] = {[VIEW_PRIVATE] = 2};
    char name[PRIVATE_NAME_MAX + 1];
    struct error err;
    make_folder(f->dir);
    assert_int_equal(views_open_detached(NULL, f->dir, partitions, &f->views, &err), 0);
    for (unsigned i = 0; i < DEVICES; i++) {
        (void)snprintf(name, sizeof(name), "u%02u.d%u", i / 2, i % 2);
        put(f, name, "x");
    }
}

static void close_devices(struct fixture *f)
{
    views_close(f->views, NULL, NULL);
    remove_folder(f->dir);
}

struct seen {
    unsigned n;
    char last[PRIVATE_NAME_MAX + 1];
    int end; /* result for the record after `n` others */
    unsigned end_after;
};

static int see(void *data, const Weir__PrivateRecord *record)
{
    struct seen *s = data;
    if (s->end != 0 && s->n == s->end_after) {
        return s->end;
    }
    (void)snprintf(s->last, sizeof(s->last), "%s", record->name);
    s->n++;
    return 0;
}

static void private_slice__visits_each_record_once(void **state)
{
    struct fixture f;
    struct seen s = {0};
    struct private_place place = {0};
    unsigned slices = 1;
    (void)state;
    open_devices(&f);
    while (private_slice(f.views, WEIR__PRIVATE_RECORD__BODY_DEVICE, &place, 7, see, &s) == 1) {
        assert_int_equal(s.n, 7 * slices);
        slices++;
    }
    assert_int_equal(s.n, DEVICES);
    assert_int_equal(slices, DEVICES / 7 + 1);
    close_devices(&f);
}

static void private_slice__ignores_names_that_are_too_long(void **state)
{
    struct fixture f;
    struct seen s = {0};
    struct private_place place = {0};
    char name[600] = "";
    (void)state;
    open_devices(&f);
    memset(name, 'a', sizeof(name) - 1);
    name[PRIVATE_NAME_MAX] = '.';
    put(&f, name, "x"); /* longer than a key of the view */
    name[200] = '\0';
    put(&f, name, "x");
    assert_int_equal(
        private_slice(f.views, WEIR__PRIVATE_RECORD__BODY_DEVICE, &place, 2 * DEVICES, see, &s), 0);
    assert_int_equal(s.n, DEVICES);
    close_devices(&f);
}

static void private_slice__repeats_the_record_at_which_it_was_stopped(void **state)
{
    struct fixture f;
    struct seen s = {.end = 5, .end_after = 10};
    struct private_place place = {0}, copy;
    (void)state;
    open_devices(&f);
    assert_int_equal(private_slice(f.views, WEIR__PRIVATE_RECORD__BODY_DEVICE, &place, 50, see, &s),
                     5);
    copy = place;
    put(&f, place.name, ""); /* the last one visited is erased */
    s.end = 0;
    assert_int_equal(
        private_slice(f.views, WEIR__PRIVATE_RECORD__BODY_DEVICE, &copy, DEVICES, see, &s), 0);
    assert_int_equal(s.n, DEVICES);
    close_devices(&f);
}

static void private_each_of__visits_one_user(void **state)
{
    struct fixture f;
    struct seen s = {0};
    (void)state;
    open_devices(&f);
    put(&f, "u0", "x");
    put(&f, "u010.d0", "x");
    assert_int_equal(private_each_of(f.views, WEIR__PRIVATE_RECORD__BODY_DEVICE, "u01", see, &s),
                     0);
    assert_int_equal(s.n, 2);
    assert_non_null(strstr(s.last, "u01.d"));
    close_devices(&f);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(private_slice__visits_each_record_once),
        cmocka_unit_test(private_slice__ignores_names_that_are_too_long),
        cmocka_unit_test(private_slice__repeats_the_record_at_which_it_was_stopped),
        cmocka_unit_test(private_each_of__visits_one_user),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
