/* The tree, steering, regions and tickets. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>
#include <stdio.h>
#include <string.h>

#include "base/murmur2.h"
#include "nodes/upstream/home_table.h"
#include "nodes/upstream/order.h"
#include "nodes/upstream/places.h"
#include "nodes/upstream/regions.h"
#include "nodes/upstream/steer.h"
#include "nodes/upstream/ticket.h"
#include "nodes/upstream/tree.h"

#define RELAYS_MAX 700
#define NODE       (-1)

static struct relay_entry entries[RELAYS_MAX];

static uint64_t random_below(uint64_t n)
{
    static uint64_t counter;
    return order_hash(++counter, "random") % n;
}

/* Relay i is in the region with the letter regions[i % length]. */
static struct relay_list list_of(unsigned n, const char *regions)
{
    memset(entries, 0, sizeof(entries));
    for (unsigned i = 0; i < n; i++) {
        (void)snprintf(entries[i].name, sizeof(entries[i].name), "r%03u", i);
        (void)snprintf(entries[i].public_url, sizeof(entries[i].public_url), "https://r%u.test", i);
        entries[i].region[0] = regions[i % strlen(regions)];
    }
    return (struct relay_list){.entries = entries, .n = n};
}

static int number_of(const struct relay_entry *relay)
{
    const char *d = relay != NULL ? relay->name + 1 : NULL;
    return d != NULL ? (d[0] - '0') * 100 + (d[1] - '0') * 10 + (d[2] - '0') : NODE;
}

static int at_place(const struct relay_list *list, const char *region, unsigned place)
{
    struct order order = order_of_region(list, region, "alice");
    int number = number_of(order.places[place].relay);
    order_close(&order);
    return number;
}

static bool is_marked(void *data, const struct relay_entry *relay)
{
    const bool *failed = data;
    return failed != NULL && failed[number_of(relay)];
}

static int parent_of(const struct relay_list *list, int self, unsigned children, bool *failed)
{
    const struct tree_view view = {list, entries[self].name, children, is_marked, failed};
    return number_of(tree_parent(&view, "alice"));
}

/* Fails on a cycle. */
static unsigned depth_of(const int *parents, int relay, unsigned n)
{
    unsigned depth = 0;
    for (; parents[relay] != NODE; relay = parents[relay]) {
        assert_true(++depth < n);
    }
    return depth;
}

/* Relays of different versions must agree. */
static void order__is_permanent(void **state)
{
    (void)state;
    assert_int_equal(order_hash(order_hash(1, "alice"), "r001"), 0x8495aaf0fc7c1f52U);
}

static void tree__has_one_root_and_bounded_children(void **state)
{
    (void)state;
    static const unsigned cases[][3] = {{1, 32, 0}, {12, 3, 2}, {9, 1, 8}, {700, 32, 2}};
    for (unsigned c = 0; c < sizeof(cases) / sizeof(cases[0]); c++) {
        const struct relay_list list = list_of(cases[c][0], "a");
        int parents[RELAYS_MAX];
        unsigned children[RELAYS_MAX] = {0};
        unsigned roots = 0;
        for (int i = 0; i < (int)list.n; i++) {
            parents[i] = parent_of(&list, i, cases[c][1], NULL);
            if (parents[i] == NODE) {
                roots++;
            } else {
                assert_true(++children[parents[i]] <= cases[c][1]);
            }
        }
        assert_int_equal(roots, 1);
        for (int i = 0; i < (int)list.n; i++) {
            assert_true(depth_of(parents, i, list.n) <= cases[c][2]);
        }
    }
}

/* The list is not updated yet. Each relay learns of the death only by asking the dead one. */
static void tree__has_one_root_after_any_death(void **state)
{
    (void)state;
    const struct relay_list list = list_of(40, "a");
    for (int dead = 0; dead < (int)list.n; dead++) {
        bool failed[RELAYS_MAX] = {false};
        unsigned roots = 0;
        failed[dead] = true;
        for (int i = 0; i < (int)list.n; i++) {
            int parent = parent_of(&list, i, 3, NULL);
            if (parent == dead) {
                parent = parent_of(&list, i, 3, failed);
            }
            assert_int_not_equal(parent, dead);
            roots += i != dead && parent == NODE;
        }
        assert_int_equal(roots, 1);
    }
}

