/* Fetch. Only a partition's leader answers. There are no sessions.
 *
 * A waiting fetch holds no records. It looks at its partitions again after each piece of news, and
 * reads them when it has min_bytes, an error, or no time left. */
#include <sys/param.h>

#include "consensus/contact.h"
#include "nodes/broker/kafka/handlers.h"
#include "nodes/broker/kafka/records/partitions.h"
#include "nodes/broker/topics/epochs.h"

#define VERSION_TOPIC_IDS 13
/* kafka-python 2.0 uses version 4, and raises an error on an answer with only empty batches. */
#define VERSION_EMPTY_BATCHES 5
#define ANSWER_BYTES_MAX      (16u << 20)
#define SHORT_ANSWER_BYTES    (256u << 10) /* while the connections hold much memory */
#define BUFFER_BYTES_MAX      (KAFKA_RESPONSE_MAX - (16u << 20))
#define WAIT_MS_MAX           300000
#define LEADER_EPOCH_AT       12

/* What is known of this node's leadership since the request began. */
enum leadership { LEADER_UNCHECKED, LEADER_HEARS_MAJORITY, LEADER_CONFIRMED };

struct source {
    struct fetch_job *job;
    const struct kafka_fetch_request_topic *topic;
    const struct kafka_fetch_request_partition *asked;
    struct kafka_fetch_response_partition *result;
    struct replica *replica; /* only until the fetch waits; NULL: it has an error */
    struct replica_waiter waiter;
    enum leadership leadership;
    struct group_read confirm;
    int64_t counted_upto; /* offset */
    size_t counted_bytes;
    size_t records_at; /* in the buffer */
};

struct fetch_job {
    struct kafka_request *request;
    struct source *sources;
    size_t n, n_confirming;
    size_t bytes_max;
    bool has_time;
    struct env_timer deadline;
    struct env_defer review;
};

static void review(struct fetch_job *job);

static void on_review(struct env_defer *defer)
{
    review(defer->data);
}

static void review_soon(struct fetch_job *job)
{
    env_defer(job->request->broker->env, &job->review, on_review);
}

/* --- The state of a partition --- */

static struct partition *partition_of(const struct source *s)
{
    return group_partition(s->replica->group);
}

static enum kafka_error find_replica(struct source *s)
{
    const struct kafka_request *request = s->job->request;
    const char *name = s->topic->topic;
    const struct topic *topic = NULL;
    if (request->header.api_version >= VERSION_TOPIC_IDS) {
        topic = broker_topic_with_id(request->broker, s->topic->topic_id.bytes);
        if (topic == NULL || topic->hidden) {
            return KAFKA_UNKNOWN_TOPIC_ID;
        }
        name = topic->name;
    }
    enum kafka_error error = records_find_topic(request, name, ACCESS_READ, &topic);
    if (error != KAFKA_NONE) {
        return error;
    }
    return records_find_leader(topic, s->asked->partition, s->asked->current_leader_epoch,
                               &s->replica);
}

static void on_confirmed(struct group_read *read, int status)
{
    struct source *s = read->data;
    s->leadership = LEADER_CONFIRMED;
    if (status != 0) {
        s->result->error_code = KAFKA_NOT_LEADER_OR_FOLLOWER;
    }
    s->job->n_confirming--;
    review_soon(s->job);
}

static enum kafka_error confirm_leadership(struct source *s)
{
    s->confirm.data = s;
    if (group_read_index(s->replica->group, &s->confirm, on_confirmed) != 0) {
        return KAFKA_NOT_LEADER_OR_FOLLOWER;
    }
    s->job->n_confirming++;
    return KAFKA_NONE;
}

/* A deposed leader lacks the newest records. A client resets its position after
 * OFFSET_OUT_OF_RANGE, so a majority confirms the leadership first. For the high watermark, only a
 * leader that may be cut off asks: a confirmation costs a round trip. */
static enum kafka_error check_range(struct source *s)
{
    const struct partition *p = partition_of(s);
    int64_t offset = s->asked->fetch_offset;
    if (offset < partition_start_offset(p).v || offset > partition_end_offset(p).v) {
        return s->leadership == LEADER_CONFIRMED ? KAFKA_OFFSET_OUT_OF_RANGE
                                                 : confirm_leadership(s);
    }
    if (s->leadership == LEADER_UNCHECKED && group_hears_majority(s->replica->group)) {
        s->leadership = LEADER_HEARS_MAJORITY;
    }
    return s->leadership == LEADER_UNCHECKED ? confirm_leadership(s) : KAFKA_NONE;
}

