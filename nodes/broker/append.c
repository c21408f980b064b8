#include "nodes/broker/append.h"

#include <stdlib.h>
#include <string.h>

#include "base/logging.h"
#include "log/records/entry.h"
#include "nodes/broker/groups/coordinator_priv.h"
#include "nodes/broker/losses.h"
#include "proto/event_topics.h"

#define COMPLAINT_NS 1000000000u /* between two lines about invalid batches */

/* --- Checks --- */

int append_check_replica(const struct replica *r, struct error *err)
{
    if (strcmp(r->topic->name, CONFIG_TOPIC_GROUPS) == 0) {
        return error_set(err, WEIR_EINVAL, "topic groups is written by brokers only");
    }
    if (r->group == NULL || r->failed[0] != '\0') {
        return error_set(err, WEIR_EUNAVAILABLE, "%s", replica_trouble(r));
    }
    if (!group_is_leader(r->group)) {
        return error_set(err, WEIR_ENOTLEADER, "%s", error_name(WEIR_ENOTLEADER));
    }
    return losses_check_append(r, err);
}

/* Weir stamps its batches of events with their offset, and does not number them. They have gaps. */
static int check_events(struct append *a, const struct replica *r, const void *data, size_t n,
                        struct error *err)
{
    struct batch_info *info = &a->summary.info;
    int rv = batch_check(data, n, info, err);
    if (rv == 0 && (info->size != n || info->attributes != BATCH_ATTRIBUTE_APPEND_TIME ||
                    info->producer_id >= 0)) {
        return error_set(err, WEIR_EINVAL, "topic %s is written by Weir only", r->topic->name);
    }
    return rv;
}

static int check_times(const struct batch_summary *s, const struct replica *r, struct error *err)
{
    const int64_t *settings = r->topic->settings.values;
    int64_t now_ms = clocks_now_ms(r->broker);
    if (s->max_timestamp_ms == BATCH_NO_TIME && s->min_timestamp_ms == BATCH_NO_TIME) {
        return 0;
    }
    if (s->max_timestamp_ms > now_ms &&
        s->max_timestamp_ms - now_ms > settings[TOPIC_TIMESTAMP_AFTER_MAX_MS]) {
        return error_set(err, WEIR_ERANGE, "timestamp %lld exceeds message.timestamp.after.max.ms",
                         (long long)s->max_timestamp_ms);
    }
    if (s->min_timestamp_ms < now_ms - settings[TOPIC_TIMESTAMP_BEFORE_MAX_MS]) {
        return error_set(err, WEIR_ERANGE, "timestamp %lld exceeds message.timestamp.before.max.ms",
                         (long long)s->min_timestamp_ms);
    }
    return 0;
}

bool append_needs_codec(const struct topic *topic, const void *data, size_t n)
{
    struct batch_info header;
    return topic->has_codec && n <= topic->batch_bytes_max &&
           batch_parse(data, n, &header, NULL) == 0 &&
           batch_codec_of(&header) != topic->compression.codec;
}

bool append_plan_codec(struct append *a, const struct topic *topic, const void *data, size_t n,
                       struct bytes *room)
{
    if (!append_needs_codec(topic, data, n)) {
        return false;
    }
    bytes_init(room, 2 * (size_t)BATCH_PLAIN_MAX); /* compressors reserve for the worst case */
    a->compression = topic->compression;
    a->converted = room;
    return true;
}

int append_read(struct append *a, const void *data, size_t n, size_t plain_max, struct error *err)
{
    int rv = batch_validate(data, n, plain_max, &a->summary, err);
    if (rv == 0 && a->converted != NULL) {
        rv = batch_compress(data, n, a->compression, a->converted, err);
    }
    a->is_read = rv == 0;
    return rv;
}

static bool is_transactional(const struct append *a)
{
    return (a->summary.info.attributes & BATCH_ATTRIBUTE_TRANSACTIONAL) != 0;
}

static int check_transaction(const struct append *a, const struct replica *r, struct error *err)
{
    const struct batch_info *info = &a->summary.info;
    if (r->topic->own) {
        return error_set(err, WEIR_EINVAL, "topic %s takes no transactions", r->topic->name);
    }
    if (a->transactional_id == NULL || !group_name_valid(a->transactional_id) ||
        info->producer_id < 0 || info->producer_epoch < 0 || info->base_sequence < 0) {
        return error_set(err, WEIR_EINVAL,
                         "a transactional batch needs a transactional id and a producer");
    }
    return 0;
}

