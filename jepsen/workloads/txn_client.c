#include "jepsen/workloads/txn_client.h"

#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "base/text/strbuf.h"

#define TIMEOUT_MS "6000" /* of a transaction; some faults last longer */
#define CALL_MS    8000   /* longer than a request may take, so that the library repeats it */
#define HASTY_MS   1
#define POLL_MS    20
#define ALL_KEYS   ((1u << LOG_KEYS) - 1)
/* rd_kafka_send_offsets_to_transaction ignores its timeout. If it has not found the coordinator, it
 * can wait until any connection opens or closes. So idle ones are closed. */
#define IDLE_MS "5000"

/* --- Errors --- */

static bool has_failed(const struct txn_client *c)
{
    return c->op.error[0] != '\0';
}

static void fail(struct txn_client *c, const char *call, const char *why)
{
    if (!has_failed(c)) {
        (void)str_shorten(c->op.error, sizeof(c->op.error), "%s: %s", call, why);
    }
}

/* Takes the error. */
static bool succeeds(struct txn_client *c, const char *call, rd_kafka_error_t *error)
{
    if (error == NULL) {
        return true;
    }
    fail(c, call, rd_kafka_error_name(error));
    rd_kafka_error_destroy(error);
    return false;
}

static void find(struct txn_client *c, const char *finding, const char *why)
{
    c->finding = finding;
    (void)error_set(&c->failure, WEIR_EINVAL, "%s", why);
}

/* --- Callbacks --- */

static void on_message(const rd_kafka_t *kafka, int level, const char *facility, const char *text)
{
    const struct txn_client *c = rd_kafka_opaque(kafka);
    kafka_clients_log(c->all, kafka, level, facility, text);
}

static void on_delivery(rd_kafka_t *kafka, const rd_kafka_message_t *m, void *data)
{
    struct log_record *sent = m->_private;
    (void)kafka;
    if (m->err == RD_KAFKA_RESP_ERR_NO_ERROR) {
        sent->offset = m->offset;
    } else {
        fail(data, "send", rd_kafka_err2name(m->err));
    }
}

static void set_membership(struct txn_client *c, rd_kafka_consumer_group_metadata_t *membership)
{
    if (c->membership != NULL) {
        rd_kafka_consumer_group_metadata_destroy(c->membership);
    }
    c->membership = membership;
}

/* A member that has not noticed a rebalance yet still commits, and the cluster must refuse that. */
static void on_rebalance(rd_kafka_t *kafka, rd_kafka_resp_err_t what,
                         rd_kafka_topic_partition_list_t *partitions, void *data)
{
    struct txn_client *c = data;
    bool assigns = what == RD_KAFKA_RESP_ERR__ASSIGN_PARTITIONS;
    for (int i = 0; i < partitions->cnt; i++) {
        int32_t key = partitions->elems[i].partition;
        c->op.rebalanced |= 1u << key;
        c->first[key] = -1;
        if (c->op.next[key] > 0) {
            fail(c, "poll", "rebalanced");
        }
    }
    if (assigns) {
        set_membership(c, rd_kafka_consumer_group_metadata(kafka));
    }
    (void)rd_kafka_assign(kafka, assigns ? partitions : NULL);
}

/* --- Opening and closing --- */

static rd_kafka_conf_t *new_conf(struct txn_client *c)
{
    rd_kafka_conf_t *conf = rd_kafka_conf_new();
    rd_kafka_conf_set_opaque(conf, c);
    rd_kafka_conf_set_log_cb(conf, on_message);
    return conf;
}

static void close_producer(struct txn_client *c)
{
    if (c->producer != NULL) {
        rd_kafka_destroy(c->producer);
        c->producer = NULL;
    }
}

static void close_consumer(struct txn_client *c)
{
    if (c->consumer != NULL) {
        (void)rd_kafka_consumer_close(c->consumer);
        rd_kafka_destroy(c->consumer);
        c->consumer = NULL;
    }
    set_membership(c, NULL);
    c->is_stalled = false;
}

void txn_client_close(struct txn_client *c)
{
    close_producer(c);
    close_consumer(c);
}

/* Otherwise the library looks the topic up a second after the first send. */
static void find_leaders(rd_kafka_t *producer)
{
    const struct rd_kafka_metadata *metadata = NULL;
    rd_kafka_topic_t *topic = rd_kafka_topic_new(producer, LOG_TOPIC, NULL);
    if (rd_kafka_metadata(producer, 0, topic, &metadata, CALL_MS) == RD_KAFKA_RESP_ERR_NO_ERROR) {
        rd_kafka_metadata_destroy(metadata);
    }
    rd_kafka_topic_destroy(topic);
}

