/* The lists of a home of the directory. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>
#include <stdio.h>
#include <string.h>

#include "../edge_node.h"
#include "nodes/edge/listings/directory_list.h"
#include "nodes/edge/listings/streams.h"
#include "nodes/services/directory/priv.h"
#include "proto/checksummed.h"
#include "proto/messages.h"

#define PAGE 250

static struct node_directory *directory;
static struct directory_part *part;

/* An answer with the channels from c`first` on. Each has its number of viewers. */
static int receive(uint64_t source, unsigned first, unsigned n, bool has_more)
{
    static struct {
        Weir__DirectoryEntry entry;
        char name[16], json[20];
    } all[PAGE];
    Weir__DirectoryEntry *entries[PAGE];
    Weir__DirectoryChanges changes = WEIR__DIRECTORY_CHANGES__INIT;
    struct bytes answer;
    for (unsigned i = 0; i < n; i++) {
        Weir__DirectoryEntry entry = WEIR__DIRECTORY_ENTRY__INIT;
        char *name = all[i].name;
        char *json = all[i].json;
        (void)snprintf(name, sizeof(all[i].name), "c%u", first + i);
        entry.channel = name;
        entry.viewers = first + i;
        entry.started_ms = (first + i) * 7919 % 1000;
        entry.category = message_text("Chess");
        entry.json.data = (uint8_t *)json;
        entry.json.len = (size_t)snprintf(json, sizeof(all[i].json), "\"c%u\"", first + i);
        all[i].entry = entry;
        entries[i] = &all[i].entry;
    }
    changes.version = DIRECTORY_VERSION;
    changes.source = source;
    changes.has_more = has_more;
    changes.entries = entries;
    changes.n_entries = n;
    bytes_init(&answer, DIRECTORY_ANSWER_MAX);
    checksummed_begin(&answer);
    message_pack(&answer, &changes.base);
    checksummed_end(&answer);
    int rc = directory_part_update(part, answer.data, answer.len);
    bytes_close(&answer);
    return rc;
}

static void assert_top(const char *expected)
{
    struct edge_streams *streams = ((struct edge *)edge)->streams;
    const struct edge_streams_query query = {.order = EDGE_VIEWERS, .limit = 2};
    struct http_body *body = NULL;
    uint64_t version = 0;
    assert_int_equal(edge_streams_refresh(streams, &version), 0);
    assert_int_equal(edge_streams_page(streams, &query, &body), 0);
    assert_int_equal(body->len, strlen(expected));
    assert_memory_equal(body->data, expected, body->len);
    http_body_unref(body);
}

static int setup(void **state)
{
    int rc = edge_setup(state);
    directory = node.live_channels;
    part = &directory->parts[0];
    while (!directory_is_filled(directory)) {
        settle();
    }
    return rc;
}

static void directory__lists_100000_channels(void **state)
{
    (void)state;
    for (unsigned first = 0; first < 100000; first += PAGE) {
        assert_int_equal(receive(1, first, PAGE, false), 0);
    }
    struct edge_streams *streams = ((struct edge *)edge)->streams;
    size_t n = 0;
    edge_streams_tick(streams);
    (void)edge_streams_by(streams, EDGE_VIEWERS, &n);
    assert_int_equal(n, 0); /* not in this turn of the loop */
    while (n == 0) {
        settle();
        (void)edge_streams_by(streams, EDGE_VIEWERS, &n);
    }
    assert_top("{\"streams\":[\"c99999\",\"c99998\"],\"total\":100000,\"next\":\"99998.c99998\"}");
}

static void list__is_sorted_while_channels_come_and_go(void **state)
{
    struct directory_list list;
    (void)state;
    assert_int_equal(receive(1, 0, PAGE, false), 0);
    assert_int_equal(receive(1, PAGE, PAGE, false), 0);
    assert_int_equal(directory_list_begin(&list, directory), 0);
    assert_true(directory_list_step(&list));
    size_t n_early = list.n;
    assert_in_range(n_early, 1, PAGE);
    /* Of the others, only eleven stay. The new ones wait for the next list. */
    assert_int_equal(receive(2, 2 * PAGE - 11, PAGE, false), 0);
    while (directory_list_step(&list)) {}
    assert_int_equal(list.n, n_early + 11);
    for (enum edge_order order = EDGE_NEWEST; order <= EDGE_VIEWERS; order++) {
        for (size_t i = 1; i < list.n; i++) {
            assert_true(edge_stream_compare(order, list.by[order][i - 1], list.by[order][i]) < 0);
        }
    }
    const json_t *chess = json_object_get(list.categories, "0");
    assert_int_equal(json_integer_value(json_object_get(chess, "channels")), list.n);
    directory_list_close(&list);
}

