/* Calls between three nodes on loopback (nodes/runtime/calls/calls.h). The first one calls. */
#include <errno.h>
#include <string.h>
#include <sys/param.h>

#include "../../../nomem_countdown.h"
#include "../../../run_until.h"
#include "base/env_uv.h"
#include "nodes/homes/division.h"
#include "nodes/homes/homes.h"
#include "nodes/runtime/calls/calls.h"
#include "nodes/upstream/to_homes.h"
#include "proto/calls/api.pb-c.h"
#include "proto/calls/verdict.pb-c.h"
#include "proto/messages.h"

#define NODES      3
#define PARTITIONS 20
#define HOLDS      1 /* as `outcome` */
#define STALLS     2
#define REFUSES    3

struct homes { /* one node, and its copy of the table */
    struct node node;
    uint32_t partitions;
    bool serves;
    int outcome;
    unsigned n_calls, n_probes;
    struct incoming *held;
};

static uv_loop_t loop;
static struct fixture {
    struct env *env;
    struct env_timer tick;
    struct config config;
    struct homes at[NODES];
    struct call *call;
    bool is_done, probes_early, probes_fail, shortens_all;
    int rc;
    uint32_t replier, failed_id, targets;
    unsigned n_replies, open_max;
    char text[512];
} f;

__typeof__(homes_route) __wrap_homes_route;
__typeof__(homes_serves) __wrap_homes_serves;
__typeof__(homes_partitions) __wrap_homes_partitions;
__typeof__(homes_are_divided) __wrap_homes_are_divided;
__typeof__(homes_fronts) __wrap_homes_fronts;
__typeof__(upstream_home_failed) __wrap_upstream_home_failed;
__typeof__(env_timer_start) __wrap_env_timer_start, __real_env_timer_start;

void __wrap_homes_route(const struct homes *h, uint32_t partition, const char *key,
                        struct home_list *ret)
{
    (void)h;
    (void)partition;
    (void)key;
    *ret = (struct home_list){.at = {&f.config.nodes[1], &f.config.nodes[2]}, .n = 2};
}

bool __wrap_homes_serves(const struct homes *h, uint32_t partition)
{
    (void)partition;
    return h->serves;
}

uint32_t __wrap_homes_partitions(const struct homes *h)
{
    return h->partitions;
}

bool __wrap_homes_are_divided(const struct homes *h)
{
    return h->partitions > 1;
}

uint32_t __wrap_homes_fronts(const struct homes *h)
{
    (void)h;
    return 0;
}

void __wrap_upstream_home_failed(struct upstream *h, uint32_t node_id)
{
    (void)h;
    f.failed_id = node_id;
}

/* Shortens the time before a probe, and its timeout, until a node has failed. */
void __wrap_env_timer_start(struct env_timer *timer, uint64_t delay_us, env_timer_cb cb)
{
    bool is_short = (f.probes_early && delay_us == 1500000) ||
                    (f.probes_fail && delay_us == 2000000) ||
                    (f.at[0].outcome == STALLS && delay_us == 120000000);
    if (f.shortens_all) { /* a server without memory leaves clients waiting */
        delay_us = MIN(delay_us, 100000);
    }
    __real_env_timer_start(timer, is_short && f.failed_id == 0 ? 1000 : delay_us, cb);
}

static void set_flag(void *flag)
{
    *(bool *)flag = true;
}

static void reply_held(void *data)
{
    struct homes *h = data;
    Weir__ApiStepReply reply = WEIR__API_STEP_REPLY__INIT;
    reply.status = 200 + h->node.self->id;
    reply.is_fallback = h->outcome == REFUSES;
    call_reply(h->held, &reply.base);
    h->held = NULL;
}

static void serve_step(void *data, struct incoming *in, const void *message)
{
    const Weir__ApiStepRequest *m = message;
    struct homes *h = data;
    h->n_calls++;
    f.open_max = MAX(f.open_max, h->n_calls - f.n_replies);
    (void)snprintf(f.text, sizeof(f.text), "%s %u %s %s %s", m->step, m->partition, m->who,
                   m->query, m->body);
    if (h->outcome < 0) {
        call_fail(in, h->outcome);
        return;
    }
    h->held = in;
    if (h->outcome == HOLDS) {
        call_hold(in, reply_held, h);
    } else if (h->outcome != STALLS) {
        reply_held(h);
    }
}

