/* Anomalies of a log, with the names and definitions of jepsen.tests.kafka. Acknowledged sends and
 * all polls show which value is at which offset of a key. The known offsets of a key, in order, are
 * its version order; a consumer that sees two of them must see all between.
 *
 *   inconsistent-offsets  two values at one offset
 *   duplicate             one value at two offsets
 *   G1a                   a value was read whose send failed
 *   phantom               a value was read before any send of it
 *   precommitted-read     an operation read the value that it was sending
 *   lost-write            acknowledged, never read, although its offset or a later one was read
 *   unseen                acknowledged, never read, and nothing later was read
 *   int-poll-skip, int-nonmonotonic-poll    between two values of one operation
 *   poll-skip, nonmonotonic-poll            between a process's polls without an assignment between
 *   nonmonotonic-send     a producer's later send has the lower offset
 *
 * A send with an unknown outcome has the offset at which it was read. A producer is a process,
 * unless the invocation names one that outlives its processes (:producer 3). Weir adds:
 *
 *   reordered-send        began after another send's acknowledgement, and has the lower offset
 *   seek-skip             the first poll after :seek-to-beginning? omits the key's first record
 *
 * For consumer groups (:subscribe [k ..], :group "g"; :commit {k next}, :group "g"):
 *
 *   group-skip            committed past a value that no member received
 *   group-unseen          acknowledged, and no member received it
 *
 * The polls of a failed transaction count as reads, but its consumer returns to where it began.
 * transactions.c has further anomalies. */
#include <stdlib.h>
#include <string.h>

#include "jepsen/check/kafka_priv.h"
#include "jepsen/history/memory.h"

/* --- First pass: sends, and values by offset --- */

static void take_invoked(struct kafka *k, const struct op *op, int64_t key, int64_t offset,
                         int64_t value)
{
    (void)offset;
    int64_t *slot = table_put(&k->send_of, key, value, -1);
    if (*slot >= 0) {
        k->report->unknown = "a value was sent twice";
        return;
    }
    *slot = (int64_t)k->n_sends;
    k->sends = memory_grow(k->sends, k->n_sends, &k->cap_sends, sizeof(*k->sends));
    k->sends[k->n_sends++] = (struct send){.invocation = op,
                                           .key = key,
                                           .value = value,
                                           .offset = -1,
                                           .failed = op_failed(op),
                                           .acknowledged = op_went_well(op)};
}

static void take_place(struct kafka *k, const struct op *op, int64_t key, int64_t offset,
                       int64_t value)
{
    int64_t *at = table_put(&k->value_at, key, offset, INT64_MIN);
    if (*at == INT64_MIN) {
        *at = value;
        k->known = memory_grow(k->known, k->n_known, &k->cap_known, sizeof(*k->known));
        k->known[k->n_known++] = (struct known){.key = key, .offset = offset};
    } else if (*at != value) {
        report_anomaly(k->report, "inconsistent-offsets",
                       "{:key %lld :offset %lld :values #{%lld %lld} :index %lld}", (long long)key,
                       (long long)offset, (long long)*at, (long long)value, (long long)op->index);
    }
    int64_t *of = table_put(&k->offset_of, key, value, offset);
    if (*of != offset) {
        report_anomaly(k->report, "duplicate",
                       "{:key %lld :value %lld :offsets #{%lld %lld} :index %lld}", (long long)key,
                       (long long)value, (long long)*of, (long long)offset, (long long)op->index);
    }
}

static void take_acknowledged(struct kafka *k, const struct op *op, int64_t key, int64_t offset,
                              int64_t value)
{
    int64_t at = table_get(&k->send_of, key, value, -1);
    if (at < 0) {
        report_anomaly(k->report, "phantom",
                       "{:key %lld :value %lld :index %lld :acknowledged true}", (long long)key,
                       (long long)value, (long long)op->index);
        return;
    }
    k->sends[at].offset = offset;
    if (offset < 0) {
        return;
    }
    take_place(k, op, key, offset, value);
}

