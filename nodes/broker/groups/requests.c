/* Requests of consumers to the coordinator of their group. */
#include <stdlib.h>
#include <string.h>

#include "base/fault.h"
#include "nodes/broker/groups/coordinator_priv.h"
#include "nodes/broker/transactions/native.h"

static int check_name(const struct broker *b, const char *group, struct error *why)
{
    const struct cluster *cluster = &b->cluster_view.cluster;
    if (!group_name_valid(group)) {
        return error_set(why, WEIR_EINVAL, "a group's name has 1 to %d bytes of UTF-8",
                         GROUP_NAME_MAX);
    }
    if (group_name_is_plain(group) || cluster_has_open_log(cluster)) {
        return 0;
    }
    return error_set(why, cluster->id != 0 ? WEIR_EINVAL : WEIR_EUNAVAILABLE,
                     "until all nodes are upgraded, a group's name has 1 to %d letters, digits, "
                     "'.', '_' and '-'",
                     GROUP_PLAIN_NAME_MAX);
}

struct groups_part *groups_part_for(struct conn *c, const struct frame *frame, const char *group)
{
    struct error why = {0};
    if (check_name(c->broker, group, &why) != 0) {
        broker_conn_reply_error(c, frame->correlation, why.code, why.text, NULL);
        return NULL;
    }
    struct groups_part *part = part_of(c->broker->coordinator, group);
    int rv = part_ready(part);
    if (rv != 0) {
        broker_conn_reply_error(c, frame->correlation, rv,
                                rv == WEIR_ENOTLEADER ? error_name(rv)
                                                      : "the group's offsets are being read",
                                part_replica(part));
        return NULL;
    }
    return part;
}

/* --- Poll --- */

static int check_poll(struct groups_part *part, const Weir__BrokerGroupPoll *m, struct error *why)
{
    size_t id = strlen(m->member);
    if (id == 0 || id > GROUP_MEMBER_ID_MAX) {
        return error_set(why, WEIR_EINVAL, "a member id must have 1 to %d bytes",
                         GROUP_MEMBER_ID_MAX);
    }
    if (m->session_ms < GROUP_SESSION_MS_MIN || m->session_ms > GROUP_SESSION_MS_MAX) {
        return error_set(why, WEIR_EINVAL, "session of %u ms; must be %u to %u", m->session_ms,
                         GROUP_SESSION_MS_MIN, GROUP_SESSION_MS_MAX);
    }
    if (m->n_topics == 0 || m->n_topics > GROUP_TOPICS_MAX) {
        return error_set(why, WEIR_EINVAL, "%zu topics; must be 1 to %d", m->n_topics,
                         GROUP_TOPICS_MAX);
    }
    for (size_t i = 0; i < m->n_topics; i++) {
        if (part_lags(part, group_view_find(&part->view, m->group), m->topics[i])) {
            return error_set(why, WEIR_EUNAVAILABLE, "the coordinator's list of topics is behind");
        }
        if (coordinator_topic_partitions(part->coordinator, m->topics[i]) == 0) {
            return error_set(why, WEIR_ENOTFOUND, "no topic '%.64s'", m->topics[i]);
        }
    }
    if (part_has_kafka_members(part, m->group)) {
        return error_set(why, WEIR_EINVAL,
                         "Kafka clients are members of the group; stop them, or use another group");
    }
    return 0;
}

static int take_topics(struct groups_part *part, struct group_state *g,
                       const Weir__BrokerGroupPoll *m, struct topic_set *ret_topics)
{
    struct topic_set topics = {0};
    for (size_t i = 0; i < m->n_topics; i++) {
        const struct topic *t = broker_topic(part->coordinator->broker, m->topics[i]);
        uint32_t n = t->partitions;
        uint32_t bit = 0, known = g->n_topics;
        int rv = group_state_topic(g, m->topics[i], n, &bit);
        if (rv != 0) {
            return rv;
        }
        g->topics[bit].number = t->number;
        for (uint32_t k = 0; k < n && bit >= known; k++) {
            group_state_committed(g, bit, k,
                                  group_view_generation(&part->view, m->group, m->topics[i], k));
        }
        topic_set_add(&topics, bit);
    }
    *ret_topics = topics;
    return 0;
}

