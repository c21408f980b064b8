/* The video that encoders send: a short FLV file in an endless loop. Each frame gets a mark with
 * the session and its own number (hls.h). */
#ifndef JEPSEN_WORKLOADS_FILM_H
#define JEPSEN_WORKLOADS_FILM_H

#include "jepsen/workloads/workload.h"

#define FILM_TAG_MAX (32u << 10)

struct film {
    uint8_t *bytes;
    size_t len;
};

/* One session's FLV stream. It starts with only the first two fields set. */
struct film_stream {
    const struct film *film;
    unsigned session;
    size_t at; /* in the film */
    uint32_t n_loops, n_frames;
};

/* Blocks for a second. */
int film_make(struct film *film, struct run *run, struct error *err);
void film_close(struct film *film);
/* The stream's header, or its next tag. Returns the length. */
size_t film_next(struct film_stream *s, uint8_t out[FILM_TAG_MAX]);

#endif
