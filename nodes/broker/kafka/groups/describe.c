/* DescribeGroups and ListGroups. Weir's own members appear as consumers, so that Kafka's tools show
 * their partitions and lag. */
#include <string.h>
#include <strings.h>

#include "nodes/broker/groups/classic/consumer.h"
#include "nodes/broker/groups/share.h"
#include "nodes/broker/groups/summary.h"
#include "nodes/broker/kafka/groups/lookup.h"
#include "nodes/broker/kafka/handlers.h"
#include "nodes/broker/kafka/slices.h"

#define NATIVE_PROTOCOL  "weir"
#define NATIVE_BYTES_MAX (2u << 20) /* of a subscription or assignment */

static const char *protocol_type_of(const struct group_summary *s)
{
    return s->native != NULL ? CONSUMER_PROTOCOL_TYPE : s->protocol_type;
}

/* --- DescribeGroups --- */

static void fill_classic(struct kafka_request *r, const struct classic_group *g,
                         struct kafka_describe_groups_response_group *out)
{
    struct kafka_describe_groups_response_member *next = out->members;
    bool is_stable = g->state == CLASSIC_STABLE;
    out->protocol_data = is_stable ? kafka_keep_text(r, g->protocol) : "";
    LIST_FOREACH(it, &g->members)
    {
        const struct classic_member *m = list_entry(it, struct classic_member, order);
        next->member_id = kafka_keep_text(r, m->id);
        next->group_instance_id =
            m->instance_id[0] != '\0' ? kafka_keep_text(r, m->instance_id) : NULL;
        next->client_id = kafka_keep_text(r, m->client_id);
        next->client_host = kafka_group_host(r, m->host);
        if (is_stable) {
            struct classic_data metadata = classic_member_protocol(m, g->protocol)->metadata;
            next->member_metadata = kafka_keep_bytes(r, metadata.data, metadata.len);
            next->member_assignment = kafka_keep_bytes(r, m->assignment, m->assignment_len);
        }
        next++;
    }
}

static void put_subscription(struct bytes *out, const struct membership *m)
{
    uint32_t n = 0;
    for (uint32_t i = 0; i < m->group->n_topics; i++) {
        n += topic_set_has(&m->topics, i);
    }
    consumer_put_begin(out, n);
    for (uint32_t i = 0; i < m->group->n_topics; i++) {
        if (topic_set_has(&m->topics, i)) {
            consumer_put_topic(out, topic_public_name(m->group->topics[i].name));
        }
    }
    consumer_put_end(out);
}

/* Its subscription, or with partitions its assignment. */
static struct kafka_bytes encode_native(struct kafka_request *r, const struct membership *m,
                                        bool with_partitions)
{
    struct bytes out;
    bytes_init(&out, NATIVE_BYTES_MAX);
    if (with_partitions) {
        group_share_encode(m, SHARE_HELD, &out);
    } else {
        put_subscription(&out, m);
    }
    struct kafka_bytes copy = {0};
    if (bytes_error(&out) == 0) {
        copy = kafka_keep_bytes(r, out.data, out.len);
    }
    bytes_close(&out);
    return copy;
}

static void fill_native(struct kafka_request *r, const struct group_state *g,
                        struct kafka_describe_groups_response_group *out)
{
    struct kafka_describe_groups_response_member *next = out->members;
    out->protocol_data = NATIVE_PROTOCOL;
    LIST_FOREACH(it, &g->members)
    {
        const struct membership *m = list_entry(it, struct membership, link);
        next->member_id = kafka_keep_text(r, m->id);
        next->client_id = kafka_keep_text(r, m->client);
        next->client_host = kafka_group_host(r, m->peer);
        next->member_metadata = encode_native(r, m, false);
        next->member_assignment = encode_native(r, m, true);
        next++;
    }
}

/* Kafka calls such a group dead here. But many tools that show lag know only this request. */
static void fill_managed(struct kafka_request *r, const struct managed_group *g,
                         struct kafka_describe_groups_response_group *out)
{
    struct kafka_describe_groups_response_member *next = out->members;
    fill_native(r, g->state, out);
    out->protocol_data = managed_assignor_in_use(g);
    if (out->n_members > 0) {
        out->group_state =
            classic_state_name(managed_is_stable(g) ? CLASSIC_STABLE : CLASSIC_SYNCING);
    }
    LIST_FOREACH(it, &g->state->members)
    {
        const char *instance_id = managed_member_at(it)->instance_id;
        next->group_instance_id = instance_id[0] != '\0' ? kafka_keep_text(r, instance_id) : NULL;
        next++;
    }
}

