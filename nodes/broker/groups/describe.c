/* Groups for operators: offsets of one, all of one partition of `groups`, or one with its
 * members. */
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#include "nodes/broker/groups/classic/consumer.h"
#include "nodes/broker/groups/summary.h"
#include "proto/kafka/arena.h"

#define DESCRIPTION_BYTES_MAX (16u << 20)

/* --- Offsets --- */

/* Offsets of a group in memory that lives as long as the reply. */
struct offsets_memory {
    Weir__BrokerGroupTopic *topics, **list;
    uint32_t *partitions;
    int64_t *offsets;
    size_t n_topics;
};

static void offsets_close(struct offsets_memory *o)
{
    free(o->topics);
    free(o->list);
    free(o->partitions);
    free(o->offsets);
}

static int offsets_fill(struct offsets_memory *o, const struct groups_part *part,
                        const struct view_group *g)
{
    size_t n_topics = 0, used = 0;
    LIST_FOREACH(it, &g->topics)
    {
        n_topics++;
    }
    /* One more, so that NULL means out of memory even for an empty group. */
    o->topics = calloc(n_topics + 1, sizeof(*o->topics));
    o->list = calloc(n_topics + 1, sizeof(Weir__BrokerGroupTopic *));
    o->partitions = calloc(g->n_offsets + 1, sizeof(*o->partitions));
    o->offsets = calloc(g->n_offsets + 1, sizeof(*o->offsets));
    if (o->topics == NULL || o->list == NULL || o->partitions == NULL || o->offsets == NULL) {
        return WEIR_ENOMEM;
    }
    LIST_FOREACH(it, &g->topics)
    {
        struct view_topic *t = list_entry(it, struct view_topic, link);
        Weir__BrokerGroupTopic *out = &o->topics[o->n_topics];
        weir__broker_group_topic__init(out);
        out->topic = t->name;
        out->partitions = o->partitions + used;
        out->offsets = o->offsets + used;
        for (uint32_t i = 0; i < t->n_partitions; i++) {
            if (part_offset(part, g, t->name, i) != NULL) {
                out->partitions[out->n_partitions++] = i;
                out->offsets[out->n_offsets++] = t->offsets[i].offset;
            }
        }
        used += out->n_partitions;
        o->list[o->n_topics++] = out;
    }
    return 0;
}

int broker_handle_group_offsets(struct conn *c, const struct frame *frame,
                                const ProtobufCMessage *head, struct error *err)
{
    const Weir__BrokerGroupOffsetsRequest *m = (const Weir__BrokerGroupOffsetsRequest *)head;
    Weir__BrokerGroupOffsets reply = WEIR__BROKER_GROUP_OFFSETS__INIT;
    struct offsets_memory o = {0};
    int rv = 0;
    struct groups_part *part = groups_part_for(c, frame, m->group);
    if (part == NULL) {
        return 0;
    }
    struct view_group *g = group_view_find(&part->view, m->group);
    if (g != NULL) {
        rv = offsets_fill(&o, part, g);
    }
    reply.offsets = o.list;
    reply.n_offsets = o.n_topics;
    if (rv == 0) {
        broker_conn_reply(c, BROKER_GROUP_OFFSETS, frame->correlation, &reply.base);
    }
    offsets_close(&o);
    return rv == 0 ? 0 : error_set(err, rv, "out of memory");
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
        d->kafka_state = unconst(classic_state_name(s->state));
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
    l.memory = calloc(n + 1, sizeof(*l.memory));
    l.reply.groups = calloc(n + 1, sizeof(Weir__BrokerGroupDescription *));
    if (l.memory != NULL && l.reply.groups != NULL) {
        part_each_group(part, list_group, &l);
        broker_conn_reply(c, BROKER_GROUPS, frame->correlation, &l.reply.base);
    } else {
        rv = error_set(err, WEIR_ENOMEM, "out of memory");
    }
    free(l.memory);
    free(l.reply.groups);
    return rv;
}

/* --- One --- */

struct members_memory {
    Weir__BrokerGroupMember *members, **list;
    Weir__BrokerGroupTopic *topics, **topic_list; /* n_topics for each member */
    uint32_t *partitions;
    size_t n, used;
};

static void members_close(struct members_memory *o)
{
    free(o->members);
    free(o->list);
    free(o->topics);
    free(o->topic_list);
    free(o->partitions);
}

static void fill_member(struct members_memory *o, const struct group_state *g,
                        const struct membership *m)
{
    Weir__BrokerGroupMember *out = &o->members[o->n];
    weir__broker_group_member__init(out);
    out->member = unconst(m->id);
    out->client = unconst(m->client);
    out->peer = unconst(m->conn != NULL ? m->peer : "");
    out->assigned = o->topic_list + o->n * g->n_topics;
    for (uint32_t t = 0; t < g->n_topics; t++) {
        Weir__BrokerGroupTopic *topic = &o->topics[o->n * g->n_topics + t];
        weir__broker_group_topic__init(topic);
        topic->topic = unconst(g->topics[t].name);
        topic->partitions = o->partitions + o->used;
        for (uint32_t i = 0; i < g->topics[t].n_partitions; i++) {
            if (g->slots[g->topics[t].first_slot + i].holder == m) {
                topic->partitions[topic->n_partitions++] = i;
            }
        }
        o->used += topic->n_partitions;
        if (topic->n_partitions > 0) {
            out->assigned[out->n_assigned++] = topic;
        }
    }
    o->list[o->n++] = out;
}

