#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/un.h>
#include <unistd.h>

#include <cmocka.h>

#include "base/system/systemd.h"

static void notifications__reach_the_socket(void **state)
{
    struct sockaddr_un at = {.sun_family = AF_UNIX};
    char message[16] = "";
    (void)state;
    int n = snprintf(at.sun_path, sizeof(at.sun_path), "@weir-test-%d", getpid());
    assert_int_equal(setenv("NOTIFY_SOCKET", at.sun_path, 1), 0);
    at.sun_path[0] = '\0';
    int fd = socket(AF_UNIX, SOCK_DGRAM, 0);
    socklen_t len = (socklen_t)(sizeof(at.sun_family) + (size_t)n);
    assert_int_equal(bind(fd, (struct sockaddr *)&at, len), 0);
    systemd_notify_ready();
    assert_true(recv(fd, message, sizeof(message) - 1, MSG_DONTWAIT) > 0);
    assert_string_equal(message, "READY=1");
    char status[32] = "";
    systemd_notify_status("waiting\nREADY=1");
    assert_true(recv(fd, status, sizeof(status) - 1, MSG_DONTWAIT) > 0);
    assert_string_equal(status, "STATUS=waiting");
    (void)close(fd);
}

static const char *error_prefix(uintmax_t device, uintmax_t inode)
{
    char journal[48];
    (void)snprintf(journal, sizeof(journal), "%ju:%ju", device, inode);
    assert_int_equal(setenv("JOURNAL_STREAM", journal, 1), 0);
    systemd_detect_journal();
    return systemd_priority(LOG_ERROR);
}

static void priorities__are_only_for_the_journal(void **state)
{
    struct stat own;
    (void)state;
    assert_int_equal(fstat(STDERR_FILENO, &own), 0);
    assert_string_equal(error_prefix(own.st_dev, own.st_ino), "<3>");
    assert_string_equal(error_prefix(own.st_dev, own.st_ino + 1), "");
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(notifications__reach_the_socket),
        cmocka_unit_test(priorities__are_only_for_the_journal),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