static void describe(struct kafka_request *r, size_t i)
{
    const struct kafka_describe_groups_request *in = r->body;
    struct kafka_describe_groups_response *response = r->response;
    struct kafka_describe_groups_response_group *out = &response->groups[i];
    struct groups_part *part = NULL;
    struct group_summary s;
    out->group_id = in->groups[i];
    out->error_code = kafka_group_part(r, out->group_id, ACCESS_DESCRIBE, &part);
    if (out->error_code != KAFKA_NONE) {
        return;
    }
    if (in->include_authorized_operations) {
        out->authorized_operations =
            (int32_t)access_operations(r->broker, &r->session->access, ACCESS_GROUP, out->group_id);
    }
    if (!part_summary(part, out->group_id, &s)) {
        out->group_state = "Dead";
        return;
    }
    out->group_state = s.state;
    out->protocol_type = kafka_keep_text(r, protocol_type_of(&s));
    if (!KAFKA_ALLOC(&r->arena, out, members, s.n_members)) {
        return;
    }
    if (s.native != NULL) {
        fill_native(r, s.native, out);
    } else if (s.managed != NULL) {
        fill_managed(r, s.managed, out);
    } else if (s.classic != NULL) {
        fill_classic(r, s.classic, out);
    }
}

void kafka_handle_describe_groups(struct kafka_request *r)
{
    const struct kafka_describe_groups_request *in = r->body;
    struct kafka_describe_groups_response *out = r->response;
    if (!kafka_groups_fit(r, in->n_groups)) {
        return;
    }
    (void)KAFKA_ALLOC(&r->arena, out, groups, in->n_groups);
    kafka_each(r, out->n_groups, describe, kafka_reply);
}

/* --- ListGroups --- */

static const char *const states[] = {"Empty",  "PreparingRebalance", "CompletingRebalance",
                                     "Stable", "Assigning",          "Reconciling"};
#define N_STATES (sizeof(states) / sizeof(states[0]))
static const char *const types[] = {"classic", "consumer"}; /* by group_summary.is_managed */

struct listing {
    struct kafka_request *request;
    bool sees_all;
    bool wants_state[N_STATES], wants_type[2];
    size_t room; /* in the response's list */
};

static bool passes(const char *const *filter, size_t n, const char *name)
{
    for (size_t i = 0; i < n; i++) {
        if (strcasecmp(filter[i], name) == 0) {
            return true;
        }
    }
    return n == 0;
}

static void read_filters(struct listing *l, const struct kafka_list_groups_request *in)
{
    for (size_t i = 0; i < N_STATES; i++) {
        l->wants_state[i] = passes(in->states_filter, in->n_states_filter, states[i]);
    }
    for (size_t i = 0; i < 2; i++) {
        l->wants_type[i] = passes(in->types_filter, in->n_types_filter, types[i]);
    }
}

static bool is_wanted(const struct listing *l, const struct group_summary *s)
{
    for (size_t i = 0; i < N_STATES; i++) {
        if (strcmp(states[i], s->state) == 0) {
            return l->wants_state[i] && l->wants_type[s->is_managed];
        }
    }
    return false;
}

static void list_group(void *data, const struct group_summary *s)
{
    const struct listing *l = data;
    struct kafka_request *r = l->request;
    struct kafka_list_groups_response *out = r->response;
    if (is_wanted(l, s)) {
        out->groups[out->n_groups++] = (struct kafka_list_groups_response_group){
            .group_id = kafka_keep_text(r, s->name),
            .protocol_type = kafka_keep_text(r, protocol_type_of(s)),
            .group_state = s->state,
            .group_type = types[s->is_managed]};
    }
}

static void list_part(struct kafka_request *r, size_t i)
{
    struct kafka_list_groups_response *out = r->response;
    struct groups_part *part = &r->broker->coordinator->parts[i];
    struct listing *l = r->data;
    if (!part_is_led(part)) {
        return;
    }
    if (part_ready(part) != 0) {
        out->error_code = KAFKA_COORDINATOR_LOAD_IN_PROGRESS;
    } else if (KAFKA_RESERVE(r, out, groups, part_groups_max(part), &l->room)) {
        part_each_group(part, list_group, r->data);
    }
}

static void keep_if_visible(struct kafka_request *r, size_t i)
{
    const struct listing *l = r->data;
    struct kafka_list_groups_response *out = r->response;
    if (l->sees_all || kafka_allows(r, ACCESS_DESCRIBE, ACCESS_GROUP, out->groups[i].group_id)) {
        out->groups[out->n_groups++] = out->groups[i];
    }
}

static void filter_groups(struct kafka_request *r)
{
    struct kafka_list_groups_response *out = r->response;
    size_t n = out->error_code == KAFKA_NONE ? out->n_groups : 0;
    out->n_groups = 0;
    kafka_each(r, n, keep_if_visible, kafka_reply);
}

/* Clients ask every broker for the groups that it coordinates. */
void kafka_handle_list_groups(struct kafka_request *r)
{
    struct listing *l = kafka_arena_alloc(&r->arena, 1, sizeof(*l));
    if (l == NULL) {
        kafka_reply(r);
        return;
    }
    l->request = r;
    l->sees_all = kafka_allows(r, ACCESS_DESCRIBE, ACCESS_CLUSTER, "");
    read_filters(l, r->body);
    r->data = l;
    kafka_each(r, r->broker->coordinator->n_parts, list_part, filter_groups);
}
