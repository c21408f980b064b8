/* OffsetCommit and TxnOffsetCommit. The valid partitions of a request are one batch, so all of them
 * count or none. */
#include <sys/param.h>

#include "base/logging.h"
#include "nodes/broker/groups/settings.h"
#include "nodes/broker/kafka/groups/lookup.h"
#include "nodes/broker/kafka/handlers.h"
#include "nodes/broker/kafka/slices.h"
#include "nodes/broker/kafka/transactions/errors.h"

#define COMMIT_BYTES_MAX        (4u << 20) /* of the batch */
#define HAS_EPOCH_SINCE         9
#define HAS_TOPIC_IDS_SINCE     10
#define TXN_KNOWS_LOADING_SINCE 2
#define TXN_ADDS_GROUP_SINCE    5 /* KIP-890 */
#define COMPLAIN_NS             10000000000u

struct commit {
    struct groups_write write;
    struct kafka_request *request;
    /* A TxnOffsetCommit is translated to these two. */
    const struct kafka_offset_commit_request *in;
    struct kafka_offset_commit_response *out;
    struct txn_claim claim; /* its id is NULL outside a transaction */
    int16_t late_error;     /* of the check after the transaction's verification */
    struct groups_part *part;
    struct groups_batch batch;
    struct view_offset shared; /* the fields that all of its offsets have */
    size_t n_new, more_bytes;  /* what it adds to the view */
    bool may_read;             /* the current topic */
};

/* `error` is that of each partition without one of its own. */
static void finish(struct kafka_request *r, int16_t error)
{
    const struct commit *c = r->data;
    struct kafka_offset_commit_response *out = c->out;
    if (error == KAFKA_COORDINATOR_LOAD_IN_PROGRESS && c->claim.id != NULL &&
        r->header.api_version < TXN_KNOWS_LOADING_SINCE) {
        error = KAFKA_COORDINATOR_NOT_AVAILABLE;
    }
    for (size_t i = 0; i < out->n_topics; i++) {
        for (size_t k = 0; k < out->topics[i].n_partitions; k++) {
            if (out->topics[i].partitions[k].error_code == KAFKA_NONE) {
                out->topics[i].partitions[k].error_code = error;
            }
        }
    }
    kafka_reply(r);
}

static void mirror_partitions(struct kafka_request *r)
{
    struct commit *c = r->data;
    const struct kafka_offset_commit_request *in = c->in;
    struct kafka_offset_commit_response *out = c->out;
    (void)KAFKA_ALLOC(&r->arena, out, topics, in->n_topics);
    for (size_t i = 0; i < out->n_topics; i++) {
        struct kafka_offset_commit_response_topic *t = &out->topics[i];
        t->name = in->topics[i].name;
        t->topic_id = in->topics[i].topic_id;
        (void)KAFKA_ALLOC(&r->arena, t, partitions, in->topics[i].n_partitions);
        for (size_t k = 0; k < t->n_partitions; k++) {
            t->partitions[k].partition_index = in->topics[i].partitions[k].partition_index;
        }
    }
}

/* NULL: no topic has its id. So a late commit can't reach a new topic with the same name. */
static const char *name_of(const struct commit *c,
                           const struct kafka_offset_commit_request_topic *t)
{
    if (c->claim.id != NULL || c->request->header.api_version < HAS_TOPIC_IDS_SINCE) {
        return t->name;
    }
    const struct topic *topic = broker_topic_with_id(c->request->broker, t->topic_id.bytes);
    return topic != NULL && !topic->hidden ? topic->name : NULL;
}

static bool has_held_all(const struct commit *c, const struct managed_group *g)
{
    const struct kafka_offset_commit_request *in = c->in;
    const struct managed_member *m = managed_find(g, in->member_id);
    for (size_t i = 0; i < in->n_topics; i++) {
        const struct kafka_offset_commit_request_topic *t = &in->topics[i];
        const char *name = name_of(c, t);
        const struct group_topic *topic =
            name != NULL ? group_state_find_topic(g->state, name) : NULL;
        for (size_t k = 0; k < t->n_partitions; k++) {
            if (!managed_has_held(m, topic, (uint32_t)t->partitions[k].partition_index,
                                  in->generation_id_or_member_epoch)) {
                return false;
            }
        }
    }
    return true;
}

