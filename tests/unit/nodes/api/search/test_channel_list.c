/* The shared list of all channels, which is made from the blocks of the list before. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <string.h>

#include <cmocka.h>
#include <jansson.h>
#include <uv.h>

#include "failing.h"
#include "net/http/streamed.h"
#include "served.h"

#define N_CHANNELS     2000
#define READS_MAX      (N_CHANNELS / 2) /* for a list after a few changes */
#define RESPONSE_BYTES (4u << 20)

static unsigned n_reads;

bool __real_watch_channel_is_public(struct views *views, const char *channel);
bool __wrap_watch_channel_is_public(struct views *views, const char *channel);
bool __wrap_watch_channel_is_public(struct views *views, const char *channel)
{
    n_reads++;
    return __real_watch_channel_is_public(views, channel);
}

/* In the order of the list: by partition, and then by name. */
static char names[N_CHANNELS][8];

static void make_names(void)
{
    unsigned n = 0;
    for (uint32_t partition = 0; partition < n_account_partitions; partition++) {
        for (unsigned i = 0; i < N_CHANNELS && n < N_CHANNELS; i++) {
            (void)snprintf(names[n], sizeof(names[n]), "ch%04u", i);
            n += views_partition(f.views, VIEW_ACCOUNTS, names[n]) == partition;
        }
    }
}

static const char *name_of(unsigned i)
{
    return names[i];
}

static void make_channels(void)
{
    make_names();
    stop_node();
    feed_level(VIEW_ACCOUNTS, VIEW_RULES_10);
    create_user("alice", "Alice");
    create_user("bob", "Bob");
    for (unsigned i = 0; i < N_CHANNELS; i++) {
        create_channel(name_of(i), i % 500 == 250 ? "bob" : "alice");
    }
    start_node();
}

static void take_body(void *ret_body, int status, struct http_body *body)
{
    assert_int_equal(status, 200);
    *(struct http_body **)ret_body = http_body_ref(body);
}

static void start_request(const char *path, const char *headers, struct http_body **ret_body)
{
    const struct http_call_options options = {.method = "GET",
                                              .host = "127.0.0.1",
                                              .port = http_server_port(node.http),
                                              .path = path,
                                              .headers = headers,
                                              .timeout_ms = 600000,
                                              .response_max = RESPONSE_BYTES};
    struct http_call *call = NULL;
    *ret_body = NULL;
    assert_int_equal(http_call(node.http_client, &options, take_body, ret_body, &call, NULL), 0);
}

static struct http_body *fetch(const char *path, const char *headers)
{
    struct http_body *body = NULL;
    start_request(path, headers, &body);
    RUN_UNTIL(body != NULL);
    return body;
}

static void assert_same_channels(const struct http_body *a, const struct http_body *b)
{
    static const char *const fields[] = {"name", "title"};
    json_t *of_a = json_loadb((const char *)a->data, a->len, 0, NULL);
    json_t *of_b = json_loadb((const char *)b->data, b->len, 0, NULL);
    const json_t *got = json_object_get(of_a, "channels");
    const json_t *expected = json_object_get(of_b, "channels");
    assert_non_null(got);
    assert_int_equal(json_array_size(got), json_array_size(expected));
    for (size_t i = 0; i < json_array_size(got); i++) {
        for (size_t k = 0; k < sizeof(fields) / sizeof(fields[0]); k++) {
            assert_true(json_equal(json_object_get(json_array_get(got, i), fields[k]),
                                   json_object_get(json_array_get(expected, i), fields[k])));
        }
    }
    json_decref(of_a);
    json_decref(of_b);
}

/* Compares both forms of the shared list with one that is never shared. Returns how many channels
 * the node has read for it. */
