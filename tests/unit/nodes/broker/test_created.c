/* Records of created topics: their fold, the file `cluster`, and what a restore makes of them. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include <cmocka.h>

#include "nodes/bootstrap/former.h"
#include "nodes/broker/cluster/file.h"

#define GOLDEN         "tests/golden/broker/cluster_v2.bin"
#define GOLDEN_RULES   "tests/golden/broker/cluster_v2_defaults.bin"
#define PARTITIONS_MAX 8
#define FILE_MAX       4096

static struct config config;
static struct cluster c;
static struct cluster_record record;

static int setup(void **state)
{
    static const char text[] = "node.name = n1\nnode.data = /d\ncluster.secret = 0123456789abcdef\n"
                               "tls.plain = yes\nlog.topic = a partitions=2\n"
                               "log.topic = groups partitions=1\nlog.topic = meta partitions=1\n"
                               "cluster.node = n1 id=1 peer=h:1 broker=h:2 http=h:3 rtmp=h:4\n";
    (void)state;
    assert_int_equal(config_parse("test", text, &config, NULL), 0);
    assert_int_equal(cluster_bootstrap(&c, &config, NULL), 0);
    cluster_record_init(&record);
    return 0;
}

static int teardown(void **state)
{
    (void)state;
    cluster_record_close(&record);
    cluster_close(&c);
    return 0;
}

static const struct batch_record *as_record(void)
{
    static struct batch_record r;
    r = (struct batch_record){.offset = LOG_OFFSET(c.next),
                              .key = record.key.data,
                              .key_len = (int32_t)record.key.len,
                              .value = record.value.data,
                              .value_len = (int32_t)record.value.len};
    return &r;
}

/* Each partition is on the node whose id is the topic's number. */
static const struct batch_record *topic(const char *name, uint32_t number, uint32_t partitions)
{
    struct created_topic t = {.number = number, .partitions = partitions, .id = {(uint8_t)number}};
    struct cluster_placement placements[PARTITIONS_MAX] = {0};
    (void)snprintf(t.name, sizeof(t.name), "%s", name);
    topic_settings_init(&t.settings);
    topic_setting_give(&t.settings, TOPIC_RETENTION_MS, number);
    for (uint32_t i = 0; i < partitions; i++) {
        cluster_ids_add(&placements[i].replicas, number);
    }
    created_put(&record, &t, 9, placements);
    return as_record();
}

static const struct batch_record *deletion(uint32_t number)
{
    created_put_deleted(&record, number, 9);
    return as_record();
}

static void assert_topic(const char *name, uint32_t number, uint32_t partitions)
{
    const struct created_slot *slot = created_named(&c.created, name);
    assert_non_null(slot);
    assert_int_equal(slot->number, number);
    assert_int_equal(slot->topic->partitions, partitions);
    assert_int_equal(slot->topic->settings.values[TOPIC_RETENTION_MS], number);
    for (uint32_t i = 0; i < partitions; i++) {
        assert_int_equal(c.placements[slot->first + i].replicas.at[0], number);
    }
}

static void fill(void)
{
    cluster_put_level(&record, 1, NULL);
    assert_true(cluster_fold(&c, as_record()));
    assert_true(cluster_fold(&c, topic("x", 1, 2)));
    assert_true(cluster_fold(&c, topic("y", 2, 3)));
    assert_true(cluster_fold(&c, topic("z", 3, 1)));
    assert_true(cluster_fold(&c, topic("x", 1, 4)));
    assert_true(cluster_fold(&c, deletion(2)));
}

static void assert_filled(void)
{
    assert_true(cluster_has_open_log(&c));
    assert_topic("x", 1, 4);
    assert_topic("z", 3, 1);
    assert_null(created_named(&c.created, "y"));
    assert_true(cluster_topic_is_deleted(&c, 2));
    assert_int_equal(c.n_placements, c.n_configured + 5);
    assert_int_equal(c.created.last_number, 3);
}

