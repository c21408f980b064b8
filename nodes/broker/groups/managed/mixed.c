#include "nodes/broker/groups/managed/mixed.h"

#include <stdio.h>
#include <sys/param.h>

#include "nodes/broker/groups/classic/consumer.h"
#include "nodes/broker/groups/managed/member.h"
#include "nodes/broker/groups/share.h"

#define STREAMS_PROTOCOL "stream" /* its assignments carry tasks, which no broker can compute */

/* --- Subscriptions --- */

/* It may be in `room`. NULL: no topic can have this name. */
static const char *stored_name(const struct managed_group *g, const struct consumer_topic *t,
                               char room[TOPIC_NAME_MAX])
{
    if (t->name_len >= TOPIC_NAME_MAX || memchr(t->name, '\0', t->name_len) != NULL) {
        return NULL;
    }
    memcpy(room, t->name, t->name_len);
    room[t->name_len] = '\0';
    return topic_stored_name(g->host->names, room);
}

static bool is_consumer(const struct classic_join *join)
{
    struct consumer_reader r;
    struct consumer_topic t;
    if (strcmp(join->protocol_type, CONSUMER_PROTOCOL_TYPE) != 0 || join->n_protocols == 0 ||
        strcmp(join->protocols[0].name, STREAMS_PROTOCOL) == 0) {
        return false;
    }
    consumer_read_subscription(&r, join->protocols[0].metadata);
    if (r.left > TOPIC_SET_MAX) {
        return false;
    }
    consumer_read_owned(&r, join->protocols[0].metadata);
    if (r.left > TOPIC_SET_MAX) {
        return false;
    }
    while (consumer_next_topic(&r, &t)) {}
    return cursor_ok(&r.cursor);
}

/* Sets group_slot.listed for just these partitions. */
static void list_partitions(struct managed_group *g, struct consumer_reader *r)
{
    struct consumer_topic t;
    char room[TOPIC_NAME_MAX];
    managed_list_all(g, false);
    while (consumer_next_topic(r, &t)) {
        const char *name = stored_name(g, &t, room);
        const struct group_topic *own =
            name != NULL ? group_state_find_topic(g->state, name) : NULL;
        for (size_t i = 0; own != NULL && i < t.n_partitions; i++) {
            uint32_t partition = load_be32(t.partitions + i * sizeof(uint32_t));
            if (partition < own->n_partitions) {
                g->state->slots[own->first_slot + partition].listed = true;
            }
        }
    }
}

static int admit(struct managed_group *g, const struct mixed_join *request, uint64_t now_ns,
                 struct managed_member **ret_member)
{
    const struct classic_join *join = &request->join;
    struct consumer_reader r;
    struct consumer_topic t;
    struct bytes names;
    char room[TOPIC_NAME_MAX];
    bytes_init(&names, CLASSIC_GROUP_BYTES_MAX);
    consumer_read_subscription(&r, join->protocols[0].metadata);
    while (consumer_next_topic(&r, &t)) {
        const char *name = stored_name(g, &t, room);
        if (name != NULL &&
            (request->may_describe == NULL || request->may_describe(request->data, name))) {
            bytes_put(&names, name, strlen(name) + 1);
        }
    }
    struct managed_beat beat = {
        .sender = join->sender,
        .client_id = join->client_id,
        .host = join->host,
        .rebalance_ms = join->rebalance_ms > 0 ? join->rebalance_ms : join->session_ms,
        .subscription.names = {(const char *)names.data, names.len},
    };
    if (beat.sender.member_id[0] == '\0') {
        beat.sender.member_id = request->new_id;
    }
    int rv = bytes_error(&names);
    if (rv == 0) {
        rv = managed_admit(g, &beat, join->protocols, join->n_protocols, ret_member);
    }
    if (rv == 0) {
        (*ret_member)->base.session_ns = (uint64_t)join->session_ms * CLASSIC_NS_PER_MS;
        managed_renew(*ret_member, now_ns);
    }
    bytes_close(&names);
    return rv;
}

/* --- Requests --- */

