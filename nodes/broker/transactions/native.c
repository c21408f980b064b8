#include "nodes/broker/transactions/native.h"

#include <stdlib.h>
#include <sys/param.h>

#include "nodes/broker/groups/coordinator_priv.h"
#include "proto/groups.pb-c.h"

bool txn_native_claim(const Weir__BrokerTransactionId *m, struct txn_claim *ret_claim)
{
    if (m == NULL || !group_name_is_plain(m->name) || m->id < 0 || m->epoch > INT16_MAX) {
        return false;
    }
    *ret_claim =
        (struct txn_claim){.id = m->name, .producer = {m->id, (int16_t)m->epoch}, .adds = true};
    return true;
}

/* --- Errors --- */

static int code_of(int status)
{
    switch (status) {
    case TXN_TIMED_OUT:
        return WEIR_ETIMEOUT;
    case WEIR_ETIMEOUT: /* a client would take its transaction for aborted */
        return WEIR_EUNKNOWN;
    case TXN_CONCURRENT:
        return WEIR_EBUSY;
    case TXN_BAD_TIMEOUT:
    case TXN_NOT_FINALIZED:
        return WEIR_EINVAL;
    case TXN_NO_ROOM:
    case TXN_TOO_LARGE: /* after WEIR_ETOOBIG, a client would split its batch */
        return WEIR_ERANGE;
    default:
        return status > 0 ? WEIR_EFENCED : status;
    }
}

void txn_native_refuse(struct conn *c, uint64_t correlation, int status,
                       const struct replica *leader_of)
{
    const char *text = status == WEIR_EVERSION ? "transactions need 0.4 on all nodes of the log"
                                               : txn_status_text(status);
    broker_conn_reply_error(c, correlation, code_of(status), text, leader_of);
}

/* --- Offsets --- */

static bool is_current(struct groups_part *part, const Weir__BrokerGroupCommit *m,
                       const Weir__BrokerGroupTopic *t, size_t k)
{
    char key[GROUP_KEY_MAX];
    const struct view_offset *o =
        part_offset(part, group_view_find(&part->view, m->group), t->topic, t->partitions[k]);
    (void)group_offset_key(key, m->group, t->topic, t->partitions[k]);
    const struct pending_offset *pending = pending_find(&part->view, key, -1);
    if (pending != NULL && pending->body->producer_id != m->transaction->id) {
        return false;
    }
    return k < t->n_previous && t->previous[k] == (o != NULL ? o->offset : -1);
}

/* Holding a partition is not enough: a deposed coordinator may have given it at an old offset. */
int txn_native_check_offsets(struct groups_part *part, const Weir__BrokerGroupCommit *m,
                             struct error *err)
{
    for (size_t i = 0; i < m->n_offsets; i++) {
        const Weir__BrokerGroupTopic *t = m->offsets[i];
        for (size_t k = 0; k < t->n_partitions; k++) {
            if (!is_current(part, m, t, k)) {
                return error_set(err, WEIR_EFENCED, "the group's offset in %.64s-%u has changed",
                                 t->topic, t->partitions[k]);
            }
        }
    }
    return 0;
}

/* --- Descriptions --- */

static void add_topics(const struct conn *c, const struct txn *t, Weir__BrokerTransaction *m,
                       Weir__BrokerGroupTopic *topics, uint32_t *indexes)
{
    struct txn_partition p;
    Weir__BrokerGroupTopic *topic = NULL;
    for (uint32_t cursor = 0; txn_next_partition(t, &cursor, &p); indexes++) {
        if (topic == NULL || topic->topic != p.topic) {
            topic = topics++;
            weir__broker_group_topic__init(topic);
            topic->topic = unconst(p.topic);
            topic->partitions = indexes;
            if (access_allows(c->broker, &c->session, ACCESS_DESCRIBE, ACCESS_TOPIC, p.topic)) {
                m->topics[m->n_topics++] = topic;
            }
        }
        topic->partitions[topic->n_partitions++] = p.index;
    }
}

void txn_native_describe(const struct conn *c, struct groups_part *part, const char *id,
                         struct bytes *out)
{
    static const char *const states[] = {
        [TXN_OPEN] = "open", [TXN_COMMITTING] = "committing", [TXN_ABORTING] = "aborting"};
    const struct txn *t = txn_find(part, id);
    if (t == NULL || !txn_is_unfinished(t) ||
        !access_allows(c->broker, &c->session, ACCESS_DESCRIBE, ACCESS_PRODUCER, id)) {
        return;
    }
    Weir__BrokerGroups reply = WEIR__BROKER_GROUPS__INIT;
    Weir__BrokerTransaction m = WEIR__BROKER_TRANSACTION__INIT, *list[] = {&m};
    Weir__BrokerTransactionId name = WEIR__BROKER_TRANSACTION_ID__INIT;
    Weir__BrokerGroupTopic *visible[TXN_TOPICS_MAX];
    name.name = unconst(id);
    name.id = t->producer.id;
    name.epoch = (uint32_t)t->producer.epoch;
    m.transaction = &name;
    m.state = unconst(states[t->phase]);
    m.age_ms = (uint64_t)MAX(clocks_now_ms(c->broker) - t->started_ms, 0);
    m.timeout_ms = (uint32_t)t->timeout_ms;
    m.topics = visible;
    reply.transactions = list;
    reply.n_transactions = 1;
    Weir__BrokerGroupTopic *topics = calloc(t->n_topics + 1, sizeof(*topics));
    uint32_t *indexes = calloc(t->n_partitions + 1, sizeof(*indexes));
    if (topics != NULL && indexes != NULL) {
        add_topics(c, t, &m, topics, indexes);
        message_pack(out, &reply.base);
    } else {
        out->error = WEIR_ENOMEM;
    }
    free(topics);
    free(indexes);
}
