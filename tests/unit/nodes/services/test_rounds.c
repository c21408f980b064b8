/* A node's confirmation while one leader is silent. The test answers for the leaders, moves the
 * clock, and runs the rounds' timer. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>

#include <cmocka.h>

#include "base/env_loop.h"
#include "clients/log/controller.h"
#include "nodes/services/relays/priv.h"
#include "views/accounts/accounts.h"
#include "views/accounts/audience.h"
#include "views/stop/withheld.h"

#define PARTITIONS 8

enum { CHAT = SCOPE_LIFECYCLE + PARTITIONS, LEDGER, LEADERS };

static uint64_t now_us = 100000000;
static struct view_catch_up *asked[LEADERS];
static bool reaches_replicas, is_log_silent;
static struct env_timer *timer;
static void (*timer_cb)(struct env_timer *timer);

__typeof__(env_now_ns) __wrap_env_now_ns;
uint64_t __wrap_env_now_ns(struct env *env)
{
    (void)env;
    return now_us * 1000;
}

__typeof__(env_timer_start) __wrap_env_timer_start;
void __wrap_env_timer_start(struct env_timer *t, uint64_t us, void (*cb)(struct env_timer *timer))
{
    (void)us;
    timer = t;
    timer_cb = cb;
}

__typeof__(node_serves) __wrap_node_serves;
bool __wrap_node_serves(const struct node *node, enum view_topic topic, uint32_t partition)
{
    (void)node;
    (void)topic;
    (void)partition;
    return true;
}

__typeof__(views_partitions) __wrap_views_partitions;
uint32_t __wrap_views_partitions(const struct views *views, enum view_topic topic)
{
    (void)views;
    return topic == VIEW_LIFECYCLE ? PARTITIONS : 1;
}

__typeof__(client_reaches_replicas) __wrap_client_reaches_replicas;
bool __wrap_client_reaches_replicas(struct weir_client *client, const char *topic,
                                    uint32_t partition, uint64_t within_ns)
{
    (void)client;
    (void)topic;
    (void)partition;
    (void)within_ns;
    return reaches_replicas;
}

__typeof__(views_partition_caught_up) __wrap_views_partition_caught_up;
bool __wrap_views_partition_caught_up(const struct views *views, enum view_topic topic,
                                      uint32_t partition)
{
    (void)views;
    (void)topic;
    (void)partition;
    return true;
}

__typeof__(weir_client_no_majority_ns) __wrap_weir_client_no_majority_ns;
uint64_t __wrap_weir_client_no_majority_ns(struct weir_client *client)
{
    (void)client;
    return is_log_silent ? UINT64_MAX : 0;
}

__typeof__(views_current) __wrap_views_current;
bool __wrap_views_current(const struct views *views)
{
    (void)views;
    return true;
}

__typeof__(views_partition) __wrap_views_partition;
uint32_t __wrap_views_partition(const struct views *views, enum view_topic topic, const char *key)
{
    (void)views;
    (void)topic;
    (void)key;
    return 0;
}

__typeof__(accounts_roles) __wrap_accounts_roles;
int __wrap_accounts_roles(struct views *views, const char *channel, accounts_role_cb cb, void *data)
{
    (void)views;
    return strcmp(channel, "moderated") == 0 ? cb(data, &(struct account_role_entry){0}) : 0;
}

__typeof__(accounts_audience) __wrap_accounts_audience;
int __wrap_accounts_audience(struct views *views, const char *channel, struct account_audience *ret)
{
    (void)views;
    const bool is_paid = strcmp(channel, "paid") == 0;
    *ret = (struct account_audience){.level = is_paid ? AUDIENCE_SUBSCRIBERS : AUDIENCE_INVITED};
    return 0;
}

static int ask(unsigned scope, struct view_catch_up *req, view_catch_up_cb cb)
{
    assert_null(asked[scope]);
    asked[scope] = req;
    req->cb = cb;
    return 0;
}

__typeof__(views_catch_up_partition) __wrap_views_catch_up_partition;
int __wrap_views_catch_up_partition(struct views *views, enum view_topic topic, uint32_t partition,
                                    struct view_catch_up *req, view_catch_up_cb cb)
{
    (void)views;
    if (topic == VIEW_CHAT || topic == VIEW_LEDGER) {
        return ask(topic == VIEW_CHAT ? CHAT : LEDGER, req, cb);
    }
    return ask(topic == VIEW_PRIVATE ? SCOPE_PRIVATE : SCOPE_LIFECYCLE + partition, req, cb);
}

__typeof__(views_catch_up_screened) __wrap_views_catch_up_screened;
int __wrap_views_catch_up_screened(struct views *views, uint32_t partition,
                                   struct view_catch_up *req, view_catch_up_cb cb)
{
    (void)views;
    (void)partition;
    return ask(SCOPE_ACCOUNTS, req, cb);
}

static void answer_all_but(unsigned silent)
{
    for (unsigned i = 0; i < LEADERS; i++) {
        struct view_catch_up *req = asked[i];
        if (req != NULL && i != silent) {
            asked[i] = NULL;
            req->cb(req, 0);
        }
    }
}

/* By then, all earlier confirmations are too old for protected video. */
static void run_later_round(struct node_relays *r, unsigned silent)
{
    now_us += 5000000;
    rounds_request(r);
    timer_cb(timer);
    answer_all_but(silent);
}