static void tree__has_no_cycle_when_relays_disagree(void **state)
{
    (void)state;
    enum { N = 18 };
    for (unsigned round = 0; round < 300; round++) {
        list_of(N, "abc");
        for (unsigned region = 0; region < 3; region++) {
            char upstream = "abc"[random_below(4)]; /* also none, its own, or a cycle */
            for (unsigned i = region; i < N; i += 3) {
                entries[i].upstream_region[0] = upstream;
            }
        }
        int parents[N];
        for (int i = 0; i < N; i++) {
            struct relay_entry known[N];
            struct relay_list own = {.entries = known};
            bool failed[N];
            for (int other = 0; other < N; other++) {
                failed[other] = random_below(6) == 0;
                if (random_below(4) > 0) {
                    known[own.n++] = entries[other];
                }
            }
            parents[i] = parent_of(&own, i, 1 + (unsigned)random_below(4), failed);
        }
        for (int i = 0; i < N; i++) {
            (void)depth_of(parents, i, N);
        }
    }
}

static void tree__leads_to_the_upstream_region(void **state)
{
    (void)state;
    const struct relay_list list = list_of(8, "ab");
    bool failed[RELAYS_MAX] = {false};
    int root = at_place(&list, "b", 0);
    entries[root].upstream_region[0] = 'a';
    assert_int_equal(parent_of(&list, root, 2, failed), at_place(&list, "a", 0));
    failed[at_place(&list, "a", 0)] = true;
    assert_int_equal(parent_of(&list, root, 2, failed), at_place(&list, "a", 1));
    entries[root].upstream_region[0] = 'x';
    assert_int_equal(parent_of(&list, root, 2, failed), NODE);
}

static void tree__gives_up_on_relays_after_several_failures(void **state)
{
    (void)state;
    const struct relay_list list = list_of(100, "a");
    bool failed[RELAYS_MAX] = {false};
    int last = at_place(&list, "a", 99);
    for (unsigned i = 0; i < TREE_FAILED_MAX; i++) {
        int parent = parent_of(&list, last, 32, failed);
        assert_int_not_equal(parent, NODE);
        failed[parent] = true;
    }
    assert_int_equal(parent_of(&list, last, 32, failed), NODE);
}

/* --- Steering --- */

static void remove_tls(struct relay_entry *relay)
{
    (void)snprintf(relay->public_url, sizeof(relay->public_url), "http://plain.test");
}

static int steered(const struct relay_list *list, uint64_t viewers, uint64_t viewer)
{
    const struct steer_request request = {"alice", "a", viewers, 2000, viewer, true, NULL, false};
    return number_of(steer_choose(list, &request).relays[0]);
}

static void steer__uses_one_relay_for_each_share(void **state)
{
    (void)state;
    const struct relay_list list = list_of(20, "ab");
    unsigned got[RELAYS_MAX] = {0};
    for (uint64_t viewer = 0; viewer < 900; viewer++) {
        assert_int_equal(steered(&list, viewer % 2 * 2000, viewer), at_place(&list, "a", 0));
        int of_three = steered(&list, 4001, viewer);
        int of_four = steered(&list, 8000, viewer);
        got[of_three]++;
        assert_true(of_four == of_three || of_four == at_place(&list, "a", 3));
    }
    for (unsigned place = 0; place < 3; place++) {
        assert_in_range(got[at_place(&list, "a", place)], 240, 360);
    }
    assert_int_equal(got[at_place(&list, "a", 3)], 0);
}

