#include "kafka_records.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stdlib.h>
#include <string.h>

#include <cmocka.h>

#include "base/crc32c.h"
#include "compress.h"

#define AT_CRC        17
#define AT_ATTRIBUTES 21
#define AT_MAX_TIME   35
#define BATCH_MAX     (32u << 20)

struct kafka_bytes make_batch(struct kafka_client *c, struct batch_spec spec)
{
    struct bytes out;
    struct batch_builder builder;
    int64_t now_ms = env_wall_ms(c->h->env);
    void *value = calloc(1, spec.value_size + 1);
    bytes_init(&out, BATCH_MAX);
    batch_begin(&builder, &out, spec.times != NULL ? spec.times[0] : now_ms);
    for (unsigned i = 0; i == 0 || i < spec.records; i++) {
        batch_add(&builder, spec.times != NULL ? spec.times[i] : now_ms, spec.key,
                  spec.key != NULL ? strlen(spec.key) : 0, value, spec.value_size);
    }
    if (spec.producer != 0) {
        builder.producer = (struct batch_producer){spec.producer, spec.epoch, spec.sequence, 0};
    }
    assert_true(batch_finish(&builder) > 0);
    if (spec.gzip) {
        compress_batch(ENCODER_GZIP, &out);
    }
    if (spec.without_max_time) {
        store_be64(out.data + AT_MAX_TIME, UINT64_MAX);
    }
    store_be32(out.data + AT_CRC, crc32c(0, out.data + AT_ATTRIBUTES, out.len - AT_ATTRIBUTES));
    struct kafka_bytes batch = {kafka_arena_copy(&c->arena, out.data, out.len), out.len};
    bytes_close(&out);
    free(value);
    return batch;
}

int64_t new_producer(struct kafka_client *c, unsigned node)
{
    struct kafka_init_producer_id_request request = {.producer_id = -1, .producer_epoch = -1};
    const struct kafka_init_producer_id_response *response =
        kafka_client_ask(c, node, KAFKA_API_INIT_PRODUCER_ID, 4, &request);
    assert_int_equal(response->error_code, KAFKA_NONE);
    assert_int_equal(response->producer_epoch, 0);
    assert_true(response->producer_id > 0);
    return response->producer_id;
}

bool is_leader_error(int16_t error)
{
    return error == KAFKA_NOT_LEADER_OR_FOLLOWER || error == KAFKA_NOT_ENOUGH_REPLICAS_AFTER_APPEND;
}

struct kafka_produce_request *produce_request(struct kafka_client *c, struct target to,
                                              int16_t acks, struct kafka_bytes batch)
{
    struct kafka_produce_request *request = kafka_new(&c->arena, KAFKA_TYPE(produce_request), 1);
    assert_true(KAFKA_ALLOC(&c->arena, request, topic_data, 1));
    assert_true(KAFKA_ALLOC(&c->arena, request->topic_data, partition_data, 1));
    request->acks = acks;
    request->timeout_ms = 60000;
    request->topic_data->name = to.topic;
    request->topic_data->partition_data->index = to.partition;
    request->topic_data->partition_data->records = batch;
    return request;
}

struct kafka_header send_produce(struct kafka_client *c, unsigned node, struct target to,
                                 int16_t acks, struct kafka_bytes batch)
{
    return kafka_client_send(c, node, KAFKA_API_PRODUCE, 9, produce_request(c, to, acks, batch));
}

struct kafka_produce_response_partition receive_produce(struct kafka_client *c, unsigned node,
                                                        struct kafka_header header)
{
    const struct kafka_produce_response *response = kafka_client_receive(c, node, header);
    assert_non_null(response);
    struct kafka_produce_response_partition result = response->responses[0].partition_responses[0];
    assert_true(result.error_code == KAFKA_NONE || result.base_offset == -1);
    return result;
}