static void take_owned(struct group_state *g, struct membership *member,
                       const Weir__BrokerGroupPoll *m)
{
    for (size_t i = 0; i < m->n_owned; i++) {
        const Weir__BrokerGroupTopic *t = m->owned[i];
        struct group_slot *first = group_state_slot(g, t->topic, 0);
        for (size_t k = 0; first != NULL && k < t->n_partitions; k++) {
            if (t->partitions[k] < g->topics[first->topic].n_partitions) {
                group_poll_owned(g, member, m->generation, first + t->partitions[k]);
            }
        }
    }
    group_poll_end(g, member);
}

static int poll(struct conn *c, const struct frame *frame, struct groups_part *part,
                const Weir__BrokerGroupPoll *m)
{
    uint64_t now = env_now_ns(c->broker->env);
    struct group_poll p = {.member = m->member,
                           .client = m->client,
                           .peer = c->peer,
                           .generation = m->generation,
                           .sequence = m->sequence,
                           .session_ms = m->session_ms};
    struct group_state *g = NULL;
    struct membership *member = NULL;
    int rv = part_take_place(part, &c->session, m->group);
    if (rv == 0) {
        rv = part_state_make(part, m->group, &g);
    }
    if (rv != 0) {
        return rv;
    }
    rv = take_topics(part, g, m, &p.topics);
    if (rv == 0) {
        rv = group_poll_begin(g, &p, now, &member);
    }
    if (rv == 0) {
        part_member_refuse(part, member, WEIR_EFENCED); /* the member's older poll */
        take_owned(g, member, m);
        list_remove(&member->conn_link);
        list_push_back(&c->members, &member->conn_link);
        uint32_t wait_ms = m->wait_ms_max < m->session_ms / 2 ? m->wait_ms_max : m->session_ms / 2;
        member->conn = c;
        member->waiting = true;
        member->correlation = frame->correlation;
        member->wait_until_ns = now + (uint64_t)wait_ms * 1000000u;
    }
    part_state_run(part, g, now);
    return rv;
}

int broker_handle_group_poll(struct conn *c, const struct frame *frame,
                             const ProtobufCMessage *head, struct error *err)
{
    const Weir__BrokerGroupPoll *m = (const Weir__BrokerGroupPoll *)head;
    struct error why = {0};
    (void)err;
    struct groups_part *part = groups_part_for(c, frame, m->group);
    if (part == NULL) {
        return 0;
    }
    int rv = check_poll(part, m, &why);
    if (rv == 0) {
        rv = poll(c, frame, part, m);
        (void)error_set(&why, rv, "%s",
                        rv == WEIR_EBUSY     ? "too many groups or members"
                        : rv == WEIR_ETOOBIG ? "too many topics or partitions in the group"
                                             : error_name(rv));
    }
    if (rv != 0) {
        broker_conn_reply_error(c, frame->correlation, rv, why.text, NULL);
    }
    return 0;
}

int broker_handle_group_leave(struct conn *c, const struct frame *frame,
                              const ProtobufCMessage *head, struct error *err)
{
    const Weir__BrokerGroupLeave *m = (const Weir__BrokerGroupLeave *)head;
    Weir__BrokerGroupLeft reply = WEIR__BROKER_GROUP_LEFT__INIT;
    (void)err;
    struct groups_part *part = groups_part_for(c, frame, m->group);
    if (part == NULL) {
        return 0;
    }
    struct group_state *g = part_state(part, m->group);
    struct membership *member = g != NULL ? group_state_member(g, m->member) : NULL;
    if (member != NULL) {
        part_member_leave(part, member);
        part_state_run(part, g, env_now_ns(c->broker->env));
    }
    broker_conn_reply(c, BROKER_GROUP_LEFT, frame->correlation, &reply.base);
    return 0;
}

/* --- Commit --- */

struct commit {
    struct groups_write write;
    struct conn *conn;
    uint64_t correlation;
};

static void on_committed(struct groups_write *write, int status)
{
    struct commit *commit = container_of(write, struct commit, write);
    struct conn *c = commit->conn;
    c->n_produces--;
    if (status == 0) {
        Weir__BrokerGroupCommitted m = WEIR__BROKER_GROUP_COMMITTED__INIT;
        broker_conn_reply(c, BROKER_GROUP_COMMITTED, commit->correlation, &m.base);
    } else {
        broker_conn_reply_error(c, commit->correlation, status, error_name(status),
                                part_replica(write->part));
    }
    free(commit);
    broker_conn_settle(c);
}

