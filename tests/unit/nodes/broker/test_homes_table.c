/* The table of homes in records, in messages and in files. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include <cmocka.h>

#include "nodes/broker/cluster/file.h"
#include "nodes/homes/wire.h"

#define GOLDEN_FILE    "tests/golden/broker/homes_v1.bin"
#define GOLDEN_CLUSTER "tests/golden/broker/cluster_v1_homes.bin"
#define CLUSTER_ID     0x1122334455667788

static struct config config;
static struct cluster cluster;

static bool fold(struct cluster_record *r)
{
    const struct batch_record record = {.offset = LOG_OFFSET(cluster.next),
                                        .key = r->key.data,
                                        .key_len = (int32_t)r->key.len,
                                        .value = r->value.data,
                                        .value_len = (int32_t)r->value.len};
    bool is_accepted = cluster_fold(&cluster, &record);
    cluster_record_close(r);
    return is_accepted;
}

static bool fold_front(uint32_t slot, uint32_t id, enum front_state state, uint64_t version)
{
    struct cluster_record r;
    struct home_front front = {
        .front = {.node = {.id = id, .http = {"::1", 80}, .public_url = "https://a.example"},
                  .zone = "rack 1",
                  .roles = HOME_ROLES},
        .slot = slot,
        .state = state,
        .version = version,
        .may_be_home = true,
        .rules = 9};
    (void)snprintf(front.front.node.name, CONFIG_NAME_MAX, "f%u", id);
    cluster_record_init(&r);
    cluster_put_front(&r, &front);
    return fold(&r);
}

static bool fold_homes(uint32_t index, uint32_t n_partitions, uint32_t second_id, uint64_t version)
{
    struct cluster_record r;
    const struct home_partition p = {
        .index = index,
        .n_partitions = n_partitions,
        .version = version,
        .epoch = version,
        .places = {{7, HOME_LEAVING, false}, {second_id, HOME_SERVING, true}},
        .n_places = 2};
    cluster_record_init(&r);
    cluster_put_homes(&r, &p);
    return fold(&r);
}

static int setup(void **state)
{
    static const char text[] = "node.name = n1\nnode.data = /d\ncluster.secret = 0123456789abcdef\n"
                               "tls.plain = yes\nlog.topic = meta partitions=1\n"
                               "cluster.node = n1 id=1 peer=h:1 broker=h:2 http=h:3 rtmp=h:4\n";
    (void)state;
    assert_int_equal(config_parse("test", text, &config, NULL), 0);
    assert_int_equal(cluster_bootstrap(&cluster, &config, NULL), 0);
    assert_true(fold_front(0, 7, FRONT_DRAINING, 1) && fold_front(1, 8, FRONT_ACTIVE, 2));
    assert_true(fold_homes(0, 1, 8, 3) && fold_homes(1, 1, 8, 3));
    return 0;
}

static int teardown(void **state)
{
    (void)state;
    cluster_close(&cluster);
    return 0;
}

static void assert_is_the_table(const struct home_table *table)
{
    struct bytes wanted;
    struct bytes found;
    bytes_init(&wanted, 4096);
    bytes_init(&found, 4096);
    home_file_encode(cluster.homes, 0, &wanted);
    home_file_encode(table, 0, &found);
    assert_int_equal(found.len, wanted.len);
    assert_memory_equal(found.data, wanted.data, wanted.len);
    bytes_close(&wanted);
    bytes_close(&found);
    const struct home_front *front = home_table_named(table, "f8");
    assert_string_equal(front->front.zone, "rack 1");
    assert_string_equal(front->front.node.http.host, "::1");
    assert_true(front->front.node.no_log && table->partitions[1].places[1].lacks_media);
}

static void invalid_records__are_rejected(void **state)
{
    (void)state;
    assert_false(fold_front(HOMES_NODES_MAX, 9, FRONT_ACTIVE, 4));
    assert_false(fold_front(2, 0, FRONT_ACTIVE, 4));
    assert_false(fold_front(2, 9, 0, 4));
    assert_false(fold_homes(2, 1, 8, 4));
    assert_false(fold_homes(0, 1, 7, 4));
    assert_int_equal(cluster.homes->version, 3);
    assert_true(fold_homes(0, 2, 8, 4)); /* the count may only grow to a multiple */
    assert_false(fold_homes(0, 1, 8, 5));
    assert_false(fold_homes(0, 3, 8, 5));
}

