/* Fetch, ListOffsets, OffsetForLeaderEpoch and OffsetFetch, with hand-made requests. */
#include <netinet/tcp.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stdatomic.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>

#include <cmocka.h>

#include "consensus/group_impl.h"
#include "kafka_records.h"
#include "nodes/broker/groups/view.h"
#include "nodes/broker/kafka/priv.h"
#include "nodes/broker/kafka/records/partitions.h"

#define PLENTY          (1 << 20)
#define LONG_WAIT_MS    300000
#define LEADER_EPOCH_AT 12 /* in a batch */

static struct harness h;
static struct kafka_client c;

static struct target new_topic(const char *name, const char *const *settings)
{
    (void)kafka_client_create(&c, name, 1, settings);
    return (struct target){name, 0};
}

static struct batch_info first_batch(struct kafka_bytes records)
{
    struct batch_info info;
    assert_int_equal(batch_check(records.data, records.len, &info, NULL), 0);
    return info;
}

static void new_partition__ends_at_0(void **state)
{
    (void)state;
    struct target of = new_topic("new", NULL);
    assert_int_equal(list_offset(&c, of, EARLIEST).offset, 0);
    assert_int_equal(list_offset(&c, of, LATEST).offset, 0);
    assert_int_equal(list_offset(&c, of, 0).offset, -1);
    struct kafka_fetch_response_partition result = fetch(&c, of, 0, PLENTY);
    assert_int_equal(result.error_code, KAFKA_NONE);
    assert_int_equal(result.high_watermark, 0);
    assert_int_equal(result.last_stable_offset, 0);
    assert_int_equal(result.records.len, 0);
}

static void fetch_inside_a_batch__returns_that_batch(void **state)
{
    (void)state;
    struct target from = new_topic("inside", NULL);
    for (unsigned i = 0; i < 3; i++) {
        (void)store(&c, from, (struct batch_spec){.records = 4, .gzip = i == 1});
    }
    for (int64_t offset = 0; offset < 12; offset++) {
        int64_t first = -1, next = -1;
        (void)check_batches(fetch(&c, from, offset, PLENTY).records, &first, &next);
        assert_int_equal(first, offset / 4 * 4);
        assert_int_equal(next, 12);
    }
}

static void size_limit__skips_nothing_and_lets_the_first_batch_pass(void **state)
{
    (void)state;
    static const size_t sizes[] = {10, 5000, 10, 10, 3000, 10};
    static const int32_t limits[] = {0, 1, 100, 200, 3200, 5100};
    const int64_t n = sizeof(sizes) / sizeof(sizes[0]);
    struct target from = new_topic("limits", NULL);
    for (int64_t i = 0; i < n; i++) {
        (void)store(&c, from, (struct batch_spec){.value_size = sizes[i]});
    }
    for (size_t i = 0; i < sizeof(limits) / sizeof(limits[0]); i++) {
        for (int64_t offset = 0, first = -1, next = -1; offset < n; offset = next) {
            struct kafka_bytes records = fetch(&c, from, offset, limits[i]).records;
            unsigned batches = check_batches(records, &first, &next);
            assert_true(batches == 1 || (batches > 1 && records.len <= (size_t)limits[i]));
            assert_int_equal(first, offset);
        }
    }
}

static void size_limit__is_exceeded_for_one_partition_only(void **state)
{
    (void)state;
    struct target from = new_topic("shared", NULL);
    (void)store(&c, from, (struct batch_spec){.value_size = 5000});
    struct kafka_fetch_request *request = fetch_request(&c, from, 0, 6000);
    struct kafka_fetch_request_partition twice[] = {*request->topics->partitions,
                                                    *request->topics->partitions};
    request->topics->partitions = twice;
    request->topics->n_partitions = 2;
    const struct kafka_fetch_response_partition *results = fetch_with(&c, from, 12, request);
    assert_true(results[0].records.len > 5000);
    assert_int_equal(results[1].records.len, 0);
    assert_int_equal(results[1].high_watermark, 1);
}

