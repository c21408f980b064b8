/* GET /api/search over HTTP, with views that are fed record by record. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include <cmocka.h>
#include <jansson.h>
#include <sqlite3.h>
#include <uv.h>

#include "failing.h"
#include "nodes/api/list.h"
#include "nodes/api/search/index.h"
#include "nodes/runtime/role.h"
#include "nodes/services/directory/priv.h"
#include "proto/accounts.pb-c.h"
#include "proto/messages.h"
#include "served.h"
#include "views/accounts/audience.h"
#include "views/chat/erasure.h"

/* --- Tests --- */

#define DEMO(title, live)                                                                          \
    "[{\"name\":\"demo\",\"display_name\":\"Alice\",\"title\":\"" title                            \
    "\",\"category\":\"Games\",\"live\":" live "}]"
#define LIGHTHOUSE                                                                                 \
    "[{\"channel\":\"demo\",\"display_name\":\"Alice\",\"broadcast\":\"0000000000000abc\","        \
    "\"title\":\"The old lighthouse\",\"category\":\"Talk\",\"started_ms\":1767323045678,"         \
    "\"duration_ms\":4000,\"thumbnail\":null}]"

static void channel__is_found_as_it_is_now(void **state)
{
    (void)state;
    make_demo();
    RUN_UNTIL(has("/api/search?q=lant", "channels", DEMO("Lantern Tides", "false")));
    assert_true(has("/api/search?q=game", "categories", "[{\"name\":\"Games\",\"channels\":0}]"));
    assert_true(has("/api/search?q=lantren", "meant", "\"Lantern Tides\""));
    feed_live(&f);
    RUN_UNTIL(has("/api/search?q=lant", "channels", DEMO("Lantern Tides", "true")));
    assert_true(has("/api/search?q=game", "categories", "[{\"name\":\"Games\",\"channels\":1}]"));
    describe_channel(FEED_CHANNEL, "Paper Boats", "Games");
    RUN_UNTIL(has("/api/search?q=paper%20boats", "channels", DEMO("Paper Boats", "true")));
    assert_true(has("/api/search?q=lantern", "channels", "[]"));
    assert_int_equal(feed_end(&f, f.session), VERDICT_OK);
    RUN_UNTIL(has("/api/search?q=paper", "channels", DEMO("Paper Boats", "false")));
}

static void broadcast__is_found_until_it_is_deleted(void **state)
{
    (void)state;
    make_demo();
    broadcast();
    RUN_UNTIL(has("/api/search?q=lighthouse", "broadcasts", LIGHTHOUSE));
    assert_true(has("/api/videos", "broadcasts", LIGHTHOUSE));
    assert_int_equal(node.live_channels->items.n, 0); /* only the index has it */
    assert_int_equal(feed_delete(&f, FEED_BROADCAST, 0), VERDICT_OK);
    RUN_UNTIL(has("/api/search?q=lighthouse", "broadcasts", "[]"));
}

static void missing_partition__makes_responses_incomplete_until_it_is_read(void **state)
{
    static const char *const paths[] = {"/api/search?q=lighthouse", "/api/videos"};
    struct directory_part *part = &node.live_channels->parts[0];
    (void)state;
    make_demo();
    broadcast();
    RUN_UNTIL(has(paths[0], "broadcasts", LIGHTHOUSE));
    assert_null(json_object_get(answer.json, "incomplete"));
    assert_true(has("/api/search?q=lighthuose", "meant", "\"The old lighthouse\""));

    directory_part_clear(part);
    for (size_t i = 0; i < sizeof(paths) / sizeof(paths[0]); i++) {
        assert_true(has(paths[i], "broadcasts", "[]"));
        assert_true(json_is_true(json_object_get(answer.json, "incomplete")));
    }
    assert_true(has("/api/search?q=lighthuose", "meant", "null"));

    directory_feed_start(part);
    RUN_UNTIL(get(paths[0]) == 200 && json_object_get(answer.json, "incomplete") == NULL);
    assert_int_equal(json_array_size(json_object_get(answer.json, "broadcasts")), 1);
}

