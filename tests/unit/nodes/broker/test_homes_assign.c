/* Which nodes are the homes of each partition, and how homes move. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <string.h>

#include <cmocka.h>

#include "nodes/broker/placement/assign.h"
#include "nodes/homes/meter.h"

#define VIEWS (1U << HOME_VIEWS)
#define BOTH  (VIEWS | 1U << HOME_MEDIA)

static struct home_table *table;
static enum front_health health[HOMES_NODES_MAX];
static struct home_readiness readiness[HOME_INDEXES_MAX];
static struct assign_usage usage;
static struct assignment assignment;
static unsigned n_joined;

static int setup(void **state)
{
    (void)state;
    table = home_table_new();
    memset(health, 0, sizeof(health));
    memset(readiness, 0, sizeof(readiness));
    memset(&usage, 0, sizeof(usage));
    usage.copies = 2;
    return table == NULL;
}

static int teardown(void **state)
{
    (void)state;
    home_table_free(table);
    return 0;
}

/* Node k has the slot k - 1. */
static void add_nodes(unsigned n, unsigned n_zones)
{
    for (unsigned i = 0; i < n; i++) {
        struct home_front front = {
            .slot = table->n_slots, .version = 1, .state = FRONT_ACTIVE, .may_be_home = true};
        front.front.node.id = front.slot + 1;
        (void)snprintf(front.front.node.name, CONFIG_NAME_MAX, "n%u", front.slot + 1);
        (void)snprintf(front.front.zone, CONFIG_NAME_MAX, "z%u", front.slot % n_zones);
        assert_int_equal(home_table_set_front(table, &front), 0);
    }
}

static void apply(void)
{
    for (unsigned i = 0; i < assignment.n_changed; i++) {
        const struct home_partition *p = &assignment.changed[i];
        for (unsigned k = 0; k < p->n_places; k++) {
            n_joined += home_partition_place(&table->partitions[p->index], p->places[k].id) == NULL;
        }
        home_table_set_partition(table, p);
    }
}

static void divide(uint32_t n_partitions)
{
    const struct assign_input input = {table, health, readiness, &usage};
    assert_int_equal(assign_first(&input, n_partitions, &assignment), 0);
    apply();
    n_joined = 0;
}

/* All homes report these duties, and the controller decides once. */
static bool step(uint32_t duties)
{
    const struct assign_input input = {table, health, readiness, &usage};
    for (uint32_t i = 0; i < home_table_size(table); i++) {
        const struct home_partition *p = &table->partitions[i];
        for (unsigned k = 0; k < HOME_PLACES_MAX; k++) {
            uint32_t id = k < p->n_places ? p->places[k].id : 0;
            readiness[i].of[k] = (struct home_ready){id, duties, p->epoch};
        }
    }
    for (uint32_t slot = 0; slot < table->n_slots; slot++) {
        usage.nodes[slot].version = table->version;
    }
    assert_int_equal(assign_next(&input, &assignment), 0);
    apply();
    return assignment.n_changed > 0;
}

static void settle(uint32_t duties)
{
    for (unsigned i = 0; step(duties); i++) {
        assert_true(i < 1000);
    }
}

static unsigned count(uint32_t id, enum home_state state)
{
    unsigned n = 0;
    for (uint32_t i = 0; i < table->n_partitions; i++) {
        const struct home_partition *p = &table->partitions[i];
        for (unsigned k = 0; k < p->n_places; k++) {
            n += (id == 0 || p->places[k].id == id) && p->places[k].state == state;
        }
    }
    return n;
}

static void assert_in_three_zones(void)
{
    for (uint32_t i = 0; i < home_table_size(table); i++) {
        const struct home_partition *p = &table->partitions[i];
        assert_int_equal(p->n_places, 3);
        assert_false(home_partition_moves(p));
        for (unsigned k = 0; k < 3; k++) {
            assert_string_not_equal(home_table_front(table, p->places[k].id)->front.zone,
                                    home_table_front(table, p->places[(k + 1) % 3].id)->front.zone);
        }
    }
}

