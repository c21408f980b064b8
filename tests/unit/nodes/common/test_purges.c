/* The purges of a node that joins the homes of a partition. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "nodes/common/relays/priv.h"
#include "nodes/common/relays/purge_copies.h"
#include "proto/lifecycle.pb-c.h"
#include "views/lifecycle/lifecycle.h"

static bool has_caught_up;

__typeof__(views_listen) __wrap_views_listen;
void __wrap_views_listen(struct views *views, enum view_topic topic, struct view_listener *listener)
{
    (void)views;
    (void)topic;
    (void)listener;
}

__typeof__(views_partition_caught_up) __wrap_views_partition_caught_up;
bool __wrap_views_partition_caught_up(const struct views *views, enum view_topic topic,
                                      uint32_t partition)
{
    (void)views;
    (void)topic;
    (void)partition;
    return has_caught_up;
}

__typeof__(node_serves) __wrap_node_serves;
bool __wrap_node_serves(const struct node *node, enum view_topic topic, uint32_t partition)
{
    (void)node;
    (void)topic;
    (void)partition;
    return false;
}

__typeof__(purge_copies_are_needed) __wrap_purge_copies_are_needed;
bool __wrap_purge_copies_are_needed(const struct purge_copies *copies, uint32_t partition)
{
    (void)copies;
    (void)partition;
    return true;
}

__typeof__(confirmation_now_us) __wrap_confirmation_now_us;
int64_t __wrap_confirmation_now_us(const struct confirmation *c)
{
    (void)c;
    return 0;
}

static void joining_home__purges_by_itself_once_it_has_caught_up(void **state)
{
    (void)state;
    static struct node node;
    static struct node_relays relays = {.node = &node};
    char channel[] = "mara";
    const Weir__LifecycleRecord record = {.channel = channel};
    const struct lifecycle_outcome outcome = {.removed = true};
    const struct view_event cut = {.verdict = VERDICT_OK, .record = &record, .outcome = &outcome};
    list_init(&relays.conns);
    assert_int_equal(purges_start(&relays), 0);
    relays.lifecycle.event(&relays, &cut);
    assert_int_equal(relays.n_purges, 0);
    has_caught_up = true;
    relays.lifecycle.event(&relays, &cut);
    assert_int_equal(relays.n_purges, 1);
    assert_string_equal(relays.purges[0].channel, channel);
    purge_copies_free(relays.copies);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(joining_home__purges_by_itself_once_it_has_caught_up),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
