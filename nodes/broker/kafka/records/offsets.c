/* ListOffsets and OffsetForLeaderEpoch. Each partition is answered after a majority has confirmed
 * that this node leads it, so the answer covers all that was acknowledged before the request. */
#include "log/records/time_search.h"
#include "log/transactions/stable.h"
#include "nodes/broker/kafka/handlers.h"
#include "nodes/broker/kafka/records/partitions.h"
#include "nodes/broker/kafka/slices.h"
#include "nodes/broker/topics/epochs.h"

#define TIME_LATEST             (-1)
#define TIME_EARLIEST           (-2)
#define TIME_HIGHEST            (-3)
#define TIME_EARLIEST_LOCAL     (-4)
#define TIME_LATEST_TIERED      (-5)
#define TIME_EARLIEST_UPLOAD    (-6)
#define VERSION_HIGHEST         7
#define VERSION_EARLIEST_LOCAL  8
#define VERSION_LATEST_TIERED   9
#define VERSION_EARLIEST_UPLOAD 11
#define CONFIRMING_MAX          64 /* partitions at a time */

struct question;
typedef enum kafka_error (*answer_fn)(struct question *q, const struct replica *r);

struct question {
    struct inquiry *inquiry;
    struct group_read confirm;
    const char *topic;
    int32_t partition, epoch;
    const void *asked; /* the partition in the request */
    void *result;      /* the partition in the response */
    int16_t *error_code;
    struct replica *replica; /* valid until it is confirmed */
    uint32_t group_id;
    bool is_search;
    bool needs_step;  /* the answer is not complete yet */
    struct list link; /* in inquiry.searches */
};

struct inquiry {
    struct kafka_request *request;
    answer_fn answer;
    struct question *questions;
    size_t n, n_started, n_open;
    struct list searches;      /* confirmed, and waiting for their turn */
    struct time_search search; /* of the first one */
    bool is_searching;
};

/* --- Confirming --- */

static void proceed(struct kafka_request *request);

static enum kafka_error search(struct question *q)
{
    struct replica *r = broker_replica_of_group(q->inquiry->request->broker, q->group_id);
    if (r == NULL) {
        return KAFKA_NOT_LEADER_OR_FOLLOWER;
    }
    enum kafka_error error = records_find_leader(r->topic, q->partition, q->epoch, &r);
    return error == KAFKA_NONE ? q->inquiry->answer(q, r) : error;
}

static void step_first_search(struct inquiry *in)
{
    struct question *q = list_entry(in->searches.next, struct question, link);
    q->needs_step = false;
    *q->error_code = (int16_t)search(q);
    in->is_searching = q->needs_step;
    if (!q->needs_step) {
        time_search_close(&in->search);
        list_remove(&q->link);
    }
}

static void scan(struct kafka_request *request)
{
    struct inquiry *in = request->data;
    time_search_scan(&in->search);
}

static void on_confirmed(struct group_read *read, int status)
{
    struct question *q = read->data;
    enum kafka_error error = KAFKA_NOT_LEADER_OR_FOLLOWER;
    if (status == 0 && q->is_search) {
        list_push_back(&q->inquiry->searches, &q->link);
    } else if (status == 0 && q->replica->group != NULL) {
        error = q->inquiry->answer(q, q->replica);
    }
    *q->error_code = (int16_t)error;
    if (--q->inquiry->n_open == 0) {
        kafka_yield(q->inquiry->request, proceed);
    }
}

static enum kafka_error ask(struct question *q)
{
    const struct topic *topic = NULL;
    enum kafka_error error =
        records_find_topic(q->inquiry->request, q->topic, ACCESS_DESCRIBE, &topic);
    if (error == KAFKA_NONE) {
        error = records_find_leader(topic, q->partition, q->epoch, &q->replica);
    }
    if (error != KAFKA_NONE) {
        return error;
    }
    q->group_id = q->replica->group_id;
    q->confirm.data = q;
    if (group_read_index(q->replica->group, &q->confirm, on_confirmed) != 0) {
        return KAFKA_NOT_LEADER_OR_FOLLOWER;
    }
    q->inquiry->n_open++;
    kafka_count_raft(q->inquiry->request);
    return KAFKA_NONE;
}

static void ask_more(struct inquiry *in)
{
    do {
        struct question *q = &in->questions[in->n_started++];
        q->inquiry = in;
        *q->error_code = (int16_t)ask(q);
    } while (in->n_started < in->n && in->n_open < CONFIRMING_MAX && kafka_has_time(in->request));
}