static int16_t check_sender(const struct kafka_request *r, struct groups_part *part)
{
    struct commit *c = r->data;
    const struct kafka_offset_commit_request *in = c->in;
    struct classic_sender sender =
        kafka_group_sender(in->member_id, in->group_instance_id, in->generation_id_or_member_epoch);
    struct classic_group *g = part_classic(part, in->group_id);
    if (part_state(part, in->group_id) != NULL) {
        return KAFKA_UNKNOWN_MEMBER_ID; /* Weir's own clients are its members */
    }
    if (part_awaits_members(part, in->group_id)) {
        return KAFKA_COORDINATOR_LOAD_IN_PROGRESS;
    }
    if (c->claim.id != NULL && sender.generation < 0 && in->member_id[0] == '\0' &&
        in->group_instance_id == NULL) {
        return KAFKA_NONE; /* a producer need not name the consumer */
    }
    const struct managed_group *managed = part_managed(part, in->group_id);
    if (managed != NULL) {
        int16_t error = managed_may_commit(
            managed, &sender, c->claim.id != NULL || r->header.api_version >= HAS_EPOCH_SINCE);
        if (error == KAFKA_STALE_MEMBER_EPOCH && has_held_all(c, managed)) {
            return KAFKA_NONE;
        }
        return error;
    }
    if (g != NULL) {
        return (int16_t)classic_may_commit(g, &sender, env_now_ns(r->broker->env));
    }
    return sender.generation < 0 ? KAFKA_NONE : KAFKA_UNKNOWN_MEMBER_ID;
}

static bool is_too_large(const struct commit *c)
{
    return c->batch.bytes.len > COMMIT_BYTES_MAX ||
           c->batch.builder.count > kafka_group_records_max(c->request);
}

static int16_t add_partition(struct commit *c, const struct topic *topic,
                             const struct kafka_offset_commit_request_partition *p)
{
    const struct kafka_offset_commit_request *in = c->in;
    uint32_t partition = (uint32_t)p->partition_index;
    if (topic == NULL || partition >= topic->partitions) {
        return KAFKA_UNKNOWN_TOPIC_OR_PARTITION;
    }
    if (p->committed_metadata.len > group_metadata_bytes_max(c->request->broker)) {
        return KAFKA_OFFSET_METADATA_TOO_LARGE;
    }
    if (is_too_large(c)) {
        return KAFKA_INVALID_COMMIT_OFFSET_SIZE;
    }
    const struct view_group *known = group_view_find(&c->part->view, in->group_id);
    const struct view_offset *old = view_group_offset(known, topic->name, partition);
    struct view_offset o = c->shared;
    o.offset = p->committed_offset;
    o.topic_number = topic->number;
    o.leader_epoch = p->committed_leader_epoch;
    o.metadata = p->committed_metadata.data;
    o.metadata_len = (uint32_t)p->committed_metadata.len;
    uint32_t old_len = old != NULL ? old->metadata_len : 0;
    c->n_new += old == NULL && o.offset >= 0;
    c->more_bytes += MAX(o.metadata_len, old_len) - old_len;
    group_put_commit(&c->batch.builder, c->batch.now_ms, in->group_id, topic->name, partition, &o);
    return KAFKA_NONE;
}

