#include "base/process.h"

#include <signal.h>
#include <stdbool.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/ioctl.h>
#include <sys/wait.h>
#include <unistd.h>
#include <uv.h>

#include <linux/sockios.h>

#include "base/address.h"
#include "base/env_uv.h"
#include "base/uv/priv.h"

#define READ_BYTES    (64u << 10)
#define VARIABLES_MAX 32

struct process {
    struct process_events events;
    uv_process_t handle;
    uv_pipe_t pipe;
    unsigned open_handles;
    bool freed, exited, ended; /* ended: the pipe has been read to its end */
    int status, signal;
    uint8_t buffer[READ_BYTES];
};

struct write {
    uv_write_t req;
    struct process *process;
    uint8_t data[];
};

static void on_closed(uv_handle_t *handle)
{
    struct process *p = handle->data;
    if (--p->open_handles == 0 && p->freed) {
        free(p);
    }
}

static void close_pipe(struct process *p)
{
    p->ended = true;
    if (!uv_is_closing((uv_handle_t *)&p->pipe)) {
        uv_close((uv_handle_t *)&p->pipe, on_closed);
    }
}

/* Needs both the exit and the end of the data, which come in either order. */
static void report_exit(struct process *p)
{
    if (p->exited && p->ended && !p->freed) {
        p->events.exited(p->events.data, p->status, p->signal);
    }
}

static void on_exit_status(uv_process_t *handle, int64_t status, int signal)
{
    struct process *p = handle->data;
    p->exited = true;
    p->status = (int)status;
    p->signal = signal;
    uv_close((uv_handle_t *)handle, on_closed);
    report_exit(p);
}

static void on_alloc(uv_handle_t *handle, size_t suggested, uv_buf_t *buf)
{
    struct process *p = handle->data;
    (void)suggested;
    *buf = uv_buf_init((char *)p->buffer, sizeof(p->buffer));
}

static void on_read(uv_stream_t *pipe, ssize_t n, const uv_buf_t *buf)
{
    struct process *p = pipe->data;
    if (n > 0 && !p->freed && p->events.read != NULL) {
        p->events.read(p->events.data, (const uint8_t *)buf->base, (size_t)n);
    } else if (n < 0) {
        close_pipe(p);
        report_exit(p);
    }
}

static bool bind_socket(int fd, int type, const struct sockaddr_storage *address)
{
    const int off = 0;
    const int on = 1;
    if (address->ss_family == AF_INET6) {
        (void)setsockopt(fd, IPPROTO_IPV6, IPV6_V6ONLY, &off, sizeof(off));
    }
    if (type == SOCK_DGRAM) {
        return bind(fd, (const struct sockaddr *)address, sizeof(*address)) == 0;
    }
    (void)setsockopt(fd, SOL_SOCKET, SO_REUSEADDR, &on, sizeof(on));
    return bind(fd, (const struct sockaddr *)address, sizeof(*address)) == 0 &&
           listen(fd, SOMAXCONN) == 0;
}

static int open_socket(int type, const char *host, uint16_t port, int *ret_fd, struct error *err)
{
    const int flags = type == SOCK_STREAM ? SOCK_CLOEXEC | SOCK_NONBLOCK : SOCK_CLOEXEC;
    struct sockaddr_storage address;
    if (net_local_address(host, port, &address) != 0) {
        return error_set(err, WEIR_ECONFIG, "listen on %s: the name has no address", host);
    }
    int fd = socket(address.ss_family, type | flags, 0);
    if (fd < 0 && errno == EAFNOSUPPORT && host[0] == '\0') { /* a machine without IPv6 */
        (void)net_local_address("0.0.0.0", port, &address);
        fd = socket(AF_INET, type | flags, 0);
    }
    if (fd >= 0 && bind_socket(fd, type, &address)) {
        *ret_fd = fd;
        return 0;
    }
    const char *protocol = type == SOCK_STREAM ? "TCP" : "UDP";
    int rc = error_errno(err, "listen on %s (%s)", ADDRESS_TEXT(host[0] == '\0' ? "*" : host, port),
                         protocol);
    if (fd >= 0) {
        close(fd);
    }
    return rc;
}

