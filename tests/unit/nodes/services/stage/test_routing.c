/* A room's calls to its forwarder, with a fake clock and fake nodes. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include <cmocka.h>

#include "nodes/runtime/calls/calls.h"
#include "nodes/runtime/channel_owner.h"
#include "nodes/services/encoders/whip.h"
#include "nodes/services/stage/routing.h"
#include "people.h"
#include "proto/calls/stage.pb-c.h"
#include "virtual_env.h"

#define STEP_US 10000
#define NODES   3 /* their ids begin at 1, and the first is the room's */

struct fake_node {
    struct config_node line;
    bool is_down, is_full, is_gathering;
    uint64_t process;
    size_t n_pairs;
    unsigned n_calls, n_ends;
    bool knows_asked_host;
};

static struct virtual_env env;
static struct fake_node nodes[NODES + 1];
static struct node node;
static struct stage_routing *routing;
static struct roster_member *host, *ada;
static unsigned n_pairs_shown; /* the most that a change has shown to the pages */

/* The one open call. */
static struct {
    struct fake_node *to; /* NULL: none */
    size_t n_pairs, n_pages;
    call_cb cb;
    void *data;
    struct call **handle;
} open_call;

/* --- Fakes --- */

__typeof__(node_with_id) __wrap_node_with_id;
const struct config_node *__wrap_node_with_id(const struct node *own, uint32_t id)
{
    (void)own;
    return &nodes[id].line;
}

__typeof__(whip_nodes) __wrap_whip_nodes;
struct whip_nodes __wrap_whip_nodes(const struct node *own)
{
    (void)own;
    return (struct whip_nodes){{1, 2, 3}, NODES, true};
}

__typeof__(channel_owner_of) __wrap_channel_owner_of;
struct channel_owner __wrap_channel_owner_of(const struct node *own, const char *channel)
{
    (void)own;
    (void)channel;
    return (struct channel_owner){"mara"};
}

__typeof__(call_node) __wrap_call_node;
int __wrap_call_node(const struct node *own, const struct config_node *to,
                     const ProtobufCMessage *request, call_cb cb, void *data, struct call **handle)
{
    const Weir__StagePairsRequest *m = (const Weir__StagePairsRequest *)request;
    struct fake_node *target = &nodes[to->id];
    (void)own;
    if (m->ends) {
        target->n_ends++;
        target->n_pairs = 0;
        return 0;
    }
    assert_null(open_call.to);
    target->n_calls++;
    target->knows_asked_host = m->pages[0]->asked_host[0] != '\0';
    open_call = (__typeof__(open_call)){target, m->n_pairs, m->n_pages, cb, data, handle};
    *handle = (struct call *)(void *)&open_call;
    return 0;
}

__typeof__(call_cancel) __wrap_call_cancel;
void __wrap_call_cancel(struct call **handle)
{
    if (*handle != NULL) {
        open_call.to = NULL;
        *handle = NULL;
    }
}

/* A node's candidates have its id as their port. */
static void reply(void)
{
    static char address[] = "192.0.2.1";
    struct fake_node *to = open_call.to;
    __wrap_call_cancel(open_call.handle);
    if (to->is_down || (to->is_full && open_call.n_pairs > 0)) {
        open_call.cb(open_call.data, WEIR_EUNAVAILABLE, NULL);
        return;
    }
    Weir__StagePairsCandidate candidate = WEIR__STAGE_PAIRS_CANDIDATE__INIT;
    Weir__StagePairsCandidate *candidates[] = {&candidate};
    Weir__StagePairsRoutes routes = WEIR__STAGE_PAIRS_ROUTES__INIT;
    Weir__StagePairsRoutes *all[] = {&routes, &routes};
    Weir__StagePairsReply message = WEIR__STAGE_PAIRS_REPLY__INIT;
    candidate.host = address;
    candidate.port = to->line.id;
    routes.candidates = candidates;
    routes.n_candidates = to->is_gathering ? 0 : 1;
    routes.is_pending = to->is_gathering;
    message.routes = all;
    message.n_routes = open_call.n_pages;
    message.process = to->process;
    to->n_pairs = open_call.n_pairs;
    open_call.cb(open_call.data, 0, &message);
}

/* Each reply takes one step. */
static void run_ms(unsigned ms)
{
    for (unsigned us = 0; us < ms * 1000; us += STEP_US) {
        virtual_env_run(&env, STEP_US);
        if (open_call.to != NULL) {
            reply();
        }
    }
}

static void on_changed(void *data)
{
    (void)data;
    if (roster.n_pairs > n_pairs_shown) {
        n_pairs_shown = roster.n_pairs;
    }
}

