/* The life of requests, with handlers of the test. */
#include "../two_nodes.h"

#include <string.h>

#include "base/text/strbuf.h"
#include "nodes/api/homes.h"
#include "nodes/api/limits.h"
#include "nodes/api/list.h"
#include "nodes/api/lock.h"
#include "nodes/api/ownership/owned.h"
#include "nodes/api/request.h"
#include "nodes/api/slices.h"
#include "nodes/api/staff/report_store.h"
#include "nodes/homes/homes.h"
#include "nodes/runtime/calls/calls.h"
#include "nodes/services/dispatch.h"
#include "proto/calls/api.pb-c.h"
#include "proto/lifecycle.pb-c.h"
#include "views/lifecycle/lifecycle.h"

static struct api api;
static struct api_request *waiting;
static char trace[16]; /* a letter for each stage and release */
static int status;
static struct http_body *answer;
static api_handler chosen_handler; /* of /api/chosen */

static void note(char letter)
{
    trace[strlen(trace)] = letter;
}

static void release(void *letter)
{
    note(*(const char *)letter);
}

static void wait_for_the_test(struct api_request *req)
{
    note('w');
    waiting = api_wait(req) ? req : NULL;
    api_await(req, "test");
}

static void answer_twice(struct api_request *req)
{
    note('f');
    api_error(req, 409, "exists", "the first answer");
    api_error(req, 500, "internal", "the second answer");
    assert_false(api_wait(req));
}

static void begin(struct api_request *req)
{
    static char first = '1', second = '2';
    assert_non_null(api_own(req, &first, release));
    assert_non_null(api_own(req, &second, release));
    if (strcmp(req->name, "wait") == 0) {
        wait_for_the_test(req);
    } else if (strcmp(req->name, "sleep") == 0) {
        note('s');
        api_sleep(req, 3600000000);
    } else if (strcmp(req->name, "chosen") == 0) {
        api_run(req, chosen_handler);
    } else {
        answer_twice(req);
    }
    if (!req->answered) {
        note('l');
        api_prepare(req, 201, json_object());
    }
}

static const struct endpoint rows[] = {
    API_ROW("GET", "/api/NAME", API_ANYONE, AT_ANY, UNCACHED, begin, NULL, "object", ""), {0}};
static const struct endpoint *const tables[] = {rows, NULL};

static int setup(void **state)
{
    struct node *node = &nodes[0];
    (void)state;
    two_nodes_open(VIEW_RULES_8);
    memset(trace, 0, sizeof(trace));
    waiting = NULL;
    status = 0;
    api = (struct api){.node = node};
    list_init(&api.waiting);
    assert_int_equal(http_server_new(node->env, "127.0.0.1", 0, &node->http, NULL), 0);
    assert_int_equal(http_client_new(node->env, &node->http_client, NULL), 0);
    assert_int_equal(calls_start(node, NULL), 0);
    api_serve_steps(&api);
    return endpoints_add(node, tables, &api, &api_runner, &api.routes, NULL);
}

static int teardown(void **state)
{
    bool closed = false;
    (void)state;
    assert_true(api.n_waiting == 0 && api.n_local_steps == 0 && api.n_holds == 0);
    calls_stop(&nodes[0]);
    http_client_free(nodes[0].http_client);
    http_server_close(nodes[0].http, set_flag, &closed);
    RUN_UNTIL(closed);
    free(api.routes);
    two_nodes_close();
    return 0;
}

static void on_answer(void *data, int answered, struct http_body *body)
{
    (void)data;
    http_body_unref(answer);
    answer = body != NULL ? http_body_copy(body->data, body->len) : NULL;
    status = answered;
}

static struct http_call *get(const char *path)
{
    struct http_call *call = NULL;
    const struct http_call_options options = {.method = "GET",
                                              .host = "127.0.0.1",
                                              .port = http_server_port(nodes[0].http),
                                              .path = path,
                                              .headers = "",
                                              .timeout_ms = 600000,
                                              .response_max = 16U << 20};
    assert_int_equal(http_call(nodes[0].http_client, &options, on_answer, NULL, &call, NULL), 0);
    return call;
}

static void handler__continues_after_a_wait_and_releases_in_reverse(void **state)
{
    (void)state;
    (void)get("/api/wait");
    RUN_UNTIL(waiting != NULL);
    assert_string_equal(trace, "w");
    api_resume(waiting);
    RUN_UNTIL(status != 0);
    assert_int_equal(status, 201);
    assert_string_equal(trace, "wl21");
}

