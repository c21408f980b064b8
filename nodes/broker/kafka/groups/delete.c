/* DeleteGroups and OffsetDelete. Both wait for earlier commits, and then write tombstones. */
#include <string.h>

#include "nodes/broker/groups/classic/consumer.h"
#include "nodes/broker/groups/summary.h"
#include "nodes/broker/kafka/groups/lookup.h"
#include "nodes/broker/kafka/handlers.h"

/* --- Writing --- */

/* r->data: the request ends when all of its writes have. */
struct writes {
    struct kafka_request *request;
    size_t n_waiting;
};

struct deletion {
    struct groups_write write;
    struct writes *all;
    int16_t *error_code; /* in the response */
};

static void stop_waiting(struct writes *all)
{
    if (--all->n_waiting == 0) {
        kafka_reply(all->request);
    }
}

static void on_written(struct groups_write *write, int status)
{
    struct deletion *d = container_of(write, struct deletion, write);
    *d->error_code = kafka_group_error(status);
    stop_waiting(d->all);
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
}

static void start(struct kafka_request *r, const char *const *groups, size_t n_groups,
                  kafka_confirmed_cb next)
{
    struct writes *all = kafka_arena_alloc(&r->arena, 1, sizeof(*all));
    if (all == NULL) {
        kafka_reply(r);
        return;
    }
    *all = (struct writes){.request = r, .n_waiting = 1};
    r->data = all;
    kafka_groups_confirm(r, groups, n_groups, ACCESS_DELETE, next);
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

static void delete_groups(struct kafka_request *r, const struct kafka_confirmed *confirmed)
{
    const struct kafka_delete_groups_request *in = r->body;
    struct kafka_delete_groups_response *out = r->response;
    bool is_overloaded = false;
    (void)KAFKA_ALLOC(&r->arena, out, results, in->n_groups_names);
    for (size_t i = 0; i < out->n_results; i++) {
        struct kafka_delete_groups_response_result *result = &out->results[i];
        result->group_id = in->groups_names[i];
        result->error_code = KAFKA_COORDINATOR_NOT_AVAILABLE;
        if (!is_overloaded) {
            delete_group(r, confirmed, result);
            is_overloaded = result->error_code == KAFKA_COORDINATOR_NOT_AVAILABLE;
        }
    }
    stop_waiting(r->data);
}

void kafka_handle_delete_groups(struct kafka_request *r)
{
    const struct kafka_delete_groups_request *in = r->body;
    if (kafka_groups_fit(r, in->n_groups_names)) {
        start(r, in->groups_names, in->n_groups_names, delete_groups);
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
    if (len >= sizeof(found.name)) {
        return;
    }
    memcpy(found.name, topic, len);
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

static int16_t check_partition(const struct subscribed *s, const char *topic, int32_t partition)
{
    if (!kafka_allows(s->request, ACCESS_READ, ACCESS_TOPIC, topic)) {
        return KAFKA_TOPIC_AUTHORIZATION_FAILED;
    }
    if (broker_replica(s->request->broker, topic, (uint32_t)partition) == NULL) {
        return KAFKA_UNKNOWN_TOPIC_OR_PARTITION;
    }
    return is_subscribed(s, topic) ? KAFKA_GROUP_SUBSCRIBED_TO_TOPIC : KAFKA_NONE;
}

static void delete_in_topic(const struct subscribed *s, const struct view_group *known,
                            const struct kafka_offset_delete_request_topic *in,
                            struct groups_batch *batch,
                            struct kafka_offset_delete_response_topic *out)
{
    out->name = in->name;
    (void)KAFKA_ALLOC(&s->request->arena, out, partitions, in->n_partitions);
    for (size_t k = 0; k < out->n_partitions; k++) {
        int32_t partition = in->partitions[k].partition_index;
        out->partitions[k].partition_index = partition;
        out->partitions[k].error_code = check_partition(s, in->name, partition);
        if (out->partitions[k].error_code == KAFKA_NONE &&
            view_group_offset(known, in->name, (uint32_t)partition) != NULL) {
            group_put_offset(&batch->builder, batch->now_ms, known->name, in->name,
                             (uint32_t)partition, -1, 0);
        }
    }
}

static void delete_offsets(struct kafka_request *r, const struct kafka_confirmed *confirmed)
{
    const struct kafka_offset_delete_request *in = r->body;
    struct kafka_offset_delete_response *out = r->response;
    struct groups_part *part = NULL;
    struct group_summary summary = {0};
    struct subscribed subscribed = {.request = r};
    out->error_code = find_group(confirmed, in->group_id, &part, &summary);
    if (out->error_code == KAFKA_NONE) {
        out->error_code = find_subscribed(&subscribed, &summary);
    }
    if (out->error_code == KAFKA_NONE && KAFKA_ALLOC(&r->arena, out, topics, in->n_topics)) {
        struct groups_batch batch;
        groups_batch_begin(&batch, part);
        for (size_t i = 0; i < in->n_topics; i++) {
            delete_in_topic(&subscribed, summary.known, &in->topics[i], &batch, &out->topics[i]);
        }
        write_batch(r, part, &batch, &out->error_code);
    }
    map_close(&subscribed.topics);
    stop_waiting(r->data);
}

void kafka_handle_offset_delete(struct kafka_request *r)
{
    const struct kafka_offset_delete_request *in = r->body;
    start(r, &in->group_id, 1, delete_offsets);
}
