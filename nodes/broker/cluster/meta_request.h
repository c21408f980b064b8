/* Requests to the leader of a partition, from any shard of any node.
 *
 * A request travels by mail to the partition's shard of this node, then over its link. It is sent
 * again when the leader changes or stays silent.
 *
 * The controller takes one change of `meta` at a time, when it has folded everything. The planner
 * of its kind turns it into one batch and a reply. The caller gets the reply once its own shard has
 * applied that batch. Loop thread. */
#ifndef NODES_BROKER_CLUSTER_META_REQUEST_H
#define NODES_BROKER_CLUSTER_META_REQUEST_H

#include "base/env.h"
#include "base/map.h"
#include "nodes/broker/cluster/cluster.h"

#define META_REQUEST_BYTES_MAX (768u << 10) /* of a request, and of its reply */
#define META_PLAN_BYTES_MAX    (900u << 10) /* of its records */
#define META_CALLS_MAX         16384u       /* in flight, of one shard */

struct broker;
struct replica;

/* On the wire: never renumber. meta_queue.c passes each to its planner or server. */
enum meta_kind {
    META_TOPICS = 1,
    META_ACCESS = 2,
    META_CATCH_UP = 3, /* writes nothing: the caller's view then has every earlier change */
    /* For meta_request_call */
    META_TXN_VERIFY = 110,
    META_TXN_MARKER = 111,
};

/* --- The caller --- */

struct meta_request;
/* 0: the records are committed and applied here; `reply` is the planner's, borrowed. Else `err` has
 * the planner's error, or WEIR_EVERSION (a member is not upgraded), WEIR_ETIMEOUT or WEIR_ECLOSED.
 * After the last two the outcome is unknown. */
typedef void (*meta_request_cb)(struct meta_request *req, const struct error *err,
                                const uint8_t *reply, size_t len);
struct meta_request {
    void *data;
    /* meta_request.c */
    meta_request_cb cb;
    struct broker *broker;
    struct list link;
    struct map_link token_link;
    enum meta_kind kind;
    bool is_call;
    uint32_t group_id; /* of a call */
    uint64_t token;
    struct bytes body; /* the request, then the reply */
    uint64_t deadline_ns, resend_ns;
    uint32_t sent_to; /* 0: not sent yet */
    size_t counted_bytes;
    bool answered;
    bool refused; /* sent again with the next tick */
    struct error error;
    int64_t offset; /* of the answer: the view must reach it */
};

/* Copies the body. cb is called once, later, with err->code as the status. timeout_ms 0: 30 s.
 * Errors, without cb: WEIR_ETOOBIG, WEIR_EBUSY (too many wait), WEIR_ENOMEM, WEIR_ECLOSED. */
int meta_request_start(struct broker *b, struct meta_request *req, enum meta_kind kind,
                       const void *body, size_t len, uint32_t timeout_ms, meta_request_cb cb);
/* The same for the leader of another partition. cb gets WEIR_ENOTFOUND if its topic is deleted. */
int meta_request_call(const struct replica *to, struct meta_request *req, enum meta_kind kind,
                      const void *body, size_t len, uint32_t timeout_ms, meta_request_cb cb);
/* Before its callback, which is then not called. */
void meta_request_cancel(struct meta_request *req);

/* --- The leader --- */

struct meta_caller {
    uint32_t node_id, shard;
    uint64_t token;
};
/* After WEIR_ENOTLEADER the caller asks again. Else it waits for `offset` of `meta`. */
void meta_request_answer(struct broker *b, const struct meta_caller *caller,
                         const struct error *err, int64_t offset, void *body, size_t len);

/* --- The planner, on the controller --- */

/* What a planner keeps between its slices. The queue frees it with the request. */
struct meta_progress {
    void *data; /* NULL: none */
    void (*free)(void *data);
};

struct meta_plan {
    struct broker *broker; /* its view has all of `meta` */
    const uint8_t *request;
    size_t len;
    uint64_t token; /* random; the same each time this request is sent */
    bool repeated;  /* an earlier attempt may have been committed */
    struct bytes *reply;
    unsigned n_records;
    struct meta_progress *progress;
};
#define META_PLAN_UNFINISHED 1
/* Negative: nothing is written, and the caller gets the error; after WEIR_ENOTLEADER it asks again.
 * META_PLAN_UNFINISHED: it has put no record, and continues later with the same reply. */
typedef int (*meta_planner)(struct meta_plan *plan, struct error *err);
/* Counts one step. False: the slice is used up. */
bool meta_plan_has_time(struct meta_plan *plan);
/* Adds a record to the batch. Errors stick, and fail the whole request. */
void meta_plan_put(struct meta_plan *plan, const struct cluster_record *record);
/* Bytes of records that still fit. */
size_t meta_plan_room(const struct meta_plan *plan);

#endif