static void directory__reads_the_golden_file_and_no_other_version(void **state)
{
    uint8_t golden[256];
    (void)state;
    FILE *file = fopen("tests/golden/homes/directory_changes.bin", "re");
    assert_non_null(file);
    size_t len = fread(golden, 1, sizeof(golden), file);
    assert_int_equal(fclose(file), 0);
    assert_int_equal(directory_part_update(part, golden, len), 1);
    assert_true(part->source == 9 && part->position == 3);
    assert_true(directory->n_live == 1 && directory->items.n == 1); /* not its recording */
    const Weir__DirectoryEntry *alice = directory_live(directory, "alice");
    assert_true(alice->broadcast == 0xabc && alice->started_ms == 1700000000000);
    assert_true(alice->viewers == 42 && alice->category_key == 77);
    assert_true(alice->has_thumbnail && alice->has_video);
    assert_string_equal(alice->category, "Chess");
    assert_string_equal(alice->language, "en");
    assert_top("{\"streams\":[{\"channel\":\"alice\"}],\"total\":1,\"next\":null}");

    for (size_t i = 0; i < len; i++) {
        golden[i] ^= 1;
        assert_int_equal(directory_part_update(part, golden, len), WEIR_EPROTO);
        golden[i] ^= 1;
    }
    golden[len - 1] = DIRECTORY_VERSION + 1;
    checksummed_end(&(struct bytes){.data = golden, .len = len});
    assert_int_equal(directory_part_update(part, golden, len), WEIR_EPROTO);
}

static void directory__keeps_old_entries_until_a_new_source_is_read(void **state)
{
    (void)state;
    assert_int_equal(receive(1, 1, 3, false), 0);
    assert_int_equal(receive(2, 1, 1, true), 1);
    assert_non_null(directory_live(directory, "c3"));
    assert_int_equal(receive(2, 2, 1, false), 0);
    assert_top("{\"streams\":[\"c2\",\"c1\"],\"total\":2,\"next\":null}");
}

static void assert_lists_become(bool is_incomplete)
{
    static const char *const paths[] = {"/api/streams", "/api/streams?limit=5",
                                        "/api/streams?spread=1", "/api/categories",
                                        "/api/streams/changes"};
    const uint64_t hang_ns = env_now_ns(node.env) + 120 * (uint64_t)EDGE_STREAMS_NS;
    while (has(get(paths[0], 200), "incomplete") != is_incomplete) {
        assert_true(env_now_ns(node.env) < hang_ns);
    }
    for (size_t i = 0; i < sizeof(paths) / sizeof(paths[0]); i++) {
        json_t *list = json_loads(get(paths[i], 200), 0, NULL);
        assert_non_null(list);
        assert_ptr_equal(json_object_get(list, "incomplete"), is_incomplete ? json_true() : NULL);
        json_decref(list);
    }
}

/* No channel comes or goes here, so only the partition's state can renew the lists. */
static void missing_partition__makes_the_lists_incomplete(void **state)
{
    (void)state;
    assert_lists_become(false);
    directory_part_clear(part);
    assert_lists_become(true);
    assert_false(has(get("/api/streams?channel=" FEED_CHANNEL, 200), "incomplete"));
    assert_int_equal(receive(1, 0, 0, false), 0);
    assert_lists_become(false);
}

static void directory__refuses_a_damaged_answer(void **state)
{
    uint8_t damaged[] = {0, 0, 0, 0, 0x22, 0x7f};
    (void)state;
    checksummed_end(&(struct bytes){.data = damaged, .len = sizeof(damaged)});
    assert_int_equal(receive(1, 1, 1, false), 0);
    assert_int_equal(directory_part_update(part, damaged, sizeof(damaged)), WEIR_EPROTO);
    assert_int_equal(directory_part_update(part, damaged, 0), WEIR_EPROTO);
    assert_non_null(directory_live(directory, "c1"));
}

static void served_channel__comes_and_goes_without_a_turn_of_the_loop(void **state)
{
    (void)state;
    feed_live(&f);
    assert_false(directory_live(directory, FEED_CHANNEL)->has_video);
    feed_segments(&f, 0, 0, 1);
    assert_true(directory_live(directory, FEED_CHANNEL)->has_video);
    assert_int_equal(feed_end(&f, f.session), VERDICT_OK);
    assert_null(directory_live(directory, FEED_CHANNEL));
    assert_int_equal(part->n_tombstones, 0);
}

static void tombstone__stays_for_other_nodes_until_the_channel_returns(void **state)
{
    (void)state;
    part->source = 1;
    feed_live(&f);
    assert_int_equal(feed_end(&f, f.session), VERDICT_OK);
    assert_true(part->n_tombstones == 1 && directory_live_count(directory) == 0);
    assert_int_equal(feed_claim(&f, "n1", 0xa01), VERDICT_OK);
    assert_true(part->n_tombstones == 0 && directory_live_count(directory) == 1);
}

