/* A node raises the level of fold rules once all others have reported that they know it. */
#include <ftw.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include <cmocka.h>

#include "base/env_loop.h"
#include "nodes/homes/homes.h"
#include "nodes/homes/upgrade.h"
#include "nodes/maintenance/probes.h"
#include "nodes/maintenance/rules.h"

#define OTHERS 2
#define SECRET "sesame-sesame-sesame"

enum answer { ANSWER_NEW, ANSWER_404, ANSWER_PAGE, ANSWER_BUSY };

static struct env_loop *loop;
static struct env *env;
static struct http_server *servers[OTHERS];
static struct http_client *client;
static struct views *views;
static struct config config;
static struct node node;
static void *rules;
static void *probes;
static char dir[] = "/tmp/weir-rules-XXXXXX";
static enum answer answers[OTHERS];
static unsigned n_requests[OTHERS];
static unsigned produced;
static bool done;
static unsigned n_unreported; /* further questions that precede the controller's first report */

struct upgrade __wrap_homes_upgrade(const struct homes *h);
struct upgrade __wrap_homes_upgrade(const struct homes *h)
{
    (void)h;
    if (n_unreported == 0) {
        return UPGRADE_DONE;
    }
    n_unreported--;
    return (struct upgrade){.phase = UPGRADE_UNKNOWN};
}

int __wrap_weir_produce(struct weir_client *c, const char *topic, uint32_t partition,
                        const void *key, size_t key_len, const void *value, size_t value_len,
                        struct weir_produce *req, weir_produce_cb cb);
int __wrap_weir_produce(struct weir_client *c, const char *topic, uint32_t partition,
                        const void *key, size_t key_len, const void *value, size_t value_len,
                        struct weir_produce *req, weir_produce_cb cb)
{
    (void)c;
    struct error err;
    const struct batch_record r = {
        .offset = LOG_OFFSET(views_offset(views, VIEW_CHAT, partition)),
        .key = key,
        .key_len = (int32_t)key_len,
        .value = value,
        .value_len = (int32_t)value_len,
    };
    assert_string_equal(topic, "chat");
    assert_int_equal(views_feed(views, VIEW_CHAT, partition, &r, 1, &err), 0);
    produced++;
    done = true;
    cb(req, 0);
    return 0;
}

static void on_version(void *data, struct http_exchange *ex)
{
    unsigned i = (unsigned)((enum answer *)data - answers);
    n_requests[i]++;
    assert_string_equal(http_header(ex, "X-Weir-Secret"), SECRET);
    switch (answers[i]) {
    case ANSWER_NEW:
        http_respond_json(ex, 200, "{\"rules\":2}");
        break;
    case ANSWER_404:
        http_respond_text(ex, 404, "no such page");
        break;
    case ANSWER_PAGE:
        http_respond_text(ex, 200, "<!doctype html><title>Weir</title>");
        break;
    case ANSWER_BUSY:
        http_respond_text(ex, 503, "stopping");
        break;
    }
    done = done || (i == 1 && n_requests[i] == 5);
}

static void node_set(unsigned i, uint32_t id, uint16_t port)
{
    struct config_node *n = &config.nodes[i];
    n->id = id;
    (void)snprintf(n->name, sizeof(n->name), "n%u", id);
    (void)snprintf(n->http.host, sizeof(n->http.host), "127.0.0.1");
    n->http.port = port;
    n->internal = n->http;
}

