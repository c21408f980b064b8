/* A link between peers without memory. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "../nomem.h"
#include "cluster.h"
#include "consensus/transport_impl.h"

static _Thread_local bool next_allocation_fails;

static bool allocation_fails(void)
{
    bool fails = next_allocation_fails;
    next_allocation_fails = false;
    return fails;
}

static bool has_features_at_both_ends(struct cluster *c)
{
    return transport_peer_level(c->nodes[1].transport, 3) > 0 &&
           transport_peer_level(c->nodes[3].transport, 1) > 0;
}

static void features__that_cannot_be_written_close_the_link(void **state)
{
    static struct cluster c;
    (void)state;
    cluster_init(&c);
    cluster_start_all(&c);
    cluster_await_leader(&c);
    assert_true(cluster_run_until(&c, has_features_at_both_ends));
    struct peer *peer = transport_peer(c.nodes[3].transport, 1);
    assert_int_equal(link_send_features(peer->link), 0);
    next_allocation_fails = true;
    link_flush(peer->link);
    assert_null(peer->link);
    assert_true(cluster_run_until(&c, has_features_at_both_ends));
    cluster_close(&c);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(features__that_cannot_be_written_close_the_link),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