static void fold__keeps_placements_through_growth_and_deletion(void **state)
{
    (void)state;
    assert_false(cluster_has_open_log(&c));
    fill();
    assert_filled();
    assert_false(cluster_topic_is_deleted(&c, 4)); /* not known yet */
    assert_true(cluster_group_is_deleted(&c, created_group_id(2, 1)));
    assert_false(cluster_group_is_deleted(&c, created_group_id(1, 1)));
    assert_false(cluster_group_is_deleted(&c, configured_group_id("a", 1)));
}

static void fold__rejects_what_would_lose_records(void **state)
{
    (void)state;
    fill();
    assert_false(cluster_fold(&c, topic("x", 1, 3)));
    assert_false(cluster_fold(&c, topic("renamed", 1, 4)));
    assert_false(cluster_fold(&c, topic("y", 2, 3)));
    assert_false(cluster_fold(&c, topic("../x", 4, 1)));
    assert_filled();
}

/* Compaction removes a deletion when its slot is used again. */
static void missed_deletions__follow_from_later_records(void **state)
{
    (void)state;
    fill();
    assert_true(cluster_fold(&c, topic("x", 4, 1)));
    assert_true(cluster_fold(&c, topic("w", 3 + CREATED_SLOTS, 2)));
    assert_true(cluster_topic_is_deleted(&c, 1));
    assert_true(cluster_topic_is_deleted(&c, 3));
    assert_topic("x", 4, 1);
    assert_topic("w", 3 + CREATED_SLOTS, 2);
    assert_int_equal(c.created.n_partitions, 3);
}

static void next_number__skips_used_slots_and_configured_groups(void **state)
{
    uint32_t configured = configured_group_id("a", 0) >> GROUP_PARTITION_BITS;
    (void)state;
    fill();
    assert_int_equal(created_next_number(&c, 3), 4);
    assert_int_equal(created_next_number(&c, CREATED_SLOTS), CREATED_SLOTS + 2);
    assert_int_equal(created_next_number(&c, configured - 1), configured + 1);
}

static void open_golden(const char *path, void (*make)(void))
{
    uint8_t golden[FILE_MAX];
    uint64_t id = 0;
    if (getenv("WEIR_WRITE_GOLDEN") != NULL) {
        struct bytes out;
        bytes_init(&out, FILE_MAX);
        make();
        cluster_encode(&c, 7, &out);
        FILE *w = fopen(path, "we");
        assert_int_equal(fwrite(out.data, 1, out.len, w), out.len);
        assert_int_equal(fclose(w), 0);
        bytes_close(&out);
    }
    FILE *f = fopen(path, "re");
    assert_non_null(f);
    size_t n = fread(golden, 1, sizeof(golden), f);
    (void)fclose(f);
    assert_int_equal(cluster_decode(&c, golden, n, &id, NULL), 0);
    assert_filled();
}

static void golden_file__opens(void **state)
{
    (void)state;
    open_golden(GOLDEN, fill);
}

static void fill_with_rules(void)
{
    struct topic_settings defaults;
    struct refusals planned = {0};
    fill();
    cluster_put_level(&record, TOPIC_DEFAULTS_LEVEL, NULL);
    assert_true(cluster_fold(&c, as_record()));
    topic_settings_init(&defaults);
    topic_setting_give(&defaults, TOPIC_RETENTION_MS, -1);
    topic_defaults_put(&record, &defaults);
    assert_true(cluster_fold(&c, as_record()));
    assert_true(refusals_add(&planned, "refused", 1, &record));
    assert_true(cluster_fold(&c, as_record()));
    refusals_close(&planned);
}