void txn_client_connect(struct txn_client *c)
{
    if (c->producer != NULL) {
        return;
    }
    char id[32];
    (void)snprintf(id, sizeof(id), "jepsen-%u-%u", c->slot, c->n_vanished);
    const char *const pairs[] = {"connections.max.idle.ms",
                                 IDLE_MS,
                                 "transactional.id",
                                 id,
                                 "client.id",
                                 id,
                                 "transaction.timeout.ms",
                                 TIMEOUT_MS,
                                 NULL};
    rd_kafka_conf_t *conf = new_conf(c);
    rd_kafka_conf_set_dr_msg_cb(conf, on_delivery);
    if (kafka_producer_open(c->all, conf, pairs, &c->producer, &c->failure) != 0) {
        return;
    }
    find_leaders(c->producer);
    if (!succeeds(c, "init", rd_kafka_init_transactions(c->producer, CALL_MS))) {
        close_producer(c);
    }
}

void txn_client_join(struct txn_client *c)
{
    rd_kafka_conf_t *conf = new_conf(c);
    if (c->role == TXN_MEMBER) {
        rd_kafka_conf_set_rebalance_cb(conf, on_rebalance);
    }
    if (kafka_consumer_open(c->all, conf, c->group, &c->consumer, &c->failure) != 0) {
        return;
    }
    if (c->role == TXN_MEMBER) {
        (void)kafka_subscribe(c->consumer, &c->failure);
    } else if (c->role == TXN_OWNER) {
        set_membership(c, rd_kafka_consumer_group_metadata_new(c->group));
        (void)kafka_assign(c->consumer, ALL_KEYS, RD_KAFKA_OFFSET_STORED, &c->failure);
    } else {
        (void)kafka_assign(c->consumer, ALL_KEYS, RD_KAFKA_OFFSET_BEGINNING, &c->failure);
    }
}

/* --- Steps --- */

static void take_record(struct txn_client *c, struct txn_step *step, const rd_kafka_message_t *m)
{
    char text[32] = "";
    uint32_t key = (uint32_t)m->partition;
    if (c->first[key] < 0) {
        c->first[key] = m->offset;
    }
    if (has_failed(c)) { /* the record belongs to the next assignment, and is polled again */
        return;
    }
    if (m->len > 0) {
        memcpy(text, m->payload, m->len < sizeof(text) ? m->len : sizeof(text) - 1);
    }
    step->polled[step->n_polled++] =
        (struct log_record){.key = key, .offset = m->offset, .value = strtoll(text, NULL, 10)};
    c->op.next[key] = m->offset + 1;
}

static void poll_records(struct txn_client *c, struct txn_step *step)
{
    step->has_run = true;
    for (int wait_ms = POLL_MS; step->n_polled < TXN_POLL_MAX && !has_failed(c); wait_ms = 0) {
        rd_kafka_message_t *m = rd_kafka_consumer_poll(c->consumer, wait_ms);
        if (m == NULL) {
            return;
        }
        if (m->err == RD_KAFKA_RESP_ERR_NO_ERROR) {
            take_record(c, step, m);
        } else if (m->err == RD_KAFKA_RESP_ERR__BAD_MSG) {
            find(c, "unreadable", rd_kafka_message_errstr(m));
        } else {
            on_message(c->consumer, 0, "POLL", rd_kafka_message_errstr(m));
            c->is_stalled |= strstr(rd_kafka_message_errstr(m), "committed offset") != NULL;
        }
        rd_kafka_message_destroy(m);
    }
}

static void send_record(struct txn_client *c, struct log_record *record)
{
    char text[32];
    size_t n = str_print(text, sizeof(text), "%" PRId64, record->value);
    (void)succeeds(c, "send", kafka_send(c->producer, record->key, text, n, record));
}

static void await_sends(struct txn_client *c)
{
    if (!has_failed(c) && rd_kafka_flush(c->producer, CALL_MS) != RD_KAFKA_RESP_ERR_NO_ERROR) {
        fail(c, "send", "no answer");
    }
}

/* The keys whose offset is at least `min`. */
static rd_kafka_topic_partition_list_t *list_offsets(const int64_t offsets[LOG_KEYS], int64_t min)
{
    rd_kafka_topic_partition_list_t *list = rd_kafka_topic_partition_list_new(LOG_KEYS);
    for (int32_t k = 0; k < LOG_KEYS; k++) {
        if (offsets[k] >= min) {
            rd_kafka_topic_partition_list_add(list, LOG_TOPIC, k)->offset = offsets[k];
        }
    }
    return list;
}