static void steer__skips_overloaded_and_unencrypted_relays(void **state)
{
    (void)state;
    const struct relay_list list = list_of(3, "a");
    const int plain = at_place(&list, "a", 1);
    entries[at_place(&list, "a", 0)].overloaded = true;
    remove_tls(&entries[plain]);
    assert_int_equal(steered(&list, 1, 7), at_place(&list, "a", 2));
    entries[at_place(&list, "a", 2)].overloaded = true;
    unsigned got[3] = {0};
    for (uint64_t viewer = 0; viewer < 100; viewer++) {
        got[steered(&list, 1, viewer)]++;
    }
    assert_int_equal(got[plain], 0);
    assert_in_range(got[at_place(&list, "a", 0)], 30, 70);
    entries[at_place(&list, "a", 0)].unlinked = true;
    entries[at_place(&list, "a", 2)].unlinked = true;
    assert_int_equal(steered(&list, 1, 7), NODE);
}

static void unreachable__gets_no_viewers_and_no_children(void **state)
{
    (void)state;
    const struct relay_list list = list_of(TREE_FAILED_MAX + 2, "a");
    for (unsigned place = 0; place < TREE_FAILED_MAX; place++) {
        entries[at_place(&list, "a", place)].unreachable = true;
    }
    int root = at_place(&list, "a", TREE_FAILED_MAX);
    assert_int_equal(steered(&list, 1, 7), root);
    assert_int_equal(parent_of(&list, root, 2, NULL), NODE);
    assert_int_equal(parent_of(&list, at_place(&list, "a", TREE_FAILED_MAX + 1), 2, NULL), root);
}

static void draining__gets_no_viewers_and_no_children_but_keeps_its_parent(void **state)
{
    (void)state;
    const struct relay_list list = list_of(4, "a");
    entries[at_place(&list, "a", 0)].drained = true;
    entries[at_place(&list, "a", 2)].stopping = true;
    int root = at_place(&list, "a", 1);
    assert_int_equal(steered(&list, 1, 7), root);
    assert_int_equal(parent_of(&list, root, 1, NULL), NODE);
    assert_int_equal(parent_of(&list, at_place(&list, "a", 2), 1, NULL), root);
    assert_int_equal(parent_of(&list, at_place(&list, "a", 3), 1, NULL), root);
}

static void steer__uses_more_relays_with_small_uplinks(void **state)
{
    (void)state;
    const struct relay_list list = list_of(8, "a");
    unsigned got[8] = {0};
    for (unsigned i = 0; i < list.n; i++) {
        entries[i].uplink_mbit = 1000;
    }
    for (uint64_t viewer = 0; viewer < 400; viewer++) {
        assert_int_equal(steered(&list, 250, viewer), at_place(&list, "a", 0));
        got[steered(&list, 1000, viewer)]++;
    }
    assert_in_range(got[at_place(&list, "a", 3)], 70, 130);
    assert_int_equal(got[at_place(&list, "a", 4)], 0);
}

static void steer__divides_viewers_by_uplink_and_begins_at_the_root(void **state)
{
    (void)state;
    const struct relay_list list = list_of(2, "a");
    unsigned viewers[2] = {0};
    entries[0].uplink_mbit = 1000;
    entries[1].uplink_mbit = 9000;
    for (unsigned i = 0; i < 2000; i++) {
        char channel[16];
        (void)snprintf(channel, sizeof(channel), "c%u", i);
        const struct steer_request request = {channel, "a", 1, 2000, 7, true, NULL, false};
        const struct relay_entry *first = steer_choose(&list, &request).relays[0];
        assert_true(order_is_before(first, &entries[1 - number_of(first)], channel));
        viewers[steered(&list, 2200, i)]++;
    }
    assert_in_range(viewers[0], 150, 250);
    assert_int_equal(steer_viewers_of_one_relay(&list, 2000), 250);
    assert_int_equal(steer_viewers_of_one_relay(&list, 100), 100);
}

static void places__stay_with_those_who_watch(void **state)
{
    struct places places = {0};
    (void)state;
    assert_false(places_take(&places, 1, 0));
    assert_true(places_take(&places, 1, 2) && places_take(&places, 2, 2));
    for (unsigned turn = 0; turn < PLACE_IDLE_TURNS; turn++) {
        assert_false(places_take(&places, 3, 2));
        assert_true(places_take(&places, 1, 2));
        places_end_turn(&places);
    }
    assert_true(places_take(&places, 3, 2));
    assert_false(places_take(&places, 2, 2));
    assert_true(places_take(&places, 1, 2));
    places_close(&places);
}