/* No confirmation is open. */
static void proceed(struct kafka_request *request)
{
    struct inquiry *in = request->data;
    if (in == NULL) {
        kafka_reply(request);
        return;
    }
    bool has_more = in->n_started < in->n || !list_empty(&in->searches);
    if (!has_more || request->arena.failed || kafka_client_left(request)) {
        time_search_close(&in->search);
        kafka_reply(request);
        return;
    }
    if (list_empty(&in->searches)) {
        ask_more(in);
    } else {
        step_first_search(in);
    }
    if (time_search_needs_scan(&in->search)) {
        kafka_offload(request, scan, proceed);
    } else if (in->n_open == 0) {
        kafka_yield(request, proceed);
    }
}

/* With room for n questions. NULL: the arena is full. */
static struct inquiry *inquiry_new(struct kafka_request *request, size_t n, answer_fn answer)
{
    struct inquiry *in = kafka_arena_alloc(&request->arena, 1, sizeof(*in));
    struct question *questions = kafka_arena_alloc(&request->arena, n, sizeof(*questions));
    if (in == NULL || questions == NULL) {
        return NULL;
    }
    *in = (struct inquiry){.request = request, .answer = answer, .questions = questions};
    list_init(&in->searches);
    request->data = in;
    return in;
}

/* --- ListOffsets --- */

static int64_t readable_end(const struct question *q, const struct partition *p)
{
    const struct kafka_list_offsets_request *body = q->inquiry->request->body;
    return partition_readable_end(p, body->isolation_level == 0).v;
}

/* Version 0 has a list of offsets, of which clients use the first. */
static void set_old_style(const struct question *q, const struct partition *p)
{
    const struct kafka_list_offsets_request_partition *asked = q->asked;
    struct kafka_list_offsets_response_partition *result = q->result;
    if (asked->max_num_offsets > 0 &&
        KAFKA_ALLOC(&q->inquiry->request->arena, result, old_style_offsets, 1)) {
        result->old_style_offsets[0] =
            result->offset >= 0 ? result->offset : partition_high_watermark(p).v;
    }
}

static enum kafka_error find_record(struct question *q, struct partition *p)
{
    const struct kafka_list_offsets_request_partition *asked = q->asked;
    struct kafka_list_offsets_response_partition *result = q->result;
    struct partition_record record;
    struct error err = {0};
    struct inquiry *in = q->inquiry;
    if (!in->is_searching && asked->timestamp == TIME_HIGHEST) {
        time_search_init_newest(&in->search);
    } else if (!in->is_searching) {
        time_search_init(&in->search, asked->timestamp);
    }
    int rv = time_search_step(&in->search, p, &record, &err);
    q->needs_step = rv == WEIR_EBUSY;
    if (rv == 1 && record.offset.v < readable_end(q, p)) {
        result->offset = record.offset.v;
        result->timestamp = record.timestamp_ms;
    }
    return rv < 0 ? RECORDS_READ_ERROR : KAFKA_NONE;
}

static bool is_search(const struct kafka_request *request, int64_t time)
{
    return time >= 0 || (time == TIME_HIGHEST && request->header.api_version >= VERSION_HIGHEST);
}

/* All records are local, so these queries find no offset. */
static bool asks_for_tiers(int16_t version, int64_t time)
{
    return (time == TIME_LATEST_TIERED && version >= VERSION_LATEST_TIERED) ||
           (time == TIME_EARLIEST_UPLOAD && version >= VERSION_EARLIEST_UPLOAD);
}

static enum kafka_error answer_offset(struct question *q, const struct replica *r)
{
    const struct kafka_list_offsets_request_partition *asked = q->asked;
    struct kafka_list_offsets_response_partition *result = q->result;
    struct partition *p = group_partition(r->group);
    enum kafka_error error = KAFKA_NONE;
    int16_t version = q->inquiry->request->header.api_version;
    if (asked->timestamp == TIME_LATEST) {
        result->offset = readable_end(q, p);
    } else if (asked->timestamp == TIME_EARLIEST ||
               (asked->timestamp == TIME_EARLIEST_LOCAL && version >= VERSION_EARLIEST_LOCAL)) {
        result->offset = partition_start_offset(p).v;
    } else if (q->is_search) {
        error = find_record(q, p);
    } else if (!asks_for_tiers(version, asked->timestamp)) {
        error = KAFKA_UNSUPPORTED_VERSION;
    }
    if (error != KAFKA_NONE) {
        return error;
    }
    if (result->offset >= 0) {
        result->leader_epoch = records_epoch(r);
    }
    if (version == 0) {
        set_old_style(q, p);
    }
    return KAFKA_NONE;
}

