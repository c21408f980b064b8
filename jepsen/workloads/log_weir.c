/* The workload `log`: the operations of log.c with Weir's own client. */
#include <stdio.h>
#include <stdlib.h>

#include "jepsen/workloads/clients.h"
#include "jepsen/workloads/log_driver.h"

struct client {
    struct weir_client *weir;
    struct weir_produce produce;
    struct weir_consumer *consumers[LOG_KEYS];
    struct weir_group *group;
    struct weir_group_commit commit;
};

struct all_clients {
    struct clients *pool;
    struct weir_offsets_req offsets[LOG_KEYS];
    struct weir_topic_req topic;
    struct client at[];
};

/* --- Sending --- */

static void on_produced(struct weir_produce *req, int status)
{
    if (status == 0) {
        log_sent(req->data, HISTORY_OK, req->offset, NULL);
    } else {
        log_sent(req->data, status == WEIR_EUNKNOWN ? HISTORY_INFO : HISTORY_FAIL, -1,
                 error_name(status));
    }
}

static void send_record(struct log_worker *w, const char *text, size_t n)
{
    struct client *c = w->client;
    c->produce.data = w;
    int rv = weir_produce(c->weir, LOG_TOPIC, w->key, NULL, 0, text, n, &c->produce, on_produced);
    if (rv != 0) {
        log_sent(w, HISTORY_FAIL, -1, error_name(rv));
    }
}

/* --- Reading --- */

static void set_paused(struct log_worker *w)
{
    struct client *c = w->client;
    for (unsigned k = 0; k < LOG_KEYS; k++) {
        if (c->consumers[k] != NULL) {
            (w->paused ? weir_consumer_pause : weir_consumer_resume)(c->consumers[k]);
        }
    }
    if (c->group != NULL) {
        (w->paused ? weir_group_pause : weir_group_resume)(c->group);
    }
}

static void take_records(struct log_worker *w, uint32_t key, const struct batch_record *records,
                         unsigned n)
{
    for (unsigned i = 0; i < n; i++) {
        size_t len = records[i].value_len > 0 ? (size_t)records[i].value_len : 0;
        log_take(w, key, records[i].offset.v, records[i].value, len);
    }
    log_received(w);
}

static void on_records(void *data, struct weir_consumer *consumer,
                       const struct batch_record *records, unsigned n, int64_t high_watermark)
{
    struct log_worker *w = data;
    const struct client *c = w->client;
    (void)high_watermark;
    for (uint32_t k = 0; k < LOG_KEYS; k++) {
        if (c->consumers[k] == consumer) {
            take_records(w, k, records, n);
        }
    }
}

static void on_failed(void *data, struct weir_consumer *consumer, int status, const char *text)
{
    struct log_worker *w = data;
    char why[256];
    (void)consumer;
    (void)snprintf(why, sizeof(why), "a consumer stopped: %s: %s", error_name(status), text);
    if (status == WEIR_ECORRUPT) {
        run_found(w->log->run, "unreadable", why);
    } else {
        run_found(w->log->run, "consumer-stopped", why);
    }
}

static void close_consumers(struct client *c)
{
    for (unsigned k = 0; k < LOG_KEYS; k++) {
        if (c->consumers[k] != NULL) {
            weir_consumer_close(c->consumers[k]);
            c->consumers[k] = NULL;
        }
    }
}

static int assign(struct log_worker *w, unsigned mask, struct error *err)
{
    struct weir_consumer_events events = {.data = w, .records = on_records, .failed = on_failed};
    struct client *c = w->client;
    int rv = 0;
    close_consumers(c);
    for (uint32_t k = 0; k < LOG_KEYS && rv == 0; k++) {
        if ((mask >> k & 1) != 0) {
            rv = weir_consume(c->weir, LOG_TOPIC, k, WEIR_OFFSET_BEGIN, &events, &c->consumers[k],
                              err);
        }
    }
    return rv;
}

/* --- The group --- */

static void on_assigned(void *data, struct weir_group *g, const char *topic, uint32_t partition,
                        int64_t offset)
{
    (void)g;
    (void)topic;
    (void)offset;
    log_key_assigned(data, partition);
}

static void on_revoked(void *data, struct weir_group *g, const char *topic, uint32_t partition)
{
    (void)g;
    (void)topic;
    log_key_revoked(data, partition);
}

static void on_group_records(void *data, struct weir_group *g, const char *topic,
                             uint32_t partition, const struct batch_record *records, unsigned n,
                             int64_t high_watermark)
{
    (void)g;
    (void)topic;
    (void)high_watermark;
    take_records(data, partition, records, n);
}

static void on_group_failed(void *data, struct weir_group *g, int status, const char *text)
{
    (void)g;
    on_failed(data, NULL, status, text);
}

