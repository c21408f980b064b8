#include "jepsen/workloads/encoder.h"

#include <errno.h>
#include <fcntl.h>
#include <signal.h>
#include <stdio.h>
#include <string.h>
#include <sys/prctl.h>
#include <sys/socket.h>
#include <sys/wait.h>
#include <unistd.h>

#define LIVE_SIGN "Output #0"

/* Runs in the child. */
static void become_ffmpeg(const char *url, int in, int out)
{
    int nothing = open("/dev/null", O_RDWR | O_CLOEXEC);
    (void)prctl(PR_SET_PDEATHSIG, SIGKILL);
    if (nothing < 0 || dup2(in, 0) < 0 || dup2(nothing, 1) < 0 || dup2(out, 2) < 0) {
        _exit(126);
    }
    (void)execlp("ffmpeg", "ffmpeg", "-hide_banner", "-loglevel", "info", "-nostats", "-nostdin",
                 "-re", "-f", "flv", "-i", "pipe:0", "-c", "copy", "-flush_packets", "1", "-f",
                 "flv", url, (char *)NULL);
    _exit(127);
}

static void gone(struct encoder *e)
{
    (void)close(e->fd);
    (void)close(e->input_fd);
    e->pid = 0;
    e->live = false;
}

/* The socket holds some seconds of video. */
static void write_input(struct encoder *e)
{
    for (;;) {
        if (e->n_written == e->tag_len) {
            e->tag_len = film_next(&e->input, e->tag);
            e->n_written = 0;
        }
        ssize_t n = send(e->input_fd, e->tag + e->n_written, e->tag_len - e->n_written,
                         MSG_DONTWAIT | MSG_NOSIGNAL);
        if (n <= 0) {
            return;
        }
        e->n_written += (size_t)n;
    }
}

int encoder_start(struct encoder *e, const struct film *film, const struct host *host,
                  const char *key, unsigned session, struct error *err)
{
    char url[256];
    int input[2], output[2];
    (void)snprintf(url, sizeof(url), "rtmp://%s:%d/live/%s", host->address, HOST_PORT_RTMP, key);
    if (pipe2(output, O_CLOEXEC | O_NONBLOCK) != 0) {
        return error_set(err, WEIR_EIO, "no pipe: %s", strerror(errno));
    }
    if (socketpair(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0, input) != 0) {
        (void)close(output[0]);
        (void)close(output[1]);
        return error_set(err, WEIR_EIO, "no socket: %s", strerror(errno));
    }
    *e = (struct encoder){
        .fd = output[0], .input_fd = input[1], .input = {.film = film, .session = session}};
    e->pid = fork();
    if (e->pid == 0) {
        become_ffmpeg(url, input[0], output[1]);
    }
    (void)close(input[0]);
    (void)close(output[1]);
    if (e->pid < 0) {
        gone(e);
        return error_set(err, WEIR_EIO, "can't start ffmpeg: %s", strerror(errno));
    }
    write_input(e);
    return 0;
}

/* Keeps the newest output, and searches it for the sign that the stream was accepted. */
static void read_output(struct encoder *e)
{
    ssize_t n;
    do {
        if (e->n_output > sizeof(e->output) / 2) {
            size_t half = e->n_output / 2;
            memmove(e->output, e->output + half, e->n_output - half);
            e->n_output -= half;
        }
        n = read(e->fd, e->output + e->n_output, sizeof(e->output) - 1 - e->n_output);
        e->n_output += n > 0 ? (size_t)n : 0;
        e->output[e->n_output] = '\0';
        e->live |= strstr(e->output, LIVE_SIGN) != NULL;
    } while (n > 0);
}

void encoder_poll(struct encoder *e)
{
    if (e->pid != 0) {
        write_input(e);
        read_output(e);
        if (waitpid(e->pid, NULL, WNOHANG) == e->pid) {
            gone(e);
        }
    }
}

bool encoder_runs(const struct encoder *e)
{
    return e->pid != 0;
}

void encoder_signal(struct encoder *e, int signal)
{
    if (e->pid != 0) {
        (void)kill(e->pid, signal);
    }
}

void encoder_close(struct encoder *e)
{
    if (e->pid != 0) {
        (void)kill(e->pid, SIGKILL);
        while (waitpid(e->pid, NULL, 0) < 0 && errno == EINTR) {}
        gone(e);
    }
}
