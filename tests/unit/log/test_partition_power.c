/* Power failures under the real env's direct writes (base/uv/direct.h), which fault_env replaces.
 *
 * The disk is always busy, so bulk appends have no zeros ahead. Before each sync the power fails in
 * a copy of the folder: each sector is as at the file's last sync, or as it is now. Reserved space
 * reads as zeros until the file system has noted the write, so a sector can be lost although later
 * ones stay. Requests run on the test's thread, so that nothing changes during the copy. */
#include <fcntl.h>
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

#include "base/uv/priv.h"
#include "log/damage.h"

#define SECTOR       512
#define BLOCK        4096
#define FILE_BYTES   (256u << 10)
#define FILES_MAX    16
#define GROUP        5    /* entries of an append */
#define BULK_LEN     9001 /* of an entry */
#define SMALL_LEN    301
#define N_GROUPS     16
#define SMALL_GROUPS 8 /* each one in so many is small, and has zeros ahead */

enum loss { LOSS_ALL, LOSS_FIRST_SECTOR, LOSS_END, LOSS_BLOCKS, LOSS_SECTORS, LOSS_NONE, LOSSES };

struct image {
    ino_t inode;
    size_t size;
    uint8_t data[FILE_BYTES];
};

static uv_loop_t loop;
static struct env *env;
static struct env_ops ops;
static struct partition_options options;
static char dir[64], copy_dir[64];
static struct image synced[FILES_MAX];
static uint64_t acked;
static size_t written_bytes;
static unsigned n_torn; /* recoveries that kept only a part of an append */
static bool is_watching;

/* --- The disk --- */

static struct image *synced_image(int fd)
{
    struct stat st;
    unsigned i = 0;
    assert_int_equal(fstat(fd, &st), 0);
    assert_in_range(st.st_size, 0, FILE_BYTES);
    while (synced[i].inode != 0 && synced[i].inode != st.st_ino) {
        assert_true(++i < FILES_MAX);
    }
    synced[i].inode = st.st_ino;
    return &synced[i];
}

static void read_image(int fd, struct image *image)
{
    ssize_t n = pread(fd, image->data, FILE_BYTES, 0);
    assert_true(n >= 0);
    image->size = (size_t)n;
    memset(image->data + n, 0, FILE_BYTES - image->size);
}

static void fail_power(void);

int __wrap_fdatasync(int fd);
int __wrap_fdatasync(int fd)
{
    if (is_watching) {
        fail_power();
        read_image(fd, synced_image(fd));
    }
    return 0;
}

__typeof__(pwritev) __real_pwritev, __wrap_pwritev;
ssize_t __wrap_pwritev(int fd, const struct iovec *iov, int n, off_t at)
{
    ssize_t written = __real_pwritev(fd, iov, n, at);
    written_bytes += (size_t)written;
    return written;
}

/* The file system of /tmp may refuse O_DIRECT. */
int __wrap_open(const char *path, int flags, ...);
int __wrap_open(const char *path, int flags, ...)
{
    return openat(AT_FDCWD, path, flags & ~O_DIRECT, 0600);
}

static void on_performed(struct env_defer *defer)
{
    struct env_io *io = defer->data;
    free(defer);
    io->cb(io, io->status);
}

static void perform_now(struct env *of, struct env_file *file, const char *path, struct env_io *io,
                        enum env_io_kind kind)
{
    struct env_uv_file by_name = {.base.env = of, .fd = -1};
    struct env_defer *defer = calloc(1, sizeof(*defer));
    assert_non_null(defer);
    io->impl[0] = (void *)(uintptr_t)kind;
    io->impl[1] = (void *)(uintptr_t)path;
    io->status = disk_perform(
        file != NULL ? container_of(file, struct env_uv_file, base) : &by_name, io, true);
    defer->data = io;
    env_defer(of, defer, on_performed);
}

/* --- The failure --- */

/* `n_before`: changed sectors of the file before this one. */
static bool is_lost(enum loss loss, size_t at, unsigned n_before)
{
    switch (loss) {
    case LOSS_ALL:
        return true;
    case LOSS_FIRST_SECTOR:
        return n_before == 0;
    case LOSS_END:
        return n_before >= 2 * BULK_LEN / SECTOR + 5;
    case LOSS_BLOCKS:
        return at / BLOCK % 7 == 0;
    case LOSS_SECTORS:
        return at / SECTOR % 2 == 0;
    default:
        return false;
    }
}

static int copy_torn(void *data, const char *name)
{
    static struct image now;
    enum loss loss = *(const enum loss *)data;
    unsigned n_changed = 0;
    char path[512];
    (void)snprintf(path, sizeof(path), "%s/%s", dir, name);
    int fd = open(path, O_RDONLY | O_CLOEXEC);
    const struct image *before = synced_image(fd);
    read_image(fd, &now);
    assert_int_equal(close(fd), 0);
    for (size_t at = 0; at < now.size; at += SECTOR) {
        if (memcmp(now.data + at, before->data + at, SECTOR) != 0 &&
            is_lost(loss, at, n_changed++)) {
            memcpy(now.data + at, before->data + at, SECTOR);
        }
    }
    size_t size = loss == LOSS_ALL ? before->size : now.size;
    (void)snprintf(path, sizeof(path), "%s/%s", copy_dir, name);
    fd = open(path, O_WRONLY | O_CREAT | O_CLOEXEC, 0600);
    assert_int_equal(write(fd, now.data, size), size);
    return close(fd);
}

