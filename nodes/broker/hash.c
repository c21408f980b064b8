/* The hash of a range of entries, for `weir log verify` and for the comparison of replicas. It is
 * computed in slices, and a connection's later requests wait for it. Large batches are decompressed
 * off the loop. */
#include "nodes/broker/hash.h"

#include <stdalign.h>
#include <stdlib.h>
#include <sys/param.h>

#include "log/damage.h"
#include "log/partition_hasher.h"
#include "nodes/broker/broker_priv.h"
#include "nodes/broker/cluster/packs.h"

#define STEP_BYTES (256U << 10U)
#define READ_BYTES (STEP_BYTES + (64U << 10U)) /* frames have headers */

struct hash_job {
    struct partition_hasher hasher;
    struct broker *broker;
    struct turn_share *share;
    struct turn turn;
    uint32_t group_id;
    struct range_hash result;
    /* Of the last step. */
    int status;
    struct error why;
    /* Of a request. The job keeps the connection's memory. */
    struct conn *conn; /* NULL: in the background */
    uint64_t correlation;
    uint64_t bytes_charged;
    /* In the background. */
    range_hash_cb cb;
    void *data;
    struct env_file *file;
    struct env_io io;
    struct iovec iov;
};

static int job_new(const struct replica *r, struct log_index first, struct log_index last,
                   uint32_t bytes_max, struct hash_job **ret_job, struct error *err)
{
    struct hash_job *job = aligned_alloc(alignof(struct hash_job), sizeof(*job));
    if (job == NULL) {
        return error_set(err, WEIR_ENOMEM, "out of memory");
    }
    *job = (struct hash_job){.broker = r->broker, .group_id = r->group_id};
    int rv = partition_hasher_init(&job->hasher, first, last, bytes_max, err);
    if (rv != 0) {
        free(job);
        return rv;
    }
    partition_compaction(group_partition(r->group), &job->result.compaction);
    turn_init(&job->turn);
    *ret_job = job;
    return 0;
}

/* --- Steps --- */

/* NULL: the replica has closed. */
static struct partition *partition_of(const struct hash_job *job)
{
    const struct replica *r = broker_replica_of_group(job->broker, job->group_id);
    return r != NULL && r->group != NULL ? group_partition(r->group) : NULL;
}

/* Returns as partition_hasher_step. */
static int step(struct hash_job *job)
{
    struct partition *p = partition_of(job);
    if (p == NULL || (job->conn != NULL && job->conn->state == CONN_CLOSED)) {
        return error_set(&job->why, WEIR_EUNAVAILABLE, "the replica has closed");
    }
    struct log_index first = LOG_INDEX(job->hasher.done.v + 1);
    int rv = partition_hasher_step(&job->hasher, p, STEP_BYTES, job->result.hash, &job->why);
    if (rv < 0) {
        return rv;
    }
    struct partition_compaction now;
    partition_compaction(p, &now);
    if (now.upto.v != job->result.compaction.upto.v ||
        now.tombstones_ms != job->result.compaction.tombstones_ms ||
        !partition_range_compacted(p, first, job->hasher.done)) {
        job->result.is_compacting = true;
    }
    return rv;
}

static void continue_request(struct hash_job *job);
static void continue_in_background(struct hash_job *job);

static void end_step(struct turn *turn)
{
    struct hash_job *job = container_of(turn, struct hash_job, turn);
    job->result.last = job->hasher.done;
    job->result.bytes = job->hasher.bytes_hashed;
    if (job->conn != NULL) {
        continue_request(job);
    } else {
        continue_in_background(job);
    }
}

static void expand_off_loop(struct turn *turn)
{
    struct hash_job *job = container_of(turn, struct hash_job, turn);
    job->status = partition_hasher_expand(&job->hasher, job->result.hash, &job->why);
}

static void proceed(struct turn *turn)
{
    struct hash_job *job = container_of(turn, struct hash_job, turn);
    job->status = step(job);
    if (job->status == PARTITION_HASH_DEFERRED) {
        turn_offload(job->share, turn, expand_off_loop, end_step);
    } else {
        end_step(turn);
    }
}

