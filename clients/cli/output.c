/* Standard output that may be closed, full, or without a reader. */
#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <string.h>
#include <unistd.h>

#include "clients/cli/cli.h"

#define ROOM_BYTES 4096

static bool reader_gone(void)
{
    struct pollfd p = {.fd = STDOUT_FILENO, .events = POLLOUT};
    return poll(&p, 1, 0) == 1 && (p.revents & POLLERR) != 0;
}

/* Reserves space after the end of the file, without changing its size. */
static bool has_room(void)
{
    off_t end = lseek(STDOUT_FILENO, 0, SEEK_END);
    return end < 0 || fallocate(STDOUT_FILENO, FALLOC_FL_KEEP_SIZE, end, ROOM_BYTES) == 0 ||
           (errno != ENOSPC && errno != EDQUOT && errno != EFBIG);
}

bool cli_output_ready(void)
{
    /* An empty write fails on a closed descriptor or a full device. */
    const char *why = write(STDOUT_FILENO, "", 0) < 0 || !has_room() ? strerror(errno)
                      : reader_gone()                                ? "its reader is gone"
                                                                     : NULL;
    if (why != NULL) {
        cli_fail(CLI_FAILED, "can't write to standard output: %s", why);
    }
    return why == NULL;
}

/* The first reason why output was lost; later calls don't return it. */
static int lost_errno;
static bool lacks_a_part;

static bool is_lost_write(int why)
{
    return why == ENOSPC || why == EDQUOT || why == EFBIG || why == EIO || why == EBADF;
}

bool cli_output_flush(void)
{
    /* If the buffer was full, an earlier write has failed and left nothing to flush. */
    int before = is_lost_write(errno) ? errno : 0;
    errno = 0;
    if (fflush(stdout) == 0 && ferror(stdout) == 0) {
        return true;
    }
    lost_errno = lost_errno != 0 ? lost_errno : errno != 0 ? errno : before;
    return false;
}

void cli_note_incomplete_output(void)
{
    lacks_a_part = true;
}

int cli_finish(int status)
{
    if (cli_output_flush()) {
        return lacks_a_part ? (int)cli_fail(CLI_FAILED, "out of memory: the output is incomplete")
                            : status;
    }
    /* For "weir ... | head" this is no error. */
    if (!reader_gone()) {
        cli_fail(CLI_FAILED, "can't write to standard output%s%s", lost_errno != 0 ? ": " : "",
                 lost_errno != 0 ? strerror(lost_errno) : "");
    }
    return status == CLI_OK ? CLI_FAILED : status;
}

void cli_on_exit(int status, void *unused)
{
    (void)unused;
    int finished = cli_finish(status);
    if (finished != status) {
        _exit(finished);
    }
}
