/* RocksDB on a disk that hangs: the views pause, and no call waits. */
#include "feed.h"

#include <pthread.h>
#include <stdio.h>
#include <stdlib.h>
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

static void views__pause_while_the_disk_hangs(void **state)
{
    char dir[] = "/tmp/weir-stuck-XXXXXX", command[64];
    struct env *env = NULL;
    struct views *views = NULL;
    bool closed = false;
    (void)state;
    assert_non_null(mkdtemp(dir));
    assert_int_equal(uv_loop_init(&loop), 0);
    assert_int_equal(env_uv_new(&loop, &env, NULL), 0);
    fake_log_open(env);
    assert_int_equal(views_open(env, fake_log_client(), dir, &views, NULL), 0);
    RUN_UNTIL(views_ready(views));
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
    views_close(views, set_flag, &closed);
    RUN_UNTIL(closed);
    fake_log_close();
    env_uv_free(env);
    assert_int_equal(uv_loop_close(&loop), 0);
    (void)snprintf(command, sizeof(command), "rm -rf %s", dir);
    assert_int_equal(system(command), 0);
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(views__pause_while_the_disk_hangs)};
    (void)alarm(HANG_S); /* ends a call that waits for the disk */
    return cmocka_run_group_tests(tests, NULL, NULL);
}