static void send_offsets(struct txn_client *c)
{
    rd_kafka_topic_partition_list_t *list = list_offsets(c->op.next, 1);
    if (list->cnt > 0 && !has_failed(c)) {
        (void)succeeds(
            c, "offsets",
            rd_kafka_send_offsets_to_transaction(c->producer, list, c->membership, CALL_MS));
    }
    rd_kafka_topic_partition_list_destroy(list);
}

/* Sends are stored before a poll and before an abort, so that a faulty cluster can show them. */
static void run_steps(struct txn_client *c)
{
    for (unsigned i = 0; i < c->op.n_steps && !has_failed(c); i++) {
        struct txn_step *step = &c->op.steps[i];
        if (step->is_poll) {
            await_sends(c);
            poll_records(c, step);
        } else {
            send_record(c, &step->sent);
        }
    }
    send_offsets(c);
    await_sends(c);
}

/* --- Endings --- */

static bool has_effects(const struct txn_operation *op)
{
    for (unsigned i = 0; i < op->n_steps; i++) {
        if (!op->steps[i].is_poll || op->steps[i].n_polled > 0) {
            return true;
        }
    }
    return false;
}

static void commit_as_zombie(struct txn_client *c)
{
    rd_kafka_t *zombie = c->producer;
    c->producer = NULL;
    txn_client_connect(c);
    if (c->producer != NULL && has_effects(&c->op) &&
        succeeds(c, "zombie", rd_kafka_commit_transaction(zombie, CALL_MS))) {
        find(c, "not-fenced", "a producer has committed after another one took its id");
    }
    rd_kafka_destroy(zombie);
}

/* No error of a commit is definite, because an earlier attempt may have arrived. */
static enum history_type commit(struct txn_client *c, const char *call, int wait_ms)
{
    return succeeds(c, call, rd_kafka_commit_transaction(c->producer, wait_ms)) ? HISTORY_OK
                                                                                : HISTORY_INFO;
}

static enum history_type end(struct txn_client *c, enum txn_ending ending)
{
    switch (ending) {
    case TXN_COMMIT:
        return commit(c, "commit", CALL_MS);
    case TXN_HASTY:
        return commit(c, "hasty commit", HASTY_MS);
    case TXN_ABORT:
        if (!succeeds(c, "abort", rd_kafka_abort_transaction(c->producer, CALL_MS))) {
            close_producer(c);
        }
        break;
    case TXN_CRASH:
    case TXN_VANISH:
        c->n_vanished += ending == TXN_VANISH;
        close_producer(c);
        break;
    case TXN_ZOMBIE:
        commit_as_zombie(c);
        break;
    }
    return HISTORY_FAIL;
}

static bool seek(struct txn_client *c, rd_kafka_topic_partition_list_t *list)
{
    bool is_done = succeeds(c, "seek", rd_kafka_seek_partitions(c->consumer, list, CALL_MS));
    for (int i = 0; i < list->cnt; i++) {
        is_done = is_done && list->elems[i].err == RD_KAFKA_RESP_ERR_NO_ERROR;
    }
    return is_done;
}

/* An owner asks the cluster for its offsets, so its next poll shows what the abort did to them. */
static void rewind_consumer(struct txn_client *c)
{
    rd_kafka_topic_partition_list_t *list = list_offsets(c->first, 0);
    if (list->cnt > 0 && c->role == TXN_OWNER) {
        (void)kafka_assign(c->consumer, ALL_KEYS, RD_KAFKA_OFFSET_STORED, &c->failure);
    } else if (list->cnt > 0 && !seek(c, list)) {
        close_consumer(c);
    }
    rd_kafka_topic_partition_list_destroy(list);
}

void txn_client_perform(struct txn_client *c)
{
    for (unsigned k = 0; k < LOG_KEYS; k++) {
        c->first[k] = -1;
    }
    if (c->role == TXN_READER) {
        poll_records(c, &c->op.steps[0]);
        c->op.outcome = HISTORY_OK;
        return;
    }
    txn_client_connect(c);
    if (c->producer == NULL || !succeeds(c, "begin", rd_kafka_begin_transaction(c->producer))) {
        close_producer(c);
        c->op.outcome = HISTORY_FAIL;
        return;
    }
    run_steps(c);
    c->op.outcome = end(c, has_failed(c) ? TXN_ABORT : c->op.ending);
    if (c->op.outcome == HISTORY_INFO) {
        txn_client_close(c);
    } else if (c->is_stalled) {
        close_consumer(c);
    } else if (c->op.outcome == HISTORY_FAIL) {
        rewind_consumer(c);
    }
}