static bool take_partition(struct kafka_request *r, size_t i, size_t k)
{
    struct commit *c = r->data;
    const struct kafka_offset_commit_request *in = c->in;
    const struct kafka_offset_commit_request_topic *t = &in->topics[i];
    struct kafka_offset_commit_response *out = c->out;
    if (k == t->n_partitions) {
        return true;
    }
    const char *name = name_of(c, t);
    if (name == NULL) {
        for (; k < t->n_partitions; k++) {
            out->topics[i].partitions[k].error_code = KAFKA_UNKNOWN_TOPIC_ID;
        }
        return true;
    }
    if (k == 0) {
        c->may_read = kafka_allows(r, ACCESS_READ, ACCESS_TOPIC, name);
    }
    int16_t error = KAFKA_TOPIC_AUTHORIZATION_FAILED;
    if (c->may_read) {
        error = add_partition(c, broker_topic(r->broker, name), &t->partitions[k]);
    }
    out->topics[i].partitions[k].error_code = error;
    return false;
}

static int16_t check_room(const struct commit *c, const char *group)
{
    struct error why = {0};
    if (c->batch.builder.count == 0 || is_too_large(c)) {
        return KAFKA_INVALID_COMMIT_OFFSET_SIZE;
    }
    if (group_view_check_room(&c->part->view, c->shared.user, group, c->n_new, c->more_bytes,
                              &why) == 0) {
        return KAFKA_NONE;
    }
    if (log_throttle_pass(&c->part->refusals, env_now_ns(c->request->broker->env), COMPLAIN_NS)) {
        log_warn("group_commit_refused", "group=" LOG_Q " reason=" LOG_Q, group, why.text);
    }
    if (c->claim.id != NULL) {
        return kafka_txn_error(&c->request->header, TXN_NO_ROOM);
    }
    return KAFKA_INVALID_COMMIT_OFFSET_SIZE;
}

static void on_written(struct groups_write *write, int status)
{
    finish(container_of(write, struct commit, write)->request, kafka_group_error(status));
}

static int16_t check_group(struct commit *c)
{
    const struct kafka_offset_commit_request *in = c->in;
    if (c->request->arena.failed) {
        return KAFKA_COORDINATOR_NOT_AVAILABLE;
    }
    int16_t error = kafka_group_part(c->request, in->group_id, ACCESS_READ, &c->part);
    if (error != KAFKA_NONE) {
        return error;
    }
    return check_sender(c->request, c->part);
}

static int16_t check(struct commit *c)
{
    if (c->claim.id == NULL) {
        return check_group(c);
    }
    int16_t error = kafka_txn_check(c->request, c->claim.id, ACCESS_WRITE);
    if (error != KAFKA_NONE) {
        return error;
    }
    /* Java's producer would end at these two errors. */
    error = check_group(c);
    if (error == KAFKA_STALE_MEMBER_EPOCH) {
        return KAFKA_ILLEGAL_GENERATION;
    }
    if (error == KAFKA_REBALANCE_IN_PROGRESS) {
        return KAFKA_NONE; /* the member has the new generation, and awaits its assignment */
    }
    return error;
}

static bool may_write_pending(void *data)
{
    struct commit *c = data;
    c->late_error = check(c);
    return c->late_error == KAFKA_NONE;
}

static void on_pending(void *data, int status)
{
    struct commit *c = data;
    if (c->late_error != KAFKA_NONE) {
        finish(c->request, c->late_error);
    } else {
        finish(c->request, kafka_txn_error(&c->request->header, status));
    }
}

static void write_pending(struct commit *c)
{
    const struct txn_offsets offsets = {.data = c,
                                        .claim = c->claim,
                                        .user = c->shared.user,
                                        .may_write = may_write_pending,
                                        .done = on_pending};
    int rv = txn_commit_offsets(c->part, &c->batch, &offsets);
    if (rv != 0) {
        on_pending(c, rv);
    }
}

