/* The requests that a producer sends to its coordinator. Each becomes one struct txn_command. */
#include <assert.h>

#include "nodes/broker/groups/coordinator_priv.h"
#include "nodes/broker/kafka/catch_up.h"
#include "nodes/broker/kafka/handlers.h"
#include "nodes/broker/kafka/priv.h"
#include "nodes/broker/kafka/records/partitions.h"
#include "nodes/broker/kafka/slices.h"
#include "nodes/broker/kafka/transactions/errors.h"
#include "nodes/broker/transactions/moves.h"

#define END_RAISES_EPOCH_SINCE 5
static_assert(END_GUARD_DELAY_MAX_NS > KAFKA_IDLE_NS, "a delayed EndTxn would outlast the guard");

static const struct txn_producer no_producer = {.id = -1, .epoch = -1};

/* Ends the request. After an error, `next` is no_producer. */
typedef void (*answer_fn)(struct kafka_request *r, int16_t error, struct txn_producer next);

struct submission {
    struct txn_submission txn;
    const char *id;
    answer_fn answer;
};

static void on_done(struct txn_request *txn, int status)
{
    const struct submission *s = container_of(txn, struct submission, txn.request);
    struct kafka_request *r = txn->data;
    if (status == TXN_OLD_CONNECTION) {
        kafka_fail(r, txn_status_text(status));
        return;
    }
    if (status == WEIR_EVERSION) {
        kafka_txn_complain(r, s->id, KAFKA_TXN_NOT_UPGRADED);
    } else if (status == TXN_TOO_LARGE || status == TXN_NO_ROOM || status == TXN_TIMED_OUT ||
               status == TXN_BAD_TIMEOUT || status == TXN_NOT_FINALIZED || status == WEIR_ENOSPC) {
        kafka_txn_complain(r, s->id, txn_status_text(status));
    }
    s->answer(r, kafka_txn_error(&r->header, status), status == 0 ? txn->producer : no_producer);
}

static void submit(struct kafka_request *r, const char *id, const struct txn_command *command,
                   answer_fn answer)
{
    struct submission *s = kafka_arena_alloc(&r->arena, 1, sizeof(*s));
    int16_t error = kafka_txn_check(r, id, ACCESS_WRITE);
    if (s == NULL || r->arena.failed || error != KAFKA_NONE) {
        answer(r, error, no_producer);
        return;
    }
    *s = (struct submission){
        .txn.request = {.data = r, .command = *command}, .id = id, .answer = answer};
    s->txn.request.command.user = group_user_of(&r->session->access);
    s->txn.request.command.connected_ns = r->conn->opened_ns;
    kafka_count_raft(r);
    int rv = txn_submit_across_moves(r->broker, id, &s->txn, on_done);
    if (rv != 0) {
        on_done(&s->txn.request, rv);
    }
}

/* --- InitProducerId --- */

static void answer_init(struct kafka_request *r, int16_t error, struct txn_producer next)
{
    struct kafka_init_producer_id_response *out = r->response;
    out->error_code = error;
    out->producer_id = next.id;
    out->producer_epoch = next.epoch;
    kafka_reply(r);
}

void kafka_handle_init_producer_id(struct kafka_request *r)
{
    const struct kafka_init_producer_id_request *in = r->body;
    const struct txn_command command = {.verb = TXN_INIT,
                                        .producer = {in->producer_id, in->producer_epoch},
                                        .timeout_ms = in->transaction_timeout_ms};
    if (in->transactional_id == NULL) {
        /* Such an id grants nothing, so it needs no right. Each request gets a new one. */
        answer_init(r, KAFKA_NONE, (struct txn_producer){broker_issue_producer_id(r->broker), 0});
    } else if ((in->producer_id == -1) != (in->producer_epoch == -1)) {
        answer_init(r, KAFKA_INVALID_REQUEST, no_producer);
    } else {
        submit(r, in->transactional_id, &command, answer_init);
    }
}

/* --- AddPartitionsToTxn: all partitions, or none --- */

struct addition {
    struct txn_partition *partitions; /* the valid ones */
    size_t n_valid, n_named;
    bool has_unknown, has_caught_up;
};

static void answer_partitions(struct kafka_request *r, int16_t error, struct txn_producer next)
{
    struct kafka_add_partitions_to_txn_response *out = r->response;
    (void)next;
    for (size_t i = 0; i < out->n_results_by_topic; i++) {
        const struct kafka_add_partitions_to_txn_response_topic *t = &out->results_by_topic[i];
        for (size_t k = 0; k < t->n_results_by_partition; k++) {
            int16_t *code = &t->results_by_partition[k].partition_error_code;
            if (*code == KAFKA_NONE || error != KAFKA_OPERATION_NOT_ATTEMPTED) {
                *code = error;
            }
        }
    }
    kafka_reply(r);
}

