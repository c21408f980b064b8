/* OffsetCommit. The valid partitions of a request are one batch, so all of them count or none. */
#include <sys/param.h>

#include "base/logging.h"
#include "nodes/broker/kafka/groups/lookup.h"
#include "nodes/broker/kafka/handlers.h"
#include "nodes/broker/kafka/slices.h"

#define COMMIT_BYTES_MAX (4u << 20) /* of the batch */
#define HAS_EPOCH_SINCE  9
#define COMPLAIN_NS      10000000000u

struct commit {
    struct groups_write write;
    struct kafka_request *request;
    struct groups_part *part;
    struct groups_batch batch;
    struct view_offset shared; /* the fields that all of its offsets have */
    size_t n_new, more_bytes;  /* what it adds to the view */
    bool may_read;             /* the current topic */
};

/* `error` is that of each partition without one of its own. */
static void finish(struct kafka_request *r, int16_t error)
{
    struct kafka_offset_commit_response *out = r->response;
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
    const struct kafka_offset_commit_request *in = r->body;
    struct kafka_offset_commit_response *out = r->response;
    (void)KAFKA_ALLOC(&r->arena, out, topics, in->n_topics);
    for (size_t i = 0; i < out->n_topics; i++) {
        struct kafka_offset_commit_response_topic *t = &out->topics[i];
        t->name = in->topics[i].name;
        (void)KAFKA_ALLOC(&r->arena, t, partitions, in->topics[i].n_partitions);
        for (size_t k = 0; k < t->n_partitions; k++) {
            t->partitions[k].partition_index = in->topics[i].partitions[k].partition_index;
        }
    }
}

static bool has_held_all(const struct kafka_offset_commit_request *in,
                         const struct managed_group *g)
{
    const struct managed_member *m = managed_find(g, in->member_id);
    for (size_t i = 0; i < in->n_topics; i++) {
        const struct kafka_offset_commit_request_topic *t = &in->topics[i];
        const struct group_topic *topic = group_state_find_topic(g->state, t->name);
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
    const struct kafka_offset_commit_request *in = r->body;
    struct classic_sender sender =
        kafka_group_sender(in->member_id, in->group_instance_id, in->generation_id_or_member_epoch);
    struct classic_group *g = part_classic(part, in->group_id);
    if (part_state(part, in->group_id) != NULL) {
        return KAFKA_UNKNOWN_MEMBER_ID; /* Weir's own clients are its members */
    }
    if (part_awaits_members(part, in->group_id)) {
        return KAFKA_COORDINATOR_LOAD_IN_PROGRESS;
    }
    const struct managed_group *managed = part_managed(part, in->group_id);
    if (managed != NULL) {
        int16_t error =
            managed_may_commit(managed, &sender, r->header.api_version >= HAS_EPOCH_SINCE);
        if (error == KAFKA_STALE_MEMBER_EPOCH && has_held_all(in, managed)) {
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
    const struct kafka_offset_commit_request *in = c->request->body;
    uint32_t partition = (uint32_t)p->partition_index;
    if (topic == NULL || partition >= topic->partitions) {
        return KAFKA_UNKNOWN_TOPIC_OR_PARTITION;
    }
    if (p->committed_metadata.len > GROUP_METADATA_MAX) {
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
    const struct kafka_offset_commit_request *in = r->body;
    const struct kafka_offset_commit_request_topic *t = &in->topics[i];
    struct kafka_offset_commit_response *out = r->response;
    struct commit *c = r->data;
    if (k == t->n_partitions) {
        return true;
    }
    if (k == 0) {
        c->may_read = kafka_allows(r, ACCESS_READ, ACCESS_TOPIC, t->name);
    }
    int16_t error = KAFKA_TOPIC_AUTHORIZATION_FAILED;
    if (c->may_read) {
        error = add_partition(c, broker_topic(r->broker, t->name), &t->partitions[k]);
    }
    out->topics[i].partitions[k].error_code = error;
    return false;
}

static bool has_room(const struct commit *c, const char *group)
{
    struct error why = {0};
    if (group_view_check_room(&c->part->view, c->shared.user, group, c->n_new, c->more_bytes,
                              &why) == 0) {
        return !is_too_large(c);
    }
    if (log_throttle_pass(&c->part->refusals, env_now_ns(c->request->broker->env), COMPLAIN_NS)) {
        log_warn("group_commit_refused", "group=" LOG_Q " reason=" LOG_Q, group, why.text);
    }
    return false;
}

static void on_written(struct groups_write *write, int status)
{
    finish(container_of(write, struct commit, write)->request, kafka_group_error(status));
}

static int16_t check_group(struct commit *c)
{
    const struct kafka_offset_commit_request *in = c->request->body;
    if (c->request->arena.failed) {
        return KAFKA_COORDINATOR_NOT_AVAILABLE;
    }
    int16_t error = kafka_group_part(c->request, in->group_id, ACCESS_READ, &c->part);
    if (error != KAFKA_NONE) {
        return error;
    }
    return check_sender(c->request, c->part);
}

/* The group may have changed while the batch was built. */
static void write_batch(struct kafka_request *r)
{
    const struct kafka_offset_commit_request *in = r->body;
    struct commit *c = r->data;
    int16_t error = check_group(c);
    if (error == KAFKA_NONE && (c->batch.builder.count == 0 || !has_room(c, in->group_id))) {
        error = KAFKA_INVALID_COMMIT_OFFSET_SIZE;
    }
    if (error != KAFKA_NONE) {
        bytes_close(&c->batch.bytes);
        finish(r, error);
        return;
    }
    int rv = part_write(c->part, &c->write, &c->batch, on_written);
    if (rv != 0) {
        finish(r, kafka_group_error(rv));
    }
}

static void begin_batch(struct kafka_request *r)
{
    const struct kafka_offset_commit_request *in = r->body;
    struct commit *c = kafka_arena_alloc(&r->arena, 1, sizeof(*c));
    if (c == NULL) {
        kafka_reply(r);
        return;
    }
    c->request = r;
    int16_t error = check_group(c);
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
    r->data = c;
    kafka_each_in_parts(r, in->n_topics, take_partition, write_batch);
}

void kafka_handle_offset_commit(struct kafka_request *r)
{
    kafka_prepare(r, mirror_partitions, begin_batch);
}
