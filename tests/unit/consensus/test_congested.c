#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "cluster.h"
#include "consensus/group_impl.h"
#include "consensus/transport_impl.h"

static bool is_served(struct group *leader, uint32_t follower, raft_index first)
{
    const struct peer_fetch fetch = {.term = leader->raft.current_term, .first = first};
    uint64_t before = transport_queued_bytes(leader->transport, follower);
    catchup_serve(leader, group_peer(leader, follower), &fetch);
    return transport_queued_bytes(leader->transport, follower) > before;
}

static void catchup__repeats_no_reply_on_a_congested_link(void **state)
{
    static struct cluster c;
    (void)state;
    cluster_init(&c);
    cluster_start_all(&c);
    cluster_await_leader(&c);
    cluster_propose_many(&c, 10, 1, 100);
    cluster_await_equal(&c);
    uint32_t leader = cluster_await_leader(&c), follower = leader % CLUSTER_NODES + 1;
    struct group *g = c.nodes[leader].group;
    struct peer *link = transport_peer(g->transport, follower);
    link->queued_bytes += CATCHUP_FETCH_BYTES;
    assert_true(is_served(g, follower, 3));
    assert_false(is_served(g, follower, 3));
    assert_true(is_served(g, follower, 4));
    link->queued_bytes -= CATCHUP_FETCH_BYTES;
    assert_true(is_served(g, follower, 4));
    cluster_close(&c);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(catchup__repeats_no_reply_on_a_congested_link),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