static void check_topic(struct kafka_request *r, size_t i)
{
    const struct kafka_add_partitions_to_txn_request *in = r->body;
    const struct kafka_add_partitions_to_txn_request_topic *named = &in->topics[i];
    struct kafka_add_partitions_to_txn_response *response = r->response;
    struct kafka_add_partitions_to_txn_response_topic *out = &response->results_by_topic[i];
    struct addition *a = r->data;
    const struct topic *topic = NULL;
    /* No client of this port has the right to write Weir's own topics. */
    enum kafka_error topic_error = records_find_topic(r, named->name, ACCESS_WRITE, &topic);
    out->name = named->name;
    (void)KAFKA_ALLOC(&r->arena, out, results_by_partition, named->n_partitions);
    for (size_t k = 0; k < out->n_results_by_partition; k++) {
        uint32_t index = (uint32_t)named->partitions[k];
        enum kafka_error error = topic_error;
        if (error == KAFKA_NONE && index >= topic->partitions) {
            error = KAFKA_UNKNOWN_TOPIC_OR_PARTITION;
        }
        if (error == KAFKA_NONE) {
            a->partitions[a->n_valid++] = (struct txn_partition){named->name, topic->number, index};
        }
        a->has_unknown |= error == KAFKA_UNKNOWN_TOPIC_OR_PARTITION;
        out->results_by_partition[k].partition_index = named->partitions[k];
        out->results_by_partition[k].partition_error_code = (int16_t)error;
    }
}

static void check_topics_again(struct kafka_request *r);

static void add_checked(struct kafka_request *r)
{
    const struct kafka_add_partitions_to_txn_request *in = r->body;
    const struct addition *a = r->data;
    const struct txn_command command = {.verb = TXN_ADD,
                                        .producer = {in->producer_id, in->producer_epoch},
                                        .partitions = a->partitions,
                                        .n_partitions = a->n_valid};
    int16_t error = kafka_txn_check(r, in->transactional_id, ACCESS_WRITE);
    if (error != KAFKA_NONE || r->arena.failed || a->n_named == 0) {
        answer_partitions(r, error, no_producer);
    } else if (a->n_named > TXN_PARTITIONS_MAX) {
        answer_partitions(r, kafka_txn_error(&r->header, TXN_TOO_LARGE), no_producer);
    } else if (a->has_unknown && !a->has_caught_up) {
        kafka_catch_up(r, check_topics_again); /* librdkafka would abort the transaction */
    } else if (a->has_unknown && r->may_lack_topics) {
        answer_partitions(r, KAFKA_COORDINATOR_LOAD_IN_PROGRESS, no_producer);
    } else if (a->n_valid < a->n_named) {
        answer_partitions(r, KAFKA_OPERATION_NOT_ATTEMPTED, no_producer);
    } else {
        submit(r, in->transactional_id, &command, answer_partitions);
    }
}

static void check_topics(struct kafka_request *r, bool has_caught_up)
{
    const struct kafka_add_partitions_to_txn_request *in = r->body;
    struct kafka_add_partitions_to_txn_response *out = r->response;
    struct addition *a = kafka_arena_alloc(&r->arena, 1, sizeof(*a));
    if (a == NULL || !KAFKA_ALLOC(&r->arena, out, results_by_topic, in->n_topics)) {
        kafka_reply(r);
        return;
    }
    for (size_t i = 0; i < in->n_topics; i++) {
        a->n_named += in->topics[i].n_partitions;
    }
    a->partitions = kafka_arena_alloc(&r->arena, a->n_named, sizeof(*a->partitions));
    a->has_caught_up = has_caught_up;
    r->data = a;
    kafka_each(r, in->n_topics, check_topic, add_checked);
}

static void check_topics_again(struct kafka_request *r)
{
    check_topics(r, true);
}

void kafka_handle_add_partitions_to_txn(struct kafka_request *r)
{
    check_topics(r, false);
}

/* --- AddOffsetsToTxn --- */

static void answer_group(struct kafka_request *r, int16_t error, struct txn_producer next)
{
    struct kafka_add_offsets_to_txn_response *out = r->response;
    (void)next;
    out->error_code = error;
    kafka_reply(r);
}

void kafka_handle_add_offsets_to_txn(struct kafka_request *r)
{
    const struct kafka_add_offsets_to_txn_request *in = r->body;
    struct txn_partition *partition = kafka_arena_alloc(&r->arena, 1, sizeof(*partition));
    const struct txn_command command = {.verb = TXN_ADD,
                                        .producer = {in->producer_id, in->producer_epoch},
                                        .partitions = partition,
                                        .n_partitions = 1};
    int16_t error = kafka_txn_check(r, in->transactional_id, ACCESS_WRITE);
    if (partition == NULL || error != KAFKA_NONE) {
        answer_group(r, error, no_producer);
    } else if (!kafka_allows(r, ACCESS_READ, ACCESS_GROUP, in->group_id)) {
        answer_group(r, KAFKA_GROUP_AUTHORIZATION_FAILED, no_producer);
    } else if (!group_name_valid(in->group_id)) {
        answer_group(r, KAFKA_INVALID_GROUP_ID, no_producer);
    } else {
        *partition = txn_partition_of_group(r->broker, in->group_id);
        submit(r, in->transactional_id, &command, answer_group);
    }
}

/* --- EndTxn --- */

static void answer_end(struct kafka_request *r, int16_t error, struct txn_producer next)
{
    struct kafka_end_txn_response *out = r->response;
    out->error_code = error;
    out->producer_id = next.id;
    out->producer_epoch = next.epoch;
    kafka_reply(r);
}

void kafka_handle_end_txn(struct kafka_request *r)
{
    const struct kafka_end_txn_request *in = r->body;
    const struct txn_command command = {
        .verb = in->committed ? TXN_COMMIT : TXN_ABORT,
        .producer = {in->producer_id, in->producer_epoch},
        .raises_epoch = r->header.api_version >= END_RAISES_EPOCH_SINCE,
    };
    submit(r, in->transactional_id, &command, answer_end);
}
