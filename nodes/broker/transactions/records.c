#include "nodes/broker/transactions/records.h"

#include <assert.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/text/strbuf.h"
#include "nodes/broker/groups/view.h"
#include "proto/groups.pb-c.h"

/* --- Reading --- */

static bool is_in_range(const Weir__Transaction *m)
{
    return group_name_valid(m->id) && m->producer_id >= 0 && m->marker_id >= 0 &&
           m->epoch <= INT16_MAX && m->former_epoch <= INT16_MAX && m->marker_epoch <= INT16_MAX &&
           m->cause <= TXN_BY_TIMEOUT && m->phase <= TXN_ABORTED && m->timeout_ms > 0 &&
           m->timeout_ms <= INT32_MAX && m->started_ms >= 0 && m->n_topics <= TXN_TOPICS_MAX;
}

static bool decode_topic(struct txn *t, const Weir__TransactionTopic *m)
{
    struct txn_topic *topic = &t->topics[t->n_topics++];
    if (m->name[0] == '\0' || strlen(m->name) >= sizeof(topic->name)) {
        return false;
    }
    for (const struct txn_topic *other = t->topics; other < topic; other++) {
        if (other->number == m->number && strcmp(other->name, m->name) == 0) {
            return false; /* its markers would be counted wrongly */
        }
    }
    (void)snprintf(topic->name, sizeof(topic->name), "%s", m->name);
    topic->number = m->number;
    for (size_t i = 0; i < m->n_partitions; i++) {
        if (!txn_topic_add(t, topic, m->partitions[i])) {
            return false;
        }
    }
    return m->n_partitions > 0;
}

int txn_decode(const Weir__Transaction *m, struct txn *ret_txn)
{
    if (!is_in_range(m)) {
        return WEIR_ECORRUPT;
    }
    struct txn t = {.producer = {m->producer_id, (int16_t)m->epoch},
                    .former = {m->former_id, (int16_t)m->former_epoch},
                    .cause = (enum txn_cause)m->cause,
                    .marker = {m->marker_id, (int16_t)m->marker_epoch},
                    .serial = m->serial,
                    .owner = m->owner,
                    .phase = (enum txn_phase)m->phase,
                    .timeout_ms = (int32_t)m->timeout_ms,
                    .started_ms = m->started_ms,
                    .user = group_user_stored(m->user)};
    (void)snprintf(t.id, sizeof(t.id), "%s", m->id);
    size_t n = txn_is_unfinished(&t) ? m->n_topics : 0;
    t.topics = n > 0 ? calloc(n, sizeof(*t.topics)) : NULL;
    if (n > 0 && t.topics == NULL) {
        return WEIR_ENOMEM;
    }
    for (size_t i = 0; i < n; i++) {
        if (!decode_topic(&t, m->topics[i])) {
            txn_close(&t);
            return WEIR_ECORRUPT;
        }
    }
    *ret_txn = t;
    return 0;
}

/* --- Writing --- */

static void encode_fields(const struct txn *t, Weir__Transaction *m)
{
    m->id = unconst(t->id);
    m->producer_id = t->producer.id;
    m->epoch = (uint32_t)t->producer.epoch;
    if (t->cause != TXN_NO_FORMER && t->former.epoch >= 0) {
        m->former_id = t->former.id;
        m->former_epoch = (uint32_t)t->former.epoch;
        m->cause = t->cause;
    }
    m->marker_id = t->marker.id;
    m->marker_epoch = (uint32_t)t->marker.epoch;
    m->serial = t->serial;
    m->owner = t->owner;
    m->phase = t->phase;
    m->timeout_ms = (uint32_t)t->timeout_ms;
    m->started_ms = t->started_ms;
    m->user = t->user;
}

static void encode_topics(const struct txn *t, Weir__Transaction *m, Weir__TransactionTopic *topics,
                          uint32_t *indexes)
{
    struct txn_partition p;
    Weir__TransactionTopic *topic = NULL;
    for (uint32_t cursor = 0; txn_next_partition(t, &cursor, &p); indexes++) {
        if (topic == NULL || topic->name != p.topic) {
            topic = &topics[m->n_topics];
            m->topics[m->n_topics++] = topic;
            weir__transaction_topic__init(topic);
            topic->name = unconst(p.topic);
            topic->number = p.number;
            topic->partitions = indexes;
        }
        topic->partitions[topic->n_partitions++] = p.index;
    }
}