static void restarted_node__gives_the_same_answers(void **state)
{
    (void)state;
    make_demo();
    broadcast();
    RUN_UNTIL(has("/api/search?q=lighthouse", "broadcasts", LIGHTHOUSE));
    stop_node();
    start_node();
    RUN_UNTIL(has("/api/search?q=lighthouse", "broadcasts", LIGHTHOUSE));
    assert_true(has("/api/search?q=lant", "channels", DEMO("Lantern Tides", "false")));
}

static void channel__whose_owner_is_folded_later_is_found(void **state)
{
    (void)state;
    create_channel(FEED_CHANNEL, "alice");
    describe_channel(FEED_CHANNEL, "Lantern Tides", "Games");
    RUN_UNTIL(has("/api/search?q=lantern", "channels", "[]"));
    create_user("alice", "Alice");
    RUN_UNTIL(has("/api/search?q=lantern", "channels", DEMO("Lantern Tides", "false")));
}

static void all_stored_channels__are_read_at_the_start(void **state)
{
    enum { MANY = 200 };
    char name[8], path[64];
    (void)state;
    stop_node();
    create_user("alice", "Alice");
    for (unsigned i = 0; i < MANY; i++) {
        (void)snprintf(name, sizeof(name), "ch%03u", i);
        create_channel(name, "alice");
    }
    start_node();
    RUN_UNTIL(get("/api/search?q=alice") == 200);
    for (unsigned i = 0; i < MANY; i++) {
        (void)snprintf(path, sizeof(path), "/api/search?q=ch%03u", i);
        assert_int_equal(get(path), 200);
        assert_int_equal(json_array_size(json_object_get(answer.json, "channels")), 1);
    }
    assert_int_equal(get("/api/search?q=alice&limit=50"), 200);
    assert_int_equal(json_array_size(json_object_get(answer.json, "channels")), 50);
}

static void odd_parameters__are_400(void **state)
{
    static const char *const odd[] = {"",
                                      "limit=5",
                                      "q=a&limit=0",
                                      "q=a&limit=1001",
                                      "q=a&limit=",
                                      "q=a&limit=x",
                                      "q=a&limit=-1",
                                      "q=a&limit=1.5",
                                      "q=a&after=x",
                                      "q=a&after=4.0.0.0.0.0",
                                      "q=a&after=0.3.0.0.0"};
    char path[1024] = "/api/search?q=";
    size_t len = strlen(path);
    (void)state;
    memset(path + len, 'a', 560);
    RUN_UNTIL(get(path) == 200);
    path[len + 560] = 'a';
    assert_int_equal(get(path), 400);
    for (size_t i = 0; i < sizeof(odd) / sizeof(odd[0]); i++) {
        (void)snprintf(path, sizeof(path), "/api/search?%s", odd[i]);
        if (get(path) != 400) {
            fail_msg("%s: %d", path, answer.status);
        }
        assert_non_null(json_object_get(answer.json, "message"));
    }
    assert_true(has("/api/search?q=", "channels", "[]"));
    assert_true(has("/api/search?q=%20%22%20", "meant", "null"));
    assert_true(has("/api/search?q=%FF%FE", "channels", "[]"));
}

static void index_without_memory__is_503_until_there_is_some(void **state)
{
    (void)state;
    make_demo();
    RUN_UNTIL(get("/api/search?q=lantern") == 200);
    (void)sqlite3_hard_heap_limit64(1);
    assert_int_equal(get("/api/search?q=lantern"), 503);
    (void)sqlite3_hard_heap_limit64(0); /* storing its position may have failed meanwhile */
    RUN_UNTIL(has("/api/search?q=lantern", "channels", DEMO("Lantern Tides", "false")));
    (void)sqlite3_hard_heap_limit64(1);
    describe_channel(FEED_CHANNEL, "Paper Boats", "Games");
    RUN_UNTIL(get("/api/search?q=lantern") == 503);
    assert_string_equal(json_string_value(json_object_get(answer.json, "error")), "unavailable");
    assert_int_equal(get("/api/channels/demo"), 200);
    (void)sqlite3_hard_heap_limit64(0);
    RUN_UNTIL(has("/api/search?q=paper", "channels", DEMO("Paper Boats", "false")));
}

