/* What a user of the log can make a broker do through Weir's own protocol. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <string.h>

#include <cmocka.h>

#include "clients/log/user.h"
#include "harness.h"
#include "nodes/broker/topics/change.h"
#include "proto/access_rule.h"

#define USER        "shop"
#define PASSWORD    "a password"
#define TOPIC       "one"
#define LARGE_BYTES (900U << 10)
#define HASHES      200
#define CHANGES     200
#define ROUNDS_MAX  50

static struct harness h;
static struct link_user *user;

/* --- A user and its connections --- */

static void add_user(void)
{
    struct scram_keys keys = {.iterations = SCRAM_ITERATIONS_MIN, .salt_len = SCRAM_SALT_SIZE};
    Weir__AccessKeys key_message;
    Weir__AccessKeys *key_list[] = {&key_message};
    Weir__AccessUserChange change = WEIR__ACCESS_USER_CHANGE__INIT;
    Weir__AccessUserChange *changes[] = {&change};
    Weir__AccessRule rule = WEIR__ACCESS_RULE__INIT;
    Weir__AccessRule *rules[] = {&rule};
    Weir__AccessChange m = WEIR__ACCESS_CHANGE__INIT;
    struct answer a = {.status = WEIR_ETIMEOUT};
    scram_keys_from_password(SCRAM_SHA256, PASSWORD, &keys);
    access_keys_to_message(SCRAM_SHA256, &keys, &key_message);
    change.name = rule.user = message_text(USER);
    change.keys = key_list;
    rule.host = message_text(ACCESS_EVERY);
    rule.resource = ACCESS_TOPIC;
    rule.name = message_text(TOPIC);
    rule.prefixed = true;
    rule.operation = ACCESS_ALL;
    m.users = changes;
    m.additions = rules;
    change.n_keys = m.n_users = m.n_additions = 1;
    while (a.status != 0) {
        struct broker_link *link = harness_link(&h, 0);
        harness_ask(&h, link, BROKER_ACCESS_CHANGE, &m.base, NULL, 0, BROKER_ACCESS_CHANGED, &a);
        harness_close_link(&h, link);
        assert_int_not_equal(a.status, WEIR_EINVAL);
    }
    bytes_close(&a.attachment);
}

static int open_cluster(void **state)
{
    (void)state;
    harness_open(&h, "log.topic = meta partitions=1\nlog.batch_kib_max = 2048\n");
    harness_until_bootstrapped(&h);
    add_user();
    return link_user_new(USER, PASSWORD, &user, NULL);
}

static int close_cluster(void **state)
{
    (void)state;
    link_user_free(user);
    harness_close(&h);
    return 0;
}

static struct {
    struct broker_link *link; /* NULL: it has closed */
    bool has_news;
} session;

static void on_ready(void *data, struct broker_link *link, const Weir__BrokerWelcome *welcome)
{
    (void)data;
    (void)link;
    (void)welcome;
    session.has_news = true;
}

static void on_closed(void *data, struct broker_link *link, const struct error *why)
{
    (void)data;
    (void)link;
    (void)why;
    session.link = NULL;
    session.has_news = true;
}

/* At the leader, which may learn of the user later. */
static void log_in(void)
{
    const struct broker_link_events events = {.ready = on_ready, .closed = on_closed};
    while (session.link == NULL) {
        uint16_t port = h.broker_port[harness_leader(&h)];
        session.has_news = false;
        assert_int_equal(broker_link_open(h.env, NULL, "127.0.0.1", port, "", "test", &events,
                                          &session.link, NULL),
                         0);
        broker_link_log_in(session.link, user);
        harness_run_until(&h, &session.has_news);
    }
}

static void log_out(void)
{
    if (session.link != NULL) {
        harness_close_link(&h, session.link);
        session.link = NULL;
    }
}

/* Stores one record that has the time 1000. Returns its offset. */
static int64_t store(size_t value_size)
{
    Weir__BrokerProduce m = WEIR__BROKER_PRODUCE__INIT;
    struct answer a = {.status = WEIR_ENOTLEADER};
    struct bytes batch;
    m.topic = message_text(TOPIC);
    m.has_times = true;
    bytes_init(&batch, SIZE_MAX);
    harness_batch(&batch, 1, value_size);
    while (a.status != 0) {
        log_in();
        harness_ask(&h, session.link, BROKER_PRODUCE, &m.base, batch.data, batch.len,
                    BROKER_PRODUCED, &a);
        log_out();
    }
    bytes_close(&batch);
    bytes_close(&a.attachment);
    return a.produced.base_offset;
}