static void protected_video__needs_only_accounts_and_its_own_partition(void **state)
{
    static struct node node;
    static struct node_relays r = {.node = &node};
    const unsigned river = scope_of_channel("river", PARTITIONS);
    struct env_loop *loop = NULL;
    (void)state;
    assert_int_equal(env_loop_new(&loop, NULL), 0);
    node.env = env_loop_env(loop);
    assert_int_equal(confirmation_init(&r.confirmation, node.env, rounds_request, &r), 0);
    assert_int_equal(rounds_start(&r), 0);

    run_later_round(&r, river);
    timer_cb(timer); /* only the first round waits for it */
    assert_true(relays_rights_are_confirmed(&r, "harbour"));
    run_later_round(&r, river);
    assert_true(relays_rights_are_confirmed(&r, "harbour"));
    assert_int_equal(confirmation_of(&r.confirmation, SCOPE_ALL), CONFIRMATION_NEVER);
    answer_all_but(SCOPE_ALL); /* it counts from its question */
    assert_false(relays_rights_are_confirmed(&r, "river"));
    run_later_round(&r, SCOPE_ALL);
    assert_true(relays_rights_are_confirmed(&r, "river"));

    run_later_round(&r, SCOPE_ACCOUNTS);
    timer_cb(timer);
    assert_false(relays_rights_are_confirmed(&r, "harbour"));
    confirmation_close(&r.confirmation);
    rounds_stop(&r);
    answer_all_but(SCOPE_ALL);
    env_loop_free(loop);
}

static void lag_and_recover(struct node_relays *r, unsigned silent, const char *affected,
                            const char *other)
{
    run_later_round(r, silent);
    timer_cb(timer);
    assert_false(relays_rights_are_confirmed(r, affected));
    assert_true(relays_video_is_confirmed(r, affected));
    assert_true(relays_rights_are_confirmed(r, other));
    assert_int_equal(confirmation_of(&r->confirmation, SCOPE_ALL), now_us);
    answer_all_but(SCOPE_ALL);
    assert_true(relays_rights_are_confirmed(r, affected));
}

static void bans_and_refunds__are_confirmed_where_they_can_end_a_right(void **state)
{
    (void)state;
    static struct node node;
    static struct node_relays r = {.node = &node};
    struct env_loop *loop = NULL;
    assert_int_equal(env_loop_new(&loop, NULL), 0);
    node.env = env_loop_env(loop);
    assert_int_equal(confirmation_init(&r.confirmation, node.env, rounds_request, &r), 0);
    assert_int_equal(rounds_start(&r), 0);

    run_later_round(&r, CHAT);
    assert_null(asked[CHAT]); /* nobody watches yet */
    assert_false(relays_rights_are_confirmed(&r, "moderated"));
    lag_and_recover(&r, CHAT, "moderated", "paid");
    lag_and_recover(&r, LEDGER, "paid", "moderated");
    confirmation_close(&r.confirmation);
    rounds_stop(&r);
    env_loop_free(loop);
}

static bool finds_no_quorum_after_timeout(struct node_relays *r, bool has_leader)
{
    run_later_round(r, SCOPE_ACCOUNTS);
    now_us += 2000000;
    struct view_catch_up *req = asked[SCOPE_ACCOUNTS];
    asked[SCOPE_ACCOUNTS] = NULL;
    req->has_leader = has_leader;
    req->cb(req, WEIR_ETIMEOUT);
    return rounds_find_no_quorum(r);
}

static void lost_quorum__is_no_silence_and_no_slow_fold(void **state)
{
    (void)state;
    static struct config config = {.media_no_quorum_ms = 10000, .n_nodes = 3};
    static struct node node = {.config = &config};
    static struct node_relays r = {.node = &node};
    struct env_loop *loop = NULL;
    assert_int_equal(env_loop_new(&loop, NULL), 0);
    node.env = env_loop_env(loop);
    assert_int_equal(confirmation_init(&r.confirmation, node.env, rounds_request, &r), 0);
    assert_int_equal(rounds_start(&r), 0);

    assert_false(finds_no_quorum_after_timeout(&r, false));
    reaches_replicas = true;
    assert_false(finds_no_quorum_after_timeout(&r, true));
    assert_true(finds_no_quorum_after_timeout(&r, false));
    assert_false(relays_rights_are_confirmed(&r, "river"));
    assert_true(finds_no_quorum_after_timeout(&r, false));
    assert_false(finds_no_quorum_after_timeout(&r, false)); /* its time is over */
    run_later_round(&r, SCOPE_ALL);
    assert_true(finds_no_quorum_after_timeout(&r, false));
    confirmation_close(&r.confirmation);
    rounds_stop(&r);
    env_loop_free(loop);
}

static void silent_log__confirms_only_a_single_node(void **state)
{
    (void)state;
    static struct config config = {.n_nodes = 1};
    static struct node node = {.config = &config};
    static struct node_relays r = {.node = &node};
    struct env_loop *loop = NULL;
    assert_int_equal(env_loop_new(&loop, NULL), 0);
    node.env = env_loop_env(loop);
    assert_int_equal(confirmation_init(&r.confirmation, node.env, rounds_request, &r), 0);
    assert_int_equal(rounds_start(&r), 0);

    is_log_silent = true;
    run_later_round(&r, SCOPE_ACCOUNTS);
    assert_true(relays_rights_are_confirmed(&r, "river"));
    config.n_nodes = 2;
    run_later_round(&r, SCOPE_ACCOUNTS);
    assert_false(relays_rights_are_confirmed(&r, "river"));
    is_log_silent = false;
    confirmation_close(&r.confirmation);
    rounds_stop(&r);
    answer_all_but(SCOPE_ALL);
    env_loop_free(loop);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(bans_and_refunds__are_confirmed_where_they_can_end_a_right),
        cmocka_unit_test(silent_log__confirms_only_a_single_node),
        cmocka_unit_test(lost_quorum__is_no_silence_and_no_slow_fold),
        cmocka_unit_test(protected_video__needs_only_accounts_and_its_own_partition),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