static int subscribe(struct log_worker *w, struct error *err)
{
    static const char *const topics[] = {LOG_TOPIC};
    struct client *c = w->client;
    struct weir_group_options options = {.group = LOG_GROUP,
                                         .topics = topics,
                                         .n_topics = 1,
                                         .from = WEIR_OFFSET_BEGIN,
                                         .session_ms = LOG_SESSION_MS,
                                         .no_auto_commit = true,
                                         .manual = true};
    struct weir_group_events events = {.data = w,
                                       .assigned = on_assigned,
                                       .revoked = on_revoked,
                                       .records = on_group_records,
                                       .failed = on_group_failed};
    return weir_group_join(c->weir, &options, &events, &c->group, err);
}

static void polled(struct log_worker *w, uint32_t key)
{
    struct client *c = w->client;
    weir_group_done(c->group, LOG_TOPIC, key, w->next[key]);
}

static void on_committed(struct weir_group_commit *req, int status)
{
    if (status != WEIR_ECLOSED) { /* the end of the run */
        log_committed(req->data, status == 0 ? HISTORY_OK : HISTORY_INFO, NULL);
    }
}

static void commit(struct log_worker *w)
{
    struct client *c = w->client;
    c->commit.data = w;
    weir_group_commit(c->group, &c->commit, on_committed);
}

static void on_dropped(void *data)
{
    struct log_worker *w = data;
    struct all_clients *all = w->log->clients;
    struct client *c = w->client;
    c->weir = clients_of(all->pool, w->p->slot);
    log_dropped(w);
}

static void drop(struct log_worker *w)
{
    struct all_clients *all = w->log->clients;
    struct client *c = w->client;
    c->group = NULL;
    clients_drop(all->pool, w->p->slot, on_dropped, w);
}

/* --- Start and end --- */

static void on_offsets(struct weir_offsets_req *req, int status)
{
    struct log *log = req->data;
    const struct all_clients *all = log->clients;
    log_end_read(log, (uint32_t)(req - all->offsets), status == 0 ? req->high_watermark : -1);
}

static void read_ends(struct log *log)
{
    struct all_clients *all = log->clients;
    for (uint32_t k = 0; k < LOG_KEYS; k++) {
        all->offsets[k].data = log;
        int rv = weir_offsets(all->at[0].weir, LOG_TOPIC, k, true, &all->offsets[k], on_offsets);
        if (rv != 0) {
            run_failed(log->run, error_name(rv));
        }
    }
}

static void on_topic(struct weir_topic_req *req, int status, uint32_t n)
{
    struct log *log = req->data;
    struct all_clients *all = log->clients;
    if (status == WEIR_ECLOSED) { /* the end of the run */
        return;
    }
    if (status == WEIR_ETIMEOUT) { /* the run limits the total time */
        weir_topic(all->at[0].weir, LOG_TOPIC, &all->topic, on_topic);
        return;
    }
    if (status != 0 || n != LOG_KEYS) {
        run_found(log->run, "topic-missing", "the topic is missing");
    }
    run_started(log->run);
}

static int open_clients(struct log *log, struct error *err)
{
    struct all_clients *all = calloc(1, sizeof(*all) + log->n * sizeof(all->at[0]));
    if (all == NULL) {
        return error_set(err, WEIR_ENOMEM, "no memory");
    }
    log->clients = all;
    int rv = clients_open(log->run, &all->pool, err);
    for (unsigned i = 0; rv == 0 && i < log->n; i++) {
        log->workers[i].client = &all->at[i];
        all->at[i].weir = clients_of(all->pool, i);
        rv = all->at[i].weir == NULL ? error_set(err, WEIR_ENOMEM, "no memory") : 0;
    }
    if (rv == 0) {
        all->topic.data = log;
        weir_topic(all->at[0].weir, LOG_TOPIC, &all->topic, on_topic);
    }
    return rv;
}

static void on_closed(void *data)
{
    struct log *log = data;
    free(log->clients);
    log_closed(log);
}

static void close_clients(struct log *log)
{
    struct all_clients *all = log->clients;
    for (unsigned i = 0; i < log->n; i++) {
        close_consumers(&all->at[i]);
    }
    clients_close(all->pool, on_closed, log);
}

static int start(struct run *run, void **ret_state, struct error *err)
{
    static const struct log_driver driver = {.crashes = 150,
                                             .keeps_order = true,
                                             .open = open_clients,
                                             .send = send_record,
                                             .assign = assign,
                                             .subscribe = subscribe,
                                             .pause = set_paused,
                                             .polled = polled,
                                             .commit = commit,
                                             .drop = drop,
                                             .read_ends = read_ends,
                                             .close = close_clients};
    return log_start(run, &driver, ret_state, err);
}

const struct workload workload_log = {
    .name = "log",
    .about = "sends, polls and consumer groups; idempotent producers",
    .checker = "kafka",
    .config = LOG_CONFIG,
    .roles = "log, api",
    .views = true,
    .processes = 12,
    .pause_us = 10000,
    .start = start,
    .next = log_next,
    .final = log_final,
    .stop = log_stop,
};
