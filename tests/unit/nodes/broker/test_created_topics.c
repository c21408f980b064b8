/* Topics that are created at run time, with Weir's own client. All tests share three brokers of two
 * shards each. */
#include <glob.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include <cmocka.h>

#include "harness.h"

#define PAUSE_US 20000

/* Those of proto/topics.proto. */
enum action { CREATE = 1, CONFIGURE = 2, ENLARGE = 4, DELETE = 5 };
enum outcome {
    DONE = 0,
    UNKNOWN = 3,
    BAD_NAME = 17,
    IS_OWN = 29,
    EXISTS = 36,
    BAD_PARTITIONS = 37,
    BAD_REPLICAS = 38,
    BAD_SETTING = 40,
    FORBIDDEN = 44,
};

static struct harness h;
static struct weir_client *client;

static int setup(void **state)
{
    (void)state;
    harness_open_shards(&h, 2, "log.topic = meta partitions=1\n");
    harness_until_bootstrapped(&h);
    client = harness_client(&h, &(struct weir_client_options){.timeout_ms = 600000});
    return 0;
}

static int teardown(void **state)
{
    (void)state;
    harness_free_client(&h, client);
    harness_close(&h);
    return 0;
}

/* --- Changes --- */

struct change {
    enum action action;
    const char *name;
    int32_t partitions;
    const char *setting, *value;
    unsigned broker, shard;
};

struct changing {
    struct broker_request req;
    bool done;
    uint32_t outcome;
};

static void on_changed(struct broker_request *req, int status, const struct frame *reply,
                       const ProtobufCMessage *head)
{
    struct changing *c = req->data;
    (void)reply;
    assert_int_equal(status, 0);
    c->outcome = ((const Weir__BrokerTopicChanged *)head)->results[0]->outcome;
    c->done = true;
}

static uint32_t try_change(const struct change *change)
{
    Weir__BrokerTopicChange m = WEIR__BROKER_TOPIC_CHANGE__INIT;
    Weir__TopicChange item = WEIR__TOPIC_CHANGE__INIT, *items[] = {&item};
    Weir__TopicSetting setting = WEIR__TOPIC_SETTING__INIT, *settings[] = {&setting};
    struct changing c = {.req = {.data = &c}};
    item.action = change->action;
    item.name = message_text(change->name);
    item.partitions = change->partitions;
    if (change->setting != NULL) {
        setting.name = message_text(change->setting);
        setting.value = message_text(change->value);
        item.settings = settings;
        item.n_settings = 1;
    }
    m.changes = items;
    m.n_changes = 1;
    m.timeout_ms = 500000;
    struct broker_link *link = harness_link_shard(&h, change->broker, change->shard);
    assert_int_equal(broker_link_request(link, BROKER_TOPIC_CHANGE, &m.base, NULL, 0,
                                         BROKER_TOPIC_CHANGED, &c.req, on_changed),
                     0);
    harness_run_until(&h, &c.done);
    harness_close_link(&h, link);
    return c.outcome;
}

/* Waits while the controller has too few links for a new partition. */
static uint32_t change(struct change change)
{
    uint32_t outcome = try_change(&change);
    while (outcome == BAD_REPLICAS) {
        usleep(PAUSE_US);
        outcome = try_change(&change);
    }
    return outcome;
}

static void create(const char *name, int32_t partitions)
{
    assert_int_equal(change((struct change){.action = CREATE, name, partitions}), DONE);
}

static void delete_topic(const char *name)
{
    assert_int_equal(change((struct change){.action = DELETE, name}), DONE);
}

/* --- Observing --- */

struct waiting {
    bool done;
    int status;
    uint32_t partitions;
    bool has_records;
};

static void on_topic(struct weir_topic_req *req, int status, uint32_t n_partitions)
{
    *(struct waiting *)req->data =
        (struct waiting){.done = true, .status = status, .partitions = n_partitions};
}

/* 0: the topic does not exist. */
static uint32_t partitions_of(const char *name)
{
    struct waiting w = {0};
    struct weir_topic_req req = {.data = &w};
    weir_topic(client, name, &req, on_topic);
    harness_run_until(&h, &w.done);
    assert_int_equal(w.status, w.partitions == 0 ? WEIR_ENOTFOUND : 0);
    return w.partitions;
}

static void until_partitions(const char *name, uint32_t n)
{
    while (partitions_of(name) != n) {
        usleep(PAUSE_US);
    }
}

static void on_offsets(struct weir_offsets_req *req, int status)
{
    assert_int_equal(status, 0);
    *(bool *)req->data = true;
}

static int64_t offset_of(const char *name, uint32_t partition, bool of_end)
{
    bool done = false;
    struct weir_offsets_req req = {.data = &done};
    assert_int_equal(weir_offsets(client, name, partition, true, &req, on_offsets), 0);
    harness_run_until(&h, &done);
    return of_end ? req.high_watermark : req.start;
}

static void until_folders(const char *name, size_t n)
{
    char pattern[256];
    (void)snprintf(pattern, sizeof(pattern), "%s/n*/log/%s@*", h.dir, name);
    for (;;) {
        glob_t found = {0};
        size_t count = glob(pattern, 0, NULL, &found) == 0 ? found.gl_pathc : 0;
        globfree(&found);
        if (count == n) {
            return;
        }
        usleep(PAUSE_US);
    }
}

static void on_records(void *data, struct weir_consumer *c, const struct batch_record *records,
                       unsigned n, int64_t high_watermark)
{
    (void)c;
    (void)records;
    (void)n;
    (void)high_watermark;
    ((struct waiting *)data)->has_records = true;
}

