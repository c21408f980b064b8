/* OffsetFetch. An offset of -1 makes a client start anew, so it means only that nothing is
 * committed. A coordinator that can't be sure answers with an error. */
#include <sys/param.h>

#include "nodes/broker/kafka/groups/lookup.h"
#include "nodes/broker/kafka/handlers.h"
#include "nodes/broker/kafka/slices.h"
#include "nodes/broker/transactions/transactions.h"

#define HAS_GROUP_ERROR_SINCE 2
#define HAS_GROUPS_SINCE      8
#define PARTITIONS_A_STEP     128

/* r->data. Requests of all versions are handled as a list of groups. */
struct fetching {
    struct kafka_request *request;
    const struct kafka_confirmed *confirmed;
    const struct kafka_offset_fetch_request_group *groups;
    struct kafka_offset_fetch_request_group only_group;
    /* Of the current group: its topics, and the next partition. */
    const struct kafka_offset_fetch_request_topic *topics;
    size_t n_topics, topic, partition;
    const char *group;
    bool wants_all, wants_stable;
};

/* `o` may be NULL. */
static void fill_partition(struct kafka_request *r, int32_t partition, const struct view_offset *o,
                           struct kafka_offset_fetch_response_partition *out)
{
    out->partition_index = partition;
    out->committed_offset = o != NULL ? o->offset : -1;
    out->metadata = (struct kafka_bytes){(const uint8_t *)"", 0};
    if (o != NULL && o->metadata_len > 0) {
        out->metadata = kafka_keep_bytes(r, o->metadata, o->metadata_len);
    }
    /* After a restore, Java would wait for metadata with an epoch of the former cluster. */
    if (o != NULL && o->by_kafka && o->cluster_id == r->broker->cluster_view.cluster.id) {
        out->committed_leader_epoch = o->leader_epoch;
    }
}

/* Names the partitions that have offsets, as a client could have. */
static void list_committed(struct fetching *f, const struct view_group *known)
{
    struct kafka_request *r = f->request;
    struct kafka_offset_fetch_request_group all = {0};
    if (known == NULL || !KAFKA_ALLOC(&r->arena, &all, topics, known->topics_by_name.n)) {
        return;
    }
    f->topics = all.topics;
    LIST_FOREACH(it, &known->topics)
    {
        const struct view_topic *t = list_entry(it, struct view_topic, link);
        struct kafka_offset_fetch_request_topic *named = &all.topics[f->n_topics++];
        named->name = kafka_keep_text(r, t->name);
        (void)KAFKA_ALLOC(&r->arena, named, partition_indexes, t->n_offsets);
        for (uint32_t i = 0, n = 0; n < named->n_partition_indexes; i++) {
            if (t->offsets[i].offset >= 0) {
                named->partition_indexes[n++] = (int32_t)i;
            }
        }
    }
}

/* Adds the next partitions of a topic. Returns the error of the group, which was `error`. */
static int16_t fill_some(struct fetching *f, const struct groups_part *part,
                         const struct view_group *known, int16_t error,
                         struct kafka_offset_fetch_response_topic *out)
{
    const struct kafka_offset_fetch_request_topic *in = &f->topics[f->topic];
    bool is_allowed = kafka_allows(f->request, ACCESS_DESCRIBE, ACCESS_TOPIC, in->name);
    size_t end = MIN(in->n_partition_indexes, f->partition + PARTITIONS_A_STEP);
    for (; f->partition < end; f->partition++) {
        int32_t partition = in->partition_indexes[f->partition];
        const struct view_offset *o = NULL;
        if (error == KAFKA_NONE && is_allowed) {
            o = part_offset(part, known, in->name, (uint32_t)partition);
        }
        if (o != NULL && !f->wants_all && offset_standing(part, in->name, o) == OFFSET_AHEAD) {
            error = KAFKA_COORDINATOR_LOAD_IN_PROGRESS; /* this node does not know the topic yet */
            o = NULL;
        }
        if (o == NULL && f->wants_all) {
            continue;
        }
        struct kafka_offset_fetch_response_partition *p = &out->partitions[out->n_partitions++];
        bool is_unstable = f->wants_stable && error == KAFKA_NONE &&
                           txn_has_pending_offset(part, f->group, in->name, (uint32_t)partition);
        fill_partition(f->request, partition, is_unstable ? NULL : o, p);
        p->error_code = error;
        if (error == KAFKA_NONE && !is_allowed) {
            p->error_code = KAFKA_TOPIC_AUTHORIZATION_FAILED;
        } else if (is_unstable) {
            p->error_code = KAFKA_UNSTABLE_OFFSET_COMMIT;
        }
    }
    return error;
}

