/* Produce and InitProducerId, with hand-made requests. A leader may change at any time, so a test
 * that needs one leader throughout starts again after such an error. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>

#include <cmocka.h>

#include "kafka_records.h"
#include "log/producers.h"

#define HOUR_MS 3600000LL

static struct harness h;
static struct kafka_client c;

static struct target new_topic(const char *name, const char *const *settings)
{
    (void)kafka_client_create(&c, name, 1, settings);
    return (struct target){name, 0};
}

static int16_t error_of(struct target to, struct batch_spec spec)
{
    return produce(&c, to, make_batch(&c, spec)).error_code;
}

static int64_t end_of(struct target of)
{
    return list_offset(&c, of, LATEST).offset;
}

/* kafka_client_receive fails on the reply to another request. False: the leader has changed. */
static bool try_pipeline(struct target to)
{
    struct kafka_api_versions_request versions = {0};
    struct kafka_bytes batch = make_batch(&c, (struct batch_spec){0});
    unsigned node = kafka_client_leader(&c, to.topic, 0, NULL);
    struct kafka_header slow = send_produce(&c, node, to, -1, batch);
    struct kafka_header refused = send_produce(&c, node, to, 5, batch);
    (void)send_produce(&c, node, to, 0, batch);
    struct kafka_header last = send_produce(&c, node, to, 1, batch);
    struct kafka_header quick = kafka_client_send(&c, node, KAFKA_API_API_VERSIONS, 0, &versions);

    const struct kafka_produce_response *replies[3] = {NULL};
    const struct kafka_header asked[3] = {slow, refused, last};
    for (size_t i = 0; i < 3; i++) {
        replies[i] = kafka_client_receive(&c, node, asked[i]);
        if (replies[i] == NULL) {
            return false;
        }
    }
    assert_non_null(kafka_client_receive(&c, node, quick));
    const struct kafka_produce_response_partition *a = replies[0]->responses->partition_responses;
    const struct kafka_produce_response_partition *b = replies[2]->responses->partition_responses;
    assert_int_equal(replies[1]->responses->partition_responses->error_code,
                     KAFKA_INVALID_REQUIRED_ACKS);
    if (is_leader_error(a->error_code) || is_leader_error(b->error_code)) {
        return false;
    }
    assert_int_equal(b->base_offset, a->base_offset + 2);
    return true;
}

static void replies__keep_the_order_of_requests_and_acks_0_gets_none(void **state)
{
    (void)state;
    struct target to = new_topic("order", NULL);
    for (unsigned pauses = 0; !try_pipeline(to); kafka_client_pause(&pauses)) {}
}

static void acks_0__closes_the_connection_after_an_error(void **state)
{
    (void)state;
    struct kafka_bytes batch = make_batch(&c, (struct batch_spec){0});
    assert_null(
        kafka_client_receive(&c, 0, send_produce(&c, 0, (struct target){"no", 0}, 0, batch)));
}

static void repeated_batch__returns_its_first_offset_after_a_failover(void **state)
{
    (void)state;
    struct target to = new_topic("repeat", NULL);
    struct batch_spec spec = {.records = 3, .producer = new_producer(&c, 0)};
    assert_int_equal(error_of(to, spec), KAFKA_NONE);
    spec.sequence = 3;
    struct kafka_bytes batch = make_batch(&c, spec);
    assert_int_equal(produce(&c, to, batch).base_offset, 3);

    unsigned leader = kafka_client_leader(&c, to.topic, 0, NULL);
    kafka_client_stop_broker(&c, leader);
    assert_int_equal(produce(&c, to, batch).base_offset, 3);
    assert_int_equal(end_of(to), 6);
    harness_start_broker(&h, leader);
}

static void sequences__follow_kafkas_rules(void **state)
{
    (void)state;
    struct target to = new_topic("sequences", NULL);
    struct batch_spec spec = {.producer = new_producer(&c, 1), .epoch = 1};
    for (; spec.sequence <= PRODUCER_BATCHES; spec.sequence++) {
        assert_int_equal(error_of(to, spec), KAFKA_NONE);
    }
    spec.sequence++; /* a gap */
    assert_int_equal(error_of(to, spec), KAFKA_OUT_OF_ORDER_SEQUENCE_NUMBER);
    spec.sequence = 0; /* too old for a repeat */
    assert_int_equal(error_of(to, spec), KAFKA_OUT_OF_ORDER_SEQUENCE_NUMBER);
    spec.epoch = 0;
    assert_int_equal(error_of(to, spec), KAFKA_INVALID_PRODUCER_EPOCH);
    spec.epoch = 2;
    spec.sequence = 1;
    assert_int_equal(error_of(to, spec), KAFKA_OUT_OF_ORDER_SEQUENCE_NUMBER);
    spec.sequence = 0;
    assert_int_equal(error_of(to, spec), KAFKA_NONE);
    assert_int_equal(end_of(to), PRODUCER_BATCHES + 2);
}

