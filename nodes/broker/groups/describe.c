/* Groups for operators: offsets of one, all of one partition of `groups`, or one with its
 * members. */
#include <string.h>
#include <sys/param.h>

#include "nodes/broker/groups/classic/consumer.h"
#include "nodes/broker/groups/share.h"
#include "nodes/broker/groups/summary.h"
#include "proto/kafka/arena.h"

#define DESCRIPTION_BYTES_MAX (64u << 20)

/* With room for n partitions. NULL: the arena is full. */
static Weir__BrokerGroupTopic *topic_new(struct kafka_arena *arena, const char *name, size_t n)
{
    Weir__BrokerGroupTopic *topic = kafka_arena_alloc(arena, 1, sizeof(*topic));
    uint32_t *partitions = kafka_arena_alloc(arena, n, sizeof(*partitions));
    if (topic == NULL || partitions == NULL) {
        return NULL;
    }
    weir__broker_group_topic__init(topic);
    topic->topic = unconst(name);
    topic->partitions = partitions;
    return topic;
}

/* Sends a reply that was built in the arena, unless that was full. Closes the arena. */
static int reply_from(struct kafka_arena *arena, struct conn *c, enum message_type type,
                      uint64_t correlation, const ProtobufCMessage *head, struct error *err)
{
    bool is_whole = !arena->failed;
    if (is_whole) {
        broker_conn_reply(c, type, correlation, head);
    }
    kafka_arena_close(arena);
    return is_whole ? 0 : error_set(err, WEIR_ENOMEM, "out of memory");
}

/* --- Offsets --- */

static Weir__BrokerGroupTopic **list_offsets(struct kafka_arena *arena,
                                             const struct groups_part *part,
                                             const struct view_group *g, size_t *ret_n)
{
    Weir__BrokerGroupTopic **list = kafka_arena_alloc(arena, g->topics_by_name.n, sizeof(void *));
    *ret_n = 0;
    LIST_FOREACH(it, &g->topics)
    {
        const struct view_topic *t = list_entry(it, struct view_topic, link);
        Weir__BrokerGroupTopic *out = topic_new(arena, t->name, t->n_offsets);
        int64_t *offsets = kafka_arena_alloc(arena, t->n_offsets, sizeof(*offsets));
        if (list == NULL || out == NULL || offsets == NULL) {
            break;
        }
        out->offsets = offsets;
        for (uint32_t i = 0; i < t->n_partitions; i++) {
            if (part_offset(part, g, t->name, i) != NULL) {
                out->partitions[out->n_partitions++] = i;
                out->offsets[out->n_offsets++] = t->offsets[i].offset;
            }
        }
        list[(*ret_n)++] = out;
    }
    return list;
}

int broker_handle_group_offsets(struct conn *c, const struct frame *frame,
                                const ProtobufCMessage *head, struct error *err)
{
    const Weir__BrokerGroupOffsetsRequest *m = (const Weir__BrokerGroupOffsetsRequest *)head;
    Weir__BrokerGroupOffsets reply = WEIR__BROKER_GROUP_OFFSETS__INIT;
    struct kafka_arena arena;
    struct groups_part *part = groups_part_for(c, frame, m->group);
    if (part == NULL) {
        return 0;
    }
    struct view_group *g = group_view_find(&part->view, m->group);
    kafka_arena_init(&arena, DESCRIPTION_BYTES_MAX);
    if (g != NULL) {
        reply.offsets = list_offsets(&arena, part, g, &reply.n_offsets);
    }
    return reply_from(&arena, c, BROKER_GROUP_OFFSETS, frame->correlation, &reply.base, err);
}

/* --- All groups of a partition --- */

static void fill_brief(Weir__BrokerGroupDescription *d, const struct group_summary *s)
{
    weir__broker_group_description__init(d);
    d->group = unconst(s->name);
    d->generation = s->generation;
    d->member_count = s->n_members;
    d->committed_ms = s->known != NULL ? s->known->committed_ms : 0;
    if (s->protocol_type[0] != '\0') {
        d->kafka_type = unconst(s->protocol_type);
        d->kafka_state = unconst(s->state);
    }
}

struct listing {
    Weir__BrokerGroups reply;
    Weir__BrokerGroupDescription *memory;
};

