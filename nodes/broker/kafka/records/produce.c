/* Produce. The batches of a request are proposed in their order, and later requests follow without
 * waiting for the commits. A batch that finds its group busy holds up the connection. */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#include "base/crc32c.h"
#include "log/transactions/stable.h"
#include "nodes/broker/append.h"
#include "nodes/broker/kafka/handlers.h"
#include "nodes/broker/kafka/records/order.h"
#include "nodes/broker/kafka/records/partitions.h"
#include "nodes/broker/kafka/records/resume.h"
#include "nodes/broker/kafka/slices.h"
#include "nodes/broker/kafka/transactions/errors.h"

#define VERSION_MIN      3 /* the first with record batches */
#define VERSION_ZSTD     7
#define VERSION_ADDS     12 /* KIP-890: a batch adds its partition to the transaction */
#define CHECKSUM_AT      17
#define RETRY_US         1000u
#define WAIT_MS_MIN      1000 /* for a busy group, whatever the request's timeout */
#define WAIT_MS_MAX      30000
#define ELECTION_WAIT_NS 1000000000u
/* Larger compressed batches are read off the loop: as sent; after decompression. */
#define QUICK_PACKED_MAX   (32u << 10)
#define QUICK_EXPANDED_MAX (256u << 10)
/* Larger plain batches are compressed off the loop. */
#define QUICK_CONVERTED_MAX (16u << 10)

/* What became of the attempt to start a batch. */
enum attempt { ATTEMPT_DONE, ATTEMPT_BUSY, ATTEMPT_NEEDS_READING };

struct producer_conn {
    struct batch_order order;
    struct resumptions resumptions;
    unsigned n_proposed;
};

struct batch {
    struct produce *produce;
    const char *topic;
    struct kafka_bytes records;
    struct kafka_produce_response_partition *result;
    struct append *append; /* NULL: not read yet */
    bool is_checked;
};

struct produce {
    struct kafka_request *request;
    struct producer_conn *conn;
    const char *transactional_id; /* or NULL */
    struct order_request order;
    struct batch *batches;
    size_t n_batches, n_started, n_proposed;
    uint64_t started_ns;
    struct env_timer retry;
    bool has_timer;
    enum kafka_error first_error;
    enum kafka_error refusal; /* of all batches that have not started */
    struct error read_error;  /* of the next batch */
    struct bytes converted;   /* the same */
};

static uint64_t now_ns(const struct produce *p)
{
    return env_now_ns(p->request->broker->env);
}

/* --- Results --- */

static enum kafka_error error_of(int code)
{
    switch (code) {
    case WEIR_ENOTLEADER:
    case WEIR_EUNAVAILABLE:
    case WEIR_EIO:
        return KAFKA_NOT_LEADER_OR_FOLLOWER;
    case WEIR_ESEQUENCE:
        return KAFKA_OUT_OF_ORDER_SEQUENCE_NUMBER;
    case WEIR_EFENCED:
        return KAFKA_INVALID_PRODUCER_EPOCH;
    case WEIR_ENOSPC:
    case WEIR_ENOMEM:
    case WEIR_EBUSY:
        return KAFKA_NOT_ENOUGH_REPLICAS;
    case WEIR_ETOOBIG:
        return KAFKA_MESSAGE_TOO_LARGE;
    case WEIR_ECORRUPT:
        return KAFKA_CORRUPT_MESSAGE;
    case WEIR_EINVAL:
    case WEIR_EVERSION:
        return KAFKA_INVALID_RECORD;
    case WEIR_ERANGE:
        return KAFKA_INVALID_TIMESTAMP;
    default:
        return KAFKA_NOT_ENOUGH_REPLICAS_AFTER_APPEND; /* perhaps stored */
    }
}

static struct order_batch order_batch_of(const struct batch *b)
{
    uint64_t topic = crc32c(0, b->topic, strlen(b->topic));
    bool has_header = b->records.len >= BATCH_HEADER_SIZE;
    return (struct order_batch){
        .request = &b->produce->order,
        .partition = topic << 32 | (uint32_t)b->result->index,
        .checksum = has_header ? load_be32(b->records.data + CHECKSUM_AT) : 0,
    };
}

