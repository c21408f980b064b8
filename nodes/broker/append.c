#include "nodes/broker/append.h"

#include <string.h>

#include "base/logging.h"
#include "nodes/broker/broker_priv.h"
#include "proto/event_topics.h"

#define ATTRIBUTE_APPEND_TIME 8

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
    return 0;
}

/* Weir stamps its batches of events with their offset, and does not number them. */
static int check_events(const struct replica *r, const struct batch_info *info, struct error *err)
{
    if (info->attributes != ATTRIBUTE_APPEND_TIME || info->producer_id >= 0) {
        return error_set(err, WEIR_EINVAL, "topic %s is written by Weir only", r->topic->name);
    }
    return 0;
}

/* Rejects batches that only brokers or later versions may write. */
static int check_batch(const struct replica *r, const void *data, size_t n,
                       struct batch_info *ret_info, struct error *err)
{
    uint32_t max = (r->broker->config->log_batch_kib_max << 10) + BROKER_BATCH_EXTRA;
    if (n > max) {
        return error_set(err, WEIR_ETOOBIG, "batch of %zu bytes, limit %u", n,
                         max);
    }
    int rv = batch_check(data, n, ret_info, err);
    if (rv != 0) {
        return rv;
    }
    if (ret_info->size != n) {
        return error_set(err, WEIR_EINVAL, "%zu extra bytes after a batch of %u",
                         n - ret_info->size, ret_info->size);
    }
    if (event_topic_source(r->topic->name) != NULL) {
        return check_events(r, ret_info, err);
    }
    if (ret_info->record_count != batch_offsets(ret_info)) { /* only compaction removes records */
        return error_set(err, WEIR_EINVAL, "%u records, last offset delta %d",
                         ret_info->record_count, ret_info->last_offset_delta);
    }
    if (ret_info->producer_id >= 0 &&
        (ret_info->producer_epoch < 0 || ret_info->base_sequence < 0)) {
        return error_set(err, WEIR_EINVAL, "producer %lld with epoch %d and sequence %d",
                         (long long)ret_info->producer_id, ret_info->producer_epoch,
                         ret_info->base_sequence);
    }
    if ((ret_info->attributes & ~ATTRIBUTE_APPEND_TIME) != 0) {
        return error_set(
            err, WEIR_EINVAL,
            "batch attributes %#x: compressed, transactional and control batches are not supported",
            ret_info->attributes);
    }
    return 0;
}

int append_check(const struct replica *r, const void *data, size_t n, const char *peer,
                 const char *name, struct batch_info *ret_info, struct error *err)
{
    int rv = check_batch(r, data, n, ret_info, err);
    if (rv != 0) {
        metric_add(r->broker->metrics.invalid, 1);
        log_warn("batch_invalid", "peer=%s name=\"%s\" topic=%s partition=%u reason=\"%s\"", peer,
                 name, r->topic->name, r->partition, err->text);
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
        metric_add(b->metrics.records, req->repeated ? 0 : a->records);
        metric_add(b->metrics.bytes, req->repeated ? 0 : a->bytes);
        metric_observe_us(b->metrics.produce_us, (env_now_ns(b->env) - a->started_ns) / 1000u);
    }
    a->cb(a, status);
}

static void on_confirmed(struct group_read *req, int status)
{
    struct append *a = req->data;
    metric_add(a->replica->broker->metrics.refused, 1);
    a->cb(a, status == 0 ? WEIR_ESEQUENCE : status);
}

int append_start(struct append *a, struct replica *r, const void *batch,
                 const struct batch_info *info, append_cb cb, struct error *err)
{
    struct broker *b = r->broker;
    if (event_topic_source(r->topic->name) != NULL &&
        info->base_offset.v != partition_end_offset(group_partition(r->group)).v) {
        return error_set(err, WEIR_EFENCED, "another node has written these events");
    }
    if (b->inflight_bytes > 0 && b->inflight_bytes + info->size > b->inflight_bytes_max) {
        return error_set(err, WEIR_EBUSY, "too much uncommitted data on this node; try again");
    }
    a->propose.data = a;
    a->confirm.data = a;
    a->replica = r;
    a->cb = cb;
    a->started_ns = env_now_ns(b->env);
    a->bytes = 0;
    a->records = info->record_count;
    int rv = group_propose(r->group, &a->propose, batch, info->size, on_committed);
    if (rv == 0) {
        a->bytes = info->size;
        b->inflight_bytes += info->size;
    } else if (rv == WEIR_ESEQUENCE) {
        /* A deposed leader lacks the batches that its successor has stored. The error ends the
         * client's sequence, so a majority confirms the leadership first. */
        rv = group_read_index(r->group, &a->confirm, on_confirmed);
    } else if (rv == WEIR_ENOSPC) {
        rv = space_refusal(r);
    }
    return rv == 0 ? 0 : error_set(err, rv, "%s", error_name(rv));
}
