/* RocksDB on a disk that hangs or is full: the views pause, and no call waits. */
#include "feed.h"

#include <pthread.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/statvfs.h>
#include <sys/syscall.h>
#include <unistd.h>

#include <uv.h>

#include "../run_until.h"
#include "base/env_uv.h"
#include "fake_log.h"
#include "views/priv.h"

#define VALUE_BYTES (1u << 20)
#define VALUES_MAX  200
#define VALUES_MORE 20 /* than RocksDB would take by itself */
#define HANG_S      120

static uv_loop_t loop;
static pthread_rwlock_t disk = PTHREAD_RWLOCK_INITIALIZER; /* locked for writing: it hangs */

/* Replaces the C library's, also for RocksDB. */
__attribute__((visibility("default"))) int fdatasync(int fildes)
{
    (void)pthread_rwlock_rdlock(&disk);
    (void)pthread_rwlock_unlock(&disk);
    return (int)syscall(SYS_fdatasync, fildes);
}

static bool is_full;

__typeof__(statvfs) __real_statvfs, __wrap_statvfs;
int __wrap_statvfs(const char *path, struct statvfs *st)
{
    int rc = __real_statvfs(path, st);
    if (is_full) {
        st->f_bavail = 0;
    }
    return rc;
}

static void write_value(struct view_store *s, unsigned number)
{
    static const uint8_t value[VALUE_BYTES];
    const uint8_t key[] = {0xfe, (uint8_t)number};
    view_store_put(s, key, sizeof(key), value, sizeof(value));
    assert_int_equal(view_store_write(s, NULL), 0);
}

static void set_flag(void *data)
{
    *(bool *)data = true;
}

static char dir[32];
static struct env *env;
static struct views *views;

static void open_views(void)
{
    (void)snprintf(dir, sizeof(dir), "/tmp/weir-stuck-XXXXXX");
    assert_non_null(mkdtemp(dir));
    assert_int_equal(uv_loop_init(&loop), 0);
    assert_int_equal(env_uv_new(&loop, &env, NULL), 0);
    fake_log_open(env);
    assert_int_equal(views_open(env, fake_log_client(), dir, &views, NULL), 0);
    RUN_UNTIL(views_ready(views));
}

static void close_views(void)
{
    char command[64];
    bool closed = false;
    views_close(views, set_flag, &closed);
    RUN_UNTIL(closed);
    fake_log_close();
    env_uv_free(env);
    assert_int_equal(uv_loop_close(&loop), 0);
    (void)snprintf(command, sizeof(command), "rm -rf %s", dir);
    assert_int_equal(system(command), 0);
}

static void views__pause_while_the_disk_hangs(void **state)
{
    (void)state;
    open_views();
    struct view_store *store = views->store;
    const struct view_partition *p = view_partition_get(views, VIEW_ACCOUNTS, 0);

    assert_int_equal(pthread_rwlock_wrlock(&disk), 0);
    unsigned n = 0;
    while (!view_store_congested(store)) {
        assert_true(n < VALUES_MAX);
        write_value(store, n++);
    }
    for (unsigned i = 0; i < VALUES_MORE; i++) {
        write_value(store, n++);
    }
    view_store_flush(store);
    fake_log_rules("accounts", VIEW_RULES_NEWEST);
    RUN_UNTIL(p->stalled && p->consumer == NULL);
    assert_int_equal(p->next, 0);
    assert_false(views->damaged);

    assert_int_equal(pthread_rwlock_unlock(&disk), 0);
    RUN_UNTIL(p->next == 1);
    assert_ptr_equal(views->store, store);
    close_views();
}

static void views__stay_open_while_the_disk_is_full(void **state)
{
    (void)state;
    open_views();
    is_full = true;
    fake_log_rules("accounts", VIEW_RULES_NEWEST);
    RUN_UNTIL(views_offset(views, VIEW_ACCOUNTS, 0) == 1);
    views->ticks = VIEW_FLUSH_TICKS - 1;
    RUN_UNTIL(views->ticks > VIEW_FLUSH_TICKS);
    assert_true(views->dirty);

    views->damaged = true;
    const uint32_t ticks = views->ticks;
    RUN_UNTIL(views->ticks > ticks);
    assert_true(views->store != NULL && views_ready(views));
    is_full = false;
    RUN_UNTIL(!views->damaged && views_ready(views));
    close_views();
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(views__stay_open_while_the_disk_is_full),
                                       cmocka_unit_test(views__pause_while_the_disk_hangs)};
    (void)alarm(HANG_S); /* ends a call that waits for the disk */
    return cmocka_run_group_tests(tests, NULL, NULL);
}