static unsigned assert_list_is_current(void)
{
    n_reads = 0;
    struct http_body *shared = fetch("/api/channels", NULL);
    struct http_body *packed = fetch("/api/channels", "Accept-Encoding: gzip\r\n");
    const unsigned n_for_shared = n_reads;
    struct http_body *fresh = fetch("/api/channels?language=", NULL);
    struct http_body *unpacked = http_gunzip(packed->data, packed->len, RESPONSE_BYTES);
    assert_same_channels(shared, fresh);
    assert_non_null(unpacked);
    assert_int_equal(unpacked->len, shared->len);
    assert_memory_equal(unpacked->data, shared->data, shared->len);
    http_body_unref(shared);
    http_body_unref(packed);
    http_body_unref(fresh);
    http_body_unref(unpacked);
    return n_for_shared;
}

static void change__reads_only_its_block_again(void **state)
{
    (void)state;
    make_channels();
    assert_true(assert_list_is_current() >= N_CHANNELS);
    describe_channel("ch1000", "Paper Boats", "Games");
    assert_in_range(assert_list_is_current(), 1, READS_MAX);
    create_channel("aa", "alice");
    create_channel("ch0700a", "alice");
    create_channel("zz", "alice");
    assert_in_range(assert_list_is_current(), 1, READS_MAX);
    suspend("ch1200", true, true);
    assert_in_range(assert_list_is_current(), 1, READS_MAX);
    suspend("ch1200", true, false);
    assert_in_range(assert_list_is_current(), 1, READS_MAX);
}

static void change__is_found_at_the_edges_of_a_block(void **state)
{
    char name[24];
    (void)state;
    make_channels();
    (void)assert_list_is_current();
    for (unsigned i = 510; i <= 513; i++) { /* blocks end after whole slices of 64 */
        describe_channel(name_of(i), "Paper Boats", "Games");
        (void)assert_list_is_current();
        (void)snprintf(name, sizeof(name), "%sa", name_of(i));
        create_channel(name, "alice");
        (void)assert_list_is_current();
    }
}

static void suspended_user__loses_the_channels_of_all_blocks(void **state)
{
    (void)state;
    make_channels();
    (void)assert_list_is_current();
    suspend("bob", false, true);
    assert_true(assert_list_is_current() >= N_CHANNELS);
    suspend("bob", false, false);
    (void)assert_list_is_current();
}

/* Its block then needs no comma, and later one again. */
static void first_channel__moves_between_blocks(void **state)
{
    (void)state;
    make_channels();
    (void)assert_list_is_current();
    for (unsigned i = 0; i < 512; i++) {
        suspend(name_of(i), true, true);
    }
    assert_in_range(assert_list_is_current(), 1, READS_MAX);
    suspend(name_of(3), true, false);
    assert_in_range(assert_list_is_current(), 1, READS_MAX);
}

static void change_while_a_list_is_made__is_in_the_next_one(void **state)
{
    struct http_body *early = NULL;
    (void)state;
    make_channels();
    n_reads = 0;
    start_request("/api/channels", NULL, &early);
    RUN_UNTIL(n_reads >= N_CHANNELS / 4);
    for (unsigned i = 0; i < N_CHANNELS; i += 100) {
        describe_channel(name_of(i), "Paper Boats", "Games");
    }
    RUN_UNTIL(early != NULL);
    http_body_unref(early);
    (void)assert_list_is_current();
}

/* A new level of rules, like a rebuild, changes the view without an event. */
static void reset_of_the_view__outdates_all_blocks(void **state)
{
    (void)state;
    make_channels();
    (void)assert_list_is_current();
    assert_int_equal(assert_list_is_current(), 0);
    feed_level(VIEW_ACCOUNTS, VIEW_RULES_16);
    assert_true(assert_list_is_current() >= N_CHANNELS);
    assert_int_equal(assert_list_is_current(), 0);
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, setup, teardown)

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(change__reads_only_its_block_again),
        TEST(change__is_found_at_the_edges_of_a_block),
        TEST(suspended_user__loses_the_channels_of_all_blocks),
        TEST(first_channel__moves_between_blocks),
        TEST(change_while_a_list_is_made__is_in_the_next_one),
        TEST(reset_of_the_view__outdates_all_blocks),
    };
    failing_init();
    const int n_failed = cmocka_run_group_tests_name("one partition", tests, NULL, NULL);
    n_account_partitions = 3;
    return n_failed + cmocka_run_group_tests_name("three partitions", tests, NULL, NULL);
}
