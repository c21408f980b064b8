/* The workload `log-kafka`: the operations of log.c through Kafka's protocol, with librdkafka. The
 * library has its own threads; a timer takes their results into the loop. */
#include <librdkafka/rdkafka.h>
#include <pthread.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "jepsen/workloads/kafka_clients.h"
#include "jepsen/workloads/log_driver.h"

#define TICK_US        2000u
#define RECORDS_A_TICK 256
#define QUERY_MS       2000
#define VERSION_2_3    0x020300ff

struct client {
    rd_kafka_t *kafka;         /* NULL: a member that has not subscribed */
    rd_kafka_queue_t *commits; /* of a member: served also while it is paused */
    bool committed;            /* commit_result is not reported yet */
    rd_kafka_resp_err_t commit_result;
    bool has_failed; /* a send */
    bool dropped;    /* its callbacks are ignored */
    struct log_worker *worker;
    pthread_t destroyer;
    struct client *next_dropped;
};

struct all_clients {
    struct env_timer tick;
    struct kafka_clients kafka;
    bool started;
    struct client *dropped;
};

/* --- Callbacks --- */

static void on_message(const rd_kafka_t *kafka, int level, const char *facility, const char *text)
{
    const struct client *c = rd_kafka_opaque(kafka);
    const struct all_clients *all = c->worker->log->clients;
    kafka_clients_log(&all->kafka, kafka, level, facility, text);
}

/* No fault of the nodes may end an idempotent producer. */
static void on_error(rd_kafka_t *kafka, int code, const char *text, void *data)
{
    const struct client *c = data;
    (void)kafka;
    if (code == RD_KAFKA_RESP_ERR__FATAL && !c->dropped) {
        run_found(c->worker->log->run, "client-fatal", text);
    }
}

static void on_delivery(rd_kafka_t *kafka, const rd_kafka_message_t *m, void *data)
{
    struct client *c = data;
    (void)kafka;
    if (c->dropped) {
        return;
    }
    c->has_failed = m->err != RD_KAFKA_RESP_ERR_NO_ERROR;
    if (m->err == RD_KAFKA_RESP_ERR_NO_ERROR) {
        log_sent(c->worker, HISTORY_OK, m->offset, NULL);
    } else if (rd_kafka_message_status(m) == RD_KAFKA_MSG_STATUS_NOT_PERSISTED) {
        log_sent(c->worker, HISTORY_FAIL, -1, rd_kafka_err2name(m->err));
    } else {
        log_sent(c->worker, HISTORY_INFO, -1, rd_kafka_err2name(m->err));
    }
}

static void on_rebalance(rd_kafka_t *kafka, rd_kafka_resp_err_t what,
                         rd_kafka_topic_partition_list_t *partitions, void *data)
{
    const struct client *c = data;
    bool assigns = what == RD_KAFKA_RESP_ERR__ASSIGN_PARTITIONS;
    for (int i = 0; i < partitions->cnt && !c->dropped; i++) {
        uint32_t key = (uint32_t)partitions->elems[i].partition;
        (assigns ? log_key_assigned : log_key_revoked)(c->worker, key);
    }
    (void)rd_kafka_assign(kafka, assigns ? partitions : NULL);
}

static void on_committed(rd_kafka_t *kafka, rd_kafka_resp_err_t result,
                         rd_kafka_topic_partition_list_t *offsets, void *data)
{
    struct client *c = data;
    (void)kafka;
    for (int i = 0; offsets != NULL && i < offsets->cnt; i++) {
        if (result == RD_KAFKA_RESP_ERR_NO_ERROR) {
            result = offsets->elems[i].err;
        }
    }
    c->committed = true;
    c->commit_result = result;
}

/* --- Clients --- */

static int open_role(struct client *c, rd_kafka_conf_t *conf, struct error *err)
{
    static const char *const sender[] = {"enable.idempotence", "true", NULL};
    const struct all_clients *all = c->worker->log->clients;
    if (c->worker->role == LOG_SENDER) {
        rd_kafka_conf_set_dr_msg_cb(conf, on_delivery);
        return kafka_producer_open(&all->kafka, conf, sender, &c->kafka, err);
    }
    if (c->worker->role == LOG_READER) {
        return kafka_consumer_open(&all->kafka, conf, "unused", &c->kafka, err);
    }
    rd_kafka_conf_set_rebalance_cb(conf, on_rebalance);
    return kafka_consumer_open(&all->kafka, conf, LOG_GROUP, &c->kafka, err);
}