static void steer__keeps_a_viewer_at_a_used_relay(void **state)
{
    (void)state;
    const struct relay_list list = list_of(6, "a");
    for (unsigned place = 0; place < list.n; place++) {
        const struct relay_entry *asked = &entries[at_place(&list, "a", place)];
        const struct steer_request request = {"alice", "a",   6000,        2000,
                                              5,       false, asked->name, false};
        const struct steer_choice choice = steer_choose(&list, &request);
        assert_int_equal(choice.n, STEER_CHOICES);
        assert_int_equal(choice.relays[0] == asked, place < 3);
    }
}

static void steer__finds_the_largest_region(void **state)
{
    (void)state;
    const struct steer_request any = {0};
    const struct steer_request secure = {.secure = true};
    const struct relay_list list = list_of(3, "abb");
    assert_string_equal(steer_largest_region(&list, &secure), "b");
    remove_tls(&entries[1]);
    remove_tls(&entries[2]);
    assert_string_equal(steer_largest_region(&list, &secure), "a");
    assert_string_equal(steer_largest_region(&list, &any), "b");
    assert_string_equal(steer_largest_region(&(struct relay_list){0}, &any), "");
}

static void trusted__have_only_trusted_parents_and_get_protected_viewers(void **state)
{
    (void)state;
    const struct relay_list list = list_of(4, "a");
    const struct steer_request request = {
        .channel = "alice", .region = "a", .viewers_each = 1, .needs_trust = true};
    int chain[4];
    for (unsigned place = 0; place < 4; place++) {
        chain[place] = at_place(&list, "a", place);
    }
    assert_int_equal(steer_choose(&list, &request).n, 0);
    entries[chain[1]].trusted = entries[chain[3]].trusted = true;
    assert_int_equal(parent_of(&list, chain[1], 1, NULL), NODE);
    assert_int_equal(parent_of(&list, chain[2], 1, NULL), chain[1]);
    assert_int_equal(parent_of(&list, chain[3], 1, NULL), chain[1]);
    const struct steer_choice choice = steer_choose(&list, &request);
    assert_int_equal(choice.n, 2);
    assert_true(choice.relays[0]->trusted && choice.relays[1]->trusted);
}

static void regions__are_found_by_network_or_header(void **state)
{
    (void)state;
    const char *text = "EU = 192.0.2.0/24, 2001:db8::/32 DE; us=US 198.51.100.7 asia = JP";
    static const char *const cases[][3] = {
        {"192.0.2.9:1", NULL, "eu"},     {"[2001:db8::1]:1", "US", "eu"},
        {"198.51.100.7:1", NULL, "us"},  {"203.0.113.1:1", "de", "eu"},
        {"203.0.113.1:1", "JP", "asia"}, {"203.0.113.1:1", "Africa", "africa"}};
    char region[CONFIG_NAME_MAX];
    assert_int_equal(regions_check(text, NULL), 0);
    for (unsigned i = 0; i < sizeof(cases) / sizeof(cases[0]); i++) {
        assert_true(regions_find(text, cases[i][0], cases[i][1], region));
        assert_string_equal(region, cases[i][2]);
    }
    assert_false(regions_find(text, "203.0.113.1:1", NULL, region));
    assert_int_equal(regions_check("", NULL), 0);
    assert_int_equal(regions_check("192.0.2.0/24", NULL), WEIR_ECONFIG);
    assert_int_equal(regions_check("eu: 192.0.2.0/24", NULL), WEIR_ECONFIG);
    assert_int_equal(regions_check("eu = 192.0.2.0/33", NULL), WEIR_ECONFIG);
    assert_int_equal(regions_check("= DE", NULL), WEIR_ECONFIG);
}

/* --- Tickets --- */