int process_udp_socket(const char *host, uint16_t port, int *ret_fd, struct error *err)
{
    return open_socket(SOCK_DGRAM, host, port, ret_fd, err);
}

int process_tcp_listener(const char *host, uint16_t port, int *ret_fd, struct error *err)
{
    return open_socket(SOCK_STREAM, host, port, ret_fd, err);
}

/* `environment` NULL: that of this process, and its standard output too. */
static int spawn(struct env *env, const struct process_program *program, char **environment,
                 const struct process_events *events, struct process **ret_process,
                 struct error *err)
{
    unsigned n_stdio = PROCESS_SOCKET_FD + program->n_fds;
    struct process *p = calloc(1, sizeof(*p));
    uv_stdio_container_t *stdio = calloc(n_stdio, sizeof(*stdio)); /* 0 is UV_IGNORE */
    if (p == NULL || stdio == NULL) {
        free(p);
        free(stdio);
        return error_set(err, WEIR_ENOMEM, "process");
    }
    p->events = *events;
    uv_loop_t *loop = env_uv_loop(env);
    uv_pipe_init(loop, &p->pipe, 0);
    p->pipe.data = p->handle.data = p;
    p->open_handles = 2;
    for (int fd = environment == NULL ? STDOUT_FILENO : STDERR_FILENO; fd <= STDERR_FILENO; fd++) {
        stdio[fd] = (uv_stdio_container_t){.flags = UV_INHERIT_FD, .data.fd = fd};
    }
    stdio[PROCESS_FD] = (uv_stdio_container_t){
        .flags = (uv_stdio_flags)(UV_CREATE_PIPE | UV_READABLE_PIPE | UV_WRITABLE_PIPE),
        .data.stream = (uv_stream_t *)&p->pipe};
    for (unsigned i = 0; i < program->n_fds; i++) {
        stdio[PROCESS_SOCKET_FD + i] =
            (uv_stdio_container_t){.flags = UV_INHERIT_FD, .data.fd = program->fds[i]};
    }
    uv_process_options_t options = {.file = program->file,
                                    .args = (char **)(uintptr_t)program->argv,
                                    .env = environment,
                                    .exit_cb = on_exit_status,
                                    .stdio_count = (int)n_stdio,
                                    .stdio = stdio};
    int rc = uv_spawn(loop, &p->handle, &options);
    free(stdio);
    if (rc == 0) {
        rc = uv_read_start((uv_stream_t *)&p->pipe, on_alloc, on_read);
    }
    if (rc < 0) {
        if (!uv_is_active((uv_handle_t *)&p->handle)) {
            uv_close((uv_handle_t *)&p->handle, on_closed);
        }
        process_free(p);
        return error_set(err, error_from_errno(-rc), "process: %s", uv_strerror(rc));
    }
    *ret_process = p;
    return 0;
}

static void select_variables(const char *const *names, char *ret_environment[VARIABLES_MAX])
{
    size_t n = 0;
    for (; names != NULL && *names != NULL; names++) {
        size_t len = strlen(*names);
        for (char **entry = environ; *entry != NULL && n < VARIABLES_MAX; entry++) {
            if (strncmp(*entry, *names, len) == 0 && (*entry)[len] == '=') {
                ret_environment[n++] = *entry;
            }
        }
    }
}

int process_spawn(struct env *env, const char *verb, const char *const *variables,
                  struct process_shared shared, const struct process_events *events,
                  struct process **ret_process)
{
    const char *args[] = {"weir", verb, NULL};
    char *environment[VARIABLES_MAX + 1] = {NULL};
    select_variables(variables, environment);
    const int fds[] = {shared.fd, shared.listener_fd};
    struct process_program program = {.file = "/proc/self/exe", .argv = args, .fds = fds};
    if (shared.fd > 0) {
        program.n_fds = shared.listener_fd > 0 ? 2 : 1;
    }
    return spawn(env, &program, environment, events, ret_process, NULL);
}

