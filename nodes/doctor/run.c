#include "nodes/doctor/run.h"

#include <fcntl.h>
#include <poll.h>
#include <signal.h>
#include <stdlib.h>
#include <sys/wait.h>
#include <unistd.h>

#include "base/text/strbuf.h"

#define FINDINGS_MAX 64

static void add_unknown(struct doctor_run *run, const char *text, const char *remedy)
{
    struct finding finding = {.status = FINDING_UNKNOWN};
    (void)str_shorten(finding.text, sizeof(finding.text), "%s", text);
    (void)str_shorten(finding.remedy, sizeof(finding.remedy), "%s", remedy);
    bytes_put(&run->findings, &finding, sizeof(finding));
}

/* The code that checks share with other commands prints its own errors. And a process that waits
 * for a disk can't be killed: it must not keep the reader of the command's output waiting. */
static void leave_standard_streams(void)
{
    int null_fd = open("/dev/null", O_RDWR | O_CLOEXEC);
    for (int fd = STDIN_FILENO; fd <= STDERR_FILENO; fd++) {
        (void)dup2(null_fd, fd);
    }
}

static _Noreturn void run_child(struct doctor d, const struct doctor_run *run, int fd)
{
    d.item = run->item;
    d.findings_fd = fd;
    leave_standard_streams();
    if (!run->check->keeps_root) {
        doctor_become_user(&d);
    }
    run->check->run(&d);
    _exit(CLI_OK);
}

static void start(const struct doctor *d, struct doctor_run *run)
{
    int fds[2] = {-1, -1};
    bytes_init(&run->findings, FINDINGS_MAX * sizeof(struct finding));
    run->pid = pipe2(fds, O_CLOEXEC) == 0 ? fork() : -1;
    if (run->pid == 0) {
        (void)close(fds[0]);
        run_child(*d, run, fds[1]);
    }
    run->fd = fds[0];
    if (run->pid < 0) {
        add_unknown(run, doctor_text("the check could not start: %m").text,
                    "Raise the limits for processes and open files, or name fewer subjects.");
        (void)close(run->fd);
        run->fd = -1;
    }
    (void)close(fds[1]);
}

static void receive(struct doctor_run *run)
{
    struct finding finding;
    int status = 0;
    if (read(run->fd, &finding, sizeof(finding)) == sizeof(finding)) {
        bytes_put(&run->findings, &finding, sizeof(finding));
        return;
    }
    (void)close(run->fd);
    run->fd = -1;
    if (waitpid(run->pid, &status, 0) == run->pid && status != 0) {
        add_unknown(run, "the check ended before its result",
                    "Run it again. If there is enough memory and it fails again, report a bug.");
    }
}

/* False: all have ended. */
static bool wait_once(struct doctor_run *runs, struct pollfd *fds, size_t n, int timeout_ms)
{
    bool any = false;
    for (size_t i = 0; i < n; i++) {
        fds[i] = (struct pollfd){.fd = runs[i].fd, .events = POLLIN};
        any = any || runs[i].fd >= 0;
    }
    if (any && poll(fds, n, timeout_ms) > 0) {
        for (size_t i = 0; i < n; i++) {
            if (fds[i].revents != 0) {
                receive(&runs[i]);
            }
        }
    }
    return any;
}

static enum cli_exit collect(struct doctor_run *runs, size_t n, uint32_t limit_ms)
{
    struct pollfd *fds = calloc(n + 1, sizeof(*fds));
    if (fds == NULL) {
        return cli_fail(CLI_FAILED, "can't wait for the checks");
    }
    uint64_t start_ns = blocking_now_ns(), passed_ms = 0;
    while (passed_ms < limit_ms && wait_once(runs, fds, n, (int)(limit_ms - passed_ms))) {
        passed_ms = (blocking_now_ns() - start_ns) / 1000000;
    }
    free(fds);
    return CLI_OK;
}

enum cli_exit doctor_run_all(const struct doctor *d, struct doctor_run *runs, size_t n)
{
    uint32_t limit_ms = RUN_TIMEOUTS * d->timeout_ms;
    for (size_t i = 0; i < n; i++) {
        start(d, &runs[i]);
    }
    enum cli_exit rv = collect(runs, n, limit_ms);
    for (size_t i = 0; i < n; i++) {
        if (runs[i].fd >= 0) {
            (void)kill(runs[i].pid, SIGKILL);
            (void)close(runs[i].fd);
            add_unknown(&runs[i], doctor_text("no result within %u ms", limit_ms).text,
                        runs[i].check->if_late);
        }
    }
    return rv;
}
