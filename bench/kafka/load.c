/* The load of `weir log produce --records`, through Kafka's protocol with librdkafka: an idempotent
 * producer with acks=all, and a fixed number of records in flight. Prints the same JSON members.
 * RUN consecutive records go to one partition.
 *
 * With the property transactional.id, it commits every 100 ms. If WINDOW is 1, it commits after one
 * record for each partition instead. A commit's time starts when its records are acknowledged.
 *
 * usage: kafka_load BROKERS TOPIC PARTITIONS RECORDS SIZE WINDOW RUN [PROPERTY=VALUE...] */
#include <librdkafka/rdkafka.h>
#include <stdbool.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

#include "clients/cli/log/histogram.h"

#define NUMBER_SIZE 16 /* a value starts with its number, in hexadecimal digits */
#define RUN_MAX     2048
#define COMMIT_NS   100000000u
#define WAIT_MS     30000

enum {
    ARG_BROKERS = 1,
    ARG_TOPIC,
    ARG_PARTITIONS,
    ARG_RECORDS,
    ARG_SIZE,
    ARG_WINDOW,
    ARG_RUN,
    ARG_REST
};

struct load {
    rd_kafka_t *kafka;
    rd_kafka_topic_t *topic;
    rd_kafka_queue_t *results;
    uint64_t partitions, records, size, window, run;
    uint64_t sent, acked, failed, turn;
    char *values; /* RUN_MAX of them */
    bool has_transactions;
    uint64_t began_ns, began_at; /* of the transaction; records sent before it */
    struct histogram latency, commit_latency;
};

static void fail(const char *why)
{
    (void)fprintf(stderr, "kafka_load: %s\n", why);
    exit(1);
}

static uint64_t now_ns(void)
{
    struct timespec t;
    (void)clock_gettime(CLOCK_MONOTONIC, &t);
    return (uint64_t)t.tv_sec * 1000000000u + (uint64_t)t.tv_nsec;
}

static void set(rd_kafka_conf_t *conf, const char *name, const char *value)
{
    char why[256];
    if (rd_kafka_conf_set(conf, name, value, why, sizeof(why)) != RD_KAFKA_CONF_OK) {
        fail(why);
    }
}

static void open_producer(struct load *l, int argc, char **argv)
{
    char why[256];
    rd_kafka_conf_t *conf = rd_kafka_conf_new();
    set(conf, "bootstrap.servers", argv[ARG_BROKERS]);
    set(conf, "enable.idempotence", "true");
    set(conf, "acks", "all");
    for (int i = ARG_REST; i < argc; i++) {
        char *value = strchr(argv[i], '=');
        if (value == NULL) {
            fail("a property is NAME=VALUE");
        }
        *value = '\0';
        set(conf, argv[i], value + 1);
        l->has_transactions |= strcmp(argv[i], "transactional.id") == 0;
    }
    rd_kafka_conf_set_events(conf, RD_KAFKA_EVENT_DR);
    l->kafka = rd_kafka_new(RD_KAFKA_PRODUCER, conf, why, sizeof(why));
    if (l->kafka == NULL) {
        fail(why);
    }
    l->topic = rd_kafka_topic_new(l->kafka, argv[ARG_TOPIC], NULL);
    l->results = rd_kafka_queue_get_main(l->kafka);
    if (l->topic == NULL) {
        fail("the topic's name is invalid");
    }
}

/* Sends n records to the next partition. */
static void send_run(struct load *l, uint64_t n)
{
    rd_kafka_message_t records[RUN_MAX];
    void *sent_ns = (void *)(uintptr_t)now_ns();
    for (uint64_t i = 0; i < n; i++) {
        char *value = l->values + i * l->size;
        uint64_t number = l->sent++;
        for (unsigned k = NUMBER_SIZE; k-- > 0; number >>= 4) {
            value[k] = "0123456789abcdef"[number & 15];
        }
        records[i] = (rd_kafka_message_t){.payload = value, .len = l->size, ._private = sent_ns};
    }
    int32_t partition = (int32_t)(l->turn++ % l->partitions);
    if (rd_kafka_produce_batch(l->topic, partition, RD_KAFKA_MSG_F_COPY, records, (int)n) !=
        (int)n) {
        fail(rd_kafka_err2str(records[n - 1].err));
    }
}

