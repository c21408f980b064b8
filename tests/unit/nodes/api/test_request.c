/* The steps of requests, with endpoints of the test. */
#include "../two_nodes.h"

#include <string.h>

#include "nodes/api/request.h"

static struct api api;
static struct api_request *waiting;
static char trace[16]; /* a letter for each step and release */
static int status;

static void note(char letter)
{
    trace[strlen(trace)] = letter;
}

static void release(void *letter)
{
    note(*(const char *)letter);
}

static void step_wait(struct api_request *req)
{
    note('w');
    waiting = api_wait(req) ? req : NULL;
}

static void step_sleep(struct api_request *req)
{
    note('s');
    api_sleep(req, 3600000000);
}

static void step_fail(struct api_request *req)
{
    note('f');
    api_error(req, 409, "exists", "the first answer");
    api_error(req, 500, "internal", "the second answer");
    assert_false(api_wait(req));
}

static void step_last(struct api_request *req)
{
    note('l');
    api_prepare(req, 201, json_object());
}

static void begin(struct api_request *req)
{
    static char first = '1', second = '2';
    assert_non_null(api_own(req, &first, release));
    assert_non_null(api_own(req, &second, release));
    API_STEPS(req, step_last);
    if (strcmp(req->name, "wait") == 0) {
        API_STEPS(req, step_wait);
    } else if (strcmp(req->name, "sleep") == 0) {
        API_STEPS(req, step_sleep);
    } else {
        API_STEPS(req, step_fail);
    }
}

static const struct endpoint rows[] = {API_ROW("GET", "/api/NAME", API_ANYONE, begin, "", ""), {0}};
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
    return endpoints_add(node, tables, &api, &api_runner, &api.routes, NULL);
}

static int teardown(void **state)
{
    bool closed = false;
    (void)state;
    assert_true(api.n_waiting == 0 && api.n_holds == 0);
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
    (void)body;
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
                                              .response_max = 4096};
    assert_int_equal(http_call(nodes[0].http_client, &options, on_answer, NULL, &call, NULL), 0);
    return call;
}

static void steps__continue_after_a_wait_and_release_in_reverse(void **state)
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

#define TEST(name) cmocka_unit_test_setup_teardown(name, setup, teardown)

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(steps__continue_after_a_wait_and_release_in_reverse),
        TEST(first_answer__ends_the_request),
        TEST(disconnect__lets_a_change_complete),
        TEST(disconnect__ends_a_sleep),
        TEST(too_many_waiting__are_refused),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