/* --- Tests --- */

static void fetch_without_a_form__is_not_converted(void **state)
{
    Weir__BrokerFetch m = WEIR__BROKER_FETCH__INIT;
    struct answer a = {0};
    struct batch_info info;
    (void)state;
    m.topic = message_text(TOPIC);
    m.offset = store(10);
    m.bytes_max = 1;
    while (a.attachment.len == 0) {
        log_in();
        harness_ask(&h, session.link, BROKER_FETCH, &m.base, NULL, 0, BROKER_FETCHED, &a);
        log_out();
    }
    assert_int_equal(batch_parse(a.attachment.data, a.attachment.len, &info, NULL), 0);
    assert_int_equal(info.max_timestamp_ms, 1000);
    bytes_close(&a.attachment);
}

struct burst {
    struct broker_request produce, hashes[HASHES];
    unsigned n_hashed;
    bool is_overtaken; /* the record was acknowledged before the last hash */
};

static void on_hashed(struct broker_request *req, int status, const struct frame *reply,
                      const ProtobufCMessage *head)
{
    struct burst *b = req->data;
    (void)reply;
    (void)head;
    assert_int_not_equal(status, WEIR_ERANGE);
    b->n_hashed++;
}

static void on_produced(struct broker_request *req, int status, const struct frame *reply,
                        const ProtobufCMessage *head)
{
    struct burst *b = req->data;
    (void)reply;
    (void)head;
    b->is_overtaken = status == 0 && b->n_hashed < HASHES;
    session.has_news = true;
}

/* A record and many hashes in one write. The link closes while the hashes may still wait. */
static bool record_overtakes(const Weir__BrokerHashRequest *hash)
{
    static struct burst b;
    Weir__BrokerProduce produce = WEIR__BROKER_PRODUCE__INIT;
    struct bytes batch;
    b = (struct burst){.produce.data = &b};
    produce.topic = message_text(TOPIC);
    bytes_init(&batch, SIZE_MAX);
    harness_batch(&batch, 1, 10);
    log_in();
    assert_int_equal(broker_link_request(session.link, BROKER_PRODUCE, &produce.base, batch.data,
                                         batch.len, BROKER_PRODUCED, &b.produce, on_produced),
                     0);
    for (unsigned i = 0; i < HASHES; i++) {
        b.hashes[i].data = &b;
        assert_int_equal(broker_link_request(session.link, BROKER_HASH_REQUEST, &hash->base, NULL,
                                             0, BROKER_HASH, &b.hashes[i], on_hashed),
                         0);
    }
    session.has_news = false;
    harness_run_until(&h, &session.has_news);
    log_out();
    bytes_close(&batch);
    return b.is_overtaken;
}

static uint64_t commit_index(void)
{
    Weir__BrokerStatusRequest m = WEIR__BROKER_STATUS_REQUEST__INIT;
    struct answer a = {0};
    struct broker_link *link = harness_link(&h, harness_leader(&h));
    harness_ask(&h, link, BROKER_STATUS_REQUEST, &m.base, NULL, 0, BROKER_STATUS, &a);
    harness_close_link(&h, link);
    bytes_close(&a.attachment);
    return a.commit_index;
}

static void many_costly_requests__let_the_log_commit_between_them(void **state)
{
    Weir__BrokerHashRequest hash = WEIR__BROKER_HASH_REQUEST__INIT;
    (void)state;
    (void)store(LARGE_BYTES);
    hash.topic = message_text(TOPIC);
    hash.first_index = 1;
    hash.bytes_max = UINT32_MAX;
    while (hash.last_index == 0) {
        hash.last_index = commit_index();
    }
    for (unsigned round = 0; !record_overtakes(&hash); round++) {
        assert_true(round < ROUNDS_MAX);
    }
}

static struct answer ask_hash(const Weir__BrokerHashRequest *m)
{
    struct answer a = {.status = WEIR_ETIMEOUT};
    while (a.status != 0) {
        log_in();
        harness_ask(&h, session.link, BROKER_HASH_REQUEST, &m->base, NULL, 0, BROKER_HASH, &a);
        log_out();
    }
    bytes_close(&a.attachment);
    return a;
}

