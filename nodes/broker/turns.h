/* Divides the time of a broker's loop between its clients, on both ports. Loop thread.
 *
 * Work for clients runs at once until it has used up a slice. The loop then polls its sockets, so
 * that Raft goes on. Meanwhile further work waits. The shares that wait get a slice each in turn.
 * Unlike base/scheduler.h, this never lets the loop rest while clients wait.
 *
 * Nothing interrupts a piece of work. It is either short, or loops while turn_has_time, or is a
 * pure function that turn_offload runs on an I/O thread. */
#ifndef NODES_BROKER_TURNS_H
#define NODES_BROKER_TURNS_H

#include "base/env_call.h"

/* A slice ends after this time or this many steps. */
#define TURN_SLICE_NS    2000000u
#define TURN_SLICE_STEPS 4096u
/* The steps of a proposal or a read barrier, whose group does the work after the slice. */
#define TURN_RAFT_STEPS 64u

enum turn_lane { TURN_ON_LOOP, TURN_OFF_LOOP, TURN_LANES };

struct turns {
    struct env *env;
    struct list queues[TURN_LANES]; /* struct turn_queue.link: of the shares that wait */
    unsigned depth;                 /* of turn_begin */
    uint64_t began_ns;              /* of the outermost one */
    uint64_t spent_ns;              /* of this slice, before that */
    unsigned steps;
    struct env_defer next_slice;
    unsigned n_defers; /* since the next slice was planned */
    struct env_call call;
    struct turn *offloaded; /* NULL: no call runs */
};

/* All connections of one user. */
struct turn_share {
    struct turns *turns;
    struct turn_queue {
        struct list link;
        struct list waiting; /* struct turn.link */
    } queues[TURN_LANES];
};

/* A piece of work that may have to wait. */
struct turn;
typedef void (*turn_cb)(struct turn *turn);
struct turn {
    struct list link;
    struct turn_share *share;
    turn_cb compute, cb;
};

void turns_init(struct turns *turns, struct env *env);
/* No work may be left. */
void turns_close(struct turns *turns);
void turn_share_init(struct turn_share *share, struct turns *turns);
void turn_init(struct turn *turn);

/* True: the caller may work now, and calls turn_end afterwards. Such pairs may be nested. */
bool turn_begin(struct turn_share *share);
void turn_end(struct turn_share *share);
/* Between those two, and in a turn_cb on the loop. Counts one step. */
bool turn_has_time(struct turn_share *share);
void turn_count(struct turn_share *share, unsigned steps);

/* Calls `cb` in a later slice. Work that already waits keeps its place. */
void turn_wait(struct turn_share *share, struct turn *turn, turn_cb cb);
/* Calls `cb` at once if turn_begin allows it; otherwise as turn_wait. */
void turn_run(struct turn_share *share, struct turn *turn, turn_cb cb);
/* Not for work of turn_offload. */
void turn_cancel(struct turn *turn);

/* Calls `compute` on an I/O thread, and then `cb` in a slice. One runs at a time, so that the other
 * threads stay free for the disk. */
void turn_offload(struct turn_share *share, struct turn *turn, turn_cb compute, turn_cb cb);
/* Leaves out `compute`, if there is one that has not started. `cb` is still called. */
void turn_skip_offload(struct turn *turn);

#endif
