/* Long requests on Kafka's port: they are refused, or answered completely in slices. */
#include <setjmp.h>
#include <stdarg.h>
#include <stdatomic.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>

#include <cmocka.h>

#include "kafka_records.h"
#include "nodes/broker/append.h"
#include "nodes/broker/broker_priv.h"
#include "nodes/broker/groups/classic/classic.h"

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

static const char *name_of_length(int len)
{
    return kafka_arena_printf(&c.arena, "%0*d", len, 0);
}

static void short_limits__hold_all_members_and_all_users(void **state)
{
    struct kafka_sync_group_request *sync =
        request_with(kafka_api(KAFKA_API_SYNC_GROUP), CLASSIC_MEMBERS_MAX);
    struct kafka_describe_user_scram_credentials_request *describe =
        request_with(kafka_api(KAFKA_API_DESCRIBE_USER_SCRAM_CREDENTIALS), ACCESS_USERS_MAX);
    (void)state;
    for (size_t i = 0; i < sync->n_assignments; i++) {
        sync->assignments[i].member_id = name_of_length(CLASSIC_MEMBER_ID_MAX);
    }
    for (size_t i = 0; i < describe->n_users; i++) {
        describe->users[i].name = name_of_length(ACCESS_USER_SIZE - 1);
    }
    assert_false(is_refused(KAFKA_API_SYNC_GROUP, sync));
    assert_false(is_refused(KAFKA_API_DESCRIBE_USER_SCRAM_CREDENTIALS, describe));
}

