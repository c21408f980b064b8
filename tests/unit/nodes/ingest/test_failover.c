/* The path check, and what a stalled session concludes from its results. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>

#include <cmocka.h>

#include "clients/log/controller.h"
#include "clients/log/overload.h"
#include "cluster_world.h"
#include "nodes/homes/members.h"
#include "nodes/ingest/progress/failover.h"
#include "nodes/services/encoders/path_check.h"
#include "nodes/services/forwarding/isolation.h"
#include "proto/calls/media.pb-c.h"

enum path { GOOD, NO_LOG, NO_HOMES, ISOLATED, SILENT, OLD_VERSION };

static struct world {
    struct tracker tracker;
    struct failover failover;
    struct weir_offsets_req *offsets;
    Weir__PathCheckReply reply;
    bool is_woken;
    void *call_states[2][8];
    unsigned n_requests, n_replies;
    uint32_t dead_id;
} w;

__typeof__(weir_offsets) __wrap_weir_offsets;
int __wrap_weir_offsets(struct weir_client *client, const char *topic, uint32_t partition,
                        bool linearizable, struct weir_offsets_req *req, weir_offsets_cb cb)
{
    (void)client;
    (void)topic;
    (void)partition;
    assert_true(linearizable);
    req->cb = cb;
    w.offsets = req;
    return 0;
}

__typeof__(client_node_silent_ns) __wrap_client_node_silent_ns;
uint64_t __wrap_client_node_silent_ns(struct weir_client *client, uint32_t node_id)
{
    (void)client;
    return node_id == w.dead_id ? UINT64_MAX : 0;
}

__typeof__(offsets_set_deadline) __wrap_offsets_set_deadline;
void __wrap_offsets_set_deadline(struct weir_offsets_req *req, uint64_t deadline_ns)
{
    assert_true(req == w.offsets && deadline_ns > env_now_ns(cluster.node.env));
}

__typeof__(call_state) __wrap_call_state;
void *__wrap_call_state(struct incoming *in, size_t size)
{
    (void)in;
    assert_true(size <= sizeof(w.call_states[0]));
    return w.call_states[w.n_requests++ % 2];
}

__typeof__(call_hold) __wrap_call_hold;
void __wrap_call_hold(struct incoming *in, void (*cb)(void *data), void *data)
{
    (void)in;
    (void)cb;
    (void)data;
}

__typeof__(call_wake) __wrap_call_wake;
void __wrap_call_wake(struct incoming *in)
{
    (void)in;
    w.is_woken = true;
}

__typeof__(call_reply) __wrap_call_reply;
void __wrap_call_reply(struct incoming *in, const ProtobufCMessage *reply)
{
    (void)in;
    w.n_replies++;
    w.reply = *(const Weir__PathCheckReply *)reply;
}

static int setup(void **state)
{
    (void)state;
    cluster_open();
    w = (struct world){.tracker = {.node = &cluster.node, .channel = "alice"},
                       .failover.tracker = &w.tracker};
    return 0;
}

static int teardown(void **state)
{
    (void)state;
    failover_reset(&w.failover);
    cluster_close();
    return 0;
}

static bool answer(uint32_t id, enum path path)
{
    static const int results[] = {[SILENT] = WEIR_ETIMEOUT, [OLD_VERSION] = CALL_NOT_SERVED};
    const Weir__PathCheckReply reply = {.reaches_log = path != NO_LOG,
                                        .reaches_homes = path != NO_HOMES && path != ISOLATED,
                                        .is_isolated = path == ISOLATED,
                                        .high_watermark = 70};
    return cluster_answer(id, results[path], &reply);
}

/* One call is answered each second. */
static enum failover_decision stall(unsigned seconds, uint32_t suspect, enum path its,
                                    enum path others)
{
    for (unsigned i = 0; i < seconds; i++) {
        enum failover_decision decision = failover_tick(&w.failover, suspect);
        if (decision != FAILOVER_STAY) {
            return decision;
        }
        virtual_env_run(&cluster.env, 1000000);
        for (uint32_t id = 1; id <= N_NODES; id++) {
            if (answer(id, id == suspect ? its : others)) {
                break;
            }
        }
    }
    return FAILOVER_STAY;
}

static void slow_disks__move_nothing_and_cost_few_calls(void **state)
{
    (void)state;
    assert_int_equal(stall(60, 2, GOOD, GOOD), FAILOVER_STAY);
    assert_in_range(cluster.n_calls, 1, 12);
    assert_int_equal(w.tracker.needed, 70);
}

static void lost_quorum__moves_nothing_even_if_others_reconnect_first(void **state)
{
    (void)state;
    assert_int_equal(stall(60, 1, NO_LOG, SILENT), FAILOVER_STAY);
    assert_int_equal(stall(60, 1, NO_LOG, NO_LOG), FAILOVER_STAY);
    virtual_env_run(&cluster.env, 10000000);
    assert_int_equal(stall(5, 1, NO_LOG, GOOD), FAILOVER_STAY);
    assert_int_equal(stall(60, 1, GOOD, GOOD), FAILOVER_STAY);
}

