/* The stored form of a managed group: GroupMembers and ManagedMember of proto/groups.proto. */
#include <sys/param.h>

#include "nodes/broker/groups/classic/consumer.h"
#include "nodes/broker/groups/managed/member.h"
#include "nodes/broker/groups/share.h"
#include "proto/groups.pb-c.h"
#include "proto/kafka/arena.h"
#include "proto/messages.h"

#define RECORD_BYTES_MAX (8u << 20)

/* --- Writing --- */

static ProtobufCBinaryData binary(const void *data, size_t len)
{
    return (ProtobufCBinaryData){.data = unconst(data), .len = len};
}

/* Counts through `assigned`, then through `revoking`. */
static uint32_t partition_at(const Weir__ManagedTopic *t, size_t i)
{
    return i < t->n_assigned ? t->assigned[i] : t->revoking[i - t->n_assigned];
}

static void fill_held(struct kafka_arena *arena, const struct membership *m,
                      Weir__ManagedMember *out)
{
    struct group_share share = {.member = m, .kind = SHARE_HELD};
    out->held = (Weir__ManagedTopic **)kafka_arena_alloc(arena, m->n_held, sizeof(void *));
    while (group_share_next(&share)) {
        Weir__ManagedTopic *t = kafka_arena_alloc(arena, 1, sizeof(*t));
        uint32_t *partitions = kafka_arena_alloc(arena, share.n, 3 * sizeof(*partitions));
        if (arena->failed) {
            return;
        }
        weir__managed_topic__init(t);
        t->name = unconst(share.topic->name);
        t->id = binary(share.topic->id, TOPIC_ID_SIZE);
        t->number = share.topic->number;
        t->assigned = partitions;
        t->revoking = partitions + share.n;
        for (uint32_t i = 0; i < share.n; i++) {
            uint32_t partition = share.partitions[i];
            if (m->group->slots[share.topic->first_slot + partition].is_revoking) {
                t->revoking[t->n_revoking++] = partition;
            } else {
                t->assigned[t->n_assigned++] = partition;
            }
        }
        t->held_since = t->revoking + share.n;
        t->n_held_since = share.n;
        for (uint32_t i = 0; i < share.n; i++) {
            uint64_t since = m->group->slots[share.topic->first_slot + partition_at(t, i)].since;
            t->held_since[i] = (uint32_t)managed_epoch_of(since);
        }
        out->held[out->n_held++] = t;
    }
}

static void encode_member(struct managed_member *m, struct bytes *out)
{
    Weir__GroupsRecord record = WEIR__GROUPS_RECORD__INIT;
    Weir__ManagedMember body = WEIR__MANAGED_MEMBER__INIT;
    Weir__GroupMember member = WEIR__GROUP_MEMBER__INIT;
    Weir__GroupProtocol protocols[CLASSIC_PROTOCOLS_MAX], *list[CLASSIC_PROTOCOLS_MAX];
    const struct managed_subscription *s = &m->subscription;
    struct kafka_arena arena;
    for (size_t i = 0; i < m->n_protocols; i++) {
        list[i] = &protocols[i];
        weir__group_protocol__init(list[i]);
        list[i]->name = unconst(m->protocols[i].name);
        list[i]->metadata = binary(m->protocols[i].metadata.data, m->protocols[i].metadata.len);
    }
    member.id = m->base.id;
    member.instance_id = m->instance_id;
    member.client_id = m->base.client;
    member.host = m->base.peer;
    member.session_ms = (uint32_t)(m->base.session_ns / CLASSIC_NS_PER_MS);
    member.rebalance_ms = m->rebalance_ms;
    member.protocols = list;
    member.n_protocols = m->n_protocols;
    body.group = m->base.group->name;
    body.member = &member;
    body.epoch = m->epoch;
    body.previous_epoch = m->previous_epoch;
    body.rack = m->rack;
    body.assignor = unconst(managed_assignor_names[m->assignor]);
    body.names = binary(s->names.data, s->names.len);
    body.pattern = unconst(s->pattern.len > 0 ? s->pattern.data : "");
    body.matches = binary(s->matches.data, s->matches.len);
    body.is_outdated = m->base.refused;
    record.body_case = WEIR__GROUPS_RECORD__BODY_MEMBER;
    record.member = &body;
    kafka_arena_init(&arena, RECORD_BYTES_MAX);
    fill_held(&arena, &m->base, &body);
    if (arena.failed) {
        out->error = WEIR_ENOMEM;
    } else {
        message_pack(out, &record.base);
    }
    kafka_arena_close(&arena);
}

