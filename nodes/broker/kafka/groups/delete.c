/* DeleteGroups and OffsetDelete. Both wait for earlier commits, and then write tombstones. */
#include <string.h>

#include "nodes/broker/groups/classic/consumer.h"
#include "nodes/broker/groups/summary.h"
#include "nodes/broker/kafka/groups/lookup.h"
#include "nodes/broker/kafka/handlers.h"
#include "nodes/broker/kafka/slices.h"

/* --- Writing --- */

/* r->data: the request ends when all of its writes have. */
struct writes {
    struct kafka_request *request;
    const struct kafka_confirmed *confirmed;
    size_t n_waiting;
    bool is_overloaded;
};

struct deletion {
    struct groups_write write;
    struct writes *all;
    int16_t *error_code; /* in the response */
};

static void stop_waiting(struct kafka_request *r)
{
    struct writes *all = r->data;
    if (--all->n_waiting == 0) {
        kafka_reply(r);
    }
}

static void on_written(struct groups_write *write, int status)
{
    struct deletion *d = container_of(write, struct deletion, write);
    *d->error_code = kafka_group_error(status);
    stop_waiting(d->all->request);
}

/* Frees the batch. */
static void write_batch(struct kafka_request *r, struct groups_part *part,
                        struct groups_batch *batch, int16_t *error_code)
{
    struct deletion *d = kafka_arena_alloc(&r->arena, 1, sizeof(*d));
    if (d == NULL || batch->builder.count == 0) {
        bytes_close(&batch->bytes);
        return;
    }
    d->all = r->data;
    d->error_code = error_code;
    int rv = part_write(part, &d->write, batch, on_written);
    *error_code = kafka_group_error(rv);
    d->all->n_waiting += rv == 0;
    kafka_count_raft(r);
}

/* Follows kafka_groups_confirm. NULL: the request has ended. */
static struct writes *begin_writes(struct kafka_request *r)
{
    struct writes *all = kafka_arena_alloc(&r->arena, 1, sizeof(*all));
    if (all == NULL || r->arena.failed) {
        kafka_reply(r);
        return NULL;
    }
    *all = (struct writes){.request = r, .confirmed = r->data, .n_waiting = 1};
    r->data = all;
    return all;
}

static int16_t find_group(const struct kafka_confirmed *confirmed, const char *name,
                          struct groups_part **ret_part, struct group_summary *ret_summary)
{
    int16_t error = kafka_confirmed_part(confirmed, name, ret_part);
    if (error != KAFKA_NONE) {
        return error;
    }
    if (part_awaits_members(*ret_part, name)) {
        return KAFKA_COORDINATOR_LOAD_IN_PROGRESS;
    }
    part_classic_tick(*ret_part, name);
    return part_summary(*ret_part, name, ret_summary) ? KAFKA_NONE : KAFKA_GROUP_ID_NOT_FOUND;
}

/* --- DeleteGroups --- */

static void delete_group(struct kafka_request *r, const struct kafka_confirmed *confirmed,
                         struct kafka_delete_groups_response_result *out)
{
    struct groups_part *part = NULL;
    struct group_summary summary = {0};
    struct groups_batch batch;
    out->error_code = find_group(confirmed, out->group_id, &part, &summary);
    if (out->error_code == KAFKA_NONE && summary.n_members > 0) {
        out->error_code = KAFKA_NON_EMPTY_GROUP;
    }
    if (out->error_code == KAFKA_NONE) {
        groups_batch_begin(&batch, part);
        groups_batch_forget(&batch, part, out->group_id);
        write_batch(r, part, &batch, &out->error_code);
    }
}

static void delete_listed(struct kafka_request *r, size_t i)
{
    const struct kafka_delete_groups_request *in = r->body;
    struct kafka_delete_groups_response *out = r->response;
    struct kafka_delete_groups_response_result *result = &out->results[i];
    struct writes *all = r->data;
    result->group_id = in->groups_names[i];
    result->error_code = KAFKA_COORDINATOR_NOT_AVAILABLE;
    if (!all->is_overloaded) {
        delete_group(r, all->confirmed, result);
        all->is_overloaded = result->error_code == KAFKA_COORDINATOR_NOT_AVAILABLE;
    }
}

static void delete_groups(struct kafka_request *r)
{
    const struct kafka_delete_groups_request *in = r->body;
    struct kafka_delete_groups_response *out = r->response;
    if (begin_writes(r) != NULL) {
        (void)KAFKA_ALLOC(&r->arena, out, results, in->n_groups_names);
        kafka_each(r, out->n_results, delete_listed, stop_waiting);
    }
}

void kafka_handle_delete_groups(struct kafka_request *r)
{
    const struct kafka_delete_groups_request *in = r->body;
    if (kafka_groups_fit(r, in->n_groups_names)) {
        kafka_groups_confirm(r, in->groups_names, in->n_groups_names, ACCESS_DELETE, delete_groups);
    }
}

/* --- OffsetDelete --- */

/* The topics that the members of a group read. */
struct subscribed {
    struct kafka_request *request;
    struct map topics; /* struct subscribed_topic, in the arena; only those that exist */
    bool is_unknown;   /* any topic may be among them */
};

struct subscribed_topic {
    struct map_link link;
    char name[TOPIC_NAME_MAX];
};

static bool is_subscribed(const struct subscribed *s, const char *topic)
{
    return s->is_unknown || MAP_GET(&s->topics, topic, struct subscribed_topic, name) != NULL;
}

