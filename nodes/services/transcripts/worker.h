/* Runs the index (index.h) on its thread (nodes/services/search/thread.h). The first rows create
 * the file.
 *
 * A failure deletes the index. The worker then refuses searches and ignores changes until the next
 * TRANSCRIPT_RESUME. Loop thread. */
#ifndef NODES_SERVICES_TRANSCRIPTS_WORKER_H
#define NODES_SERVICES_TRANSCRIPTS_WORKER_H

#include "base/env.h"
#include "nodes/services/transcripts/index.h"

struct transcript_change {
    struct list link;
    enum transcript_change_kind {
        TRANSCRIPT_PUT,    /* `video` and `range` */
        TRANSCRIPT_REMOVE, /* `video` */
        TRANSCRIPT_PURGE,  /* if one is due */
        TRANSCRIPT_RESUME, /* with an empty index */
    } kind;
    struct transcript_video video;
    struct transcript_range range;
    int64_t now_ms, interval_ms; /* of a purge */
};
/* NULL: out of memory. */
struct transcript_change *transcript_change_new(enum transcript_change_kind kind);
void transcript_change_free(struct transcript_change *change);

struct transcript_job {
    void (*cb)(struct transcript_job *job);
    struct transcript_query query;
    /* Out: */
    int status;
    struct transcript_hits hits;
    uint64_t n_applied; /* it has seen so many changes */
    uint64_t took_ns;

    /* Internals */
    struct list link;
    struct env_post post;
};

struct transcript_worker_events {
    void *data;
    /* Once, first. The callee frees `videos`, which are those of the file. `why` is not NULL if
     * there was a file that can't be used. */
    void (*opened)(void *data, struct transcript_video *videos, size_t n, const struct error *why);
    /* Each time the index fails. */
    void (*failed)(void *data, const struct error *why);
};

struct transcript_worker;
/* Begins to open the file. */
int transcript_worker_new(const struct search_file *file, struct transcript_worker_events events,
                          struct transcript_worker **ret_worker, struct error *err);
/* Changes that wait. The caller limits them. */
unsigned transcript_worker_changes(struct transcript_worker *worker);
/* Owns `change`, and returns its number. They count from 1. */
uint64_t transcript_worker_change(struct transcript_worker *worker,
                                  struct transcript_change *change);
/* WEIR_EBUSY: cb does not run. */
int transcript_worker_ask(struct transcript_worker *worker, struct transcript_job *job);
/* True: it had not begun, and cb does not run. */
bool transcript_worker_withdraw(struct transcript_worker *worker, struct transcript_job *job);
/* Ends the thread, after it has stored the waiting changes. Waiting jobs get WEIR_ECLOSED. `cb`
 * runs after all of them, and no event does. */
void transcript_worker_free(struct transcript_worker *worker, void (*cb)(void *data), void *data);

#endif
