/* The purges of a node that joins the homes of a partition. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "nodes/services/relays/priv.h"
#include "nodes/services/relays/purge_copies.h"
#include "proto/lifecycle.pb-c.h"
#include "views/accounts/private.h"
#include "views/lifecycle/lifecycle.h"

#define NOW_MS 1700000000000

static bool has_caught_up;

__typeof__(env_wall_ms) __wrap_env_wall_ms;
int64_t __wrap_env_wall_ms(struct env *env)
{
    (void)env;
    return NOW_MS;
}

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

static void starting_node__purges_only_recent_pictures(void **state)
{
    (void)state;
    static struct node node;
    static struct node_relays relays = {.node = &node};
    char name[] = "mara.wave";
    Weir__PrivateEmote erased = WEIR__PRIVATE_EMOTE__INIT;
    const Weir__PrivateRecord record = {
        .name = name, .body_case = PRIVATE_BODY(EMOTE), .emote = &erased};
    const struct view_event old = {.record = &record, .append_ms = NOW_MS - 7200000};
    const struct view_event recent = {.record = &record, .append_ms = NOW_MS - 60000};
    list_init(&relays.conns);
    assert_int_equal(purges_start(&relays), 0);
    has_caught_up = false;
    relays.private.event(&relays, &old);
    assert_int_equal(relays.n_purges, 0);
    relays.private.event(&relays, &recent);
    assert_int_equal(relays.n_purges, 1);
    has_caught_up = true;
    relays.private.event(&relays, &old);
    assert_int_equal(relays.n_purges, 2);
    purge_copies_free(relays.copies);
}

static void track__purges_only_files(void **state)
{
    (void)state;
    static struct node node;
    static struct node_relays relays = {.node = &node};
    char channel[] = "mara";
    const Weir__LifecycleRecord record = {.channel = channel};
    const struct lifecycle_outcome outcome = {.changed_track = true};
    Weir__CachePurge m = {.channel = channel, .files = true};
    const Weir__AccountsRecord copy = {.body_case = WEIR__ACCOUNTS_RECORD__BODY_CACHE_PURGE,
                                       .cache_purge = &m};
    list_init(&relays.conns);
    assert_int_equal(purges_start(&relays), 0);
    has_caught_up = true;
    relays.lifecycle.event(&relays, &(struct view_event){.record = &record, .outcome = &outcome});
    relays.accounts.event(&relays, &(struct view_event){.record = &copy});
    assert_int_equal(relays.n_purges, 2);
    assert_true(relays.purges[0].is_of_files && relays.purges[1].is_of_files);
    purge_copies_free(relays.copies);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(joining_home__purges_by_itself_once_it_has_caught_up),
        cmocka_unit_test(starting_node__purges_only_recent_pictures),
        cmocka_unit_test(track__purges_only_files),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