int txn_put(struct batch_builder *b, int64_t now_ms, const struct txn *t)
{
    char key[GROUP_KEY_MAX];
    Weir__TransactionTopic *list[TXN_TOPICS_MAX];
    Weir__Transaction body = WEIR__TRANSACTION__INIT;
    Weir__GroupsRecord m = WEIR__GROUPS_RECORD__INIT;
    Weir__TransactionTopic *topics = calloc(t->n_topics + 1, sizeof(*topics));
    uint32_t *indexes = calloc(t->n_partitions + 1, sizeof(*indexes));
    int rv = WEIR_ENOMEM;
    if (topics != NULL && indexes != NULL) {
        body.topics = list;
        encode_fields(t, &body);
        encode_topics(t, &body, topics, indexes);
        m.body_case = WEIR__GROUPS_RECORD__BODY_TRANSACTION;
        m.transaction = &body;
        (void)snprintf(key, sizeof(key), TXN_KEY "%s", t->id);
        rv = group_put_record(b, now_ms, key, &m);
    }
    free(topics);
    free(indexes);
    return rv;
}

void txn_put_tombstone(struct batch_builder *b, int64_t now_ms, const char *id)
{
    char key[GROUP_KEY_MAX];
    batch_add(b, now_ms, key, str_print(key, sizeof(key), TXN_KEY "%s", id), NULL, 0);
}

/* --- Folding --- */

static size_t size_of(const struct view_txn *known)
{
    return sizeof(*known) + known->txn.n_topics * sizeof(struct txn_topic);
}

void view_txns_init(struct view_txns *all)
{
    list_init(&all->unfinished);
    list_init(&all->finished);
}

void view_txns_close(struct group_view *v)
{
    MAP_FOREACH(it, &v->txns.by_id)
    {
        view_txn_remove(v, container_of(it, struct view_txn, link)->txn.id);
    }
}

struct view_txn *view_txn_find(const struct group_view *v, const char *id)
{
    return MAP_GET(&v->txns.by_id, id, struct view_txn, txn.id);
}

int view_txn_put(struct group_view *v, const Weir__Transaction *m, int64_t time_ms)
{
    struct view_txn *known = calloc(1, sizeof(*known));
    int rv = known != NULL ? txn_decode(m, &known->txn) : WEIR_ENOMEM;
    if (rv != 0) {
        free(known);
        return rv;
    }
    const struct view_txn *before = view_txn_find(v, m->id);
    if (before != NULL) {
        known->txn.notes = before->txn.notes;
    }
    view_txn_remove(v, m->id);
    known->time_ms = time_ms;
    map_add(&v->txns.by_id, &known->link, map_hash_text(m->id));
    list_push_back(txn_is_unfinished(&known->txn) ? &v->txns.unfinished : &v->txns.finished,
                   &known->order);
    v->txns.n_of_user[known->txn.user]++;
    if (!txn_is_unfinished(&known->txn)) {
        v->txns.n_finished[known->txn.user][txn_use_of(&known->txn)]++;
    }
    v->users[known->txn.user].bytes += size_of(known);
    v->bytes += size_of(known);
    return 0;
}

void view_txn_remove(struct group_view *v, const char *id)
{
    struct view_txn *known = view_txn_find(v, id);
    if (known == NULL) {
        return;
    }
    assert(v->txns.n_of_user[known->txn.user] > 0);
    v->txns.n_of_user[known->txn.user]--;
    if (!txn_is_unfinished(&known->txn)) {
        assert(v->txns.n_finished[known->txn.user][txn_use_of(&known->txn)] > 0);
        v->txns.n_finished[known->txn.user][txn_use_of(&known->txn)]--;
    }
    v->users[known->txn.user].bytes -= size_of(known);
    v->bytes -= size_of(known);
    map_remove(&v->txns.by_id, &known->link);
    list_remove(&known->order);
    txn_close(&known->txn);
    free(known);
}