/* It has a header. */
static struct resume_batch resume_batch_of(const struct batch *b)
{
    return (struct resume_batch){.partition = order_batch_of(b).partition,
                                 .producer = batch_producer_of(b->records.data),
                                 .serial = b->produce->order.serial,
                                 .now_ns = now_ns(b->produce)};
}

/* `text` may be NULL. */
static void set_error(struct batch *b, enum kafka_error error, const char *text)
{
    struct produce *p = b->produce;
    b->result->error_code = (int16_t)error;
    b->result->error_message = kafka_arena_strdup(&p->request->arena, text);
    if (p->first_error == KAFKA_NONE) {
        p->first_error = error;
    }
    if (b->records.len >= BATCH_HEADER_SIZE) {
        struct resume_batch failed = resume_batch_of(b);
        resumptions_failed(&p->conn->resumptions, &failed);
    }
}

static void fail(struct batch *b, enum kafka_error error, const char *text)
{
    struct produce *p = b->produce;
    set_error(b, error, text);
    if (error == KAFKA_NOT_LEADER_OR_FOLLOWER || error == KAFKA_UNKNOWN_TOPIC_OR_PARTITION ||
        error == KAFKA_NOT_ENOUGH_REPLICAS || error == KAFKA_NOT_ENOUGH_REPLICAS_AFTER_APPEND) {
        struct order_batch failed = order_batch_of(b);
        metric_add(p->request->broker->metrics.refused, 1);
        if (!batch_order_block(&p->conn->order, &failed, now_ns(p))) {
            kafka_close_after(p->request);
        }
    }
}

static bool is_full_of_transactions(const struct replica *r)
{
    return r->group != NULL &&
           partition_transactions(group_partition(r->group))->n >= OPEN_TRANSACTIONS_MAX;
}

static void fail_append(struct batch *b, int status, const char *text)
{
    int refusal = (int)b->append->refusal;
    if (status == WEIR_EFENCED && refusal != 0) {
        int16_t error = kafka_txn_error(&b->produce->request->header, refusal);
        fail(b, (enum kafka_error)error, txn_status_text(refusal));
    } else if (status == WEIR_EUNAVAILABLE && is_full_of_transactions(b->append->replica)) {
        fail(b, KAFKA_NOT_ENOUGH_REPLICAS, "the partition has too many open transactions");
    } else {
        fail(b, error_of(status), text);
    }
}

static void fail_behind_another(struct batch *b)
{
    set_error(b, KAFKA_NOT_LEADER_OR_FOLLOWER, "an earlier batch has failed");
}

static void end_if_done(struct produce *p)
{
    struct kafka_request *request = p->request;
    const struct kafka_produce_request *body = request->body;
    if (p->n_started < p->n_batches || p->n_proposed > 0) {
        return;
    }
    env_timer_close(&p->retry);
    batch_order_end(&p->conn->order, &p->order, now_ns(p));
    if (body->acks != 0) {
        kafka_reply(request);
    } else if (p->first_error == KAFKA_NONE) {
        kafka_reply_none(request);
    } else { /* the client notices nothing else, and would never look for the new leader */
        char reason[64];
        (void)snprintf(reason, sizeof(reason), "a batch with acks=0 has error %d", p->first_error);
        kafka_fail(request, reason);
    }
}

static void on_appended(struct append *a, int status)
{
    struct batch *b = a->data;
    struct produce *p = b->produce;
    struct group *group = a->replica->group;
    struct partition *partition = group != NULL ? group_partition(group) : NULL;
    if (partition != NULL) {
        b->result->log_start_offset = partition_start_offset(partition).v;
    }
    if (status == 0) {
        b->result->base_offset = a->propose.base.v;
        b->result->log_append_time_ms = append_record_time_ms(a);
    } else if (status == WEIR_ESEQUENCE &&
               batch_order_may_have_crossed(&p->conn->order, &p->order)) {
        fail_behind_another(b);
    } else {
        fail_append(b, status, NULL);
    }
    p->n_proposed--;
    p->conn->n_proposed--;
    end_if_done(p);
}

/* --- One batch --- */