static void list_group(void *data, const struct group_summary *s)
{
    struct listing *l = data;
    Weir__BrokerGroupDescription *d = &l->memory[l->reply.n_groups];
    fill_brief(d, s);
    l->reply.groups[l->reply.n_groups++] = d;
}

static int handle_all(struct conn *c, const struct frame *frame, uint32_t partition,
                      struct error *err)
{
    struct coordinator *co = c->broker->coordinator;
    struct groups_part *part = partition < co->n_parts ? &co->parts[partition] : NULL;
    int rv = part != NULL ? part_ready(part) : WEIR_ENOTFOUND;
    if (rv != 0) {
        broker_conn_reply_error(c, frame->correlation, rv, error_name(rv),
                                part != NULL ? part_replica(part) : NULL);
        return 0;
    }
    size_t n = part_groups_max(part);
    struct listing l = {.reply = WEIR__BROKER_GROUPS__INIT};
    struct kafka_arena arena;
    kafka_arena_init(&arena, DESCRIPTION_BYTES_MAX);
    l.memory = kafka_arena_alloc(&arena, n, sizeof(*l.memory));
    l.reply.groups = kafka_arena_alloc(&arena, n, sizeof(void *));
    if (!arena.failed) {
        part_each_group(part, list_group, &l);
    }
    return reply_from(&arena, c, BROKER_GROUPS, frame->correlation, &l.reply.base, err);
}

/* --- One --- */

static void fill_held(struct kafka_arena *arena, const struct membership *m,
                      Weir__BrokerGroupMember *out)
{
    const struct group_state *g = m->group;
    struct group_share share = {.member = m, .kind = SHARE_HELD};
    out->assigned = kafka_arena_alloc(arena, MIN(g->n_topics, m->n_held), sizeof(void *));
    while (out->assigned != NULL && group_share_next(&share)) {
        Weir__BrokerGroupTopic *topic = topic_new(arena, share.topic->name, share.n);
        if (topic == NULL) {
            return;
        }
        topic->n_partitions = share.n;
        memcpy(topic->partitions, share.partitions, share.n * sizeof(uint32_t));
        out->assigned[out->n_assigned++] = topic;
    }
}

/* NULL: the arena is full. */
static Weir__BrokerGroupMember *add_member(struct kafka_arena *arena,
                                           Weir__BrokerGroupDescription *d)
{
    Weir__BrokerGroupMember *member = kafka_arena_alloc(arena, 1, sizeof(*member));
    if (member == NULL || d->members == NULL) {
        return NULL;
    }
    weir__broker_group_member__init(member);
    d->members[d->n_members++] = member;
    return member;
}

static void fill_native_members(struct kafka_arena *arena, const struct group_state *g,
                                Weir__BrokerGroupDescription *d)
{
    LIST_FOREACH(it, &g->members)
    {
        struct membership *m = list_entry(it, struct membership, link);
        Weir__BrokerGroupMember *out = add_member(arena, d);
        if (out == NULL) {
            return;
        }
        out->member = m->id;
        out->client = m->client;
        out->peer = unconst(m->conn != NULL ? m->peer : "");
        fill_held(arena, m, out);
    }
}

static void fill_managed_members(struct kafka_arena *arena, const struct managed_group *g,
                                 Weir__BrokerGroupDescription *d)
{
    LIST_FOREACH(it, &g->state->members)
    {
        struct managed_member *m = managed_member_at(it);
        Weir__BrokerGroupMember *out = add_member(arena, d);
        if (out == NULL) {
            return;
        }
        out->member = m->base.id;
        out->instance = m->instance_id;
        out->client = m->base.client;
        out->peer = m->base.peer;
        fill_held(arena, &m->base, out);
    }
}

/* A group's leader may assign anything. Only partitions that exist are shown, and only so many are
 * examined that a proper assignment is complete. */
struct assignments {
    const struct broker *broker;
    struct kafka_arena *arena;
    size_t topics_left, partitions_left;
};