static int check_batch(struct append *a, const struct replica *r, const void *data, size_t n,
                       const struct append_client *client, struct error *err)
{
    const struct topic *topic = r->topic;
    const struct batch_summary *s = &a->summary;
    if (n > topic->batch_bytes_max) {
        return error_set(err, WEIR_ETOOBIG, "batch of %zu bytes, limit %u", n,
                         topic->batch_bytes_max);
    }
    if (event_topic_source(topic->name) != NULL) {
        return check_events(a, r, data, n, err);
    }
    /* Only Kafka's port decompresses off the loop. */
    struct batch_info header;
    if (!client->is_kafka && batch_parse(data, n, &header, NULL) == 0 &&
        batch_codec_of(&header) != BATCH_CODEC_NONE) {
        return error_set(err, WEIR_EINVAL, "compressed batches need Kafka's protocol");
    }
    int rv = a->is_read ? 0 : append_read(a, data, n, BATCH_PLAIN_MAX, err);
    if (rv == 0 && is_transactional(a)) {
        rv = check_transaction(a, r, err);
    }
    if (rv != 0) {
        return rv;
    }
    if (a->converted != NULL && a->converted->len > topic->batch_bytes_max) {
        return error_set(err, WEIR_ETOOBIG, "batch of %zu bytes with the topic's codec, limit %u",
                         a->converted->len, topic->batch_bytes_max);
    }
    a->options = (struct propose_options){
        .keeps_times = client->has_times && !topic->append_time && !entry_asks_append_time(data),
        .max_timestamp_ms = s->max_timestamp_ms,
    };
    if (topic->own && !batch_is_basic(s)) {
        return error_set(err, WEIR_EINVAL, "topic %s takes no compressed batches", topic->name);
    }
    if ((a->options.keeps_times || !batch_is_basic(s)) &&
        !cluster_has_open_log(&r->broker->cluster_view.cluster)) {
        return error_set(err, WEIR_EVERSION,
                         "timestamps and compression need this version on all nodes");
    }
    if (client->is_kafka && topic->compact && s->has_keyless) {
        return error_set(err, WEIR_EINVAL, "a record without a key in the compacted topic %s",
                         topic->name);
    }
    return a->options.keeps_times ? check_times(s, r, err) : 0;
}

void append_refuse(const struct replica *r, const struct append_client *client, const char *reason)
{
    metric_add(r->broker->metrics.invalid, 1);
    if (log_throttle_pass(&r->broker->invalid_batches, env_now_ns(r->broker->env), COMPLAINT_NS)) {
        log_warn("batch_invalid", "peer=%s name=\"%s\" topic=%s partition=%u reason=\"%s\"",
                 client->peer, client->name, r->topic->name, r->partition, reason);
    }
}

int append_check(struct append *a, const struct replica *r, const void *data, size_t n,
                 const struct append_client *client, struct error *err)
{
    int rv = check_batch(a, r, data, n, client, err);
    if (rv != 0) {
        append_refuse(r, client, err->text);
    }
    return rv;
}

/* --- Proposing --- */

static void on_committed(struct group_propose *req, int status)
{
    struct append *a = req->data;
    struct broker *b = a->replica->broker;
    b->inflight_bytes -= a->bytes;
    if (status == 0) {
        metric_add(b->metrics.repeated, req->repeated);
        metric_add(b->metrics.records, req->repeated ? 0 : a->summary.info.record_count);
        metric_add(b->metrics.bytes, req->repeated ? 0 : a->bytes);
        metric_observe_us(b->metrics.produce_us, (env_now_ns(b->env) - a->started_ns) / 1000u);
    }
    a->cb(a, status);
}

static void on_confirmed(struct group_read *req, int status)
{
    struct append *a = req->data;
    a->replica->broker->inflight_bytes -= a->bytes;
    metric_add(a->replica->broker->metrics.refused, 1);
    a->cb(a, status == 0 ? WEIR_ESEQUENCE : status);
}

static int propose(struct append *a, const void *batch)
{
    struct replica *r = a->replica;
    int rv = group_propose_with(r->group, &a->propose, batch, a->bytes, &a->options, on_committed);
    if (rv == WEIR_ESEQUENCE) {
        /* A deposed leader lacks the batches that its successor has stored. The error ends the
         * client's sequence, so a majority confirms the leadership first. */
        return group_read_index(r->group, &a->confirm, on_confirmed);
    }
    if (rv == WEIR_EEXISTS) {
        a->refusal = TXN_WRONG_PHASE;
        return WEIR_EFENCED;
    }
    return rv == WEIR_ENOSPC ? space_refusal(r) : rv;
}

/* A batch that waits for the coordinator of its transaction. */
struct held {
    struct txn_waiter waiter;
    struct append *append;
    struct groups_part *asked;
    uint8_t batch[];
};

