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

#include "clients/log/copying.h"
#include "clients/log/group_priv.h"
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

static void on_caught_up(void *data, struct weir_consumer *c, int64_t high_watermark)
{
    (void)c;
    (void)high_watermark;
    ((struct waiting *)data)->done = true;
}

static void on_offsets_status(struct weir_offsets_req *req, int status)
{
    *(struct waiting *)req->data = (struct waiting){.done = true, .status = status};
}

/* --- A client that is behind --- */

static void run_client(void)
{
    usleep(PAUSE_US);
    (void)partitions_of("one");
}

/* Until resume_lookups, the client learns nothing about created topics. */
static void suspend_lookups(void)
{
    while (client->lookup.request.active) {
        run_client();
    }
    client->lookup.next_ns = UINT64_MAX;
}

static void resume_lookups(void)
{
    client->lookup.next_ns = 0;
}

struct member {
    struct weir_group *group;
    unsigned n_assigned;
    int status;
    bool is_closed;
};

static void on_assigned(void *data, struct weir_group *g, const char *topic, uint32_t partition,
                        int64_t offset)
{
    (void)g;
    (void)topic;
    (void)partition;
    (void)offset;
    ((struct member *)data)->n_assigned++;
}

static void on_group_failed(void *data, struct weir_group *g, int status, const char *text)
{
    (void)g;
    (void)text;
    ((struct member *)data)->status = status;
}

static void on_group_closed(void *data)
{
    ((struct member *)data)->is_closed = true;
}

/* The group has the name of its topic, which must have no records. */
static void join(struct member *m, const char *name)
{
    struct weir_group_options options = {
        .group = name, .topics = &name, .n_topics = 1, .session_ms = 600000};
    struct weir_group_events events = {
        .data = m, .assigned = on_assigned, .failed = on_group_failed};
    assert_int_equal(weir_group_join(client, &options, &events, &m->group, NULL), 0);
}

/* Returns the status with which the group has failed, or 0. */
static int leave(struct member *m)
{
    weir_group_close(m->group, on_group_closed, m);
    harness_run_until(&h, &m->is_closed);
    return m->status;
}

static void run_member_until(const struct member *m, const unsigned *count, unsigned least)
{
    while (*count < least && m->status == 0) {
        run_client();
    }
}

/* --- Records for a topic with a low max.message.bytes --- */

#define LOW_LIMIT    "1000"
#define SMALL_BYTES  200
#define LARGE_BYTES  2000
#define MANY_RECORDS 120

struct sending {
    struct weir_produce reqs[MANY_RECORDS];
    int status[MANY_RECORDS];
    unsigned n_pending, n_read;
    bool done;
};

static void on_sent(struct weir_produce *req, int status)
{
    struct sending *s = req->data;
    s->status[req - s->reqs] = status;
    s->done = --s->n_pending == 0;
}

/* Its key, its header and its time show its number. */
static void send_record(struct weir_client *from, const char *topic, struct sending *s, size_t size)
{
    static const uint8_t value[LARGE_BYTES];
    uint8_t i = (uint8_t)s->n_pending++;
    struct batch_header header = {.key = &i, .key_len = 1, .value_len = -1};
    struct weir_record r = {.key = &i,
                            .key_len = 1,
                            .value = value,
                            .value_len = size,
                            .timestamp_ms = 1 + i,
                            .headers = &header,
                            .n_headers = 1};
    s->reqs[i].data = s;
    assert_int_equal(weir_produce_record(from, topic, 0, &r, &s->reqs[i], on_sent), 0);
}

static void check_sent(void *data, struct weir_consumer *c, const struct batch_record *records,
                       unsigned n, int64_t high_watermark)
{
    struct sending *s = data;
    (void)c;
    (void)high_watermark;
    for (unsigned i = 0; i < n; i++, s->n_read++) {
        struct batch_headers headers = weir_record_headers(client, &records[i]);
        struct batch_header header;
        assert_int_equal(records[i].key[0], s->n_read);
        assert_int_equal(records[i].value_len, SMALL_BYTES);
        assert_int_equal(records[i].timestamp_ms, 1 + s->n_read);
        assert_true(batch_headers_next(&headers, &header));
        assert_int_equal(header.key[0], s->n_read);
        assert_null(header.value);
    }
    s->done = s->n_read == MANY_RECORDS;
}

static void create_with_low_limit(const char *name)
{
    struct change creation = {.action = CREATE, name, 1, "max.message.bytes", LOW_LIMIT};
    assert_int_equal(change(creation), DONE);
    until_partitions(name, 1);
}