static int client_open(struct log_worker *w, struct error *err)
{
    struct client *c = calloc(1, sizeof(*c));
    if (c == NULL) {
        return error_set(err, WEIR_ENOMEM, "no memory");
    }
    c->worker = w;
    rd_kafka_conf_t *conf = rd_kafka_conf_new();
    rd_kafka_conf_set_opaque(conf, c);
    rd_kafka_conf_set_log_cb(conf, on_message);
    rd_kafka_conf_set_error_cb(conf, on_error);
    int rv = open_role(c, conf, err);
    if (rv != 0) {
        free(c);
        return rv;
    }
    if (w->role != LOG_SENDER) {
        c->commits = rd_kafka_queue_new(c->kafka);
    }
    w->client = c;
    return 0;
}

static void *destroy(void *data)
{
    struct client *c = data;
    if (c->commits != NULL) {
        rd_kafka_queue_destroy(c->commits);
    }
    rd_kafka_destroy_flags(c->kafka, RD_KAFKA_DESTROY_F_NO_CONSUMER_CLOSE);
    return NULL;
}

/* On a thread, because the library may wait for nodes that are cut off. */
static void client_drop(struct client *c)
{
    struct all_clients *all = c->worker->log->clients;
    c->dropped = true;
    if (pthread_create(&c->destroyer, NULL, destroy, c) != 0) {
        abort();
    }
    c->next_dropped = all->dropped;
    all->dropped = c;
}

static void client_close(struct log_worker *w)
{
    client_drop(w->client);
    w->client = NULL;
}

/* --- Operations --- */

static void send_record(struct log_worker *w, const char *text, size_t n)
{
    const struct client *c = w->client;
    rd_kafka_error_t *error = kafka_send(c->kafka, w->key, text, n, NULL);
    if (error != NULL) {
        log_sent(w, HISTORY_FAIL, -1, rd_kafka_error_name(error));
        rd_kafka_error_destroy(error);
    }
}

static int assign(struct log_worker *w, unsigned mask, struct error *err)
{
    const struct client *c = w->client;
    return kafka_assign(c->kafka, mask, RD_KAFKA_OFFSET_BEGINNING, err);
}

static int subscribe(struct log_worker *w, struct error *err)
{
    int rv = client_open(w, err);
    if (rv != 0) {
        return rv;
    }
    const struct client *c = w->client;
    return kafka_subscribe(c->kafka, err);
}

static void report_commit(struct log_worker *w, rd_kafka_resp_err_t code)
{
    if (code == RD_KAFKA_RESP_ERR_NO_ERROR) {
        log_committed(w, HISTORY_OK, NULL);
    } else if (code == RD_KAFKA_RESP_ERR_REBALANCE_IN_PROGRESS ||
               code == RD_KAFKA_RESP_ERR_ILLEGAL_GENERATION ||
               code == RD_KAFKA_RESP_ERR_UNKNOWN_MEMBER_ID) {
        log_committed(w, HISTORY_FAIL, rd_kafka_err2name(code));
    } else {
        log_committed(w, HISTORY_INFO, NULL);
    }
}

static void commit(struct log_worker *w)
{
    struct client *c = w->client;
    rd_kafka_topic_partition_list_t *offsets = rd_kafka_topic_partition_list_new(LOG_KEYS);
    for (int32_t k = 0; k < LOG_KEYS; k++) {
        if (w->held[k] && w->next[k] >= 0) {
            rd_kafka_topic_partition_list_add(offsets, LOG_TOPIC, k)->offset = w->next[k];
        }
    }
    bool is_empty = offsets->cnt == 0;
    rd_kafka_resp_err_t code = RD_KAFKA_RESP_ERR_NO_ERROR;
    if (!is_empty) {
        code = rd_kafka_commit_queue(c->kafka, offsets, c->commits, on_committed, c);
    }
    rd_kafka_topic_partition_list_destroy(offsets);
    if (is_empty || code != RD_KAFKA_RESP_ERR_NO_ERROR) {
        report_commit(w, code);
    }
}

static void drop(struct log_worker *w)
{
    client_close(w);
    log_dropped(w);
}

static bool read_end(const struct log *log, int32_t key, int64_t *ret_end)
{
    const struct client *c = log->workers[0].client;
    int64_t start = 0;
    return rd_kafka_query_watermark_offsets(c->kafka, LOG_TOPIC, key, &start, ret_end, QUERY_MS) ==
           RD_KAFKA_RESP_ERR_NO_ERROR;
}

/* Blocks the loop; no operation is open. */
static void read_ends(struct log *log)
{
    for (int32_t k = 0; k < LOG_KEYS; k++) {
        int64_t end = 0;
        bool is_read = read_end(log, k, &end);
        log_end_read(log, (uint32_t)k, is_read ? end : -1);
    }
}