int process_spawn_program(struct env *env, const struct process_program *program,
                          const struct process_events *events, struct process **ret_process,
                          struct error *err)
{
    return spawn(env, program, NULL, events, ret_process, err);
}

void process_signal(struct process *p, int signum)
{
    if (!p->exited) {
        (void)uv_process_kill(&p->handle, signum);
    }
}

static void on_written(uv_write_t *req, int status)
{
    struct write *w = (struct write *)req->data;
    struct process *p = w->process;
    free(w);
    if (status == 0 && !p->freed && uv_stream_get_write_queue_size((uv_stream_t *)&p->pipe) == 0 &&
        p->events.drained != NULL) {
        p->events.drained(p->events.data);
    }
}

int process_write(struct process *p, const uint8_t *data, size_t n)
{
    if (p->ended || uv_is_closing((uv_handle_t *)&p->pipe)) {
        return 0;
    }
    /* Allocated first: a failure must not leave half a message in the pipe. */
    struct write *w = malloc(sizeof(*w) + n);
    if (w == NULL) {
        return WEIR_ENOMEM;
    }
    uv_buf_t buf = uv_buf_init((char *)(uintptr_t)data, (unsigned)n);
    int rc = uv_try_write((uv_stream_t *)&p->pipe, &buf, 1); /* uv_write costs an epoll_ctl */
    size_t sent = rc > 0 ? (size_t)rc : 0;
    if (sent == n) {
        free(w);
        return 0;
    }
    memcpy(w->data, data + sent, n - sent);
    w->process = p;
    w->req.data = w;
    buf = uv_buf_init((char *)w->data, (unsigned)(n - sent));
    if (uv_write(&w->req, (uv_stream_t *)&p->pipe, &buf, 1, on_written) < 0) {
        free(w); /* the worker is gone: its exit follows */
    }
    return 0;
}

size_t process_queued_bytes(const struct process *p)
{
    return uv_stream_get_write_queue_size((const uv_stream_t *)&p->pipe);
}

struct process_activity process_activity(const struct process *p)
{
    struct process_activity a = {.unread_bytes = process_queued_bytes(p)};
    uv_os_fd_t fd;
    int unread = 0;
    if (uv_fileno((const uv_handle_t *)&p->pipe, &fd) == 0 && ioctl(fd, SIOCOUTQ, &unread) == 0) {
        a.unread_bytes += (size_t)unread;
    }
    clockid_t clock;
    struct timespec used;
    if (clock_getcpuclockid(p->handle.pid, &clock) == 0 && clock_gettime(clock, &used) == 0) {
        a.cpu_us = (uint64_t)used.tv_sec * 1000000 + (uint64_t)used.tv_nsec / 1000;
    }
    siginfo_t info = {0};
    (void)waitid(P_PID, (id_t)p->handle.pid, &info, WSTOPPED | WNOHANG | WNOWAIT);
    a.is_stopped = info.si_pid != 0;
    return a;
}

bool process_is_runnable(const struct process *p)
{
    char text[64];
    (void)snprintf(text, sizeof(text), "/proc/%d/stat", p->handle.pid);
    FILE *file = fopen(text, "re");
    if (file == NULL) {
        return false;
    }
    bool is_runnable = fgets(text, sizeof(text), file) != NULL && strstr(text, ") R ") != NULL;
    (void)fclose(file);
    return is_runnable;
}

void process_set_reading(struct process *p, bool is_reading)
{
    uv_stream_t *pipe = (uv_stream_t *)&p->pipe;
    if (!p->ended) {
        (void)(is_reading ? uv_read_start(pipe, on_alloc, on_read) : uv_read_stop(pipe));
    }
}

long process_pid(const struct process *p)
{
    return p->handle.pid;
}

void process_free(struct process *p)
{
    if (p == NULL) {
        return;
    }
    p->freed = true;
    if (uv_is_active((uv_handle_t *)&p->handle)) {
        (void)uv_process_kill(&p->handle, SIGKILL); /* the handle closes with the exit */
    }
    if (p->open_handles == 0) {
        free(p);
        return;
    }
    close_pipe(p);
}
