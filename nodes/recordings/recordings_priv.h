/* Inside of nodes/recordings. */
#ifndef NODES_RECORDINGS_PRIV_H
#define NODES_RECORDINGS_PRIV_H

#include "base/metrics.h"
#include "nodes/recordings/recordings.h"
#include "store/store.h"
#include "views/recording/recording.h"

/* Produces the record with its channel as the key. */
int recordings_submit(const struct recordings *r, const Weir__LifecycleRecord *record,
                      struct view_submit *submit, view_submit_cb cb);
/* This node's place in the cluster's list. Later ones wait longer, so that mostly one acts. */
uint64_t recordings_rank(const struct recordings *r);

/* --- erase.c: removes cut, deleted and moved media from this node --- */

struct erase {
    struct recordings *recordings;
    struct env_timer timer;
    struct store_erase store;
    void *folders;      /* tree of all that have had such media */
    struct list queue;  /* those to look at */
    struct folder *now; /* NULL: none */
    struct bytes names; /* its files */
    size_t at;
    bool loaded, running, failed, idle;
    struct metric *pending;
};
int erase_open(struct recordings *r, struct error *err);
void erase_broadcast(struct recordings *r, const char *channel, uint64_t broadcast);
void erase_close(struct recordings *r);
/* Once it does not run. */
void erase_free(struct recordings *r);

/* --- task.c: claims tasks of the view and reports on them --- */

struct task;
struct task_work {
    enum task_kind kind;
    /* Sets `state`. Unless it fails, task_end follows later. */
    int (*start)(struct task *t);
    /* Makes task_end follow soon, or now. */
    void (*abort)(struct task *t);
    unsigned (*percent)(const struct task *t); /* may be NULL */
};
extern const struct task_work export_work, move_work;

#define TASK_SLOTS 3 /* an export, a move, and an erasure in the bucket, which waits for no move */
struct task {
    struct recordings *recordings;
    const struct task_work *work;
    bool erases;
    struct env_timer timer;
    char channel[NAME_LEN_MAX + 1];
    uint64_t broadcast;
    int64_t epoch; /* 0: the slot is free */
    void *state;   /* of the work; NULL: it has ended */
    int status;
    struct view_submit submit;
    enum task_step step; /* the last one sent */
    bool submitting, lost;
    uint64_t reported_ns;
};
int tasks_open(struct recordings *r, struct error *err);
/* The view's tasks may have changed. */
void tasks_wake(struct recordings *r);
void tasks_close(struct recordings *r);
bool tasks_busy(const struct recordings *r);
/* Fills in the task, and produces the step. */
int task_submit(const struct task *t, Weir__TaskStep *step, struct view_submit *submit,
                view_submit_cb cb);
void task_end(struct task *t, int status);

/* --- retention.c: deletes what is too old or too much --- */

/* An ended broadcast. */
struct old {
    char channel[NAME_LEN_MAX + 1];
    uint64_t broadcast, bytes;
    int64_t ended_ms;
    int64_t min_age_ms, limits_version; /* for its BroadcastDelete */
    bool deletes, moves;
};
/* How many of the oldest have to go; sorts the list, oldest first. Pure. */
size_t retention_choose(struct old *list, size_t n, int64_t now_ms, int64_t keep_ms,
                        uint64_t bytes_max);

enum retention_phase { RETENTION_RESTS, RETENTION_LISTS, RETENTION_DELETES };
struct retention {
    struct recordings *recordings;
    struct env_timer timer;
    enum retention_phase phase;
    struct lifecycle_place place;
    struct old *list;
    size_t n, cap, at;
    uint64_t began_ns, allowed_ns,
        due_ns; /* of this round; of the next: the earliest, and planned */
    struct view_submit submit;
    bool submitting;
    bool left; /* a long broadcast may be deleted in part only */
};
int retention_open(struct recordings *r, struct error *err);
/* Sizes or limits have changed. */
void retention_soon(struct recordings *r);
/* A record has left something of a deleted broadcast. */
void retention_left(struct recordings *r);
void retention_close(struct recordings *r);

/* --- space.c: warns before the disk is full --- */

enum space_state { SPACE_ENOUGH, SPACE_LOW, SPACE_FULL };
/* Low: less than twice the limit. Pure. */
enum space_state space_judge(uint64_t free_bytes, uint64_t limit_bytes);
struct space {
    struct recordings *recordings;
    struct env_timer timer;
    enum space_state state;
    struct metric *free_bytes;
};
int space_open(struct recordings *r, struct error *err);
void space_close(struct recordings *r);

struct recordings {
    struct node *node;
    struct space space;
    struct view_listener listener;
    struct erase erase;
    struct retention retention;
    struct task tasks[TASK_SLOTS];
    bool stopping;
    void (*stop_cb)(void *data);
    void *stop_data;
};
/* The last thing on its way is over: ends the stop. */
void recordings_maybe_stopped(struct recordings *r);

#endif