static void put_offsets(struct groups_batch *batch, struct groups_part *part, uint16_t user,
                        const Weir__BrokerGroupCommit *m)
{
    struct view_offset o = {.generation = m->generation, .user = user};
    const struct view_group *known = group_view_find(&part->view, m->group);
    if (m->member[0] == '\0' && known != NULL) { /* an operator's: it never decreases */
        o.generation = known->generation_max;
    }
    for (size_t i = 0; i < m->n_offsets; i++) {
        const Weir__BrokerGroupTopic *t = m->offsets[i];
        const struct topic *topic = broker_topic(part->coordinator->broker, t->topic);
        o.topic_number = topic != NULL ? topic->number : 0;
        for (size_t k = 0; k < t->n_partitions; k++) {
            o.offset = t->offsets[k];
            if (o.offset < 0) {
                pending_drop_offset(&batch->builder, batch->now_ms, &part->view, m->group, t->topic,
                                    t->partitions[k]);
            }
            group_put_commit(&batch->builder, batch->now_ms, m->group, t->topic, t->partitions[k],
                             &o);
        }
    }
}

static int propose(struct conn *c, const struct frame *frame, struct groups_part *part,
                   const Weir__BrokerGroupCommit *m)
{
    struct groups_batch batch;
    struct commit *commit = malloc(sizeof(*commit));
    if (commit == NULL) {
        return WEIR_EBUSY;
    }
    commit->conn = c;
    commit->correlation = frame->correlation;
    groups_batch_begin(&batch, part);
    if (m->forget) {
        groups_batch_forget(&batch, part, m->group);
    } else {
        put_offsets(&batch, part, group_user_of(&c->session), m);
    }
    int rv = part_write(part, &commit->write, &batch, on_committed);
    if (rv != 0) {
        free(commit);
        return rv;
    }
    c->n_produces++;
    return 0;
}

/* Members may commit what they hold; operators may commit when the group has no members. */
static int check_partition(struct groups_part *part, const Weir__BrokerGroupCommit *m,
                           struct group_state *g, const struct membership *member,
                           const Weir__BrokerGroupTopic *t, size_t k, struct error *why)
{
    uint32_t n = coordinator_topic_partitions(part->coordinator, t->topic);
    uint32_t partition = t->partitions[k];
    if (member == NULL && t->offsets[k] == -1 &&
        group_view_offset(&part->view, m->group, t->topic, partition) >= 0) {
        return 0; /* deletes the offset, though the topic may be gone */
    }
    if (partition >= n || t->offsets[k] < (member == NULL ? -1 : 0)) {
        return error_set(why, WEIR_EINVAL, "invalid offset %lld for %.64s-%u",
                         (long long)t->offsets[k], t->topic, partition);
    }
    struct group_slot *slot = g != NULL ? group_state_slot(g, t->topic, partition) : NULL;
    if (member != NULL && (slot == NULL || !membership_holds(member, slot, m->generation)) &&
        !fault_on("commit_any")) {
        return error_set(why, WEIR_EFENCED, "member %s does not hold %.64s-%u in generation %llu",
                         m->member, t->topic, partition, (unsigned long long)m->generation);
    }
    return 0;
}

