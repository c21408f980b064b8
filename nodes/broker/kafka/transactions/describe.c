/* DescribeTransactions and ListTransactions. Named producers without transactions are left out. */
#include <stdlib.h>
#include <string.h>

#include "nodes/broker/kafka/groups/lookup.h"
#include "nodes/broker/kafka/groups/pattern.h"
#include "nodes/broker/kafka/handlers.h"
#include "nodes/broker/kafka/slices.h"
#include "nodes/broker/kafka/transactions/errors.h"

/* By enum txn_phase. Only Kafka has the last two, but filters may name them. */
static const char *const states[] = {"Empty",        "Ongoing",          "PrepareCommit",
                                     "PrepareAbort", "CompleteCommit",   "CompleteAbort",
                                     "Dead",         "PrepareEpochFence"};
#define N_STATES (sizeof(states) / sizeof(states[0]))

/* --- DescribeTransactions --- */

static void describe_topic(struct kafka_request *r, const struct txn_topic *topic,
                           struct kafka_describe_transactions_response_topic *out)
{
    size_t n = 0;
    for (size_t i = 0; i < TOPIC_PARTITIONS_MAX / 64; i++) {
        n += (size_t)__builtin_popcountll(topic->partitions[i]);
    }
    out->topic = kafka_keep_text(r, topic->name);
    (void)KAFKA_ALLOC(&r->arena, out, partitions, n);
    for (uint32_t index = 0, k = 0; k < out->n_partitions; index++) {
        if (txn_topic_has(topic, index)) {
            out->partitions[k++] = (int32_t)index;
        }
    }
}

static int16_t describe(struct kafka_request *r,
                        struct kafka_describe_transactions_response_state *out)
{
    struct groups_part *part = NULL;
    int16_t error = kafka_txn_check(r, out->transactional_id, ACCESS_DESCRIBE);
    if (error == KAFKA_NONE) {
        error = kafka_ready_part(r, out->transactional_id, &part);
    }
    if (error != KAFKA_NONE) {
        return error;
    }
    const struct txn *t = txn_find(part, out->transactional_id);
    if (t == NULL || t->timeout_ms == 0) {
        return KAFKA_TRANSACTIONAL_ID_NOT_FOUND;
    }
    out->transaction_state = states[t->phase];
    out->transaction_timeout_ms = t->timeout_ms;
    out->transaction_start_time_ms =
        t->phase != TXN_EMPTY && t->started_ms != 0 ? t->started_ms : -1;
    out->producer_id = t->producer.id;
    out->producer_epoch = t->producer.epoch;
    if (KAFKA_ALLOC(&r->arena, out, topics, t->n_topics)) {
        out->n_topics = 0;
        for (uint32_t i = 0; i < t->n_topics; i++) {
            if (kafka_allows(r, ACCESS_DESCRIBE, ACCESS_TOPIC, t->topics[i].name)) {
                describe_topic(r, &t->topics[i], &out->topics[out->n_topics++]);
            }
        }
    }
    return KAFKA_NONE;
}

static void describe_entry(struct kafka_request *r, size_t i)
{
    const struct kafka_describe_transactions_request *in = r->body;
    struct kafka_describe_transactions_response *out = r->response;
    out->transaction_states[i].transactional_id = in->transactional_ids[i];
    out->transaction_states[i].error_code = describe(r, &out->transaction_states[i]);
}

void kafka_handle_describe_transactions(struct kafka_request *r)
{
    const struct kafka_describe_transactions_request *in = r->body;
    struct kafka_describe_transactions_response *out = r->response;
    (void)KAFKA_ALLOC(&r->arena, out, transaction_states, in->n_transactional_ids);
    kafka_each(r, out->n_transaction_states, describe_entry, kafka_reply);
}

/* --- ListTransactions --- */

struct listing {
    bool wants_state[N_STATES];
    int64_t now_ms;
    struct topic_pattern *pattern; /* for the whole id; or NULL */
    size_t room;                   /* in the response's list */
};

static int compare_ids(const void *a, const void *b)
{
    int64_t x = *(const int64_t *)a, y = *(const int64_t *)b;
    return (x > y) - (x < y);
}

static void read_filters(struct kafka_request *r)
{
    const struct kafka_list_transactions_request *in = r->body;
    struct kafka_list_transactions_response *out = r->response;
    struct listing *l = r->data;
    qsort(in->producer_id_filters, in->n_producer_id_filters, sizeof(int64_t), compare_ids);
    if (!KAFKA_ALLOC(&r->arena, out, unknown_state_filters, in->n_state_filters)) {
        return;
    }
    out->n_unknown_state_filters = 0;
    for (size_t i = 0; i < in->n_state_filters; i++) {
        size_t state = 0;
        while (state < N_STATES && strcmp(states[state], in->state_filters[i]) != 0) {
            state++;
        }
        if (state < N_STATES) {
            l->wants_state[state] = true;
        } else {
            out->unknown_state_filters[out->n_unknown_state_filters++] = in->state_filters[i];
        }
    }
}

