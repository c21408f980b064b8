/* ConsumerGroupDescribe. */
#include "nodes/broker/groups/share.h"
#include "nodes/broker/groups/summary.h"
#include "nodes/broker/kafka/groups/lookup.h"
#include "nodes/broker/kafka/handlers.h"
#include "nodes/broker/kafka/slices.h"

enum { MEMBER_CLASSIC, MEMBER_CONSUMER };

/* r->data: the topics of the current group. The user must be allowed to describe each. */
struct shown_topics {
    const char **names;
    size_t n;
};

static const char *keep_or_null(struct kafka_request *r, const char *text)
{
    return text[0] != '\0' ? kafka_keep_text(r, text) : NULL;
}

static void fill_share(struct kafka_request *r, const struct membership *m, enum share_kind kind,
                       struct kafka_consumer_group_describe_assignment *out)
{
    struct group_share share = {.member = m, .kind = kind};
    (void)KAFKA_ALLOC(&r->arena, out, topic_partitions, group_share_count_topics(m, kind));
    for (size_t i = 0; i < out->n_topic_partitions && group_share_next(&share); i++) {
        struct kafka_consumer_group_describe_topic *t = &out->topic_partitions[i];
        memcpy(t->topic_id.bytes, share.topic->id, TOPIC_ID_SIZE);
        t->topic_name = kafka_keep_text(r, share.topic->name);
        t->partitions = kafka_arena_copy(&r->arena, share.partitions, share.n * sizeof(int32_t));
        t->n_partitions = share.n;
    }
}

static void fill_names(struct kafka_request *r, struct managed_texts names,
                       struct kafka_consumer_group_describe_member *out)
{
    size_t n = 0;
    for (size_t at = 0; at < names.len; at += strlen(names.data + at) + 1) {
        n++;
    }
    const char *next = kafka_arena_copy(&r->arena, names.data, names.len);
    (void)KAFKA_ALLOC(&r->arena, out, subscribed_topic_names, n);
    for (size_t i = 0; next != NULL && i < out->n_subscribed_topic_names; i++) {
        out->subscribed_topic_names[i] = next;
        next += strlen(next) + 1;
    }
}

static void fill_members(struct kafka_request *r, const struct group_state *g,
                         struct kafka_consumer_group_describe_member *out)
{
    LIST_FOREACH(it, &g->members)
    {
        const struct managed_member *m = managed_member_at(it);
        out->member_id = kafka_keep_text(r, m->base.id);
        out->instance_id = keep_or_null(r, m->instance_id);
        out->rack_id = keep_or_null(r, m->rack);
        out->member_epoch = m->epoch;
        out->client_id = kafka_keep_text(r, m->base.client);
        out->client_host = kafka_group_host(r, m->base.peer);
        out->member_type = m->protocols != NULL ? MEMBER_CLASSIC : MEMBER_CONSUMER;
        if (m->subscription.pattern.len > 0) {
            out->subscribed_topic_regex = kafka_keep_text(r, m->subscription.pattern.data);
        }
        fill_names(r, m->subscription.names, out);
        fill_share(r, &m->base, SHARE_ASSIGNED, &out->assignment);
        fill_share(r, &m->base, SHARE_TARGET, &out->target_assignment);
        out++;
    }
}

static void fill_group(struct kafka_request *r, struct kafka_consumer_group_describe_group *out)
{
    const struct kafka_consumer_group_describe_request *in = r->body;
    struct shown_topics *shown = r->data;
    struct groups_part *part = NULL;
    struct group_summary s;
    out->error_code = kafka_group_part(r, out->group_id, ACCESS_DESCRIBE, &part);
    if (out->error_code != KAFKA_NONE) {
        return;
    }
    if (!part_summary(part, out->group_id, &s) || !s.is_managed) {
        out->error_code = KAFKA_GROUP_ID_NOT_FOUND; /* tools then send DescribeGroups */
        out->error_message = "No group of this name uses group.protocol=consumer.";
        return;
    }
    if (in->include_authorized_operations) {
        out->authorized_operations =
            (int32_t)access_operations(r->broker, &r->session->access, ACCESS_GROUP, out->group_id);
    }
    out->group_state = s.state;
    out->group_epoch = out->assignment_epoch = (int32_t)s.generation;
    out->assignor_name = "uniform";
    if (s.managed == NULL || !KAFKA_ALLOC(&r->arena, out, members, s.n_members)) {
        return;
    }
    const struct group_state *g = s.managed->state;
    out->assignor_name = managed_assignor_in_use(s.managed);
    out->assignment_epoch -= g->dirty;
    fill_members(r, g, out->members);
    shown->names = (const char **)kafka_arena_alloc(&r->arena, g->n_topics, sizeof(char *));
    for (; shown->names != NULL && shown->n < g->n_topics; shown->n++) {
        shown->names[shown->n] = kafka_keep_text(r, g->topics[shown->n].name);
    }
}

static bool describe(struct kafka_request *r, size_t i, size_t step)
{
    const struct kafka_consumer_group_describe_request *in = r->body;
    struct kafka_consumer_group_describe_response *response = r->response;
    struct kafka_consumer_group_describe_group *out = &response->groups[i];
    struct shown_topics *shown = r->data;
    if (step == 0) {
        shown->n = 0;
        out->group_id = in->group_ids[i];
        fill_group(r, out);
    } else if (!kafka_allows(r, ACCESS_DESCRIBE, ACCESS_TOPIC, shown->names[step - 1])) {
        kafka_init(KAFKA_TYPE(consumer_group_describe_group), out);
        out->group_id = in->group_ids[i];
        out->error_code = KAFKA_TOPIC_AUTHORIZATION_FAILED;
        out->error_message = "The group reads a topic that the user may not describe.";
        return true;
    }
    return step == shown->n;
}

void kafka_handle_consumer_group_describe(struct kafka_request *r)
{
    const struct kafka_consumer_group_describe_request *in = r->body;
    struct kafka_consumer_group_describe_response *out = r->response;
    if (!kafka_groups_fit(r, in->n_group_ids)) {
        return;
    }
    r->data = kafka_arena_alloc(&r->arena, 1, sizeof(struct shown_topics));
    (void)KAFKA_ALLOC(&r->arena, out, groups, in->n_group_ids);
    kafka_each_in_parts(r, out->n_groups, describe, kafka_reply);
}