static void take_polled(struct kafka *k, const struct op *op, int64_t key, int64_t offset,
                        int64_t value)
{
    take_place(k, op, key, offset, value);
    int64_t *highest = table_put(&k->highest, key, 0, -1);
    *highest = offset > *highest ? offset : *highest;
    int64_t at = table_get(&k->send_of, key, value, -1);
    struct send *s = at >= 0 ? &k->sends[at] : NULL;
    if (s != NULL) {
        s->polled = true;
    }
    if (s == NULL || s->invocation > op) {
        report_anomaly(k->report, "phantom", "{:key %lld :value %lld :offset %lld :index %lld}",
                       (long long)key, (long long)value, (long long)offset, (long long)op->index);
        return;
    }
    if (s->failed) {
        report_anomaly(k->report, "G1a",
                       "{:key %lld :value %lld :offset %lld :sent %lld :polled %lld}",
                       (long long)key, (long long)value, (long long)offset,
                       (long long)s->invocation->index, (long long)op->index);
    }
    if (s->invocation->other == op) {
        report_anomaly(k->report, "precommitted-read", "{:key %lld :value %lld :index %lld}",
                       (long long)key, (long long)value, (long long)op->index);
    }
}

static void learn(struct kafka *k)
{
    for (size_t i = 0; i < k->ops->n; i++) {
        const struct op *op = &k->ops->at[i];
        if (kafka_is_data(op) && op->type == HISTORY_INVOKE) {
            kafka_each_sent(k, op, take_invoked);
        }
    }
    for (size_t i = 0; i < k->ops->n; i++) {
        const struct op *op = &k->ops->at[i];
        if (kafka_is_data(op) && op->type == HISTORY_OK) {
            kafka_each_sent(k, op, take_acknowledged);
        }
        if (kafka_is_result(op)) {
            kafka_each_polled(k, op, take_polled);
        }
    }
}

static void judge_sends(struct kafka *k)
{
    uint64_t acknowledged = 0, unknown = 0, polled = 0;
    for (size_t i = 0; i < k->n_sends; i++) {
        const struct send *s = &k->sends[i];
        int64_t highest = table_get(&k->highest, s->key, 0, -1);
        acknowledged += s->acknowledged;
        unknown += !s->acknowledged && !s->failed;
        polled += s->polled;
        if (!s->acknowledged || s->polled) {
            continue;
        }
        bool passed = s->offset >= 0 && s->offset <= highest;
        report_anomaly(k->report, passed ? "lost-write" : "unseen",
                       "{:key %lld :value %lld :offset %lld :highest-read %lld :index %lld}",
                       (long long)s->key, (long long)s->value, (long long)s->offset,
                       (long long)highest, (long long)s->invocation->index);
    }
    report_figure(k->report, ":sent %zu, :acknowledged %llu, :unknown %llu, :read %llu", k->n_sends,
                  (unsigned long long)acknowledged, (unsigned long long)unknown,
                  (unsigned long long)polled);
}

/* --- The order of sends --- */

/* Negative: the send failed, or neither its acknowledgement nor a poll shows its offset. */
static int64_t stored_offset(const struct kafka *k, int64_t key, int64_t value)
{
    int64_t at = table_get(&k->send_of, key, value, -1);
    if (at < 0 || k->sends[at].failed) {
        return -1;
    }
    if (k->sends[at].offset >= 0) {
        return k->sends[at].offset;
    }
    return table_get(&k->offset_of, key, value, -1);
}

static int64_t producer_of(const struct op *invocation)
{
    const struct edn *named = edn_get(invocation->map, "producer");
    if (named != NULL) {
        return table_key(edn_int(named, -1), 2, 1);
    }
    return table_key(invocation->process, 2, 0);
}

static void report_order(struct kafka *k, const char *name, const struct op *op, int64_t key,
                         int64_t earlier, int64_t offset)
{
    report_anomaly(k->report, name, "{:process %lld :key %lld :offsets [%lld %lld] :index %lld}",
                   (long long)op->process, (long long)key, (long long)earlier, (long long)offset,
                   (long long)op->index);
}

static void judge_send_begin(struct kafka *k, const struct op *op, int64_t key, int64_t offset,
                             int64_t value)
{
    (void)offset;
    int64_t stored = stored_offset(k, key, value);
    if (stored < 0) {
        return;
    }
    int64_t acked = table_get(&k->acked, key, 0, -1);
    int64_t *last = table_put(&k->sent_last, producer_of(op), key, -1);
    if (stored <= *last) {
        report_order(k, "nonmonotonic-send", op, key, *last, stored);
    } else if (stored < acked) {
        report_order(k, "reordered-send", op, key, acked, stored);
    }
    *last = stored;
}

