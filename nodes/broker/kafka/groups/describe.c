/* DescribeGroups and ListGroups. Weir's own members appear as consumers, so that Kafka's tools show
 * their partitions and lag. */
#include <string.h>
#include <strings.h>

#include "nodes/broker/groups/classic/consumer.h"
#include "nodes/broker/groups/summary.h"
#include "nodes/broker/kafka/groups/lookup.h"
#include "nodes/broker/kafka/handlers.h"
#include "nodes/broker/kafka/slices.h"

#define NATIVE_PROTOCOL  "weir"
#define NATIVE_BYTES_MAX (1u << 20) /* of a subscription or assignment */

static const char *protocol_type_of(const struct group_summary *s)
{
    return s->native != NULL ? CONSUMER_PROTOCOL_TYPE : s->protocol_type;
}

/* --- DescribeGroups --- */

/* Kafka writes "/127.0.0.1". */
static const char *host_of(struct kafka_request *r, const char *peer)
{
    const char *colon = strrchr(peer, ':');
    size_t len = colon != NULL ? (size_t)(colon - peer) : strlen(peer);
    return kafka_arena_printf(&r->arena, "/%.*s", (int)len, peer);
}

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
        next->client_host = host_of(r, m->host);
        if (is_stable) {
            struct classic_data metadata = classic_member_protocol(m, g->protocol)->metadata;
            next->member_metadata = kafka_keep_bytes(r, metadata.data, metadata.len);
            next->member_assignment = kafka_keep_bytes(r, m->assignment, m->assignment_len);
        }
        next++;
    }
}

static void put_held(struct bytes *out, const struct membership *m, const struct group_topic *t)
{
    const struct group_slot *slots = m->group->slots + t->first_slot;
    uint32_t n = 0;
    for (uint32_t i = 0; i < t->n_partitions; i++) {
        n += slots[i].holder == m;
    }
    bytes_put_be32(out, n);
    for (uint32_t i = 0; i < t->n_partitions; i++) {
        if (slots[i].holder == m) {
            bytes_put_be32(out, i);
        }
    }
}

/* Its subscription, or with partitions its assignment. */
static struct kafka_bytes encode_native(struct kafka_request *r, const struct membership *m,
                                        bool with_partitions)
{
    struct bytes out;
    bytes_init(&out, NATIVE_BYTES_MAX);
    consumer_put_begin(&out, (uint32_t)__builtin_popcountll(m->topics));
    for (uint32_t i = 0; i < m->group->n_topics; i++) {
        if ((m->topics >> i & 1) == 0) {
            continue;
        }
        consumer_put_topic(&out, m->group->topics[i].name);
        if (with_partitions) {
            put_held(&out, m, &m->group->topics[i]);
        }
    }
    consumer_put_end(&out);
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
        next->client_host = host_of(r, m->peer);
        next->member_metadata = encode_native(r, m, false);
        next->member_assignment = encode_native(r, m, true);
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
    out->group_state = classic_state_name(s.state);
    out->protocol_type = kafka_keep_text(r, protocol_type_of(&s));
    if (!KAFKA_ALLOC(&r->arena, out, members, s.n_members)) {
        return;
    }
    if (s.native != NULL) {
        fill_native(r, s.native, out);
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

struct listing {
    struct kafka_request *request;
    bool sees_all;
    bool wants[CLASSIC_STABLE + 1]; /* by state */
    size_t room;                    /* in the response's list */
};

static void choose_states(struct listing *l, const struct kafka_list_groups_request *in)
{
    for (enum classic_state state = CLASSIC_EMPTY; state <= CLASSIC_STABLE; state++) {
        l->wants[state] = in->n_states_filter == 0;
        for (size_t i = 0; i < in->n_states_filter && !l->wants[state]; i++) {
            l->wants[state] = strcasecmp(in->states_filter[i], classic_state_name(state)) == 0;
        }
    }
}

static void list_group(void *data, const struct group_summary *s)
{
    const struct listing *l = data;
    struct kafka_request *r = l->request;
    struct kafka_list_groups_response *out = r->response;
    if (l->wants[s->state]) {
        out->groups[out->n_groups++] = (struct kafka_list_groups_response_group){
            .group_id = kafka_keep_text(r, s->name),
            .protocol_type = kafka_keep_text(r, protocol_type_of(s)),
            .group_state = classic_state_name(s->state)};
    }
}

/* False: the arena is full. */
static bool make_room(struct listing *l, size_t more)
{
    struct kafka_list_groups_response *out = l->request->response;
    if (out->n_groups + more <= l->room) {
        return true;
    }
    l->room = 2 * out->n_groups + more;
    void *larger = kafka_arena_alloc(&l->request->arena, l->room, sizeof(*out->groups));
    if (larger != NULL && out->n_groups > 0) {
        memcpy(larger, out->groups, out->n_groups * sizeof(*out->groups));
    }
    out->groups = larger;
    return larger != NULL;
}

static void list_part(struct kafka_request *r, size_t i)
{
    struct kafka_list_groups_response *out = r->response;
    struct groups_part *part = &r->broker->coordinator->parts[i];
    if (!part_is_led(part)) {
        return;
    }
    if (part_ready(part) != 0) {
        out->error_code = KAFKA_COORDINATOR_LOAD_IN_PROGRESS;
    } else if (make_room(r->data, part_groups_max(part))) {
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
    choose_states(l, r->body);
    r->data = l;
    kafka_each(r, r->broker->coordinator->n_parts, list_part, filter_groups);
}
