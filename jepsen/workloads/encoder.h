/* A real encoder: ffmpeg sends the film over RTMP in real time, without encoding it again. Loop
 * thread; polled. */
#ifndef JEPSEN_WORKLOADS_ENCODER_H
#define JEPSEN_WORKLOADS_ENCODER_H

#include "jepsen/workloads/film.h"

struct encoder {
    pid_t pid; /* 0: none */
    int fd;    /* its output */
    bool live; /* the server has accepted the stream */
    char output[512];
    size_t n_output;
    int input_fd;
    struct film_stream input;
    uint8_t tag[FILM_TAG_MAX]; /* the next bytes of its input */
    size_t tag_len, n_written;
};

int encoder_start(struct encoder *e, const struct film *film, const struct host *host,
                  const char *key, unsigned session, struct error *err);
/* Refills its input, and processes its output and exit since the last call. */
void encoder_poll(struct encoder *e);
bool encoder_runs(const struct encoder *e);
/* SIGTERM: it ends the stream properly; SIGKILL: the connection drops. */
void encoder_signal(struct encoder *e, int signal);
/* Kills it at once, and waits. */
void encoder_close(struct encoder *e);

#endif