static void records__are_not_null_with_an_error(void **state)
{
    (void)state;
    struct target from = new_topic("nulls", NULL);
    for (int version = 4; version <= 12; version++) {
        const struct kafka_fetch_response_partition *beyond =
            fetch_with(&c, from, version, fetch_request(&c, from, 1, PLENTY));
        assert_int_equal(beyond->error_code, KAFKA_OFFSET_OUT_OF_RANGE);
        assert_non_null(beyond->records.data);

        struct target hidden = {"meta", 0};
        const struct kafka_fetch_response *unknown =
            kafka_client_ask(&c, 0, KAFKA_API_FETCH, version, fetch_request(&c, hidden, 0, PLENTY));
        assert_int_equal(unknown->responses->partitions->error_code,
                         KAFKA_UNKNOWN_TOPIC_OR_PARTITION);
        assert_non_null(unknown->responses->partitions->records.data);
    }
}

static void fetch__finds_a_topic_by_its_id(void **state)
{
    (void)state;
    struct target from = {"by-id", 0};
    struct kafka_fetch_request *request = fetch_request(&c, from, 0, PLENTY);
    request->topics->topic_id = kafka_client_create(&c, from.topic, 1, NULL);
    (void)store(&c, from, (struct batch_spec){.records = 2});
    assert_int_equal(first_batch(fetch_with(&c, from, 13, request)->records).record_count, 2);
    request->topics->topic_id.bytes[3] ^= 1;
    assert_int_equal(fetch_with(&c, from, 13, request)->error_code, KAFKA_UNKNOWN_TOPIC_ID);
}

static void fetch__waits_for_min_bytes(void **state)
{
    (void)state;
    struct target from = new_topic("waiting", NULL);
    struct kafka_client reader;
    const struct kafka_fetch_response *response = NULL;
    int64_t first = -1, next = -1;
    kafka_client_open(&reader, &h);
    do {
        struct kafka_fetch_request *request =
            fetch_request(&c, from, list_offset(&c, from, LATEST).offset, PLENTY);
        request->max_wait_ms = LONG_WAIT_MS;
        request->min_bytes = 2500;
        unsigned node = kafka_client_leader(&c, from.topic, 0, NULL);
        struct kafka_header sent = kafka_client_send(&reader, node, KAFKA_API_FETCH, 12, request);
        for (unsigned i = 0; i < 3; i++) {
            (void)store(&c, from, (struct batch_spec){.value_size = 1000});
        }
        response = kafka_client_receive(&reader, node, sent);
    } while (is_leader_error(response->responses->partitions->error_code));
    assert_int_equal(check_batches(response->responses->partitions->records, &first, &next), 3);
    kafka_client_close(&reader);
}

static void waiting_fetch__ends_with_its_topic(void **state)
{
    (void)state;
    struct target from = new_topic("deleted", NULL);
    struct kafka_client reader;
    struct kafka_fetch_request *request = fetch_request(&c, from, 0, PLENTY);
    request->max_wait_ms = LONG_WAIT_MS;
    request->min_bytes = 1;
    kafka_client_open(&reader, &h);
    unsigned node = kafka_client_leader(&c, from.topic, 0, NULL);
    struct kafka_header sent = kafka_client_send(&reader, node, KAFKA_API_FETCH, 12, request);
    kafka_client_delete(&c, from.topic);
    const struct kafka_fetch_response *response = kafka_client_receive(&reader, node, sent);
    int16_t error = response->responses->partitions->error_code;
    assert_true(error == KAFKA_UNKNOWN_TOPIC_OR_PARTITION || error == KAFKA_NOT_LEADER_OR_FOLLOWER);
    kafka_client_close(&reader);
}

static void acknowledged_record__is_within_the_end_that_any_broker_reports(void **state)
{
    (void)state;
    struct target of = new_topic("ends", NULL);
    for (unsigned i = 0; i < 10; i++) {
        int64_t end = store(&c, of, (struct batch_spec){0}) + 1;
        for (unsigned node = 0; node < HARNESS_NODES; node++) {
            struct kafka_list_offsets_response_partition listed =
                list_offset_at(&c, node, of, LATEST);
            assert_int_equal(listed.offset, listed.error_code == KAFKA_NONE ? end : -1);
        }
        struct kafka_fetch_response_partition fetched = fetch(&c, of, end - 1, PLENTY);
        assert_true(fetched.error_code == KAFKA_NONE);
        assert_int_equal(fetched.high_watermark, end);
        assert_int_equal(fetched.last_stable_offset, end);
    }
}

