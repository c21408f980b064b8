/* Ticks and upkeep on a node with many groups. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "cluster.h"
#include "consensus/group_impl.h"

#define FIRST_ID 1000
#define GROUPS   (2 * TRANSPORT_FEW_GROUPS)

static struct cluster c;
static unsigned ticks[GROUPS];
static uint64_t tick_cost_ns;

static void on_tick(void *data)
{
    (*(unsigned *)data)++;
    c.clock_ns += tick_cost_ns;
}

static void on_link(void *data, uint32_t peer_id, bool up)
{
    (void)data;
    (void)peer_id;
    (void)up;
}

static int setup(void **state)
{
    (void)state;
    cluster_init(&c);
    c.own_clocks = true; /* never compared, so the group needs marks for the age of its records */
    c.retain_ms = 86400000;
    cluster_start_all(&c);
    tick_cost_ns = 0;
    for (unsigned i = 0; i < GROUPS; i++) {
        struct transport_handler handler = {.data = &ticks[i], .link = on_link, .tick = on_tick};
        ticks[i] = 0;
        assert_int_equal(transport_attach(c.nodes[1].transport, FIRST_ID + i, 50, &handler, NULL),
                         0);
    }
    return 0;
}

static int teardown(void **state)
{
    (void)state;
    for (unsigned i = 0; i < GROUPS; i++) {
        transport_detach(c.nodes[1].transport, FIRST_ID + i);
    }
    cluster_close(&c);
    return 0;
}

static void run_until_tick_of(unsigned group)
{
    while (ticks[group] == 0) {
        (void)uv_run(&c.loop, UV_RUN_NOWAIT);
    }
}

static void costly_ticks__come_in_slices_and_skip_no_group(void **state)
{
    (void)state;
    tick_cost_ns = 50000;
    run_until_tick_of(0);
    assert_true(ticks[GROUPS - 1] < ticks[0]);
    transport_detach(c.nodes[1].transport, FIRST_ID); /* the others move in the table */
    run_until_tick_of(GROUPS - 1);
    for (unsigned i = 2; i < GROUPS; i++) {
        assert_true(ticks[i] <= ticks[i - 1]);
    }
}

static bool has_marks(struct cluster *cl)
{
    return cl->nodes[1].group->ages.n > 0;
}

static void first_marks__are_not_saved_in_the_same_tick(void **state)
{
    (void)state;
    const struct group *g = c.nodes[1].group;
    cluster_await_leader(&c);
    cluster_propose_many(&c, 1, 1, 10);
    assert_true(cluster_run_until(&c, has_marks));
    assert_int_not_equal(g->ages_saved_ns, 0);
    assert_int_not_equal(g->ages_saved_ns, g->ages_noted_ns);
}

int main(void)
{
#define TEST(name) cmocka_unit_test_setup_teardown(name, setup, teardown)
    const struct CMUnitTest tests[] = {
        TEST(costly_ticks__come_in_slices_and_skip_no_group),
        TEST(first_marks__are_not_saved_in_the_same_tick),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