static void first_homes__are_even_and_in_three_zones(void **state)
{
    (void)state;
    add_nodes(24, 3);
    divide(8);
    assert_in_three_zones();
    for (uint32_t id = 1; id <= 24; id++) {
        assert_int_equal(count(id, HOME_SERVING), 1);
    }
    assert_false(step(BOTH));
}

static void added_nodes__get_their_share_with_the_fewest_moves(void **state)
{
    (void)state;
    add_nodes(3, 24);
    divide(8);
    add_nodes(21, 24);
    settle(BOTH);
    assert_in_three_zones();
    for (uint32_t id = 1; id <= 24; id++) {
        assert_int_equal(count(id, HOME_SERVING), 1);
    }
    assert_int_equal(n_joined, 21);
}

static void new_zones__get_a_home_of_each_partition(void **state)
{
    (void)state;
    add_nodes(4, 1);
    divide(8);
    add_nodes(2, 3);
    settle(BOTH);
    assert_in_three_zones();
}

static void moves__are_limited_and_wait_for_the_media(void **state)
{
    (void)state;
    add_nodes(3, 9);
    divide(64);
    add_nodes(1, 9);
    settle(VIEWS);
    assert_int_equal(count(4, HOME_JOINING), ASSIGN_JOINS_MAX);
    add_nodes(5, 9);
    settle(VIEWS);
    assert_int_equal(count(0, HOME_JOINING), ASSIGN_MOVES_MIN);
    assert_int_equal(count(0, HOME_LEAVING), ASSIGN_MOVES_MIN);
    settle(BOTH);
    for (uint32_t id = 1; id <= 9; id++) {
        assert_in_range(count(id, HOME_SERVING), 21, 22);
    }
}

static void readiness__of_an_older_epoch_does_not_count(void **state)
{
    (void)state;
    add_nodes(3, 4);
    divide(1);
    add_nodes(1, 4);
    table->fronts[0]->state = FRONT_DRAINING;
    assert_true(step(BOTH));
    readiness[0].of[3] = (struct home_ready){4, BOTH, readiness[0].of[0].epoch};
    assert_int_equal(
        assign_next(&(struct assign_input){table, health, readiness, &usage}, &assignment), 0);
    assert_int_equal(assignment.n_changed, 0);
}

static void silent_home__is_replaced_only_when_it_is_lost(void **state)
{
    (void)state;
    add_nodes(6, 6);
    divide(8);
    unsigned had = home_table_places_of(table, 1);
    health[0] = FRONT_DOWN;
    assert_false(step(BOTH));
    health[0] = FRONT_LOST;
    settle(BOTH);
    assert_in_three_zones();
    assert_int_equal(home_table_places_of(table, 1), 0);
    assert_int_equal(n_joined, had);
}

static void lost_home__stays_if_no_other_node_is_left(void **state)
{
    (void)state;
    add_nodes(3, 3);
    divide(8);
    health[0] = FRONT_LOST;
    assert_false(step(BOTH));
}

static void dead_successor__ends_the_move(void **state)
{
    (void)state;
    add_nodes(3, 4);
    divide(8);
    add_nodes(1, 4);
    settle(0);
    assert_true(count(4, HOME_JOINING) > 0);
    health[3] = FRONT_DOWN;
    settle(0);
    assert_in_three_zones();
    assert_int_equal(home_table_places_of(table, 4), 0);
}

static void drain__does_not_wait_for_a_lost_node(void **state)
{
    (void)state;
    add_nodes(3, 4);
    divide(1);
    add_nodes(1, 4);
    table->fronts[0]->state = FRONT_DRAINING;
    assert_true(step(0));
    health[1] = FRONT_DOWN;
    settle(BOTH);
    assert_int_equal(count(1, HOME_LEAVING), 1);
    health[1] = FRONT_LOST;
    settle(BOTH);
    assert_int_equal(home_table_places_of(table, 1), 0);
}

static void last_homes_with_the_media__are_kept_while_others_serve(void **state)
{
    (void)state;
    add_nodes(3, 6);
    divide(1);
    add_nodes(3, 6);
    health[0] = health[1] = health[2] = FRONT_LOST;
    settle(BOTH);
    assert_int_equal(count(0, HOME_SERVING), 3);
    assert_int_equal(count(0, HOME_LEAVING), 3);
    health[0] = FRONT_UP;
    settle(VIEWS);
    assert_int_equal(count(0, HOME_LEAVING), 3);
    settle(BOTH);
    assert_in_three_zones();
}

