/* Anomalies of operations with several sends and polls. One with an unknown outcome has committed
 * if one of its sends was read, and has aborted if none was. Without sends it may have done either.
 *
 *   torn-transaction  some of its sends were read, and others never
 *   G1c               a cycle in which each transaction has read a send of the next
 *
 * The order of sends makes no dependency, because Kafka's transactions interleave (G0).
 *
 * A transaction with a :group commits the offsets of its polls. It then has consumed those records.
 *
 *   consumed-twice    by committed transactions of one group
 *   not-consumed      by a group, although it has consumed a later record of the key */
#include <assert.h>
#include <stdlib.h>

#include "jepsen/check/kafka_priv.h"
#include "jepsen/history/memory.h"

#define CYCLE_SHOWN 12
#define PERHAPS     SIZE_MAX

enum visit { VISIT_NEVER, VISIT_OPEN, VISIT_DONE };

struct transaction {
    size_t n_sent, n_read; /* of its sends */
    bool is_stored;        /* one of them has an offset */
    enum visit visit;
    size_t edge, edges_end; /* in `writers`: those that the search has not followed yet */
    size_t parent;          /* in the search */
};

/* A transaction's number is the place of its invocation in the history. */
struct transactions {
    struct transaction *at;
    size_t *writers; /* of the records that each transaction has read */
    size_t n_writers, cap_writers;
    /* By group, and place in k->known: the consumer's number + 1, PERHAPS, or 0. */
    size_t *consumers[GROUPS_MAX];
    int group; /* of the operation in take_consumed */
    size_t n_consumed;
};

static size_t number_of(const struct kafka *k, const struct op *op)
{
    return (size_t)((op->type == HISTORY_INVOKE ? op : op->other) - k->ops->at);
}

static struct transaction *transaction_of(const struct kafka *k, const struct op *op)
{
    return &k->transactions->at[number_of(k, op)];
}

static long long index_of(const struct kafka *k, size_t number)
{
    return (long long)k->ops->at[number].index;
}

/* --- Atomicity --- */

static void judge_atomicity(struct kafka *k)
{
    for (size_t i = 0; i < k->n_sends; i++) {
        struct transaction *t = transaction_of(k, k->sends[i].invocation);
        t->n_sent++;
        t->n_read += k->sends[i].polled;
    }
    for (size_t i = 0; i < k->n_sends; i++) {
        const struct send *s = &k->sends[i];
        if (!s->polled && transaction_of(k, s->invocation)->n_read > 0) {
            report_anomaly(k->report, "torn-transaction", "{:key %lld :value %lld :index %lld}",
                           (long long)s->key, (long long)s->value, (long long)s->invocation->index);
        }
    }
}

/* --- Cycles --- */

static void take_edge(struct kafka *k, const struct op *op, int64_t key, int64_t offset,
                      int64_t value)
{
    struct transactions *all = k->transactions;
    int64_t at = table_get(&k->send_of, key, value, -1);
    (void)offset;
    if (at < 0 || k->sends[at].invocation == op->other) { /* phantom, precommitted-read */
        return;
    }
    all->writers =
        memory_grow(all->writers, all->n_writers, &all->cap_writers, sizeof(*all->writers));
    all->writers[all->n_writers++] = number_of(k, k->sends[at].invocation);
}

/* Each listed transaction was read by the next one. */
static void report_cycle(struct kafka *k, size_t reader, size_t writer)
{
    char text[CYCLE_SHOWN * 24] = "";
    FILE *out = memory_need(fmemopen(text, sizeof(text), "w"));
    for (unsigned n = 0; reader != writer && n < CYCLE_SHOWN; n++) {
        (void)fprintf(out, " %lld", index_of(k, reader));
        reader = k->transactions->at[reader].parent;
    }
    (void)fclose(out);
    report_anomaly(k->report, "G1c", "{:cycle [%lld%s%s]}", index_of(k, writer), text,
                   reader != writer ? " :more" : "");
}

/* Depth first, without recursion: a path can be as long as the history. */
static void search_from(struct kafka *k, size_t root)
{
    const struct transactions *all = k->transactions;
    size_t reader = root;
    while (all->at[root].visit != VISIT_DONE) {
        struct transaction *t = &all->at[reader];
        if (t->edge == t->edges_end) {
            t->visit = VISIT_DONE;
            reader = t->parent;
            continue;
        }
        assert(all->writers != NULL);
        t->visit = VISIT_OPEN;
        size_t writer = all->writers[t->edge++];
        if (all->at[writer].visit == VISIT_OPEN) {
            report_cycle(k, reader, writer);
        } else if (all->at[writer].visit == VISIT_NEVER) {
            all->at[writer].parent = reader;
            reader = writer;
        }
    }
}

static void judge_cycles(struct kafka *k)
{
    for (size_t i = 0; i < k->ops->n; i++) {
        const struct op *op = &k->ops->at[i];
        if (kafka_is_result(op) && transaction_of(k, op)->n_read > 0) {
            transaction_of(k, op)->edge = k->transactions->n_writers;
            kafka_each_polled(k, op, take_edge);
            transaction_of(k, op)->edges_end = k->transactions->n_writers;
        }
    }
    for (size_t i = 0; i < k->ops->n; i++) {
        search_from(k, i);
    }
}