static void missing_max_timestamp__is_filled_in(void **state)
{
    (void)state;
    static const int64_t times[] = {1000, 3000, 2000};
    struct target of = new_topic("sarama", NULL);
    (void)store(&c, of,
                (struct batch_spec){.records = 3, .times = times, .without_max_time = true});
    assert_int_equal(first_batch(fetch(&c, of, 0, PLENTY).records).max_timestamp_ms, 3000);
    assert_int_equal(list_offset(&c, of, 2500).offset, 1);
}

static void search_by_time__returns_the_exact_record_also_in_compressed_batches(void **state)
{
    (void)state;
    static const int64_t times[] = {100, 200, 300, 400, 600, 500, 50, 700, 800};
    static const struct {
        int64_t asked, offset, time;
    } cases[] = {{0, 0, 100},   {101, 1, 200}, {300, 2, 300}, {301, 3, 400},
                 {450, 4, 600}, {601, 7, 700}, {800, 8, 800}, {801, -1, -1}};
    struct target of = new_topic("times", NULL);
    for (size_t i = 0; i < 3; i++) {
        (void)store(&c, of,
                    (struct batch_spec){.records = 3, .times = times + 3 * i, .gzip = i > 0});
    }
    for (size_t i = 0; i < sizeof(cases) / sizeof(cases[0]); i++) {
        struct kafka_list_offsets_response_partition found = list_offset(&c, of, cases[i].asked);
        assert_int_equal(found.offset, cases[i].offset);
        assert_int_equal(found.timestamp, cases[i].time);
    }
}

static void highest_timestamp__is_found_also_in_more_than_one_step(void **state)
{
    (void)state;
    static const int64_t times[] = {100, 900, 900, 800, 700, 600, 500, 400, 300};
    struct target of = new_topic("highest", NULL);
    assert_int_equal(list_offset(&c, of, HIGHEST).offset, -1);
    for (size_t i = 0; i < 3; i++) {
        struct batch_spec spec = {
            .records = 3, .value_size = 100000, .times = times + 3 * i, .gzip = i == 0};
        (void)store(&c, of, spec);
    }
    struct kafka_list_offsets_response_partition found = list_offset(&c, of, HIGHEST);
    assert_int_equal(found.offset, 1);
    assert_int_equal(found.timestamp, 900);
}

static void future_and_missing_timestamps__do_not_delay_retention(void **state)
{
    (void)state;
    const int64_t times[] = {-1, env_wall_ms(h.env) * 2};
    struct target of =
        new_topic("future", (const char *[]){"retention.ms", "1", "message.timestamp.after.max.ms",
                                             "9223372036854775807", NULL});
    (void)store(&c, of, (struct batch_spec){.times = &times[0]});
    (void)store(&c, of, (struct batch_spec){.times = &times[1]});
    for (unsigned pauses = 0; list_offset(&c, of, EARLIEST).offset < 2;) {
        kafka_client_pause(&pauses);
    }
    assert_int_equal(fetch(&c, of, 1, PLENTY).error_code, KAFKA_OFFSET_OUT_OF_RANGE);
    assert_int_equal(fetch(&c, of, 2, PLENTY).log_start_offset, 2);
}

/* Reads one batch at a time up to the end, and returns the number of records. */
static unsigned read_to_end(struct target from, int version, int64_t end)
{
    unsigned n_records = 0;
    for (int64_t offset = 0, first = -1; offset < end;) {
        struct kafka_fetch_request *request = fetch_request(&c, from, offset, 1);
        struct kafka_bytes records = fetch_with(&c, from, version, request)->records;
        assert_int_equal(check_batches(records, &first, &offset), 1);
        assert_int_equal(first_batch(records).record_count, 1);
        n_records++;
    }
    return n_records;
}

/* kafka-python 2.0 uses version 4, and stops at an answer with only empty batches. */
static void compacted_partition__is_read_to_its_end_without_empty_answers(void **state)
{
    (void)state;
    struct target from =
        new_topic("compacted", (const char *[]){"cleanup.policy", "compact",
                                                "max.compaction.lag.ms", "1", NULL});
    for (unsigned i = 0; i < 8; i++) {
        (void)store(&c, from, (struct batch_spec){.key = i < 5 ? "a" : "b"});
    }
    for (unsigned pauses = 0; read_to_end(from, 4, 8) > 2 || read_to_end(from, 12, 8) > 2;) {
        kafka_client_pause(&pauses);
    }
    /* kafka-go fails on two empty batches in a row. */
    struct kafka_bytes all = fetch(&c, from, 0, PLENTY).records;
    assert_int_equal(all.len, 2 * first_batch(all).size);
    assert_int_equal(list_offset(&c, from, LATEST).offset, 8);
}