static bool all_support(const struct managed_group *g, const char *protocol,
                        const struct managed_member *except)
{
    LIST_FOREACH(it, &g->state->members)
    {
        const struct managed_member *m = managed_member_at(it);
        bool supports = m == except || m->protocols == NULL;
        for (size_t i = 0; !supports && i < m->n_protocols; i++) {
            supports = strcmp(m->protocols[i].name, protocol) == 0;
        }
        if (!supports) {
            return false;
        }
    }
    return true;
}

/* The classic members need one when the group becomes classic again. */
static bool has_common_protocol(const struct managed_group *g,
                                const struct classic_protocol *protocols, size_t n,
                                const struct managed_member *except)
{
    for (size_t i = 0; i < n; i++) {
        if (all_support(g, protocols[i].name, except)) {
            return true;
        }
    }
    return false;
}

/* It returns with the id that it was just given. One that claims partitions with an older id has
 * timed out, and must learn that. The claims of a new member have no effect: it holds nothing. */
static bool is_candidate(const struct managed_group *g, const struct classic_join *join)
{
    const char *id = join->sender.member_id;
    struct consumer_reader owned;
    consumer_read_owned(&owned, join->protocols[0].metadata);
    bool is_fresh = classic_id_serial(id) >= g->fresh_serial;
    return (is_fresh || owned.left == 0) && join->sender.instance_id[0] == '\0' &&
           group_name_valid(id) && strlen(id) <= CLASSIC_MEMBER_ID_MAX &&
           classic_id_serial(id) != 0;
}

static int16_t check_join(const struct managed_group *g, const struct classic_join *join)
{
    struct managed_member *m = managed_find_instance(g, join->sender.instance_id);
    if (g->state->n_members == 0) {
        return KAFKA_COORDINATOR_LOAD_IN_PROGRESS; /* it is free once that is stored */
    }
    if (join->session_ms < CLASSIC_SESSION_MS_MIN ||
        join->session_ms > g->host->limits.session_ms_max) {
        return KAFKA_INVALID_SESSION_TIMEOUT;
    }
    if (!is_consumer(join)) {
        return KAFKA_INCONSISTENT_GROUP_PROTOCOL;
    }
    if (join->sender.member_id[0] != '\0') {
        int16_t error = managed_identify(g, &join->sender, &m);
        if (error != KAFKA_NONE && !is_candidate(g, join)) {
            return error;
        }
        if (m != NULL && m->protocols == NULL) {
            return KAFKA_UNKNOWN_MEMBER_ID;
        }
    } else if (join->requires_id && join->sender.instance_id[0] == '\0') {
        return KAFKA_MEMBER_ID_REQUIRED;
    }
    return has_common_protocol(g, join->protocols, join->n_protocols, m)
               ? KAFKA_NONE
               : KAFKA_INCONSISTENT_GROUP_PROTOCOL;
}

int16_t mixed_join(struct managed_group *g, const struct mixed_join *request, uint64_t now_ns,
                   struct managed_answer *ret_answer)
{
    struct managed_member *m = NULL;
    struct consumer_reader owned;
    int16_t error = check_join(g, &request->join);
    if (error == KAFKA_MEMBER_ID_REQUIRED) {
        g->fresh_serial = MIN(g->fresh_serial, classic_id_serial(request->new_id));
    }
    if (error != KAFKA_NONE) {
        return error;
    }
    int rv = admit(g, request, now_ns, &m);
    if (rv == 0) {
        rv = managed_assign(g);
    }
    if (rv != 0) {
        return managed_error(rv);
    }
    consumer_read_owned(&owned, m->protocols[0].metadata);
    list_partitions(g, &owned);
    (void)managed_reconcile(g, m, now_ns);
    m->owes_sync = true;
    *ret_answer = (struct managed_answer){.member = m, .version = m->version};
    return KAFKA_NONE;
}