static void serve_verdict(void *data, struct incoming *in, const void *message)
{
    Weir__VerdictReply reply = WEIR__VERDICT_REPLY__INIT;
    (void)data;
    reply.detail = -((const Weir__VerdictRequest *)message)->offset;
    call_reply(in, &reply.base);
}

static void ignore_abort(void *data, struct http_exchange *ex)
{
    (void)data;
    (void)ex;
}

static void on_probe(void *data, struct http_exchange *ex)
{
    ((struct homes *)data)->n_probes++;
    if (f.probes_fail) {
        http_on_abort(ex, ignore_abort, NULL);
    } else {
        http_respond_text(ex, 200, "ok\n");
    }
}

static void add_route(unsigned i, const char *method, const char *path, http_handler handler)
{
    const struct http_route route = {
        .method = method, .path = path, .body_max = 4096, .handler = handler, .data = &f.at[i]};
    assert_int_equal(http_server_route(f.at[i].node.http, &route), 0);
}

static void listen_at(unsigned i)
{
    struct node *node = &f.at[i].node;
    assert_int_equal(http_server_new(f.env, "127.0.0.1", 0, &node->http, NULL), 0);
    f.config.nodes[i] = (struct config_node){
        .id = i + 1, .http = {.host = "127.0.0.1", .port = http_server_port(node->http)}};
}

static void stop_node(unsigned i)
{
    struct node *node = &f.at[i].node;
    bool is_closed = false;
    if (node->http == NULL) {
        return;
    }
    calls_drain(node);
    calls_stop(node);
    http_server_close(node->http, set_flag, &is_closed);
    RUN_UNTIL(is_closed && f.at[i].held == NULL);
    node->http = NULL;
}

/* A condition that a timer has met is seen only after the loop's next wake-up. */
static void on_tick(struct env_timer *timer)
{
    env_timer_start(timer, 2000, on_tick);
}

static int setup(void **state)
{
    (void)state;
    f = (struct fixture){.config = {.secret = "a secret", .n_nodes = NODES}};
    assert_int_equal(uv_loop_init(&loop), 0);
    assert_int_equal(env_uv_new(&loop, &f.env, NULL), 0);
    assert_int_equal(env_timer_init(f.env, &f.tick), 0);
    on_tick(&f.tick);
    for (unsigned i = 0; i < NODES; i++) {
        struct homes *h = &f.at[i];
        *h = (struct homes){
            .node = {.config = &f.config, .self = &f.config.nodes[i], .env = f.env, .homes = h},
            .partitions = PARTITIONS,
            .serves = i > 0};
        listen_at(i);
        add_route(i, "GET", "/healthz", on_probe);
        assert_int_equal(calls_start(&h->node, NULL), 0);
        call_serve(&h->node, &weir__api_step_request__descriptor, serve_step, h);
        call_serve(&h->node, &weir__verdict_request__descriptor, serve_verdict, h);
    }
    return 0;
}

static int teardown(void **state)
{
    (void)state;
    for (unsigned i = 0; i < NODES; i++) {
        stop_node(i);
    }
    env_timer_close(&f.tick);
    env_uv_free(f.env);
    assert_int_equal(uv_loop_close(&loop), 0);
    return 0;
}

static void on_reply(void *data, int rc, const void *reply)
{
    (void)data;
    assert_null(f.call);
    f.rc = rc;
    f.replier = rc == 0 ? ((const Weir__ApiStepReply *)reply)->status - 200 : 0;
    f.is_done = true;
}

static int begin(bool at_most_once, uint32_t wait_ms)
{
    Weir__ApiStepRequest request = WEIR__API_STEP_REQUEST__INIT;
    request.at_most_once = at_most_once;
    request.wait_ms = wait_ms;
    f.is_done = false;
    return call_home(&f.at[0].node, &request.base, on_reply, NULL, &f.call);
}