static bool may_wait(const struct produce *p)
{
    const struct kafka_produce_request *body = p->request->body;
    uint64_t ms = (uint64_t)MIN(MAX(body->timeout_ms, WAIT_MS_MIN), WAIT_MS_MAX);
    return now_ns(p) < p->started_ns + ms * 1000000;
}

/* Other nodes name it as the leader before it may propose. */
static bool is_about_to_lead(const struct produce *p, const struct replica *r)
{
    return r->group != NULL && r->failed[0] == '\0' && group_is_taking_over(r->group) &&
           now_ns(p) < p->started_ns + ELECTION_WAIT_NS;
}

/* False: it takes too long for the loop. */
static bool read_quickly(struct batch *b, const struct replica *r)
{
    struct error *err = &b->produce->read_error;
    struct batch_info header;
    err->code = 0;
    if (b->records.len > r->topic->batch_bytes_max ||
        batch_parse(b->records.data, b->records.len, &header, NULL) != 0) {
        return true; /* append_check refuses it */
    }
    bool is_plain = batch_codec_of(&header) == BATCH_CODEC_NONE;
    if (append_plan_codec(b->append, r->topic, b->records.data, b->records.len,
                          &b->produce->converted) &&
        (!is_plain || b->records.len > QUICK_CONVERTED_MAX || r->topic->compression.level != 0)) {
        return false;
    }
    if (b->records.len > (is_plain ? APPEND_QUICK_BYTES_MAX : QUICK_PACKED_MAX)) {
        return false;
    }
    err->code = append_read(b->append, b->records.data, b->records.len, QUICK_EXPANDED_MAX, err);
    return err->code != WEIR_ETOOBIG;
}

static void read_off_loop(struct kafka_request *request)
{
    struct produce *p = request->data;
    struct batch *b = &p->batches[p->n_started];
    p->read_error.code =
        append_read(b->append, b->records.data, b->records.len, BATCH_PLAIN_MAX, &p->read_error);
}

/* False: the batch has failed. */
static bool check(struct batch *b, const struct replica *r)
{
    struct kafka_request *request = b->produce->request;
    const struct error *unread = &b->produce->read_error;
    struct append *a = b->append;
    struct error err = {0};
    struct append_client client = {.peer = request->session->peer,
                                   .name = request->header.client_id,
                                   .is_kafka = true,
                                   .has_times = true};
    if (unread->code != 0) {
        append_refuse(r, &client, unread->text);
        fail(b, error_of(unread->code), unread->text);
        return false;
    }
    a->transactional_id = b->produce->transactional_id;
    a->adds_partition = request->header.api_version >= VERSION_ADDS;
    int rv = append_check(a, r, b->records.data, b->records.len, &client, &err);
    if (rv != 0) {
        fail(b, error_of(rv), err.text);
        return false;
    }
    if (batch_codec_of(&a->summary.info) == BATCH_CODEC_ZSTD &&
        request->header.api_version < VERSION_ZSTD) {
        fail(b, KAFKA_UNSUPPORTED_COMPRESSION_TYPE, NULL);
        return false;
    }
    a->data = b;
    b->is_checked = true;
    return true;
}

/* False: the partition does not know the producer, and the batch may not be its first. */
static bool check_start(struct batch *b, const struct resume_batch *numbered, struct replica *r)
{
    const struct producers *known = partition_producers(group_partition(r->group));
    const struct batch_producer *producer = &numbered->producer;
    if (producer->sequence == 0 || !producers_unknown(known, producer) ||
        append_is_waiting(r, producer->id)) {
        return true;
    }
    if (b->append->adds_partition &&
        (b->append->summary.info.attributes & BATCH_ATTRIBUTE_TRANSACTIONAL) != 0) {
        /* With KIP-890, each transaction starts at sequence 0. Unless it is open here, its first
         * records are missing, and the error for the gap must abort it. */
        const struct open_table *open = partition_transactions(group_partition(r->group));
        b->append->options.may_resume = open_table_find(open, producer->id) != NULL;
        return true;
    }
    b->append->options.may_resume = producers_may_resume(known, producer) ||
                                    resumptions_admit(&b->produce->conn->resumptions, numbered);
    return b->append->options.may_resume;
}