static const struct kafka_offset_for_leader_epoch_response_partition *end_of_epoch(struct target of,
                                                                                   int32_t epoch)
{
    struct kafka_offset_for_leader_epoch_request_partition asked = {of.partition, -1, epoch};
    struct kafka_offset_for_leader_epoch_request_topic topic = {
        .topic = of.topic, .partitions = &asked, .n_partitions = 1};
    struct kafka_offset_for_leader_epoch_request request = {.topics = &topic, .n_topics = 1};
    for (unsigned pauses = 0;; kafka_client_pause(&pauses)) {
        unsigned node =
            kafka_client_leader(&c, of.topic, of.partition, &asked.current_leader_epoch);
        const struct kafka_offset_for_leader_epoch_response *response =
            kafka_client_ask(&c, node, KAFKA_API_OFFSET_FOR_LEADER_EPOCH, 4, &request);
        int16_t error = response->topics->partitions->error_code;
        if (!is_leader_error(error) && error != KAFKA_FENCED_LEADER_EPOCH) {
            return response->topics->partitions;
        }
    }
}

static void new_leader__has_truncated_nothing_and_fences_the_old_epoch(void **state)
{
    (void)state;
    struct target of = new_topic("epochs", NULL);
    struct kafka_fetch_request *request = fetch_request(&c, of, 0, PLENTY);
    int32_t epoch = -1;
    (void)store(&c, of, (struct batch_spec){.records = 5});
    unsigned leader = kafka_client_leader(&c, of.topic, 0, &epoch);
    kafka_client_stop_broker(&c, leader);

    const struct kafka_offset_for_leader_epoch_response_partition *end = end_of_epoch(of, epoch);
    assert_int_equal(end->error_code, KAFKA_NONE);
    assert_int_equal(end->leader_epoch, epoch);
    assert_int_equal(end->end_offset, 5);
    request->topics->partitions->current_leader_epoch = epoch - 1;
    assert_int_equal(fetch_with(&c, of, 12, request)->error_code, KAFKA_FENCED_LEADER_EPOCH);
    request->topics->partitions->current_leader_epoch = INT32_MAX;
    assert_int_equal(fetch_with(&c, of, 12, request)->error_code, KAFKA_UNKNOWN_LEADER_EPOCH);
    harness_start_broker(&h, leader);
}

static void topic_that_is_created_again__has_higher_epochs_everywhere(void **state)
{
    (void)state;
    struct target of = new_topic("again", NULL);
    int32_t former = -1, first = -1, last = -1;
    (void)store(&c, of, (struct batch_spec){0});
    (void)kafka_client_leader(&c, of.topic, 0, &former);
    kafka_client_delete(&c, of.topic);
    (void)new_topic(of.topic, NULL);
    (void)kafka_client_leader(&c, of.topic, 0, &first);
    assert_true(first > former);

    (void)store(&c, of, (struct batch_spec){.records = 2});
    (void)store(&c, of, (struct batch_spec){.records = 3});
    struct kafka_bytes records = fetch(&c, of, 0, PLENTY).records;
    int32_t listed = list_offset(&c, of, LATEST).leader_epoch;
    (void)kafka_client_leader(&c, of.topic, 0, &last);
    assert_in_range(listed, first, last);
    assert_in_range(load_be32(records.data + LEADER_EPOCH_AT), first, last);
    assert_in_range(load_be32(records.data + first_batch(records).size + LEADER_EPOCH_AT), first,
                    last);
    assert_int_equal(end_of_epoch(of, former)->end_offset, 0);
    assert_int_equal(end_of_epoch(of, first)->end_offset, 5);
    assert_int_equal(end_of_epoch(of, 0)->end_offset, 5);
}

static size_t replicas_in_sync(unsigned node, const char *topic)
{
    struct kafka_metadata_request_topic asked = {.name = topic};
    struct kafka_metadata_request request = {.topics = &asked, .n_topics = 1};
    const struct kafka_metadata_response *response =
        kafka_client_ask(&c, node, KAFKA_API_METADATA, 12, &request);
    return response->topics->partitions->n_isr_nodes;
}

