/* Chooses the qualities that a node encodes: those that serve the most viewers per core. Pure.
 *
 * It takes one quality after the other, always the best one that still fits. A stream's first
 * quality also pays for decoding. Among qualities of a similar worth, the account that has the
 * fewest goes first. The very first one is taken whatever it costs.
 *
 * Two margins keep the result steady while costs and audiences vary. A quality that runs is worth
 * a little more, and a new one must leave some CPU time free unless it replaces another. */
#ifndef NODES_TRANSCODE_BUDGET_ALLOCATION_H
#define NODES_TRANSCODE_BUDGET_ALLOCATION_H

#include "media/worker_wire.h"

#define ALLOCATION_RUNNING_PERCENT 125 /* the worth of a quality that runs */
#define ALLOCATION_SIMILAR_PERCENT 160 /* a worth up to this much of another one is similar */
#define ALLOCATION_NEW_PERCENT     88  /* of the CPU time, which a new quality may fill */

/* Whom a quality serves. Weir counts the viewers of a stream, but not those of a quality. */
enum allocation_use {
    USE_NONE,     /* it is paused, or does not exist */
    USE_RECORDED, /* it can't pause, and nobody watches the stream */
    USE_BETTER,   /* its viewers could take a smaller one */
    USE_SMALLEST, /* the smallest one that is claimed: all slow connections carry it */
    USE_COPY,     /* it replaces the source, also in the recording */
};

/* Bits are by the renditions' numbers. */
struct allocation_stream {
    const char *account;
    uint32_t viewers;
    uint32_t decoding_millicores;
    struct allocation_quality {
        enum allocation_use use;
        uint32_t millicores;
    } qualities[WIRE_RENDITIONS];
    uint32_t running; /* the previous result */
    /* The result, and the number of qualities that its account has got. */
    uint32_t granted;
    unsigned n_of_account;
};

struct allocation_amount {
    uint32_t millicores, qualities;
};

/* Returns what the granted qualities take. Of equal streams, the earlier one wins. */
struct allocation_amount allocation_decide(struct allocation_stream *streams, unsigned n,
                                           struct allocation_amount limit);
/* What that quality adds to those that are granted. */
uint32_t allocation_cost(const struct allocation_stream *s, unsigned id);

#endif
