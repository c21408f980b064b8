/* Writes frames to the link of a worker, those of one turn of the loop together. A worker on this
 * node gets the places of pictures instead of their bytes. Loop thread. */
#ifndef NODES_INGEST_SENDER_H
#define NODES_INGEST_SENDER_H

#include "base/env.h"
#include "media/pool/loan.h"
#include "nodes/ingest/backlog.h"

/* The owner sets the first three members, and zeroes the others. */
struct sender {
    struct env *env;
    struct env_stream *link;    /* borrowed */
    struct loan *loan;          /* owned; NULL: the worker needs the bytes */
    struct sender_batch *batch; /* NULL: nothing waits */
    struct env_defer flush;
};

/* Drops what waits. Only `env` stays. */
void sender_reset(struct sender *s);
/* False: out of memory. Reset it then, because a worker's input must not have gaps. */
bool sender_add(struct sender *s, struct backlog_frame *frame);
void sender_flush(struct sender *s);

#endif