static void detour__that_comes_during_the_checks_moves_nothing(void **state)
{
    (void)state;
    assert_int_equal(stall(2, 2, NO_LOG, GOOD), FAILOVER_STAY);
    assert_int_equal(stall(60, 2, GOOD, GOOD), FAILOVER_STAY);
}

static void worker__moves_to_a_node_that_passes(void **state)
{
    (void)state;
    assert_int_equal(stall(4, 2, NO_LOG, GOOD), FAILOVER_MOVE_WORKER);
    assert_int_not_equal(w.failover.better_id, 2);
    failover_reset(&w.failover);
    assert_int_equal(stall(4, 1, NO_HOMES, GOOD), FAILOVER_MOVE_WORKER);
}

static void encoder__is_released_by_a_node_that_cannot_move_the_worker(void **state)
{
    (void)state;
    assert_int_equal(stall(5, 1, NO_LOG, GOOD), FAILOVER_RELEASE_ENCODER);
    assert_int_equal(stall(8, 1, ISOLATED, SILENT), FAILOVER_RELEASE_ENCODER);
    assert_int_equal(stall(60, 1, NO_HOMES, SILENT), FAILOVER_STAY);
}

static void old_nodes__prove_nothing(void **state)
{
    (void)state;
    assert_int_equal(stall(60, 2, OLD_VERSION, GOOD), FAILOVER_STAY);
    assert_int_equal(stall(60, 1, NO_HOMES, OLD_VERSION), FAILOVER_STAY);
}

static void begin_check(struct path_checks *checks)
{
    const Weir__PathCheckRequest request = {.channel = message_text("alice")};
    path_checks_start(checks, &cluster.node);
    cluster.handler(cluster.handler_data, (struct incoming *)&w, &request);
    assert_true(answer(2, SILENT));
}

static void path_check__passes_with_the_leader_and_enough_homes(void **state)
{
    struct path_checks checks;
    (void)state;
    begin_check(&checks);
    w.offsets->cb(w.offsets, 0);
    assert_false(w.is_woken);
    assert_true(answer(3, OLD_VERSION) && w.is_woken);
    path_checks_stop(&checks);
    assert_true(w.reply.reaches_log && w.reply.reaches_homes);
}

static void path_check__fails_before_a_late_answer(void **state)
{
    struct path_checks checks;
    (void)state;
    begin_check(&checks);
    path_checks_stop(&checks);
    assert_false(w.reply.reaches_log || w.reply.reaches_homes || answer(3, GOOD));
    w.offsets->cb(w.offsets, 0);
}

static void path_check__is_shared_by_the_channels_of_a_partition(void **state)
{
    const Weir__PathCheckRequest second = {.channel = message_text("bob")};
    struct path_checks checks;
    (void)state;
    begin_check(&checks);
    cluster.handler(cluster.handler_data, (struct incoming *)&w, &second);
    assert_int_equal(cluster.n_calls, N_NODES - 1);
    w.offsets->cb(w.offsets, 0);
    path_checks_stop(&checks);
    assert_int_equal(w.n_replies, 2);
}

static bool check_finds_isolation(void)
{
    struct path_checks checks;
    begin_check(&checks);
    w.offsets->cb(w.offsets, 0);
    path_checks_stop(&checks);
    return w.reply.is_isolated;
}

static void node__is_isolated_if_only_the_brokers_of_enough_homes_answer(void **state)
{
    (void)state;
    cluster.node.views = (struct views *)&w; /* any but NULL */
    for (uint32_t i = 1; i < N_NODES; i++) {
        assert_false(isolation_is_evident(&cluster.node));
        homes_take_facts(cluster.node.homes, i,
                         &(struct member_facts){.id = i + 1, .silent_ms = 5000});
    }
    assert_true(check_finds_isolation() && isolation_is_evident(&cluster.node));
    assert_int_equal(stall(3, 1, ISOLATED, SILENT), FAILOVER_RELEASE_ENCODER);
    w.dead_id = 3;
    assert_false(check_finds_isolation() || isolation_is_evident(&cluster.node));
}

static void suspect__passes_only_by_its_own_check(void **state)
{
    (void)state;
    (void)stall(2, 1, NO_LOG, GOOD);
    assert_false(w.failover.has_suspect_passed);
    (void)stall(1, 1, GOOD, SILENT);
    assert_true(w.failover.has_suspect_passed);
}

int main(void)
{
#define TEST(f) cmocka_unit_test_setup_teardown(f, setup, teardown)
    const struct CMUnitTest tests[] = {
        TEST(suspect__passes_only_by_its_own_check),
        TEST(path_check__is_shared_by_the_channels_of_a_partition),
        TEST(node__is_isolated_if_only_the_brokers_of_enough_homes_answer),
        TEST(slow_disks__move_nothing_and_cost_few_calls),
        TEST(lost_quorum__moves_nothing_even_if_others_reconnect_first),
        TEST(detour__that_comes_during_the_checks_moves_nothing),
        TEST(worker__moves_to_a_node_that_passes),
        TEST(encoder__is_released_by_a_node_that_cannot_move_the_worker),
        TEST(old_nodes__prove_nothing),
        TEST(path_check__passes_with_the_leader_and_enough_homes),
        TEST(path_check__fails_before_a_late_answer),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