/* It leads for up to two more election timeouts, and can't know what a successor has stored. */
static void cut_off_leader__reports_no_high_watermark(void **state)
{
    (void)state;
    struct target of = {"one", 0};
    (void)store(&c, of, (struct batch_spec){0});
    unsigned node = kafka_client_leader(&c, of.topic, 0, NULL);
    kafka_client_stop_broker(&c, (node + 1) % HARNESS_NODES);
    kafka_client_stop_broker(&c, (node + 2) % HARNESS_NODES);
    for (unsigned pauses = 0; replicas_in_sync(node, of.topic) > 1;) {
        kafka_client_pause(&pauses);
    }
    const struct kafka_fetch_response *response =
        kafka_client_ask(&c, node, KAFKA_API_FETCH, 12, fetch_request(&c, of, 1, PLENTY));
    assert_int_equal(response->responses->partitions->error_code, KAFKA_NOT_LEADER_OR_FOLLOWER);
    assert_int_equal(response->responses->partitions->high_watermark, -1);
    harness_start_broker(&h, (node + 1) % HARNESS_NODES);
    harness_start_broker(&h, (node + 2) % HARNESS_NODES);
}

static int16_t metadata_error(struct kafka_metadata_request_topic asked)
{
    struct kafka_metadata_request request = {.topics = &asked, .n_topics = 1};
    const struct kafka_metadata_response *response =
        kafka_client_ask(&c, 0, KAFKA_API_METADATA, 12, &request);
    return response->topics->error_code;
}

static void broker_without_controller__denies_no_topic(void **state)
{
    (void)state;
    const struct kafka_metadata_request_topic by_name = {.name = "missed"};
    const struct kafka_metadata_request_topic by_id = {.topic_id.bytes = {1}};
    for (unsigned node = 0; node < HARNESS_NODES; node++) {
        kafka_client_stop_broker(&c, node);
    }
    harness_start_broker(&h, 0);
    assert_int_equal(metadata_error(by_name), KAFKA_LEADER_NOT_AVAILABLE);
    assert_int_equal(metadata_error(by_id), KAFKA_LEADER_NOT_AVAILABLE);
    harness_start_broker(&h, 1);
    harness_start_broker(&h, 2);
    for (unsigned pauses = 0; metadata_error(by_name) != KAFKA_UNKNOWN_TOPIC_OR_PARTITION;) {
        kafka_client_pause(&pauses);
    }
}

static atomic_int leaderless_looks;
static atomic_bool ends_rest, was_resting, swaps_links;
static _Atomic(const struct transport *) asked_transport;

__typeof__(transport_connected) __real_transport_connected, __wrap_transport_connected;

/* With `swaps_links`, the asked broker has only node 3 during the election, then only node 2. */
bool __wrap_transport_connected(const struct transport *t, uint32_t node_id)
{
    if (!swaps_links || t != asked_transport) {
        return __real_transport_connected(t, node_id);
    }
    return node_id == (leaderless_looks > 1 ? 3 : 2);
}

__typeof__(replica_route) __real_replica_route, __wrap_replica_route;

/* The election of `electing` lasts a number of looks. Then the asked broker leads, or node 2. */
void __wrap_replica_route(const struct replica *r, struct partition_route *ret_route)
{
    __real_replica_route(r, ret_route);
    if (strcmp(r->topic->name, "electing") != 0 || r->broker->self->id != 1 ||
        leaderless_looks == 0) {
        return;
    }
    if (atomic_exchange(&ends_rest, false)) {
        r->broker->kafka->awaits_elections_from_ns = 0;
    }
    was_resting = r->broker->kafka->awaits_elections_from_ns != 0;
    asked_transport = r->broker->transport;
    ret_route->leader.node_id = swaps_links ? 2 : r->broker->self->id;
    if (leaderless_looks > 1) {
        leaderless_looks--;
        ret_route->leader.node_id = 0;
    }
}

static const struct kafka_metadata_response *ask_during_election(int n_looks)
{
    struct kafka_metadata_request_topic asked = {.name = "electing"};
    struct kafka_metadata_request request = {.topics = &asked, .n_topics = 1};
    leaderless_looks = n_looks + 1;
    const struct kafka_metadata_response *response =
        kafka_client_ask(&c, 0, KAFKA_API_METADATA, 12, &request);
    leaderless_looks = 0;
    assert_int_equal(response->topics->n_partitions, 1);
    return response;
}