static void ticket__is_valid_for_one_child_at_one_parent(void **state)
{
    (void)state;
    struct ticket_keys child;
    struct ticket_keys parent;
    struct ticket_keys third;
    char ticket[TICKET_TEXT_MAX];
    char expected[TICKET_TEXT_MAX];
    char name[CONFIG_NAME_MAX];
    ticket_keys_derive("token of c", &child);
    ticket_keys_derive("token of p", &parent);
    ticket_keys_derive("another token", &third);
    assert_true(ticket_write(&child, parent.public_key, "c", "p", ticket));
    assert_string_equal(ticket,
                        "1.b8540fa86f40a85900dd63d81bc048b11afdda2b40c05d5eb7aa02e7b4f75842.c");
    assert_true(ticket_child(ticket, name));
    assert_string_equal(name, "c");
    assert_true(ticket_write(&parent, child.public_key, "c", "p", expected));
    assert_true(ticket_equals(ticket, expected));
    /* At another parent, in the other direction, and after c got a new token. */
    assert_true(ticket_write(&third, child.public_key, "c", "t", expected));
    assert_false(ticket_equals(ticket, expected));
    assert_true(ticket_write(&child, parent.public_key, "p", "c", expected));
    assert_memory_not_equal(ticket, expected, strlen(ticket) - 1);
    assert_true(ticket_write(&parent, third.public_key, "c", "p", expected));
    assert_false(ticket_equals(ticket, expected));

    assert_false(ticket_write(&child, (uint8_t[TICKET_KEY_SIZE]){0}, "c", "p", expected));
    assert_false(ticket_equals("", ""));
    for (size_t n = strlen(ticket); n-- > 0;) {
        ticket[n] = '\0';
        assert_false(ticket_child(ticket, name));
    }
}

static void home_table__keeps_the_usable_addresses_of_a_partition(void **state)
{
    (void)state;
    const struct config_url *urls[HOME_TABLE_EACH];
    struct home_table table = {0};
    json_t *message = json_pack("{s:[s, s, s], s:[[], []]}", "urls", "https://n1.test",
                                "http://n2.test", "ftp://n3.test", "partitions");
    json_array_set_new(json_object_get(message, "partitions"), murmur2_partition("alice", 5, 2),
                       json_pack("[i, i, i, i, i, s]", 0, 1, 2, 3, -1, "0"));
    assert_int_equal(home_table_find(&table, "alice", urls), 0);
    home_table_set(&table, message, false);
    assert_int_equal(home_table_find(&table, "alice", urls), 2);
    home_table_set(&table, message, true);
    assert_int_equal(home_table_find(&table, "alice", urls), 1);
    assert_string_equal(urls[0]->at.host, "n1.test");
    home_table_set(&table, NULL, true);
    assert_int_equal(home_table_find(&table, "alice", urls), 0);
    json_decref(message);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(order__is_permanent),
        cmocka_unit_test(tree__has_one_root_and_bounded_children),
        cmocka_unit_test(tree__has_one_root_after_any_death),
        cmocka_unit_test(tree__has_no_cycle_when_relays_disagree),
        cmocka_unit_test(tree__leads_to_the_upstream_region),
        cmocka_unit_test(tree__gives_up_on_relays_after_several_failures),
        cmocka_unit_test(steer__uses_one_relay_for_each_share),
        cmocka_unit_test(steer__skips_overloaded_and_unencrypted_relays),
        cmocka_unit_test(unreachable__gets_no_viewers_and_no_children),
        cmocka_unit_test(draining__gets_no_viewers_and_no_children_but_keeps_its_parent),
        cmocka_unit_test(steer__uses_more_relays_with_small_uplinks),
        cmocka_unit_test(steer__divides_viewers_by_uplink_and_begins_at_the_root),
        cmocka_unit_test(places__stay_with_those_who_watch),
        cmocka_unit_test(steer__keeps_a_viewer_at_a_used_relay),
        cmocka_unit_test(steer__finds_the_largest_region),
        cmocka_unit_test(trusted__have_only_trusted_parents_and_get_protected_viewers),
        cmocka_unit_test(regions__are_found_by_network_or_header),
        cmocka_unit_test(home_table__keeps_the_usable_addresses_of_a_partition),
        cmocka_unit_test(ticket__is_valid_for_one_child_at_one_parent),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
