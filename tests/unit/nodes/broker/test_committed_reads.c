/* What both protocols read of a partition with transactions. Each test begins with these offsets:
 *
 *   0, 1 committed   2 marker   3, 4 aborted   5 marker   6, 7 open */
#include <setjmp.h>
#include <stdarg.h>
#include <stdatomic.h>
#include <stddef.h>
#include <stdio.h>

#include <cmocka.h>

#include "kafka_records.h"
#include "log/records/batch_priv.h"
#include "log/records/entry.h"
#include "log/transactions/open.h"
#include "nodes/broker/groups/view.h"

#define PLENTY         1000000
#define LONG_WAIT_MS   300000
#define READ_COMMITTED 1
#define STABLE         6
#define END            8

static struct harness h;
static struct kafka_client c;
static char name[32]; /* of the topic */
static char id[48];   /* transactional */
static const struct target target = {name, 0};
static int64_t producer;
static int16_t epoch;

static void init_producer(unsigned number)
{
    static unsigned node;
    (void)snprintf(id, sizeof(id), "%s-%u", name, number);
    const struct kafka_init_producer_id_request request = {.transactional_id = id,
                                                           .transaction_timeout_ms =
                                                               2 * LONG_WAIT_MS,
                                                           .producer_id = -1,
                                                           .producer_epoch = -1};
    for (unsigned pauses = 0;; kafka_client_pause(&pauses)) {
        const struct kafka_init_producer_id_response *response =
            kafka_client_ask(&c, node, KAFKA_API_INIT_PRODUCER_ID, 4, &request);
        if (response->error_code == KAFKA_NONE) {
            producer = response->producer_id;
            epoch = response->producer_epoch;
            return;
        }
        node = (node + 1) % HARNESS_NODES;
    }
}

static struct kafka_produce_response_partition send_two_records(int64_t time_ms)
{
    const int64_t times[] = {time_ms, time_ms};
    struct kafka_bytes batch = make_batch(
        &c, (struct batch_spec){
                .records = 2, .times = times, .producer = producer, .epoch = epoch, .gzip = true});
    uint8_t *copy = kafka_arena_copy(&c.arena, batch.data, batch.len);
    copy[AT_ATTRIBUTES + 1] |= BATCH_ATTRIBUTE_TRANSACTIONAL;
    batch_seal(copy, batch.len);
    batch.data = copy;
    struct kafka_produce_request *request = produce_request(&c, target, -1, batch);
    request->transactional_id = id;
    unsigned node = kafka_client_leader(&c, name, 0, NULL);
    return receive_produce(&c, node, kafka_client_send(&c, node, KAFKA_API_PRODUCE, 12, request));
}

static void write_two_records(int64_t time_ms)
{
    for (unsigned pauses = 0; send_two_records(time_ms).error_code != KAFKA_NONE;) {
        kafka_client_pause(&pauses);
    }
}

static void end_transaction(bool commits)
{
    const struct kafka_end_txn_request request = {id, producer, epoch, commits};
    for (unsigned pauses = 0;; kafka_client_pause(&pauses)) {
        const struct kafka_end_txn_response *response =
            kafka_client_ask(&c, pauses % HARNESS_NODES, KAFKA_API_END_TXN, 5, &request);
        if (response->error_code == KAFKA_NONE) {
            epoch = response->producer_epoch;
            return;
        }
    }
}

static int setup(void **state)
{
    static unsigned number;
    (void)state;
    (void)snprintf(name, sizeof(name), "reads-%u", number++);
    (void)kafka_client_create(&c, name, 1, NULL);
    init_producer(0);
    write_two_records(1000);
    end_transaction(true);
    write_two_records(2000);
    end_transaction(false);
    write_two_records(3000);
    return 0;
}

/* --- Kafka's protocol --- */

static struct kafka_fetch_request *committed_request(int64_t offset)
{
    struct kafka_fetch_request *request = fetch_request(&c, target, offset, PLENTY);
    request->isolation_level = READ_COMMITTED;
    return request;
}