static void removed_homes__are_not_waited_for(void **state)
{
    (void)state;
    add_nodes(3, 6);
    divide(4);
    add_nodes(3, 6);
    for (unsigned slot = 0; slot < 3; slot++) {
        table->fronts[slot]->state = FRONT_REMOVED;
    }
    settle(BOTH);
    assert_in_three_zones();
    assert_int_equal(count(4, HOME_SERVING), 4);
}

static void homes__follow_the_number_of_nodes(void **state)
{
    (void)state;
    add_nodes(7, 7);
    divide(8);
    for (unsigned left = 6; left > 0; left--) {
        table->fronts[left]->state = FRONT_DRAINING;
        settle(VIEWS);
        assert_true(home_table_places_of(table, left + 1) > 0);
        settle(BOTH);
        assert_int_equal(home_table_places_of(table, left + 1), 0);
        assert_int_equal(count(0, HOME_SERVING), 8 * (left < 3 ? left : 3));
    }
    add_nodes(3, 7);
    settle(BOTH);
    assert_int_equal(count(0, HOME_SERVING), 8 * 3);
}

static void drains__of_all_but_one_wait_until_that_is_up(void **state)
{
    (void)state;
    add_nodes(7, 7);
    divide(64);
    for (unsigned slot = 1; slot < 7; slot++) {
        table->fronts[slot]->state = FRONT_DRAINING;
    }
    for (health[0] = FRONT_LOST; health[0] != FRONT_UP; health[0]--) {
        assert_false(step(BOTH));
    }
    settle(BOTH);
    assert_int_equal(count(1, HOME_SERVING), 64);
    assert_int_equal(count(0, HOME_SERVING) + count(0, HOME_LEAVING), 64);
}

/* --- Space --- */

/* 0: its disk is full. */
static void set_spare(uint32_t id, uint32_t spare_mib)
{
    usage.nodes[id - 1].reported =
        (struct home_usage){.is_known = true, .is_full = spare_mib == 0, .spare_mib = spare_mib};
}

static void set_media(uint32_t media_mib)
{
    for (uint32_t i = 0; i < table->n_partitions; i++) {
        for (unsigned k = 0; k < table->partitions[i].n_places; k++) {
            usage.partitions[i].of[k] =
                (struct place_usage){table->partitions[i].places[k].id, {.media_mib = media_mib}};
        }
    }
}

static unsigned count_without_space(void)
{
    const struct assign_input input = {table, health, readiness, &usage};
    unsigned n = 0;
    for (uint32_t i = 0; i < home_table_size(table); i++) {
        n += assign_lacks_space(&input, &table->partitions[i]);
    }
    return n;
}

static void partitions_without_space__get_homes_in_one_step(void **state)
{
    (void)state;
    add_nodes(6, 1);
    divide(256);
    set_media(1000);
    for (uint32_t id = 1; id <= 6; id++) {
        set_spare(id, id <= 3 ? 0 : 1);
    }
    assert_true(count_without_space() > ASSIGN_MOVES_MIN);
    assert_true(step(0));
    assert_int_equal(count_without_space(), 0);
    for (uint32_t id = 1; id <= 3; id++) {
        assert_int_equal(count(id, HOME_JOINING), 0);
    }
}

static void full_home__is_replaced_at_once_if_another_is_down(void **state)
{
    (void)state;
    add_nodes(3, 3);
    divide(1);
    add_nodes(1, 3); /* in the zone of node 1 */
    set_spare(2, 0);
    assert_false(step(BOTH));
    health[2] = FRONT_SILENT;
    assert_true(step(0));
    assert_int_equal(count(4, HOME_JOINING), 1);
    assert_int_equal(count(2, HOME_LEAVING), 1);
}

