/* A node completes the migrations of a view, also when the first node of the cluster is gone. */
#include "nodes/maintenance/migrator.h"
#include "proto/accounts.pb-c.h"
#include "two_nodes.h"
#include "views/migrate.h"

static void second_node__completes_a_migration_alone(void **state)
{
    void *migrator = NULL;
    (void)state;
    two_nodes_open(VIEW_RULES_7);
    struct views *views = nodes[1].views;
    for (unsigned i = 0; i < 2 * MIGRATE_KEYS_MAX; i++) {
        char name[16];
        Weir__ChannelCreate m = WEIR__CHANNEL_CREATE__INIT;
        (void)snprintf(name, sizeof(name), "c%u", i);
        m.name = m.owner = name;
        assert_int_equal(two_nodes_submit(VIEW_ACCOUNTS, name, &m.base), VERDICT_OK);
    }
    fake_log_rules("accounts", VIEW_RULES_9);
    RUN_UNTIL(views_migrating(views, VIEW_ACCOUNTS, 0));
    int64_t offset = views_offset(views, VIEW_ACCOUNTS, 0);
    assert_int_equal(migrator_start(&nodes[1], &migrator, NULL), 0);
    RUN_UNTIL(views_migrated(views, VIEW_ACCOUNTS, VIEW_RULES_9));
    assert_int_equal(views_offset(views, VIEW_ACCOUNTS, 0), offset + 2);
    migrator_stop(migrator);
    two_nodes_close();
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(second_node__completes_a_migration_alone)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