static void encode_group(const struct managed_group *g, struct bytes *out)
{
    Weir__GroupsRecord record = WEIR__GROUPS_RECORD__INIT;
    Weir__GroupMembers body = WEIR__GROUP_MEMBERS__INIT;
    body.group = unconst(g->name);
    body.user = g->user;
    body.generation = managed_epoch(g);
    body.protocol_type = unconst(CONSUMER_PROTOCOL_TYPE);
    body.is_managed = true;
    record.body_case = WEIR__GROUPS_RECORD__BODY_MEMBERS;
    record.members = &body;
    message_pack(out, &record.base);
}

void managed_put_changes(const struct managed_group *g, struct batch_builder *b, int64_t now_ms)
{
    struct bytes record;
    bytes_init(&record, RECORD_BYTES_MAX);
    encode_group(g, &record);
    group_put_members(b, now_ms, g->name, &record);
    LIST_FOREACH(it, &g->departures)
    {
        group_put_member(b, now_ms, g->name, list_entry(it, struct managed_departure, link)->id,
                         NULL);
    }
    LIST_FOREACH(it, &g->state->members)
    {
        struct managed_member *m = managed_member_at(it);
        if (m->version > g->version_stored && bytes_error(&record) == 0) {
            bytes_reset(&record);
            encode_member(m, &record);
            group_put_member(b, now_ms, g->name, m->base.id, &record);
        }
    }
    if (bytes_error(&record) != 0) {
        b->out->error = bytes_error(&record);
    }
    bytes_close(&record);
}

/* --- Reading --- */

static uint64_t partitions_needed(const Weir__ManagedTopic *t)
{
    uint64_t highest = 0;
    for (size_t i = 0; i < t->n_assigned; i++) {
        highest = MAX(highest, t->assigned[i]);
    }
    for (size_t i = 0; i < t->n_revoking; i++) {
        highest = MAX(highest, t->revoking[i]);
    }
    return highest + 1;
}

static bool are_texts(ProtobufCBinaryData texts)
{
    return texts.len == 0 || texts.data[texts.len - 1] == '\0';
}

/* The view has checked its id. */
static bool is_valid(const struct managed_group *g, const Weir__ManagedMember *in)
{
    for (size_t i = 0; i < in->n_held; i++) {
        const Weir__ManagedTopic *t = in->held[i];
        if (t->id.len != TOPIC_ID_SIZE || strlen(t->name) >= TOPIC_NAME_MAX ||
            partitions_needed(t) > TOPIC_PARTITIONS_MAX) {
            return false;
        }
    }
    for (size_t i = 0; i < in->member->n_protocols; i++) {
        if (i == CLASSIC_PROTOCOLS_MAX ||
            strlen(in->member->protocols[i]->name) > CLASSIC_NAME_MAX) {
            return false;
        }
    }
    return are_texts(in->names) && are_texts(in->matches) && strlen(in->rack) <= GROUP_NAME_MAX &&
           strlen(in->member->instance_id) <= GROUP_NAME_MAX &&
           managed_find_instance(g, in->member->instance_id) == NULL;
}

static bool is_deleted(const struct managed_group *g, const Weir__ManagedTopic *t)
{
    const struct group_topic *own = group_state_find_topic(g->state, t->name);
    struct managed_topic topic;
    if (own != NULL && own->number > t->number) {
        return true;
    }
    if (g->host->lags(g->host, t->name, t->number)) {
        return false;
    }
    return !g->host->find_topic(g->host, t->name, &topic) ||
           memcmp(topic.id, t->id.data, TOPIC_ID_SIZE) != 0;
}