static int64_t end_of(struct kafka_bytes records)
{
    int64_t first = -1, next = -1;
    (void)check_batches(records, &first, &next);
    return next;
}

static void expect_committed_fetch(void)
{
    const struct kafka_fetch_response_partition *result =
        fetch_with(&c, target, 12, committed_request(0));
    assert_int_equal(result->high_watermark, END);
    assert_int_equal(result->last_stable_offset, STABLE);
    assert_int_equal(end_of(result->records), STABLE);
    assert_int_equal(result->n_aborted_transactions, 1);
    assert_int_equal(result->aborted_transactions->producer_id, producer);
    assert_int_equal(result->aborted_transactions->first_offset, 3);
    for (int64_t offset = STABLE; offset <= END; offset++) {
        result = fetch_with(&c, target, 12, committed_request(offset));
        assert_int_equal(result->error_code, KAFKA_NONE);
        assert_int_equal(result->records.len, 0);
    }
}

static void fetch__ends_at_the_stable_offset_also_on_a_new_leader(void **state)
{
    (void)state;
    unsigned leader = kafka_client_leader(&c, name, 0, NULL);
    assert_int_equal(end_of(fetch(&c, target, 0, PLENTY).records), END);
    expect_committed_fetch();
    kafka_client_stop_broker(&c, leader);
    expect_committed_fetch();
    harness_start_broker(&h, leader);
}

static void waiting_fetch__is_woken_by_the_marker(void **state)
{
    (void)state;
    struct kafka_client reader;
    struct kafka_fetch_request *request = committed_request(STABLE);
    unsigned node = kafka_client_leader(&c, name, 0, NULL);
    request->max_wait_ms = LONG_WAIT_MS;
    request->min_bytes = 1;
    kafka_client_open(&reader, &h);
    struct kafka_header sent = kafka_client_send(&reader, node, KAFKA_API_FETCH, 12, request);
    end_transaction(true);
    const struct kafka_fetch_response *response = kafka_client_receive(&reader, node, sent);
    const struct kafka_fetch_response_partition *result = response->responses->partitions;
    if (is_leader_error(result->error_code)) {
        result = fetch_with(&c, target, 12, request);
    }
    assert_int_equal(end_of(result->records), END + 1);
    assert_int_equal(result->n_aborted_transactions, 0);
    kafka_client_close(&reader);
}

static int64_t committed_offset(int64_t time)
{
    struct kafka_list_offsets_request_partition partition = {0, -1, time, 1};
    struct kafka_list_offsets_request_topic topic = {
        .name = name, .partitions = &partition, .n_partitions = 1};
    const struct kafka_list_offsets_request request = {
        .replica_id = -1, .isolation_level = READ_COMMITTED, .topics = &topic, .n_topics = 1};
    for (unsigned pauses = 0;; kafka_client_pause(&pauses)) {
        const struct kafka_list_offsets_response *response = kafka_client_ask(
            &c, kafka_client_leader(&c, name, 0, NULL), KAFKA_API_LIST_OFFSETS, 7, &request);
        if (response->topics->partitions->error_code == KAFKA_NONE) {
            return response->topics->partitions->offset;
        }
    }
}

static void list_offsets__finds_no_record_of_an_open_transaction(void **state)
{
    (void)state;
    assert_int_equal(committed_offset(LATEST), STABLE);
    assert_int_equal(committed_offset(1000), 0);
    assert_int_equal(committed_offset(3000), -1);
    assert_int_equal(list_offset(&c, target, LATEST).offset, END);
    assert_int_equal(list_offset(&c, target, 3000).offset, STABLE);
}