static int on_verified(struct txn_waiter *waiter, int status, uint64_t serial)
{
    struct held *held = container_of(waiter, struct held, waiter);
    struct append *a = held->append;
    held->asked->held_bytes -= a->bytes;
    held->asked->coordinator->txns.held_bytes -= a->bytes;
    a->options.serial = serial;
    int rv = status != 0 ? status : propose(a, held->batch);
    free(held);
    if (rv > 0) {
        a->refusal = (enum txn_refusal)rv;
        on_committed(&a->propose, WEIR_EFENCED);
    } else if (rv < 0) {
        on_committed(&a->propose, rv == WEIR_ETIMEOUT ? WEIR_EBUSY : rv);
    }
    return rv;
}

/* A silent coordinator must leave room for the producers of other coordinators, and half of the
 * shard's budget for batches that need none. */
static bool may_hold(const struct groups_part *asked, size_t bytes)
{
    const struct coordinator *co = asked->coordinator;
    return co->txns.held_bytes == 0 ||
           group_share_allows(asked->held_bytes, co->txns.held_bytes, bytes,
                              co->broker->inflight_bytes_max / 2);
}

static int hold(struct append *a, const void *batch)
{
    const struct batch_info *info = &a->summary.info;
    const struct txn_claim claim = {.id = a->transactional_id,
                                    .producer = {info->producer_id, info->producer_epoch},
                                    .adds = a->adds_partition};
    struct groups_part *asked = part_of(a->replica->broker->coordinator, claim.id);
    if (!may_hold(asked, a->bytes)) {
        return WEIR_EBUSY;
    }
    struct held *held = malloc(sizeof(*held) + a->bytes);
    if (held == NULL) {
        return WEIR_ENOMEM;
    }
    held->append = a;
    held->asked = asked;
    memcpy(held->batch, batch, a->bytes);
    int rv = txn_verify(a->replica, &claim, &held->waiter, on_verified);
    if (rv != 0) {
        free(held);
        return rv;
    }
    asked->held_bytes += a->bytes;
    asked->coordinator->txns.held_bytes += a->bytes;
    return 0;
}

static int propose_or_hold(struct append *a, const void *batch)
{
    if (append_is_waiting(a->replica, a->summary.info.producer_id)) {
        return is_transactional(a) ? hold(a, batch) : WEIR_EBUSY;
    }
    int rv = propose(a, batch);
    return rv == WEIR_ENOTFOUND ? hold(a, batch) : rv;
}

bool append_is_waiting(const struct replica *r, int64_t producer_id)
{
    return txn_is_verifying(r, producer_id);
}

/* A backlog of other topics must not keep out the parts of live video. */
static bool has_room(const struct replica *r, uint32_t size)
{
    const struct broker *b = r->broker;
    uint64_t bytes = b->inflight_bytes + size, max = b->inflight_bytes_max;
    if (b->inflight_bytes == 0 || bytes <= max) {
        return true;
    }
    return space_reserve_is_for(r->topic->name) && bytes <= max + max / 4;
}

int append_start(struct append *a, struct replica *r, const void *batch, append_cb cb,
                 struct error *err)
{
    const struct batch_info *info = &a->summary.info;
    struct broker *b = r->broker;
    uint32_t size = info->size;
    if (a->converted != NULL) {
        batch = a->converted->data;
        size = (uint32_t)a->converted->len;
    }
    if (event_topic_source(r->topic->name) != NULL &&
        info->base_offset.v != partition_end_offset(group_partition(r->group)).v) {
        return error_set(err, WEIR_EFENCED, "another node has written these events");
    }
    if (!has_room(r, size)) {
        return error_set(err, WEIR_EBUSY, "too much uncommitted data on this node; try again");
    }
    a->propose.data = a;
    a->confirm.data = a;
    a->replica = r;
    a->cb = cb;
    a->started_ns = env_now_ns(b->env);
    a->bytes = size;
    int rv = propose_or_hold(a, batch);
    if (rv != 0) {
        a->bytes = 0;
        return error_set(err, rv, "%s",
                         a->refusal != 0 ? "the producer has an open transaction" : error_name(rv));
    }
    b->inflight_bytes += size;
    return 0;
}

int64_t append_record_time_ms(const struct append *a)
{
    if (a->options.keeps_times) {
        return -1;
    }
    if (!a->propose.repeated || a->replica->group == NULL) {
        return a->propose.append_ms;
    }
    int64_t ms = partition_time_at(group_partition(a->replica->group), a->propose.base);
    return ms > 0 ? ms : -1;
}
