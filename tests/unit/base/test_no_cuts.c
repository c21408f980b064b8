/* tests/no_cuts.c finds a planted cut. */
#include <sanitizer/common_interface_defs.h>
#include <setjmp.h>
#include <signal.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/wait.h>
#include <unistd.h>

#include <cmocka.h>

#include "base/text/strbuf.h"

static void copy_name(const char *name)
{
    char out[4];
    (void)snprintf(out, sizeof(out), "%s", name);
}

static void fitting_and_shortened_texts__pass(void **state)
{
    (void)state;
    char out[4];
    copy_name("bob");
    assert_int_equal(str_shorten(out, sizeof(out), "%s", "bobs"), 3);
}

static void cut__ends_the_process_with_a_report(void **state)
{
    (void)state;
    char dir[] = "/tmp/weir-cuts-XXXXXX";
    char path[64];
    assert_non_null(mkdtemp(dir));
    pid_t child = fork();
    if (child == 0) {
        (void)snprintf(path, sizeof(path), "%s/report", dir);
        __sanitizer_set_report_path(path);
        copy_name("bobs");
        _exit(0);
    }
    int status = 0;
    assert_int_equal(waitpid(child, &status, 0), child);
    assert_true(WIFSIGNALED(status) && WTERMSIG(status) == SIGABRT);

    char report[4096] = "";
    (void)snprintf(path, sizeof(path), "%s/report.%d", dir, (int)child);
    FILE *file = fopen(path, "re");
    assert_non_null(file);
    assert_true(fread(report, 1, sizeof(report) - 1, file) > 0);
    assert_int_equal(fclose(file), 0);
    assert_int_equal(unlink(path), 0);
    assert_int_equal(rmdir(dir), 0);
    assert_non_null(strstr(report, "snprintf has cut 4 bytes to 3"));
    assert_non_null(strstr(report, "#1 "));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(fitting_and_shortened_texts__pass),
        cmocka_unit_test(cut__ends_the_process_with_a_report),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
