/* Calls between coordinators and the leaders of partitions. Both may be repeated at any time. */
#include <assert.h>
#include <stdlib.h>
#include <string.h>

#include "nodes/broker/cluster/packs.h"
#include "nodes/broker/groups/coordinator_priv.h"
#include "proto/groups.pb-c.h"

#define SERVED_MAX 32768U

struct served {
    struct broker *broker;
    struct meta_caller caller;
    Weir__TransactionCall *call;
    struct txn_partition partition;
    union {
        struct txn_request request;
        struct group_marker marker;
    };
};

bool txn_is_supported(const struct broker *b)
{
    /* Without `meta`, the links tell: packs and transactions have the same level. */
    return cluster_has_level(&b->cluster_view.cluster, 2) && packs_support(b) == PACKS_EVERYWHERE;
}

struct txn_partition txn_partition_of_group(struct broker *b, const char *group)
{
    return (struct txn_partition){.topic = CONFIG_TOPIC_GROUPS,
                                  .index = part_of(b->coordinator, group)->index};
}

struct replica *txn_replica_of(struct broker *b, const struct txn_partition *p)
{
    const struct topic *topic = broker_topic(b, p->topic);
    return topic != NULL && topic->number == p->number ? topic_replica(topic, p->index) : NULL;
}

int txn_call(const struct replica *to, struct meta_request *req, enum meta_kind kind,
             const Weir__TransactionCall *m, meta_request_cb cb)
{
    uint8_t body[TXN_CALL_BYTES_MAX];
    assert(weir__transaction_call__get_packed_size(m) <= sizeof(body));
    size_t len = weir__transaction_call__pack(m, body);
    return meta_request_call(to, req, kind, body, len, TXN_WAIT_MS, cb);
}

/* --- Serving --- */

/* After any error but a full disk, the caller asks again. */
static void answer(struct served *s, int status, uint64_t serial)
{
    uint8_t body[TXN_CALL_BYTES_MAX];
    Weir__TransactionCall m = WEIR__TRANSACTION_CALL__INIT;
    struct error err = {0};
    if (status < 0) {
        err.code = status == WEIR_ENOSPC ? status : WEIR_ENOTLEADER;
    } else {
        m.refusal = (uint32_t)status;
        m.serial = serial;
        m.ends = s->call->ends;
    }
    meta_request_answer(s->broker, &s->caller, &err, 0, body,
                        weir__transaction_call__pack(&m, body));
    assert(s->broker->coordinator->txns.n_calls > 0);
    s->broker->coordinator->txns.n_calls--;
    weir__transaction_call__free_unpacked(s->call, NULL);
    free(s);
}

static void on_verified(struct txn_request *request, int status)
{
    answer(request->data, status, request->serial);
}

static enum txn_verb verb_of(const Weir__TransactionCall *m)
{
    if (m->ends) {
        return m->commits ? TXN_COMMIT : TXN_ABORT;
    }
    return m->adds ? TXN_ADD : TXN_VERIFY;
}

static int serve_verification(struct served *s)
{
    s->request = (struct txn_request){
        .data = s,
        .command = {.verb = verb_of(s->call),
                    .serial = s->call->serial,
                    .producer = {s->call->producer_id, (int16_t)s->call->epoch},
                    .partitions = &s->partition,
                    .n_partitions = 1},
    };
    return txn_submit(s->broker, s->call->id, &s->request, on_verified);
}

static void on_marker_committed(struct group_marker *marker, int status)
{
    answer(marker->data, status, 0);
}

static void on_offsets_ended(void *data, int status)
{
    answer(data, status, 0);
}

static int serve_marker(struct served *s)
{
    struct replica *r = txn_replica_of(s->broker, &s->partition);
    const struct marker marker = {.producer_id = s->call->producer_id,
                                  .epoch = (int16_t)s->call->epoch,
                                  .serial = s->call->serial,
                                  .commits = s->call->commits != 0,
                                  .coordinator_epoch = (int32_t)(s->call->term & INT32_MAX)};
    if (r == NULL || r->group == NULL || r->failed[0] != '\0') {
        return WEIR_ENOTLEADER;
    }
    txn_verify_again(r, marker.producer_id);
    if (strcmp(r->topic->name, CONFIG_TOPIC_GROUPS) == 0) {
        return txn_end_offsets(&s->broker->coordinator->parts[r->partition], &marker,
                               on_offsets_ended, s);
    }
    s->marker.data = s;
    return group_propose_marker(r->group, &s->marker, &marker, on_marker_committed);
}

static int serve(struct served *s, enum meta_kind kind)
{
    const Weir__TransactionCall *m = s->call;
    if (m == NULL || m->topic[0] == '\0' || strlen(m->topic) >= TOPIC_NAME_MAX) {
        return WEIR_EPROTO;
    }
    s->partition = (struct txn_partition){m->topic, m->number, m->partition};
    return kind == META_TXN_VERIFY ? serve_verification(s) : serve_marker(s);
}

void txn_serve_call(struct broker *b, const struct meta_caller *caller, enum meta_kind kind,
                    const void *body, size_t len)
{
    struct txn_shard *shard = &b->coordinator->txns;
    struct served *s = !b->stopping && shard->n_calls < SERVED_MAX ? calloc(1, sizeof(*s)) : NULL;
    if (s == NULL) {
        return; /* it is sent again */
    }
    shard->n_calls++;
    s->broker = b;
    s->caller = *caller;
    s->call = weir__transaction_call__unpack(NULL, len, body);
    int rv = serve(s, kind);
    if (rv != 0) {
        answer(s, rv, 0);
    }
}