static void begin_group(struct fetching *f, const struct kafka_offset_fetch_request_group *in,
                        const struct view_group *known,
                        struct kafka_offset_fetch_response_group *out)
{
    f->group = in->group_id;
    f->topics = in->topics;
    f->n_topics = in->n_topics;
    f->topic = 0;
    f->partition = 0;
    f->wants_all = in->topics == NULL;
    if (f->wants_all) {
        list_committed(f, known);
    }
    (void)KAFKA_ALLOC(&f->request->arena, out, topics, f->n_topics);
    out->n_topics = 0;
}

/* A member of KIP-848 names itself. Tools and classic members don't. */
static int16_t check_member(struct groups_part *part,
                            const struct kafka_offset_fetch_request_group *in)
{
    const struct managed_group *g = part_managed(part, in->group_id);
    if (g == NULL || in->member_id == NULL || in->member_epoch < 0) {
        return KAFKA_NONE;
    }
    struct classic_sender sender = kafka_group_sender(in->member_id, NULL, in->member_epoch);
    return managed_may_commit(g, &sender, true);
}

static bool fill_group(struct kafka_request *r, size_t i, size_t step)
{
    struct fetching *f = r->data;
    struct kafka_offset_fetch_response *response = r->response;
    struct kafka_offset_fetch_response_group *out = &response->groups[i];
    struct groups_part *part = NULL;
    const struct view_group *known = NULL;
    out->group_id = f->groups[i].group_id;
    if (out->error_code == KAFKA_NONE) {
        out->error_code = kafka_confirmed_part(f->confirmed, out->group_id, &part);
    }
    if (out->error_code == KAFKA_NONE && step == 0) {
        out->error_code = check_member(part, &f->groups[i]);
    }
    if (out->error_code == KAFKA_NONE) {
        known = group_view_find(&part->view, out->group_id);
    } else if (r->header.api_version >= HAS_GROUP_ERROR_SINCE) {
        out->n_topics = 0;
        return true;
    }
    if (step == 0) {
        begin_group(f, &f->groups[i], known, out);
    }
    if (f->topic == f->n_topics || r->arena.failed) {
        return true;
    }
    const struct kafka_offset_fetch_request_topic *named = &f->topics[f->topic];
    struct kafka_offset_fetch_response_topic *topic = &out->topics[out->n_topics];
    if (f->partition == 0) {
        if (!KAFKA_ALLOC(&r->arena, topic, partitions, named->n_partition_indexes)) {
            return true;
        }
        topic->name = named->name;
        topic->n_partitions = 0;
    }
    out->error_code = fill_some(f, part, known, out->error_code, topic);
    if (f->partition == named->n_partition_indexes) {
        out->n_topics += topic->n_partitions > 0 || !f->wants_all;
        f->topic++;
        f->partition = 0;
    }
    return false;
}

static void finish(struct kafka_request *r)
{
    struct kafka_offset_fetch_response *out = r->response;
    if (r->header.api_version < HAS_GROUPS_SINCE) {
        out->error_code = out->groups->error_code;
        out->topics = out->groups->topics;
        out->n_topics = out->groups->n_topics;
    }
    kafka_reply(r);
}

static void answer(struct kafka_request *r)
{
    const struct kafka_offset_fetch_request *in = r->body;
    struct kafka_offset_fetch_response *out = r->response;
    bool has_list = r->header.api_version >= HAS_GROUPS_SINCE;
    struct fetching *f = kafka_arena_alloc(&r->arena, 1, sizeof(*f));
    if (f == NULL || !KAFKA_ALLOC(&r->arena, out, groups, has_list ? in->n_groups : 1)) {
        kafka_reply(r);
        return;
    }
    *f = (struct fetching){
        .request = r,
        .confirmed = r->data,
        .wants_stable = in->require_stable,
        .groups = has_list ? in->groups : &f->only_group,
        .only_group = {.group_id = in->group_id, .topics = in->topics, .n_topics = in->n_topics},
    };
    r->data = f;
    kafka_each_in_parts(r, out->n_groups, fill_group, finish);
}

void kafka_handle_offset_fetch(struct kafka_request *r)
{
    const struct kafka_offset_fetch_request *in = r->body;
    if (r->header.api_version < HAS_GROUPS_SINCE) {
        kafka_groups_confirm(r, &in->group_id, 1, ACCESS_DESCRIBE, answer);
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
    kafka_groups_confirm(r, names, in->n_groups, ACCESS_DESCRIBE, answer);
}