/* Each allocation of the request fails in turn. */
static void expect_error_or_whole_response(const char *path)
{
    RUN_UNTIL(get(path) == 200);
    json_t *whole = json_incref(answer.json);
    bool had_failure = true;
    for (int n = 0; had_failure; n++) {
        failing_allocation_after(n);
        if (get(path) < 500 && !json_equal(answer.json, whole)) {
            fail_msg("%s without allocation %d: %s", path, n, json_dumps(answer.json, 0));
        }
        had_failure = answer.had_failure;
        assert_true(had_failure || n > 0);
        RUN_UNTIL(get(path) == 200); /* the failure may have hit the indexing instead */
    }
    json_decref(whole);
}

static void failed_allocation__leaves_nothing_out_of_a_response(void **state)
{
    (void)state;
    make_demo();
    create_channel("lantern", "alice");
    broadcast();
    RUN_UNTIL(has("/api/search?q=lighthouse", "broadcasts", LIGHTHOUSE));
    assert_true(has("/api/search?q=lighthuose", "meant", "\"The old lighthouse\""));
    expect_error_or_whole_response("/api/channels/demo");
    expect_error_or_whole_response("/api/videos");
    expect_error_or_whole_response("/api/search?q=lighthouse");
    expect_error_or_whole_response("/api/search?q=lighthuose");
    expect_error_or_whole_response("/api/search?q=lantern&limit=1");
    assert_non_null(json_object_get(answer.json, "next"));
}

static void shown_name_that_cannot_be_read__is_indexed_later(void **state)
{
    (void)state;
    make_demo();
    RUN_UNTIL(has("/api/search?q=lantern", "channels", DEMO("Lantern Tides", "false")));
    failing_shown_name("Harbour");
    describe_channel(FEED_CHANNEL, "Paper Boats", "Games");
    RUN_UNTIL(has("/api/search?q=paper", "channels", DEMO("Paper Boats", "false")));
    assert_true(has("/api/search?q=harbour", "channels", DEMO("Paper Boats", "false")));
}

static void node_without_the_thread__answers_all_but_searches(void **state)
{
    (void)state;
    stop_node();
    failing_threads_after(2); /* those for transfers */
    start_node();
    failing_threads_after(UINT_MAX);
    make_demo();
    assert_int_equal(get("/api/search?q=lantern"), 503);
    assert_int_equal(get("/api/channels/demo"), 200);
}

static void client__may_leave_before_its_answer(void **state)
{
    (void)state;
    make_demo();
    RUN_UNTIL(get("/api/search?q=lantern") == 200);
    for (unsigned turns = 0; turns < 20; turns++) {
        get_start("/api/search?q=lantern");
        for (unsigned i = 0; i < turns; i++) {
            (void)uv_run(&loop, UV_RUN_NOWAIT);
        }
        http_client_free(node.http_client); /* closes its connections */
        assert_int_equal(http_client_new(node.env, &node.http_client, NULL), 0);
    }
    assert_int_equal(get("/api/search?q=lantern"), 200);
    get_start("/api/search?q=lantern"); /* the node stops meanwhile */
}

/* --- The file --- */

static void store_demo(void)
{
    make_demo();
    broadcast();
    RUN_UNTIL(has("/api/search?q=lighthouse", "broadcasts", LIGHTHOUSE));
    stop_node();
    mark_file();
}