static void list_offset_questions(struct kafka_request *request)
{
    const struct kafka_list_offsets_request *body = request->body;
    struct kafka_list_offsets_response *response = request->response;
    size_t n = 0;
    for (size_t t = 0; t < body->n_topics; t++) {
        n += body->topics[t].n_partitions;
    }
    struct inquiry *in = inquiry_new(request, n, answer_offset);
    (void)KAFKA_ALLOC(&request->arena, response, topics, body->n_topics);
    for (size_t t = 0; in != NULL && t < response->n_topics; t++) {
        struct kafka_list_offsets_response_topic *topic = &response->topics[t];
        topic->name = body->topics[t].name;
        (void)KAFKA_ALLOC(&request->arena, topic, partitions, body->topics[t].n_partitions);
        for (size_t i = 0; i < topic->n_partitions; i++) {
            const struct kafka_list_offsets_request_partition *asked =
                &body->topics[t].partitions[i];
            struct kafka_list_offsets_response_partition *result = &topic->partitions[i];
            result->partition_index = asked->partition_index;
            struct question *q = &in->questions[in->n++];
            *q = (struct question){.topic = topic->name,
                                   .partition = asked->partition_index,
                                   .epoch = asked->current_leader_epoch,
                                   .is_search = is_search(request, asked->timestamp),
                                   .asked = asked,
                                   .result = result,
                                   .error_code = &result->error_code};
        }
    }
}

void kafka_handle_list_offsets(struct kafka_request *request)
{
    kafka_prepare(request, list_offset_questions, proceed);
}

/* --- OffsetForLeaderEpoch --- */

/* A consumer asks whether a new leader has truncated what it has read. Committed records never are,
 * so every epoch of this topic reaches to the high watermark. That of a former topic ends at the
 * start, where its consumer then continues. */
static enum kafka_error answer_epoch(struct question *q, const struct replica *r)
{
    const struct kafka_offset_for_leader_epoch_request_partition *asked = q->asked;
    struct kafka_offset_for_leader_epoch_response_partition *result = q->result;
    const struct partition *p = group_partition(r->group);
    if (asked->leader_epoch >= 0) {
        bool is_former = epoch_is_former(r->topic, asked->leader_epoch);
        result->leader_epoch = asked->leader_epoch;
        result->end_offset =
            is_former ? partition_start_offset(p).v : partition_high_watermark(p).v;
    }
    return KAFKA_NONE;
}

static void list_epoch_questions(struct kafka_request *request)
{
    const struct kafka_offset_for_leader_epoch_request *body = request->body;
    struct kafka_offset_for_leader_epoch_response *response = request->response;
    size_t n = 0;
    for (size_t t = 0; t < body->n_topics; t++) {
        n += body->topics[t].n_partitions;
    }
    struct inquiry *in = inquiry_new(request, n, answer_epoch);
    (void)KAFKA_ALLOC(&request->arena, response, topics, body->n_topics);
    for (size_t t = 0; in != NULL && t < response->n_topics; t++) {
        struct kafka_offset_for_leader_epoch_response_topic *topic = &response->topics[t];
        topic->topic = body->topics[t].topic;
        (void)KAFKA_ALLOC(&request->arena, topic, partitions, body->topics[t].n_partitions);
        for (size_t i = 0; i < topic->n_partitions; i++) {
            const struct kafka_offset_for_leader_epoch_request_partition *asked =
                &body->topics[t].partitions[i];
            struct kafka_offset_for_leader_epoch_response_partition *result = &topic->partitions[i];
            result->partition = asked->partition;
            in->questions[in->n++] = (struct question){.topic = topic->topic,
                                                       .partition = asked->partition,
                                                       .epoch = asked->current_leader_epoch,
                                                       .asked = asked,
                                                       .result = result,
                                                       .error_code = &result->error_code};
        }
    }
}

void kafka_handle_offset_for_leader_epoch(struct kafka_request *request)
{
    kafka_prepare(request, list_epoch_questions, proceed);
}
