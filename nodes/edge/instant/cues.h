/* The live cues of a source, as texts for its viewers and relays (docs/reference/instant.md). A
 * reader is the version of its last cue, which holds for all renditions and nodes. Loop thread. */
#ifndef NODES_EDGE_INSTANT_CUES_H
#define NODES_EDGE_INSTANT_CUES_H

#include <stdbool.h>

#include "net/ring.h"

#define INSTANT_CUES_MAX 256

struct lifecycle_channel;
struct views;

struct instant_cues {
    struct ring ring;   /* WebSocket frames; their offset is the version */
    int64_t version;    /* the newest */
    uint64_t broadcast; /* at a home: the one that they were read for */
    struct instant_cue {
        int64_t number, end_ms;
    } of_frame[INSTANT_CUES_MAX]; /* by the frame's number */
};

void instant_cues_init(struct instant_cues *cues);
/* Frees the memory. The next link or read brings those that still count. */
void instant_cues_clear(struct instant_cues *cues);
/* At a home. True: they have changed. */
bool instant_cues_read(struct instant_cues *cues, struct views *views,
                       const struct lifecycle_channel *c);
/* For a hop's message, which ends with a NUL. False: it is no cue. */
bool instant_cues_take(struct instant_cues *cues, const char *message, size_t n);
/* Drops those that have ended long before a picture with this time. */
void instant_cues_expire(struct instant_cues *cues, int64_t picture_ms);

#endif
