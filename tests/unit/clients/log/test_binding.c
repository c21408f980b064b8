#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "clients/log/binding.h"

static int welcome(struct cluster_binding *binding, struct broker_identity *broker, uint64_t id)
{
    Weir__BrokerWelcome m = WEIR__BROKER_WELCOME__INIT;
    m.cluster_id = id;
    return cluster_binding_check(binding, broker, &m.base, NULL);
}

static int announce_leader(struct cluster_binding *binding, struct broker_identity *broker)
{
    Weir__BrokerLeader leader = WEIR__BROKER_LEADER__INIT;
    Weir__BrokerLeaders m = WEIR__BROKER_LEADERS__INIT;
    leader.leader_id = 1;
    m.leaders = (Weir__BrokerLeader *[]){&leader};
    m.n_leaders = 1;
    return cluster_binding_check(binding, broker, &m.base, NULL);
}

static void first_cluster_with_a_leader__displaces_a_forgotten_node(void **state)
{
    struct cluster_binding binding = {0};
    struct broker_identity forgotten = {0};
    struct broker_identity working = {0};
    (void)state;
    assert_int_equal(welcome(&binding, &forgotten, 7), 0);
    assert_int_equal(welcome(&binding, &working, 8), 0);
    assert_int_equal(announce_leader(&binding, &working), 0);
    assert_int_equal(binding.id, 8);
    assert_int_equal(cluster_binding_check(&binding, &forgotten, NULL, NULL), WEIR_ECONFIG);
    assert_int_equal(binding.n_refusals, 1);
}

static void broker_without_an_id__is_accepted_until_it_has_another(void **state)
{
    struct cluster_binding binding = {.id = 7};
    struct broker_identity broker = {0};
    Weir__BrokerMetadata m = WEIR__BROKER_METADATA__INIT;
    (void)state;
    assert_int_equal(welcome(&binding, &broker, 0), 0);
    assert_int_equal(announce_leader(&binding, &broker), 0);
    m.cluster_id = 8;
    assert_int_equal(cluster_binding_check(&binding, &broker, &m.base, NULL), WEIR_ECONFIG);
    assert_int_equal(binding.id, 7);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(first_cluster_with_a_leader__displaces_a_forgotten_node),
        cmocka_unit_test(broker_without_an_id__is_accepted_until_it_has_another),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