static void file__is_resumed_with_what_has_changed_meanwhile(void **state)
{
    (void)state;
    store_demo();
    describe_channel(FEED_CHANNEL, "Paper Boats", "Games");
    assert_int_equal(feed_delete(&f, FEED_BROADCAST, 0), VERDICT_OK);
    start_node();
    RUN_UNTIL(get("/api/search?q=paper") == 200);
    assert_true(has("/api/search?q=paper", "channels", DEMO("Paper Boats", "false")));
    assert_true(has("/api/search?q=lighthouse", "broadcasts", "[]"));
    assert_true(is_marked_file());
}

static void category__is_hidden_during_a_suspension(void **state)
{
    (void)state;
    feed_level(VIEW_ACCOUNTS, VIEW_RULES_10);
    store_demo();
    suspend(FEED_CHANNEL, true, true);
    suspend("alice", false, true);
    start_node();
    RUN_UNTIL(has("/api/search?q=game", "categories", "[]"));
    suspend(FEED_CHANNEL, true, false);
    suspend("alice", false, false);
    RUN_UNTIL(has("/api/search?q=game", "categories", "[{\"name\":\"Games\",\"channels\":0}]"));
    suspend("alice", false, true);
    RUN_UNTIL(has("/api/search?q=game", "categories", "[]"));
}

static void damaged_file__is_replaced(void **state)
{
    (void)state;
    store_demo();
    assert_int_equal(truncate(file_path(), 3 * (off_t)SEARCH_PAGE_SIZE), 0);
    start_node();
    RUN_UNTIL(has("/api/search?q=lant", "channels", DEMO("Lantern Tides", "false")));
    assert_false(is_marked_file());
}

static void file_ahead_of_the_views__is_replaced(void **state)
{
    static const uint32_t partitions[VIEW_TOPICS] = {1, 1, 1, 1, 1};
    char current[128];
    (void)state;
    store_demo();
    views_close(f.views, NULL, NULL);
    (void)snprintf(current, sizeof(current), "%s/CURRENT", f.dir);
    assert_int_equal(truncate(current, 0), 0);
    assert_int_equal(views_open_detached(node.env, f.dir, partitions, &f.views, NULL), 0);
    node.views = f.views;
    start_node();
    RUN_UNTIL(get("/api/search?q=lant") == 200);
    assert_true(has("/api/search?q=lant", "channels", "[]"));
    assert_false(is_marked_file());
}

static void full_disk__moves_the_index_into_memory(void **state)
{
    (void)state;
    stop_node();
    make_demo();
    (void)unlink(file_path());
    config.log_free_mib_min = UINT32_MAX;
    start_node();
    RUN_UNTIL(has("/api/search?q=lant", "channels", DEMO("Lantern Tides", "false")));
    assert_int_equal(access(file_path(), F_OK), -1);
}

static void deleted_user__leaves_no_text_in_the_file(void **state)
{
    Weir__UserDelete m = WEIR__USER_DELETE__INIT;
    (void)state;
    feed_level(VIEW_ACCOUNTS, VIEW_RULES_10);
    views_set_retention(f.views, 1);
    make_demo();
    RUN_UNTIL(has("/api/search?q=lant", "channels", DEMO("Lantern Tides", "false")));
    assert_true(file_has("", "antern") || file_has("-wal", "antern"));
    m.user = message_text("alice");
    feed_body(&m.base);
    RUN_UNTIL(!file_has("-wal", "antern") && !file_has("", "antern"));
}

/* --- Lists of many channels --- */

enum { CROWD = API_PAGE_MAX + API_SKIPS_MAX / 5 };

static void set_language(const char *name, const char *language)
{
    Weir__ChannelUpdate m = WEIR__CHANNEL_UPDATE__INIT;
    m.name = message_text(name);
    m.language = message_text(language);
    feed_body(&m.base);
}