static int check_commit(struct groups_part *part, uint16_t user, const Weir__BrokerGroupCommit *m,
                        struct error *why)
{
    struct group_state *g = part_state(part, m->group);
    struct membership *member = g != NULL ? group_state_member(g, m->member) : NULL;
    size_t n = 0;
    if (m->member[0] != '\0' && member == NULL) {
        return error_set(why, WEIR_EFENCED, "group %s does not know member %.63s", m->group,
                         m->member);
    }
    if ((g != NULL && (member == NULL || m->forget)) || part_has_kafka_members(part, m->group)) {
        return error_set(why, WEIR_EBUSY, "group %s has members", m->group);
    }
    if (m->member[0] == '\0' && part_is_new(part)) {
        return error_set(
            why, WEIR_EUNAVAILABLE,
            "the coordinator has just started and may not know all members; try again");
    }
    if (m->forget) {
        return 0;
    }
    for (size_t i = 0; i < m->n_offsets; i++) {
        const Weir__BrokerGroupTopic *t = m->offsets[i];
        if (t->n_offsets != t->n_partitions) {
            return error_set(why, WEIR_EINVAL, "%zu offsets for %zu partitions", t->n_offsets,
                             t->n_partitions);
        }
        n += t->n_partitions;
        for (size_t k = 0; k < t->n_partitions && n <= GROUP_COMMIT_MAX; k++) {
            int rv = check_partition(part, m, g, member, t, k, why);
            if (rv != 0) {
                return rv;
            }
        }
    }
    if (n == 0 || n > GROUP_COMMIT_MAX) {
        return error_set(why, WEIR_EINVAL, "%zu partitions in a commit; must be 1 to %u", n,
                         GROUP_COMMIT_MAX);
    }
    int rv = group_view_check_limits(&part->view, user, m, why);
    if (rv != 0) {
        return rv;
    }
    if (member != NULL) {
        member->deadline_ns = env_now_ns(part->coordinator->broker->env) + member->session_ns;
    }
    return 0;
}

/* A commit that waits for the coordinator of its transaction. */
struct pending_commit {
    struct conn *conn;
    uint64_t correlation;
    struct groups_part *part;
    ProtobufCMessage *head;
    struct error refusal;
};

static bool may_write_pending(void *data)
{
    struct pending_commit *p = data;
    const Weir__BrokerGroupCommit *m = (const Weir__BrokerGroupCommit *)p->head;
    return check_commit(p->part, group_user_of(&p->conn->session), m, &p->refusal) == 0 &&
           txn_native_check_offsets(p->part, m, &p->refusal) == 0;
}

static void on_pending(void *data, int status)
{
    struct pending_commit *p = data;
    struct conn *c = p->conn;
    c->n_produces--;
    if (status == 0) {
        Weir__BrokerGroupCommitted m = WEIR__BROKER_GROUP_COMMITTED__INIT;
        broker_conn_reply(c, BROKER_GROUP_COMMITTED, p->correlation, &m.base);
    } else if (p->refusal.code != 0) {
        broker_conn_reply_error(c, p->correlation, p->refusal.code, p->refusal.text, NULL);
    } else {
        txn_native_refuse(c, p->correlation, status, part_replica(p->part));
    }
    message_free(p->head);
    free(p);
    broker_conn_settle(c);
}

static int propose_pending(struct conn *c, const struct frame *frame, struct groups_part *part,
                           const Weir__BrokerGroupCommit *m)
{
    struct groups_batch batch;
    struct txn_offsets offsets = {
        .user = group_user_of(&c->session), .may_write = may_write_pending, .done = on_pending};
    if (m->member[0] == '\0' || !txn_native_claim(m->transaction, &offsets.claim)) {
        return WEIR_EINVAL;
    }
    struct pending_commit *p = malloc(sizeof(*p));
    if (p == NULL) {
        return WEIR_EBUSY;
    }
    *p = (struct pending_commit){.conn = c, .correlation = frame->correlation, .part = part};
    offsets.data = p;
    int rv = message_unpack(frame, &p->head, NULL);
    if (rv == 0) {
        groups_batch_begin(&batch, part);
        put_offsets(&batch, part, offsets.user, m);
        rv = txn_commit_offsets(part, &batch, &offsets);
    }
    if (rv != 0) {
        message_free(p->head);
        free(p);
        return rv;
    }
    c->n_produces++;
    return 0;
}

int broker_handle_group_commit(struct conn *c, const struct frame *frame,
                               const ProtobufCMessage *head, struct error *err)
{
    const Weir__BrokerGroupCommit *m = (const Weir__BrokerGroupCommit *)head;
    struct error why = {0};
    (void)err;
    struct groups_part *part = groups_part_for(c, frame, m->group);
    if (part == NULL) {
        return 0;
    }
    int rv = check_commit(part, group_user_of(&c->session), m, &why);
    if (rv == 0) {
        rv = m->transaction != NULL ? propose_pending(c, frame, part, m)
                                    : propose(c, frame, part, m);
        (void)error_set(&why, rv, "%s", error_name(rv));
    }
    if (rv != 0) {
        broker_conn_reply_error(c, frame->correlation, rv, why.text, part_replica(part));
    }
    return 0;
}