static bool passes_filters(const struct kafka_request *r, const struct txn *t)
{
    const struct kafka_list_transactions_request *in = r->body;
    const struct listing *l = r->data;
    if (in->n_state_filters > 0 && !l->wants_state[t->phase]) {
        return false;
    }
    if (in->duration_filter >= 0 &&
        (!txn_is_unfinished(t) || l->now_ms - t->started_ms <= in->duration_filter)) {
        return false;
    }
    return in->n_producer_id_filters == 0 ||
           bsearch(&t->producer.id, in->producer_id_filters, in->n_producer_id_filters,
                   sizeof(int64_t), compare_ids) != NULL;
}

static void list_transaction(void *data, const struct txn *t)
{
    struct kafka_request *r = data;
    struct kafka_list_transactions_response *out = r->response;
    if (t->timeout_ms != 0 && passes_filters(r, t)) {
        out->transaction_states[out->n_transaction_states++] =
            (struct kafka_list_transactions_response_state){.transactional_id =
                                                                kafka_keep_text(r, t->id),
                                                            .producer_id = t->producer.id,
                                                            .transaction_state = states[t->phase]};
    }
}

static void list_part(struct kafka_request *r, size_t i)
{
    struct kafka_list_transactions_response *out = r->response;
    struct groups_part *part = &r->broker->coordinator->parts[i];
    struct listing *l = r->data;
    if (!part_is_led(part)) {
        return;
    }
    if (part_ready(part) != 0) {
        out->error_code = KAFKA_COORDINATOR_LOAD_IN_PROGRESS;
    } else if (KAFKA_RESERVE(r, out, transaction_states, txn_count(part), &l->room)) {
        txn_each(part, list_transaction, r);
    }
}

static int16_t pattern_error(int code)
{
    return code == WEIR_EINVAL ? KAFKA_INVALID_REGULAR_EXPRESSION : KAFKA_COORDINATOR_NOT_AVAILABLE;
}

static void filter_id(struct kafka_request *r, size_t i)
{
    struct kafka_list_transactions_response *out = r->response;
    const struct listing *l = r->data;
    const char *id = out->transaction_states[i].transactional_id;
    struct error why = {0};
    if (out->error_code != KAFKA_NONE || !kafka_allows(r, ACCESS_DESCRIBE, ACCESS_PRODUCER, id)) {
        return;
    }
    int rv = l->pattern != NULL ? topic_pattern_match(l->pattern, id, &why) : 1;
    if (rv < 0) {
        out->error_code = pattern_error(rv);
        out->n_transaction_states = 0;
    } else if (rv == 1) {
        out->transaction_states[out->n_transaction_states++] = out->transaction_states[i];
    }
}

static void end_listing(struct kafka_request *r)
{
    const struct listing *l = r->data;
    topic_pattern_free(l->pattern);
    kafka_reply(r);
}

static void filter_ids(struct kafka_request *r)
{
    struct kafka_list_transactions_response *out = r->response;
    size_t n = out->error_code == KAFKA_NONE ? out->n_transaction_states : 0;
    out->n_transaction_states = 0;
    kafka_each(r, n, filter_id, end_listing);
}

static void list_parts(struct kafka_request *r)
{
    const struct kafka_list_transactions_request *in = r->body;
    struct kafka_list_transactions_response *out = r->response;
    struct listing *l = r->data;
    const char *pattern = in->transactional_id_pattern;
    struct error why = {0};
    if (pattern != NULL && pattern[0] != '\0' &&
        topic_pattern_new(pattern, &l->pattern, &why) != 0) {
        out->error_code = pattern_error(why.code);
        kafka_reply(r);
        return;
    }
    kafka_each(r, r->broker->coordinator->n_parts, list_part, filter_ids);
}

/* Clients ask every broker for the ids that it coordinates. */
void kafka_handle_list_transactions(struct kafka_request *r)
{
    struct listing *l = kafka_arena_alloc(&r->arena, 1, sizeof(*l));
    if (l == NULL) {
        kafka_reply(r);
        return;
    }
    l->now_ms = clocks_now_ms(r->broker);
    r->data = l;
    kafka_prepare(r, read_filters, list_parts);
}
