/* Long requests on Kafka's port: they are refused, or answered completely in slices. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>

#include <cmocka.h>

#include "kafka_records.h"
#include "nodes/broker/turns.h"

#define SHORT_ENTRIES 2048
#define LONG_ENTRIES  65536
#define MANY          (TURN_SLICE_STEPS + 100) /* entries, which need several slices */

static struct harness h;
static struct kafka_client c;

/* --- Every API --- */

/* Its first list has n default entries. NULL: the last version has no list. */
static void *request_with(const struct kafka_api *api, size_t n)
{
    for (size_t i = 0; i < api->request->n_fields; i++) {
        const struct kafka_field *field = &api->request->fields[i];
        if (field->kind == KAFKA_KIND_ARRAY && kafka_field_in(field, api->max_version)) {
            char *request = kafka_new(&c.arena, api->request, 1);
            assert_true(kafka_alloc(&c.arena, field->type, n, request + field->offset));
            return request;
        }
    }
    return NULL;
}

static int16_t error_of(const struct kafka_api *api, const char *response)
{
    int16_t code = 0;
    for (size_t i = 0; i < api->response->n_fields; i++) {
        if (strcmp(api->response->fields[i].name, "error_code") == 0) {
            memcpy(&code, response + api->response->fields[i].offset, sizeof(code));
        }
    }
    return code;
}

static bool is_refused(int key, const void *request)
{
    const struct kafka_api *api = kafka_api(key);
    const char *response =
        kafka_client_receive(&c, 0, kafka_client_send(&c, 0, key, api->max_version, request));
    return response == NULL || error_of(api, response) == KAFKA_INVALID_REQUEST;
}

static void every_api__refuses_a_list_beyond_the_limit(void **state)
{
    (void)state;
    for (int key = 0; key <= KAFKA_API_KEY_MAX; key++) {
        const struct kafka_api *api = kafka_api(key);
        const void *request = api != NULL ? request_with(api, LONG_ENTRIES + 1) : NULL;
        if (request != NULL && !is_refused(key, request)) {
            fail_msg("%s takes too long a list", api->name);
        }
        kafka_arena_close(&c.arena);
    }
}

static void limit__is_higher_for_a_sliced_handler(void **state)
{
    const struct kafka_api *sync = kafka_api(KAFKA_API_SYNC_GROUP);
    const struct kafka_api *list = kafka_api(KAFKA_API_LIST_OFFSETS);
    (void)state;
    assert_false(is_refused(sync->key, request_with(sync, SHORT_ENTRIES)));
    assert_true(is_refused(sync->key, request_with(sync, SHORT_ENTRIES + 1)));
    assert_false(is_refused(list->key, request_with(list, LONG_ENTRIES)));
}

/* The sanitizers and the broker's assertions judge this. */
static void stopping_broker__ends_long_requests_of_every_api(void **state)
{
    struct kafka_client clients[KAFKA_API_KEY_MAX + 1];
    (void)state;
    for (int key = 0; key <= KAFKA_API_KEY_MAX; key++) {
        const struct kafka_api *api = kafka_api(key);
        const void *request = api != NULL ? request_with(api, MANY) : NULL;
        kafka_client_open(&clients[key], &h);
        for (unsigned i = 0; i < 2 && request != NULL; i++) {
            kafka_client_disconnect(&clients[key], 0); /* the first one leaves at once */
            (void)kafka_client_send(&clients[key], 0, key, api->max_version, request);
        }
    }
    kafka_client_stop_broker(&c, 0);
    for (int key = 0; key <= KAFKA_API_KEY_MAX; key++) {
        kafka_client_close(&clients[key]);
    }
}

/* --- Complete answers --- */

