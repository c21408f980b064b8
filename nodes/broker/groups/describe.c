/* Groups for operators: offsets of one, all of one partition of `groups`, or one with its
 * members. */
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#include "nodes/broker/access/native.h"
#include "nodes/broker/groups/classic/consumer.h"
#include "nodes/broker/groups/share.h"
#include "nodes/broker/groups/summary.h"
#include "nodes/broker/transactions/native.h"
#include "proto/kafka/arena.h"

#define DESCRIPTION_BYTES_MAX (64u << 20)
#define BRIEF_BYTES_MAX       (2 * GROUP_NAME_MAX + 60) /* name, protocol type, state and numbers */
#define LIST_BYTES_MAX        ((size_t)(GROUP_VIEW_GROUPS_MAX + GROUP_ACTIVE_MAX) * BRIEF_BYTES_MAX)
_Static_assert(LIST_BYTES_MAX + FRAME_HEADER_SIZE <= FRAME_SIZE_MAX, "a list is one frame");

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

/* --- All groups or transactions of a partition --- */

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

/* Only the names are copied at once. The connection is not read until the reply. */
struct listing {
    struct turn turn;
    struct conn *conn;
    struct groups_part *part;
    uint64_t correlation;
    bool is_of_transactions;
    struct bytes names; /* a NUL follows each */
    size_t next;        /* in `names` */
    struct bytes head;  /* packed BrokerGroups: protobuf joins their lists */
};

static void note_unless_stored(struct listing *l, const char *name)
{
    if (group_view_find(&l->part->view, name) == NULL) {
        bytes_put(&l->names, name, strlen(name) + 1);
    }
}

static void note_names(struct listing *l)
{
    LIST_FOREACH(it, &l->part->view.in_order)
    {
        const char *name = list_entry(it, struct view_group, order)->name;
        bytes_put(&l->names, name, strlen(name) + 1);
    }
    LIST_FOREACH(it, &l->part->states)
    {
        note_unless_stored(l, list_entry(it, struct group_state, link)->name);
    }
    MAP_FOREACH(it, &l->part->managed)
    {
        note_unless_stored(l, container_of(it, struct managed_group, link)->name);
    }
    MAP_FOREACH(it, &l->part->classics)
    {
        const char *name = container_of(it, struct classic_group, link)->name;
        if (part_state(l->part, name) == NULL) {
            note_unless_stored(l, name);
        }
    }
}

static void note_transactions(struct listing *l)
{
    LIST_FOREACH(it, &l->part->view.txns.unfinished)
    {
        const char *id = list_entry(it, struct view_txn, order)->txn.id;
        bytes_put(&l->names, id, strlen(id) + 1);
    }
}

static void list_group(struct listing *l, const char *name)
{
    Weir__BrokerGroups m = WEIR__BROKER_GROUPS__INIT;
    Weir__BrokerGroupDescription one, *list[1] = {&one};
    struct group_summary s;
    if (access_sees_group(l->conn, name) && part_summary(l->part, name, &s)) {
        fill_brief(&one, &s);
        m.groups = list;
        m.n_groups = 1;
        message_pack(&l->head, &m.base);
    }
}

static void end_listing(struct listing *l, int status)
{
    const Weir__BrokerGroups empty = WEIR__BROKER_GROUPS__INIT;
    struct conn *c = l->conn;
    if (status == 0) {
        struct bytes *out = broker_conn_out(c);
        size_t start = message_begin(out, &empty.base);
        bytes_put(out, l->head.data, l->head.len);
        message_end(out, start, BROKER_GROUPS, l->correlation, l->head.len);
        broker_conn_wrote(c);
    } else {
        broker_conn_reply_error(c, l->correlation, status, error_name(status), NULL);
    }
    bytes_close(&l->names);
    bytes_close(&l->head);
    free(l);
    c->is_listing = false;
    broker_conn_settle(c);
}

static void list_slice(struct turn *turn)
{
    struct listing *l = container_of(turn, struct listing, turn);
    struct conn *c = l->conn;
    int rv = bytes_error(&l->names);
    /* A busy partition is not ready at every slice, but its view only gets newer. */
    if (c->state == CONN_CLOSED || !part_is_led(l->part)) {
        rv = WEIR_ENOTLEADER;
    }
    while (rv == 0 && l->next < l->names.len) {
        const char *name = (const char *)l->names.data + l->next;
        l->next += strlen(name) + 1;
        if (l->is_of_transactions) {
            txn_native_describe(c, l->part, name, &l->head);
        } else {
            list_group(l, name);
        }
        rv = bytes_error(&l->head);
        if (rv == 0 && !turn_has_time(c->share)) {
            turn_wait(c->share, turn, list_slice);
            return;
        }
    }
    end_listing(l, rv);
}

static int handle_all(struct conn *c, const struct frame *frame,
                      const Weir__BrokerGroupDescribeRequest *m, struct error *err)
{
    struct coordinator *co = c->broker->coordinator;
    struct groups_part *part = m->partition < co->n_parts ? &co->parts[m->partition] : NULL;
    int rv = part != NULL ? part_ready(part) : WEIR_ENOTFOUND;
    if (rv != 0) {
        broker_conn_reply_error(c, frame->correlation, rv, error_name(rv),
                                part != NULL ? part_replica(part) : NULL);
        return 0;
    }
    struct listing *l = malloc(sizeof(*l));
    if (l == NULL) {
        return error_set(err, WEIR_ENOMEM, "out of memory");
    }
    *l = (struct listing){.conn = c, .part = part, .correlation = frame->correlation};
    bytes_init(&l->names, LIST_BYTES_MAX);
    bytes_init(&l->head, LIST_BYTES_MAX);
    l->is_of_transactions = m->transactions;
    if (m->transactions) {
        note_transactions(l);
    } else {
        note_names(l);
    }
    c->is_listing = true;
    turn_init(&l->turn);
    turn_wait(c->share, &l->turn, list_slice);
    return 0;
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
        return handle_all(c, frame, m, err);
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
