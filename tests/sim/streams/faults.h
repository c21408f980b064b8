/* The faults of a run with streams. faults.c lists them. */
#ifndef TESTS_SIM_STREAMS_FAULTS_H
#define TESTS_SIM_STREAMS_FAULTS_H

#include "sim.h"

struct fault {
    const struct fault_kind *kind;
    struct machine *node, *peer;
    uint64_t length_ns;
    unsigned usual_slowness; /* of the disks */
};

enum fault_reach {
    REACH_NONE,     /* every node must go on serving */
    REACH_NODE,     /* every other node must */
    REACH_MAJORITY, /* none can */
};

struct fault_kind {
    const char *name;
    void (*inject)(const struct fault *f);
    enum fault_reach reach;
    unsigned shortest_s, longest_s;
    unsigned loss_max_s;     /* of a viewer, unless it reaches a majority */
    unsigned unrecorded_max; /* published segments of a stream */
    bool may_move_encoders;
    bool fits_one_node;
    bool spares_log; /* it delays only the disks for video, until it is healed */
};

/* NULL: unknown. */
const struct fault_kind *fault_kind_named(const char *name);
const struct fault_kind *fault_kind_random(void);
/* Runs until all viewers have played for a while without a loss. False: not within `limit_s`. */
bool run_until_steady(unsigned limit_s);
/* Injects the fault into a steady site, heals it, and runs until the site is steady again. */
void fault_run(const struct fault_kind *kind);

/* The same in two steps, without a bound on the viewers' losses. */
struct fault fault_inject(const struct fault_kind *kind);
void fault_heal(const struct fault *f);

#endif
