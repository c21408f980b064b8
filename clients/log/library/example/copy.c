/* Copies each record of one topic to another, exactly once. It may be killed at any time, and
 * several copies with different names share the work.
 *
 *   copy HOST:PORT SECRET NAME FROM TO [ca.pem client.pem client.key] */
#include <stdio.h>
#include <stdlib.h>
#include <uv.h>

#include "base/env_uv.h"
#include "clients/log/weir_log.h"
#include "net/tls.h"

#define COMMIT_EVERY_US 100000
#define TIMEOUT_MS      10000
/* Together with one array of records, this stays below the client's inflight_bytes_max. */
#define COMMIT_BYTES (4U << 20U)
#define RECORD_BYTES 64 /* besides its key and value */

struct copy {
    struct weir_client *client;
    struct env_timer timer;
    const char *to;
    size_t bytes; /* of this transaction */
};

static void check(int status, const char *text)
{
    if (status != 0) {
        (void)fprintf(stderr, "copy: %s (%s)\n", text, error_name(status));
        _Exit(1);
    }
}

/* Ends the program if the same records would fail again. */
static void report(int status, const char *text)
{
    if (status == WEIR_ETOOBIG || status == WEIR_EINVAL || status == WEIR_EAUTH ||
        status == WEIR_ENOTFOUND || status == WEIR_ERANGE) {
        check(status, text);
    } else if (status != 0) {
        (void)fprintf(stderr, "copy: %s\n", text);
    }
}

static void begin(struct copy *c);

/* After a failure, the group delivers again whatever is not committed. */
static void on_ended(void *data, int status, const char *text)
{
    report(status, text);
    begin(data);
}

/* The group delivers nothing until the next transaction is open. */
static void commit(struct copy *c)
{
    env_timer_stop(&c->timer);
    c->bytes = 0;
    check(weir_transaction_commit(c->client, on_ended, c), "commit");
}

static void on_timer(struct env_timer *timer)
{
    commit(timer->data);
}

static void on_begun(void *data, int status, const char *text)
{
    struct copy *c = data;
    check(status, text);
    env_timer_start(&c->timer, COMMIT_EVERY_US, on_timer);
}

static void begin(struct copy *c)
{
    check(weir_transaction_begin(c->client, TIMEOUT_MS, on_begun, c), "begin");
}

static void on_produced(struct weir_produce *req, int status)
{
    (void)status; /* the commit reports a failure */
    free(req);
}

static void produce(struct copy *c, const struct batch_record *r)
{
    size_t key_len = r->key != NULL ? (size_t)r->key_len : 0;
    size_t value_len = r->value != NULL ? (size_t)r->value_len : 0;
    struct weir_produce *req = malloc(sizeof(*req));
    check(req != NULL ? 0 : WEIR_ENOMEM, "produce");
    int rc = weir_produce(c->client, c->to, r->key != NULL ? WEIR_PARTITION_BY_KEY : 0, r->key,
                          key_len, r->value, value_len, req, on_produced);
    if (rc != 0) {
        free(req);
    }
    if (rc == WEIR_EBUSY) { /* any other error fails the commit */
        check(rc, "the records exceed inflight_bytes_max");
    }
    c->bytes += key_len + value_len + RECORD_BYTES;
}

static void on_records(void *data, struct weir_group *g, const char *topic, uint32_t partition,
                       const struct batch_record *records, unsigned n, int64_t high_watermark)
{
    struct copy *c = data;
    (void)g;
    (void)topic;
    (void)partition;
    (void)high_watermark;
    for (unsigned i = 0; i < n; i++) {
        produce(c, &records[i]);
    }
    if (c->bytes >= COMMIT_BYTES) {
        commit(c);
    }
}

static void on_failed(void *data, struct weir_group *g, int status, const char *text)
{
    (void)data;
    (void)g;
    check(status, text);
}

int main(int argc, char **argv)
{
    if (argc != 6 && argc != 9) {
        (void)fprintf(stderr, "usage: %s HOST:PORT SECRET NAME FROM TO [CA CERT KEY]\n", argv[0]);
        return 2;
    }
    const char *const seeds[] = {argv[1]}, *const topics[] = {argv[4]};
    struct copy c = {.to = argv[5]};
    struct weir_client_options options = {
        .seeds = seeds, .n_seeds = 1, .secret = argv[2], .producer_name = argv[3]};
    const struct weir_group_options member = {.group = c.to, .topics = topics, .n_topics = 1};
    const struct weir_group_events events = {
        .data = &c, .records = on_records, .failed = on_failed};
    struct weir_group *group = NULL;
    struct env *env = NULL;
    struct error err = {0};
    check(env_uv_new(uv_default_loop(), &env, &err), err.text);
    if (argc == 9) {
        const struct tls_files files = {.ca = argv[6], .cert = argv[7], .key = argv[8]};
        struct tls_net *tls = NULL;
        check(tls_net_new(env, &files, &tls, &err), err.text);
        options.sockets = tls_net_env(tls);
    }
    check(weir_client_new(env, &options, &c.client, &err), err.text);
    check(weir_group_join_transactional(c.client, &member, &events, &group, &err), err.text);
    check(env_timer_init(env, &c.timer), "timer");
    c.timer.data = &c;
    begin(&c);
    return uv_run(uv_default_loop(), UV_RUN_DEFAULT);
}
