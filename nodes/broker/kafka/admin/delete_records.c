/* DeleteRecords: the leader proposes each new start. The reply waits for all commits.
 *
 * Records of open transactions are never deleted. A commit is acknowledged before its markers are
 * written, so the request first waits a while for them. */
#include <sys/param.h>

#include "log/transactions/stable.h"
#include "nodes/broker/broker_priv.h"
#include "nodes/broker/kafka/handlers.h"
#include "nodes/broker/kafka/records/partitions.h"
#include "nodes/broker/kafka/slices.h"
#include "nodes/broker/topics/change.h"

#define NO_OFFSET           (-1)
#define HIGH_WATERMARK      (-1) /* as an offset of the request */
#define MARKERS_WAIT_MS_MAX 5000
#define MARKERS_POLL_US     20000u

struct deletions {
    struct kafka_request *request;
    unsigned n_waiting;
    struct env_timer poll;
    uint64_t deadline_ns; /* of the wait for markers */
    bool lacks_markers, has_waited;
};

struct deletion {
    struct deletions *all;
    struct replica *replica;
    struct group_propose propose;
    struct kafka_delete_records_response_partition *out;
};

static enum kafka_error error_of(int status)
{
    switch (status) {
    case 0:
        return KAFKA_NONE;
    case WEIR_EAUTH:
        return KAFKA_TOPIC_AUTHORIZATION_FAILED;
    case WEIR_EINVAL:
    case WEIR_EVERSION:
        return KAFKA_POLICY_VIOLATION;
    case WEIR_ERANGE:
        return KAFKA_OFFSET_OUT_OF_RANGE;
    case WEIR_ENOTLEADER:
    case WEIR_EUNAVAILABLE:
    case WEIR_ECLOSED:
        return KAFKA_NOT_LEADER_OR_FOLLOWER;
    case WEIR_EUNKNOWN:
    case WEIR_EBUSY:
        return KAFKA_REQUEST_TIMED_OUT;
    default:
        return KAFKA_STORAGE_ERROR;
    }
}

static void stop_waiting(struct kafka_request *r)
{
    struct deletions *all = r->data;
    if (--all->n_waiting == 0) {
        kafka_reply(r);
    }
}

static void on_committed(struct group_propose *propose, int status)
{
    struct deletion *d = propose->data;
    if (status == 0 && d->replica->group == NULL) {
        status = WEIR_EUNKNOWN; /* it has closed, so its start can't be read */
    }
    d->out->error_code = (int16_t)error_of(status);
    if (status == 0) {
        d->out->low_watermark = partition_start_offset(group_partition(d->replica->group)).v;
    }
    stop_waiting(d->all->request);
}

static enum kafka_error propose(struct deletions *all, const struct topic *topic,
                                const struct kafka_delete_records_request_partition *in,
                                struct kafka_delete_records_response_partition *out)
{
    struct replica *replica = topic_replica(topic, (uint32_t)in->partition_index);
    if (replica == NULL) {
        return KAFKA_UNKNOWN_TOPIC_OR_PARTITION;
    }
    if (replica->group == NULL || !group_is_leader(replica->group)) {
        return KAFKA_NOT_LEADER_OR_FOLLOWER;
    }
    if (in->offset < HIGH_WATERMARK) {
        return KAFKA_OFFSET_OUT_OF_RANGE;
    }
    struct deletion *d = kafka_arena_alloc(&all->request->arena, 1, sizeof(*d));
    if (d == NULL) {
        return KAFKA_UNKNOWN_SERVER_ERROR;
    }
    *d = (struct deletion){.all = all, .replica = replica, .propose.data = d, .out = out};
    int rv = replica_delete_records(replica, in->offset, &d->propose, on_committed, NULL);
    if (rv == 0) {
        all->n_waiting++;
        kafka_count_raft(all->request);
    }
    return error_of(rv);
}

