/* The real libuv loop of libwebsockets and of child processes, and the threads beside it. */
#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <seccomp.h>
#include <spawn.h>
#include <stdlib.h>
#include <string.h>
#include <sys/wait.h>
#include <unistd.h>
#include <uv.h>

#include "base/env_uv.h"
#include "base/logging.h"
#include "base/process.h"
#include "finding.h"
#include "nodes/services/search/thread.h"
#include "world/world.h"
#include "wrap.h"

#define PAUSE_US 50

static bool children_have_work, threads_have_work;
static uv_exit_cb real_on_exit;

WRAP(uv_loop_t *, env_uv_loop, (struct env * env))
{
    (void)env;
    return uv_default_loop();
}

/* A report must reach standard error completely. */
WRAP(void, log_never_wait, (void))
{
}

void host_poll(void)
{
    (void)uv_run(uv_default_loop(), UV_RUN_NOWAIT);
}

void host_forbid_network(void)
{
    scmp_filter_ctx filter = seccomp_init(SCMP_ACT_ALLOW);
    const unsigned families[] = {AF_INET, AF_INET6};
    int rc = filter != NULL ? 0 : -ENOMEM;
    for (size_t i = 0; i < 2 && rc == 0; i++) {
        const struct scmp_arg_cmp is_family = {.op = SCMP_CMP_EQ, .datum_a = families[i]};
        rc = seccomp_rule_add(filter, SCMP_ACT_ERRNO(EACCES), SCMP_SYS(socket), 1, is_family);
    }
    if (rc != 0 || seccomp_load(filter) != 0) {
        finding("seccomp is not available");
    }
    seccomp_release(filter);
}

/* --- Children --- */

static void on_child_exit(uv_process_t *child, int64_t status, int signal)
{
    if (signal != 0 && signal != SIGKILL && signal != SIGPIPE) {
        finding("a child process has ended with signal %d", signal);
    }
    real_on_exit(child, status, signal);
}

WRAP(int, uv_spawn, (uv_loop_t * loop, uv_process_t *child, const uv_process_options_t *options))
{
    uv_process_options_t watched = *options;
    real_on_exit = options->exit_cb;
    watched.exit_cb = on_child_exit;
    children_have_work = true;
    world_excuse_turn(); /* fork copies the tables of the sanitizer's memory */
    return __real_uv_spawn(loop, child, &watched);
}

WRAP(int, process_write, (struct process * child, const uint8_t *data, size_t n))
{
    children_have_work = true;
    return __real_process_write(child, data, n);
}

/* The world has no UDP, so no packet ever arrives. */
WRAP(int, process_udp_socket, (const char *host, uint16_t port, int *ret_fd, struct error *err))
{
    (void)host, (void)port;
    *ret_fd = socket(AF_UNIX, SOCK_DGRAM | SOCK_CLOEXEC, 0);
    return *ret_fd < 0 ? error_set(err, -errno, "socket") : 0;
}

WRAP(int, process_tcp_listener, (const char *host, uint16_t port, int *ret_fd, struct error *err))
{
    (void)host, (void)port, (void)ret_fd;
    return error_set(err, -EADDRINUSE, "the world has no TCP port for WHIP");
}

WRAP(void, process_free, (struct process * child))
{
    children_have_work = true;
    __real_process_free(child);
}

WRAP(int, search_thread_ask, (struct search_thread * thread, struct list *job))
{
    threads_have_work = true;
    return __real_search_thread_ask(thread, job);
}

void host_run_command(char **argv)
{
    pid_t pid = 0;
    int status = 0;
    if (posix_spawn(&pid, WEIR_PROGRAM, NULL, NULL, argv, environ) != 0 ||
        TEMP_FAILURE_RETRY(waitpid(pid, &status, 0)) != pid || status != 0) {
        finding("`weir %s` has failed", argv[1]);
    }
}

/* --- Waiting for them --- */

static bool is_thread_busy(int tasks, long id)
{
    char path[32], stat[128] = "";
    (void)snprintf(path, sizeof(path), "%ld/stat", id);
    int fd = openat(tasks, path, O_RDONLY | O_CLOEXEC);
    if (fd < 0) {
        return false;
    }
    const char *name_end = read(fd, stat, sizeof(stat) - 1) > 0 ? strrchr(stat, ')') : NULL;
    (void)close(fd);
    return name_end != NULL && (name_end[2] == 'R' || name_end[2] == 'D');
}

static bool is_busy(pid_t pid)
{
    char path[32];
    (void)snprintf(path, sizeof(path), "/proc/%d/task", pid);
    DIR *tasks = opendir(path);
    if (tasks == NULL) {
        return false;
    }
    bool busy = false;
    for (const struct dirent *task; !busy && (task = readdir(tasks)) != NULL;) {
        long id = strtol(task->d_name, NULL, 10);
        busy = id > 0 && id != gettid() && is_thread_busy(dirfd(tasks), id);
    }
    (void)closedir(tasks);
    return busy;
}

static void await_idle(pid_t pid)
{
    while (is_busy(pid)) {
        (void)usleep(PAUSE_US);
    }
}

static void await_child(uv_handle_t *handle, void *data)
{
    (void)data;
    if (handle->type == UV_PROCESS && uv_is_active(handle)) {
        await_idle(((uv_process_t *)handle)->pid);
    }
}

bool host_await_helpers(void)
{
    bool had_work = children_have_work || threads_have_work;
    if (children_have_work) {
        uv_walk(uv_default_loop(), await_child, NULL);
    }
    if (threads_have_work) {
        await_idle(getpid());
    }
    children_have_work = threads_have_work = false;
    return had_work;
}