static const struct kafka_metadata_response_partition *describe_election(int n_looks)
{
    return ask_during_election(n_looks)->topics->partitions;
}

static void metadata__waits_for_an_election_but_not_without_end(void **state)
{
    (void)state;
    (void)new_topic("electing", NULL);
    ends_rest = true;
    const struct kafka_metadata_response_partition *elected = describe_election(2);
    assert_int_equal(elected->error_code, KAFKA_NONE);
    assert_true(elected->leader_id >= 0);
    assert_int_equal(elected->n_replica_nodes, HARNESS_NODES);
    assert_int_equal(describe_election(PLENTY)->error_code, KAFKA_LEADER_NOT_AVAILABLE);
    assert_false(was_resting);
    assert_int_equal(describe_election(PLENTY)->error_code, KAFKA_LEADER_NOT_AVAILABLE);
    assert_true(was_resting);
}

static void metadata__names_the_nodes_that_are_linked_after_its_wait(void **state)
{
    (void)state;
    (void)describe_election(0); /* sets asked_transport */
    ends_rest = swaps_links = true;
    const struct kafka_metadata_response *response = ask_during_election(2);
    swaps_links = false;
    assert_int_equal(response->topics->partitions->error_code, KAFKA_NONE);
    assert_int_equal(response->topics->partitions->leader_id / SHARDS_MAX, 2);
    assert_int_equal(response->n_brokers, 2 * h.n_shards);
    for (size_t i = 0; i < response->n_brokers; i++) {
        assert_in_range(response->brokers[i].node_id / SHARDS_MAX, 1, 2);
    }
    assert_in_range(response->controller_id / SHARDS_MAX, 1, 2);
}

static atomic_bool delays_takeover;
static _Atomic(struct group *) taking_over;

__typeof__(records_find_topic) __real_records_find_topic, __wrap_records_find_topic;

/* The leader may not propose from one attempt to the next, as just after its election. */
enum kafka_error __wrap_records_find_topic(const struct kafka_request *request, const char *name,
                                           enum access_operation operation,
                                           const struct topic **ret_topic)
{
    struct group *g = atomic_exchange(&taking_over, NULL);
    if (g != NULL) {
        g->may_propose = group_is_taking_over(g);
    } else if (atomic_exchange(&delays_takeover, false)) {
        g = broker_replica(request->broker, name, 0)->group;
        if (group_is_leader(g)) {
            g->may_propose = false;
            taking_over = g;
        }
    }
    return __real_records_find_topic(request, name, operation, ret_topic);
}

static void elected_leader__holds_a_batch_until_it_may_propose(void **state)
{
    (void)state;
    struct target to = new_topic("elected", NULL);
    struct kafka_bytes batch = make_batch(&c, (struct batch_spec){0});
    int16_t error = KAFKA_NONE;
    do {
        unsigned node = kafka_client_leader(&c, to.topic, 0, NULL);
        delays_takeover = true;
        error = receive_produce(&c, node, send_produce(&c, node, to, -1, batch)).error_code;
        assert_null(taking_over);
    } while (is_leader_error(error));
    assert_int_equal(error, KAFKA_NONE);
}

static atomic_bool hears_nobody, is_deposed;

bool __real_group_hears_majority(const struct group *g);
bool __wrap_group_hears_majority(const struct group *g);
int __real_group_read_index(struct group *g, struct group_read *req, group_read_cb cb);
int __wrap_group_read_index(struct group *g, struct group_read *req, group_read_cb cb);

bool __wrap_group_hears_majority(const struct group *g)
{
    return !atomic_load(&hears_nobody) && __real_group_hears_majority(g);
}

int __wrap_group_read_index(struct group *g, struct group_read *req, group_read_cb cb)
{
    return atomic_load(&is_deposed) ? WEIR_ENOTLEADER : __real_group_read_index(g, req, cb);
}

