#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include <cmocka.h>

#include "nodes/program/data_access.h"

#define NOBODY 65534

static char dir[64];

static void shell(const char *command)
{
    char line[512];
    (void)snprintf(line, sizeof(line), "cd %s && %s", dir, command);
    assert_int_equal(system(line), 0);
}

static int setup(void **state)
{
    (void)state;
    (void)snprintf(dir, sizeof(dir), "/tmp/weir-access-XXXXXX");
    return mkdtemp(dir) == NULL || chdir(dir) != 0;
}

static int teardown(void **state)
{
    (void)state;
    shell("chmod -R u+rwx . && rm -r \"$PWD\"");
    return 0;
}

/* Root may change every file, so it checks as another user. The path is relative, because the
 * folders above may be closed to that user. */
static int check_files(enum data_access_depth depth, struct error *err)
{
    uid_t self = geteuid();
    assert_int_equal(seteuid(self == 0 ? NOBODY : self), 0);
    int rv = data_access_files(".", depth, err);
    assert_int_equal(seteuid(self), 0);
    return rv;
}

static void files__that_this_user_cannot_change_are_named(void **state)
{
    struct error err = {0};
    (void)state;
    shell("mkdir -p store/00/abc lost+found && touch store/00/abc/part && chmod -R a+rwX . && "
          "chmod 0 lost+found");
    assert_int_equal(check_files(DATA_ACCESS_ALL, &err), 0);
    shell("chmod 444 store/00/abc/part");
    assert_int_equal(check_files(DATA_ACCESS_QUICK, &err), 0);
    assert_int_equal(check_files(DATA_ACCESS_ALL, &err), WEIR_ECONFIG);
    assert_non_null(strstr(err.text, "store/00/abc/part"));
    shell("chmod 555 store/00/abc");
    assert_int_equal(check_files(DATA_ACCESS_QUICK, &err), WEIR_ECONFIG);
}

static void disk__that_is_not_mounted_is_named(void **state)
{
    char wanted[96], mounted[96];
    struct error err = {0};
    (void)state;
    (void)snprintf(wanted, sizeof(wanted), "%s/wanted", dir);
    (void)snprintf(mounted, sizeof(mounted), "%s/mounted", dir);
    shell("printf 'a / ext4 rw\\nb /srv ext4 rw\\n' | tee mounted >wanted && "
          "echo 'c /srv/video/ ext4 nofail' >>wanted");
    assert_int_equal(data_access_mount("/srv/weir", wanted, mounted, &err), 0);
    assert_int_equal(data_access_mount("/srv/videos", wanted, mounted, &err), 0);
    assert_int_equal(data_access_mount("/srv/video", wanted, mounted, &err), WEIR_ECONFIG);
    assert_int_equal(data_access_mount("/srv/video/weir", wanted, mounted, &err), WEIR_ECONFIG);
    assert_non_null(strstr(err.text, "and /srv/video of"));
    shell("echo 'c /srv/video ext4 rw' >>mounted");
    assert_int_equal(data_access_mount("/srv/video/weir", wanted, mounted, &err), 0);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(files__that_this_user_cannot_change_are_named, setup,
                                        teardown),
        cmocka_unit_test_setup_teardown(disk__that_is_not_mounted_is_named, setup, teardown),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
