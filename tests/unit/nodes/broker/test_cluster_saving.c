/* The cluster file of a node with a slow disk, in a simulated cluster. The test ends each write. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "base/env_call.h"
#include "nodes/broker/cluster/file.h"
#include "transactions/stage.h"

static struct process *node;
static const struct disks *slow_disk; /* NULL: none */
static struct env_call *held;

__typeof__(disks_would_block) __wrap_disks_would_block;
bool __wrap_disks_would_block(const struct disks *d)
{
    return d == slow_disk;
}

void __wrap_env_call_start(struct env *env, uint64_t key, struct env_call *call, env_call_fn fn,
                           env_call_cb cb);
void __wrap_env_call_start(struct env *env, uint64_t key, struct env_call *call, env_call_fn fn,
                           env_call_cb cb)
{
    (void)key;
    assert_ptr_equal(env, &node->env);
    assert_null(held); /* two writes would share the temporary file */
    call->fn = fn;
    call->cb = cb;
    held = call;
}

static void end_write(int status)
{
    struct env_call *call = held;
    held = NULL;
    assert_non_null(call);
    call->cb(call, status != 0 ? status : call->fn(call));
    stage_run_ms(500);
}

static bool is_in_file(const char *topic)
{
    static struct cluster c;
    const struct broker *b = node->shards[0];
    uint64_t id = 0;
    assert_int_equal(cluster_bootstrap(&c, b->config, NULL), 0);
    assert_int_equal(cluster_file_load(b->env, b->cluster_view.path, &c, &id, NULL), 0);
    bool is_found = created_named(&c.created, topic) != NULL;
    cluster_close(&c);
    return is_found;
}

/* Each of the two shards has one of the topic's partitions. */
static void assert_saved_and_open(const char *topic, bool is_expected)
{
    assert_int_equal(is_in_file(topic), is_expected);
    for (unsigned shard = 0; shard < 2; shard++) {
        unsigned n_open = 0;
        for (uint32_t i = 0; i < 2; i++) {
            const struct replica *r = broker_replica(node->shards[shard], topic, i);
            n_open += r != NULL && r->group != NULL;
        }
        assert_int_equal(n_open, is_expected);
    }
}

static void replicas__follow_each_write_although_more_changes_wait(void **state)
{
    (void)state;
    stage_change_topic(TOPIC_CREATE, "first", 2);
    stage_change_topic(TOPIC_CREATE, "second", 2);
    assert_saved_and_open("first", false);
    end_write(0);
    assert_saved_and_open("first", true);
    assert_saved_and_open("second", false);
    end_write(0);
    assert_saved_and_open("second", true);
}

static void failed_write__opens_nothing_and_is_repeated(void **state)
{
    (void)state;
    stage_change_topic(TOPIC_CREATE, "failed", 2);
    end_write(WEIR_EIO);
    assert_saved_and_open("failed", false);
    end_write(0);
    assert_saved_and_open("failed", true);
}

static void controller__stays_ready_and_never_overtakes_its_write(void **state)
{
    const struct broker *b = stage_leader(CONFIG_TOPIC_META, 0)->broker;
    (void)state;
    node = sim.machines[b->self->id].process;
    slow_disk = vote_log_disks(b->votes);
    stage_change_topic(TOPIC_CREATE, "slow", 2);
    slow_disk = NULL;
    stage_change_topic(TOPIC_CREATE, "fast", 2);
    assert_true(controller_ready(&b->controller));
    assert_saved_and_open("fast", false);
    end_write(0);
    assert_saved_and_open("fast", true);
}

static void write__may_outlive_its_broker(void **state)
{
    (void)state;
    stage_change_topic(TOPIC_CREATE, "late", 2);
    slow_disk = NULL;
    stage_restart();
    end_write(WEIR_EIO);
    RUN_UNTIL(is_in_file("late"));
}

/* The slow node is not the controller. */
static int slow_down(void **state)
{
    (void)state;
    stage_run_ms(5000);
    uint32_t controller = stage_leader(CONFIG_TOPIC_META, 0)->broker->self->id;
    node = sim.machines[controller % STAGE_NODES + 1].process;
    slow_disk = vote_log_disks(node->shards[0]->votes);
    return 0;
}

static int recover(void **state)
{
    (void)state;
    slow_disk = NULL;
    if (held != NULL) {
        end_write(0);
    }
    return 0;
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, slow_down, recover)

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(replicas__follow_each_write_although_more_changes_wait),
        TEST(failed_write__opens_nothing_and_is_repeated),
        TEST(controller__stays_ready_and_never_overtakes_its_write),
        TEST(write__may_outlive_its_broker),
    };
    return cmocka_run_group_tests(tests, stage_open, stage_close);
}