static void take_send_end(struct kafka *k, const struct op *op, int64_t key, int64_t offset,
                          int64_t value)
{
    (void)op;
    (void)offset;
    int64_t stored = stored_offset(k, key, value);
    int64_t *acked = table_put(&k->acked, key, 0, -1);
    *acked = stored > *acked ? stored : *acked;
}

static void judge_send_order(struct kafka *k)
{
    for (size_t i = 0; i < k->ops->n; i++) {
        const struct op *op = &k->ops->at[i];
        if (kafka_is_data(op) && op->type == HISTORY_INVOKE) {
            kafka_each_sent(k, op, judge_send_begin);
        } else if (kafka_is_data(op) && op->type == HISTORY_OK) {
            kafka_each_sent(k, op, take_send_end);
        }
    }
}

/* --- Second pass: the polls of each process, in version order --- */

static void rank_all(struct kafka *k)
{
    int64_t rank = 0;
    if (k->n_known > 0) {
        qsort(k->known, k->n_known, sizeof(*k->known), kafka_compare_known);
    }
    for (size_t i = 0; i < k->n_known; i++) {
        rank = i > 0 && k->known[i].key == k->known[i - 1].key ? rank + 1 : 0;
        *table_put(&k->rank, k->known[i].key, k->known[i].offset, 0) = rank;
    }
}

/* Forgets the process's positions; in a group every partition may move. */
static void take_assignment(struct kafka *k, const struct op *op)
{
    int group = edn_is(op->f, "subscribe") ? kafka_group_number(k, op) : -1;
    *table_put(&k->group_of, op->process, 0, -1) = group;
    const struct edn *seeks = edn_get(op->map, "seek-to-beginning?");
    *table_put(&k->sought, op->process, 0, 0) =
        edn_is(op->f, "assign") && seeks != NULL && seeks->i != 0;
    ++*table_put(&k->life, op->process, 0, 0);
    for (const struct edn *key = op->value != NULL && group >= 0 ? op->value->first : NULL;
         key != NULL; key = key->next) {
        (void)table_put(&k->subscribed, group, edn_int(key, -1), 1);
    }
}

static int64_t *position_of(struct kafka *k, int64_t process, int64_t key)
{
    return table_put(&k->position, process << 24 | table_get(&k->life, process, 0, 0), key, -1);
}

static void judge_step(struct kafka *k, const struct op *op, int64_t key, int64_t offset,
                       int64_t value)
{
    int64_t *poller = table_put(&k->poller, op->process, key, -1);
    bool inside = *poller == op - k->ops->at;
    int64_t rank = table_get(&k->rank, key, offset, -1);
    int64_t *position = table_put(&k->reached, op->process, key, -1);
    if (!inside) {
        *position = *position_of(k, op->process, key);
    }
    *poller = op - k->ops->at;
    if (*position < 0 && rank > 0 && table_get(&k->sought, op->process, 0, 0) != 0) {
        report_anomaly(k->report, "seek-skip",
                       "{:process %lld :key %lld :offset %lld :skipped %lld :index %lld}",
                       (long long)op->process, (long long)key, (long long)offset, (long long)rank,
                       (long long)op->index);
    } else if (*position >= 0 && rank > *position + 1) {
        report_anomaly(
            k->report, inside ? "int-poll-skip" : "poll-skip",
            "{:process %lld :key %lld :offset %lld :value %lld :skipped %lld :index %lld}",
            (long long)op->process, (long long)key, (long long)offset, (long long)value,
            (long long)(rank - *position - 1), (long long)op->index);
    } else if (*position >= 0 && rank <= *position) {
        report_anomaly(k->report, inside ? "int-nonmonotonic-poll" : "nonmonotonic-poll",
                       "{:process %lld :key %lld :offset %lld :value %lld :back %lld :index %lld}",
                       (long long)op->process, (long long)key, (long long)offset, (long long)value,
                       (long long)(*position - rank), (long long)op->index);
    }
    *position = rank;
    if (op->type != HISTORY_OK) {
        return;
    }
    *position_of(k, op->process, key) = rank;
    int64_t group = table_get(&k->group_of, op->process, 0, -1);
    if (group >= 0) {
        (void)table_put(&k->given, table_key(group, UINT64_C(1) << 32, key), offset, 1);
    }
}

