/* Fetch. Only a partition's leader answers. There are no sessions.
 *
 * A waiting fetch holds no records. It looks at its partitions again after each piece of news, and
 * reads them when it has min_bytes, an error, or no time left. Such a review has up to three
 * passes, each in slices:
 *
 *   waiting -> look_up -> count -> read_source -> the answer, or waiting again */
#include <sys/param.h>

#include "consensus/contact.h"
#include "consensus/outage.h"
#include "log/transactions/stable.h"
#include "nodes/broker/kafka/handlers.h"
#include "nodes/broker/kafka/records/aborted_list.h"
#include "nodes/broker/kafka/records/partitions.h"
#include "nodes/broker/kafka/slices.h"
#include "nodes/broker/topics/epochs.h"

#define VERSION_TOPIC_IDS 13
/* kafka-python 2.0 uses version 4, and raises an error on an answer with only empty batches. */
#define VERSION_EMPTY_BATCHES 5
#define ANSWER_BYTES_MAX      (16u << 20)
#define SHORT_ANSWER_BYTES    (256u << 10) /* while the connections hold much memory */
#define BUFFER_BYTES_MAX      (KAFKA_RESPONSE_MAX - (16u << 20))
#define PIECE_BYTES           (1u << 20) /* read in one step */
#define WAIT_MS_MAX           300000
#define LEADER_EPOCH_AT       12

/* What is known of this node's leadership since the request began. */
enum leadership { LEADER_UNCHECKED, LEADER_HEARS_MAJORITY, LEADER_CONFIRMED };

struct source {
    struct fetch_job *job;
    const struct kafka_fetch_request_topic *topic;
    const struct kafka_fetch_request_partition *asked;
    struct kafka_fetch_response_partition *result;
    struct replica *replica; /* only until the next break; NULL: it has an error */
    uint64_t n_breaks;       /* of the request, when it was found */
    bool is_readable;        /* it had batches when this review began */
    struct replica_waiter waiter;
    enum leadership leadership;
    struct group_read confirm;
    int64_t counted_upto; /* offset */
    size_t counted_bytes;
    size_t records_at; /* in the buffer */
};

struct review {
    bool is_running, has_news, has_error, asks_majority, has_records;
    size_t bytes_max, min_bytes;
    size_t wanted_bytes;               /* the limits of the readable partitions */
    size_t counted_bytes, found_bytes; /* towards min_bytes; all that was read for that */
    size_t first;                      /* source to read */
    size_t n_left;                     /* readable partitions that are not read yet */
    size_t left_bytes;                 /* that may still be read */
    /* Of the partition that is being read: */
    int64_t offset;
    size_t share_bytes;
};

struct fetch_job {
    struct kafka_request *request;
    struct source *sources;
    size_t n, n_confirming;
    struct review now;
    bool has_time, reads_uncommitted;
    struct aborted_ranges aborted; /* of the batches that were read last */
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
    s->n_breaks = request->n_breaks;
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
    s->job->now.asks_majority = true;
    kafka_count_raft(s->job->request);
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
    struct kafka_fetch_response_partition *result = s->result;
    result->error_code = (int16_t)error;
    result->high_watermark = result->last_stable_offset = result->log_start_offset = -1;
    result->records.len = 0;
    s->replica = NULL;
    s->job->now.has_error = true;
}

static void set_marks(const struct source *s)
{
    s->result->high_watermark = partition_high_watermark(partition_of(s)).v;
    s->result->last_stable_offset = partition_stable_offset(partition_of(s)).v;
    s->result->log_start_offset = partition_start_offset(partition_of(s)).v;
}

/* Call it before each use of the replica in a later pass. */
static void refresh(struct source *s)
{
    if (s->replica == NULL || s->n_breaks == s->job->request->n_breaks) {
        return;
    }
    enum kafka_error error = find_replica(s);
    if (error != KAFKA_NONE) {
        set_error(s, error);
        return;
    }
    set_marks(s);
}

static bool has_batches(const struct source *s, int64_t offset)
{
    return s->replica != NULL &&
           offset < partition_readable_end(partition_of(s), s->job->reads_uncommitted).v;
}

