#include "nodes/broker/transactions/state.h"

#include <assert.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#include "base/error.h"
#include "base/fault.h"
#include "config/release.h"

void txn_blank(struct txn *t, const char *id)
{
    *t = (struct txn){.producer = {.id = -1}};
    (void)snprintf(t->id, sizeof(t->id), "%s", id);
}

void txn_close(struct txn *t)
{
    free(t->topics);
    t->topics = NULL;
    t->n_topics = t->n_partitions = 0;
}

int txn_copy(struct txn *to, const struct txn *from)
{
    struct txn_topic *topics = NULL;
    if (from->n_topics > 0) {
        topics = malloc(from->n_topics * sizeof(*topics));
        if (topics == NULL) {
            return WEIR_ENOMEM;
        }
        memcpy(topics, from->topics, from->n_topics * sizeof(*topics));
    }
    *to = *from;
    to->topics = topics;
    to->n_topics = topics != NULL ? from->n_topics : 0;
    return 0;
}

const char *txn_status_text(int status)
{
    static const char *const texts[] = {
        [TXN_FENCED] = "a newer producer has taken this name",
        [TXN_TIMED_OUT] = "the transaction was aborted after its timeout",
        [TXN_UNKNOWN_PRODUCER] = "the transactional id has expired, or has another producer",
        [TXN_WRONG_PHASE] = "the transaction is not open, or lacks this partition",
        [TXN_CONCURRENT] = "the previous transaction is not finished yet",
        [TXN_OLD_CONNECTION] = "an old connection can't end the transaction",
        [TXN_BAD_TIMEOUT] =
            "the timeout must be 1 ms to log.transaction_ms_max (default 15 minutes)",
        [TXN_TOO_LARGE] = "the transaction has too many topics or partitions",
        [TXN_NO_ROOM] = "the user's share of transactional ids or of the memory for groups is full",
        [TXN_NOT_FINALIZED] = ("a timeout may exceed 15 minutes " FINALIZE_HINT),
    };
    return status > 0 && status <= TXN_NOT_FINALIZED ? texts[status] : error_name(status);
}

/* --- Partitions --- */

static struct txn_topic *find_topic(const struct txn *t, const struct txn_partition *p)
{
    for (uint32_t i = 0; i < t->n_topics; i++) {
        if (t->topics[i].number == p->number && strcmp(t->topics[i].name, p->topic) == 0) {
            return &t->topics[i];
        }
    }
    return NULL;
}

static bool has_all(const struct txn *t, const struct txn_command *c)
{
    for (size_t i = 0; i < c->n_partitions; i++) {
        const struct txn_topic *topic = find_topic(t, &c->partitions[i]);
        if (topic == NULL || !txn_topic_has(topic, c->partitions[i].index)) {
            return false;
        }
    }
    return true;
}

static int include(struct txn *t, const struct txn_partition *p, const struct txn_context *context)
{
    struct txn_topic *topic = find_topic(t, p);
    if (topic == NULL) {
        if (t->n_topics == TXN_TOPICS_MAX) {
            return TXN_TOO_LARGE;
        }
        if (context->is_out_of_room) {
            return TXN_NO_ROOM;
        }
        struct txn_topic *more = realloc(t->topics, (t->n_topics + 1) * sizeof(*more));
        if (more == NULL) {
            return WEIR_ENOMEM;
        }
        t->topics = more;
        topic = &more[t->n_topics++];
        *topic = (struct txn_topic){.number = p->number};
        (void)snprintf(topic->name, sizeof(topic->name), "%s", p->topic);
    }
    return txn_topic_add(t, topic, p->index) ? 0 : TXN_TOO_LARGE;
}

bool txn_topic_add(struct txn *t, struct txn_topic *topic, uint32_t index)
{
    if (txn_topic_has(topic, index)) {
        return true;
    }
    if (index >= TOPIC_PARTITIONS_MAX || t->n_partitions == TXN_PARTITIONS_MAX) {
        return false;
    }
    topic->partitions[index / 64] |= UINT64_C(1) << (index % 64);
    t->n_partitions++;
    return true;
}

void txn_set_partition(struct txn *t, const struct txn_partition *p, bool is_included)
{
    struct txn_topic *topic = find_topic(t, p);
    assert(topic != NULL && txn_topic_has(topic, p->index) != is_included);
    topic->partitions[p->index / 64] ^= UINT64_C(1) << (p->index % 64);
    t->n_partitions = is_included ? t->n_partitions + 1 : t->n_partitions - 1;
}

bool txn_next_partition(const struct txn *t, uint32_t *cursor, struct txn_partition *ret_partition)
{
    while (*cursor / TOPIC_PARTITIONS_MAX < t->n_topics) {
        const struct txn_topic *topic = &t->topics[*cursor / TOPIC_PARTITIONS_MAX];
        uint32_t index = *cursor % TOPIC_PARTITIONS_MAX;
        *cursor += topic->partitions[index / 64] == 0 ? 64 - index % 64 : 1;
        if (txn_topic_has(topic, index)) {
            *ret_partition = (struct txn_partition){topic->name, topic->number, index};
            return true;
        }
    }
    return false;
}