static void full_node__gives_up_one_partition_at_a_time_and_gets_none_back(void **state)
{
    (void)state;
    add_nodes(6, 3);
    divide(16);
    set_media(1000);
    set_spare(1, 0);
    settle(VIEWS);
    assert_int_equal(count(1, HOME_LEAVING), 1);
    usage.nodes[0].keeps_media = true;
    settle(BOTH);
    assert_int_equal(count(1, HOME_SERVING), 7);
    usage.nodes[0].keeps_media = false;
    set_spare(1, 1500);
    assert_false(step(BOTH));
    set_spare(1, 3000);
    settle(BOTH);
    assert_int_equal(count(1, HOME_SERVING), 8);
    set_spare(1, 0);
    settle(BOTH);
    assert_int_equal(count(1, HOME_SERVING), 0);
    assert_in_three_zones();
}

static void joining_home__is_replaced_when_it_fills(void **state)
{
    (void)state;
    add_nodes(3, 1);
    divide(1);
    add_nodes(1, 1);
    table->fronts[0]->state = FRONT_DRAINING;
    settle(VIEWS);
    add_nodes(1, 1);
    set_spare(4, 0);
    settle(VIEWS);
    assert_null(home_partition_place(&table->partitions[0], 4));
    assert_int_equal(count(5, HOME_JOINING), 1);
}

static void full_node__gets_only_a_partition_without_any_home(void **state)
{
    (void)state;
    add_nodes(3, 1);
    divide(8);
    add_nodes(1, 1);
    set_spare(4, 0);
    table->fronts[0]->state = FRONT_DRAINING;
    health[1] = FRONT_LOST;
    settle(BOTH);
    assert_int_equal(count(4, HOME_SERVING), 0);
    assert_non_null(home_partition_place(&table->partitions[8], 4)); /* the directory */
    health[0] = health[2] = FRONT_LOST;
    settle(BOTH);
    assert_int_equal(count(4, HOME_SERVING), 8);
}

static void full_joiners__give_their_places_to_nodes_with_space(void **state)
{
    (void)state;
    add_nodes(3, 1);
    divide(1);
    add_nodes(3, 1);
    for (uint32_t id = 1; id <= 3; id++) {
        set_spare(id, 0);
    }
    settle(VIEWS);
    assert_int_equal(table->partitions[0].n_places, HOME_PLACES_MAX);
    set_spare(4, 0);
    set_spare(5, 0);
    add_nodes(1, 1);
    settle(VIEWS);
    assert_int_equal(count(7, HOME_JOINING), 1);
    assert_int_equal(count_without_space(), 0);
}

static void full_joiner__fills_no_other_node_while_video_is_stored(void **state)
{
    (void)state;
    add_nodes(3, 1);
    divide(1);
    set_media(1000);
    add_nodes(1, 1);
    table->fronts[0]->state = FRONT_DRAINING;
    settle(VIEWS);
    add_nodes(1, 1);
    set_spare(4, 0);
    set_spare(5, 500);
    settle(VIEWS);
    assert_int_equal(count(5, HOME_JOINING), 0);
    set_spare(5, 1250);
    settle(VIEWS);
    assert_int_equal(count(5, HOME_JOINING), 1);
}

static void full_joiners__hold_up_no_repair(void **state)
{
    (void)state;
    add_nodes(3, 1);
    divide(16);
    set_media(1000);
    add_nodes(2, 1);
    table->fronts[0]->state = FRONT_DRAINING;
    settle(VIEWS);
    assert_int_equal(count(0, HOME_JOINING), ASSIGN_MOVES_MIN);
    set_spare(4, 0);
    set_spare(5, 0);
    add_nodes(1, 1);
    set_spare(6, 500);
    settle(VIEWS);
    assert_int_equal(count(6, HOME_JOINING), ASSIGN_JOINS_MAX);
}

static void full_cluster__moves_nothing(void **state)
{
    (void)state;
    add_nodes(6, 3);
    divide(8);
    for (uint32_t id = 1; id <= 6; id++) {
        set_spare(id, 0);
    }
    assert_false(step(BOTH));
    assert_int_equal(count_without_space(), 8);
}

/* --- Load --- */

static uint32_t cpu_of_partition[64];
static unsigned silent_every; /* each such node reports no load; 0: all do */