static void nested_limits__hold_partitions_of_many_groups_and_settings_of_all_topics(void **state)
{
    enum { GROUPS = 100, SETTINGS = 20 };
    struct kafka_offset_fetch_request *offsets =
        request_with(kafka_api(KAFKA_API_OFFSET_FETCH), GROUPS);
    struct kafka_describe_configs_request *configs =
        request_with(kafka_api(KAFKA_API_DESCRIBE_CONFIGS), CREATED_TOPICS_MAX);
    (void)state;
    for (size_t i = 0; i < offsets->n_groups; i++) {
        struct kafka_offset_fetch_request_group *group = &offsets->groups[i];
        assert_true(KAFKA_ALLOC(&c.arena, group, topics, 1));
        assert_true(KAFKA_ALLOC(&c.arena, group->topics, partition_indexes, TOPIC_PARTITIONS_MAX));
    }
    for (size_t i = 0; i < configs->n_resources; i++) {
        assert_true(KAFKA_ALLOC(&c.arena, &configs->resources[i], configuration_keys, SETTINGS));
    }
    assert_false(is_refused(KAFKA_API_OFFSET_FETCH, offsets));
    assert_false(is_refused(KAFKA_API_DESCRIBE_CONFIGS, configs));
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

static void many_filters__each_report_the_rule_that_they_select(void **state)
{
    enum { N = 500 };
    struct kafka_create_acls_request_creation rule = {
        ACCESS_TOPIC, "filtered", ACCESS_LITERAL, "User:app", "*", ACCESS_READ, ACCESS_ALLOW};
    const struct kafka_create_acls_request create = {.creations = &rule, .n_creations = 1};
    struct kafka_delete_acls_request *request = request_with(kafka_api(KAFKA_API_DELETE_ACLS), N);
    const struct kafka_delete_acls_response *deleted = NULL;
    (void)state;
    for (unsigned i = 0; i < N; i++) {
        request->filters[i] = (struct kafka_delete_acls_request_filter){
            ACCESS_ANY, "filtered", ACCESS_ANY, NULL, NULL, ACCESS_ANY, ACCESS_ANY};
    }
    do { /* a change that is repeated for a new controller finds nothing */
        (void)kafka_client_ask(&c, 0, KAFKA_API_CREATE_ACLS, 2, &create);
        deleted = kafka_client_ask(&c, 0, KAFKA_API_DELETE_ACLS, 2, request);
        assert_int_equal(deleted->filter_results[0].error_code, KAFKA_NONE);
    } while (deleted->filter_results[0].n_matching_acls == 0);
    for (unsigned i = 0; i < N; i++) {
        assert_int_equal(deleted->filter_results[i].n_matching_acls, 1);
    }
}

/* --- Uncommitted batches --- */

/* The broker's own loop counts the ticks. So it has many turns after the timeout of one second. */
#define STALL_TICK_US 20000
#define STALL_TICKS   65

static atomic_bool commits_stall;
static struct {
    struct append *appends[BROKER_PRODUCES_MAX];
    unsigned n, ticks;
    struct env_timer timer;
} stalled;

static void on_stall_tick(struct env_timer *timer)
{
    if (++stalled.ticks < STALL_TICKS) {
        env_timer_start(timer, STALL_TICK_US, on_stall_tick);
        return;
    }
    env_timer_close(timer);
    for (unsigned i = 0; i < stalled.n; i++) {
        stalled.appends[i]->cb(stalled.appends[i], 0);
    }
    stalled.n = 0;
    atomic_store(&commits_stall, false);
}

int __real_append_start(struct append *a, struct replica *r, const void *batch, append_cb cb,
                        struct error *err);
int __wrap_append_start(struct append *a, struct replica *r, const void *batch, append_cb cb,
                        struct error *err);

int __wrap_append_start(struct append *a, struct replica *r, const void *batch, append_cb cb,
                        struct error *err)
{
    if (!atomic_load(&commits_stall)) {
        return __real_append_start(a, r, batch, cb, err);
    }
    if (stalled.n == 0) {
        assert_int_equal(env_timer_init(r->broker->env, &stalled.timer), 0);
        env_timer_start(&stalled.timer, STALL_TICK_US, on_stall_tick);
    }
    assert_true(stalled.n < BROKER_PRODUCES_MAX);
    a->replica = r;
    a->cb = cb;
    stalled.appends[stalled.n++] = a;
    stalled.ticks = 0;
    return 0;
}

static void batch_beyond_the_cap__fails_after_its_timeout(void **state)
{
    const struct target to = {"many", 2};
    struct kafka_produce_request *request =
        produce_request(&c, to, -1, make_batch(&c, (struct batch_spec){0}));
    struct kafka_produce_request_topic *topic = request->topic_data;
    const struct kafka_produce_request_partition batch = topic->partition_data[0];
    int16_t error = KAFKA_NOT_LEADER_OR_FOLLOWER;
    (void)state;
    (void)store(&c, to, (struct batch_spec){0});
    request->timeout_ms = 1000;
    assert_true(KAFKA_ALLOC(&c.arena, topic, partition_data, BROKER_PRODUCES_MAX + 1));
    for (size_t i = 0; i < topic->n_partition_data; i++) {
        topic->partition_data[i] = batch;
    }
    while (error == KAFKA_NOT_LEADER_OR_FOLLOWER) {
        unsigned node = kafka_client_leader(&c, to.topic, to.partition, NULL);
        atomic_store(&commits_stall, true);
        const struct kafka_produce_response *response =
            kafka_client_ask(&c, node, KAFKA_API_PRODUCE, 9, request);
        error = response->responses->partition_responses[BROKER_PRODUCES_MAX].error_code;
        kafka_client_disconnect(&c, node);
    }
    assert_int_equal(error, KAFKA_NOT_ENOUGH_REPLICAS);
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
        cmocka_unit_test(short_limits__hold_all_members_and_all_users),
        cmocka_unit_test(nested_limits__hold_partitions_of_many_groups_and_settings_of_all_topics),
        cmocka_unit_test(long_fetch__answers_each_entry),
        cmocka_unit_test(large_fetch__joins_its_pieces_and_keeps_its_limit),
        cmocka_unit_test(many_topic_changes__have_their_own_results_across_parts),
        cmocka_unit_test(many_acls__are_stored_across_parts),
        cmocka_unit_test(many_filters__each_report_the_rule_that_they_select),
        cmocka_unit_test(batch_beyond_the_cap__fails_after_its_timeout),
        cmocka_unit_test(stopping_broker__ends_long_requests_of_every_api),
    };
    return cmocka_run_group_tests(tests, start, stop);
}
