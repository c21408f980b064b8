/* DescribeLogDirs: the sizes of this broker's replicas. ListPartitionReassignments: the partitions
 * that are moving between nodes. */
#include "nodes/broker/broker_priv.h"
#include "nodes/broker/kafka/brokers.h"
#include "nodes/broker/kafka/handlers.h"
#include "nodes/broker/kafka/slices.h"

/* Some partitions of a topic. */
struct selection {
    const struct topic *topic; /* NULL: unknown, or the client may not see it */
    const int32_t *partitions; /* NULL: all */
    size_t n;
};

static struct selection select_some(const struct kafka_request *r, const struct topic *topic,
                                    const int32_t *partitions, size_t n)
{
    if (topic == NULL || !kafka_allows(r, ACCESS_DESCRIBE, ACCESS_TOPIC, topic->name)) {
        return (struct selection){0};
    }
    return (struct selection){topic, partitions, n};
}

/* r->data has the names of all topics. */
static struct selection select_all(const struct kafka_request *r, size_t i)
{
    const char *const *names = (const char *const *)r->data;
    const struct topic *topic = broker_topic(r->broker, names[i]);
    return select_some(r, topic, NULL, topic != NULL ? topic->partitions : 0);
}

/* NULL: the topic has no such partition. */
static const struct replica *selected(const struct selection *s, size_t i)
{
    return topic_replica(s->topic,
                         s->partitions == NULL ? (uint32_t)i : (uint32_t)s->partitions[i]);
}

static size_t count_selected(const struct selection *s, bool (*is_listed)(const struct replica *r))
{
    size_t count = 0;
    for (size_t i = 0; i < s->n; i++) {
        count += is_listed(selected(s, i));
    }
    return count;
}

/* --- DescribeLogDirs --- */

static bool is_open(const struct replica *replica)
{
    return replica != NULL && replica->group != NULL;
}

/* `dir` has room for one more topic. */
static void add_sizes(struct kafka_request *r, struct selection s,
                      struct kafka_describe_log_dirs_response_result *dir)
{
    struct kafka_describe_log_dirs_response_topic *out = &dir->topics[dir->n_topics];
    size_t count = count_selected(&s, is_open);
    if (count == 0 || !KAFKA_ALLOC(&r->arena, out, partitions, count)) {
        return;
    }
    out->name = kafka_keep_text(r, s.topic->name);
    dir->n_topics++;
    for (size_t i = 0, k = 0; i < s.n; i++) {
        const struct replica *replica = selected(&s, i);
        if (is_open(replica)) {
            out->partitions[k].partition_index = (int32_t)replica->partition;
            out->partitions[k++].partition_size =
                (int64_t)partition_size_bytes(group_partition(replica->group));
        }
    }
}

static void describe_topic(struct kafka_request *r, size_t i)
{
    const struct kafka_describe_log_dirs_request *request = r->body;
    struct kafka_describe_log_dirs_response *response = r->response;
    if (request->topics == NULL) {
        add_sizes(r, select_all(r, i), response->results);
        return;
    }
    const struct kafka_describe_log_dirs_request_topic *in = &request->topics[i];
    const struct topic *topic = broker_topic(r->broker, in->topic);
    add_sizes(r, select_some(r, topic, in->partitions, in->n_partitions), response->results);
}

static void describe_disk(const struct broker *b,
                          struct kafka_describe_log_dirs_response_result *dir)
{
    uint64_t bytes = 0;
    if (env_dir_total_bytes(b->env, b->config->data_dir, &bytes, NULL) == 0) {
        dir->total_bytes = (int64_t)bytes;
    }
    if (env_dir_free_bytes(b->env, b->config->data_dir, &bytes, NULL) == 0) {
        dir->usable_bytes = (int64_t)bytes;
    }
}