/* --- Tests --- */

static void batches_above_the_topics_limit__are_split_and_keep_their_records(void **state)
{
    struct sending s = {0};
    struct weir_consumer_events events = {.data = &s, .records = check_sent};
    struct weir_consumer *consumer = NULL;
    (void)state;
    create_with_low_limit("narrow");
    /* Several batches are in flight when the first one is refused. */
    struct weir_client *own = harness_client(
        &h, &(struct weir_client_options){.timeout_ms = 600000, .batch_bytes_max = 5000});
    for (unsigned i = 0; i < MANY_RECORDS; i++) {
        send_record(own, "narrow", &s, SMALL_BYTES);
    }
    harness_run_until(&h, &s.done);
    for (unsigned i = 0; i < MANY_RECORDS; i++) {
        assert_int_equal(s.status[i], 0);
        assert_int_equal(s.reqs[i].offset, i);
    }
    assert_int_equal(own->inflight_bytes, 0);
    harness_free_client(&h, own);

    s.done = false;
    assert_int_equal(weir_consume(client, "narrow", 0, 0, &events, &consumer, NULL), 0);
    harness_run_until(&h, &s.done);
    weir_consumer_close(consumer);
}

/* After a change of leader, the refused record and those behind it have an unknown outcome. */
static void record_above_the_topics_limit__fails_alone(void **state)
{
    struct sending s = {0};
    (void)state;
    create_with_low_limit("mixed");
    send_record(client, "mixed", &s, SMALL_BYTES);
    send_record(client, "mixed", &s, LARGE_BYTES);
    send_record(client, "mixed", &s, SMALL_BYTES);
    harness_run_until(&h, &s.done);
    assert_int_equal(s.status[0], 0);
    assert_true(s.status[1] == WEIR_ETOOBIG || s.status[1] == WEIR_EUNKNOWN);
    assert_true(s.status[2] == 0 || s.status[2] == WEIR_EUNKNOWN);
    assert_int_equal(offset_of("mixed", 0, true), 1 + (s.status[2] == 0));
}

static void dropped_topics__no_longer_count_towards_the_clients_limit(void **state)
{
    (void)state;
    create("passing", 1);
    create("staying", 1);
    until_partitions("passing", 1);
    until_partitions("staying", 1);
    assert_int_equal(harness_produce(&h, client, "passing", 0), 0);
    client_drop_deleted_topics(client);
    const struct client_topic *passing = client_topic_get(client, "passing");
    delete_topic("passing");
    while (passing->n_partitions != 0 || !list_empty(&client->lookup.due) ||
           client->lookup.request.active) {
        run_client();
    }
    unsigned n_before = client->n_topics;
    for (unsigned i = 0; client->n_topics < CLIENT_TOPICS_MAX; i++) {
        char name[32];
        (void)snprintf(name, sizeof(name), "former-%u", i);
        assert_non_null(client_topic_get(client, name));
    }
    assert_null(client_topic_get(client, "further"));

    client_drop_deleted_topics(client);
    assert_true(client->n_topics < n_before);
    assert_int_equal(client_topic_get(client, "staying")->n_partitions, 1);
    create("passing", 2);
    until_partitions("passing", 2);
    assert_int_equal(offset_of("passing", 0, true), 0);
}

static void group__gets_added_partitions_before_its_client_knows_them(void **state)
{
    struct member m = {0};
    (void)state;
    create("growing", 1);
    until_partitions("growing", 1);
    join(&m, "growing");
    run_member_until(&m, &m.n_assigned, 1);
    suspend_lookups();
    assert_int_equal(change((struct change){.action = ENLARGE, "growing", 3}), DONE);
    run_member_until(&m, &m.group->n_held, 3);
    run_client();
    resume_lookups();
    run_member_until(&m, &m.n_assigned, 3);
    assert_int_equal(leave(&m), 0);
}

/* To the member, a deleted topic looks like a new one that the coordinator does not know yet. */
static void group__waits_for_the_coordinator_while_its_client_knows_the_topic(void **state)
{
    const unsigned many_failures = 100;
    struct member m = {0};
    (void)state;
    create("doubted", 1);
    until_partitions("doubted", 1);
    until_folders("doubted", HARNESS_NODES);
    suspend_lookups();
    delete_topic("doubted");
    until_folders("doubted", 0);
    join(&m, "doubted");
    m.group->failures = many_failures;
    run_member_until(&m, &m.group->failures, many_failures + 2);
    int status_while_behind = m.status;
    resume_lookups();
    while (m.status == 0) {
        run_client();
    }
    assert_int_equal(leave(&m), WEIR_ENOTFOUND);
    assert_int_equal(status_while_behind, 0);
}