static int start_append(struct batch *b, struct replica *r, struct error *err)
{
    /* One fsync can complete all of them in one turn. */
    if (b->produce->conn->n_proposed >= BROKER_PRODUCES_MAX) {
        return error_set(err, WEIR_EBUSY, "too many uncommitted batches of this connection");
    }
    return append_start(b->append, r, b->records.data, on_appended, err);
}

static enum attempt propose(struct batch *b, struct replica *r)
{
    struct produce *p = b->produce;
    struct order_batch in_order = order_batch_of(b);
    struct error err = {0};
    int rv = append_check_replica(r, &err);
    if (rv != 0) {
        fail(b, error_of(rv), err.text);
        return ATTEMPT_DONE;
    }
    if (!cluster_has_open_log(&r->broker->cluster_view.cluster)) {
        fail(b, KAFKA_NOT_ENOUGH_REPLICAS, "not all nodes run a version with Kafka's protocol yet");
        return ATTEMPT_DONE;
    }
    if (b->append == NULL) {
        b->append = kafka_arena_alloc(&p->request->arena, 1, sizeof(*b->append));
        if (b->append == NULL) {
            fail(b, error_of(WEIR_ENOMEM), NULL);
            return ATTEMPT_DONE;
        }
        if (!read_quickly(b, r)) {
            return ATTEMPT_NEEDS_READING;
        }
    }
    if (!b->is_checked && !check(b, r)) {
        return ATTEMPT_DONE;
    }
    if (!batch_order_admits(&p->conn->order, &in_order, now_ns(p))) {
        fail_behind_another(b);
        return ATTEMPT_DONE;
    }
    struct resume_batch numbered = resume_batch_of(b);
    if (!check_start(b, &numbered, r)) {
        fail(b, KAFKA_NOT_LEADER_OR_FOLLOWER, "the producer is unknown: repeat its oldest batch");
        return ATTEMPT_DONE;
    }
    rv = start_append(b, r, &err);
    if (rv == WEIR_EBUSY && may_wait(p)) {
        return ATTEMPT_BUSY;
    }
    if (rv == 0) {
        p->n_proposed++;
        p->conn->n_proposed++;
        kafka_count_raft(p->request);
        resumptions_proposed(&p->conn->resumptions, &numbered);
    } else {
        fail_append(b, rv, err.text);
    }
    return ATTEMPT_DONE;
}

static enum attempt start_batch(struct batch *b)
{
    const struct topic *topic = NULL;
    struct replica *r = NULL;
    enum kafka_error refusal = b->produce->refusal;
    if (refusal != KAFKA_NONE) {
        fail(b, refusal, NULL);
        return ATTEMPT_DONE;
    }
    enum kafka_error error =
        records_find_topic(b->produce->request, b->topic, ACCESS_WRITE, &topic);
    if (error == KAFKA_NONE) {
        r = topic_replica(topic, (uint32_t)b->result->index);
        error = r == NULL ? KAFKA_UNKNOWN_TOPIC_OR_PARTITION : KAFKA_NONE;
    }
    if (r == NULL) {
        fail(b, error, NULL);
        return ATTEMPT_DONE;
    }
    return is_about_to_lead(b->produce, r) ? ATTEMPT_BUSY : propose(b, r);
}

/* --- The request --- */

static void start_batches(struct kafka_request *request);

static void on_retry(struct env_timer *timer)
{
    kafka_continue(timer->data, start_batches);
}

static void retry_later(struct produce *p)
{
    if (!p->has_timer && env_timer_init(p->request->broker->env, &p->retry) != 0) {
        p->refusal = error_of(WEIR_ENOMEM);
        kafka_yield(p->request, start_batches);
        return;
    }
    p->has_timer = true;
    p->retry.data = p->request;
    kafka_hold(p->request);
    env_timer_start(&p->retry, RETRY_US, on_retry);
}

