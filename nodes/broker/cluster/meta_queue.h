/* The broker's side of meta_request.h: a shard's waiting callers, and the controller's queue.
 * Loop thread. */
#ifndef NODES_BROKER_CLUSTER_META_QUEUE_H
#define NODES_BROKER_CLUSTER_META_QUEUE_H

#include "nodes/broker/cluster/meta_request.h"

struct meta_job;

struct meta_requests {
    /* meta_request.c */
    struct list waiting; /* struct meta_request.link */
    struct list due;     /* the same: those to look at in this turn */
    struct map by_token;
    unsigned n_waiting, n_calls; /* to the controller; to other leaders */
    size_t waiting_bytes;
    struct env_defer wake;
    /* meta_queue.c */
    struct list jobs;
    unsigned n_jobs;
    size_t job_bytes;
    struct meta_job *writing; /* NULL: none */
    struct env_defer run;
};

/* --- meta_request.c --- */

void meta_requests_init(struct broker *b);
/* While stopping: the callers get WEIR_ECLOSED. */
void meta_requests_close(struct broker *b);
/* At each sweep. */
void meta_requests_tick(struct broker *b, uint64_t now_ns);
/* The view has changed. */
void meta_requests_wake(struct broker *b);
/* On the partition's shard: sends a packed MetaAsk to its leader. */
void meta_request_forward(struct broker *b, uint32_t to, const void *body, size_t len);
/* Takes a packed MetaAnswer, or passes it to its shard. False: malformed. */
bool meta_request_answered(struct broker *b, const void *body, size_t len);

/* --- meta_queue.c --- */

/* Takes a packed MetaAsk of that node. False: malformed. */
bool meta_queue_take(struct broker *b, uint32_t node_id, const void *body, size_t len);
/* The controller may be able to write now. */
void meta_queue_wake(struct broker *b);
/* The controller's batch is committed up to `next`, or has failed. */
void meta_queue_written(struct broker *b, int status, int64_t next);
void meta_queue_close(struct broker *b);

#endif