/* A leader that is cut off may step down before the Fetch arrives. This one keeps leading. */
static void leader_without_contact__reports_only_a_confirmed_high_watermark(void **state)
{
    (void)state;
    struct target of = new_topic("unheard", NULL);
    (void)store(&c, of, (struct batch_spec){.records = 2});
    atomic_store(&hears_nobody, true);
    int64_t confirmed = fetch(&c, of, 0, PLENTY).high_watermark;
    unsigned node = kafka_client_leader(&c, of.topic, 0, NULL);
    atomic_store(&is_deposed, true);
    const struct kafka_fetch_response *response =
        kafka_client_ask(&c, node, KAFKA_API_FETCH, 12, fetch_request(&c, of, 0, PLENTY));
    atomic_store(&is_deposed, false);
    atomic_store(&hears_nobody, false);
    assert_int_equal(confirmed, 2);
    assert_int_equal(response->responses->partitions->error_code, KAFKA_NOT_LEADER_OR_FOLLOWER);
    assert_int_equal(response->responses->partitions->high_watermark, -1);
}

/* --- Committed offsets --- */

static atomic_bool loading_stalls;

int __real_group_view_apply(struct group_view *v, const struct batch_record *r);
int __wrap_group_view_apply(struct group_view *v, const struct batch_record *r);

/* A coordinator retries the record, and so keeps loading. */
int __wrap_group_view_apply(struct group_view *v, const struct batch_record *r)
{
    return atomic_load(&loading_stalls) ? WEIR_ENOMEM : __real_group_view_apply(v, r);
}

static struct kafka_header send_commit(unsigned node, const char *topic, int64_t offset,
                                       const char *note)
{
    struct kafka_offset_commit_request_partition partition = {
        .committed_offset = offset,
        .committed_leader_epoch = -1,
        .committed_metadata = {(const uint8_t *)note, strlen(note)}};
    struct kafka_offset_commit_request_topic asked = {
        .name = topic, .partitions = &partition, .n_partitions = 1};
    const struct kafka_offset_commit_request request = {.group_id = "readers",
                                                        .generation_id_or_member_epoch = -1,
                                                        .member_id = "",
                                                        .topics = &asked,
                                                        .n_topics = 1};
    return kafka_client_send(&c, node, KAFKA_API_OFFSET_COMMIT, 8, &request);
}

static void commit_offset(const char *topic, int64_t offset, const char *note)
{
    for (unsigned pauses = 0;; kafka_client_pause(&pauses)) {
        unsigned node = pauses % HARNESS_NODES;
        const struct kafka_offset_commit_response *response =
            kafka_client_receive(&c, node, send_commit(node, topic, offset, note));
        assert_non_null(response);
        if (response->topics[0].partitions[0].error_code == KAFKA_NONE) {
            return;
        }
    }
}

/* With the group's error, whose place depends on the version. */
static struct kafka_offset_fetch_response_partition fetch_offset(unsigned node, int version,
                                                                 const char *topic)
{
    int32_t partition = 0;
    struct kafka_offset_fetch_request_topic asked = {
        .name = topic, .partition_indexes = &partition, .n_partition_indexes = 1};
    struct kafka_offset_fetch_request_group group = {
        .group_id = "readers", .topics = &asked, .n_topics = 1};
    const struct kafka_offset_fetch_request request = {
        .group_id = "readers", .topics = &asked, .n_topics = 1, .groups = &group, .n_groups = 1};
    const struct kafka_offset_fetch_response *response =
        kafka_client_ask(&c, node, KAFKA_API_OFFSET_FETCH, version, &request);
    struct kafka_offset_fetch_response_group found = {.error_code = response->error_code,
                                                      .topics = response->topics,
                                                      .n_topics = response->n_topics};
    if (version >= 8) {
        found = response->groups[0];
    }
    if (found.error_code != KAFKA_NONE) {
        assert_int_equal(found.n_topics, 0);
        return (struct kafka_offset_fetch_response_partition){.error_code = found.error_code};
    }
    assert_int_equal(found.n_topics, 1);
    return found.topics[0].partitions[0];
}

/* Asks the nodes in turn. While loading stalls, none may claim to know the offset. */
static struct kafka_offset_fetch_response_partition await_answer(int version, const char *topic,
                                                                 int16_t error)
{
    for (unsigned pauses = 0;; kafka_client_pause(&pauses)) {
        struct kafka_offset_fetch_response_partition result =
            fetch_offset(pauses % HARNESS_NODES, version, topic);
        if (result.error_code == error) {
            return result;
        }
        assert_in_range(result.error_code, KAFKA_COORDINATOR_LOAD_IN_PROGRESS,
                        KAFKA_NOT_COORDINATOR);
    }
}