static void long_fetch__answers_each_entry(void **state)
{
    const struct target from = {"many", 0};
    int64_t first = 0, next = 0;
    (void)state;
    (void)store(&c, from, (struct batch_spec){0});
    struct kafka_fetch_request *request = fetch_request(&c, from, 0, 1 << 20);
    const struct kafka_fetch_request_partition asked = request->topics->partitions[0];
    assert_true(KAFKA_ALLOC(&c.arena, request->topics, partitions, MANY));
    for (size_t i = 0; i < MANY; i++) {
        request->topics->partitions[i] = asked;
    }
    const struct kafka_fetch_response_partition *results = NULL;
    for (size_t n_good = 0; n_good < MANY;) {
        results = fetch_with(&c, from, 12, request);
        for (n_good = 0; n_good < MANY && !is_leader_error(results[n_good].error_code);) {
            assert_int_equal(check_batches(results[n_good++].records, &first, &next), 1);
        }
    }
}

static void large_fetch__joins_its_pieces_and_keeps_its_limit(void **state)
{
    const struct target from = {"many", 1};
    int64_t first = 0, next = 0;
    (void)state;
    for (unsigned i = 0; i < 5; i++) {
        (void)store(&c, from, (struct batch_spec){.value_size = 700000});
    }
    assert_int_equal(check_batches(fetch(&c, from, 0, 3000000).records, &first, &next), 4);
    assert_int_equal(next, 4);
}

static void many_topic_changes__have_their_own_results_across_parts(void **state)
{
    enum { N = 200 };
    struct kafka_create_partitions_request request = {.timeout_ms = 300000};
    (void)state;
    assert_true(KAFKA_ALLOC(&c.arena, &request, topics, N));
    for (unsigned i = 0; i < N; i++) {
        request.topics[i].name = kafka_arena_printf(&c.arena, "t%03u", i % (N - 1));
    }
    const struct kafka_create_partitions_response *response =
        kafka_client_ask(&c, 0, KAFKA_API_CREATE_PARTITIONS, 3, &request);
    assert_int_equal(response->results[0].error_code, KAFKA_INVALID_REQUEST);
    assert_int_equal(response->results[N - 1].error_code, KAFKA_INVALID_REQUEST);
    for (unsigned i = 1; i < N - 1; i++) {
        assert_int_equal(response->results[i].error_code, KAFKA_UNKNOWN_TOPIC_OR_PARTITION);
        assert_non_null(strstr(response->results[i].error_message, request.topics[i].name));
    }
}

static void many_acls__are_stored_across_parts(void **state)
{
    enum { N = 600, INVALID = 300, ANY = 1, TOPIC = 2, LITERAL = 3, READ = 3, ALLOW = 3 };
    const struct kafka_describe_acls_request all = {ANY, NULL, ANY, NULL, NULL, ANY, ANY};
    struct kafka_create_acls_request request = {0};
    (void)state;
    assert_true(KAFKA_ALLOC(&c.arena, &request, creations, N));
    for (unsigned i = 0; i < N; i++) {
        request.creations[i] = (struct kafka_create_acls_request_creation){
            TOPIC, kafka_arena_printf(&c.arena, "t%u", i), LITERAL, "User:app", "*", READ, ALLOW};
    }
    request.creations[INVALID].principal = "app";
    const struct kafka_create_acls_response *created =
        kafka_client_ask(&c, 0, KAFKA_API_CREATE_ACLS, 2, &request);
    for (unsigned i = 0; i < N; i++) {
        assert_int_equal(created->results[i].error_code, i == INVALID ? KAFKA_INVALID_REQUEST : 0);
    }
    const struct kafka_describe_acls_response *described =
        kafka_client_ask(&c, 0, KAFKA_API_DESCRIBE_ACLS, 2, &all);
    assert_int_equal(described->n_resources, N - 1);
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
        cmocka_unit_test(every_api__refuses_a_list_beyond_the_limit),
        cmocka_unit_test(limit__is_higher_for_a_sliced_handler),
        cmocka_unit_test(long_fetch__answers_each_entry),
        cmocka_unit_test(large_fetch__joins_its_pieces_and_keeps_its_limit),
        cmocka_unit_test(many_topic_changes__have_their_own_results_across_parts),
        cmocka_unit_test(many_acls__are_stored_across_parts),
        cmocka_unit_test(stopping_broker__ends_long_requests_of_every_api),
    };
    return cmocka_run_group_tests(tests, start, stop);
}