static void set_error(struct source *s, enum kafka_error error)
{
    s->result->error_code = (int16_t)error;
    s->replica = NULL;
}

/* Topics, rights and leaders may have changed since the last time. An error stays. */
static void look_up(struct source *s)
{
    enum kafka_error error = s->result->error_code;
    error = error == KAFKA_NONE ? find_replica(s) : error;
    error = error == KAFKA_NONE ? check_range(s) : error;
    if (error != KAFKA_NONE) {
        set_error(s, error);
    }
}

static bool has_batches(const struct source *s, int64_t offset)
{
    return s->replica != NULL && offset < partition_high_watermark(partition_of(s)).v;
}

static size_t partition_bytes_max(const struct source *s)
{
    return (size_t)MAX(s->asked->partition_max_bytes, 0);
}

/* --- Reading --- */

/* Appends batches, at least one. Returns their size, or 0 after an error. */
static size_t read_batches(struct source *s, int64_t *offset, size_t bytes_max, struct bytes *out)
{
    struct error err = {0};
    struct log_offset next = LOG_OFFSET(*offset);
    size_t before = out->len;
    int rv = partition_fetch_as(partition_of(s), FETCH_FROM_RECORDS, next, (uint32_t)bytes_max, out,
                                &next, &err);
    if (rv != 0) {
        set_error(s, RECORDS_READ_ERROR);
        return 0;
    }
    *offset = next.v;
    return out->len - before;
}

/* True for the last batch of a log whose remaining batches compaction has emptied. */
static bool is_empty_end(const uint8_t *batches, size_t n)
{
    struct batch_info info;
    return batch_parse(batches, n, &info, NULL) == 0 && info.record_count == 0;
}

/* Counts what has arrived since the last call, as far as it matters for min_bytes. A batch is read
 * whole even if little of it counts, so the size of a full answer is always enough. */
static bool has_min_bytes(struct fetch_job *job, size_t min_bytes)
{
    struct bytes scratch;
    size_t sum = 0, read_bytes = 0;
    bytes_init(&scratch, BUFFER_BYTES_MAX);
    for (size_t i = 0; i < job->n && sum < min_bytes && read_bytes < ANSWER_BYTES_MAX; i++) {
        struct source *s = &job->sources[i];
        size_t limit = MAX(MIN(partition_bytes_max(s), min_bytes), 1);
        while (s->counted_bytes < limit && has_batches(s, s->counted_upto)) {
            bytes_reset(&scratch);
            size_t n = read_batches(s, &s->counted_upto, limit - s->counted_bytes, &scratch);
            if (n == 0) {
                break;
            }
            s->counted_bytes += n;
        }
        sum += MIN(s->counted_bytes, MAX(partition_bytes_max(s), 1));
        read_bytes += s->counted_bytes;
    }
    bytes_close(&scratch);
    return sum >= min_bytes || read_bytes >= ANSWER_BYTES_MAX;
}

/* A stored batch has its Raft term as the leader epoch. The CRC does not cover that field.
 * A restored batch can have a later term than its leader: Java would wait for that epoch. */
static void set_epochs(const struct replica *r, uint8_t *batches, size_t n)
{
    uint64_t leader_term = replica_term(r);
    struct batch_info info;
    for (size_t at = 0; at < n && batch_parse(batches + at, n - at, &info, NULL) == 0;
         at += info.size) {
        uint8_t *field = batches + at + LEADER_EPOCH_AT;
        uint64_t term = MIN(load_be32(field), leader_term);
        store_be32(field, (uint32_t)epoch_of_term(r->topic, term));
    }
}

struct answer {
    struct bytes buffer;
    size_t left_bytes; /* that may still be read */
    size_t n_left;     /* partitions with batches that are not read yet */
    bool has_records;
};

/* Each partition gets an equal share of what is left. One batch may exceed its share. The first
 * batch of the answer may exceed every limit, or its reader would be stuck. */