static int setup(void **state)
{
    (void)state;
    static const uint32_t partitions[VIEW_TOPICS] = {[VIEW_CHAT] = 3};
    memcpy(dir + sizeof(dir) - 7, "XXXXXX", 6);
    assert_non_null(mkdtemp(dir));
    assert_int_equal(env_loop_new(&loop, NULL), 0);
    env = env_loop_env(loop);
    assert_int_equal(http_client_new(env, &client, NULL), 0);
    assert_int_equal(views_open_detached(env, dir, partitions, &views, NULL), 0);
    memset(&config, 0, sizeof(config));
    (void)snprintf(config.secret, sizeof(config.secret), SECRET);
    config.n_nodes = 1 + OTHERS;
    node_set(0, 1, 1);
    for (unsigned i = 0; i < OTHERS; i++) {
        assert_int_equal(http_server_new(env, "127.0.0.1", 0, &servers[i], NULL), 0);
        node_set(1 + i, 2 + i, http_server_port(servers[i]));
        const struct http_route route = {.method = "GET",
                                         .path = "/internal/version",
                                         .handler = on_version,
                                         .data = &answers[i]};
        assert_int_equal(http_server_route(servers[i], &route), 0);
        answers[i] = ANSWER_NEW;
        n_requests[i] = 0;
    }
    node = (struct node){.config = &config,
                         .directory = &config,
                         .self = &config.nodes[0],
                         .env = env,
                         .views = views,
                         .http_client = client};
    produced = 0;
    done = false;
    return 0;
}

static int remove_one(const char *path, const struct stat *st, int type, struct FTW *ftw)
{
    (void)st;
    (void)type;
    (void)ftw;
    return remove(path);
}

static void on_closed(void *data)
{
    (void)data;
    done = true;
}

static int teardown(void **state)
{
    (void)state;
    rules_stop(rules);
    probes_stop(probes);
    homes_free(node.homes);
    http_client_free(client);
    views_close(views, NULL, NULL);
    for (unsigned i = 0; i < OTHERS; i++) {
        done = false;
        http_server_close(servers[i], on_closed, NULL);
        env_loop_run_until(loop, &done);
    }
    env_loop_free(loop);
    nftw(dir, remove_one, 8, FTW_DEPTH | FTW_PHYS);
    return 0;
}

static void run(void)
{
    node.homes = homes_new_detached(env, &config, node.self);
    homes_report_rules(node.homes, VIEW_RULES_NEWEST, false);
    assert_int_equal(probes_start(&node, &probes, NULL), 0);
    assert_int_equal(rules_start(&node, &rules, NULL), 0);
    env_loop_run_until(loop, &done);
}

static void level__is_raised_in_every_partition_when_all_nodes_know_it(void **state)
{
    (void)state;
    run();
    assert_int_equal(produced, 3);
    for (uint32_t i = 0; i < 3; i++) {
        assert_int_equal(views_rules(views, VIEW_CHAT, i), VIEW_RULES_2);
    }
}

static void level__waits_for_the_first_report_of_the_controller(void **state)
{
    (void)state;
    n_unreported = 6;
    run();
    assert_int_equal(n_unreported, 0);
    assert_int_equal(produced, 3);
}

/* Ends after five requests to that node, or after a record was written by mistake. */
static void stays_with(enum answer answer)
{
    answers[1] = answer;
    run();
    assert_int_equal(n_requests[1], 5);
    assert_int_equal(produced, 0);
}

static void level__stays_while_a_node_of_the_first_release_answers_404(void **state)
{
    (void)state;
    stays_with(ANSWER_404);
}

static void level__stays_while_a_node_of_the_first_release_answers_with_its_page(void **state)
{
    (void)state;
    stays_with(ANSWER_PAGE);
    /* It is upgraded. */
    answers[1] = ANSWER_NEW;
    done = false;
    env_loop_run_until(loop, &done);
    assert_int_equal(produced, 3);
}

static void level__stays_while_a_node_answers_with_an_error(void **state)
{
    (void)state;
    stays_with(ANSWER_BUSY);
}

static void level__does_not_wait_for_a_node_that_was_removed(void **state)
{
    (void)state;
    answers[1] = ANSWER_404;
    config.nodes[2].standing = CONFIG_NODE_GONE;
    run();
    assert_int_equal(produced, 3);
}

int main(void)
{
#define T(t) cmocka_unit_test_setup_teardown(t, setup, teardown)
    const struct CMUnitTest tests[] = {
        T(level__is_raised_in_every_partition_when_all_nodes_know_it),
        T(level__waits_for_the_first_report_of_the_controller),
        T(level__stays_while_a_node_of_the_first_release_answers_404),
        T(level__stays_while_a_node_of_the_first_release_answers_with_its_page),
        T(level__stays_while_a_node_answers_with_an_error),
        T(level__does_not_wait_for_a_node_that_was_removed),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
