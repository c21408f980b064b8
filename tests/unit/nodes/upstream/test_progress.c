/* Checks of homes that answer but send no video, and the choice among failed ones. The test gives
 * the answers, and runs the timers. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>

#include <cmocka.h>

#include "base/env_loop.h"
#include "nodes/homes/members.h"
#include "nodes/upstream/health.h"
#include "nodes/upstream/links/progress.h"
#include "nodes/upstream/to_homes.h"

static struct env_loop *loop;
static struct homes *homes;
static struct upstream *upstream;
static struct upstream_hop first;
static unsigned n_calls;
static char node_token[UPSTREAM_HEADERS_MAX]; /* its header line */
static bool has_token;                        /* the last request */
static http_call_cb call_cb;
static void *call_data;
static struct env_timer *timer; /* the last one that was started with a delay */
static void (*timer_cb)(struct env_timer *timer);

__typeof__(http_call) __wrap_http_call;
int __wrap_http_call(struct http_client *client, const struct http_call_options *options,
                     http_call_cb cb, void *data, struct http_call **ret_call, struct error *err)
{
    (void)client;
    (void)ret_call;
    (void)err;
    assert_true(strcmp(options->path, "/readyz") == 0 ||
                strlen(options->headers) > PROGRESS_PADDING_BYTES);
    has_token = options->headers != NULL && strstr(options->headers, node_token) != NULL;
    n_calls++;
    call_cb = cb;
    call_data = data;
    return 0;
}

__typeof__(env_timer_start) __wrap_env_timer_start;
void __wrap_env_timer_start(struct env_timer *t, uint64_t us, void (*cb)(struct env_timer *timer))
{
    if (us > 0) {
        timer = t;
        timer_cb = cb;
    }
}

static void answer(int status)
{
    call_cb(call_data, status, NULL);
}

static bool is_current(void *data)
{
    (void)data;
    return true;
}

static struct upstream_hop chosen(void)
{
    struct upstream_hop hop;
    assert_int_equal(upstream_choose(upstream, "river", &hop), 0);
    return hop;
}

static int setup(void **state)
{
    static struct config config = {.n_nodes = 4, .roles = CONFIG_ROLE_ALL};
    (void)state;
    for (uint16_t id = 1; id <= 4; id++) {
        config.nodes[id - 1] =
            (struct config_node){.id = id, .http = {.host = "127.0.0.1", .port = id}};
    }
    assert_int_equal(env_loop_new(&loop, NULL), 0);
    struct env *env = env_loop_env(loop);
    homes = homes_new_detached(env, &config, &config.nodes[0]);
    const struct to_homes_options options = {env, env, &config, homes, is_current, NULL};
    assert_int_equal(upstream_new_to_homes(&options, &upstream, NULL), 0);
    first = chosen();
    n_calls = 0;
    return 0;
}

static int teardown(void **state)
{
    (void)state;
    upstream_free(upstream);
    homes_free(homes);
    env_loop_free(loop);
    return 0;
}

static void paused_encoder__costs_one_check_and_moves_nothing(void **state)
{
    (void)state;
    progress_check(upstream, &first, "river");
    answer(200);
    progress_check(upstream, &first, "river");
    assert_int_equal(n_calls, 1);
    assert_int_equal(chosen().id, first.id);
}

static void home__is_left_only_for_one_that_passes_the_check(void **state)
{
    (void)state;
    progress_check(upstream, &first, "river");
    for (unsigned i = 0; i < 3; i++) {
        answer(503);
    }
    assert_int_equal(chosen().id, first.id);
    timer_cb(timer);
    progress_check(upstream, &first, "river");
    answer(WEIR_ETIMEOUT);
    answer(200);
    assert_int_not_equal(chosen().id, first.id);
}

static void failed_home__returns_only_when_large_packets_pass(void **state)
{
    (void)state;
    upstream_failed(upstream, &first);
    timer_cb(timer);
    answer(200);
    assert_int_not_equal(chosen().id, first.id);
    answer(WEIR_ETIMEOUT);
    timer_cb(timer);
    answer(200);
    answer(404);
    assert_int_equal(chosen().id, first.id);
}

static void home_that_failed_a_call__is_checked_with_the_nodes_token(void **state)
{
    (void)state;
    memcpy(node_token, first.headers, strcspn(first.headers, "\r"));
    upstream_home_failed(upstream, first.at.port);
    timer_cb(timer);
    answer(200);
    assert_true(has_token);
}

static void unready_homes__are_all_used_before_a_dead_one(void **state)
{
    struct upstream_hop other;
    (void)state;
    for (unsigned i = 0; i < 3; i++) {
        const struct upstream_hop hop = chosen();
        upstream_failed(upstream, &hop);
        timer_cb(timer);
        answer(i == 0 ? WEIR_ETIMEOUT : 503);
    }
    const struct upstream_hop best = chosen();
    assert_int_not_equal(best.id, first.id);
    assert_int_equal(upstream_choose_other_node(upstream, "river", &best, 1, &other), 0);
    assert_int_not_equal(other.id, first.id);
}

static void old_home__confirms_no_partition_and_does_not_fail(void **state)
{
    struct upstream_hop old;
    (void)state;
    assert_int_equal(upstream_choose_other_node(upstream, "river", &first, 1, &old), 0);
    progress_check(upstream, &first, "river");
    answer(503);
    answer(404);
    assert_int_equal(chosen().id, first.id);
    answer(200);
    assert_int_equal(chosen().id, old.id);
}

static void old_home__replaces_one_that_does_not_answer(void **state)
{
    (void)state;
    progress_check(upstream, &first, "river");
    answer(WEIR_ETIMEOUT);
    answer(404);
    assert_int_not_equal(chosen().id, first.id);
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, setup, teardown)

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(old_home__confirms_no_partition_and_does_not_fail),
        TEST(old_home__replaces_one_that_does_not_answer),
        TEST(paused_encoder__costs_one_check_and_moves_nothing),
        TEST(home__is_left_only_for_one_that_passes_the_check),
        TEST(failed_home__returns_only_when_large_packets_pass),
        TEST(home_that_failed_a_call__is_checked_with_the_nodes_token),
        TEST(unready_homes__are_all_used_before_a_dead_one),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
