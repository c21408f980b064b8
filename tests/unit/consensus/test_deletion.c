/* Records that are deleted on request. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "cluster.h"
#include "log/control.h"

static struct cluster c;
static unsigned deletions;

static void on_deleted(struct group_propose *req, int status)
{
    (void)req;
    assert_int_equal(status, 0);
    deletions--;
}

static bool no_deletion_waits(struct cluster *cl)
{
    (void)cl;
    return deletions == 0;
}

/* The second deletion is applied while the first one is being stored. */
static void deleted_records__stay_deleted_after_a_restart(void **state)
{
    (void)state;
    static struct group_propose requests[2];
    cluster_init(&c);
    cluster_start_all(&c);
    cluster_propose_many(&c, 10, 10, 100);
    struct group *leader = c.nodes[cluster_await_leader(&c)].group;
    for (; deletions < 2; deletions++) {
        struct control control = {.kind = CONTROL_START, .offset = LOG_OFFSET(deletions + 1)};
        assert_int_equal(group_propose_control(leader, &requests[deletions], &control, on_deleted),
                         0);
    }
    assert_true(cluster_run_until(&c, no_deletion_waits));
    cluster_await_equal(&c);
    for (uint32_t id = 1; id <= CLUSTER_NODES; id++) {
        cluster_stop(&c, id);
    }
    cluster_start_all(&c);
    cluster_await_equal(&c);
    for (uint32_t id = 1; id <= CLUSTER_NODES; id++) {
        assert_int_equal(partition_start_offset(group_partition(c.nodes[id].group)).v, 2);
    }
    cluster_close(&c);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(deleted_records__stay_deleted_after_a_restart),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