static void read_source(struct source *s, struct answer *a)
{
    int64_t offset = s->asked->fetch_offset;
    size_t limit = MIN(partition_bytes_max(s), a->left_bytes);
    size_t share = MIN(limit, a->left_bytes / a->n_left);
    size_t at = a->buffer.len;
    a->n_left--;
    if (a->has_records && limit < BATCH_HEADER_SIZE) {
        return;
    }
    size_t n = read_batches(s, &offset, share, &a->buffer);
    bool is_empty = n == 0 || is_empty_end(a->buffer.data + at, n);
    bool fits = n <= limit || !a->has_records;
    a->left_bytes -= MIN(n, a->left_bytes);
    if (!fits || (is_empty && s->job->request->header.api_version < VERSION_EMPTY_BATCHES)) {
        a->buffer.len = at;
        return;
    }
    if (n > 0) {
        set_epochs(s->replica, a->buffer.data + at, n);
    }
    a->has_records |= !is_empty;
    s->records_at = at;
    s->result->records.len = n;
}

/* Clients rotate their partitions when their own limit applies. When this broker's lower limit
 * applies, it chooses the start, so that no partition is always left out. */
static size_t first_source(const struct fetch_job *job, size_t wanted_bytes)
{
    const struct kafka_fetch_request *body = job->request->body;
    if (wanted_bytes <= job->bytes_max || (size_t)MAX(body->max_bytes, 0) <= job->bytes_max) {
        return 0;
    }
    return env_random_u64(job->request->broker->env) % job->n;
}

static void read_sources(struct fetch_job *job, struct answer *a)
{
    size_t wanted_bytes = 0;
    for (size_t i = 0; i < job->n; i++) {
        const struct source *s = &job->sources[i];
        s->result->records.len = 0;
        if (has_batches(s, s->asked->fetch_offset)) {
            a->n_left++;
            wanted_bytes += partition_bytes_max(s);
        }
    }
    size_t first = first_source(job, wanted_bytes);
    for (size_t i = 0; i < job->n; i++) {
        struct source *s = &job->sources[(first + i) % job->n];
        if (has_batches(s, s->asked->fetch_offset)) {
            read_source(s, a);
        }
    }
}

/* --- Waiting and answering --- */

static void stop_waiting(struct fetch_job *job)
{
    env_timer_close(&job->deadline);
    env_defer_cancel(&job->review);
    for (size_t i = 0; i < job->n; i++) {
        replica_wait_end(&job->sources[i].waiter);
    }
}

static void send_answer(struct fetch_job *job, const struct bytes *buffer)
{
    struct kafka_request *request = job->request;
    struct kafka_fetch_response *response = request->response;
    for (size_t i = 0; i < job->n; i++) {
        const struct source *s = &job->sources[i];
        struct kafka_fetch_response_partition *result = s->result;
        if (s->replica != NULL) {
            result->high_watermark = partition_high_watermark(partition_of(s)).v;
            result->last_stable_offset = result->high_watermark;
            result->log_start_offset = partition_start_offset(partition_of(s)).v;
        }
        if (result->records.len > 0) {
            result->records.data = buffer->data + s->records_at;
        }
    }
    metric_add(request->broker->metrics.fetched_bytes, (int64_t)buffer->len);
    response->throttle_time_ms = records_charge(request, ACCESS_FETCHED, buffer->len);
    stop_waiting(job);
    kafka_reply(request);
}

static bool has_error(const struct fetch_job *job)
{
    for (size_t i = 0; i < job->n; i++) {
        if (job->sources[i].replica == NULL) {
            return true;
        }
    }
    return false;
}

/* False: it goes on waiting. An empty batch does not end the wait, because some clients stay in
 * front of it and would ask again at once. */
