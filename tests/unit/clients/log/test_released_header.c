/* clients/log/weir_log.h as in the first release: programs written for it must still compile. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "clients/log/weir_log.h"

static int (*const client_new)(struct env *, const struct weir_client_options *,
                               struct weir_client **, struct error *) = weir_client_new;
static void (*const client_free)(struct weir_client *, void (*)(void *), void *) = weir_client_free;
static uint64_t (*const silent_ns)(struct weir_client *) = weir_client_silent_ns;
static void (*const topic)(struct weir_client *, const char *, struct weir_topic_req *,
                           weir_topic_cb) = weir_topic;
static uint32_t (*const partition_for_key)(const void *, size_t, uint32_t) = weir_partition_for_key;
static int (*const produce)(struct weir_client *, const char *, uint32_t, const void *, size_t,
                            const void *, size_t, struct weir_produce *,
                            weir_produce_cb) = weir_produce;
static int (*const offsets)(struct weir_client *, const char *, uint32_t, bool,
                            struct weir_offsets_req *, weir_offsets_cb) = weir_offsets;
static int (*const consume)(struct weir_client *, const char *, uint32_t, int64_t,
                            const struct weir_consumer_events *, struct weir_consumer **,
                            struct error *) = weir_consume;
static void (*const consumer[])(struct weir_consumer *) = {
    weir_consumer_pause, weir_consumer_resume, weir_consumer_close};
static int (*const group_join)(struct weir_client *, const struct weir_group_options *,
                               const struct weir_group_events *, struct weir_group **,
                               struct error *) = weir_group_join;
static void (*const group_close)(struct weir_group *, void (*)(void *), void *) = weir_group_close;
static void (*const group_done)(struct weir_group *, const char *, uint32_t,
                                int64_t) = weir_group_done;
static void (*const group_commit)(struct weir_group *, struct weir_group_commit *,
                                  weir_group_commit_cb) = weir_group_commit;
static void (*const group[])(struct weir_group *) = {weir_group_pause, weir_group_resume};
static void (*const group_progress)(const struct weir_group *, unsigned *,
                                    unsigned *) = weir_group_progress;

static void on_nodes(void *data, const struct weir_node *nodes, unsigned n)
{
    (void)data;
    (void)n;
    (void)(nodes->id + nodes->port);
    (void)(nodes->name == nodes->host || nodes->http == nodes->rtmp || nodes->internal == NULL);
    (void)(nodes->no_log || nodes->draining);
}

static void structs__have_the_released_members(void **state)
{
    const char *const seeds[] = {"127.0.0.1:7201"}, *const topics[] = {"deeds"};
    const struct weir_client_options options = {.sockets = NULL,
                                                .seeds = seeds,
                                                .n_seeds = 1,
                                                .secret = "",
                                                .name = "",
                                                .producer_name = NULL,
                                                .timeout_ms = 1,
                                                .inflight_bytes_max = 1,
                                                .batch_bytes_max = 1,
                                                .inflight_batches_max = 1,
                                                .nodes = on_nodes,
                                                .nodes_data = NULL};
    const struct weir_group_options member = {.group = "g",
                                              .topics = topics,
                                              .n_topics = 1,
                                              .from = WEIR_OFFSET_BEGIN,
                                              .session_ms = 1,
                                              .commit_ms = 1,
                                              .no_auto_commit = true,
                                              .manual = true};
    const struct weir_consumer_events events = {
        .data = NULL, .records = NULL, .failed = NULL, .caught_up = NULL};
    const struct weir_group_events moves = {
        .assigned = NULL, .revoked = NULL, .records = NULL, .failed = NULL};
    const struct batch_record record = {.offset = {1},
                                        .timestamp_ms = 2,
                                        .key = NULL,
                                        .key_len = -1,
                                        .value = NULL,
                                        .value_len = -1};
    (void)state;
    assert_int_equal(options.n_seeds + member.n_topics, 2);
    assert_true(events.records == NULL && moves.records == NULL);
    assert_int_equal(record.offset.v, 1);
    assert_int_equal(WEIR_OFFSET_END, -2);
    assert_int_equal(WEIR_PARTITION_BY_KEY, UINT32_MAX);
}

static void functions__have_the_released_parameters(void **state)
{
    (void)state;
    assert_true(client_new != NULL && client_free != NULL && silent_ns != NULL && topic != NULL);
    assert_true(produce != NULL && offsets != NULL && consume != NULL && consumer[2] != NULL);
    assert_true(group_join != NULL && group_close != NULL && group_done != NULL);
    assert_true(group_commit != NULL && group[1] != NULL && group_progress != NULL);
    assert_int_equal(partition_for_key("alice", 5, 8), weir_partition_for_key("alice", 5, 8));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(structs__have_the_released_members),
        cmocka_unit_test(functions__have_the_released_parameters),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
