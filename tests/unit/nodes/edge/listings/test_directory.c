/* The lists of a home of the directory. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>
#include <stdio.h>
#include <string.h>

#include "../edge_node.h"
#include "nodes/common/directory/priv.h"
#include "nodes/edge/listings/streams.h"
#include "proto/messages.h"

#define PAGE 250

static struct node_directory directory;
static struct directory_part part;

/* An answer with the channels from c`first` on. Each has its number of viewers. */
static int receive(uint64_t source, unsigned first, unsigned n, bool has_more)
{
    static uint8_t packed[PAGE][128];
    ProtobufCBinaryData entries[PAGE];
    Weir__DirectoryChanges changes = WEIR__DIRECTORY_CHANGES__INIT;
    struct bytes answer;
    for (unsigned i = 0; i < n; i++) {
        Weir__DirectoryEntry entry = WEIR__DIRECTORY_ENTRY__INIT;
        char name[16];
        char json[20];
        (void)snprintf(name, sizeof(name), "c%u", first + i);
        entry.channel = name;
        entry.viewers = first + i;
        entry.json.data = (uint8_t *)json;
        entry.json.len = (size_t)snprintf(json, sizeof(json), "\"%s\"", name);
        entries[i].data = packed[i];
        entries[i].len = weir__directory_entry__pack(&entry, packed[i]);
    }
    changes.source = source;
    changes.has_more = has_more;
    changes.entries = entries;
    changes.n_entries = n;
    bytes_init(&answer, DIRECTORY_ANSWER_MAX);
    message_pack(&answer, &changes.base);
    int rc = directory_part_update(&directory.copy, &part, answer.data, answer.len);
    bytes_close(&answer);
    return rc;
}

static void assert_top(const char *expected)
{
    struct edge_streams *streams = ((struct edge *)edge)->directory_streams;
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
    directory = (struct node_directory){.node = &node};
    directory_copy_init(&directory.copy);
    directory_part_init(&part);
    node.live_channels = &directory;
    return rc;
}

static int teardown(void **state)
{
    directory_part_clear(&directory.copy, &part);
    node.live_channels = NULL;
    return edge_teardown(state);
}

static void directory__lists_100000_channels(void **state)
{
    (void)state;
    for (unsigned first = 0; first < 100000; first += PAGE) {
        assert_int_equal(receive(1, first, PAGE, false), 0);
    }
    assert_top("{\"streams\":[\"c99999\",\"c99998\"],\"total\":100000,\"next\":\"99998.c99998\"}");
}

static void directory__keeps_old_entries_until_a_new_source_is_read(void **state)
{
    (void)state;
    assert_int_equal(receive(1, 1, 3, false), 0);
    assert_int_equal(receive(2, 1, 1, true), 1);
    assert_non_null(directory_live(&directory, "c3"));
    assert_int_equal(receive(2, 2, 1, false), 0);
    assert_top("{\"streams\":[\"c2\",\"c1\"],\"total\":2,\"next\":null}");
}

static void directory__refuses_a_damaged_answer(void **state)
{
    static const uint8_t damaged[] = {0x22, 0x7f};
    (void)state;
    assert_int_equal(receive(1, 1, 1, false), 0);
    assert_int_equal(directory_part_update(&directory.copy, &part, damaged, sizeof(damaged)),
                     WEIR_EPROTO);
    assert_int_equal(directory_part_update(&directory.copy, &part, damaged, 0), WEIR_EPROTO);
    assert_non_null(directory_live(&directory, "c1"));
}

#define TEST(t) cmocka_unit_test_setup_teardown(t, setup, teardown)
int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(directory__lists_100000_channels),
        TEST(directory__keeps_old_entries_until_a_new_source_is_read),
        TEST(directory__refuses_a_damaged_answer),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