static void forget_keys(struct kafka *k, const struct op *op, const struct edn *keys)
{
    for (const struct edn *key = keys != NULL ? keys->first : NULL; key != NULL; key = key->next) {
        *position_of(k, op->process, edn_int(key, -1)) = -1;
    }
}

/* Keys that moved to another member and may return: [k ..], or Jepsen's [{:keys [k ..]} ..]. */
static void take_rebalance(struct kafka *k, const struct op *op)
{
    const struct edn *log = edn_get(op->map, "rebalance-log");
    forget_keys(k, op, edn_get(op->map, "rebalanced"));
    for (const struct edn *event = edn_at(log, 0); event != NULL; event = event->next) {
        forget_keys(k, op, edn_get(event, "keys"));
    }
}

static void judge_commit(struct kafka *k, const struct op *op)
{
    int group = kafka_group_number(k, op);
    const struct edn *key = group >= 0 ? edn_first_key(op->value) : NULL;
    for (; key != NULL; key = edn_next_key(key)) {
        int64_t id = edn_int(key, -1), next = edn_int(key->next, -1);
        int64_t *from = table_put(&k->committed, group, id, 0);
        for (size_t i = kafka_first_known(k, id, *from);
             i < k->n_known && k->known[i].key == id && k->known[i].offset < next; i++) {
            if (table_find(&k->given, table_key(group, UINT64_C(1) << 32, id),
                           k->known[i].offset) == NULL) {
                report_anomaly(k->report, "group-skip",
                               "{:key %lld :offset %lld :committed %lld :index %lld}",
                               (long long)id, (long long)k->known[i].offset, (long long)next,
                               (long long)op->index);
            }
        }
        *from = next > *from ? next : *from;
    }
}

static void judge_order(struct kafka *k)
{
    for (size_t i = 0; i < k->ops->n; i++) {
        const struct op *op = &k->ops->at[i];
        if (kafka_is_result(op)) {
            take_rebalance(k, op);
            kafka_each_polled(k, op, judge_step);
        }
        if (op->process == HISTORY_NEMESIS || op->type != HISTORY_OK) {
            continue;
        }
        if (edn_is(op->f, "assign") || edn_is(op->f, "subscribe")) {
            take_assignment(k, op);
        } else if (edn_is(op->f, "commit")) {
            judge_commit(k, op);
        }
    }
}

static void judge_groups(struct kafka *k)
{
    for (size_t i = 0; i < k->n_sends; i++) {
        const struct send *s = &k->sends[i];
        for (unsigned g = 0; g < k->n_groups && s->acknowledged && s->offset >= 0; g++) {
            if (table_find(&k->subscribed, g, s->key) != NULL &&
                table_find(&k->given, table_key(g, UINT64_C(1) << 32, s->key), s->offset) == NULL) {
                report_anomaly(k->report, "group-unseen",
                               "{:group %.*s :key %lld :value %lld :offset %lld}",
                               (int)k->groups[g]->len, k->groups[g]->text, (long long)s->key,
                               (long long)s->value, (long long)s->offset);
            }
        }
    }
}

static void check(const struct ops *ops, struct report *r, bool needs_transactions)
{
    struct kafka k = {.ops = ops, .report = r};
    struct table *tables[] = {&k.send_of,  &k.value_at, &k.offset_of, &k.highest,
                              &k.rank,     &k.life,     &k.position,  &k.sent_last,
                              &k.group_of, &k.given,    &k.committed, &k.subscribed,
                              &k.acked,    &k.sought,   &k.poller,    &k.reached};
    for (size_t i = 0; i < sizeof(tables) / sizeof(tables[0]); i++) {
        table_open(tables[i]);
    }
    learn(&k);
    judge_sends(&k);
    judge_send_order(&k);
    rank_all(&k);
    judge_order(&k);
    judge_groups(&k);
    transactions_check(&k, needs_transactions);
    for (size_t i = 0; i < sizeof(tables) / sizeof(tables[0]); i++) {
        table_close(tables[i]);
    }
    free(k.sends);
    free(k.known);
}

void check_kafka(const struct ops *ops, struct report *r)
{
    check(ops, r, false);
}

void check_txn(const struct ops *ops, struct report *r)
{
    check(ops, r, true);
}
