/* Produce. The batches of a request are proposed in their order, and later requests follow without
 * waiting for the commits. A batch that finds its group busy holds up the connection. */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#include "base/crc32c.h"
#include "nodes/broker/append.h"
#include "nodes/broker/kafka/handlers.h"
#include "nodes/broker/kafka/records/order.h"
#include "nodes/broker/kafka/records/partitions.h"
#include "nodes/broker/kafka/records/resume.h"

#define VERSION_MIN      3 /* the first with record batches */
#define VERSION_ZSTD     7
#define CHECKSUM_AT      17
#define RETRY_US         1000u
#define WAIT_MS_MIN      1000 /* for a busy group, whatever the request's timeout */
#define WAIT_MS_MAX      30000
#define ELECTION_WAIT_NS 1000000000u
/* Decompressed for one connection before the loop does other work. */
#define WORK_BYTES_MAX (4u << 20)

struct producer_conn {
    struct batch_order order;
    struct resumptions resumptions;
    size_t work_bytes;
};

struct batch {
    struct produce *produce;
    const char *topic;
    struct kafka_bytes records;
    struct kafka_produce_response_partition *result;
    struct append *append; /* NULL: not checked yet */
};

struct produce {
    struct kafka_request *request;
    struct producer_conn *conn;
    struct order_request order;
    struct batch *batches;
    size_t n_batches, n_started, n_proposed;
    uint64_t started_ns;
    struct env_timer retry;
    bool has_timer;
    enum kafka_error first_error;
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
        fail(b, error_of(status), NULL);
    }
    p->n_proposed--;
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
    return r->group != NULL && r->failed[0] == '\0' && !group_is_leader(r->group) &&
           group_leader(r->group) == r->broker->self->id &&
           now_ns(p) < p->started_ns + ELECTION_WAIT_NS;
}

/* False: the batch has failed. */
static bool check(struct batch *b, const struct replica *r)
{
    struct kafka_request *request = b->produce->request;
    struct error err = {0};
    struct append *a = kafka_arena_alloc(&request->arena, 1, sizeof(*a));
    if (a == NULL) {
        fail(b, error_of(WEIR_ENOMEM), NULL);
        return false;
    }
    struct append_client client = {.peer = request->session->peer,
                                   .name = request->header.client_id,
                                   .is_kafka = true,
                                   .has_times = true};
    int rv = append_check(a, r, b->records.data, b->records.len, &client, &err);
    b->produce->conn->work_bytes += a->expanded_bytes;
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
    b->append = a;
    return true;
}

/* False: the partition does not know the producer, and the batch may not be its first. */
static bool check_start(struct batch *b, const struct resume_batch *numbered, struct replica *r)
{
    const struct producers *known = partition_producers(group_partition(r->group));
    const struct batch_producer *producer = &numbered->producer;
    if (producer->sequence == 0 || !producers_unknown(known, producer)) {
        return true;
    }
    b->append->options.may_resume = producers_may_resume(known, producer) ||
                                    resumptions_admit(&b->produce->conn->resumptions, numbered);
    return b->append->options.may_resume;
}

/* False: the group is busy, and the batch has to wait. */
static bool propose(struct batch *b, struct replica *r)
{
    struct produce *p = b->produce;
    struct order_batch in_order = order_batch_of(b);
    struct error err = {0};
    int rv = append_check_replica(r, &err);
    if (rv != 0) {
        fail(b, error_of(rv), err.text);
        return true;
    }
    if (!cluster_has_open_log(&r->broker->cluster_view.cluster)) {
        fail(b, KAFKA_NOT_ENOUGH_REPLICAS, "not all nodes run a version with Kafka's protocol yet");
        return true;
    }
    if (b->append == NULL && !check(b, r)) {
        return true;
    }
    if (!batch_order_admits(&p->conn->order, &in_order, now_ns(p))) {
        fail_behind_another(b);
        return true;
    }
    struct resume_batch numbered = resume_batch_of(b);
    if (!check_start(b, &numbered, r)) {
        fail(b, KAFKA_NOT_LEADER_OR_FOLLOWER, "the producer is unknown: repeat its oldest batch");
        return true;
    }
    rv = append_start(b->append, r, b->records.data, on_appended, &err);
    if (rv == WEIR_EBUSY && may_wait(p)) {
        return false;
    }
    if (rv == 0) {
        p->n_proposed++;
        resumptions_proposed(&p->conn->resumptions, &numbered);
    } else {
        fail(b, error_of(rv), err.text);
    }
    return true;
}