/* The id of the node that has replied, or the error. */
static int outcome(void)
{
    RUN_UNTIL(f.is_done);
    return f.rc != 0 ? f.rc : (int)f.replier;
}

static int call(bool at_most_once)
{
    assert_int_equal(begin(at_most_once, 60000), 0);
    assert_false(f.is_done);
    return outcome();
}

static void own_partition__needs_no_http(void **state)
{
    (void)state;
    f.at[0].serves = true;
    f.config.nodes[0].http.port = 0;
    assert_int_equal(call(false), 1);
    calls_drain(&f.at[0].node);
    assert_int_equal(call(false), WEIR_ECLOSED);
}

static void own_node__is_left_at_its_deadline(void **state)
{
    (void)state;
    f.at[0].serves = true;
    f.at[0].outcome = STALLS;
    assert_int_equal(call(false), 2);
    assert_true(call_is_abandoned(f.at[0].held));
    reply_held(&f.at[0]);
}

static void refusal__counts_only_if_no_other_home_does_anything(void **state)
{
    (void)state;
    f.at[0].serves = true;
    f.at[0].outcome = REFUSES;
    assert_int_equal(call(false), 2);
    f.at[1].outcome = WEIR_EIO;
    f.at[2].outcome = REFUSES;
    assert_int_equal(call(false), WEIR_EUNKNOWN);
    f.at[1].serves = f.at[2].serves = false;
    assert_int_equal(call(false), 1);
}

static void change__passes_nodes_that_have_done_nothing(void **state)
{
    (void)state;
    f.at[1].serves = false;
    assert_int_equal(call(true), 3);
    stop_node(1);
    assert_int_equal(call(false), 3);
    assert_int_equal(call(true), 3);
    f.at[2].serves = false;
    assert_int_equal(call(true), WEIR_EUNAVAILABLE);
}

static void change__is_repeated_only_if_it_may_be(void **state)
{
    (void)state;
    f.at[1].outcome = WEIR_EIO;
    assert_int_equal(call(true), WEIR_EUNKNOWN);
    assert_int_equal(f.at[2].n_calls, 0);
    assert_int_equal(call(false), 3);
    f.at[2].serves = false;
    assert_int_equal(call(false), WEIR_EUNKNOWN);
    f.at[1].outcome = WEIR_EINVAL;
    assert_int_equal(call(false), WEIR_EINVAL);
}

static void change__is_unknown_when_its_home_dies(void **state)
{
    (void)state;
    f.at[1].outcome = HOLDS;
    assert_int_equal(begin(true, 60000), 0);
    RUN_UNTIL(f.at[1].held != NULL);
    stop_node(1);
    assert_int_equal(outcome(), WEIR_EUNKNOWN);
}

static void partition__is_refused_by_a_node_with_another_count(void **state)
{
    (void)state;
    f.at[1].partitions = 1;
    assert_int_equal(call(true), 3);
}

static void slow_call__leaves_a_frozen_node(void **state)
{
    (void)state;
    f.at[1].outcome = HOLDS;
    f.probes_early = f.probes_fail = true;
    assert_int_equal(call(false), 3);
    assert_int_equal(f.failed_id, 2);
}

static void slow_call__waits_for_a_node_that_answers_probes(void **state)
{
    (void)state;
    f.at[1].outcome = HOLDS;
    f.probes_early = true;
    assert_int_equal(begin(false, 60000), 0);
    RUN_UNTIL(f.at[1].n_probes >= 3 && f.at[1].held != NULL);
    call_wake(f.at[1].held);
    assert_int_equal(outcome(), 2);
}

static void long_poll__ends_with_its_time_or_its_caller(void **state)
{
    (void)state;
    for (unsigned i = 0; i < 2; i++) {
        f.at[0].serves = i == 0;
        f.at[i].outcome = HOLDS;
        assert_int_equal(begin(false, 1), 0);
        assert_int_equal(outcome(), i + 1);
        assert_int_equal(begin(false, 60000), 0);
        RUN_UNTIL(f.at[i].held != NULL);
        call_cancel(&f.call);
        RUN_UNTIL(f.at[i].held == NULL);
        assert_false(f.is_done);
    }
}

