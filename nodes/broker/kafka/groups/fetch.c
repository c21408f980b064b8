/* OffsetFetch. An offset of -1 makes a client start anew, so it means only that nothing is
 * committed. A coordinator that can't be sure answers with an error. */
#include "nodes/broker/kafka/groups/lookup.h"
#include "nodes/broker/kafka/handlers.h"

#define HAS_GROUP_ERROR_SINCE 2
#define HAS_GROUPS_SINCE      8

struct fetching {
    struct kafka_request *request;
    const struct groups_part *part;
    const struct view_group *known;
};

/* `o` may be NULL. */
static void fill_partition(const struct kafka_request *r, int32_t partition,
                           const struct view_offset *o,
                           struct kafka_offset_fetch_response_partition *out)
{
    out->partition_index = partition;
    out->committed_offset = o != NULL ? o->offset : -1;
    out->metadata = (struct kafka_bytes){(const uint8_t *)"", 0};
    if (o != NULL && o->metadata_len > 0) {
        out->metadata = (struct kafka_bytes){o->metadata, o->metadata_len};
    }
    /* After a restore, Java would wait for metadata with an epoch of the former cluster. */
    if (o != NULL && o->by_kafka && o->cluster_id == r->broker->cluster_view.cluster.id) {
        out->committed_leader_epoch = o->leader_epoch;
    }
}

static void fill_named(const struct fetching *f, const struct kafka_offset_fetch_request_topic *in,
                       int16_t error, struct kafka_offset_fetch_response_topic *out)
{
    struct kafka_request *r = f->request;
    if (error == KAFKA_NONE && !kafka_allows(r, ACCESS_DESCRIBE, ACCESS_TOPIC, in->name)) {
        error = KAFKA_TOPIC_AUTHORIZATION_FAILED;
    }
    out->name = in->name;
    (void)KAFKA_ALLOC(&r->arena, out, partitions, in->n_partition_indexes);
    for (size_t k = 0; k < out->n_partitions; k++) {
        int32_t partition = in->partition_indexes[k];
        const struct view_offset *o = NULL;
        if (error == KAFKA_NONE) {
            o = part_offset(f->part, f->known, in->name, (uint32_t)partition);
        }
        fill_partition(r, partition, o, &out->partitions[k]);
        out->partitions[k].error_code = error;
    }
}

/* False: the topic is left out. */
static bool fill_committed(const struct fetching *f, const struct view_topic *t,
                           struct kafka_offset_fetch_response_topic *out)
{
    struct kafka_request *r = f->request;
    size_t n = 0;
    if (!kafka_allows(r, ACCESS_DESCRIBE, ACCESS_TOPIC, t->name) ||
        !KAFKA_ALLOC(&r->arena, out, partitions, t->n_offsets)) {
        return false;
    }
    for (uint32_t i = 0; i < t->n_partitions; i++) {
        const struct view_offset *o = part_offset(f->part, f->known, t->name, i);
        if (o != NULL) {
            fill_partition(r, (int32_t)i, o, &out->partitions[n++]);
        }
    }
    out->name = t->name;
    out->n_partitions = n;
    return n > 0;
}

static void fill_all(const struct fetching *f, struct kafka_offset_fetch_response_group *out)
{
    size_t n = 0;
    if (f->known == NULL ||
        !KAFKA_ALLOC(&f->request->arena, out, topics, f->known->topics_by_name.n)) {
        return;
    }
    LIST_FOREACH(it, &f->known->topics)
    {
        n += fill_committed(f, list_entry(it, struct view_topic, link), &out->topics[n]);
    }
    out->n_topics = n;
}

/* One of the requested offsets belongs to a topic that this node does not know yet. */
static bool lags(const struct fetching *f, const struct kafka_offset_fetch_request_group *in)
{
    for (size_t i = 0; i < in->n_topics; i++) {
        const struct kafka_offset_fetch_request_topic *t = &in->topics[i];
        for (size_t k = 0; k < t->n_partition_indexes; k++) {
            const struct view_offset *o =
                view_group_offset(f->known, t->name, (uint32_t)t->partition_indexes[k]);
            if (o != NULL && offset_standing(f->part, t->name, o) == OFFSET_AHEAD) {
                return true;
            }
        }
    }
    return false;
}

static void fill_group(struct kafka_request *r, const struct kafka_confirmed *confirmed,
                       const struct kafka_offset_fetch_request_group *in,
                       struct kafka_offset_fetch_response_group *out)
{
    struct groups_part *part = NULL;
    struct fetching f = {.request = r};
    out->group_id = in->group_id;
    out->error_code = kafka_confirmed_part(confirmed, in->group_id, &part);
    if (out->error_code == KAFKA_NONE) {
        f.part = part;
        f.known = group_view_find(&part->view, in->group_id);
        if (lags(&f, in)) {
            out->error_code = KAFKA_COORDINATOR_LOAD_IN_PROGRESS;
        }
    }
    if (out->error_code != KAFKA_NONE && r->header.api_version >= HAS_GROUP_ERROR_SINCE) {
        return;
    }
    if (in->topics == NULL) {
        fill_all(&f, out);
        return;
    }
    (void)KAFKA_ALLOC(&r->arena, out, topics, in->n_topics);
    for (size_t i = 0; i < out->n_topics; i++) {
        fill_named(&f, &in->topics[i], out->error_code, &out->topics[i]);
    }
}

static void answer_one(struct kafka_request *r, const struct kafka_confirmed *confirmed)
{
    const struct kafka_offset_fetch_request *in = r->body;
    struct kafka_offset_fetch_response *out = r->response;
    struct kafka_offset_fetch_request_group asked = {
        .group_id = in->group_id, .topics = in->topics, .n_topics = in->n_topics};
    struct kafka_offset_fetch_response_group found = {0};
    fill_group(r, confirmed, &asked, &found);
    out->error_code = found.error_code;
    out->topics = found.topics;
    out->n_topics = found.n_topics;
    kafka_reply(r);
}

static void answer_several(struct kafka_request *r, const struct kafka_confirmed *confirmed)
{
    const struct kafka_offset_fetch_request *in = r->body;
    struct kafka_offset_fetch_response *out = r->response;
    (void)KAFKA_ALLOC(&r->arena, out, groups, in->n_groups);
    for (size_t i = 0; i < out->n_groups && !r->arena.failed; i++) {
        fill_group(r, confirmed, &in->groups[i], &out->groups[i]);
    }
    kafka_reply(r);
}

void kafka_handle_offset_fetch(struct kafka_request *r)
{
    const struct kafka_offset_fetch_request *in = r->body;
    if (r->header.api_version < HAS_GROUPS_SINCE) {
        kafka_groups_confirm(r, &in->group_id, 1, ACCESS_DESCRIBE, answer_one);
        return;
    }
    if (!kafka_groups_fit(r, in->n_groups)) {
        return;
    }
    const char **names = (const char **)kafka_arena_alloc(&r->arena, in->n_groups, sizeof(char *));
    if (names == NULL) {
        kafka_reply(r);
        return;
    }
    for (size_t i = 0; i < in->n_groups; i++) {
        names[i] = in->groups[i].group_id;
    }
    kafka_groups_confirm(r, names, in->n_groups, ACCESS_DESCRIBE, answer_several);
}