/* Waits for the result of one batch. */
static void take_results(struct load *l)
{
    rd_kafka_event_t *event = rd_kafka_queue_poll(l->results, WAIT_MS);
    if (event == NULL) {
        fail("no acknowledgement for 30 s");
    }
    uint64_t now = now_ns();
    const rd_kafka_message_t *m = NULL;
    while ((m = rd_kafka_event_message_next(event)) != NULL) {
        if (m->err == RD_KAFKA_RESP_ERR_NO_ERROR) {
            l->acked++;
            histogram_add(&l->latency, now - (uintptr_t)m->_private);
        } else {
            l->failed++;
        }
    }
    rd_kafka_event_destroy(event);
}

static void check(const rd_kafka_error_t *error)
{
    if (error != NULL) {
        fail(rd_kafka_error_string(error));
    }
}

static void begin(struct load *l)
{
    check(rd_kafka_begin_transaction(l->kafka));
    l->began_ns = now_ns();
    l->began_at = l->sent;
}

static bool is_commit_due(const struct load *l)
{
    if (l->window == 1) {
        return l->sent - l->began_at == l->partitions;
    }
    return now_ns() - l->began_ns >= COMMIT_NS;
}

static void commit(struct load *l)
{
    while (l->acked + l->failed < l->sent) {
        take_results(l);
    }
    uint64_t started_ns = now_ns();
    check(rd_kafka_commit_transaction(l->kafka, WAIT_MS));
    histogram_add(&l->commit_latency, now_ns() - started_ns);
    begin(l);
}

static void run(struct load *l, uint64_t records, uint64_t run_max)
{
    l->sent = l->acked = l->began_at = 0;
    memset(&l->commit_latency, 0, sizeof(l->commit_latency));
    memset(&l->latency, 0, sizeof(l->latency));
    while (l->acked + l->failed < records) {
        uint64_t n = records - l->sent < run_max ? records - l->sent : run_max;
        if (n > 0 && l->sent + n - l->acked - l->failed <= l->window) {
            send_run(l, n);
            if (l->has_transactions && (l->sent == records || is_commit_due(l))) {
                commit(l);
            }
        } else {
            take_results(l);
        }
    }
    if (l->failed > 0) {
        fail("records were refused");
    }
}

int main(int argc, char **argv)
{
    static struct load l;
    if (argc < ARG_REST) {
        fail("usage: BROKERS TOPIC PARTITIONS RECORDS SIZE WINDOW RUN [PROPERTY=VALUE...]");
    }
    l.partitions = strtoull(argv[ARG_PARTITIONS], NULL, 10);
    l.records = strtoull(argv[ARG_RECORDS], NULL, 10);
    l.size = strtoull(argv[ARG_SIZE], NULL, 10);
    l.window = strtoull(argv[ARG_WINDOW], NULL, 10);
    l.run = strtoull(argv[ARG_RUN], NULL, 10);
    if (l.run == 0 || l.run > RUN_MAX || l.run > l.window) {
        fail("RUN is from 1 to 2048, and at most WINDOW");
    }
    if (l.partitions == 0 || l.records == 0 || l.size < NUMBER_SIZE || l.window == 0) {
        fail("all numbers are positive, and SIZE is at least 16");
    }
    l.values = calloc(RUN_MAX, l.size);
    if (l.values == NULL) {
        fail("no memory");
    }
    open_producer(&l, argc, argv);
    if (l.has_transactions) {
        check(rd_kafka_init_transactions(l.kafka, WAIT_MS));
        begin(&l);
    }
    run(&l, l.partitions, 1); /* not measured: connections and the producer id */

    uint64_t started_ns = now_ns();
    run(&l, l.records, l.run);
    double seconds = (double)(now_ns() - started_ns) / 1e9;
    printf("{\"acked\": %llu, \"records_per_s\": %.0f, \"ack_p50_ms\": %.2f, \"ack_p99_ms\": %.2f, "
           "\"ack_p999_ms\": %.2f, \"commit_p50_ms\": %.2f}\n",
           (unsigned long long)l.acked, (double)l.acked / seconds,
           (double)histogram_quantile(&l.latency, 0.5) / 1e6,
           (double)histogram_quantile(&l.latency, 0.99) / 1e6,
           (double)histogram_quantile(&l.latency, 0.999) / 1e6,
           (double)histogram_quantile(&l.commit_latency, 0.5) / 1e6);
    rd_kafka_queue_destroy(l.results);
    rd_kafka_topic_destroy(l.topic);
    rd_kafka_destroy(l.kafka);
    free(l.values);
    return 0;
}
