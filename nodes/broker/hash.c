/* The hash of a range of entries, for `weir log verify`. It is computed in slices, and the
 * connection's later requests wait for it. Large batches are decompressed off the loop. */
#include <stdalign.h>
#include <stdlib.h>
#include <sys/param.h>

#include "log/partition_hasher.h"
#include "nodes/broker/broker_priv.h"
#include "nodes/broker/cluster/packs.h"

#define STEP_BYTES (256U << 10U)

/* It keeps the connection's memory. */
struct hash_job {
    struct partition_hasher hasher;
    struct turn turn;
    struct conn *conn;
    uint64_t correlation;
    struct partition_compaction compaction; /* at its start */
    uint32_t group_id;
    bool is_compacting; /* during any step: a different hash then proves nothing */
    uint64_t bytes_charged;
    /* Of the last step. */
    int status;
    uint8_t hash[PARTITION_HASH_SIZE];
    struct error why;
};

static void answer(const struct hash_job *job, ProtobufCBinaryData hash)
{
    Weir__BrokerHash reply = WEIR__BROKER_HASH__INIT;
    reply.hash = hash;
    reply.last_index = job->hasher.done.v;
    reply.compacted_offset = job->compaction.upto.v;
    reply.tombstones_ms = job->compaction.tombstones_ms;
    reply.compacting = job->is_compacting;
    broker_conn_reply(job->conn, BROKER_HASH, job->correlation, &reply.base);
}

/* Returns as partition_hasher_step. */
static int step(struct hash_job *job, const struct replica *r,
                uint8_t ret_hash[PARTITION_HASH_SIZE], struct error *err)
{
    if (job->conn->state == CONN_CLOSED || r == NULL || r->group == NULL) {
        return error_set(err, WEIR_EUNAVAILABLE, "the replica has closed");
    }
    struct partition *p = group_partition(r->group);
    struct log_index first = LOG_INDEX(job->hasher.done.v + 1);
    int rv = partition_hasher_step(&job->hasher, p, STEP_BYTES, ret_hash, err);
    if (rv < 0) {
        return rv;
    }
    struct partition_compaction now;
    partition_compaction(p, &now);
    if (now.upto.v != job->compaction.upto.v ||
        now.tombstones_ms != job->compaction.tombstones_ms ||
        !partition_range_compacted(p, first, job->hasher.done)) {
        job->is_compacting = true;
    }
    return rv;
}

/* Raises what the job has cost its user to `bytes`. */
static void charge(struct hash_job *job, uint64_t bytes)
{
    struct conn *c = job->conn;
    if (bytes > job->bytes_charged) {
        (void)access_charge(c->broker, &c->session, ACCESS_FETCHED, bytes - job->bytes_charged);
        job->bytes_charged = bytes;
    }
}

static void proceed(struct turn *turn);

static void end_step(struct turn *turn)
{
    struct hash_job *job = container_of(turn, struct hash_job, turn);
    struct conn *c = job->conn;
    charge(job, job->hasher.bytes_hashed);
    if (job->status == 0) {
        turn_wait(c->share, turn, proceed);
        return;
    }
    if (job->status < 0) {
        broker_conn_reply_error(c, job->correlation, job->status, job->why.text,
                                broker_replica_of_group(c->broker, job->group_id));
    } else {
        answer(job, (ProtobufCBinaryData){.len = sizeof(job->hash), .data = job->hash});
    }
    free(job);
    c->is_hashing = false;
    broker_conn_settle(c);
}

static void expand_off_loop(struct turn *turn)
{
    struct hash_job *job = container_of(turn, struct hash_job, turn);
    job->status = partition_hasher_expand(&job->hasher, job->hash, &job->why);
}

static void proceed(struct turn *turn)
{
    struct hash_job *job = container_of(turn, struct hash_job, turn);
    const struct replica *r = broker_replica_of_group(job->conn->broker, job->group_id);
    job->status = step(job, r, job->hash, &job->why);
    if (job->status == PARTITION_HASH_DEFERRED) {
        turn_offload(job->conn->share, turn, expand_off_loop, end_step);
    } else {
        end_step(turn);
    }
}

int broker_handle_hash(struct conn *c, const struct frame *frame, const ProtobufCMessage *head,
                       struct error *err)
{
    const Weir__BrokerHashRequest *m = (const Weir__BrokerHashRequest *)head;
    const struct replica *r = broker_replica(c->broker, m->topic, m->partition);
    if (r == NULL || r->group == NULL) {
        broker_conn_reply_error(c, frame->correlation,
                                r == NULL ? WEIR_ENOTFOUND : WEIR_EUNAVAILABLE,
                                r == NULL ? "no such topic or partition" : replica_trouble(r), r);
        return 0;
    }
    uint32_t bytes_max = MIN(m->bytes_max, BROKER_HASH_BYTES_MAX);
    if (access_charge(c->broker, &c->session, ACCESS_FETCHED, 0) > 0) {
        broker_conn_reply_error(c, frame->correlation, WEIR_EBUSY, "the user is over the quota",
                                NULL);
        return 0;
    }
    struct hash_job *job = aligned_alloc(alignof(struct hash_job), sizeof(*job));
    if (job == NULL) {
        return error_set(err, WEIR_ENOMEM, "out of memory");
    }
    *job = (struct hash_job){.conn = c, .correlation = frame->correlation, .group_id = r->group_id};
    int rv = partition_hasher_init(&job->hasher, LOG_INDEX(m->first_index),
                                   LOG_INDEX(m->last_index), bytes_max, err);
    if (rv != 0) {
        free(job);
        return rv;
    }
    partition_compaction(group_partition(r->group), &job->compaction);
    job->hasher.is_exact = packs_support(c->broker) == PACKS_MISSING;
    /* In advance, the most that it may read. That ends with a whole batch. */
    uint64_t size = partition_size_bytes(group_partition(r->group));
    charge(job, MIN((uint64_t)bytes_max + r->topic->batch_bytes_max, size));
    c->is_hashing = true;
    turn_init(&job->turn);
    turn_run(c->share, &job->turn, proceed);
    return 0;
}