static uint32_t cpu_of_node(uint32_t id)
{
    uint32_t sum = 0;
    for (uint32_t i = 0; i < table->n_partitions; i++) {
        const struct home_place *place = home_partition_place(&table->partitions[i], id);
        sum += place != NULL && place->state != HOME_JOINING ? cpu_of_partition[i] : 0;
    }
    return sum;
}

static bool is_silent(uint32_t id)
{
    return silent_every != 0 && id % silent_every == 0;
}

/* As if all waiting times had passed, so that only the loads can end the moves. */
static void report_loads(void)
{
    for (uint32_t id = 1; id <= table->n_slots; id++) {
        uint32_t cpu = cpu_of_node(id);
        usage.nodes[id - 1] = (struct node_usage){
            .reported = {.has_cpu = !is_silent(id), .cpu_permille = is_silent(id) ? 0 : cpu},
            .is_steady = true,
            .is_busy = cpu >= ASSIGN_BUSY_PERMILLE};
    }
    for (uint32_t i = 0; i < table->n_partitions; i++) {
        for (unsigned k = 0; k < table->partitions[i].n_places; k++) {
            usage.partitions[i].settled[k] = table->partitions[i].places[k].id;
            usage.partitions[i].of[k] = (struct place_usage){table->partitions[i].places[k].id,
                                                             {.cpu_permille = cpu_of_partition[i]}};
        }
    }
}

static void settle_loads(void)
{
    report_loads();
    for (unsigned i = 0; step(BOTH); i++) {
        assert_true(i < 200);
        report_loads();
    }
}

/* The partition of rank k has 1/k of the first one's load. */
static void set_zipf_loads(uint32_t seed, uint32_t first_permille)
{
    uint64_t random = seed;
    for (uint32_t i = 0; i < table->n_partitions; i++) {
        random = random * 6364136223846793005U + 1442695040888963407U;
        uint32_t other = (uint32_t)(random >> 33) % (i + 1);
        cpu_of_partition[i] = cpu_of_partition[other];
        cpu_of_partition[other] = first_permille / (i + 1);
    }
}

static uint32_t highest_cpu(void)
{
    uint32_t most = 0;
    for (uint32_t id = 1; id <= table->n_slots; id++) {
        most = cpu_of_node(id) > most ? cpu_of_node(id) : most;
    }
    return most;
}

static void zipf_loads__settle_below_the_limit_in_three_zones(void **state)
{
    unsigned n_relieved = 0;
    silent_every = 0;
    for (uint32_t seed = 1; seed <= 40; seed++) {
        assert_int_equal(teardown(state) + setup(state), 0);
        add_nodes(24, 3);
        divide(64);
        set_zipf_loads(seed, 500);
        bool was_busy = highest_cpu() >= ASSIGN_BUSY_PERMILLE;
        settle_loads();
        assert_in_three_zones();
        assert_in_range(highest_cpu(), 500, ASSIGN_BUSY_PERMILLE - 1);
        assert_in_range(n_joined, was_busy, was_busy ? 24 : 0);
        n_relieved += was_busy;
    }
    assert_true(n_relieved >= 5);
}

static void hot_partition__stays_while_the_others_leave_its_homes(void **state)
{
    (void)state;
    silent_every = 0;
    add_nodes(12, 3);
    divide(16);
    const struct home_partition hot = table->partitions[0];
    for (uint32_t i = 0; i < 16; i++) {
        cpu_of_partition[i] = i == 0 ? 800 : 40;
    }
    settle_loads();
    assert_int_equal(table->partitions[0].epoch, hot.epoch);
    assert_int_equal(highest_cpu(), 800);
    assert_int_equal(n_joined, 9);
    assert_in_three_zones();
}

static void load_moves__wait_for_the_dwell_time_and_for_each_other(void **state)
{
    (void)state;
    silent_every = 0;
    add_nodes(12, 3);
    divide(16);
    for (uint32_t i = 0; i < 16; i++) {
        cpu_of_partition[i] = i == 0 ? 800 : 40;
    }
    report_loads();
    for (uint32_t i = 0; i < 16; i++) {
        memset(usage.partitions[i].settled, 0, sizeof(usage.partitions[i].settled));
    }
    assert_false(step(BOTH));
    report_loads();
    settle(VIEWS);
    assert_int_equal(count(0, HOME_JOINING), 1);
}