static void unknown_partition__is_missing_only_after_a_lookup(void **state)
{
    struct waiting read[2] = {0}, asked[2] = {0}; /* of an added partition, and of the next */
    struct weir_consumer *consumers[2];
    struct weir_offsets_req reqs[2] = {{.data = &asked[0]}, {.data = &asked[1]}};
    (void)state;
    create("grown", 1);
    until_partitions("grown", 1);
    suspend_lookups();
    assert_int_equal(change((struct change){.action = ENLARGE, "grown", 2}), DONE);
    for (uint32_t i = 0; i < 2; i++) {
        struct weir_consumer_events events = {
            .data = &read[i], .failed = on_failed, .caught_up = on_caught_up};
        assert_int_equal(weir_consume(client, "grown", 1 + i, 0, &events, &consumers[i], NULL), 0);
        assert_int_equal(weir_offsets(client, "grown", 1 + i, true, &reqs[i], on_offsets_status),
                         0);
    }
    until_folders("grown", (size_t)2 * HARNESS_NODES);
    run_client();
    resume_lookups();
    for (uint32_t i = 0; i < 2; i++) {
        harness_run_until(&h, &read[i].done);
        harness_run_until(&h, &asked[i].done);
        weir_consumer_close(consumers[i]);
    }
    assert_int_equal(read[0].status, 0);
    assert_int_equal(asked[0].status, 0);
    assert_int_equal(read[1].status, WEIR_ENOTFOUND);
    assert_int_equal(asked[1].status, WEIR_ENOTFOUND);
}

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

static enum outcome set_lag(const char *name, const char *value)
{
    return change((struct change){.action = CONFIGURE, "lags", 0, name, value});
}

static void min_compaction_lag__is_never_above_the_max(void **state)
{
    (void)state;
    create("lags", 1);
    assert_int_equal(set_lag("max.compaction.lag.ms", "5000"), DONE);
    assert_int_equal(set_lag("min.compaction.lag.ms", "5001"), BAD_SETTING);
    assert_int_equal(set_lag("min.compaction.lag.ms", "5000"), DONE);
    assert_int_equal(set_lag("max.compaction.lag.ms", "4999"), BAD_SETTING);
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

static void lookup_without_controller__answers_known_names_and_denies_none(void **state)
{
    struct waiting missed = {0};
    struct weir_topic_req req = {.data = &missed};
    (void)state;
    create("known", 1);
    until_folders("known", HARNESS_NODES);
    harness_free_client(&h, client);
    unsigned controller = harness_controller(&h), second = (controller + 1) % HARNESS_NODES;
    harness_stop_broker(&h, second);
    harness_stop_broker(&h, controller);
    client = harness_client(&h, &(struct weir_client_options){.timeout_ms = 600000});
    weir_topic(client, "missed", &req, on_topic);
    assert_int_equal(partitions_of("known"), 1);
    assert_false(missed.done);

    harness_start_broker(&h, second);
    harness_start_broker(&h, controller);
    harness_run_until(&h, &missed.done);
    assert_int_equal(missed.status, WEIR_ENOTFOUND);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(batches_above_the_topics_limit__are_split_and_keep_their_records),
        cmocka_unit_test(record_above_the_topics_limit__fails_alone),
        cmocka_unit_test(dropped_topics__no_longer_count_towards_the_clients_limit),
        cmocka_unit_test(group__gets_added_partitions_before_its_client_knows_them),
        cmocka_unit_test(group__waits_for_the_coordinator_while_its_client_knows_the_topic),
        cmocka_unit_test(unknown_partition__is_missing_only_after_a_lookup),
        cmocka_unit_test(created_topic__takes_records_and_grows),
        cmocka_unit_test(changes__of_own_and_configured_topics_are_refused),
        cmocka_unit_test(new_retention__applies_to_open_partitions),
        cmocka_unit_test(min_compaction_lag__is_never_above_the_max),
        cmocka_unit_test(deletion__ends_consumers_and_removes_files),
        cmocka_unit_test(topic_created_again__is_empty_also_on_a_node_that_was_down),
        cmocka_unit_test(lookup_without_controller__answers_known_names_and_denies_none),
    };
    return cmocka_run_group_tests(tests, setup, teardown);
}