static int remove_file(void *folder, const char *name)
{
    char path[512];
    (void)snprintf(path, sizeof(path), "%s/%s", (const char *)folder, name);
    return unlink(path);
}

/* Returns the length. No byte is zero, so every lost sector shows. */
static uint32_t make_payload(uint64_t index, uint8_t ret_payload[BULK_LEN])
{
    uint32_t len = (index - 1) / GROUP % SMALL_GROUPS == 3 ? SMALL_LEN : BULK_LEN;
    for (uint32_t i = 0; i < len; i++) {
        ret_payload[i] = (uint8_t)(1 + (index + i) % 251);
    }
    return len;
}

static int check_entry(void *data, const struct partition_entry *e)
{
    uint64_t *n_read = data;
    uint8_t payload[BULK_LEN];
    assert_int_equal(e->index.v, ++*n_read);
    assert_int_equal(e->len, make_payload(e->index.v, payload));
    assert_int_equal(memcmp(e->payload, payload, e->len), 0);
    return 0;
}

static void check_recovery(void)
{
    struct error err = {0};
    struct partition *p = NULL;
    struct partition_meta meta;
    uint64_t n_read = 0;
    if (partition_open(env, copy_dir, &options, &p, &err) != 0) {
        fail_msg("%s", err.text);
    }
    partition_meta(p, &meta);
    assert_false(meta.recovering);
    assert_false(partition_damaged(p));
    uint64_t last = partition_last_index(p).v;
    assert_in_range(last, acked, acked + GROUP);
    if (last > 0) {
        assert_int_equal(partition_read(p, LOG_INDEX(1), UINT64_MAX, check_entry, &n_read, &err),
                         0);
    }
    assert_int_equal(n_read, last);
    n_torn += last % GROUP != 0;
    partition_close(p);
}

static void fail_power(void)
{
    is_watching = false;
    for (enum loss loss = 0; loss < LOSSES; loss++) {
        assert_int_equal(env_dir_list(env, dir, copy_torn, &loss, NULL), 0);
        check_recovery();
        assert_int_equal(env_dir_list(env, copy_dir, remove_file, copy_dir, NULL), 0);
    }
    is_watching = true;
}

/* --- The test --- */

static void on_appended(struct partition_append *req, int status)
{
    assert_int_equal(status, 0);
    acked += req->n;
}

static void append_group(struct partition *p)
{
    static uint8_t payloads[GROUP][BULK_LEN];
    struct log_entry entries[GROUP];
    struct partition_append req = {.entries = entries, .n = GROUP};
    for (unsigned i = 0; i < GROUP; i++) {
        uint32_t len = make_payload(acked + 1 + i, payloads[i]);
        entries[i] = (struct log_entry){LOG_TERM(1), LOG_ENTRY_CONFIG, payloads[i], len};
    }
    partition_append(p, &req, on_appended);
    while (partition_busy(p)) {
        (void)uv_run(&loop, UV_RUN_ONCE);
    }
}

static void append_through_power_failures(bool on_demand)
{
    struct partition *p = NULL;
    unsigned n_without_zeros = 0;
    options = (struct partition_options){.segment_bytes = FILE_BYTES, .on_demand = on_demand};
    is_watching = true;
    assert_int_equal(partition_open(env, dir, &options, &p, NULL), 0);
    for (unsigned i = 0; i < N_GROUPS; i++) {
        written_bytes = 0;
        append_group(p);
        n_without_zeros +=
            written_bytes > GROUP * BULK_LEN && written_bytes < GROUP * BULK_LEN + 3 * BLOCK;
        fail_power();
    }
    is_watching = false;
    partition_close(p);
    assert_true(n_without_zeros >= N_GROUPS / 2);
    assert_true(n_torn >= N_GROUPS / 2);
}

static void bulk_appends__survive_power_failures(void **state)
{
    (void)state;
    append_through_power_failures(false);
}

static void bulk_appends__survive_power_failures_in_a_growing_file(void **state)
{
    (void)state;
    append_through_power_failures(true);
}

static int setup(void **state)
{
    (void)state;
    (void)snprintf(dir, sizeof(dir), "/tmp/weir-power-XXXXXX");
    memcpy(copy_dir, dir, sizeof(dir));
    assert_non_null(mkdtemp(dir));
    assert_non_null(mkdtemp(copy_dir));
    assert_int_equal(uv_loop_init(&loop), 0);
    assert_int_equal(env_uv_new(&loop, &env, NULL), 0);
    ops = *env->ops;
    ops.io_start = perform_now;
    env->ops = &ops;
    memset(synced, 0, sizeof(synced));
    acked = n_torn = 0;
    return 0;
}

static int teardown(void **state)
{
    (void)state;
    (void)uv_run(&loop, UV_RUN_NOWAIT);
    assert_int_equal(env_dir_list(env, dir, remove_file, dir, NULL), 0);
    assert_int_equal(rmdir(dir), 0);
    assert_int_equal(rmdir(copy_dir), 0);
    env_uv_free(env);
    direct_thread_end();
    return uv_loop_close(&loop);
}

#define TEST(f) cmocka_unit_test_setup_teardown(f, setup, teardown)
int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(bulk_appends__survive_power_failures),
        TEST(bulk_appends__survive_power_failures_in_a_growing_file),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