static void unlist(const char *name)
{
    Weir__AudienceSet m = WEIR__AUDIENCE_SET__INIT;
    m.channel = message_text(name);
    m.level = AUDIENCE_UNLISTED;
    m.tier = 1;
    feed_body(&m.base);
}

static void set_finnish(const char *name)
{
    set_language(name, "fi");
}

static void for_channels(unsigned from, unsigned to, void (*change)(const char *name))
{
    char name[16];
    for (unsigned i = from; i < to; i++) {
        (void)snprintf(name, sizeof(name), "ch%04u", i);
        change(name);
    }
}

static void create_for_alice(const char *name)
{
    create_channel(name, "alice");
}

/* The node is stopped. */
static void make_crowd(void)
{
    stop_node();
    feed_level(VIEW_ACCOUNTS, VIEW_RULES_10);
    create_user("alice", "Alice");
    for_channels(0, CROWD, create_for_alice);
}

static size_t n_listed(const char *path)
{
    assert_int_equal(get(path), 200);
    return json_array_size(json_object_get(answer.json, "channels"));
}

/* "": there is none. */
static const char *next_of_answer(void)
{
    const char *next = json_string_value(json_object_get(answer.json, "next"));
    return next != NULL ? next : "";
}

static size_t n_on_next_page(const char *query)
{
    char path[512];
    (void)snprintf(path, sizeof(path), "/api/channels?%s&after=%s", query, next_of_answer());
    return n_listed(path);
}

static void rare_language__is_listed_from_the_index(void **state)
{
    (void)state;
    make_crowd();
    set_language("ch0002", "FI-se");
    for_channels(CROWD - 150, CROWD, set_finnish);
    unlist("ch1100");
    start_node();
    RUN_UNTIL(get("/api/search?q=alice") == 200);
    assert_int_equal(n_listed("/api/channels?language=fi&limit=140"), 140);
    assert_string_equal(next_of_answer(), "ch1189");
    assert_int_equal(n_on_next_page("language=fi&limit=140"), 10);
    assert_string_equal(next_of_answer(), "");
    assert_int_equal(n_listed("/api/channels?language=fi"), 150);
    assert_null(json_object_get(answer.json, "next"));
    assert_int_equal(n_listed("/api/channels?language=fi-SE&limit=5"), 1);
    assert_int_equal(n_listed("/api/channels?language=longer-than-any-language&limit=5"), 0);
    assert_string_equal(next_of_answer(), "");
}

static void rare_language__takes_several_pages_without_an_index(void **state)
{
    (void)state;
    make_crowd();
    set_finnish("ch1150");
    failing_threads_after(2); /* those for transfers */
    start_node();
    failing_threads_after(UINT_MAX);
    assert_int_equal(n_listed("/api/channels?language=fi&limit=5"), 0);
    assert_int_equal(n_on_next_page("language=fi&limit=5"), 1);
    assert_string_equal(next_of_answer(), "");
}

static void hidden_channels__end_a_page_and_are_never_its_next(void **state)
{
    (void)state;
    make_crowd();
    for_channels(1, 5, unlist);
    for_channels(6, CROWD - 3, unlist);
    start_node();
    assert_int_equal(n_listed("/api/channels?limit=1"), 1);
    assert_string_equal(next_of_answer(), "ch0000");
    assert_int_equal(n_listed("/api/channels?limit=50"), 2);
    assert_int_equal(next_of_answer()[0], '.');
    assert_int_equal(n_on_next_page("limit=50"), 3);
    assert_int_equal(get("/api/channels?after=.ch0001"), 400);
}

static void list_without_limit__is_whole_for_strangers(void **state)
{
    (void)state;
    make_crowd();
    start_node();
    /* Later rounds get the shared answer, and the places of earlier long lists. */
    for (unsigned round = 0; round <= API_LONG_LISTS_MAX; round++) {
        assert_int_equal(n_listed("/api/channels"), CROWD);
        assert_int_equal(json_object_size(answer.json), 1);
        assert_int_equal(n_listed("/api/channels?language="), CROWD);
    }
}

