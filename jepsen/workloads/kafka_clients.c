#include "jepsen/workloads/kafka_clients.h"

#include <time.h>

#include "base/text/strbuf.h"

static double now_s(void)
{
    struct timespec t;
    (void)clock_gettime(CLOCK_MONOTONIC, &t);
    return (double)t.tv_sec + (double)t.tv_nsec / 1e9;
}

int kafka_clients_open(struct kafka_clients *all, struct run *run, struct error *err)
{
    const struct hosts *h = run_hosts(run);
    char path[512];
    struct strbuf brokers = strbuf_over(all->brokers, sizeof(all->brokers));
    for (unsigned i = 0; i < h->n_log; i++) {
        strbuf_printf(&brokers, "%s%s:%d", i > 0 ? "," : "", h->at[i].address, HOST_PORT_KAFKA);
    }
    (void)snprintf(path, sizeof(path), "%s/librdkafka.log", run_dir(run));
    all->began_s = now_s() - (double)history_now_ns(run_history(run)) / 1e9;
    all->log = fopen(path, "we");
    return all->log == NULL ? error_set(err, WEIR_EIO, "%.200s can't be written", path) : 0;
}

void kafka_clients_close(struct kafka_clients *all)
{
    (void)fclose(all->log);
}

void kafka_clients_log(const struct kafka_clients *all, const rd_kafka_t *kafka, int level,
                       const char *facility, const char *text)
{
    (void)fprintf(all->log, "%.3f %s %d %s %s\n", now_s() - all->began_s, rd_kafka_name(kafka),
                  level, facility, text);
}

static int configure(rd_kafka_conf_t *conf, const char *const *pairs, struct error *err)
{
    char why[200];
    for (; pairs[0] != NULL; pairs += 2) {
        if (rd_kafka_conf_set(conf, pairs[0], pairs[1], why, sizeof(why)) != RD_KAFKA_CONF_OK) {
            return error_set(err, WEIR_ECONFIG, "librdkafka: %s", why);
        }
    }
    return 0;
}

static int client_open(const struct kafka_clients *all, rd_kafka_type_t type, rd_kafka_conf_t *conf,
                       const char *const *pairs, rd_kafka_t **ret_kafka, struct error *err)
{
    const char *const common[] = {"bootstrap.servers",
                                  all->brokers,
                                  "socket.timeout.ms",
                                  "3000",
                                  "socket.connection.setup.timeout.ms",
                                  "3000",
                                  "reconnect.backoff.max.ms",
                                  "500",
                                  "topic.metadata.refresh.interval.ms",
                                  "2000",
                                  NULL};
    static const char *const producer[] = {"linger.ms", "0", "message.timeout.ms", "5000", NULL};
    char why[200];
    int rv = configure(conf, common, err);
    if (rv == 0 && type == RD_KAFKA_PRODUCER) {
        rv = configure(conf, producer, err);
    }
    rv = rv == 0 ? configure(conf, pairs, err) : rv;
    if (rv == 0) {
        *ret_kafka = rd_kafka_new(type, conf, why, sizeof(why));
        rv = *ret_kafka == NULL ? error_set(err, WEIR_ECONFIG, "librdkafka: %s", why) : 0;
    }
    if (rv != 0) {
        rd_kafka_conf_destroy(conf);
    }
    return rv;
}

int kafka_producer_open(const struct kafka_clients *all, rd_kafka_conf_t *conf,
                        const char *const *pairs, rd_kafka_t **ret_kafka, struct error *err)
{
    return client_open(all, RD_KAFKA_PRODUCER, conf, pairs, ret_kafka, err);
}

int kafka_consumer_open(const struct kafka_clients *all, rd_kafka_conf_t *conf, const char *group,
                        rd_kafka_t **ret_kafka, struct error *err)
{
    char session[16];
    (void)snprintf(session, sizeof(session), "%d", LOG_SESSION_MS);
    const char *const pairs[] = {"group.id",
                                 group,
                                 "isolation.level",
                                 "read_committed",
                                 "enable.auto.commit",
                                 "false",
                                 "auto.offset.reset",
                                 "earliest",
                                 "check.crcs",
                                 "true",
                                 "session.timeout.ms",
                                 session,
                                 "heartbeat.interval.ms",
                                 "500",
                                 "fetch.wait.max.ms",
                                 "100",
                                 "fetch.error.backoff.ms",
                                 "100",
                                 NULL};
    int rv = client_open(all, RD_KAFKA_CONSUMER, conf, pairs, ret_kafka, err);
    if (rv == 0) {
        (void)rd_kafka_poll_set_consumer(*ret_kafka);
    }
    return rv;
}

rd_kafka_error_t *kafka_send(rd_kafka_t *kafka, uint32_t key, const char *text, size_t n,
                             void *data)
{
    const rd_kafka_vu_t fields[] = {
        {.vtype = RD_KAFKA_VTYPE_TOPIC, .u.cstr = LOG_TOPIC},
        {.vtype = RD_KAFKA_VTYPE_PARTITION, .u.i32 = (int32_t)key},
        {.vtype = RD_KAFKA_VTYPE_MSGFLAGS, .u.i = RD_KAFKA_MSG_F_COPY},
        {.vtype = RD_KAFKA_VTYPE_VALUE, .u.mem = {(void *)(uintptr_t)text, n}},
        {.vtype = RD_KAFKA_VTYPE_OPAQUE, .u.ptr = data},
    };
    return rd_kafka_produceva(kafka, fields, sizeof(fields) / sizeof(fields[0]));
}

static int failed(rd_kafka_resp_err_t code, struct error *err)
{
    if (code == RD_KAFKA_RESP_ERR_NO_ERROR) {
        return 0;
    }
    return error_set(err, WEIR_EINVAL, "librdkafka: %s", rd_kafka_err2str(code));
}

int kafka_assign(rd_kafka_t *kafka, unsigned mask, int64_t offset, struct error *err)
{
    rd_kafka_topic_partition_list_t *keys = rd_kafka_topic_partition_list_new(LOG_KEYS);
    for (int32_t k = 0; k < LOG_KEYS; k++) {
        if ((mask >> k & 1) != 0) {
            rd_kafka_topic_partition_list_add(keys, LOG_TOPIC, k)->offset = offset;
        }
    }
    rd_kafka_resp_err_t code = rd_kafka_assign(kafka, keys);
    rd_kafka_topic_partition_list_destroy(keys);
    return failed(code, err);
}

int kafka_subscribe(rd_kafka_t *kafka, struct error *err)
{
    rd_kafka_topic_partition_list_t *topics = rd_kafka_topic_partition_list_new(1);
    (void)rd_kafka_topic_partition_list_add(topics, LOG_TOPIC, RD_KAFKA_PARTITION_UA);
    rd_kafka_resp_err_t code = rd_kafka_subscribe(kafka, topics);
    rd_kafka_topic_partition_list_destroy(topics);
    return failed(code, err);
}
