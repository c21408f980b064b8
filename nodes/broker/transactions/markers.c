/* Sends the markers of one transaction in parallel, and repeats each until it is confirmed. A
 * marker that has failed waits for the next pass, so that it keeps no call from the others. */
#include <assert.h>
#include <stdlib.h>
#include <sys/param.h>

#include "nodes/broker/groups/coordinator_priv.h"
#include "proto/groups.pb-c.h"

#define CALLS_MAX   256U /* at a time */
#define RETRY_US    100000U
#define COMPLAIN_NS 10000000000U
#define ELECTION_NS 5000000000U

struct call {
    struct meta_request request;
    struct txn_partition partition;
    bool is_sent;
};

struct txn_markers {
    struct groups_part *part;
    struct txn txn; /* with the partitions that are neither confirmed nor in a call */
    uint64_t started_ns;
    uint32_t cursor, n_missing;
    struct env_timer retry;
    bool is_retrying, has_passed_all;
    void (*done)(void *data);
    void *data;
    uint32_t n_calls;
    struct call calls[];
};

static void on_answer(struct meta_request *request, const struct error *err, const uint8_t *reply,
                      size_t len);
static void on_retry(struct env_timer *timer);

static void retry_later(struct txn_markers *all)
{
    if (!all->is_retrying) {
        all->is_retrying = true;
        env_timer_start(&all->retry, RETRY_US, on_retry);
    }
}

static void complain(struct txn_markers *all, const struct call *call, int code)
{
    uint64_t now_ns = env_now_ns(all->part->coordinator->broker->env);
    bool may_be_election = code == WEIR_EUNAVAILABLE && now_ns - all->started_ns < ELECTION_NS;
    if (!may_be_election && log_throttle_pass(&all->part->refusals, now_ns, COMPLAIN_NS)) {
        log_warn("transaction_marker_waits", "id=" LOG_Q " topic=%s partition=%u reason=\"%s\"",
                 all->txn.id, call->partition.topic, call->partition.index, error_name(code));
    }
}

static int send_marker(struct txn_markers *all, struct call *call)
{
    const struct replica *r = txn_replica_of(all->part->coordinator->broker, &call->partition);
    Weir__TransactionCall m = WEIR__TRANSACTION_CALL__INIT;
    if (r == NULL) {
        return WEIR_ENOTFOUND;
    }
    struct partition_route route;
    replica_route(r, &route);
    if (route.leader.node_id == 0) {
        return WEIR_EUNAVAILABLE; /* the call would only wait */
    }
    m.topic = unconst(call->partition.topic);
    m.number = call->partition.number;
    m.partition = call->partition.index;
    m.producer_id = all->txn.marker.id;
    m.epoch = (uint32_t)all->txn.marker.epoch;
    m.serial = all->txn.serial;
    m.commits = all->txn.phase == TXN_COMMITTING;
    m.term = all->part->term;
    call->request.data = all;
    return txn_call(r, &call->request, META_TXN_MARKER, &m, on_answer);
}

/* Gives a free call the next partition of this pass that can be asked. */
static void use_call(struct txn_markers *all, struct call *call)
{
    struct txn_partition *p = &call->partition;
    while (!call->is_sent && txn_next_partition(&all->txn, &all->cursor, p)) {
        bool is_deleted = topic_standing(all->part, p->topic, p->number) == OFFSET_STALE;
        int rv = is_deleted ? 0 : send_marker(all, call);
        if (rv != 0) {
            complain(all, call, rv);
            continue;
        }
        txn_set_partition(&all->txn, p, false);
        all->n_missing -= is_deleted;
        call->is_sent = !is_deleted;
    }
    if (!call->is_sent && all->txn.n_partitions > 0) {
        all->has_passed_all = true;
        retry_later(all);
    }
}

static void use_calls(struct txn_markers *all)
{
    for (uint32_t i = 0; i < all->n_calls; i++) {
        use_call(all, &all->calls[i]);
    }
}

static void on_retry(struct env_timer *timer)
{
    struct txn_markers *all = timer->data;
    all->is_retrying = false;
    if (all->has_passed_all) {
        all->has_passed_all = false;
        all->cursor = 0;
    }
    use_calls(all);
    if (all->n_missing == 0) {
        all->done(all->data);
    }
}

static void on_answer(struct meta_request *request, const struct error *err, const uint8_t *reply,
                      size_t len)
{
    struct call *call = container_of(request, struct call, request);
    struct txn_markers *all = request->data;
    (void)reply;
    (void)len;
    assert(call->is_sent && all->n_missing > all->txn.n_partitions);
    if (err->code == WEIR_ETIMEOUT) {
        complain(all, call, err->code);
    }
    if (err->code != 0) {
        txn_set_partition(&all->txn, &call->partition, true);
    } else {
        all->n_missing--;
    }
    call->is_sent = false;
    use_call(all, call);
    if (all->n_missing == 0) {
        all->done(all->data);
    }
}

struct txn_markers *txn_markers_send(struct groups_part *part, const struct txn *t,
                                     void (*done)(void *data), void *data)
{
    assert(txn_is_decided(t));
    uint32_t n_calls = MIN(t->n_partitions, CALLS_MAX);
    struct txn_markers *all = calloc(1, sizeof(*all) + n_calls * sizeof(struct call));
    if (all == NULL || txn_copy(&all->txn, t) != 0 ||
        env_timer_init(part->coordinator->broker->env, &all->retry) != 0) {
        txn_markers_free(all);
        return NULL;
    }
    all->part = part;
    all->started_ns = env_now_ns(part->coordinator->broker->env);
    all->n_missing = t->n_partitions;
    all->n_calls = n_calls;
    all->retry.data = all;
    all->done = done;
    all->data = data;
    use_calls(all);
    if (all->n_missing == 0) {
        env_timer_start(&all->retry, 1, on_retry);
    }
    return all;
}

void txn_markers_free(struct txn_markers *markers)
{
    if (markers == NULL) {
        return;
    }
    for (uint32_t i = 0; i < markers->n_calls; i++) {
        if (markers->calls[i].is_sent) {
            meta_request_cancel(&markers->calls[i].request);
        }
    }
    env_timer_close(&markers->retry);
    txn_close(&markers->txn);
    free(markers);
}