static void golden_file__has_defaults_and_refusals(void **state)
{
    struct cluster copy = {0};
    (void)state;
    open_golden(GOLDEN_RULES, fill_with_rules);
    assert_int_equal(cluster_copy(&copy, &c), 0);
    const struct topic_settings all = topic_settings_inherit(NULL, &copy.created.defaults);
    assert_int_equal(all.values[TOPIC_RETENTION_MS], -1);
    assert_true(refusals_forbid_first_use(&copy.created.refusals, "refused", INT64_MAX));
    assert_false(refusals_forbid_first_use(&copy.created.refusals, "other", 1));
    cluster_close(&copy);
}

static void full_refusals__forbid_all_names_until_one_is_old(void **state)
{
    const int64_t later_ms = 1 + REFUSAL_KEPT_MS;
    struct refusals all = {calloc(REFUSALS_MAX, sizeof(struct refusal)), REFUSALS_MAX};
    (void)state;
    for (uint32_t i = 1; i < REFUSALS_MAX; i++) {
        all.slots[i] = (struct refusal){.name_hash = i, .time_ms = 2};
    }
    assert_true(refusals_add(&all, "oldest", 1, &record));
    assert_false(refusals_add(&all, "oldest", 2, &record));
    assert_false(refusals_add(&all, "more", 2, &record));
    assert_true(refusals_forbid_first_use(&all, "more", 2));
    assert_false(refusals_forbid_first_use(&all, "more", later_ms));
    assert_true(refusals_add(&all, "more", later_ms, &record));
    assert_true(refusals_forbid_first_use(&all, "more", later_ms + 1));
    assert_false(refusals_forbid_first_use(&all, "oldest", later_ms + 1));
    refusals_close(&all);
}

static uint32_t file_version(void)
{
    struct bytes out;
    bytes_init(&out, FILE_MAX);
    cluster_encode(&c, 7, &out);
    uint32_t version = load_le32(out.data + 8);
    bytes_close(&out);
    return version;
}

static void file__keeps_older_programs_out_while_a_topic_exists(void **state)
{
    (void)state;
    assert_int_equal(file_version(), 1);
    assert_true(cluster_fold(&c, topic("x", 1, 1)));
    assert_int_equal(file_version(), 2);
    assert_true(cluster_fold(&c, deletion(1)));
    assert_int_equal(file_version(), 1);
}

static void earlier_time__brings_back_deleted_topics_and_keeps_later_ones(void **state)
{
    struct former *former = former_new(&config);
    struct former_topic t;
    (void)state;
    assert_int_equal(former_fold(former, topic("early", 1, 1), false), 0);
    assert_int_equal(former_fold(former, topic("x", 2, 1), false), 0);
    assert_int_equal(former_fold(former, deletion(1), false), 0);
    assert_int_equal(former_fold(former, topic("x", 2, 3), true), 0);
    assert_int_equal(former_fold(former, deletion(2), true), 0);
    assert_int_equal(former_fold(former, topic("x", 3, 1), true), 0);
    assert_int_equal(former_fold(former, topic("late", 4, 1), true), 0);
    assert_int_equal(former_fold(former, topic("brief", 5, 1), true), 0);
    assert_int_equal(former_fold(former, deletion(5), true), 0);
    assert_true(former_topic(former, "x", &t) && t.number == 2 && t.partitions == 3);
    assert_true(former_topic(former, "late", &t));
    assert_false(former_topic(former, "early", &t) || former_topic(former, "brief", &t));
    assert_true(cluster_topic_is_deleted(former_cluster(former), 3));
    former_free(former);
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, setup, teardown)

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(fold__keeps_placements_through_growth_and_deletion),
        TEST(fold__rejects_what_would_lose_records),
        TEST(missed_deletions__follow_from_later_records),
        TEST(next_number__skips_used_slots_and_configured_groups),
        TEST(golden_file__opens),
        TEST(golden_file__has_defaults_and_refusals),
        TEST(full_refusals__forbid_all_names_until_one_is_old),
        TEST(file__keeps_older_programs_out_while_a_topic_exists),
        TEST(earlier_time__brings_back_deleted_topics_and_keeps_later_ones),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