/* The sender, if it is a classic member with this epoch. Renews its session. */
static int16_t find_current(const struct managed_group *g, const struct classic_sender *sender,
                            uint64_t now_ns, struct managed_member **ret_member)
{
    int16_t error = managed_identify(g, sender, ret_member);
    if (error != KAFKA_NONE) {
        return error;
    }
    if ((*ret_member)->protocols == NULL) {
        return KAFKA_UNKNOWN_MEMBER_ID;
    }
    if ((*ret_member)->epoch != sender->generation) {
        return KAFKA_ILLEGAL_GENERATION;
    }
    managed_renew(*ret_member, now_ns);
    return KAFKA_NONE;
}

int16_t mixed_sync(struct managed_group *g, const struct classic_sync *sync, uint64_t now_ns,
                   struct managed_answer *ret_answer)
{
    struct managed_member *m = NULL;
    int16_t error = find_current(g, &sync->sender, now_ns, &m);
    if (error != KAFKA_NONE) {
        return error;
    }
    if (m->base.refused) {
        return KAFKA_REBALANCE_IN_PROGRESS;
    }
    if ((sync->protocol_type != NULL && strcmp(sync->protocol_type, CONSUMER_PROTOCOL_TYPE) != 0) ||
        (sync->protocol != NULL && strcmp(sync->protocol, m->protocols[0].name) != 0)) {
        return KAFKA_INCONSISTENT_GROUP_PROTOCOL;
    }
    m->owes_sync = false;
    *ret_answer =
        (struct managed_answer){.member = m, .has_assignment = true, .version = m->version};
    return KAFKA_NONE;
}

static bool all_are_classic(const struct managed_group *g)
{
    LIST_FOREACH(it, &g->state->members)
    {
        if (managed_member_at(it)->protocols == NULL) {
            return false;
        }
    }
    return true;
}

int16_t mixed_heartbeat(struct managed_group *g, const struct classic_sender *sender,
                        uint64_t now_ns)
{
    struct managed_member *m = NULL;
    int16_t error = find_current(g, sender, now_ns, &m);
    if (error == KAFKA_NONE) {
        error = managed_error(managed_assign(g));
    }
    if (error != KAFKA_NONE) {
        return error;
    }
    /* A join interrupts an eager consumer. So its epoch may lag, until all need one generation. */
    bool needs_epoch = m->epoch != managed_epoch(g) && all_are_classic(g);
    if (needs_epoch || m->release_by_ns != 0 || membership_news(&m->base)) {
        managed_await_release(m, now_ns);
        return KAFKA_REBALANCE_IN_PROGRESS;
    }
    return KAFKA_NONE;
}

int16_t mixed_leave(struct managed_group *g, const struct classic_sender *sender)
{
    struct managed_member *m = managed_find_instance(g, sender->instance_id);
    if (m == NULL || sender->member_id[0] != '\0') {
        int16_t error = managed_identify(g, sender, &m);
        if (error != KAFKA_NONE) {
            return error;
        }
    }
    return managed_error(managed_remove(g, m));
}

/* --- From a classic group --- */

static int16_t adopt(struct managed_group *g, const struct classic_group *from,
                     const struct classic_member *in, uint64_t now_ns)
{
    struct managed_member *m = NULL;
    struct classic_join join = {
        .sender = {.member_id = in->id, .instance_id = in->instance_id},
        .client_id = in->client_id,
        .host = in->host,
        .session_ms = (int32_t)in->session_ms,
        .rebalance_ms = (int32_t)in->rebalance_ms,
        .protocol_type = from->protocol_type,
        .protocols = in->protocols,
        .n_protocols = in->n_protocols,
    };
    if (!is_consumer(&join)) {
        return KAFKA_GROUP_ID_NOT_FOUND;
    }
    if (!in->knows_id && in->instance_id[0] == '\0') {
        return KAFKA_NONE; /* it will join as a new member */
    }
    int rv = admit(g, &(struct mixed_join){.join = join}, now_ns, &m);
    if (rv == 0) {
        m->epoch = from->generation;
        m->base.refused = true;
    }
    return managed_error(rv);
}