/* --- Results --- */

/* A message that times out while its partition has no leader leaves a gap in the sequence, and
 * every broker answers the next one with error 45. librdkafka then begins a new epoch. But before
 * 2.3 it ends the producer instead if either message was once in a lost request. So a producer of
 * those versions is replaced after a failed send. */
static void serve_sender(struct log_worker *w)
{
    struct client *c = w->client;
    struct error err = {0};
    (void)rd_kafka_poll(c->kafka, 0);
    if (!c->has_failed || rd_kafka_version() >= VERSION_2_3) {
        return;
    }
    if (client_open(w, &err) == 0) {
        client_drop(c);
    } else {
        run_failed(w->log->run, err.text);
    }
}

static void serve_consumer(struct log_worker *w)
{
    struct client *c = w->client;
    unsigned n = 0;
    while (!w->paused && n < RECORDS_A_TICK) {
        rd_kafka_message_t *m = rd_kafka_consumer_poll(c->kafka, 0);
        if (m == NULL) {
            break;
        }
        if (m->err == RD_KAFKA_RESP_ERR_NO_ERROR) {
            log_take(w, (uint32_t)m->partition, m->offset, m->payload, m->len);
            n++;
        } else if (m->err == RD_KAFKA_RESP_ERR__BAD_MSG) {
            run_found(w->log->run, "unreadable", rd_kafka_message_errstr(m));
        } else {
            on_message(c->kafka, 0, "POLL", rd_kafka_message_errstr(m));
        }
        rd_kafka_message_destroy(m);
    }
    if (n > 0) {
        log_received(w);
    }
    (void)rd_kafka_queue_poll_callback(c->commits, 0);
    if (c->committed) {
        c->committed = false;
        report_commit(w, c->commit_result);
    }
}

static void on_tick(struct env_timer *timer)
{
    struct log *log = timer->data;
    struct all_clients *all = log->clients;
    int64_t end = 0;
    env_timer_start(timer, TICK_US, on_tick);
    if (!all->started && read_end(log, 0, &end)) { /* the run limits the total time */
        all->started = true;
        run_started(log->run);
    }
    for (unsigned i = 0; i < log->n; i++) {
        struct log_worker *w = &log->workers[i];
        if (w->role == LOG_SENDER) {
            serve_sender(w);
        } else if (w->client != NULL) {
            serve_consumer(w);
        }
    }
}

/* --- Start and end --- */

static int open_clients(struct log *log, struct error *err)
{
    struct all_clients *all = calloc(1, sizeof(*all));
    if (all == NULL) {
        return error_set(err, WEIR_ENOMEM, "no memory");
    }
    log->clients = all;
    int rv = kafka_clients_open(&all->kafka, log->run, err);
    rv = rv == 0 ? env_timer_init(run_env(log->run), &all->tick) : rv;
    for (unsigned i = 0; rv == 0 && i < log->n; i++) {
        if (log->workers[i].role != LOG_MEMBER) {
            rv = client_open(&log->workers[i], err);
        }
    }
    if (rv == 0) {
        all->tick.data = log;
        env_timer_start(&all->tick, 0, on_tick);
    }
    return rv;
}

static void close_clients(struct log *log)
{
    struct all_clients *all = log->clients;
    env_timer_close(&all->tick);
    for (unsigned i = 0; i < log->n; i++) {
        if (log->workers[i].client != NULL) {
            client_close(&log->workers[i]);
        }
    }
    while (all->dropped != NULL) {
        struct client *c = all->dropped;
        all->dropped = c->next_dropped;
        (void)pthread_join(c->destroyer, NULL);
        free(c);
    }
    kafka_clients_close(&all->kafka);
    free(all);
    log_closed(log);
}

static int start(struct run *run, void **ret_state, struct error *err)
{
    /* Each crash stops the whole group for a session timeout. */
    static const struct log_driver driver = {.crashes = 1000,
                                             .open = open_clients,
                                             .send = send_record,
                                             .assign = assign,
                                             .subscribe = subscribe,
                                             .commit = commit,
                                             .drop = drop,
                                             .read_ends = read_ends,
                                             .close = close_clients};
    return log_start(run, &driver, ret_state, err);
}

const struct workload workload_log_kafka = {
    .name = "log-kafka",
    .about = "the same through Kafka's protocol, with librdkafka",
    .checker = "kafka",
    .config = KAFKA_CONFIG,
    .roles = "log, api",
    .views = true,
    .kafka = true,
    .processes = 12,
    .pause_us = 10000,
    .start = start,
    .next = log_next,
    .final = log_final,
    .stop = log_stop,
};