static void producer__continues_in_a_topic_that_is_created_again(void **state)
{
    (void)state;
    struct target to = new_topic("recreated", NULL);
    struct batch_spec spec = {.records = 7, .producer = new_producer(&c, 0)};
    assert_int_equal(error_of(to, spec), KAFKA_NONE);
    kafka_client_delete(&c, to.topic);
    (void)new_topic(to.topic, NULL);
    spec.sequence = 7;
    struct kafka_bytes batch = make_batch(&c, spec);
    assert_int_equal(produce(&c, to, batch).base_offset, 0);
    assert_int_equal(produce(&c, to, batch).base_offset, 0);
    spec.sequence = 14;
    assert_int_equal(produce(&c, to, make_batch(&c, spec)).base_offset, 7);
}

/* The first batch is still on its way to a former leader. */
static void second_batch__does_not_overtake_the_first_of_a_new_producer(void **state)
{
    (void)state;
    struct target to = new_topic("overtaken", NULL);
    struct batch_spec first = {.producer = new_producer(&c, 0)}, second = first;
    second.sequence = 1;
    struct kafka_bytes batch = make_batch(&c, second);
    unsigned node = kafka_client_leader(&c, to.topic, 0, NULL);
    assert_int_equal(receive_produce(&c, node, send_produce(&c, node, to, -1, batch)).error_code,
                     KAFKA_NOT_LEADER_OR_FOLLOWER);
    assert_int_equal(produce(&c, to, make_batch(&c, first)).base_offset, 0);
    assert_int_equal(produce(&c, to, batch).base_offset, 1);
}

static void gap__is_not_reported_right_behind_an_error_that_clients_retry(void **state)
{
    (void)state;
    struct target to = new_topic("crossed", NULL);
    struct batch_spec spec = {.producer = new_producer(&c, 0)};
    assert_int_equal(error_of(to, spec), KAFKA_NONE);
    spec.sequence = 2;
    struct kafka_bytes batch = make_batch(&c, spec);
    unsigned node = kafka_client_leader(&c, to.topic, 0, NULL);
    struct kafka_header failing = send_produce(&c, node, (struct target){"no", 0}, -1, batch);
    assert_int_equal(receive_produce(&c, node, failing).error_code,
                     KAFKA_UNKNOWN_TOPIC_OR_PARTITION);
    assert_int_equal(receive_produce(&c, node, send_produce(&c, node, to, -1, batch)).error_code,
                     KAFKA_NOT_LEADER_OR_FOLLOWER);
    assert_int_equal(produce(&c, to, batch).error_code, KAFKA_OUT_OF_ORDER_SEQUENCE_NUMBER);
}

/* One batch each from the producers with the ids from `first` on. */
static void produce_as_many(struct target to, int64_t first)
{
    enum { IN_FLIGHT = 256 };
    for (int64_t done = 0; done < PRODUCERS_MAX;) {
        struct kafka_header sent[IN_FLIGHT];
        unsigned node = kafka_client_leader(&c, to.topic, 0, NULL);
        bool are_stored = true;
        for (int64_t i = 0; i < IN_FLIGHT; i++) {
            struct batch_spec spec = {.producer = first + done + i};
            sent[i] = send_produce(&c, node, to, -1, make_batch(&c, spec));
        }
        for (size_t i = 0; i < IN_FLIGHT; i++) {
            int16_t error = receive_produce(&c, node, sent[i]).error_code;
            assert_true(error == KAFKA_NONE || is_leader_error(error));
            are_stored = are_stored && error == KAFKA_NONE;
        }
        done += are_stored ? IN_FLIGHT : 0;
    }
}

static void forgotten_producer__can_continue(void **state)
{
    (void)state;
    struct target to = new_topic("forgotten", NULL);
    struct batch_spec spec = {.producer = new_producer(&c, 0)};
    assert_int_equal(error_of(to, spec), KAFKA_NONE);
    produce_as_many(to, spec.producer + 1);
    spec.sequence = 7; /* a known producer could not skip */
    assert_int_equal(produce(&c, to, make_batch(&c, spec)).base_offset, PRODUCERS_MAX + 1);
}