static struct kafka_delete_records_response_partition delete_records(int64_t offset)
{
    struct kafka_delete_records_request_partition partition = {.offset = offset};
    struct kafka_delete_records_request_topic topic = {
        .name = name, .partitions = &partition, .n_partitions = 1};
    const struct kafka_delete_records_request request = {
        .topics = &topic, .n_topics = 1, .timeout_ms = LONG_WAIT_MS};
    for (unsigned pauses = 0;; kafka_client_pause(&pauses)) {
        const struct kafka_delete_records_response *response = kafka_client_ask(
            &c, kafka_client_leader(&c, name, 0, NULL), KAFKA_API_DELETE_RECORDS, 2, &request);
        if (!is_leader_error(response->topics->partitions->error_code)) {
            return *response->topics->partitions;
        }
    }
}

static void delete_records__spares_an_open_transaction(void **state)
{
    (void)state;
    assert_int_equal(delete_records(STABLE + 1).error_code, KAFKA_OFFSET_OUT_OF_RANGE);
    assert_int_equal(delete_records(-1).low_watermark, STABLE);
}

static void expect_aborted(int64_t offset, const int64_t firsts[3])
{
    const struct kafka_fetch_response_partition *result =
        fetch_with(&c, target, 12, committed_request(offset));
    assert_int_equal(result->n_aborted_transactions, 3);
    for (size_t i = 0; i < 3; i++) {
        assert_int_equal(result->aborted_transactions[i].first_offset, firsts[i]);
    }
}

static void fetch__lists_aborted_transactions_as_they_appear(void **state)
{
    (void)state;
    init_producer(1);
    write_two_records(0); /* 8, 9 */
    init_producer(2);
    write_two_records(0); /* 10, 11 */
    init_producer(1);     /* each aborts, and waits for the marker */
    init_producer(2);
    init_producer(0);
    expect_aborted(6, (int64_t[]){6, 8, 10});
    expect_aborted(8, (int64_t[]){8, 10, 6});
    expect_aborted(11, (int64_t[]){10, 8, 6});
}

/* --- Limits --- */

static atomic_bool is_share_full;

__typeof__(group_view_check_room) __wrap_group_view_check_room, __real_group_view_check_room;
int __wrap_group_view_check_room(struct group_view *v, uint16_t user, const char *group,
                                 size_t n_new, size_t bytes, struct error *why)
{
    return __real_group_view_check_room(v, user, group, n_new,
                                        is_share_full ? GROUP_VIEW_BYTES_MAX : bytes, why);
}

static int16_t send_offset(int version)
{
    struct kafka_txn_offset_commit_request_partition partition = {.committed_offset = 1};
    struct kafka_txn_offset_commit_request_topic topic = {
        .name = name, .partitions = &partition, .n_partitions = 1};
    const struct kafka_txn_offset_commit_request request = {.transactional_id = id,
                                                            .group_id = name,
                                                            .producer_id = producer,
                                                            .producer_epoch = epoch,
                                                            .generation_id = -1,
                                                            .member_id = "",
                                                            .topics = &topic,
                                                            .n_topics = 1};
    for (unsigned pauses = 0;; kafka_client_pause(&pauses)) {
        const struct kafka_txn_offset_commit_response *response = kafka_client_ask(
            &c, pauses % HARNESS_NODES, KAFKA_API_TXN_OFFSET_COMMIT, version, &request);
        int16_t error = response->topics->partitions->error_code;
        if (error != KAFKA_NOT_COORDINATOR && error != KAFKA_COORDINATOR_LOAD_IN_PROGRESS &&
            error != KAFKA_UNKNOWN_TOPIC_OR_PARTITION) {
            return error;
        }
    }
}

static void new_offset__in_a_full_share_ends_no_producer(void **state)
{
    (void)state;
    is_share_full = true;
    assert_int_equal(send_offset(3), KAFKA_COORDINATOR_NOT_AVAILABLE);
    assert_int_equal(send_offset(5), KAFKA_TRANSACTION_ABORTABLE);
    is_share_full = false;
}