/* --- In the background --- */

static void on_read(struct env_io *io, int status)
{
    struct hash_job *job = io->data;
    (void)status; /* the step finds the same error */
    env_file_close(job->file);
    turn_wait(job->share, &job->turn, proceed);
}

/* Brings the next step's bytes into the page cache. */
static void read_ahead(struct hash_job *job)
{
    struct partition *p = partition_of(job);
    const struct log_index next = LOG_INDEX(job->hasher.done.v + 1);
    char path[BROKER_DIR_MAX + 128];
    uint64_t at = 0;
    if (p == NULL || partition_place(p, next, path, sizeof(path), &at) != 0 ||
        env_file_open(job->broker->env, path, ENV_OPEN_READ, &job->file, &job->why) != 0) {
        turn_wait(job->share, &job->turn, proceed);
        return;
    }
    job->io = (struct env_io){.data = job, .iov = &job->iov, .n_iov = 1, .offset = at};
    env_file_read(job->file, &job->io, on_read);
}

static void continue_in_background(struct hash_job *job)
{
    struct broker *b = job->broker;
    if (job->status == 0) {
        read_ahead(job);
        return;
    }
    job->cb(job->data, job->status > 0 ? &job->result : NULL);
    free(job->iov.iov_base);
    free(job);
    b->n_hashes--;
    if (b->stopping) {
        broker_part_closed(b);
    }
}

int range_hash_start(const struct replica *r, struct log_index first, struct log_index last,
                     uint32_t bytes_max, range_hash_cb cb, void *data)
{
    struct hash_job *job = NULL;
    int rv = job_new(r, first, last, bytes_max, &job, NULL);
    if (rv != 0) {
        return rv;
    }
    job->iov = (struct iovec){malloc(READ_BYTES), READ_BYTES};
    if (job->iov.iov_base == NULL) {
        free(job);
        return WEIR_ENOMEM;
    }
    job->share = &r->broker->upkeep_share;
    job->cb = cb;
    job->data = data;
    r->broker->n_hashes++;
    read_ahead(job);
    return 0;
}

/* --- Requests --- */

static void answer(struct hash_job *job)
{
    Weir__BrokerHash reply = WEIR__BROKER_HASH__INIT;
    reply.hash = (ProtobufCBinaryData){sizeof(job->result.hash), job->result.hash};
    reply.last_index = job->result.last.v;
    reply.compacted_offset = job->result.compaction.upto.v;
    reply.tombstones_ms = job->result.compaction.tombstones_ms;
    reply.compacting = job->result.is_compacting;
    broker_conn_reply(job->conn, BROKER_HASH, job->correlation, &reply.base);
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

static void continue_request(struct hash_job *job)
{
    struct conn *c = job->conn;
    charge(job, job->result.bytes);
    if (job->status == 0) {
        turn_wait(job->share, &job->turn, proceed);
        return;
    }
    if (job->status < 0) {
        broker_conn_reply_error(c, job->correlation, job->status, job->why.text,
                                broker_replica_of_group(c->broker, job->group_id));
    } else {
        answer(job);
    }
    free(job);
    c->is_hashing = false;
    broker_conn_settle(c);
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
    struct hash_job *job = NULL;
    int rv = job_new(r, LOG_INDEX(m->first_index), LOG_INDEX(m->last_index), bytes_max, &job, err);
    if (rv != 0) {
        return rv;
    }
    job->conn = c;
    job->share = c->share;
    job->correlation = frame->correlation;
    job->hasher.is_exact = packs_support(c->broker) == PACKS_MISSING;
    /* In advance, the most that it may read. That ends with a whole batch. */
    uint64_t size = partition_size_bytes(group_partition(r->group));
    charge(job, MIN((uint64_t)bytes_max + r->topic->batch_bytes_max, size));
    c->is_hashing = true;
    turn_run(c->share, &job->turn, proceed);
    return 0;
}