/* --- Epochs --- */

static bool is_same(struct txn_producer a, struct txn_producer b)
{
    return a.id == b.id && a.epoch == b.epoch;
}

static bool is_former(const struct txn *t, struct txn_producer p)
{
    return t->cause != TXN_NO_FORMER && is_same(t->former, p);
}

static int check_producer(const struct txn *t, struct txn_producer p)
{
    if (is_former(t, p)) {
        return t->cause == TXN_BY_TIMEOUT ? TXN_TIMED_OUT : TXN_FENCED;
    }
    if (t->timeout_ms == 0 || p.id != t->producer.id) {
        return TXN_UNKNOWN_PRODUCER;
    }
    return p.epoch == t->producer.epoch ? 0 : TXN_FENCED;
}

/* A higher one, so that it fences all earlier ids of a named producer. The fresh id may be lower
 * after a random id of 0.3, or a wrong clock. Its low bits then give a random step. */
static int64_t id_after(int64_t id, int64_t fresh_id)
{
    int64_t step = 1 + (int64_t)(uint32_t)fresh_id;
    return fresh_id > id || id > INT64_MAX - step ? fresh_id : id + step;
}

static void raise_epoch(struct txn *t, enum txn_cause cause, struct txn_context *context)
{
    t->notes.guard = (struct end_guard){0};
    t->former = t->producer;
    t->cause = cause;
    if (t->producer.id < 0 || t->producer.epoch >= TXN_EPOCH_MAX) {
        t->producer = (struct txn_producer){.id = id_after(t->producer.id, context->fresh_id)};
    } else {
        t->producer.epoch++;
    }
    context->has_changed = true;
}

/* Markers with a higher epoch also fence the producer's late batches. */
static void decide_and_fence(struct txn *t, enum txn_phase phase, enum txn_cause cause,
                             struct txn_context *context)
{
    assert(t->phase == TXN_OPEN);
    t->phase = phase;
    t->marker.id = t->producer.id;
    t->marker.epoch = (int16_t)MIN(t->producer.epoch + 1, INT16_MAX);
    raise_epoch(t, cause, context);
}

/* --- Commands --- */

static int take_id(struct txn *t, const struct txn_command *c, struct txn_context *context)
{
    bool continues = c->verb == TXN_INIT && c->producer.id >= 0 && t->producer.id >= 0;
    bool has_missed_epoch = continues && is_former(t, c->producer);
    enum txn_cause cause = continues ? TXN_BY_INIT : TXN_NO_FORMER;
    if (c->verb == TXN_INIT && c->timeout_ms <= 0) {
        return TXN_BAD_TIMEOUT;
    }
    if (c->refusal != 0) {
        return c->refusal;
    }
    /* A fenced producer that does not know it yet must not fence its successor in turn. */
    if ((continues && !has_missed_epoch && !is_same(t->producer, c->producer)) ||
        (c->again && t->owner != 0 && t->owner != c->owner && !fault_on("name_retaken"))) {
        return TXN_FENCED;
    }
    if (txn_is_decided(t)) {
        return TXN_CONCURRENT;
    }
    t->owner = c->verb == TXN_INIT && c->owner == 0 ? (uint64_t)context->fresh_id : c->owner;
    if (t->phase == TXN_OPEN) {
        decide_and_fence(t, TXN_ABORTING, cause, context);
        return TXN_CONCURRENT;
    }
    if (!has_missed_epoch) {
        raise_epoch(t, cause, context);
    }
    if (c->verb == TXN_INIT) {
        t->timeout_ms = c->timeout_ms;
        t->user = c->user;
    }
    t->cause = cause;
    if (c->verb == TXN_INIT && c->producer.id >= 0) {
        t->former = c->producer; /* also if the id had expired */
        t->cause = TXN_BY_INIT;
    }
    t->phase = TXN_EMPTY;
    t->started_ms = 0;
    context->has_changed = true;
    return 0;
}

static void begin(struct txn *t, const struct txn_context *context)
{
    assert(!txn_is_unfinished(t));
    t->phase = TXN_OPEN;
    t->serial++;
    t->started_ms = context->now_ms;
    t->cause = TXN_NO_FORMER;
}

static int include_all(struct txn *t, const struct txn_command *c, struct txn_context *context)
{
    struct txn larger = {0};
    int rv = txn_copy(&larger, t);
    for (size_t i = 0; rv == 0 && i < c->n_partitions; i++) {
        rv = include(&larger, &c->partitions[i], context);
    }
    if (rv != 0) {
        txn_close(&larger);
        return rv;
    }
    txn_close(t);
    *t = larger;
    context->has_changed = true;
    return 0;
}