/* --- Offsets --- */

static enum history_type outcome_of(const struct kafka *k, const struct op *op)
{
    const struct transaction *t = transaction_of(k, op);
    if (op->type != HISTORY_INFO || t->n_sent == 0) {
        return op->type;
    }
    return t->n_read > 0 ? HISTORY_OK : HISTORY_FAIL;
}

static bool is_certain(size_t consumer)
{
    return consumer != 0 && consumer != PERHAPS;
}

static void take_consumed(struct kafka *k, const struct op *op, int64_t key, int64_t offset,
                          int64_t value)
{
    struct transactions *all = k->transactions;
    (void)value;
    if (all->consumers[all->group] == NULL) {
        all->consumers[all->group] = memory_need(calloc(k->n_known, sizeof(size_t)));
    }
    size_t *consumer = &all->consumers[all->group][kafka_first_known(k, key, offset)];
    if (outcome_of(k, op) == HISTORY_INFO) {
        *consumer = *consumer == 0 ? PERHAPS : *consumer;
        return;
    }
    if (is_certain(*consumer)) {
        report_anomaly(k->report, "consumed-twice", "{:key %lld :offset %lld :indexes [%lld %lld]}",
                       (long long)key, (long long)offset, index_of(k, *consumer - 1),
                       (long long)op->other->index);
    }
    *consumer = number_of(k, op) + 1;
    all->n_consumed++;
}

static void judge_gaps(struct kafka *k, const size_t *consumers)
{
    size_t later = 0; /* the consumer of the key's next consumed record */
    for (size_t i = k->n_known; i-- > 0;) {
        const struct known *record = &k->known[i];
        if (i + 1 < k->n_known && record[1].key != record->key) {
            later = 0;
        }
        if (is_certain(consumers[i])) {
            later = consumers[i];
        } else if (consumers[i] == 0 && later != 0) {
            report_anomaly(k->report, "not-consumed", "{:key %lld :offset %lld :index %lld}",
                           (long long)record->key, (long long)record->offset,
                           index_of(k, later - 1));
        }
    }
}

static void judge_offsets(struct kafka *k)
{
    struct transactions *all = k->transactions;
    for (size_t i = 0; i < k->ops->n; i++) {
        const struct op *op = &k->ops->at[i];
        all->group = kafka_is_result(op) ? kafka_group_number(k, op) : -1;
        if (all->group >= 0 && outcome_of(k, op) != HISTORY_FAIL) {
            kafka_each_polled(k, op, take_consumed);
        }
    }
    for (unsigned g = 0; g < k->n_groups; g++) {
        if (all->consumers[g] != NULL) {
            judge_gaps(k, all->consumers[g]);
            free(all->consumers[g]);
        }
    }
}

/* --- What the history has tested --- */

static void take_stored(struct kafka *k, const struct op *op, int64_t key, int64_t offset,
                        int64_t value)
{
    (void)key;
    (void)value;
    transaction_of(k, op)->is_stored |= offset >= 0;
}

/* Only transactions with a record in the log count. The last transaction of a run only sends, so
 * it can't make up for a run in which nothing else has committed. */
static void judge_coverage(struct kafka *k)
{
    size_t n[HISTORY_INFO + 1] = {0};
    size_t n_mixed = 0, n_unknown_committed = 0;
    for (size_t i = 0; i < k->ops->n; i++) {
        const struct op *op = &k->ops->at[i];
        if (kafka_is_result(op)) {
            kafka_each_sent(k, op, take_stored);
            n[op->type] += transaction_of(k, op)->is_stored;
            n_mixed += op_is(op, HISTORY_OK, "txn") && transaction_of(k, op)->is_stored;
            n_unknown_committed += op->type == HISTORY_INFO && outcome_of(k, op) == HISTORY_OK;
        }
    }
    report_figure(k->report,
                  ":transactions {:committed %zu, :aborted %zu, :unknown %zu, "
                  ":unknown-committed %zu, :consumed %zu}",
                  n[HISTORY_OK], n[HISTORY_FAIL], n[HISTORY_INFO], n_unknown_committed,
                  k->transactions->n_consumed);
    if (n_mixed == 0) {
        k->report->unknown = "no transaction with sends and polls has committed";
    } else if (n[HISTORY_FAIL] == 0) {
        k->report->unknown = "no transaction with a stored record has aborted";
    } else if (k->transactions->n_consumed == 0) {
        k->report->unknown = "no committed transaction has read a record";
    }
}

void transactions_check(struct kafka *k, bool are_required)
{
    struct transactions all = {.at = memory_need(calloc(k->ops->n + 1, sizeof(*all.at)))};
    k->transactions = &all;
    judge_atomicity(k);
    judge_cycles(k);
    judge_offsets(k);
    if (are_required) {
        judge_coverage(k);
    }
    k->transactions = NULL;
    free(all.writers);
    free(all.at);
}