static size_t partition_bytes_max(const struct source *s)
{
    return (size_t)MAX(s->asked->partition_max_bytes, 0);
}

/* Topics, rights and leaders may have changed since the last time. An error stays. */
static void look_up(struct kafka_request *request, size_t i)
{
    struct fetch_job *job = request->data;
    struct source *s = &job->sources[i];
    enum kafka_error error = s->result->error_code;
    s->is_readable = false;
    s->result->records.len = 0;
    if (error == KAFKA_NONE) {
        error = find_replica(s);
    }
    if (error == KAFKA_NONE) {
        error = check_range(s);
    }
    if (error != KAFKA_NONE) {
        set_error(s, error);
        return;
    }
    set_marks(s);
    replica_wait(s->replica, &s->waiter);
    if (has_batches(s, s->asked->fetch_offset)) {
        s->is_readable = true;
        job->now.n_left++;
        job->now.wanted_bytes += partition_bytes_max(s);
    }
}

/* --- Reading --- */

/* Appends batches, at least one. Returns their size, or 0 after an error. */
static size_t read_batches(struct source *s, int64_t *offset, size_t bytes_max, struct bytes *out)
{
    struct error err = {0};
    struct log_offset next = LOG_OFFSET(*offset);
    size_t before = out->len;
    struct partition *p = partition_of(s);
    uint32_t most = (uint32_t)MIN(bytes_max, PIECE_BYTES);
    aborted_close(&s->job->aborted);
    int rv = s->job->reads_uncommitted
                 ? partition_fetch_as(p, FETCH_FROM_RECORDS, next, most, out, &next, &err)
                 : partition_fetch_stable(p, FETCH_FROM_RECORDS, next, most, out, &s->job->aborted,
                                          &next, &err);
    if (rv != 0) {
        /* Clients retry the usual error in silence, and no other leader would help. */
        const bool is_lost = rv == WEIR_ECORRUPT && group_has_no_good_copy(s->replica->group);
        set_error(s, is_lost ? KAFKA_CORRUPT_MESSAGE : RECORDS_READ_ERROR);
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

/* A batch is read whole even if little of it counts, so the size of a full answer is enough. */
static bool has_min_bytes(const struct review *now)
{
    return now->counted_bytes >= now->min_bytes || now->found_bytes >= ANSWER_BYTES_MAX;
}

/* Counts what has arrived since the last review, as far as it matters for min_bytes. */
static bool count(struct kafka_request *request, size_t i, size_t part)
{
    struct fetch_job *job = request->data;
    struct source *s = &job->sources[i];
    size_t limit = MAX(MIN(partition_bytes_max(s), job->now.min_bytes), 1);
    (void)part;
    if (!s->is_readable || has_min_bytes(&job->now)) {
        return true;
    }
    refresh(s);
    if (s->counted_bytes < limit && has_batches(s, s->counted_upto)) {
        size_t n = read_batches(s, &s->counted_upto, limit - s->counted_bytes, &request->records);
        bytes_reset(&request->records);
        s->counted_bytes += n;
        if (n > 0) {
            return false;
        }
    }
    job->now.counted_bytes += MIN(s->counted_bytes, MAX(partition_bytes_max(s), 1));
    job->now.found_bytes += s->counted_bytes;
    return true;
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

static void list_aborted(struct source *s, const uint8_t *batches, size_t n)
{
    const struct aborted_ranges *aborted = &s->job->aborted;
    struct kafka_fetch_response_partition *result = s->result;
    if (!KAFKA_ALLOC(&s->job->request->arena, result, aborted_transactions, aborted->n)) {
        return; /* the request fails */
    }
    if (aborted_list_fill(aborted, batches, n, result->aborted_transactions) != 0) {
        result->n_aborted_transactions = 0;
        set_error(s, RECORDS_READ_ERROR);
    }
}

/* Keeps what it reads if that has at most `limit` bytes. True: the partition has its share. */
static bool read_piece(struct source *s, size_t limit)
{
    struct kafka_request *request = s->job->request;
    struct review *now = &s->job->now;
    struct bytes *buffer = &request->records;
    size_t at = buffer->len, wanted = now->share_bytes;
    if (at >= PIECE_BYTES) { /* growing in steps would copy megabytes at once */
        bytes_expect(buffer, now->bytes_max + PIECE_BYTES);
    }
    size_t n = read_batches(s, &now->offset, wanted, buffer);
    bool is_empty = n == 0 || is_empty_end(buffer->data + at, n);
    if (n <= limit || s->result->records.len == 0) {
        now->left_bytes -= MIN(n, now->left_bytes);
    }
    /* An empty batch is only sent alone: the log may grow by another one between two pieces. */
    bool takes_empty =
        s->result->records.len == 0 && request->header.api_version >= VERSION_EMPTY_BATCHES;
    if (n == 0 || n > limit || (is_empty && !takes_empty)) {
        buffer->len = at;
        return true;
    }
    set_epochs(s->replica, buffer->data + at, n);
    s->result->records.len += n;
    now->has_records |= !is_empty;
    now->share_bytes -= MIN(n, wanted);
    if (s->job->aborted.n > 0) {
        list_aborted(s, buffer->data + at, n);
        return true; /* so a partition has one list */
    }
    return is_empty || wanted <= PIECE_BYTES || n >= wanted;
}

/* Each partition gets an equal share of what is left. One batch may exceed its share. The first
 * batch of the answer may exceed every limit, or its reader would be stuck. */
static bool read_source(struct kafka_request *request, size_t i, size_t part)
{
    struct fetch_job *job = request->data;
    struct review *now = &job->now;
    struct source *s = &job->sources[(now->first + i) % job->n];
    size_t limit = now->share_bytes;
    if (!s->is_readable) {
        return true;
    }
    if (part == 0) {
        limit = MIN(partition_bytes_max(s), now->left_bytes);
        now->share_bytes = MIN(limit, now->left_bytes / now->n_left);
        now->offset = s->asked->fetch_offset;
        now->n_left--;
        s->records_at = request->records.len;
    }
    /* Other fetches may have taken the memory since this one began. */
    bool is_full = request->records.len >= SHORT_ANSWER_BYTES && kafka_memory_is_short(request);
    if (now->has_records && (limit < BATCH_HEADER_SIZE || is_full)) {
        return true;
    }
    refresh(s);
    return !has_batches(s, now->offset) || read_piece(s, now->has_records ? limit : SIZE_MAX);
}

/* Clients rotate their partitions when their own limit applies. When this broker's lower limit
 * applies, it chooses the start, so that no partition is always left out. */
static size_t first_source(const struct fetch_job *job)
{
    const struct kafka_fetch_request *body = job->request->body;
    size_t most = job->now.bytes_max;
    if (job->now.wanted_bytes <= most || (size_t)MAX(body->max_bytes, 0) <= most) {
        return 0;
    }
    return env_random_u64(job->request->broker->env) % job->n;
}

/* --- Waiting and answering --- */

static void stop_waiting(struct fetch_job *job)
{
    aborted_close(&job->aborted);
    env_timer_close(&job->deadline);
    env_defer_cancel(&job->review);
    for (size_t i = 0; i < job->n; i++) {
        replica_wait_end(&job->sources[i].waiter);
    }
}

static void send_answer(struct fetch_job *job)
{
    struct kafka_request *request = job->request;
    struct kafka_fetch_response *response = request->response;
    const struct bytes *buffer = &request->records;
    for (size_t i = 0; i < job->n && buffer->len > 0; i++) {
        const struct source *s = &job->sources[i];
        if (s->result->records.len > 0) {
            s->result->records.data = buffer->data + s->records_at;
        }
    }
    metric_add(request->broker->metrics.fetched_bytes, (int64_t)buffer->len);
    response->throttle_time_ms = records_charge(request, ACCESS_FETCHED, buffer->len);
    stop_waiting(job);
    kafka_reply(request);
}

static void wait_again(struct fetch_job *job)
{
    bytes_close(&job->request->records);
    aborted_close(&job->aborted);
    job->now.is_running = false;
    if (job->now.has_news) {
        review_soon(job);
    }
}

static bool is_due(const struct fetch_job *job)
{
    return !job->has_time || job->now.min_bytes == 0 || job->n == 0 || job->now.has_error ||
           job->request->arena.failed;
}

/* An empty batch does not end the wait, because some clients stay in front of it and would ask
 * again at once. */
static void after_reading(struct kafka_request *request)
{
    struct fetch_job *job = request->data;
    if (is_due(job) || job->now.has_records) {
        send_answer(job);
    } else {
        wait_again(job);
    }
}

static void after_counting(struct kafka_request *request)
{
    struct fetch_job *job = request->data;
    if (!is_due(job) && job->now.min_bytes > 1 && !has_min_bytes(&job->now)) {
        wait_again(job);
        return;
    }
    job->now.first = first_source(job);
    kafka_each_in_parts(request, job->now.n_left > 0 ? job->n : 0, read_source, after_reading);
}

static void after_looking_up(struct kafka_request *request)
{
    const struct kafka_fetch_request *body = request->body;
    struct fetch_job *job = request->data;
    struct review *now = &job->now;
    size_t limit = kafka_memory_is_short(request) ? SHORT_ANSWER_BYTES : ANSWER_BYTES_MAX;
    now->bytes_max = now->left_bytes = MIN((size_t)MAX(body->max_bytes, 0), limit);
    now->min_bytes = MIN((size_t)MAX(body->min_bytes, 0), MAX(now->bytes_max, 1));
    if (now->asks_majority) {
        wait_again(job);
    } else if (!is_due(job) && now->min_bytes > 1) {
        kafka_each_in_parts(request, job->n, count, after_counting);
    } else {
        after_counting(request);
    }
}

static void review(struct fetch_job *job)
{
    if (job->now.is_running) {
        job->now.has_news = true;
        return;
    }
    if (job->n_confirming > 0) {
        return;
    }
    if (kafka_client_left(job->request)) {
        stop_waiting(job);
        kafka_reply_none(job->request);
        return;
    }
    job->now = (struct review){.is_running = true};
    kafka_each(job->request, job->n, look_up, after_looking_up);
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
static void list_sources(struct kafka_request *request)
{
    struct fetch_job *job = request->data;
    struct kafka_arena *arena = &request->arena;
    const struct kafka_fetch_request *body = request->body;
    struct kafka_fetch_response *response = request->response;
    size_t n = 0;
    for (size_t t = 0; t < body->n_topics; t++) {
        n += body->topics[t].n_partitions;
    }
    job->sources = kafka_arena_alloc(arena, n, sizeof(*job->sources));
    if (job->sources == NULL || !KAFKA_ALLOC(arena, response, responses, body->n_topics)) {
        return;
    }
    for (size_t t = 0; t < body->n_topics; t++) {
        const struct kafka_fetch_request_topic *asked = &body->topics[t];
        struct kafka_fetch_response_topic *topic = &response->responses[t];
        topic->topic = asked->topic;
        topic->topic_id = asked->topic_id;
        if (!KAFKA_ALLOC(arena, topic, partitions, asked->n_partitions)) {
            return;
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
}

static void begin(struct kafka_request *request)
{
    const struct kafka_fetch_request *body = request->body;
    struct fetch_job *job = request->data;
    if (request->arena.failed || env_timer_init(request->broker->env, &job->deadline) != 0) {
        kafka_fail(request, "a request needs too much memory");
        return;
    }
    job->deadline.data = job->review.data = job;
    job->has_time = body->max_wait_ms > 0;
    if (job->has_time) {
        uint64_t wait_ms = (uint64_t)MIN(body->max_wait_ms, WAIT_MS_MAX);
        env_timer_start(&job->deadline, wait_ms * 1000, on_deadline);
    }
    bytes_init(&request->records, BUFFER_BYTES_MAX);
    request->cancel = on_cancel;
    review(job);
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
    if (job == NULL) {
        kafka_reply(request);
        return;
    }
    job->request = request;
    job->reads_uncommitted = body->isolation_level == 0;
    request->data = job;
    kafka_prepare(request, list_sources, begin);
}