static void first_answer__ends_the_request(void **state)
{
    (void)state;
    (void)get("/api/fail");
    RUN_UNTIL(status != 0);
    assert_int_equal(status, 409);
    assert_string_equal(trace, "f21");
}

static void disconnect__lets_a_change_complete(void **state)
{
    (void)state;
    struct http_call *call = get("/api/wait");
    RUN_UNTIL(waiting != NULL);
    http_call_cancel(call);
    RUN_UNTIL(waiting->ex == NULL);
    api_resume(waiting);
    assert_string_equal(trace, "wl21");
}

static void disconnect__ends_a_sleep(void **state)
{
    (void)state;
    struct http_call *call = get("/api/sleep");
    RUN_UNTIL(trace[0] == 's');
    http_call_cancel(call);
    RUN_UNTIL(api.n_waiting == 0);
    assert_string_equal(trace, "sl21");
}

static void too_many_waiting__are_refused(void **state)
{
    (void)state;
    api.n_waiting = API_WAITING_MAX;
    (void)get("/api/wait");
    RUN_UNTIL(status != 0);
    api.n_waiting = 0;
    assert_int_equal(status, 503);
    assert_string_equal(trace, "w21");
}

static void operators_read__has_a_place_beyond_the_limit(void **state)
{
    static const struct endpoint read = {.method = "GET", .path = "", .right = API_OPERATOR};
    (void)state;
    api.n_waiting = API_WAITING_MAX;
    api_request_start(api_request_new(&api, &read), wait_for_the_test);
    assert_non_null(waiting);
    api_resume(waiting);
    api.n_waiting -= API_WAITING_MAX;
}

/* --- Steps at a home --- */

static void step_as_former_home(void *has_stored, struct incoming *in, const void *message)
{
    struct api_request req = {
        .incoming = in, .home_step = &home_reach, .may_have_stored = *(bool *)has_stored};
    (void)message;
    api_end_call(&req, API_MISDIRECTED, NULL);
}

static void on_step_reply(void *data, int rc, const void *reply)
{
    (void)data;
    (void)reply;
    status = rc;
}

static int result_at_former_home(bool has_stored)
{
    Weir__ApiStepRequest request = WEIR__API_STEP_REQUEST__INIT;
    request.topic_partitions = 1;
    status = 0;
    call_serve(&nodes[0], &weir__api_step_request__descriptor, step_as_former_home, &has_stored);
    assert_int_equal(call_home(&nodes[0], &request.base, on_step_reply, NULL, NULL), 0);
    RUN_UNTIL(status != 0);
    return status;
}

static void former_home__does_not_deny_what_it_has_stored(void **state)
{
    static struct config alone;
    (void)state;
    alone = *nodes[0].config;
    alone.n_nodes = 1;
    homes_free(nodes[0].homes);
    nodes[0].homes = homes_new_detached(nodes[0].env, &alone, nodes[0].self);
    assert_int_equal(result_at_former_home(false), WEIR_EUNAVAILABLE);
    assert_int_equal(result_at_former_home(true), WEIR_EUNKNOWN);
}

/* --- Slices --- */

static struct env_defer other_work;
static unsigned n_slices;

static void on_other_work(struct env_defer *defer)
{
    (void)defer;
}

static void use_a_slice(struct api_request *req)
{
    struct env *env = req->node->env;
    assert_false(other_work.scheduled);
    env_defer(env, &other_work, on_other_work);
    uint64_t end_ns = env_now_ns(env) + SCHEDULER_TURN_NS;
    while (env_now_ns(env) < end_ns) {}
    n_slices++;
}

static void work_endlessly(struct api_request *req)
{
    do {
        use_a_slice(req);
        api_await(req, "nothing");
    } while (api_yield(req));
}

static void slices__let_other_work_run_and_end_with_their_client(void **state)
{
    (void)state;
    chosen_handler = work_endlessly;
    struct http_call *call = get("/api/chosen");
    RUN_UNTIL(n_slices >= 5);
    http_call_cancel(call);
    RUN_UNTIL(api.n_waiting == 0);
    assert_string_equal(trace, "21");
}

static int run_handler(api_handler handler)
{
    memset(trace, 0, sizeof(trace));
    status = 0;
    chosen_handler = handler;
    (void)get("/api/chosen");
    RUN_UNTIL(status != 0);
    return status;
}