static int members_fill(struct members_memory *o, const struct group_state *g)
{
    size_t topics = (size_t)g->n_members * g->n_topics;
    o->members = calloc(g->n_members, sizeof(*o->members));
    o->list = calloc(g->n_members, sizeof(Weir__BrokerGroupMember *));
    o->topics = calloc(topics, sizeof(*o->topics));
    o->topic_list = calloc(topics, sizeof(Weir__BrokerGroupTopic *));
    o->partitions = calloc(g->n_slots + 1, sizeof(*o->partitions));
    if (o->members == NULL || o->list == NULL || o->topics == NULL || o->topic_list == NULL ||
        o->partitions == NULL) {
        return WEIR_ENOMEM;
    }
    LIST_FOREACH(it, &g->members)
    {
        fill_member(o, g, list_entry(it, struct membership, link));
    }
    return 0;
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
    const struct topic *topic = broker_topic(a->broker, name);
    if (topic == NULL) {
        return NULL;
    }
    size_t n = MIN(MIN(t->n_partitions, TOPIC_PARTITIONS_MAX), a->partitions_left);
    Weir__BrokerGroupTopic *out = kafka_arena_alloc(a->arena, 1, sizeof(*out));
    uint32_t *partitions = kafka_arena_alloc(a->arena, n, sizeof(*partitions));
    if (out == NULL || partitions == NULL) {
        return NULL;
    }
    a->partitions_left -= n;
    weir__broker_group_topic__init(out);
    out->topic = unconst(topic->name);
    out->partitions = partitions;
    for (size_t i = 0; i < n; i++) {
        uint32_t partition = load_be32(t->partitions + i * sizeof(uint32_t));
        if (partition < topic->partitions) {
            partitions[out->n_partitions++] = partition;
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

static int fill_classic_members(const struct broker *b, struct kafka_arena *arena,
                                const struct classic_group *g, Weir__BrokerGroupDescription *d)
{
    struct assignments assignments = {.broker = b,
                                      .arena = arena,
                                      .topics_left = b->n_replicas + CONSUMER_TOPICS_MAX,
                                      .partitions_left = b->n_replicas + TOPIC_PARTITIONS_MAX};
    Weir__BrokerGroupMember *members = kafka_arena_alloc(arena, g->n_members, sizeof(*members));
    d->members = kafka_arena_alloc(arena, g->n_members, sizeof(Weir__BrokerGroupMember *));
    if (members == NULL || d->members == NULL) {
        return WEIR_ENOMEM;
    }
    LIST_FOREACH(it, &g->members)
    {
        struct classic_member *m = list_entry(it, struct classic_member, order);
        Weir__BrokerGroupMember *out = &members[d->n_members];
        weir__broker_group_member__init(out);
        out->member = m->id;
        out->instance = m->instance_id;
        out->client = m->client_id;
        out->peer = m->host;
        if (strcmp(g->protocol_type, CONSUMER_PROTOCOL_TYPE) == 0) {
            fill_assigned(&assignments, m, out);
        }
        d->members[d->n_members++] = out;
    }
    return 0;
}

int broker_handle_group_describe(struct conn *c, const struct frame *frame,
                                 const ProtobufCMessage *head, struct error *err)
{
    const Weir__BrokerGroupDescribeRequest *m = (const Weir__BrokerGroupDescribeRequest *)head;
    Weir__BrokerGroups reply = WEIR__BROKER_GROUPS__INIT;
    Weir__BrokerGroupDescription one, *list[1] = {&one};
    struct offsets_memory offsets = {0};
    struct members_memory members = {0};
    struct kafka_arena arena;
    struct group_summary s;
    int rv = 0;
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
        rv = offsets_fill(&offsets, part, s.known);
    }
    if (rv == 0 && s.native != NULL) {
        rv = members_fill(&members, s.native);
        one.members = members.list;
        one.n_members = members.n;
    } else if (rv == 0 && s.classic != NULL) {
        rv = fill_classic_members(c->broker, &arena, s.classic, &one);
    }
    if (rv == 0) {
        one.offsets = offsets.list;
        one.n_offsets = offsets.n_topics;
        reply.groups = list;
        reply.n_groups = 1;
        broker_conn_reply(c, BROKER_GROUPS, frame->correlation, &reply.base);
    }
    offsets_close(&offsets);
    members_close(&members);
    kafka_arena_close(&arena);
    return rv == 0 ? 0 : error_set(err, rv, "out of memory");
}