/* It waits only while batches are left, so no commit ends the request meanwhile. */
static void start_batches(struct kafka_request *request)
{
    struct produce *p = request->data;
    while (p->n_started < p->n_batches && !request->arena.failed) {
        enum attempt attempt = start_batch(&p->batches[p->n_started]);
        if (attempt == ATTEMPT_BUSY) {
            retry_later(p);
            return;
        }
        if (attempt == ATTEMPT_NEEDS_READING) {
            kafka_offload(request, read_off_loop, start_batches);
            return;
        }
        bytes_close(&p->converted);
        if (++p->n_started < p->n_batches && !kafka_has_time(request)) {
            kafka_yield(request, start_batches);
            return;
        }
    }
    if (request->arena.failed) {
        bytes_close(&p->converted);
        p->n_started = p->n_batches;
        kafka_close_after(request);
    }
    kafka_resume(request);
    end_if_done(p);
}

/* Builds the response, with a batch for each of its partitions. */
static void list_batches(struct kafka_request *request)
{
    struct produce *p = request->data;
    struct kafka_arena *arena = &request->arena;
    const struct kafka_produce_request *body = request->body;
    struct kafka_produce_response *response = request->response;
    size_t n = 0;
    for (size_t t = 0; t < body->n_topic_data; t++) {
        n += body->topic_data[t].n_partition_data;
    }
    p->batches = kafka_arena_alloc(arena, n, sizeof(*p->batches));
    if (p->batches == NULL || !KAFKA_ALLOC(arena, response, responses, body->n_topic_data)) {
        return;
    }
    for (size_t t = 0; t < body->n_topic_data; t++) {
        const struct kafka_produce_request_topic *asked = &body->topic_data[t];
        struct kafka_produce_response_topic *topic = &response->responses[t];
        topic->name = asked->name;
        if (!KAFKA_ALLOC(arena, topic, partition_responses, asked->n_partition_data)) {
            return;
        }
        for (size_t i = 0; i < asked->n_partition_data; i++) {
            struct kafka_produce_response_partition *result = &topic->partition_responses[i];
            result->index = asked->partition_data[i].index;
            result->base_offset = -1;
            p->batches[p->n_batches++] = (struct batch){.produce = p,
                                                        .topic = asked->name,
                                                        .records = asked->partition_data[i].records,
                                                        .result = result};
        }
    }
}

static void producer_conn_free(void *data)
{
    struct producer_conn *conn = data;
    batch_order_close(&conn->order);
    resumptions_close(&conn->resumptions);
    free(conn);
}

static struct producer_conn *producer_conn_of(struct kafka_session *session)
{
    if (session->produce.data == NULL) {
        struct producer_conn *conn = calloc(1, sizeof(*conn));
        if (conn != NULL) {
            batch_order_init(&conn->order);
            session->produce = (struct kafka_attachment){conn, producer_conn_free};
        }
    }
    return session->produce.data;
}

static void begin(struct kafka_request *request)
{
    const struct kafka_produce_request *body = request->body;
    struct kafka_produce_response *response = request->response;
    struct produce *p = request->data;
    p->started_ns = now_ns(p);
    p->order.received_ns = request->received_ns;
    batch_order_begin(&p->conn->order, &p->order);
    response->throttle_time_ms = records_charge(request, ACCESS_PRODUCED, request->frame.len);
    if (request->header.api_version < VERSION_MIN) {
        p->refusal = KAFKA_UNSUPPORTED_VERSION;
    } else if (body->acks < -1 || body->acks > 1) {
        p->refusal = KAFKA_INVALID_REQUIRED_ACKS;
    } else if (body->transactional_id != NULL && body->transactional_id[0] != '\0') {
        p->transactional_id = body->transactional_id;
        p->refusal = (enum kafka_error)kafka_txn_check(request, p->transactional_id, ACCESS_WRITE);
    }
    start_batches(request);
}

void kafka_handle_produce(struct kafka_request *request)
{
    struct produce *p = kafka_arena_alloc(&request->arena, 1, sizeof(*p));
    struct producer_conn *conn = producer_conn_of(request->session);
    if (p == NULL || conn == NULL) {
        kafka_fail(request, "a request needs too much memory");
        return;
    }
    p->request = request;
    p->conn = conn;
    request->data = p;
    kafka_prepare(request, list_batches, begin);
}
