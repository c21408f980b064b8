/* Names of targets, mount points, and the owner of new files. */
#include <fcntl.h>
#include <ftw.h>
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

#include "base/env_loop.h"
#include "clients/backup/environment/folder_place.h"
#include "clients/backup/target.h"

#define NOBODY 65534

static char top[] = "/tmp/weirplacesXXXXXX";
static struct error err;
static int former_root = -1;

static int enter_top(void **state)
{
    (void)state;
    return mkdtemp(top) == NULL || chmod(top, 0755) != 0 || chdir(top) != 0;
}

static int remove_one(const char *path, const struct stat *st, int type, struct FTW *walk)
{
    (void)st;
    (void)type;
    (void)walk;
    return remove(path);
}

static int remove_top(void **state)
{
    (void)state;
    return nftw(top, remove_one, 8, FTW_DEPTH | FTW_PHYS);
}

static int try_open(const char *location)
{
    struct target *t = NULL;
    int rc = target_open(&(struct target_options){.location = location}, &t, &err);
    target_close(t);
    return rc;
}

static void name_of_a_remote_place__is_no_folder(void **state)
{
    static const char *const refused[] = {
        "127.0.0.1:9000/b/f", "s3:b/f",        "user@host:/srv",
        "host:backup",        "[::1]:9000/b",  "s3:/b",
        "https:/host/b",      "https//host/b", "s3.example.test/b",
        "b.s3.example.test",  "10.0.0.5/b",    "10.0.0.5",
        "localhost/b",        "//nas/share",   "\\\\nas\\share",
        "user@host",          "~/backup",      "$TARGET",
        "TARGET=/mnt/b",      "\"/mnt/a\"",    " /mnt/a",
        "arn:aws:s3:::b",     "D:\\backup"};
    static const char *const folders[] = {
        "backup",         "a/b:c",   "./host:backup", "../a.b/c",
        "/mnt/a@b:c",     "//tmp/a", "weir.backup",   "old.d/weir",
        ".hidden/weir",   ".",       "file:///mnt/a", "weir-2001-02-03T04:05:06",
        "my backups/site"};
    (void)state;
    assert_int_equal(mkdir("old.d", 0700), 0);
    for (size_t i = 0; i < sizeof(refused) / sizeof(refused[0]); i++) {
        if (try_open(refused[i]) != WEIR_EINVAL || strstr(err.text, "s3://BUCKET") == NULL) {
            fail_msg("%s is accepted", refused[i]);
        }
    }
    for (size_t i = 0; i < sizeof(folders) / sizeof(folders[0]); i++) {
        if (try_open(folders[i]) != 0) {
            fail_msg("%s", err.text);
        }
    }
}

static void add_mount(const char *table, const char *point)
{
    FILE *file = fopen(table, "ae");
    assert_non_null(file);
    (void)fprintf(file, "# /dev/a %s ext4 defaults 0 0\n", top);
    (void)fprintf(file, "/dev/b\t%s/%s ext4 nofail 0 0\n", top, point);
    assert_int_equal(fclose(file), 0);
}

static void mount_point_without_its_disk__is_refused(void **state)
{
    static const char *const below[] = {"my disk", "./my disk//a/b/", "link/weir", "new-nas/weir",
                                        "disk/a"};
    const struct folder_mounts mounts = {.fstab = "fstab", .mounted = "mounted", .units = "."};
    char unit[128];
    (void)state;
    assert_int_equal(mkdir("my disk", 0700), 0);
    assert_int_equal(symlink("my disk", "link"), 0);
    assert_int_equal(mkdir("real", 0700), 0);
    assert_int_equal(symlink("real", "disk"), 0);
    (void)snprintf(unit, sizeof(unit), "tmp-%s-new\\x2dnas.mount", top + strlen("/tmp/"));
    add_mount(unit, "");
    add_mount("fstab", "my\\040disk/");
    add_mount("fstab", "disk");
    add_mount("mounted", "other");
    for (size_t i = 0; i < sizeof(below) / sizeof(below[0]); i++) {
        assert_int_equal(folder_place_check_mounted(below[i], &mounts, &err), WEIR_EIO);
    }
    assert_int_equal(folder_place_check_mounted("my disk2", &mounts, &err), 0);
    add_mount("mounted", "my\\040disk");
    add_mount("mounted", "new-nas");
    add_mount("mounted", "real");
    for (size_t i = 0; i < sizeof(below) / sizeof(below[0]); i++) {
        assert_int_equal(folder_place_check_mounted(below[i], &mounts, &err), 0);
    }
}

/* Another owner must reach the folder by its absolute path, but those above may be closed. */
static int make_top_the_root(void **state)
{
    (void)state;
    if (geteuid() != 0) {
        return 0;
    }
    former_root = open("/", O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    return former_root < 0 || chroot(top) != 0 || chdir("/") != 0;
}

static int restore_root(void **state)
{
    (void)state;
    return former_root >= 0 && (fchdir(former_root) != 0 || chroot(".") != 0 || chdir(top) != 0 ||
                                close(former_root) != 0);
}

/* Only root can differ from the owner. */
static void new_files__belong_to_the_owner_of_the_folder(void **state)
{
    static const char *const made[] = {"service/new", "service/new/lock", "service/new/data",
                                       "service/new/data/1"};
    const uid_t owner = geteuid() == 0 ? NOBODY : geteuid();
    struct env_loop *loop = NULL;
    struct target *t = NULL;
    struct stat st;
    (void)state;
    assert_int_equal(mkdir("service", 0700), 0);
    assert_int_equal(chown("service", owner, (gid_t)-1), 0);
    assert_int_equal(env_loop_new(&loop, NULL), 0);
    const struct target_options options = {.location = made[0], .env = env_loop_env(loop)};
    assert_int_equal(target_open(&options, &t, NULL), 0);
    assert_int_equal(target_lock(t, NULL), 0);
    assert_int_equal(target_put(t, "data/1", "x", 1, NULL), 0);
    target_close(t);
    env_loop_free(loop);
    for (size_t i = 0; i < sizeof(made) / sizeof(made[0]); i++) {
        assert_int_equal(stat(made[i], &st), 0);
        assert_int_equal(st.st_uid, owner);
    }
    assert_int_equal(mkdir("own", 0700), 0);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(name_of_a_remote_place__is_no_folder),
        cmocka_unit_test(mount_point_without_its_disk__is_refused),
        cmocka_unit_test_setup_teardown(new_files__belong_to_the_owner_of_the_folder,
                                        make_top_the_root, restore_root),
    };
    return cmocka_run_group_tests(tests, enter_top, remove_top);
}