static void used_slot__forgets_its_former_node(void **state)
{
    (void)state;
    assert_true(fold_front(0, 7, FRONT_REMOVED, 4));
    assert_null(home_table_named(cluster.homes, "f7"));
    assert_non_null(home_table_front(cluster.homes, 7));
    assert_true(fold_front(0, 9, FRONT_ACTIVE, 5));
    assert_null(home_table_front(cluster.homes, 7));
    assert_ptr_equal(home_table_named(cluster.homes, "f9"), cluster.homes->fronts[0]);
}

/* Returns the number of records that were sent. */
static size_t update(struct home_table *copy)
{
    struct bytes packed;
    bytes_init(&packed, 4096);
    home_changes_put(cluster.homes, CLUSTER_ID, copy->version, &packed);
    Weir__HomesChanges *m = weir__homes_changes__unpack(NULL, packed.len, packed.data);
    assert_int_equal(home_changes_apply(copy, m), 0);
    size_t n = m->n_fronts + m->n_partitions;
    weir__homes_changes__free_unpacked(m, NULL);
    bytes_close(&packed);
    assert_is_the_table(copy);
    return n;
}

static void changes__have_only_the_newer_records(void **state)
{
    (void)state;
    struct home_table *copy = home_table_new();
    assert_int_equal(update(copy), 4);
    assert_int_equal(update(copy), 0);
    assert_true(fold_front(2, 9, FRONT_ACTIVE, 4) && fold_homes(0, 1, 9, 5));
    assert_int_equal(update(copy), 2);
    home_table_free(copy);
}

/* Replaces the content by that of the golden file. */
static void read_golden(const char *path, struct bytes *content)
{
    if (getenv("WEIR_WRITE_GOLDEN") != NULL) {
        FILE *out = fopen(path, "we");
        assert_int_equal(fwrite(content->data, 1, content->len, out), content->len);
        assert_int_equal(fclose(out), 0);
    }
    FILE *in = fopen(path, "re");
    assert_non_null(in);
    bytes_reset(content);
    content->len = fread(bytes_reserve(content, 2048), 1, 2048, in);
    (void)fclose(in);
}

static void golden_file__opens_and_shows_any_damage(void **state)
{
    (void)state;
    struct home_table *copy = home_table_new();
    struct bytes file;
    uint64_t id = 0;
    bytes_init(&file, 4096);
    home_file_encode(cluster.homes, CLUSTER_ID, &file);
    read_golden(GOLDEN_FILE, &file);
    assert_int_equal(home_file_decode(copy, file.data, file.len, &id, NULL), 0);
    assert_int_equal(id, CLUSTER_ID);
    assert_is_the_table(copy);
    for (size_t i = 0; i < file.len; i++) {
        file.data[i] ^= 1;
        assert_int_equal(home_file_decode(copy, file.data, file.len, &id, NULL), WEIR_ECORRUPT);
        file.data[i] ^= 1;
        assert_int_equal(home_file_decode(copy, file.data, i, &id, NULL), WEIR_ECORRUPT);
    }
    assert_int_equal(home_table_size(copy), 0);
    bytes_close(&file);
    home_table_free(copy);
}

static void cluster_file__has_the_homes(void **state)
{
    (void)state;
    struct cluster copy;
    struct bytes file;
    uint64_t id = 0;
    bytes_init(&file, 4096);
    cluster_encode(&cluster, CLUSTER_ID, &file);
    assert_int_equal(cluster_bootstrap(&copy, &config, NULL), 0);
    assert_int_equal(cluster_decode(&copy, file.data, file.len, &id, NULL), 0);
    assert_is_the_table(copy.homes);
    read_golden(GOLDEN_CLUSTER, &file);
    assert_int_equal(cluster_decode(&copy, file.data, file.len, &id, NULL), 0);
    assert_is_the_table(copy.homes);
    bytes_close(&file);
    cluster_close(&copy);
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, setup, teardown)

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(invalid_records__are_rejected),        TEST(used_slot__forgets_its_former_node),
        TEST(changes__have_only_the_newer_records), TEST(golden_file__opens_and_shows_any_damage),
        TEST(cluster_file__has_the_homes),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
