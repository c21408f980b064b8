/* The limits of transactional ids in a simulated cluster. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>

#include <cmocka.h>

#include "producer.h"

#define IDS_MAX 200
#define HOUR_MS 3600000

static struct config *config(void)
{
    return &sim.config[coordinator()->self->id];
}

/* Takes new ids in the same partition of `groups`. */
static void take_ids(uint16_t user, unsigned n)
{
    static unsigned number;
    struct groups_part *part = stage_coordinator(me.id);
    while (n > 0) {
        (void)snprintf(me.id, sizeof(me.id), "sink-%u", number++);
        if (part_of(part->coordinator, me.id) == part) {
            me.producer = (struct txn_producer){-1, -1};
            OK(run((struct txn_command){.verb = TXN_INIT, .timeout_ms = 60000, .user = user}));
            assert_in_range(txn_count(part), 0, IDS_MAX);
            n--;
        }
    }
}

static bool is_known(const struct client *c)
{
    return txn_find(stage_coordinator(c->id), c->id) != NULL;
}

static void new_ids__evict_only_the_oldest_of_their_kind(void **state)
{
    (void)state;
    config()->log_transaction_ids_max = IDS_MAX;
    OK(finish(TXN_ABORT));
    OK(finish(TXN_ABORT));
    const struct client reused = me;
    take_ids(1, 1);
    const struct client of_other_user = me;
    take_ids(0, 1);
    OK(produce(0, "a"));
    const struct client open = me;
    take_ids(0, 1);
    const struct client oldest = me;
    take_ids(0, IDS_MAX);
    const struct client recent = me;
    take_ids(0, IDS_MAX / 2);
    assert_false(is_known(&oldest));
    assert_true(is_known(&reused) && is_known(&of_other_user) && is_known(&recent));
    me = open;
    OK(finish(TXN_COMMIT));
    await_markers();
    assert_string_equal(committed(0), "a");

    stage_run_ms(500);
    const struct txn_shard *shard = &coordinator()->coordinator->txns;
    txn_metrics_update(coordinator()); /* the simulated nodes share their gauges */
    assert_in_range(metric_value(shard->ids_fill), 70, 75);
    assert_int_equal(metric_value(shard->ids) + metric_value(shard->evicted), 4 + IDS_MAX * 3 / 2);
}

static void idle_users__make_room_for_later_ones(void **state)
{
    (void)state;
    config()->log_transaction_ids_max = IDS_MAX;
    for (uint16_t user = 2; user < 8; user++) {
        take_ids(user, IDS_MAX / 3);
    }
    assert_true(stage_coordinator(me.id)->view.txns.n_of_user[7] > IDS_MAX / 10);
}

static void long_timeout__needs_its_option_and_level_3(void **state)
{
    (void)state;
    RUN_UNTIL(!part_is_new(stage_coordinator(me.id)));
    assert_int_equal(start(HOUR_MS), TXN_BAD_TIMEOUT);
    config()->log_transaction_ms_max = HOUR_MS;
    struct cluster *cluster = &coordinator()->cluster_view.cluster;
    cluster->level = 2;
    assert_int_equal(start(900001), TXN_NOT_FINALIZED);
    cluster->level = 3;
    OK(start(HOUR_MS));
    assert_int_equal(run((struct txn_command){.verb = TXN_INIT, .timeout_ms = HOUR_MS + 1}),
                     TXN_BAD_TIMEOUT);
    OK(produce(0, "a"));
    for (unsigned id = 1; id <= STAGE_NODES; id++) {
        sim.machines[id].wall_ms += HOUR_MS / 2;
    }
    stage_restart();
    heal();
    OK(finish(TXN_COMMIT));
    await_markers();
    assert_string_equal(committed(0), "a");
}

static void expiry__follows_its_option_and_spares_open_transactions(void **state)
{
    (void)state;
    OK(add(0));
    config()->log_transaction_id_retain_ms = 1000;
    stage_run_ms(3000);
    OK(finish(TXN_COMMIT));
    RUN_UNTIL(stored() == NULL);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup(new_ids__evict_only_the_oldest_of_their_kind, next_client),
        cmocka_unit_test_setup(idle_users__make_room_for_later_ones, next_client),
        cmocka_unit_test_setup(long_timeout__needs_its_option_and_level_3, next_client),
        cmocka_unit_test_setup(expiry__follows_its_option_and_spares_open_transactions,
                               next_client),
    };
    return cmocka_run_group_tests(tests, stage_open, stage_close);
}