static void loading_coordinator__answers_error_14_and_then_the_commit(void **state)
{
    (void)state;
    struct target of = new_topic("committed", NULL);
    commit_offset(of.topic, 7, "note");
    for (unsigned i = 0; i < HARNESS_NODES; i++) {
        kafka_client_stop_broker(&c, i);
    }
    atomic_store(&loading_stalls, true);
    for (unsigned i = 0; i < HARNESS_NODES; i++) {
        harness_start_broker(&h, i);
    }
    for (int version = 1; version <= 8; version++) {
        (void)await_answer(version, of.topic, KAFKA_COORDINATOR_LOAD_IN_PROGRESS);
    }
    atomic_store(&loading_stalls, false);
    struct kafka_offset_fetch_response_partition result = await_answer(8, of.topic, KAFKA_NONE);
    assert_int_equal(result.committed_offset, 7);
    assert_int_equal(result.metadata.len, 4);
    assert_memory_equal(result.metadata.data, "note", 4);
}

/* A long request, the commit and the end of the stream arrive together. So the broker sees the end
 * while the commit is still queued. */
static void commit_and_close(unsigned node, const char *topic, int64_t offset)
{
    struct kafka_find_coordinator_request slow = {0};
    const int yes = 1;
    (void)fetch_offset(node, 8, topic); /* connects */
    assert_true(KAFKA_ALLOC(&c.arena, &slow, coordinator_keys, 5000));
    assert_int_equal(setsockopt(c.fd[node], IPPROTO_TCP, TCP_CORK, &yes, sizeof(yes)), 0);
    (void)kafka_client_send(&c, node, KAFKA_API_FIND_COORDINATOR, 4, &slow);
    (void)send_commit(node, topic, offset, "");
    kafka_client_disconnect(&c, node);
}

static void commit_just_before_a_close__is_stored(void **state)
{
    enum { ROUNDS_MAX = 300 };
    (void)state;
    for (unsigned round = 0; await_answer(8, "one", KAFKA_NONE).committed_offset != 9;
         kafka_client_pause(&round)) {
        assert_true(round < ROUNDS_MAX);
        commit_and_close(round % HARNESS_NODES, "one", 9); /* one of them is the coordinator */
    }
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
        cmocka_unit_test(loading_coordinator__answers_error_14_and_then_the_commit),
        cmocka_unit_test(commit_just_before_a_close__is_stored),
        cmocka_unit_test(metadata__waits_for_an_election_but_not_without_end),
        cmocka_unit_test(metadata__names_the_nodes_that_are_linked_after_its_wait),
        cmocka_unit_test(elected_leader__holds_a_batch_until_it_may_propose),
        cmocka_unit_test(new_partition__ends_at_0),
        cmocka_unit_test(fetch_inside_a_batch__returns_that_batch),
        cmocka_unit_test(size_limit__skips_nothing_and_lets_the_first_batch_pass),
        cmocka_unit_test(size_limit__is_exceeded_for_one_partition_only),
        cmocka_unit_test(records__are_not_null_with_an_error),
        cmocka_unit_test(fetch__finds_a_topic_by_its_id),
        cmocka_unit_test(fetch__waits_for_min_bytes),
        cmocka_unit_test(waiting_fetch__ends_with_its_topic),
        cmocka_unit_test(acknowledged_record__is_within_the_end_that_any_broker_reports),
        cmocka_unit_test(missing_max_timestamp__is_filled_in),
        cmocka_unit_test(search_by_time__returns_the_exact_record_also_in_compressed_batches),
        cmocka_unit_test(highest_timestamp__is_found_also_in_more_than_one_step),
        cmocka_unit_test(future_and_missing_timestamps__do_not_delay_retention),
        cmocka_unit_test(compacted_partition__is_read_to_its_end_without_empty_answers),
        cmocka_unit_test(topic_that_is_created_again__has_higher_epochs_everywhere),
        cmocka_unit_test(leader_without_contact__reports_only_a_confirmed_high_watermark),
        cmocka_unit_test(new_leader__has_truncated_nothing_and_fences_the_old_epoch),
        cmocka_unit_test(cut_off_leader__reports_no_high_watermark),
        cmocka_unit_test(broker_without_controller__denies_no_topic),
    };
    return cmocka_run_group_tests(tests, start, stop);
}
