#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <uv.h>

#include <cmocka.h>

#include "base/env_uv.h"
#include "nodes/broker/cluster/file.h"
#include "nodes/program/topics.h"

static uv_loop_t loop;
static struct env *env;
static char top[64];
static struct config config;
static struct error err;

static int open_env(void **state)
{
    (void)state;
    (void)snprintf(top, sizeof(top), "/tmp/weir-topics-XXXXXX");
    return mkdtemp(top) == NULL || uv_loop_init(&loop) != 0 || env_uv_new(&loop, &env, &err) != 0;
}

static int close_env(void **state)
{
    char command[128];
    (void)state;
    env_uv_free(env);
    (void)snprintf(command, sizeof(command), "rm -rf '%s'", top);
    return uv_loop_close(&loop) != 0 || system(command) != 0;
}

static void configure(const char *topics)
{
    char text[1024];
    (void)snprintf(text, sizeof(text),
                   "node.name = n1\nnode.data = %s\ncluster.secret = a secret of the tests\n"
                   "cluster.node = n1 id=1 peer=127.0.0.1:1 broker=127.0.0.1:2 http=127.0.0.1:3 "
                   "rtmp=127.0.0.1:4\n%s",
                   top, topics);
    assert_int_equal(config_parse("test", text, &config, &err), 0);
}

/* Names and partitions, in order. */
static void assert_topics(const char *expected)
{
    char have[512] = "";
    assert_int_equal(topics_settle(env, &config, &err), 0);
    for (uint32_t i = 0; i < config.n_topics; i++) {
        size_t n = strlen(have);
        (void)snprintf(have + n, sizeof(have) - n, "%s%s=%u", i > 0 ? " " : "",
                       config.topics[i].name, config.topics[i].partitions);
    }
    assert_string_equal(have, expected);
}

/* The data folder of a cluster that was made with these topics. */
static void found_at(uint32_t level, const char *topics)
{
    char path[96];
    struct cluster c;
    struct cluster_record r;
    configure(topics);
    assert_int_equal(cluster_bootstrap(&c, &config, &err), 0);
    cluster_record_init(&r);
    cluster_put_cluster(&r, &c, 7, NULL);
    assert_true(cluster_fold(&c, &(struct batch_record){.key = r.key.data,
                                                        .key_len = (int32_t)r.key.len,
                                                        .value = r.value.data,
                                                        .value_len = (int32_t)r.value.len}));
    cluster_record_close(&r);
    c.level = level;
    (void)snprintf(path, sizeof(path), "%s/cluster", top);
    assert_int_equal(cluster_file_save(env, top, path, &c, 7, &err), 0);
    cluster_close(&c);
}

static void found(const char *topics)
{
    found_at(0, topics);
}

static void make_partition(const char *name)
{
    char path[96];
    (void)snprintf(path, sizeof(path), "%s/log/%s", top, name);
    assert_int_equal(env_dir_make(env, path, &err), 0);
}

#define OWN     "chat=8 lifecycle=8 ledger=4 accounts=1 meta=1"
#define PRIVATE " private=1 weir.snapshots=2"

static void topics_settle__adds_weirs_own_to_a_new_cluster(void **state)
{
    (void)state;
    configure("");
    assert_topics(OWN " groups=4" PRIVATE);
    configure("log.topic = orders partitions=2\n");
    assert_topics("orders=2 groups=4 " OWN PRIVATE);
    configure("log.topic = chat partitions=2\n");
    assert_topics("chat=2 groups=4 lifecycle=8 ledger=4 accounts=1 meta=1" PRIVATE);
    configure("log.topic = orders partitions=2\nlog.own_topics = no\n");
    assert_topics("orders=2 groups=4");
    configure("log.own_topics = no\n");
    assert_topics("meta=1 groups=4");
    assert_int_equal(config.n_warnings, 0);
}

static void topics_settle__keeps_a_cluster_as_it_was_made(void **state)
{
    (void)state;
    found("log.topic = old partitions=3\nlog.topic = meta partitions=1\n"
          "log.topic = chat partitions=2\n");
    configure("log.topic = old partitions=3\nlog.topic = new partitions=1\n");
    assert_topics("old=3 new=1 groups=4 chat=2 meta=1");
    assert_int_equal(config.n_warnings, 1);
    assert_non_null(strstr(config.warnings[0],
                           "without the topics lifecycle ledger accounts private weir.snapshots,"));
    configure("log.topic = old partitions=3\nlog.own_topics = no\n");
    assert_topics("old=3 groups=4 chat=2 meta=1");
    assert_int_equal(config.n_warnings, 0);
}

static void topics_settle__restores_topics_that_other_lines_left_out(void **state)
{
    (void)state;
    found("");
    configure("log.topic = orders partitions=2\n");
    assert_topics("orders=2 groups=4 " OWN PRIVATE);
    assert_int_equal(config.n_warnings, 0);
}

static void topics_settle__detects_a_cluster_without_meta_by_its_partitions(void **state)
{
    (void)state;
    make_partition("orders-0");
    make_partition("groups-1");
    configure("log.topic = orders partitions=2\n");
    assert_topics("orders=2 groups=4");
    assert_int_equal(config.n_warnings, 1);
    make_partition("lifecycle-5");
    configure("log.topic = orders partitions=2\n");
    assert_topics("orders=2 groups=4 " OWN PRIVATE);
}

static void topics_settle__makes_no_site_for_a_missing_option(void **state)
{
    (void)state;
    found_at(2, "log.own_topics = no\n");
    configure("");
    assert_int_equal(topics_settle(env, &config, &err), WEIR_ECONFIG);
    assert_non_null(strstr(err.text, "write log.own_topics = no"));
    configure("log.topic = meta partitions=1\n");
    assert_topics("meta=1 groups=4");
    configure("log.topic = chat partitions=2\n");
    assert_topics("chat=2 groups=4 meta=1");
    found_at(1, "log.topic = meta partitions=1\n");
    configure("");
    assert_topics(OWN " groups=4" PRIVATE);
}

static void topics_settle__keeps_a_site_despite_the_option(void **state)
{
    (void)state;
    found_at(2, "");
    configure("log.own_topics = no\n");
    assert_topics("meta=1 groups=4 chat=8 lifecycle=8 ledger=4 accounts=1" PRIVATE);
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, open_env, close_env)

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(topics_settle__adds_weirs_own_to_a_new_cluster),
        TEST(topics_settle__keeps_a_cluster_as_it_was_made),
        TEST(topics_settle__restores_topics_that_other_lines_left_out),
        TEST(topics_settle__detects_a_cluster_without_meta_by_its_partitions),
        TEST(topics_settle__makes_no_site_for_a_missing_option),
        TEST(topics_settle__keeps_a_site_despite_the_option),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