struct kafka_produce_response_partition produce(struct kafka_client *c, struct target to,
                                                struct kafka_bytes batch)
{
    for (unsigned pauses = 0;; kafka_client_pause(&pauses)) {
        unsigned node = kafka_client_leader(c, to.topic, to.partition, NULL);
        struct kafka_produce_response_partition result =
            receive_produce(c, node, send_produce(c, node, to, -1, batch));
        if (!is_leader_error(result.error_code)) {
            return result;
        }
    }
}

int64_t store(struct kafka_client *c, struct target to, struct batch_spec spec)
{
    spec.producer = new_producer(c, kafka_client_leader(c, to.topic, to.partition, NULL));
    struct kafka_produce_response_partition result = produce(c, to, make_batch(c, spec));
    assert_int_equal(result.error_code, KAFKA_NONE);
    return result.base_offset;
}

struct kafka_fetch_request *fetch_request(struct kafka_client *c, struct target from,
                                          int64_t offset, int32_t bytes_max)
{
    struct kafka_fetch_request *request = kafka_new(&c->arena, KAFKA_TYPE(fetch_request), 1);
    assert_true(KAFKA_ALLOC(&c->arena, request, topics, 1));
    assert_true(KAFKA_ALLOC(&c->arena, request->topics, partitions, 1));
    request->max_bytes = bytes_max;
    request->topics->topic = from.topic;
    request->topics->partitions->partition = from.partition;
    request->topics->partitions->fetch_offset = offset;
    request->topics->partitions->partition_max_bytes = bytes_max;
    return request;
}

const struct kafka_fetch_response_partition *fetch_with(struct kafka_client *c, struct target from,
                                                        int version,
                                                        const struct kafka_fetch_request *request)
{
    for (unsigned pauses = 0;; kafka_client_pause(&pauses)) {
        unsigned node = kafka_client_leader(c, from.topic, from.partition, NULL);
        const struct kafka_fetch_response *response =
            kafka_client_ask(c, node, KAFKA_API_FETCH, version, request);
        if (!is_leader_error(response->responses->partitions->error_code)) {
            return response->responses->partitions;
        }
    }
}

struct kafka_fetch_response_partition fetch(struct kafka_client *c, struct target from,
                                            int64_t offset, int32_t bytes_max)
{
    return *fetch_with(c, from, 12, fetch_request(c, from, offset, bytes_max));
}

struct kafka_list_offsets_response_partition list_offset_at(struct kafka_client *c, unsigned node,
                                                            struct target of, int64_t time)
{
    struct kafka_list_offsets_request_partition partition = {of.partition, -1, time, 1};
    struct kafka_list_offsets_request_topic topic = {
        .name = of.topic, .partitions = &partition, .n_partitions = 1};
    struct kafka_list_offsets_request request = {.replica_id = -1, .topics = &topic, .n_topics = 1};
    const struct kafka_list_offsets_response *response =
        kafka_client_ask(c, node, KAFKA_API_LIST_OFFSETS, 7, &request);
    return response->topics[0].partitions[0];
}

struct kafka_list_offsets_response_partition list_offset(struct kafka_client *c, struct target of,
                                                         int64_t time)
{
    for (unsigned pauses = 0;; kafka_client_pause(&pauses)) {
        struct kafka_list_offsets_response_partition result =
            list_offset_at(c, kafka_client_leader(c, of.topic, of.partition, NULL), of, time);
        if (!is_leader_error(result.error_code)) {
            assert_int_equal(result.error_code, KAFKA_NONE);
            return result;
        }
    }
}

unsigned check_batches(struct kafka_bytes records, int64_t *ret_first, int64_t *ret_next)
{
    struct batch_info info = {0};
    unsigned n = 0;
    for (size_t at = 0; at < records.len; at += info.size, n++) {
        assert_int_equal(batch_check(records.data + at, records.len - at, &info, NULL), 0);
        if (n == 0) {
            *ret_first = info.base_offset.v;
        } else {
            assert_int_equal(info.base_offset.v, *ret_next);
        }
        *ret_next = info.base_offset.v + batch_offsets(&info);
    }
    return n;
}