static void tombstones__are_dropped_after_the_last_reader_has_left(void **state)
{
    (void)state;
    Weir__DirectoryEntry entry = WEIR__DIRECTORY_ENTRY__INIT;
    char name[16];
    entry.channel = name;
    part->source = 1;
    for (unsigned i = 0; i < DIRECTORY_TOMBSTONES_MIN; i++) {
        (void)snprintf(name, sizeof(name), "c%u", i);
        entry.is_gone = false;
        assert_int_equal(directory_put(part, &entry, 0), 0);
        entry.is_gone = true;
        assert_int_equal(directory_put(part, &entry, 0), 0);
    }
    assert_int_equal(directory->items.n, DIRECTORY_TOMBSTONES_MIN);
    directory->homes_listener.changed(directory); /* as each tick does */
    assert_int_equal(directory->items.n, 0);
}

static void entries__survive_another_number_of_partitions(void **state)
{
    (void)state;
    assert_int_equal(receive(1, 0, PAGE, false), 0);
    directory_repartition(directory, 4);
    assert_int_equal(directory_live_count(directory), PAGE);
    size_t n_first = part->n_items;
    assert_in_range(n_first, 1, PAGE - 1);
    /* From a home that still has one partition. */
    assert_int_equal(receive(2, 0, PAGE, false), 0);
    assert_int_equal(part->n_items, n_first);
    directory_repartition(directory, 1);
    assert_int_equal(part->n_items, PAGE);
}

static int describe_growing(void *viewers, const struct lifecycle_channel *channel,
                            Weir__DirectoryEntry *entry, uint64_t *ret_gist)
{
    (void)channel;
    entry->viewers = ++*(uint64_t *)viewers;
    *ret_gist = 0;
    return 0;
}

/* That other nodes would fetch. */
static uint64_t changes_in_refreshes(unsigned n)
{
    assert_int_equal(directory_refresh(directory), 0);
    const uint64_t before = part->newest;
    for (unsigned i = 0; i < n; i++) {
        assert_int_equal(directory_refresh(directory), 0);
    }
    return part->newest - before;
}

static void viewer_counts__are_passed_on_at_once_only_on_a_small_site(void **state)
{
    static uint64_t viewers;
    char name[16];
    (void)state;
    directory_set_describer(directory, describe_growing, &viewers);
    feed_live(&f);
    assert_int_equal(changes_in_refreshes(20), 20);
    for (unsigned i = 0; i <= DIRECTORY_PROMPT_MAX; i++) {
        (void)snprintf(name, sizeof(name), "c%u", i);
        assert_int_equal(live_set_put(&directory->live_set, name, 1, 1), 0);
    }
    assert_true(changes_in_refreshes(20) <= 1); /* a period may end meanwhile */
}

/* In two minutes, in which the count grows by `growth` every 5 s. */
static unsigned count_changes(size_t n_site, uint64_t growth)
{
    uint64_t gist = directory_figures_gist(n_site, growth, 0);
    unsigned n = 0;
    for (uint64_t s = 1; s <= 120; s++) {
        const uint64_t next = directory_figures_gist(n_site, (1 + s / 5) * growth, 1000 * s);
        n += next != gist;
        gist = next;
    }
    return n;
}

static void viewer_counts__are_passed_on_every_15_s_on_a_large_site(void **state)
{
    (void)state;
    assert_int_equal(count_changes(DIRECTORY_PROMPT_MAX, 1), 24);
    assert_int_equal(count_changes(DIRECTORY_PROMPT_MAX + 1, 1), 8);
    assert_int_equal(count_changes(DIRECTORY_PROMPT_MAX + 1, 0), 4);
}

#define TEST(t) cmocka_unit_test_setup_teardown(t, setup, edge_teardown)
int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(directory__lists_100000_channels),
        TEST(list__is_sorted_while_channels_come_and_go),
        TEST(directory__reads_the_golden_file_and_no_other_version),
        TEST(directory__keeps_old_entries_until_a_new_source_is_read),
        TEST(missing_partition__makes_the_lists_incomplete),
        TEST(directory__refuses_a_damaged_answer),
        TEST(served_channel__comes_and_goes_without_a_turn_of_the_loop),
        TEST(tombstone__stays_for_other_nodes_until_the_channel_returns),
        TEST(tombstones__are_dropped_after_the_last_reader_has_left),
        TEST(entries__survive_another_number_of_partitions),
        TEST(viewer_counts__are_passed_on_at_once_only_on_a_small_site),
        cmocka_unit_test(viewer_counts__are_passed_on_every_15_s_on_a_large_site),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
