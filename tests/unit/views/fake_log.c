#include "fake_log.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdlib.h>
#include <string.h>

#include <cmocka.h>

#include "clients/log/binding.h"
#include "clients/log/by_batch.h"
#include "clients/log/losses.h"
#include "clients/log/together.h"
#include "proto/messages.h"
#include "proto/rules.pb-c.h"
#include "views/views.h"

#define TOPICS_MAX  5
#define RECORDS_MAX 12288
#define WAITING_MAX 64
#define READERS_MAX 32

struct stored {
    uint8_t *value;
    size_t len;
    int64_t time_ms;
    bool rules;
};
struct topic {
    char name[16];
    struct stored records[RECORDS_MAX];
    unsigned n;
    int64_t sent; /* to the consumer */
    struct weir_consumer_events events;
    bool consuming;
};
/* Of consume_by_batch. It must be closed at its first record. */
struct reader {
    const struct topic *topic; /* NULL: unused */
    int64_t offset;
    struct weir_consumer_events events;
};

struct fake_log fake_log;
static struct reader readers[READERS_MAX];
static struct topic topics[TOPICS_MAX];
static struct weir_produce *acks[WAITING_MAX];
static unsigned n_acks;
static struct weir_topic_req *asked[TOPICS_MAX];
static unsigned n_asked;
static struct weir_offsets_req *ends[WAITING_MAX];
static unsigned n_ends;
static struct env_timer timer;
static struct env_defer defer;

struct cluster_binding *__wrap_client_binding(struct weir_client *client);
struct cluster_binding *__wrap_client_binding(struct weir_client *client)
{
    static struct cluster_binding binding;
    (void)client;
    return &binding;
}

struct weir_client *fake_log_client(void)
{
    return (struct weir_client *)(void *)&fake_log;
}

static struct topic *topic_of(const char *name)
{
    for (unsigned i = 0; i < TOPICS_MAX; i++) {
        if (topics[i].name[0] == '\0') {
            assert_true(strlen(name) < sizeof(topics[i].name));
            memcpy(topics[i].name, name, strlen(name) + 1);
        }
        if (strcmp(topics[i].name, name) == 0) {
            return &topics[i];
        }
    }
    fail_msg("more topics than views");
    return NULL;
}

static void deliver_acks(void)
{
    while (n_acks > 0 && !fake_log.hold_acks) {
        struct weir_produce *req = acks[0];
        memmove(acks, acks + 1, --n_acks * sizeof(acks[0]));
        req->cb(req, fake_log.produce_status);
    }
}

static void deliver_records(struct topic *t)
{
    while (t->consuming && t->sent < t->n && !fake_log.hold_records && !fake_log.range) {
        struct batch_record r = {
            .offset = LOG_OFFSET(t->sent),
            .timestamp_ms = t->records[t->sent].time_ms,
            .key = (const uint8_t *)VIEW_RULES_KEY,
            .key_len = t->records[t->sent].rules ? (int32_t)strlen(VIEW_RULES_KEY) : -1,
            .value = t->records[t->sent].value,
            .value_len = (int32_t)t->records[t->sent].len,
        };
        t->sent++;
        t->events.records(t->events.data, (struct weir_consumer *)(void *)t, &r, 1, t->n);
    }
}

static void deliver_to_readers(void)
{
    for (struct reader *r = readers; r < readers + READERS_MAX; r++) {
        if (r->topic != NULL && r->offset < r->topic->n) {
            const struct stored *stored = &r->topic->records[r->offset];
            const struct batch_record record = {.offset = LOG_OFFSET(r->offset),
                                                .value = stored->value,
                                                .value_len = (int32_t)stored->len};
            r->events.records(r->events.data, (void *)r, &record, 1, r->topic->n);
        }
    }
}

static void deliver_ends(void)
{
    while (n_ends > 0 && !fake_log.hold_offsets) {
        struct weir_offsets_req *req = ends[--n_ends];
        fake_log.n_offsets++;
        req->cb(req, fake_log.offsets_status);
    }
}

