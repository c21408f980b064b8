/* A reader of standard error that stands still. */
#include <fcntl.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

#include <cmocka.h>

#include "base/logging.h"
#include "base/metrics.h"

#define LINES 20000 /* more than a pipe or socket holds */

static void assert_lines_are_dropped(const int ends[2])
{
    char text[4096];
    int saved = dup(STDERR_FILENO);
    assert_int_equal(dup2(ends[1], STDERR_FILENO), STDERR_FILENO);
    log_never_wait();
    const struct metric *dropped = metric_counter("weir_logging_dropped_total", "", "");
    int64_t before = metric_value(dropped), lines = 0;
    for (int i = 0; i < LINES; i++) {
        log_error("something", "number=%d", i);
    }
    int flags = fcntl(STDERR_FILENO, F_GETFL);
    assert_int_equal(dup2(saved, STDERR_FILENO), STDERR_FILENO);
    assert_int_equal(flags & O_NONBLOCK, 0); /* other processes share it */
    assert_int_equal(fcntl(ends[0], F_SETFL, O_NONBLOCK), 0);
    for (ssize_t n; (n = read(ends[0], text, sizeof(text))) > 0;) {
        for (ssize_t i = 0; i < n; i++) {
            lines += text[i] == '\n';
        }
    }
    assert_in_range(lines, 1, LINES - 1);
    assert_int_equal(lines + metric_value(dropped) - before, LINES);
    (void)close(saved);
    (void)close(ends[0]);
    (void)close(ends[1]);
}

static void full_pipe__drops_and_counts_lines(void **state)
{
    int ends[2];
    (void)state;
    assert_int_equal(pipe(ends), 0);
    assert_lines_are_dropped(ends);
}

static void full_socket__drops_and_counts_lines(void **state)
{
    int ends[2];
    (void)state;
    assert_int_equal(socketpair(AF_UNIX, SOCK_STREAM, 0, ends), 0);
    assert_lines_are_dropped(ends);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(full_pipe__drops_and_counts_lines),
        cmocka_unit_test(full_socket__drops_and_counts_lines),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