static int add(struct txn *t, const struct txn_command *c, struct txn_context *context)
{
    if (txn_is_decided(t)) {
        return TXN_CONCURRENT;
    }
    int rv = t->phase == TXN_OPEN && has_all(t, c) ? 0 : include_all(t, c, context);
    if (rv != 0) {
        return rv;
    }
    end_guard_add(&t->notes.guard, c->connected_ns, t->phase != TXN_OPEN, context->now_ns);
    if (t->phase != TXN_OPEN) {
        begin(t, context);
    }
    return 0;
}

static int repeat_end(const struct txn *t, const struct txn_command *c)
{
    bool has_committed = t->phase == TXN_COMMITTING || t->phase == TXN_COMMITTED;
    return t->phase != TXN_EMPTY && has_committed == (c->verb == TXN_COMMIT) ? 0 : TXN_WRONG_PHASE;
}

static int end_in_same_epoch(struct txn *t, const struct txn_command *c,
                             struct txn_context *context)
{
    if (t->phase != TXN_OPEN) {
        return repeat_end(t, c);
    }
    if (c->serial == 0 && !end_guard_admits(&t->notes.guard, c->connected_ns)) {
        return TXN_OLD_CONNECTION;
    }
    t->phase = c->verb == TXN_COMMIT ? TXN_COMMITTING : TXN_ABORTING;
    t->marker = t->producer;
    context->has_changed = true;
    return 0;
}

static int end_with_new_epoch(struct txn *t, const struct txn_command *c,
                              struct txn_context *context)
{
    if (t->phase == TXN_OPEN) {
        decide_and_fence(t, c->verb == TXN_COMMIT ? TXN_COMMITTING : TXN_ABORTING, TXN_BY_END,
                         context);
        return 0;
    }
    if (c->verb == TXN_COMMIT) {
        return TXN_WRONG_PHASE;
    }
    if (txn_is_decided(t)) {
        return TXN_CONCURRENT;
    }
    /* Its first batch may still be on its way, and must not open a transaction. */
    begin(t, context);
    decide_and_fence(t, TXN_ABORTED, TXN_BY_END, context);
    return 0;
}

static bool repeats_end_of_epoch(const struct txn *t, const struct txn_command *c)
{
    if (!c->raises_epoch || !is_former(t, c->producer)) {
        return false;
    }
    return (c->verb == TXN_COMMIT && t->cause == TXN_BY_END) ||
           (c->verb == TXN_ABORT && t->cause != TXN_BY_INIT);
}

static bool is_forwarded_too_late(const struct txn *t, const struct txn_command *c)
{
    return c->serial != 0 &&
           (c->serial != t->serial || (c->verb == TXN_ADD && t->phase != TXN_OPEN));
}

static int apply(struct txn *t, const struct txn_command *command, struct txn_context *context)
{
    if (command->verb == TXN_INIT || command->verb == TXN_NAME) {
        return take_id(t, command, context);
    }
    if (repeats_end_of_epoch(t, command)) {
        return repeat_end(t, command);
    }
    int rv = check_producer(t, command->producer);
    if (rv != 0) {
        return rv;
    }
    if (is_forwarded_too_late(t, command)) {
        return TXN_WRONG_PHASE;
    }
    if (command->verb == TXN_ADD) {
        return add(t, command, context);
    }
    if (command->verb == TXN_VERIFY) {
        return t->phase == TXN_OPEN && has_all(t, command) ? 0 : TXN_WRONG_PHASE;
    }
    if (command->raises_epoch) {
        return end_with_new_epoch(t, command, context);
    }
    rv = end_in_same_epoch(t, command, context);
    if (rv == 0) {
        end_guard_end(&t->notes.guard, command->connected_ns);
    }
    return rv;
}

int txn_apply(struct txn *t, const struct txn_command *command, struct txn_context *context)
{
    const struct txn before = *t;
    int rv = apply(t, command, context);
    if (t->phase == before.phase && t->serial == before.serial &&
        t->n_partitions == before.n_partitions && is_same(t->producer, before.producer)) {
        return rv;
    }
    assert(context->has_changed); /* or it would not be stored */
    assert(rv == 0 || rv == TXN_CONCURRENT);
    assert(!txn_is_decided(&before));
    if (before.phase == TXN_OPEN) { /* each of its partitions still needs a marker */
        assert(txn_is_unfinished(t) && t->serial == before.serial);
        assert(t->n_partitions >= before.n_partitions);
    }
    return rv;
}

void txn_time_out(struct txn *t, struct txn_context *context)
{
    decide_and_fence(t, TXN_ABORTING, TXN_BY_TIMEOUT, context);
}

void txn_finish(struct txn *t)
{
    assert(txn_is_decided(t));
    t->phase = t->phase == TXN_COMMITTING ? TXN_COMMITTED : TXN_ABORTED;
    txn_close(t);
}