static bool try_answer(struct fetch_job *job)
{
    const struct kafka_fetch_request *body = job->request->body;
    size_t limit = kafka_memory_is_short(job->request) ? SHORT_ANSWER_BYTES : ANSWER_BYTES_MAX;
    job->bytes_max = MIN((size_t)MAX(body->max_bytes, 0), limit);
    size_t min_bytes = MIN((size_t)MAX(body->min_bytes, 0), MAX(job->bytes_max, 1));
    bool is_due = !job->has_time || min_bytes == 0 || job->n == 0 || has_error(job);
    if (!is_due && min_bytes > 1 && !has_min_bytes(job, min_bytes) && !has_error(job)) {
        return false;
    }
    struct answer a = {.left_bytes = job->bytes_max};
    bytes_init(&a.buffer, BUFFER_BYTES_MAX);
    read_sources(job, &a);
    is_due = is_due || a.has_records || has_error(job);
    if (is_due) {
        send_answer(job, &a.buffer);
    }
    bytes_close(&a.buffer);
    return is_due;
}

static void review(struct fetch_job *job)
{
    if (job->n_confirming > 0) {
        return;
    }
    if (kafka_client_left(job->request)) {
        stop_waiting(job);
        kafka_reply_none(job->request);
        return;
    }
    for (size_t i = 0; i < job->n; i++) {
        look_up(&job->sources[i]);
    }
    if (job->n_confirming > 0 || try_answer(job)) {
        return;
    }
    for (size_t i = 0; i < job->n; i++) {
        replica_wait(job->sources[i].replica, &job->sources[i].waiter);
    }
}

static void on_news(struct replica_waiter *waiter)
{
    review_soon(container_of(waiter, struct source, waiter)->job);
}

static void on_deadline(struct env_timer *timer)
{
    struct fetch_job *job = timer->data;
    job->has_time = false;
    review(job);
}

static void on_cancel(struct kafka_request *request)
{
    review(request->data);
}

/* --- The request --- */

/* Builds the response, with a source for each of its partitions. */
static bool list_sources(struct fetch_job *job)
{
    struct kafka_arena *arena = &job->request->arena;
    const struct kafka_fetch_request *body = job->request->body;
    struct kafka_fetch_response *response = job->request->response;
    size_t n = 0;
    for (size_t t = 0; t < body->n_topics; t++) {
        n += body->topics[t].n_partitions;
    }
    job->sources = kafka_arena_alloc(arena, n, sizeof(*job->sources));
    if (job->sources == NULL || !KAFKA_ALLOC(arena, response, responses, body->n_topics)) {
        return false;
    }
    for (size_t t = 0; t < body->n_topics; t++) {
        const struct kafka_fetch_request_topic *asked = &body->topics[t];
        struct kafka_fetch_response_topic *topic = &response->responses[t];
        topic->topic = asked->topic;
        topic->topic_id = asked->topic_id;
        if (!KAFKA_ALLOC(arena, topic, partitions, asked->n_partitions)) {
            return false;
        }
        for (size_t i = 0; i < asked->n_partitions; i++) {
            struct source *s = &job->sources[job->n++];
            *s = (struct source){.job = job,
                                 .topic = asked,
                                 .asked = &asked->partitions[i],
                                 .result = &topic->partitions[i],
                                 .counted_upto = asked->partitions[i].fetch_offset};
            replica_waiter_init(&s->waiter, on_news);
            s->result->partition_index = s->asked->partition;
            s->result->high_watermark = -1;
            (void)KAFKA_ALLOC(arena, s->result, aborted_transactions, 0);
        }
    }
    return true;
}

void kafka_handle_fetch(struct kafka_request *request)
{
    const struct kafka_fetch_request *body = request->body;
    struct kafka_fetch_response *response = request->response;
    if (body->session_epoch > 0) { /* it lists only the changes to a session */
        response->error_code = KAFKA_FETCH_SESSION_ID_NOT_FOUND;
        kafka_reply(request);
        return;
    }
    struct fetch_job *job = kafka_arena_alloc(&request->arena, 1, sizeof(*job));
    if (job != NULL) {
        job->request = request;
    }
    if (job == NULL || !list_sources(job) ||
        env_timer_init(request->broker->env, &job->deadline) != 0) {
        kafka_fail(request, "a request needs too much memory");
        return;
    }
    job->deadline.data = job->review.data = job;
    job->has_time = body->max_wait_ms > 0;
    if (job->has_time) {
        uint64_t wait_ms = (uint64_t)MIN(body->max_wait_ms, WAIT_MS_MAX);
        env_timer_start(&job->deadline, wait_ms * 1000, on_deadline);
    }
    request->data = job;
    request->cancel = on_cancel;
    review(job);
}