static const char nested[] = "{\"a\":[],\"\\\"\":{},\"b\":[1,null,[2]],\"c\":{\"d\":{\"e\":{\"f\":"
                             "{\"g\":[3]}}}},\"h\":\"\\u007f\\u009b£\\u061cب\\u202e…\\u2069\"}";

static void reply_large(struct api_request *req)
{
    api_reply_large(req, json_loads(nested, 0, NULL), "");
}

static void large_answer__is_the_same_json_with_escapes(void **state)
{
    (void)state;
    assert_int_equal(run_handler(reply_large), 200);
    assert_int_equal(answer->len, strlen(nested));
    assert_memory_equal(answer->data, nested, answer->len);
}

enum { ITEMS = 2 * OWNED_SLICE_ITEMS + 1 };

static void put_reports(struct api_request *req)
{
    static unsigned number;
    number++;
    struct report report = {.channel = "ann", .by = "ann", .offset = number, .created_ms = number};
    report_id(&report, report.id);
    report_put(req, &report);
    (void)str_print(report.by, sizeof(report.by), "other%u", number);
    report_put(req, &report);
}

static void put(enum view_topic topic, const char *name, const ProtobufCMessage *message)
{
    assert_int_equal(two_nodes_submit(topic, name, message), VERDICT_OK);
}

static void put_ban_and_broadcast(unsigned number)
{
    Weir__ChatBan ban = WEIR__CHAT_BAN__INIT;
    Weir__SessionClaim claim = WEIR__SESSION_CLAIM__INIT;
    Weir__BroadcastEnd end = WEIR__BROADCAST_END__INIT;
    char room[NAME_LEN_MAX + 1];
    (void)str_print(room, sizeof(room), "room%u", number);
    ban.user = message_text("ann");
    ban.by = room;
    put(VIEW_CHAT, room, &ban.base);
    claim.node = message_text("n1");
    claim.broadcast_id = number;
    put(VIEW_LIFECYCLE, "ann", &claim.base);
    end.session_epoch = lifecycle_live(nodes[0].views, "ann")->session_epoch;
    end.reason = message_text(LIFECYCLE_REASON_OPERATOR);
    put(VIEW_LIFECYCLE, "ann", &end.base);
}

static void export_ann(struct api_request *req)
{
    assert_true(api_find_user(req, "ann"));
    json_t *all = api_own_json(req, json_object());
    if (owned_export(req, all)) {
        api_reply_large(req, json_incref(all), "");
    }
}

static void assert_each_once(const json_t *object, const char *member)
{
    const json_t *list = json_object_get(object, member);
    assert_int_equal(json_array_size(list), ITEMS);
    for (size_t i = 1; i < ITEMS; i++) {
        assert_false(json_equal(json_array_get(list, i - 1), json_array_get(list, i)));
    }
}

static void export__has_each_item_of_long_lists_once(void **state)
{
    Weir__UserCreate user = WEIR__USER_CREATE__INIT;
    Weir__ChannelCreate channel = WEIR__CHANNEL_CREATE__INIT;
    (void)state;
    seal_init(&api.seal, nodes[0].config);
    user.name = user.display_name = channel.name = channel.owner = message_text("ann");
    put(VIEW_ACCOUNTS, "ann", &user.base);
    put(VIEW_ACCOUNTS, "ann", &channel.base);
    for (unsigned i = 1; i <= ITEMS; i++) {
        put_ban_and_broadcast(i);
        assert_int_equal(run_handler(put_reports), 201);
    }
    api.n_waiting += API_WAITING_MAX - 1; /* its local steps are counted apart */
    assert_int_equal(run_handler(export_ann), 200);
    api.n_waiting -= API_WAITING_MAX - 1;
    json_t *all = json_loadb((const char *)answer->data, answer->len, 0, NULL);
    assert_each_once(all, "bans");
    assert_each_once(all, "reports");
    assert_each_once(json_object_get(json_object_get(all, "channel_data"), "ann"), "broadcasts");
    json_decref(all);
}

static void nest_deeply(struct api_request *req)
{
    static char text[2 * JSON_PARSER_MAX_DEPTH + 1];
    memset(text, '[', JSON_PARSER_MAX_DEPTH);
    memset(text + JSON_PARSER_MAX_DEPTH, ']', JSON_PARSER_MAX_DEPTH);
    api_reply(req, 200, json_loads(text, 0, NULL));
}