static void adopt_partitions(struct managed_group *g, const struct classic_group *from,
                             bool takes_claims)
{
    LIST_FOREACH(it, &from->members)
    {
        const struct classic_member *in = classic_member_at(it);
        struct managed_member *m = managed_find(g, in->id);
        struct consumer_reader r;
        if (takes_claims) {
            consumer_read_owned(&r, in->protocols[0].metadata);
        } else {
            consumer_read_assignment(&r, (struct classic_data){in->assignment, in->assignment_len});
        }
        list_partitions(g, &r);
        for (uint32_t i = 0; m != NULL && i < g->state->n_slots; i++) {
            struct group_slot *s = &g->state->slots[i];
            if (s->listed && s->holder == NULL) {
                membership_hold(&m->base, s);
            }
        }
    }
}

int16_t mixed_from_classic(struct managed_group *g, const struct classic_group *from,
                           uint64_t now_ns)
{
    g->state->generation = (uint32_t)from->generation;
    if (from->n_members > 0) {
        g->user = from->user;
    }
    LIST_FOREACH(it, &from->members)
    {
        int16_t error = adopt(g, from, classic_member_at(it), now_ns);
        if (error != KAFKA_NONE) {
            return error;
        }
    }
    int rv = managed_follow_topics(g);
    if (g->lacks_room) {
        return KAFKA_GROUP_MAX_SIZE_REACHED;
    }
    if (rv == 0) {
        adopt_partitions(g, from, false);
        adopt_partitions(g, from, true); /* a cooperative member keeps those during a rebalance */
    }
    return managed_error(rv);
}

/* --- To a classic group --- */

static bool may_become_classic(const struct managed_group *g)
{
    if (g->state->n_members == 0 || g->version_stored != g->version) {
        return false;
    }
    LIST_FOREACH(it, &g->state->members)
    {
        const struct managed_member *m = managed_member_at(it);
        if (m->protocols == NULL || m->epoch != managed_epoch(g) || m->owes_sync ||
            strlen(m->base.id) > CLASSIC_MEMBER_ID_MAX) {
            return false;
        }
    }
    const struct managed_member *first = managed_member_at(g->state->members.next);
    return managed_is_stable(g) &&
           has_common_protocol(g, first->protocols, first->n_protocols, NULL);
}

static bool hand_over(struct classic_group *to, const struct managed_member *in)
{
    struct bytes held;
    struct classic_member *m = classic_member_new(to, in->base.id);
    if (m == NULL || !classic_member_set_protocols(to, m, in->protocols, in->n_protocols)) {
        return false;
    }
    (void)snprintf(m->instance_id, sizeof(m->instance_id), "%s", in->instance_id);
    (void)snprintf(m->client_id, sizeof(m->client_id), "%s", in->base.client);
    (void)snprintf(m->host, sizeof(m->host), "%s", in->base.peer);
    m->session_ms = (uint32_t)(in->base.session_ns / CLASSIC_NS_PER_MS);
    m->rebalance_ms = in->rebalance_ms;
    m->deadline_ns = in->base.deadline_ns;
    m->knows_id = true;
    classic_member_admit(to, m);
    bytes_init(&held, CLASSIC_GROUP_BYTES_MAX);
    group_share_encode(&in->base, SHARE_HELD, &held);
    bool is_done = bytes_error(&held) == 0 &&
                   classic_member_set_assignment(to, m, (struct classic_data){held.data, held.len});
    bytes_close(&held);
    return is_done;
}

struct classic_group *mixed_to_classic(const struct managed_group *g, struct classic_host *host,
                                       uint64_t now_ns)
{
    struct classic_group *to = may_become_classic(g) ? classic_new(host, g->name) : NULL;
    if (to == NULL) {
        return NULL;
    }
    to->user = g->user;
    LIST_FOREACH(it, &g->state->members)
    {
        if (!hand_over(to, managed_member_at(it))) {
            classic_free(to);
            return NULL;
        }
    }
    (void)snprintf(to->protocol_type, sizeof(to->protocol_type), CONSUMER_PROTOCOL_TYPE);
    (void)snprintf(to->protocol, sizeof(to->protocol), "%s", classic_elect_protocol(to));
    to->generation = managed_epoch(g);
    to->state = CLASSIC_STABLE;
    classic_rebalance(to, now_ns); /* it needs a leader, which watches the topics */
    return to;
}