/* NULL: there is nothing to show. */
static Weir__BrokerGroupTopic *copy_assigned(struct assignments *a, const struct consumer_topic *t)
{
    char name[TOPIC_NAME_MAX];
    if (t->name_len >= sizeof(name) || memchr(t->name, '\0', t->name_len) != NULL) {
        return NULL;
    }
    memcpy(name, t->name, t->name_len);
    name[t->name_len] = '\0';
    const struct topic *topic =
        broker_topic(a->broker, topic_stored_name(a->broker->topics.names, name));
    if (topic == NULL) {
        return NULL;
    }
    size_t n = MIN(MIN(t->n_partitions, TOPIC_PARTITIONS_MAX), a->partitions_left);
    Weir__BrokerGroupTopic *out = topic_new(a->arena, topic->name, n);
    if (out == NULL) {
        return NULL;
    }
    a->partitions_left -= n;
    for (size_t i = 0; i < n; i++) {
        uint32_t partition = load_be32(t->partitions + i * sizeof(uint32_t));
        if (partition < topic->partitions) {
            out->partitions[out->n_partitions++] = partition;
        }
    }
    return out->n_partitions > 0 ? out : NULL;
}

static void fill_assigned(struct assignments *a, const struct classic_member *m,
                          Weir__BrokerGroupMember *out)
{
    struct consumer_reader r;
    struct consumer_topic t;
    consumer_read_assignment(&r, (struct classic_data){m->assignment, m->assignment_len});
    size_t n = MIN(MIN(r.left, m->assignment_len), a->topics_left);
    a->topics_left -= n;
    out->assigned = kafka_arena_alloc(a->arena, n, sizeof(Weir__BrokerGroupTopic *));
    for (size_t i = 0; i < n && out->assigned != NULL && consumer_next_topic(&r, &t); i++) {
        Weir__BrokerGroupTopic *topic = t.n_partitions > 0 ? copy_assigned(a, &t) : NULL;
        if (topic != NULL) {
            out->assigned[out->n_assigned++] = topic;
        }
    }
}

static void fill_classic_members(const struct broker *b, struct kafka_arena *arena,
                                 const struct classic_group *g, Weir__BrokerGroupDescription *d)
{
    struct assignments assignments = {.broker = b,
                                      .arena = arena,
                                      .topics_left = b->n_replicas + CONSUMER_TOPICS_MAX,
                                      .partitions_left = b->n_replicas + TOPIC_PARTITIONS_MAX};
    LIST_FOREACH(it, &g->members)
    {
        struct classic_member *m = list_entry(it, struct classic_member, order);
        Weir__BrokerGroupMember *out = add_member(arena, d);
        if (out == NULL) {
            return;
        }
        out->member = m->id;
        out->instance = m->instance_id;
        out->client = m->client_id;
        out->peer = m->host;
        if (strcmp(g->protocol_type, CONSUMER_PROTOCOL_TYPE) == 0) {
            fill_assigned(&assignments, m, out);
        }
    }
}

int broker_handle_group_describe(struct conn *c, const struct frame *frame,
                                 const ProtobufCMessage *head, struct error *err)
{
    const Weir__BrokerGroupDescribeRequest *m = (const Weir__BrokerGroupDescribeRequest *)head;
    Weir__BrokerGroups reply = WEIR__BROKER_GROUPS__INIT;
    Weir__BrokerGroupDescription one, *list[1] = {&one};
    struct kafka_arena arena;
    struct group_summary s;
    if (m->group[0] == '\0') {
        return handle_all(c, frame, m->partition, err);
    }
    struct groups_part *part = groups_part_for(c, frame, m->group);
    if (part == NULL) {
        return 0;
    }
    if (!part_summary(part, m->group, &s)) {
        broker_conn_reply_error(c, frame->correlation, WEIR_ENOTFOUND, "no such group", NULL);
        return 0;
    }
    fill_brief(&one, &s);
    kafka_arena_init(&arena, DESCRIPTION_BYTES_MAX);
    if (s.known != NULL) {
        one.offsets = list_offsets(&arena, part, s.known, &one.n_offsets);
    }
    one.members = kafka_arena_alloc(&arena, s.n_members, sizeof(void *));
    if (s.native != NULL) {
        fill_native_members(&arena, s.native, &one);
    } else if (s.managed != NULL) {
        fill_managed_members(&arena, s.managed, &one);
    } else if (s.classic != NULL) {
        fill_classic_members(c->broker, &arena, s.classic, &one);
    }
    reply.groups = list;
    reply.n_groups = 1;
    return reply_from(&arena, c, BROKER_GROUPS, frame->correlation, &reply.base, err);
}