enum { LARGE_CROWD = 3000, N_VISITORS = 3 };

static void create_with_long_title(const char *name)
{
    static const char lantern[] = "\xf0\x9f\x8f\xae";
    char title[140 * (sizeof(lantern) - 1) + 1];
    for (size_t at = 0; at + 1 < sizeof(title); at += sizeof(lantern) - 1) {
        memcpy(title + at, lantern, sizeof(lantern));
    }
    create_channel(name, "alice");
    describe_channel(name, title, "Games");
}

static void take_body(void *bodies, int status, struct http_body *body)
{
    struct http_body **next = bodies;
    assert_int_equal(status, 200);
    while (*next != NULL) {
        next++;
    }
    *next = http_body_ref(body);
}

static void large_lists__are_whole_and_made_one_after_another(void **state)
{
    struct http_body *bodies[N_VISITORS] = {0};
    (void)state;
    stop_node();
    create_user("alice", "Alice");
    for_channels(0, LARGE_CROWD, create_with_long_title);
    start_node();
    const struct http_call_options options = {.method = "GET",
                                              .host = "127.0.0.1",
                                              .port = http_server_port(node.http),
                                              .path = "/api/channels?language=",
                                              .timeout_ms = 600000,
                                              .response_max = 8 * API_LARGE_LIST_BYTES};
    for (unsigned i = 0; i < N_VISITORS; i++) {
        struct http_call *call = NULL;
        assert_int_equal(http_call(node.http_client, &options, take_body, bodies, &call, NULL), 0);
    }
    RUN_UNTIL(bodies[0] != NULL);
    describe_channel("ch2400", "Paper Boats", "Games"); /* the last list has not come so far */
    RUN_UNTIL(bodies[N_VISITORS - 1] != NULL);
    const struct http_body *last = bodies[N_VISITORS - 1];
    assert_non_null(memmem(last->data, last->len, "Paper Boats", strlen("Paper Boats")));
    for (unsigned i = 0; i < N_VISITORS; i++) {
        json_t *list = json_loadb((const char *)bodies[i]->data, bodies[i]->len, 0, NULL);
        assert_int_equal(json_array_size(json_object_get(list, "channels")), LARGE_CROWD);
        json_decref(list);
        http_body_unref(bodies[i]);
    }
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, setup, teardown)

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(channel__is_found_as_it_is_now),
        TEST(broadcast__is_found_until_it_is_deleted),
        TEST(missing_partition__makes_responses_incomplete_until_it_is_read),
        TEST(restarted_node__gives_the_same_answers),
        TEST(channel__whose_owner_is_folded_later_is_found),
        TEST(all_stored_channels__are_read_at_the_start),
        TEST(odd_parameters__are_400),
        TEST(index_without_memory__is_503_until_there_is_some),
        TEST(failed_allocation__leaves_nothing_out_of_a_response),
        TEST(shown_name_that_cannot_be_read__is_indexed_later),
        TEST(node_without_the_thread__answers_all_but_searches),
        TEST(client__may_leave_before_its_answer),
        TEST(file__is_resumed_with_what_has_changed_meanwhile),
        TEST(category__is_hidden_during_a_suspension),
        TEST(damaged_file__is_replaced),
        TEST(file_ahead_of_the_views__is_replaced),
        TEST(full_disk__moves_the_index_into_memory),
        TEST(deleted_user__leaves_no_text_in_the_file),
        TEST(rare_language__is_listed_from_the_index),
        TEST(rare_language__takes_several_pages_without_an_index),
        TEST(hidden_channels__end_a_page_and_are_never_its_next),
        TEST(list_without_limit__is_whole_for_strangers),
        TEST(large_lists__are_whole_and_made_one_after_another),
    };
    failing_init();
    return cmocka_run_group_tests(tests, NULL, NULL);
}