static void on_each(void *data, uint32_t target, int rc, const void *reply)
{
    (void)data;
    (void)reply;
    f.rc = rc;
    f.n_replies++;
    f.targets |= 1U << target;
}

static bool is_not_first(void *data, uint32_t target)
{
    (void)data;
    return target > 0;
}

static bool fan_out(const ProtobufCMessage *request)
{
    const struct fanout_events events = {&f.is_done, is_not_first, on_each, set_flag};
    struct fanout *fanout = NULL;
    f.is_done = false;
    f.targets = f.n_replies = 0;
    if (fanout_start(&f.at[0].node, request, &events, &fanout) != 0) {
        return false;
    }
    RUN_UNTIL(f.is_done);
    return fanout == NULL;
}

static void fanout__calls_each_wanted_target_once(void **state)
{
    const Weir__ApiStepRequest step = WEIR__API_STEP_REQUEST__INIT;
    const Weir__KeysRequest keys = WEIR__KEYS_REQUEST__INIT;
    (void)state;
    f.at[0].serves = true;
    assert_true(fan_out(&step.base));
    assert_int_equal(f.targets, (1U << PARTITIONS) - 2);
    assert_int_equal(f.at[0].n_calls, PARTITIONS - 1);
    assert_in_range(f.open_max, 2, 8);
    f.config.nodes[1].standing = CONFIG_NODE_GONE;
    assert_true(fan_out(&keys.base));
    assert_int_equal(f.targets, 1U << 1 | 1U << 3);
    assert_int_equal(f.rc, CALL_NOT_SERVED);
}

static void calls__end_after_any_failed_allocation(void **state)
{
    const Weir__ApiStepRequest step = WEIR__API_STEP_REQUEST__INIT;
    (void)state;
    for (unsigned i = 0; i < NODES; i++) {
        f.at[i].partitions = 3;
    }
    f.shortens_all = true;
    for (unsigned is_local = 0; is_local < 2; is_local++) {
        f.at[0].serves = is_local;
        for (unsigned n = 1; countdown == 0; n++) {
            countdown = n;
            if (fan_out(&step.base)) {
                assert_int_equal(f.n_replies, 2);
            }
        }
        countdown = 0;
    }
}

/* --- Older nodes --- */

static void old_step(void *data, struct http_exchange *ex)
{
    size_t len = 0;
    const uint8_t *body = http_request_body(ex, &len);
    (void)data;
    (void)snprintf(f.text, sizeof(f.text), "%s %.*s", http_query(ex, "user"), (int)len,
                   (const char *)body);
    http_respond_json(ex, 404, "{\"error\":\"not_found\"}");
}

static void old_views(void *data, struct http_exchange *ex)
{
    const struct homes *h = data;
    http_respond_json(ex, 200, h->partitions > 1 ? "{\"divided\":true}" : "{\"divided\":false}");
}

static void make_older(void)
{
    stop_node(1);
    listen_at(1);
    add_route(1, "POST", "/internal/api/subs", old_step);
    add_route(1, "GET", "/internal/views", old_views);
}

static void begin_subs(uint32_t partition)
{
    Weir__ApiStepRequest request = WEIR__API_STEP_REQUEST__INIT;
    request.step = message_text("subs");
    request.partition = partition;
    request.topic_partitions = MIN(5, f.at[0].partitions);
    request.query = message_text("?user=a%20b");
    request.body = message_text("{\"x\":1}");
    f.is_done = false;
    assert_int_equal(call_home(&f.at[0].node, &request.base, on_reply, NULL, NULL), 0);
}

static void older_node__is_passed_unless_both_have_the_table(void **state)
{
    (void)state;
    make_older();
    f.at[0].partitions = 1;
    begin_subs(0);
    assert_int_equal(outcome(), 3);
    begin_subs(0);
    f.at[0].partitions = PARTITIONS; /* too late for that call */
    assert_int_equal(outcome(), 3);
    f.at[1].partitions = 1;
    begin_subs(0);
    assert_int_equal(outcome(), 3);
}