/* False: it has to wait. */
static bool start_batch(struct batch *b)
{
    const struct topic *topic = NULL;
    struct replica *r = NULL;
    enum kafka_error error =
        records_find_topic(b->produce->request, b->topic, ACCESS_WRITE, &topic);
    if (error == KAFKA_NONE) {
        r = topic_replica(topic, (uint32_t)b->result->index);
        error = r == NULL ? KAFKA_UNKNOWN_TOPIC_OR_PARTITION : KAFKA_NONE;
    }
    if (r == NULL) {
        fail(b, error, NULL);
        return true;
    }
    return !is_about_to_lead(b->produce, r) && propose(b, r);
}

/* --- The request --- */

static void fail_rest(struct produce *p, enum kafka_error error, const char *text)
{
    while (p->n_started < p->n_batches) {
        fail(&p->batches[p->n_started++], error, text);
    }
    end_if_done(p);
}

static void on_retry(struct env_timer *timer);

static void start_batches(struct produce *p)
{
    while (p->n_started < p->n_batches && p->conn->work_bytes < WORK_BYTES_MAX &&
           start_batch(&p->batches[p->n_started])) {
        p->n_started++;
    }
    if (p->n_started == p->n_batches) {
        kafka_resume(p->request);
        end_if_done(p);
        return;
    }
    if (!p->has_timer && env_timer_init(p->request->broker->env, &p->retry) != 0) {
        fail_rest(p, error_of(WEIR_ENOMEM), NULL);
        return;
    }
    p->has_timer = true;
    p->retry.data = p;
    kafka_hold(p->request);
    env_timer_start(&p->retry, RETRY_US, on_retry);
}

static void on_retry(struct env_timer *timer)
{
    struct produce *p = timer->data;
    p->conn->work_bytes = 0;
    start_batches(p);
}

static void on_cancel(struct kafka_request *request)
{
    struct produce *p = request->data;
    if (p->has_timer) {
        env_timer_stop(&p->retry);
    }
    fail_rest(p, KAFKA_NOT_LEADER_OR_FOLLOWER, NULL);
}

/* Builds the response, with a batch for each of its partitions. */
static bool list_batches(struct produce *p)
{
    struct kafka_arena *arena = &p->request->arena;
    const struct kafka_produce_request *body = p->request->body;
    struct kafka_produce_response *response = p->request->response;
    size_t n = 0;
    for (size_t t = 0; t < body->n_topic_data; t++) {
        n += body->topic_data[t].n_partition_data;
    }
    p->batches = kafka_arena_alloc(arena, n, sizeof(*p->batches));
    if (p->batches == NULL || !KAFKA_ALLOC(arena, response, responses, body->n_topic_data)) {
        return false;
    }
    for (size_t t = 0; t < body->n_topic_data; t++) {
        const struct kafka_produce_request_topic *asked = &body->topic_data[t];
        struct kafka_produce_response_topic *topic = &response->responses[t];
        topic->name = asked->name;
        if (!KAFKA_ALLOC(arena, topic, partition_responses, asked->n_partition_data)) {
            return false;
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
    return true;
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

void kafka_handle_produce(struct kafka_request *request)
{
    const struct kafka_produce_request *body = request->body;
    struct kafka_produce_response *response = request->response;
    struct produce *p = kafka_arena_alloc(&request->arena, 1, sizeof(*p));
    if (p != NULL) {
        p->request = request;
        p->conn = producer_conn_of(request->session);
    }
    if (p == NULL || p->conn == NULL || !list_batches(p)) {
        kafka_fail(request, "a request needs too much memory");
        return;
    }
    p->started_ns = now_ns(p);
    p->order.received_ns = request->received_ns;
    batch_order_begin(&p->conn->order, &p->order);
    request->data = p;
    request->cancel = on_cancel;
    response->throttle_time_ms = records_charge(request, ACCESS_PRODUCED, request->frame.len);
    if (request->header.api_version < VERSION_MIN) {
        fail_rest(p, KAFKA_UNSUPPORTED_VERSION, NULL);
    } else if (body->acks < -1 || body->acks > 1) {
        fail_rest(p, KAFKA_INVALID_REQUIRED_ACKS, NULL);
    } else if (body->transactional_id != NULL && body->transactional_id[0] != '\0') {
        fail_rest(p, KAFKA_TRANSACTIONAL_ID_AUTHORIZATION_FAILED, "Weir has no transactions");
    } else {
        start_batches(p);
    }
}