/* The group may have changed while the batch was built. */
static void write_batch(struct kafka_request *r)
{
    struct commit *c = r->data;
    const struct kafka_offset_commit_request *in = c->in;
    int16_t error = check(c);
    if (error == KAFKA_NONE) {
        error = check_room(c, in->group_id);
    }
    if (error != KAFKA_NONE) {
        bytes_close(&c->batch.bytes);
        finish(r, error);
        return;
    }
    if (c->claim.id != NULL) {
        write_pending(c);
        return;
    }
    int rv = part_write(c->part, &c->write, &c->batch, on_written);
    if (rv != 0) {
        finish(r, kafka_group_error(rv));
    }
}

static void begin_batch(struct kafka_request *r)
{
    struct commit *c = r->data;
    const struct kafka_offset_commit_request *in = c->in;
    int16_t error = check(c);
    if (error != KAFKA_NONE) {
        finish(r, error);
        return;
    }
    const struct view_group *known = group_view_find(&c->part->view, in->group_id);
    /* Above the generation of every earlier native member, whose claims are thus rejected. */
    c->shared.generation = MAX(c->part->generation, known != NULL ? known->generation_max : 0);
    c->shared.user = group_user_of(&r->session->access);
    c->shared.by_kafka = true;
    c->shared.cluster_id = r->broker->cluster_view.cluster.id;
    groups_batch_begin(&c->batch, c->part);
    kafka_each_in_parts(r, in->n_topics, take_partition, write_batch);
}

void kafka_handle_offset_commit(struct kafka_request *r)
{
    struct commit *c = kafka_arena_alloc(&r->arena, 1, sizeof(*c));
    if (c == NULL) {
        kafka_reply(r);
        return;
    }
    *c = (struct commit){.request = r, .in = r->body, .out = r->response};
    r->data = c;
    kafka_prepare(r, mirror_partitions, begin_batch);
}

/* --- TxnOffsetCommit --- */

struct translated_commit {
    struct commit commit;
    struct kafka_offset_commit_request in;
    struct kafka_offset_commit_response out;
};

static void translate_partitions(struct kafka_request *r)
{
    const struct kafka_txn_offset_commit_request *in = r->body;
    struct kafka_txn_offset_commit_response *out = r->response;
    struct translated_commit *t = container_of(r->data, struct translated_commit, commit);
    (void)KAFKA_ALLOC(&r->arena, &t->in, topics, in->n_topics);
    for (size_t i = 0; i < t->in.n_topics; i++) {
        struct kafka_offset_commit_request_topic *topic = &t->in.topics[i];
        topic->name = in->topics[i].name;
        (void)KAFKA_ALLOC(&r->arena, topic, partitions, in->topics[i].n_partitions);
        for (size_t k = 0; k < topic->n_partitions; k++) {
            const struct kafka_txn_offset_commit_request_partition *p =
                &in->topics[i].partitions[k];
            topic->partitions[k] = (struct kafka_offset_commit_request_partition){
                .partition_index = p->partition_index,
                .committed_offset = p->committed_offset,
                .committed_leader_epoch = p->committed_leader_epoch,
                .committed_metadata = p->committed_metadata};
        }
    }
    mirror_partitions(r);
    out->topics = t->out.topics;
    out->n_topics = t->out.n_topics;
}

void kafka_handle_txn_offset_commit(struct kafka_request *r)
{
    const struct kafka_txn_offset_commit_request *in = r->body;
    struct translated_commit *t = kafka_arena_alloc(&r->arena, 1, sizeof(*t));
    if (t == NULL) {
        kafka_reply(r);
        return;
    }
    t->in = (struct kafka_offset_commit_request){.group_id = in->group_id,
                                                 .generation_id_or_member_epoch = in->generation_id,
                                                 .member_id = in->member_id,
                                                 .group_instance_id = in->group_instance_id};
    t->commit = (struct commit){.request = r, .in = &t->in, .out = &t->out};
    t->commit.claim = (struct txn_claim){.id = in->transactional_id,
                                         .producer = {in->producer_id, in->producer_epoch},
                                         .adds = r->header.api_version >= TXN_ADDS_GROUP_SINCE};
    r->data = &t->commit;
    kafka_prepare(r, translate_partitions, begin_batch);
}