static int setup(void **state)
{
    (void)state;
    virtual_env_init(&env);
    for (uint32_t id = 1; id <= NODES; id++) {
        nodes[id] = (struct fake_node){.line.id = id};
    }
    node = (struct node){.env = &env.base, .self = &nodes[1].line};
    n_pairs_shown = 0;
    people_init();
    set_state(ADA, SPEAKER_BACKSTAGE);
    host = new_person(STAGE_HOST);
    host->origin = (struct roster_origin){.asked_host = "192.0.2.1"};
    ada = new_person(ADA);
    roster_join(&roster, host);
    roster_join(&roster, ada);
    roster_join(&roster, new_person(WAITING));
    routing = stage_routing_new(&node, &roster, on_changed, NULL);
    stage_routing_follow(routing);
    return 0;
}

static int teardown(void **state)
{
    (void)state;
    stage_routing_free(routing);
    virtual_env_close(&env);
    return 0;
}

static void assert_paired_at(uint32_t id)
{
    assert_int_equal(roster.n_pairs, 1);
    assert_int_equal(nodes[id].n_pairs, 1);
    assert_int_equal(host->routes.candidates[0].port, id);
    assert_false(host->routes.has_failed);
}

/* --- Tests --- */

static void pairs__are_sent_at_once_and_repeated_each_second(void **state)
{
    (void)state;
    run_ms(20);
    assert_paired_at(1);
    assert_true(nodes[1].knows_asked_host);
    run_ms(5500);
    assert_int_equal(nodes[1].n_calls, 2 + 5);
    set_state(ADA, SPEAKER_WAITING);
    stage_routing_follow(routing);
    run_ms(10);
    assert_int_equal(nodes[1].n_pairs, 0);
}

static void change_during_a_call__follows_its_reply(void **state)
{
    (void)state;
    run_ms(10);
    assert_int_equal(open_call.n_pairs, 1);
    roster_leave(&roster, ada);
    stage_routing_follow(routing);
    run_ms(20);
    assert_int_equal(nodes[1].n_calls, 3);
    assert_int_equal(nodes[1].n_pairs, 0);
}

static void pending_candidates__are_asked_for_again_soon(void **state)
{
    (void)state;
    nodes[1].is_gathering = true;
    run_ms(100);
    assert_int_equal(roster.n_pairs, 0);
    assert_false(host->routes.has_failed);
    nodes[1].is_gathering = false;
    run_ms(100);
    assert_paired_at(1);
}

static void failed_node__is_replaced_for_good(void **state)
{
    (void)state;
    run_ms(20);
    const struct roster_pair before = roster.pairs[0];
    nodes[1].is_down = nodes[2].is_down = true;
    run_ms(1100);
    assert_paired_at(3);
    assert_string_not_equal(roster.pairs[0].id, before.id);
    assert_int_equal(nodes[1].n_ends, 1);
    assert_false(nodes[3].knows_asked_host);
    nodes[1].is_down = false;
    run_ms(5000);
    assert_paired_at(3);
}

static void new_process__gets_new_pairs(void **state)
{
    (void)state;
    run_ms(20);
    const struct roster_pair before = roster.pairs[0];
    nodes[1].process++;
    run_ms(1100);
    assert_paired_at(1);
    assert_string_not_equal(roster.pairs[0].id, before.id);
    assert_int_equal(nodes[1].n_ends, 0);
}

static void only_node__keeps_its_pairs_through_a_short_failure(void **state)
{
    (void)state;
    run_ms(20);
    const struct roster_pair before = roster.pairs[0];
    nodes[1].is_down = nodes[2].is_down = nodes[3].is_down = true;
    run_ms(2500);
    assert_int_equal(roster.n_pairs, 1);
    assert_string_equal(roster.pairs[0].id, before.id);
    run_ms(1500);
    assert_int_equal(roster.n_pairs, 0);
    assert_true(host->routes.has_failed && ada->routes.has_failed);
    nodes[1].is_down = false;
    run_ms(1100);
    assert_paired_at(1);
}

static void full_nodes__show_no_pairs_and_are_asked_once_a_second(void **state)
{
    (void)state;
    nodes[1].is_full = nodes[2].is_full = nodes[3].is_full = true;
    run_ms(4900);
    assert_int_equal(n_pairs_shown, 0);
    assert_true(host->routes.has_failed);
    assert_int_equal(nodes[2].n_calls, 2 * 5);
    nodes[2].is_full = false;
    run_ms(1100);
    assert_paired_at(2);
}

static void room_without_active_pages__leaves_its_node(void **state)
{
    (void)state;
    run_ms(20);
    roster_leave(&roster, host);
    roster_leave(&roster, ada);
    stage_routing_follow(routing);
    run_ms(3000);
    assert_int_equal(nodes[1].n_ends, 1);
    assert_int_equal(nodes[1].n_calls, 2);
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, setup, teardown)

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(pairs__are_sent_at_once_and_repeated_each_second),
        TEST(change_during_a_call__follows_its_reply),
        TEST(pending_candidates__are_asked_for_again_soon),
        TEST(failed_node__is_replaced_for_good),
        TEST(new_process__gets_new_pairs),
        TEST(only_node__keeps_its_pairs_through_a_short_failure),
        TEST(full_nodes__show_no_pairs_and_are_asked_once_a_second),
        TEST(room_without_active_pages__leaves_its_node),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