/* receive_produce checks the offset of every error. */
static void failed_produce__has_offset_minus_1_and_stores_nothing(void **state)
{
    (void)state;
    struct target to = new_topic("errors", (const char *[]){"cleanup.policy", "compact", NULL});
    int64_t tomorrow = env_wall_ms(h.env) + 24 * HOUR_MS;
    assert_int_equal(error_of(to, (struct batch_spec){0}), KAFKA_INVALID_RECORD);
    assert_int_equal(error_of(to, (struct batch_spec){.key = "k", .times = &tomorrow}),
                     KAFKA_INVALID_TIMESTAMP);

    struct kafka_bytes batch = make_batch(&c, (struct batch_spec){.key = "k"});
    uint8_t *damaged = kafka_arena_copy(&c.arena, batch.data, batch.len);
    damaged[batch.len - 1] ^= 1;
    assert_int_equal(produce(&c, to, (struct kafka_bytes){damaged, batch.len}).error_code,
                     KAFKA_CORRUPT_MESSAGE);
    assert_int_equal(produce(&c, to, (struct kafka_bytes){damaged, 0}).error_code,
                     KAFKA_CORRUPT_MESSAGE);

    const struct target unknown[] = {{"errors", 1}, {"errors", -1}, {"none", 0}, {"meta", 0}};
    for (size_t i = 0; i < sizeof(unknown) / sizeof(unknown[0]); i++) {
        struct kafka_header sent = send_produce(&c, 0, unknown[i], -1, batch);
        assert_int_equal(receive_produce(&c, 0, sent).error_code, KAFKA_UNKNOWN_TOPIC_OR_PARTITION);
    }
    assert_int_equal(end_of(to), 0);
}

static void max_message_bytes__is_enforced(void **state)
{
    (void)state;
    struct target to = new_topic("small", (const char *[]){"max.message.bytes", "1000", NULL});
    size_t overhead = make_batch(&c, (struct batch_spec){.value_size = 900}).len - 900;
    assert_int_equal(error_of(to, (struct batch_spec){.value_size = 1001 - overhead}),
                     KAFKA_MESSAGE_TOO_LARGE);
    assert_int_equal(store(&c, to, (struct batch_spec){.value_size = 1000 - overhead}), 0);
    assert_int_equal(store(&c, to, (struct batch_spec){.value_size = 5000, .gzip = true}), 1);
}

static void compression_bomb__is_too_large(void **state)
{
    (void)state;
    struct batch_spec spec = {.records = 17, .value_size = 1u << 20, .gzip = true};
    assert_int_equal(error_of(new_topic("bomb", NULL), spec), KAFKA_MESSAGE_TOO_LARGE);
}

static void log_append_time__replaces_the_producers_and_is_returned(void **state)
{
    (void)state;
    struct target to =
        new_topic("stamped", (const char *[]){"message.timestamp.type", "LogAppendTime", NULL});
    int64_t long_ago = 1000;
    struct kafka_bytes batch =
        make_batch(&c, (struct batch_spec){.times = &long_ago, .producer = new_producer(&c, 0)});
    int64_t ms = produce(&c, to, batch).log_append_time_ms;
    assert_true(ms > long_ago);
    assert_int_equal(list_offset(&c, to, 0).timestamp, ms);
    assert_int_equal(produce(&c, to, batch).log_append_time_ms, ms);
    assert_int_equal(produce(&c, new_topic("unstamped", NULL), batch).log_append_time_ms, -1);
}

static void producer_ids__are_unique_across_brokers(void **state)
{
    (void)state;
    enum { N = 90 };
    int64_t ids[N];
    for (unsigned i = 0; i < N; i++) {
        ids[i] = new_producer(&c, i % HARNESS_NODES);
        for (unsigned k = 0; k < i; k++) {
            assert_int_not_equal(ids[i], ids[k]);
        }
    }
}

static void transactional_ids_of_weir__are_refused(void **state)
{
    (void)state;
    struct kafka_init_producer_id_request init = {
        .transactional_id = "weir.t", .producer_id = -1, .producer_epoch = -1};
    const struct kafka_init_producer_id_response *id =
        kafka_client_ask(&c, 0, KAFKA_API_INIT_PRODUCER_ID, 4, &init);
    assert_int_equal(id->error_code, KAFKA_TRANSACTIONAL_ID_AUTHORIZATION_FAILED);
    assert_int_equal(id->producer_id, -1);

    struct kafka_produce_request *request =
        produce_request(&c, (struct target){"one", 0}, -1, make_batch(&c, (struct batch_spec){0}));
    request->transactional_id = "weir.t";
    struct kafka_header sent = kafka_client_send(&c, 0, KAFKA_API_PRODUCE, 9, request);
    assert_int_equal(receive_produce(&c, 0, sent).error_code,
                     KAFKA_TRANSACTIONAL_ID_AUTHORIZATION_FAILED);
}

