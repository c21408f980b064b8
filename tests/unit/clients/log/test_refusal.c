#include <errno.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "clients/log/client_priv.h"
#include "harness.h"

#define PATIENT_MS 600000

struct outcome {
    bool is_done;
    int status;
};

static struct harness h;
static struct weir_client *client;

static void note(void *data, int status)
{
    struct outcome *o = data;
    assert_false(o->is_done);
    *o = (struct outcome){.is_done = true, .status = status};
}

static int status_of(const struct outcome *o)
{
    harness_run_until(&h, &o->is_done);
    return o->status;
}

static void on_consumer_failed(void *data, struct weir_consumer *c, int status, const char *text)
{
    assert_string_not_equal(text, "");
    weir_consumer_close(c);
    note(data, status);
}

static void on_group_failed(void *data, struct weir_group *g, int status, const char *text)
{
    assert_string_not_equal(text, "");
    weir_group_close(g, NULL, NULL);
    note(data, status);
}

static void on_commit(struct weir_group_commit *req, int status)
{
    note(req->data, status);
}

static void on_offsets(struct weir_offsets_req *req, int status)
{
    note(req->data, status);
}

static void on_topic(struct weir_topic_req *req, int status, uint32_t n_partitions)
{
    (void)n_partitions;
    note(req->data, status);
}

static void on_begun(void *data, int status, const char *text)
{
    (void)text;
    note(data, status);
}

static void skip_the_wait(void)
{
    while (client->refusal.due_ns == 0) {
        (void)uv_run(&h.loop, UV_RUN_ONCE);
    }
    client->refusal.due_ns = 1;
    client_refusal_update(client);
}

static void expect_all_work_to_fail(int status)
{
    enum { CONSUMER, GROUP, COMMIT, OFFSETS, TOPIC, TRANSACTION, KINDS };
    struct outcome of[KINDS] = {0};
    const struct weir_consumer_events reads = {.data = &of[CONSUMER], .failed = on_consumer_failed};
    const struct weir_group_events joins = {.data = &of[GROUP], .failed = on_group_failed};
    const char *name = "many";
    const struct weir_group_options options = {.group = "g", .topics = &name, .n_topics = 1};
    struct weir_group_commit commit = {.data = &of[COMMIT]};
    struct weir_offsets_req offsets = {.data = &of[OFFSETS]};
    struct weir_topic_req topic = {.data = &of[TOPIC]};
    struct weir_consumer *consumer = NULL;
    struct weir_group *group = NULL;
    assert_int_equal(weir_consume(client, name, 0, 0, &reads, &consumer, NULL), 0);
    assert_int_equal(weir_group_join(client, &options, &joins, &group, NULL), 0);
    weir_group_commit(group, &commit, on_commit);
    assert_int_equal(weir_offsets(client, name, 0, true, &offsets, on_offsets), 0);
    weir_topic(client, "unknown", &topic, on_topic);
    assert_int_equal(weir_transaction_begin(client, 0, on_begun, &of[TRANSACTION]), 0);
    skip_the_wait();
    for (unsigned i = 0; i < KINDS; i++) {
        assert_int_equal(status_of(&of[i]), status);
    }
    assert_int_equal(harness_produce(&h, client, "one", 0), status);
}

static void begin(const char *secret)
{
    const struct weir_client_options options = {
        .secret = secret, .producer_name = "writer", .timeout_ms = PATIENT_MS};
    harness_open(&h, "log.topic = meta partitions=1\n");
    harness_until_bootstrapped(&h);
    client = harness_client(&h, &options);
}

static void end(void)
{
    harness_free_client(&h, client);
    harness_close(&h);
}

static void another_cluster__fails_all_work(void **state)
{
    (void)state;
    begin(NULL);
    assert_int_equal(harness_produce(&h, client, "one", 0), 0);
    client->binding.id++;
    while (client_is_connected(client)) {
        client_refresh(client); /* a broker may have learned its cluster's id late */
        (void)uv_run(&h.loop, UV_RUN_ONCE);
    }
    expect_all_work_to_fail(WEIR_ECONFIG);
    end();
}

static void wrong_secret__fails_all_work(void **state)
{
    (void)state;
    begin("another secret, wrong");
    expect_all_work_to_fail(WEIR_EAUTH);
    end();
}

/* The refusal that follows from these lasting states of the links; 0 is a connected one. */
static int verdict_on(int first, int second, int third)
{
    const int codes[HARNESS_NODES] = {first, second, third};
    for (unsigned i = 0; i < HARNESS_NODES; i++) {
        client->brokers[i]->trouble_code = codes[i];
        client->brokers[i]->ready = codes[i] == 0;
    }
    client->refusal.due_ns = 1;
    client_refusal_update(client);
    return client_refusal(client) != NULL ? client_refusal(client)->code : 0;
}

static void outage_or_one_odd_broker__is_no_refusal(void **state)
{
    (void)state;
    begin(NULL);
    while (client->n_nodes < HARNESS_NODES || !client->brokers[0]->ready ||
           !client->brokers[1]->ready || !client->brokers[2]->ready) {
        (void)uv_run(&h.loop, UV_RUN_ONCE);
    }
    assert_int_equal(verdict_on(WEIR_ECONFIG, -ECONNREFUSED, WEIR_ETIMEOUT), WEIR_ECONFIG);
    assert_int_equal(verdict_on(WEIR_ECLOSED, -ECONNREFUSED, WEIR_ETIMEOUT), 0);
    assert_int_equal(verdict_on(WEIR_EPROTO, WEIR_EPROTO, 0), WEIR_EPROTO);
    assert_int_equal(verdict_on(WEIR_ECONFIG, -ECONNREFUSED, 0), 0);
    assert_int_equal(verdict_on(WEIR_ECONFIG, 0, 0), 0);
    assert_int_equal(verdict_on(WEIR_ECONFIG, -ECONNREFUSED, WEIR_ETIMEOUT), 0);
    assert_int_equal(verdict_on(WEIR_ECONFIG, WEIR_ECONFIG, WEIR_ETIMEOUT), WEIR_ECONFIG);
    client_ignore_refusals(client);
    assert_int_equal(verdict_on(WEIR_EAUTH, WEIR_EAUTH, WEIR_EAUTH), 0);
    end();
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(another_cluster__fails_all_work),
        cmocka_unit_test(wrong_secret__fails_all_work),
        cmocka_unit_test(outage_or_one_odd_broker__is_no_refusal),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