static void on_failed(void *data, struct weir_consumer *c, int status, const char *text)
{
    struct waiting *w = data;
    (void)c;
    (void)text;
    w->status = status;
    w->done = true;
}

/* --- Tests --- */

static void created_topic__takes_records_and_grows(void **state)
{
    char name[250] = "";
    (void)state;
    memset(name, 'n', sizeof(name) - 1);
    until_partitions(name, 0);
    struct change creation = {.action = CREATE, name, 2, .broker = 1, .shard = 1};
    assert_int_equal(change(creation), DONE);
    assert_int_equal(change(creation), EXISTS);
    until_partitions(name, 2);
    assert_int_equal(harness_produce(&h, client, name, 1), 0);

    assert_int_equal(change((struct change){.action = ENLARGE, name, 4, .broker = 2}), DONE);
    assert_int_equal(change((struct change){.action = ENLARGE, name, 3}), BAD_PARTITIONS);
    until_partitions(name, 4);
    assert_int_equal(harness_produce(&h, client, name, 3), 0);
    for (uint32_t i = 0; i < 4; i++) {
        assert_int_equal(offset_of(name, i, true), i % 2);
    }
}

static void changes__of_own_and_configured_topics_are_refused(void **state)
{
    static const struct {
        struct change change;
        enum outcome outcome;
    } rows[] = {
        {{.action = DELETE, "meta"}, IS_OWN},
        {{.action = ENLARGE, "groups", 64}, IS_OWN},
        {{.action = CONFIGURE, "chat", 0, "retention.ms", "1"}, IS_OWN},
        {{.action = CREATE, "ledger", 1}, IS_OWN},
        {{.action = CREATE, "weir.anything", 1}, IS_OWN},
        {{.action = CREATE, "many", 1}, EXISTS},
        {{.action = DELETE, "many"}, FORBIDDEN},
        {{.action = DELETE, "absent"}, UNKNOWN},
        {{.action = CREATE, "../up", 1}, BAD_NAME},
        {{.action = CREATE, "a@1", 1}, BAD_NAME},
        {{.action = CREATE, "wide", 1025}, BAD_PARTITIONS},
        {{.action = CREATE, "odd", 1, "retention.ms", "soon"}, BAD_SETTING},
        {{.action = CREATE, "odd", 1, "retention", "1"}, BAD_SETTING},
    };
    (void)state;
    for (size_t i = 0; i < sizeof(rows) / sizeof(rows[0]); i++) {
        assert_int_equal(change(rows[i].change), rows[i].outcome);
    }
    assert_int_equal(partitions_of("odd"), 0);
    assert_int_equal(harness_produce(&h, client, "many", 0), 0);
}

static void new_retention__applies_to_open_partitions(void **state)
{
    (void)state;
    create("brief", 1);
    until_partitions("brief", 1);
    assert_int_equal(harness_produce(&h, client, "brief", 0), 0);
    assert_int_equal(offset_of("brief", 0, false), 0);
    assert_int_equal(change((struct change){.action = CONFIGURE, "brief", 0, "retention.ms", "1"}),
                     DONE);
    while (offset_of("brief", 0, false) != 1) {
        usleep(PAUSE_US);
    }
}

static void deletion__ends_consumers_and_removes_files(void **state)
{
    struct waiting w = {0};
    struct weir_consumer_events events = {.data = &w, .records = on_records, .failed = on_failed};
    struct weir_consumer *consumer = NULL;
    (void)state;
    create("gone", 2);
    until_partitions("gone", 2);
    assert_int_equal(harness_produce(&h, client, "gone", 1), 0);
    assert_int_equal(weir_consume(client, "gone", 1, 0, &events, &consumer, NULL), 0);
    harness_run_until(&h, &w.has_records);
    until_folders("gone", (size_t)2 * HARNESS_NODES);

    delete_topic("gone");
    harness_run_until(&h, &w.done);
    assert_int_equal(w.status, WEIR_ENOTFOUND);
    weir_consumer_close(consumer);
    assert_int_equal(harness_produce(&h, client, "gone", 1), WEIR_ENOTFOUND);
    until_folders("gone", 0);
}

static void topic_created_again__is_empty_also_on_a_node_that_was_down(void **state)
{
    (void)state;
    create("again", 2);
    until_partitions("again", 2);
    for (unsigned i = 0; i < 3; i++) {
        assert_int_equal(harness_produce(&h, client, "again", 0), 0);
    }
    until_folders("again", (size_t)2 * HARNESS_NODES);
    harness_stop_broker(&h, 2);
    delete_topic("again");
    create("again", 1);
    until_partitions("again", 1);
    assert_int_equal(harness_produce(&h, client, "again", 0), 0);
    assert_int_equal(offset_of("again", 0, true), 1);

    harness_start_broker(&h, 2);
    until_folders("again", HARNESS_NODES);
    assert_int_equal(harness_produce(&h, client, "again", 0), 0);
    assert_int_equal(offset_of("again", 0, true), 2);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(created_topic__takes_records_and_grows),
        cmocka_unit_test(changes__of_own_and_configured_topics_are_refused),
        cmocka_unit_test(new_retention__applies_to_open_partitions),
        cmocka_unit_test(deletion__ends_consumers_and_removes_files),
        cmocka_unit_test(topic_created_again__is_empty_also_on_a_node_that_was_down),
    };
    return cmocka_run_group_tests(tests, setup, teardown);
}