static void run(struct env_defer *d)
{
    (void)d;
    for (; n_asked > 0 && !fake_log.no_topics; n_asked--) {
        asked[n_asked - 1]->cb(asked[n_asked - 1], 0, 1);
    }
    for (; n_asked > 0; n_asked--) {
        asked[n_asked - 1]->cb(asked[n_asked - 1], WEIR_ENOTFOUND, 0);
    }
    if (fake_log.ack_first) {
        deliver_acks();
    }
    for (unsigned i = 0; i < TOPICS_MAX; i++) {
        struct topic *t = &topics[i];
        if (t->consuming && fake_log.range) {
            t->events.failed(t->events.data, (struct weir_consumer *)(void *)t, WEIR_ERANGE,
                             "not there");
        }
        if (t->consuming && fake_log.is_lost) {
            t->events.failed(t->events.data, (struct weir_consumer *)(void *)t, WEIR_ECORRUPT,
                             "lost");
            continue;
        }
        if (t->consuming && t->events.caught_up != NULL && t->sent == t->n) {
            t->events.caught_up(t->events.data, (struct weir_consumer *)(void *)t, t->n);
        }
        deliver_records(t);
    }
    deliver_acks();
    deliver_ends();
    deliver_to_readers();
}

static void kick(struct env_timer *tm)
{
    (void)tm;
    env_defer(fake_log.env, &defer, run);
}

static void schedule(void)
{
    env_timer_start(&timer, 0, kick);
}

void fake_log_open(struct env *env)
{
    memset(&fake_log, 0, sizeof(fake_log));
    memset(topics, 0, sizeof(topics));
    memset(&defer, 0, sizeof(defer));
    n_acks = n_asked = n_ends = 0;
    fake_log.env = env;
    assert_int_equal(env_timer_init(env, &timer), 0);
}

void fake_log_close(void)
{
    env_defer_cancel(&defer);
    env_timer_close(&timer);
    for (unsigned i = 0; i < TOPICS_MAX; i++) {
        for (unsigned k = 0; k < topics[i].n; k++) {
            free(topics[i].records[k].value);
        }
    }
}

void fake_log_release(void)
{
    fake_log.hold_acks = fake_log.hold_records = fake_log.hold_offsets = false;
    schedule();
}

void __wrap_weir_topic(struct weir_client *client, const char *topic, struct weir_topic_req *req,
                       weir_topic_cb cb);
void __wrap_weir_topic(struct weir_client *client, const char *topic, struct weir_topic_req *req,
                       weir_topic_cb cb)
{
    (void)client;
    (void)topic_of(topic);
    assert_true(n_asked < TOPICS_MAX);
    req->cb = cb;
    asked[n_asked++] = req;
    schedule();
}

int __wrap_weir_offsets(struct weir_client *client, const char *topic, uint32_t partition,
                        bool linearizable, struct weir_offsets_req *req, weir_offsets_cb cb);
int __wrap_weir_offsets(struct weir_client *client, const char *topic, uint32_t partition,
                        bool linearizable, struct weir_offsets_req *req, weir_offsets_cb cb)
{
    (void)client;
    assert_int_equal(partition, 0);
    assert_true(linearizable);
    assert_true(n_ends < WAITING_MAX);
    req->cb = cb;
    req->high_watermark = topic_of(topic)->n;
    ends[n_ends++] = req;
    schedule();
    return 0;
}

static int64_t append(struct topic *t, const void *value, size_t len)
{
    assert_true(t->n < RECORDS_MAX);
    t->records[t->n].value = malloc(len + 1);
    assert_non_null(t->records[t->n].value);
    memcpy(t->records[t->n].value, value, len);
    t->records[t->n].len = len;
    t->records[t->n].time_ms =
        fake_log.wall_clock ? env_wall_ms(fake_log.env) : 1700000000000 + t->n * 1000LL;
    if (fake_log.same_time && t->n > 0) {
        t->records[t->n].time_ms = t->records[t->n - 1].time_ms;
    }
    return t->n++;
}

void fake_log_rules(const char *topic, uint32_t level)
{
    struct topic *t = topic_of(topic);
    Weir__ViewRules m = WEIR__VIEW_RULES__INIT;
    struct bytes value;
    m.level = level;
    bytes_init(&value, 64);
    message_pack(&value, &m.base);
    t->records[append(t, value.data, value.len)].rules = true;
    bytes_close(&value);
    schedule();
}