static int take_held(struct managed_group *g, struct managed_member *m, const Weir__ManagedTopic *t,
                     uint64_t now_ns)
{
    struct managed_topic topic = {t->id.data, t->number, (uint32_t)partitions_needed(t)};
    uint32_t index = 0;
    if (is_deleted(g, t)) {
        m->base.refused = true;
        return 0;
    }
    int rv = managed_take_topic(g, t->name, &topic, &index);
    for (size_t i = 0; rv == 0 && i < t->n_assigned + t->n_revoking; i++) {
        bool is_revoking = i >= t->n_assigned;
        uint32_t partition = partition_at(t, i);
        struct group_slot *s = &g->state->slots[g->state->topics[index].first_slot + partition];
        if (s->holder != NULL) {
            return WEIR_ECORRUPT;
        }
        membership_hold(&m->base, s);
        if (i < t->n_held_since) {
            s->since = t->held_since[i];
        }
        if (is_revoking) {
            s->is_revoking = true;
            s->target = NULL;
            managed_await_release(m, now_ns);
        }
    }
    return rv;
}

static int take_member(struct managed_group *g, const Weir__ManagedMember *in, uint64_t now_ns)
{
    struct classic_protocol protocols[CLASSIC_PROTOCOLS_MAX];
    struct managed_member *m = NULL;
    if (!is_valid(g, in)) {
        return WEIR_ECORRUPT;
    }
    for (size_t i = 0; i < in->member->n_protocols; i++) {
        const Weir__GroupProtocol *p = in->member->protocols[i];
        protocols[i] = (struct classic_protocol){p->name, {p->metadata.data, p->metadata.len}};
    }
    struct managed_beat beat = {
        .sender = {.member_id = in->member->id, .instance_id = in->member->instance_id},
        .client_id = in->member->client_id,
        .host = in->member->host,
        .rack = in->rack,
        .rebalance_ms = (int32_t)in->member->rebalance_ms,
        .assignor = managed_assignor_named(in->assignor),
        .subscription.names = {(const char *)in->names.data, in->names.len},
        .subscription.pattern = {in->pattern, in->pattern[0] != '\0' ? strlen(in->pattern) + 1 : 0},
        .subscription.matches = {(const char *)in->matches.data, in->matches.len},
    };
    int rv = managed_admit(g, &beat, protocols, in->member->n_protocols, &m);
    if (rv != 0) {
        return rv;
    }
    m->epoch = in->epoch;
    m->previous_epoch = in->previous_epoch;
    m->base.refused = in->is_outdated;
    m->base.session_ns = in->member->session_ms * CLASSIC_NS_PER_MS;
    managed_renew(m, now_ns);
    for (size_t i = 0; i < in->n_held && rv == 0; i++) {
        rv = take_held(g, m, in->held[i], now_ns);
    }
    if (rv != 0 && managed_remove(g, m) != 0) {
        return WEIR_ENOMEM;
    }
    return rv;
}

struct managed_group *managed_load(struct managed_host *host, const struct view_group *known,
                                   uint64_t now_ns)
{
    struct managed_group *g = managed_new(host, known->name, known);
    if (g == NULL) {
        return NULL;
    }
    uint64_t generation = MAX(g->state->generation, 1);
    g->user = known->members != NULL ? known->members->user : 0;
    g->is_loading = true;
    LIST_FOREACH(it, &known->managed)
    {
        const struct view_member *stored = list_entry(it, struct view_member, order);
        Weir__GroupsRecord *record = NULL;
        int rv = group_record_unpack(stored->record, stored->record_len, &record);
        if (rv == 0) {
            rv = take_member(g, record->member, now_ns);
        }
        weir__groups_record__free_unpacked(record, NULL);
        if (rv == WEIR_ENOMEM) {
            managed_free(g);
            return NULL;
        }
    }
    g->is_loading = false;
    (void)managed_assign(g); /* or at the first heartbeat */
    if (g->state->n_members == known->managed_by_id.n) {
        g->state->generation = generation;
        managed_stored(g, g->version);
    }
    return g;
}