static void produce__names_the_limit_of_open_transactions(void **state)
{
    (void)state;
    for (unsigned i = 1; i < OPEN_TRANSACTIONS_MAX; i++) {
        init_producer(i);
        write_two_records(0);
    }
    init_producer(OPEN_TRANSACTIONS_MAX);
    struct kafka_produce_response_partition result = send_two_records(0);
    for (unsigned pauses = 0; is_leader_error(result.error_code); kafka_client_pause(&pauses)) {
        result = send_two_records(0);
    }
    assert_int_equal(result.error_code, KAFKA_NOT_ENOUGH_REPLICAS);
    assert_string_equal(result.error_message, "the partition has too many open transactions");
    init_producer(0);
    kafka_client_disconnect(&c, kafka_client_leader(&c, name, 0, NULL));
    write_two_records(0);
}

/* --- Weir's protocol --- */

static void ask_leader(enum message_type type, const ProtobufCMessage *head,
                       enum message_type expected, struct answer *answer)
{
    struct broker_link *link = harness_link(&h, kafka_client_leader(&c, name, 0, NULL));
    harness_ask(&h, link, type, head, NULL, 0, expected, answer);
    harness_close_link(&h, link);
    assert_int_equal(answer->status, 0);
}

static void expect_native_read(Weir__BrokerFetch__Form form, bool uncommitted)
{
    Weir__BrokerFetch request = WEIR__BROKER_FETCH__INIT;
    Weir__BrokerOffsetsRequest offsets = WEIR__BROKER_OFFSETS_REQUEST__INIT;
    struct answer a = {0};
    struct entry_info info = {0};
    int64_t end = uncommitted ? END : STABLE, records = 0;
    request.topic = offsets.topic = name;
    request.uncommitted = offsets.uncommitted = uncommitted;
    request.bytes_max = PLENTY;
    request.form = form;
    ask_leader(BROKER_FETCH, &request.base, BROKER_FETCHED, &a);
    for (size_t at = 0; at < a.attachment.len; at += info.size) {
        assert_int_equal(entry_check(a.attachment.data + at, a.attachment.len - at, &info, NULL),
                         0);
        assert_int_equal((info.batch.attributes & BATCH_ATTRIBUTE_TRANSACTIONAL) != 0, uncommitted);
        assert_int_equal(info.size == info.batch.size + ENTRY_TRANSACTION_SIZE, uncommitted);
        records += info.batch.record_count;
    }
    assert_int_equal(records, uncommitted ? END : 2);
    assert_int_equal(entry_end(&info), end);
    assert_int_equal(a.fetched.high_watermark, end);
    ask_leader(BROKER_OFFSETS_REQUEST, &offsets.base, BROKER_OFFSETS, &a);
    assert_int_equal(a.offsets.high_watermark, end);
    bytes_close(&a.attachment);
}

static void native_fetch__shows_transactions_only_on_request(void **state)
{
    (void)state;
    expect_native_read(WEIR__BROKER_FETCH__FORM__BASIC, false);
    expect_native_read(WEIR__BROKER_FETCH__FORM__BATCHES, false);
    expect_native_read(WEIR__BROKER_FETCH__FORM__ENTRIES, false);
    expect_native_read(WEIR__BROKER_FETCH__FORM__ENTRIES, true);
}

static int start(void **state)
{
    (void)state;
    harness_open_shards(&h, 1, KAFKA_CLIENT_CONFIG "log.topic = groups partitions=1\n");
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
        cmocka_unit_test_setup(waiting_fetch__is_woken_by_the_marker, setup),
        cmocka_unit_test_setup(list_offsets__finds_no_record_of_an_open_transaction, setup),
        cmocka_unit_test_setup(delete_records__spares_an_open_transaction, setup),
        cmocka_unit_test_setup(native_fetch__shows_transactions_only_on_request, setup),
        cmocka_unit_test_setup(fetch__lists_aborted_transactions_as_they_appear, setup),
        cmocka_unit_test_setup(new_offset__in_a_full_share_ends_no_producer, setup),
        cmocka_unit_test_setup(produce__names_the_limit_of_open_transactions, setup),
        cmocka_unit_test_setup(fetch__ends_at_the_stable_offset_also_on_a_new_leader, setup),
    };
    return cmocka_run_group_tests(tests, start, stop);
}
