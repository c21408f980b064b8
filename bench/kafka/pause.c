/* An idempotent producer with librdkafka's defaults sends about 1,000 records a second, to the
 * partitions in turn. It prints "ready" when each has answered, and ends with its input. Then it
 * prints the longest time that a record waited for its acknowledgement, in ms.
 *
 * usage: kafka_pause BROKERS TOPIC PARTITIONS [DEBUG_CONTEXTS] */
#include <err.h>
#include <librdkafka/rdkafka.h>
#include <poll.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/param.h>
#include <unistd.h>

#define FLUSH_MS 30000

static int64_t longest_us;

static void on_result(rd_kafka_t *kafka, const rd_kafka_message_t *record, void *data)
{
    (void)kafka;
    (void)data;
    if (record->err != RD_KAFKA_RESP_ERR_NO_ERROR) {
        errx(1, "a record was refused: %s", rd_kafka_err2str(record->err));
    }
    longest_us = MAX(longest_us, rd_kafka_message_latency(record));
}

static rd_kafka_t *open_producer(const char *brokers, const char *debug)
{
    const char *const properties[][2] = {
        {"bootstrap.servers", brokers}, {"enable.idempotence", "true"}, {"debug", debug}};
    char why[256];
    rd_kafka_conf_t *conf = rd_kafka_conf_new();
    for (size_t i = 0; i < sizeof(properties) / sizeof(properties[0]); i++) {
        const char *name = properties[i][0], *value = properties[i][1];
        if (value[0] != '\0' && rd_kafka_conf_set(conf, name, value, why, sizeof(why)) != 0) {
            errx(1, "%s", why);
        }
    }
    rd_kafka_conf_set_dr_msg_cb(conf, on_result);
    rd_kafka_t *kafka = rd_kafka_new(RD_KAFKA_PRODUCER, conf, why, sizeof(why));
    if (kafka == NULL) {
        errx(1, "%s", why);
    }
    return kafka;
}

static void send_record(rd_kafka_topic_t *topic, int32_t partition)
{
    static char value[100];
    if (rd_kafka_produce(topic, partition, 0, value, sizeof(value), NULL, 0, NULL) != 0) {
        errx(1, "a record was not sent: %s", rd_kafka_err2str(rd_kafka_last_error()));
    }
}

static void flush(rd_kafka_t *kafka)
{
    if (rd_kafka_flush(kafka, FLUSH_MS) != RD_KAFKA_RESP_ERR_NO_ERROR) {
        errx(1, "records were not acknowledged");
    }
}

int main(int argc, char **argv)
{
    int32_t partitions = argc >= 4 ? (int32_t)strtol(argv[3], NULL, 10) : 0;
    if (partitions <= 0) {
        errx(2, "usage: BROKERS TOPIC PARTITIONS [DEBUG_CONTEXTS]");
    }
    rd_kafka_t *kafka = open_producer(argv[1], argc > 4 ? argv[4] : "");
    rd_kafka_topic_t *topic = rd_kafka_topic_new(kafka, argv[2], NULL);
    if (topic == NULL) {
        errx(1, "the topic's name is invalid");
    }
    for (int32_t i = 0; i < partitions; i++) {
        send_record(topic, i);
    }
    flush(kafka);
    longest_us = 0;
    setlinebuf(stdout);
    printf("ready\n");
    struct pollfd input = {.fd = STDIN_FILENO, .events = POLLIN};
    for (int32_t i = 0; poll(&input, 1, 1) == 0; i = (i + 1) % partitions) {
        send_record(topic, i);
        (void)rd_kafka_poll(kafka, 0);
    }
    flush(kafka);
    printf("%.1f\n", (double)longest_us / 1000);
    rd_kafka_topic_destroy(topic);
    rd_kafka_destroy(kafka);
    return 0;
}