static void hash__covers_megabytes_and_keeps_its_limit(void **state)
{
    Weir__BrokerHashRequest m = WEIR__BROKER_HASH_REQUEST__INIT;
    (void)state;
    m.topic = message_text(TOPIC);
    m.first_index = commit_index() + 1;
    for (unsigned i = 0; i < 3; i++) {
        (void)store(LARGE_BYTES / 2);
    }
    while (m.last_index < m.first_index + 2) {
        m.last_index = commit_index();
    }
    m.bytes_max = UINT32_MAX;
    assert_int_equal(ask_hash(&m).hash_last, m.last_index);
    m.bytes_max = LARGE_BYTES;
    assert_in_range(ask_hash(&m).hash_last, m.first_index + 1, m.last_index - 1);
}

static void on_found(struct broker_request *req, int status, const struct frame *reply,
                     const ProtobufCMessage *head)
{
    unsigned *n_open = req->data;
    (void)reply;
    (void)head;
    assert_int_not_equal(status, WEIR_EBUSY);
    session.has_news = --*n_open == 0;
}

/* The first ones read a large batch off the loop, so the others pile up. */
static void thousands_of_searches__wait_and_are_not_refused(void **state)
{
    enum { N = 3000, SLOW = 50, COSTLY_BYTES = 1100 << 10 };
    static struct broker_request requests[N];
    static unsigned n_open = N;
    Weir__BrokerOffsetsRequest m = WEIR__BROKER_OFFSETS_REQUEST__INIT;
    (void)state;
    (void)store(COSTLY_BYTES);
    m.topic = message_text(TOPIC);
    m.by_time = m.by_record_time = true;
    log_in();
    for (unsigned i = 0; i < N; i++) {
        m.time_ms = i < SLOW ? 1000 : INT64_MAX;
        requests[i].data = &n_open;
        assert_int_equal(broker_link_request(session.link, BROKER_OFFSETS_REQUEST, &m.base, NULL, 0,
                                             BROKER_OFFSETS, &requests[i], on_found),
                         0);
    }
    session.has_news = false;
    harness_run_until(&h, &session.has_news);
    log_out();
}

/* The first and the last change name the same topic, and so do all of the second part. */
static bool is_repeated(size_t i)
{
    return i == 0 || i == CHANGES - 1 || i / TOPIC_USER_CHANGES_MAX == 1;
}

static void on_changed(struct broker_request *req, int status, const struct frame *reply,
                       const ProtobufCMessage *head)
{
    const Weir__BrokerTopicChange *asked = req->data;
    const Weir__BrokerTopicChanged *m = (const Weir__BrokerTopicChanged *)head;
    (void)reply;
    assert_int_equal(status, 0);
    assert_int_equal(m->n_results, CHANGES);
    for (size_t i = 0; i < CHANGES; i++) {
        assert_int_equal(m->results[i]->outcome,
                         is_repeated(i) ? TOPIC_BAD_REQUEST : TOPIC_UNKNOWN);
        assert_non_null(
            strstr(m->results[i]->text, is_repeated(i) ? "twice" : asked->changes[i]->name));
    }
    session.has_news = true;
}

static void many_topic_changes__have_their_own_results_across_parts(void **state)
{
    Weir__BrokerTopicChange m = WEIR__BROKER_TOPIC_CHANGE__INIT;
    Weir__TopicChange changes[CHANGES], *list[CHANGES];
    char names[CHANGES][16];
    struct broker_request request = {.data = &m};
    (void)state;
    for (unsigned i = 0; i < CHANGES; i++) {
        (void)snprintf(names[i], sizeof(names[i]), TOPIC "%03u", is_repeated(i) ? 0 : i);
        weir__topic_change__init(&changes[i]);
        changes[i].action = TOPIC_DELETE;
        changes[i].name = names[i];
        list[i] = &changes[i];
    }
    m.changes = list;
    m.n_changes = CHANGES;
    m.timeout_ms = 300000;
    log_in();
    assert_int_equal(broker_link_request(session.link, BROKER_TOPIC_CHANGE, &m.base, NULL, 0,
                                         BROKER_TOPIC_CHANGED, &request, on_changed),
                     0);
    session.has_news = false;
    harness_run_until(&h, &session.has_news);
    log_out();
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(thousands_of_searches__wait_and_are_not_refused),
        cmocka_unit_test(many_topic_changes__have_their_own_results_across_parts),
        cmocka_unit_test(hash__covers_megabytes_and_keeps_its_limit),
        cmocka_unit_test(fetch_without_a_form__is_not_converted),
        cmocka_unit_test(many_costly_requests__let_the_log_commit_between_them),
    };
    return cmocka_run_group_tests(tests, open_cluster, close_cluster);
}