static void add_subscribed(void *data, const char *topic, size_t len)
{
    struct subscribed *s = data;
    struct subscribed_topic found = {0};
    if (len >= sizeof(found.name) || memchr(topic, '\0', len) != NULL) {
        return;
    }
    memcpy(found.name, topic, len);
    const char *stored = topic_stored_name(s->request->broker->topics.names, found.name);
    memmove(found.name, stored, strlen(stored) + 1);
    if (broker_topic(s->request->broker, found.name) == NULL || is_subscribed(s, found.name)) {
        return;
    }
    struct subscribed_topic *t = kafka_arena_alloc(&s->request->arena, 1, sizeof(*t));
    if (t == NULL) {
        s->is_unknown = true;
        return;
    }
    *t = found;
    map_add(&s->topics, &t->link, map_hash_text(t->name));
}

static int16_t find_subscribed(struct subscribed *s, const struct group_summary *summary)
{
    for (uint32_t i = 0; summary->native != NULL && i < summary->native->n_topics; i++) {
        const char *name = summary->native->topics[i].name;
        add_subscribed(s, name, strlen(name));
    }
    for (uint32_t i = 0; summary->managed != NULL && i < summary->managed->state->n_topics; i++) {
        const char *name = summary->managed->state->topics[i].name;
        add_subscribed(s, name, strlen(name));
    }
    if (summary->classic == NULL || summary->n_members == 0) {
        return KAFKA_NONE;
    }
    if (strcmp(summary->protocol_type, CONSUMER_PROTOCOL_TYPE) != 0) {
        return KAFKA_NON_EMPTY_GROUP;
    }
    if (!classic_each_topic(summary->classic, add_subscribed, s)) {
        s->is_unknown = true;
    }
    return KAFKA_NONE;
}

/* The errors that don't depend on the group. */
static void check_topic(struct kafka_request *r, size_t i)
{
    const struct kafka_offset_delete_request *request = r->body;
    const struct kafka_offset_delete_request_topic *in = &request->topics[i];
    struct kafka_offset_delete_response *response = r->response;
    struct kafka_offset_delete_response_topic *out = &response->topics[i];
    const struct topic *topic = broker_topic(r->broker, in->name);
    bool is_allowed = kafka_allows(r, ACCESS_READ, ACCESS_TOPIC, in->name);
    out->name = in->name;
    (void)KAFKA_ALLOC(&r->arena, out, partitions, in->n_partitions);
    for (size_t k = 0; k < out->n_partitions; k++) {
        out->partitions[k].partition_index = in->partitions[k].partition_index;
        if (!is_allowed) {
            out->partitions[k].error_code = KAFKA_TOPIC_AUTHORIZATION_FAILED;
        } else if (topic_replica(topic, (uint32_t)in->partitions[k].partition_index) == NULL) {
            out->partitions[k].error_code = KAFKA_UNKNOWN_TOPIC_OR_PARTITION;
        }
    }
}

static size_t count_valid(const struct kafka_offset_delete_response *out)
{
    size_t n = 0;
    for (size_t i = 0; i < out->n_topics; i++) {
        for (size_t k = 0; k < out->topics[i].n_partitions; k++) {
            n += out->topics[i].partitions[k].error_code == KAFKA_NONE;
        }
    }
    return n;
}

static void delete_in_topic(const struct subscribed *s, const struct groups_part *part,
                            const struct group_summary *group, struct groups_batch *batch,
                            struct kafka_offset_delete_response_topic *topic)
{
    for (size_t k = 0; k < topic->n_partitions; k++) {
        uint32_t partition = (uint32_t)topic->partitions[k].partition_index;
        if (topic->partitions[k].error_code != KAFKA_NONE) {
            continue;
        }
        if (is_subscribed(s, topic->name)) {
            topic->partitions[k].error_code = KAFKA_GROUP_SUBSCRIBED_TO_TOPIC;
            continue;
        }
        pending_drop_offset(&batch->builder, batch->now_ms, &part->view, group->name, topic->name,
                            partition);
        if (view_group_offset(group->known, topic->name, partition) != NULL) {
            group_put_offset(&batch->builder, batch->now_ms, group->name, topic->name, partition,
                             -1, 0);
        }
    }
}

static void delete_offsets(struct kafka_request *r)
{
    const struct kafka_offset_delete_request *in = r->body;
    struct kafka_offset_delete_response *out = r->response;
    struct groups_part *part = NULL;
    struct group_summary summary = {0};
    struct subscribed subscribed = {.request = r};
    const struct writes *all = begin_writes(r);
    if (all == NULL) {
        return;
    }
    out->error_code = find_group(all->confirmed, in->group_id, &part, &summary);
    if (out->error_code == KAFKA_NONE && count_valid(out) > kafka_group_records_max(r)) {
        out->error_code = KAFKA_INVALID_REQUEST;
    }
    if (out->error_code == KAFKA_NONE) {
        out->error_code = find_subscribed(&subscribed, &summary);
    }
    if (out->error_code == KAFKA_NONE) {
        struct groups_batch batch;
        groups_batch_begin(&batch, part);
        for (size_t i = 0; i < out->n_topics; i++) {
            delete_in_topic(&subscribed, part, &summary, &batch, &out->topics[i]);
        }
        write_batch(r, part, &batch, &out->error_code);
    } else {
        out->n_topics = 0;
    }
    map_close(&subscribed.topics);
    stop_waiting(r);
}

static void confirm_group(struct kafka_request *r)
{
    const struct kafka_offset_delete_request *in = r->body;
    kafka_groups_confirm(r, &in->group_id, 1, ACCESS_DELETE, delete_offsets);
}

void kafka_handle_offset_delete(struct kafka_request *r)
{
    const struct kafka_offset_delete_request *in = r->body;
    struct kafka_offset_delete_response *out = r->response;
    (void)KAFKA_ALLOC(&r->arena, out, topics, in->n_topics);
    kafka_each(r, out->n_topics, check_topic, confirm_group);
}