/* Before version 3, clients take an answer without folders as a missing right. */
void kafka_handle_describe_log_dirs(struct kafka_request *r)
{
    const struct kafka_describe_log_dirs_request *request = r->body;
    struct kafka_describe_log_dirs_response *response = r->response;
    size_t n = request->n_topics;
    if (!kafka_allows(r, ACCESS_DESCRIBE, ACCESS_CLUSTER, "")) {
        response->error_code = KAFKA_CLUSTER_AUTHORIZATION_FAILED;
    }
    if (response->error_code != KAFKA_NONE || !KAFKA_ALLOC(&r->arena, response, results, 1)) {
        kafka_reply(r);
        return;
    }
    if (request->topics == NULL) {
        r->data = (void *)kafka_keep_topic_names(r, &n);
    }
    struct kafka_describe_log_dirs_response_result *dir = response->results;
    dir->log_dir = kafka_arena_printf(&r->arena, "%s/log", r->broker->config->data_dir);
    describe_disk(r->broker, dir);
    (void)KAFKA_ALLOC(&r->arena, dir, topics, n);
    dir->n_topics = 0;
    kafka_each(r, n, describe_topic, kafka_reply);
}

/* --- ListPartitionReassignments --- */

static bool is_moving(const struct replica *replica)
{
    return replica != NULL && replica->placement->leaving.n > 0;
}

/* A placement does not record which replicas are new, so none is listed as being added. */
static void describe_move(struct kafka_request *r, const struct replica *replica,
                          struct kafka_list_partition_reassignments_response_partition *out)
{
    const struct cluster_ids *staying = &replica->placement->replicas;
    const struct cluster_ids *leaving = &replica->placement->leaving;
    out->partition_index = (int32_t)replica->partition;
    if (!KAFKA_ALLOC(&r->arena, out, replicas, staying->n + leaving->n)) {
        return;
    }
    for (unsigned i = 0; i < out->n_replicas; i++) {
        uint32_t node = i < staying->n ? staying->at[i] : leaving->at[i - staying->n];
        out->replicas[i] = kafka_broker_id(node, replica->shard);
    }
    out->removing_replicas = out->replicas + staying->n;
    out->n_removing_replicas = leaving->n;
}

/* The response has room for one more topic. */
static void add_moves(struct kafka_request *r, struct selection s)
{
    struct kafka_list_partition_reassignments_response *response = r->response;
    struct kafka_list_partition_reassignments_response_topic *out =
        &response->topics[response->n_topics];
    size_t count = count_selected(&s, is_moving);
    if (count == 0 || !KAFKA_ALLOC(&r->arena, out, partitions, count)) {
        return;
    }
    out->name = kafka_keep_text(r, s.topic->name);
    response->n_topics++;
    for (size_t i = 0, k = 0; i < s.n; i++) {
        if (is_moving(selected(&s, i))) {
            describe_move(r, selected(&s, i), &out->partitions[k++]);
        }
    }
}

static void list_moves(struct kafka_request *r, size_t i)
{
    const struct kafka_list_partition_reassignments_request *request = r->body;
    if (request->topics == NULL) {
        add_moves(r, select_all(r, i));
        return;
    }
    const struct kafka_list_partition_reassignments_request_topic *in = &request->topics[i];
    const struct topic *topic = broker_topic(r->broker, in->name);
    add_moves(r, select_some(r, topic, in->partition_indexes, in->n_partition_indexes));
}

void kafka_handle_list_reassignments(struct kafka_request *r)
{
    const struct kafka_list_partition_reassignments_request *request = r->body;
    struct kafka_list_partition_reassignments_response *response = r->response;
    size_t n = request->n_topics;
    if (!kafka_allows(r, ACCESS_DESCRIBE, ACCESS_CLUSTER, "")) {
        response->error_code = KAFKA_CLUSTER_AUTHORIZATION_FAILED;
        response->error_message = "the right Describe is missing for the cluster";
        kafka_reply(r);
        return;
    }
    if (request->topics == NULL) {
        r->data = (void *)kafka_keep_topic_names(r, &n);
    }
    (void)KAFKA_ALLOC(&r->arena, response, topics, n);
    response->n_topics = 0;
    kafka_each(r, n, list_moves, kafka_reply);
}