int __wrap_weir_produce(struct weir_client *client, const char *topic, uint32_t partition,
                        const void *key, size_t key_len, const void *value, size_t value_len,
                        struct weir_produce *req, weir_produce_cb cb);
int __wrap_weir_produce(struct weir_client *client, const char *topic, uint32_t partition,
                        const void *key, size_t key_len, const void *value, size_t value_len,
                        struct weir_produce *req, weir_produce_cb cb)
{
    struct topic *t = topic_of(topic);
    (void)client;
    assert_true(partition == WEIR_PARTITION_BY_KEY || partition == 0);
    assert_true(key != NULL && key_len > 0);
    if (n_acks == WAITING_MAX) {
        return WEIR_EBUSY;
    }
    req->cb = cb;
    req->partition = 0;
    req->offset = append(t, value, value_len);
    t->records[req->offset].rules =
        key_len == strlen(VIEW_RULES_KEY) && memcmp(key, VIEW_RULES_KEY, key_len) == 0;
    if (fake_log.twice) {
        req->offset = append(t, value, value_len);
    }
    fake_log.n_produced++;
    acks[n_acks++] = req;
    schedule();
    return 0;
}

/* It replaces all of together.c, so it needs no --wrap. */
bool together_with_last(struct weir_client *client, const char *topic, uint32_t partition,
                        size_t bytes)
{
    (void)client;
    (void)topic;
    (void)partition;
    (void)bytes;
    return !fake_log.full_batches;
}

/* These four replace all of losses.c. */
void consumer_fail_at_losses(struct weir_consumer *c)
{
    (void)c;
}

void consumer_skip_losses(struct weir_consumer *c)
{
    (void)c;
}

bool consumer_has_met_loss(struct weir_consumer *c, int64_t *ret_end)
{
    (void)c;
    *ret_end = 0;
    return fake_log.is_lost;
}

bool client_has_one_replica(struct weir_client *client, const char *topic, uint32_t partition)
{
    (void)client;
    (void)topic;
    (void)partition;
    return false;
}

int __wrap_weir_consume(struct weir_client *client, const char *topic, uint32_t partition,
                        int64_t from, const struct weir_consumer_events *events,
                        struct weir_consumer **ret_consumer, struct error *err);
int __wrap_weir_consume(struct weir_client *client, const char *topic, uint32_t partition,
                        int64_t from, const struct weir_consumer_events *events,
                        struct weir_consumer **ret_consumer, struct error *err)
{
    struct topic *t = topic_of(topic);
    (void)client;
    (void)err;
    assert_int_equal(partition, 0);
    assert_false(t->consuming);
    t->events = *events;
    t->sent = from < 0 ? 0 : from;
    t->consuming = true;
    fake_log.n_consumers++;
    *ret_consumer = (struct weir_consumer *)(void *)t;
    schedule();
    return 0;
}

__typeof__(consume_by_batch) __wrap_consume_by_batch;
int __wrap_consume_by_batch(struct weir_client *client, const char *topic, uint32_t partition,
                            int64_t from, const struct weir_consumer_events *events,
                            struct weir_consumer **ret_consumer)
{
    struct reader *r = readers;
    (void)client;
    assert_int_equal(partition, 0);
    while (r->topic != NULL) {
        r++;
        assert_true(r < readers + READERS_MAX);
    }
    *r = (struct reader){topic_of(topic), from, *events};
    fake_log.n_batch_reads++;
    *ret_consumer = (void *)r;
    schedule();
    return 0;
}

void __wrap_weir_consumer_pause(struct weir_consumer *c);
void __wrap_weir_consumer_pause(struct weir_consumer *c)
{
    (void)c;
}

void __wrap_weir_consumer_close(struct weir_consumer *c);
void __wrap_weir_consumer_close(struct weir_consumer *c)
{
    for (struct reader *r = readers; r < readers + READERS_MAX; r++) {
        if ((void *)r == c) {
            r->topic = NULL;
            return;
        }
    }
    struct topic *t = (struct topic *)(void *)c;
    assert_true(t->consuming);
    t->consuming = false;
}