static void older_node__is_called_in_its_form(void **state)
{
    (void)state;
    make_older();
    begin_subs(7);
    assert_int_equal(outcome() + 200, 404);
    assert_string_equal(f.text, "a b {\"partition\":2,\"name\":\"\",\"user\":\"\",\"created_ms\":0,"
                                "\"reused\":false,\"who\":\"\",\"role\":0,\"body\":{\"x\":1}}");
}

static void on_response(void *data, int status, struct http_body *body)
{
    if (status == 200) {
        (void)snprintf(f.text, sizeof(f.text), "%.*s", (int)body->len, (const char *)body->data);
    }
    *(int *)data = status;
}

static int send_http(const char *path, const char *body, const char *secret)
{
    struct http_call_options options =
        node_request(&f.at[0].node, &f.config.nodes[1], path, 60000, 4096);
    struct http_client *client = NULL;
    int status = 0;
    options.secret = secret;
    if (body != NULL) {
        options.method = "POST";
        options.body = http_body_copy(body, strlen(body));
    }
    assert_int_equal(http_client_new(f.env, &client, NULL), 0);
    assert_int_equal(http_call(client, &options, on_response, &status, NULL, NULL), 0);
    RUN_UNTIL(status != 0);
    http_body_unref(options.body);
    http_client_free(client);
    return status;
}

static void older_node__is_answered_in_its_form(void **state)
{
    static const char step[] = "{\"partition\":3,\"who\":\"al\",\"body\":{\"x\":1}}";
    const char *secret = f.config.secret;
    (void)state;
    assert_int_equal(send_http("/internal/verdict?partition=1&offset=9", NULL, secret), 200);
    assert_string_equal(f.text, "{\"verdict\":0,\"detail\":-9}");
    assert_int_equal(send_http("/internal/api/subs?limit=2", step, secret), 202);
    assert_string_equal(f.text, "subs 3 al ?limit=2 {\"x\":1}");
    assert_int_equal(send_http("/internal/verdict?partition=20", NULL, secret), 421);
    assert_int_equal(send_http("/internal/playback", NULL, secret), 404);
    f.at[1].partitions = 1;
    assert_int_equal(send_http("/internal/api/subs", step, secret), 421);
}

static void request__needs_the_secret_and_a_valid_message(void **state)
{
    const char *secret = f.config.secret;
    (void)state;
    assert_int_equal(send_http("/internal/calls/api_step", "", "another"), 401);
    assert_int_equal(send_http("/internal/verdict", NULL, NULL), 401);
    assert_int_equal(send_http("/internal/calls/api_step", "\x0a\x7f", secret), 400);
    assert_int_equal(send_http("/internal/verdict?offset=x", NULL, secret), 400);
    assert_int_equal(send_http("/internal/calls/unknown", "", secret), 421);
    assert_int_equal(f.at[1].n_calls, 0);
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, setup, teardown)

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(own_partition__needs_no_http),
        TEST(own_node__is_left_at_its_deadline),
        TEST(refusal__counts_only_if_no_other_home_does_anything),
        TEST(change__passes_nodes_that_have_done_nothing),
        TEST(change__is_repeated_only_if_it_may_be),
        TEST(change__is_unknown_when_its_home_dies),
        TEST(partition__is_refused_by_a_node_with_another_count),
        TEST(slow_call__leaves_a_frozen_node),
        TEST(slow_call__waits_for_a_node_that_answers_probes),
        TEST(long_poll__ends_with_its_time_or_its_caller),
        TEST(fanout__calls_each_wanted_target_once),
        TEST(calls__end_after_any_failed_allocation),
        TEST(older_node__is_passed_unless_both_have_the_table),
        TEST(older_node__is_called_in_its_form),
        TEST(older_node__is_answered_in_its_form),
        TEST(request__needs_the_secret_and_a_valid_message),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