static void deepest_json__fits_the_stack(void **state)
{
    (void)state;
    assert_int_equal(run_handler(nest_deeply), 200);
}

/* --- Cancelling --- */

static unsigned n_waits, cancelled_wait, n_stopped;
static struct env_defer cancellation;
static env_defer_cb cancel;

__typeof__(fiber_await_interruptibly) __real_fiber_await_interruptibly,
    __wrap_fiber_await_interruptibly;
bool __wrap_fiber_await_interruptibly(const char *what, void (*interrupt)(void *data), void *data)
{
    if (strcmp(what, "operations") != 0 && ++n_waits == cancelled_wait) {
        env_defer(nodes[0].env, &cancellation, cancel);
    }
    return __real_fiber_await_interruptibly(what, interrupt, data);
}

static int add_numbers(struct api_list *list)
{
    int rc = 0;
    while (rc == 0 && list->from < 200) {
        rc = api_list_add(list, json_integer(list->from++), "");
    }
    return rc;
}

static void wait_in_every_way(struct api_request *req)
{
    static unsigned number;
    char name[NAME_LEN_MAX + 1];
    (void)str_print(name, sizeof(name), "user%u", ++number);
    Weir__UserCreate user = WEIR__USER_CREATE__INIT;
    user.name = user.display_name = name;
    if (api_catch_up(req, VIEW_ACCOUNTS, NULL) && api_limit_rate(req, LIMIT_CODES, name, NULL) &&
        api_lock(req, "test", name) &&
        api_submit(req, "user", VIEW_ACCOUNTS, name, &user.base, 0) && api_sleep(req, 1000) &&
        api_ask_home(req, &home_reach, name) != NULL &&
        api_ask_partitions(req, &home_reach) != NULL) {
        api_list_send(api_list_new(req, "numbers", '[', add_numbers));
    }
}

static void close_connection(struct env_defer *defer)
{
    if (status == 0) {
        http_call_cancel(defer->data);
        status = WEIR_ECLOSED;
    }
}

static void stop_role(struct env_defer *defer)
{
    (void)defer;
    n_stopped += api.n_waiting;
    api.stopping = true;
    api_requests_cancel(&api);
}

/* Returns the status that the client gets. ASan finds what the request has not freed. */
static int cancel_at(unsigned wait, env_defer_cb how)
{
    memset(trace, 0, sizeof(trace));
    status = 0;
    n_waits = 0;
    cancelled_wait = wait;
    cancel = how;
    chosen_handler = wait_in_every_way;
    cancellation.data = get("/api/chosen");
    RUN_UNTIL(status != 0 && api.n_waiting == 0 && api.n_local_steps == 0);
    assert_non_null(strstr(trace, "21"));
    assert_int_equal(api.n_holds, 1);
    api.stopping = false;
    return status;
}

static void cancel_at_each_wait__leaks_nothing(void **state)
{
    (void)state;
    seal_init(&api.seal, nodes[0].config);
    assert_int_equal(api_lists_new(&api, &api.lists, NULL), 0);
    api_hold(&api); /* so the role does not end */
    assert_int_equal(cancel_at(0, NULL), 200);
    const unsigned n_all = n_waits;
    assert_true(n_all >= 9);
    for (unsigned wait = 1; wait <= n_all; wait++) {
        assert_int_equal(cancel_at(wait, close_connection), WEIR_ECLOSED);
        const unsigned n_before = n_stopped;
        const int answered = cancel_at(wait, stop_role);
        assert_int_equal(answered, n_stopped > n_before ? 503 : 200);
    }
    assert_true(n_stopped >= 7); /* the list's slices may all run in the turn before the stop */
    cancelled_wait = 0;
    api_release(&api);
    api_lists_free(api.lists);
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, setup, teardown)

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(handler__continues_after_a_wait_and_releases_in_reverse),
        TEST(first_answer__ends_the_request),
        TEST(disconnect__lets_a_change_complete),
        TEST(disconnect__ends_a_sleep),
        TEST(too_many_waiting__are_refused),
        TEST(operators_read__has_a_place_beyond_the_limit),
        TEST(former_home__does_not_deny_what_it_has_stored),
        TEST(slices__let_other_work_run_and_end_with_their_client),
        TEST(large_answer__is_the_same_json_with_escapes),
        TEST(export__has_each_item_of_long_lists_once),
        TEST(deepest_json__fits_the_stack),
        TEST(cancel_at_each_wait__leaks_nothing),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