static void versions_before_record_batches__are_refused(void **state)
{
    (void)state;
    struct kafka_produce_request *request =
        produce_request(&c, (struct target){"one", 0}, -1, make_batch(&c, (struct batch_spec){0}));
    struct kafka_header sent = kafka_client_send(&c, 0, KAFKA_API_PRODUCE, 2, request);
    assert_int_equal(receive_produce(&c, 0, sent).error_code, KAFKA_UNSUPPORTED_VERSION);
}

/* The lone leader can't know what a successor has stored. Three connections ask it at once. */
static void leader_without_majority__claims_nothing(void **state)
{
    (void)state;
    struct target to = new_topic("alone", NULL);
    struct kafka_client reader, lister;
    kafka_client_open(&reader, &h);
    kafka_client_open(&lister, &h);
    assert_int_equal(store(&c, to, (struct batch_spec){0}), 0);
    struct kafka_bytes batch = make_batch(&c, (struct batch_spec){0});
    unsigned node = kafka_client_leader(&c, to.topic, 0, NULL);
    kafka_client_stop_broker(&c, (node + 1) % HARNESS_NODES);
    kafka_client_stop_broker(&c, (node + 2) % HARNESS_NODES);

    struct kafka_header produced = send_produce(&c, node, to, -1, batch);
    struct kafka_header fetched =
        kafka_client_send(&reader, node, KAFKA_API_FETCH, 12, fetch_request(&c, to, 100, 1000));
    assert_int_equal(list_offset_at(&lister, node, to, LATEST).error_code,
                     KAFKA_NOT_LEADER_OR_FOLLOWER);
    const struct kafka_fetch_response *beyond = kafka_client_receive(&reader, node, fetched);
    assert_int_equal(beyond->responses->partitions->error_code, KAFKA_NOT_LEADER_OR_FOLLOWER);
    int16_t error = receive_produce(&c, node, produced).error_code;
    assert_true(is_leader_error(error));

    harness_start_broker(&h, (node + 1) % HARNESS_NODES); /* the longer log wins */
    int64_t end = end_of(to);
    assert_true(end == 1 || error == KAFKA_NOT_ENOUGH_REPLICAS_AFTER_APPEND);
    harness_start_broker(&h, (node + 2) % HARNESS_NODES);
    kafka_client_close(&reader);
    kafka_client_close(&lister);
}

static int start(void **state)
{
    (void)state;
    harness_open_shards(&h, 1, KAFKA_CLIENT_CONFIG);
    harness_until_bootstrapped(&h);
    kafka_client_open(&c, &h);
    return 0;
}

static int stop(void **state)
{
    (void)state;
    kafka_client_close(&c);
    harness_close(&h);
    return 0;
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(replies__keep_the_order_of_requests_and_acks_0_gets_none),
        cmocka_unit_test(acks_0__closes_the_connection_after_an_error),
        cmocka_unit_test(sequences__follow_kafkas_rules),
        cmocka_unit_test(producer__continues_in_a_topic_that_is_created_again),
        cmocka_unit_test(second_batch__does_not_overtake_the_first_of_a_new_producer),
        cmocka_unit_test(gap__is_not_reported_right_behind_an_error_that_clients_retry),
        cmocka_unit_test(forgotten_producer__can_continue),
        cmocka_unit_test(failed_produce__has_offset_minus_1_and_stores_nothing),
        cmocka_unit_test(max_message_bytes__is_enforced),
        cmocka_unit_test(compression_bomb__is_too_large),
        cmocka_unit_test(log_append_time__replaces_the_producers_and_is_returned),
        cmocka_unit_test(producer_ids__are_unique_across_brokers),
        cmocka_unit_test(transactional_ids_of_weir__are_refused),
        cmocka_unit_test(versions_before_record_batches__are_refused),
        cmocka_unit_test(repeated_batch__returns_its_first_offset_after_a_failover),
        cmocka_unit_test(leader_without_majority__claims_nothing),
    };
    return cmocka_run_group_tests(tests, start, stop);
}