static bool start_partition(struct kafka_request *r, size_t t, size_t i)
{
    const struct kafka_delete_records_request *request = r->body;
    const struct kafka_delete_records_request_topic *in = &request->topics[t];
    struct kafka_delete_records_response *response = r->response;
    struct kafka_delete_records_response_topic *out = &response->topics[t];
    if (i == out->n_partitions) {
        return true;
    }
    struct kafka_delete_records_response_partition *partition = &out->partitions[i];
    partition->partition_index = in->partitions[i].partition_index;
    partition->low_watermark = NO_OFFSET;
    partition->error_code = KAFKA_TOPIC_AUTHORIZATION_FAILED;
    if (kafka_allows(r, ACCESS_DELETE, ACCESS_TOPIC, in->name)) {
        const struct topic *topic = broker_topic(r->broker, in->name);
        partition->error_code = (int16_t)propose(r->data, topic, &in->partitions[i], partition);
    }
    return false;
}

/* --- Waiting for markers --- */

static bool check_partition(struct kafka_request *r, size_t t, size_t i)
{
    const struct kafka_delete_records_request *request = r->body;
    const struct kafka_delete_records_request_topic *in = &request->topics[t];
    struct kafka_delete_records_response *response = r->response;
    struct kafka_delete_records_response_topic *out = &response->topics[t];
    struct deletions *all = r->data;
    const struct topic *topic = NULL;
    struct replica *replica = NULL;
    if (out->partitions == NULL) {
        out->name = in->name;
        (void)KAFKA_ALLOC(&r->arena, out, partitions, in->n_partitions);
    }
    if (i == out->n_partitions ||
        records_find_topic(r, in->name, ACCESS_DELETE, &topic) != KAFKA_NONE) {
        return true;
    }
    if (records_find_leader(topic, in->partitions[i].partition_index, -1, &replica) == KAFKA_NONE) {
        const struct partition *p = group_partition(replica->group);
        int64_t end = partition_high_watermark(p).v;
        int64_t *goal =
            &out->partitions[i].low_watermark; /* later records don't prolong the wait */
        if (!all->has_waited) {
            *goal = in->partitions[i].offset == HIGH_WATERMARK ? end : in->partitions[i].offset;
        }
        all->lacks_markers |= *goal > partition_deletable_offset(p).v && *goal <= end;
    }
    return false;
}

static void check_partitions(struct env_timer *poll);

static void start_or_wait(struct kafka_request *r)
{
    const struct kafka_delete_records_request *request = r->body;
    struct deletions *all = r->data;
    if (all->lacks_markers && !r->arena.failed && env_now_ns(r->broker->env) < all->deadline_ns) {
        all->has_waited = true;
        env_timer_start(&all->poll, MARKERS_POLL_US, check_partitions);
        return;
    }
    env_timer_close(&all->poll);
    kafka_each_in_parts(r, request->n_topics, start_partition, stop_waiting);
}

static void check_partitions(struct env_timer *poll)
{
    struct deletions *all = container_of(poll, struct deletions, poll);
    const struct kafka_delete_records_request *request = all->request->body;
    all->lacks_markers = false;
    kafka_each_in_parts(all->request, request->n_topics, check_partition, start_or_wait);
}

void kafka_handle_delete_records(struct kafka_request *r)
{
    const struct kafka_delete_records_request *request = r->body;
    struct kafka_delete_records_response *response = r->response;
    struct deletions *all = kafka_arena_alloc(&r->arena, 1, sizeof(*all));
    if (all == NULL || !KAFKA_ALLOC(&r->arena, response, topics, request->n_topics)) {
        kafka_reply(r);
        return;
    }
    *all = (struct deletions){.request = r, .n_waiting = 1};
    if (env_timer_init(r->broker->env, &all->poll) != 0) {
        kafka_fail(r, "a request needs too much memory");
        return;
    }
    int32_t wait_ms = MIN(request->timeout_ms / 2, MARKERS_WAIT_MS_MAX);
    all->deadline_ns = r->received_ns + (uint64_t)MAX(wait_ms, 0) * 1000000;
    r->data = all;
    check_partitions(&all->poll);
}