static void nodes_without_a_load__neither_give_nor_get_for_load(void **state)
{
    (void)state;
    add_nodes(6, 3);
    divide(4);
    for (uint32_t i = 0; i < 4; i++) {
        cpu_of_partition[i] = home_partition_place(&table->partitions[i], 1) != NULL ? 400 : 0;
    }
    silent_every = 1;
    settle_loads();
    assert_int_equal(n_joined, 0);
    silent_every = 4; /* the only other node in the zone of node 1 */
    settle_loads();
    assert_int_equal(cpu_of_node(1), 800);
    silent_every = 0;
    settle_loads();
    assert_int_equal(cpu_of_node(1), 400);
}

/* The planner writes no such record, but the fold accepts it. */
static void load_move__needs_a_free_place(void **state)
{
    struct home_partition *p = &table->partitions[0];
    (void)state;
    add_nodes(HOME_PLACES_MAX + 1, 1);
    divide(1);
    for (p->n_places = 0; p->n_places < HOME_PLACES_MAX; p->n_places++) {
        p->places[p->n_places] = (struct home_place){.id = p->n_places + 1, .state = HOME_SERVING};
    }
    usage.nodes[0] = (struct node_usage){
        .reported = {.has_cpu = true, .cpu_permille = 900}, .is_steady = true, .is_busy = true};
    usage.nodes[p->n_places] = (struct node_usage){.reported.has_cpu = true, .is_steady = true};
    usage.partitions[0] =
        (struct partition_usage){.of = {{1, {.cpu_permille = 100}}}, .settled = {1}};
    assert_false(step(BOTH));
    p->n_places--;
    assert_true(step(BOTH));
}

static void meter__averages_and_divides_the_load(void **state)
{
    static struct meter meter;
    (void)state;
    for (uint64_t second = 1; second <= 600; second++) {
        meter.work[0] += 30;
        meter.work[2] += 10;
        meter_sample(&meter, second * 1000000000, second * 800000000, 3);
        assert_true(second > 30 || meter_permille(&meter) < 400);
    }
    assert_in_range(meter_permille(&meter), 795, 800);
    assert_in_range(meter_partition_permille(&meter, 0), 595, 600);
    assert_int_equal(meter_partition_permille(&meter, 1), 0);
    assert_in_range(meter_partition_permille(&meter, 2), 195, 200);
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, setup, teardown)

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(first_homes__are_even_and_in_three_zones),
        TEST(added_nodes__get_their_share_with_the_fewest_moves),
        TEST(new_zones__get_a_home_of_each_partition),
        TEST(moves__are_limited_and_wait_for_the_media),
        TEST(readiness__of_an_older_epoch_does_not_count),
        TEST(silent_home__is_replaced_only_when_it_is_lost),
        TEST(lost_home__stays_if_no_other_node_is_left),
        TEST(dead_successor__ends_the_move),
        TEST(drain__does_not_wait_for_a_lost_node),
        TEST(last_homes_with_the_media__are_kept_while_others_serve),
        TEST(homes__follow_the_number_of_nodes),
        TEST(drains__of_all_but_one_wait_until_that_is_up),
        TEST(removed_homes__are_not_waited_for),
        TEST(partitions_without_space__get_homes_in_one_step),
        TEST(full_home__is_replaced_at_once_if_another_is_down),
        TEST(full_node__gives_up_one_partition_at_a_time_and_gets_none_back),
        TEST(joining_home__is_replaced_when_it_fills),
        TEST(full_node__gets_only_a_partition_without_any_home),
        TEST(full_joiners__give_their_places_to_nodes_with_space),
        TEST(full_joiner__fills_no_other_node_while_video_is_stored),
        TEST(full_joiners__hold_up_no_repair),
        TEST(full_cluster__moves_nothing),
        TEST(zipf_loads__settle_below_the_limit_in_three_zones),
        TEST(hot_partition__stays_while_the_others_leave_its_homes),
        TEST(load_moves__wait_for_the_dwell_time_and_for_each_other),
        TEST(nodes_without_a_load__neither_give_nor_get_for_load),
        TEST(load_move__needs_a_free_place),
        TEST(meter__averages_and_divides_the_load),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
