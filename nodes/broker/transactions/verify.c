/* A write that follows its transaction's marker would never end. So a leader asks the coordinator
 * first. The answer counts only if neither a marker nor another term has come meanwhile. */
#include <assert.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/fault.h"
#include "nodes/broker/cluster/packs.h"
#include "nodes/broker/groups/coordinator_priv.h"
#include "proto/groups.pb-c.h"

/* Of one producer in one partition. It always has a question in flight, for its first waiter. */
struct verification {
    struct map_link link;
    struct replica *replica;
    int64_t producer_id;
    uint64_t term;
    struct list waiters;
    struct replica_waiter watch;
    struct meta_request request;
};

static struct map *map_of(const struct replica *r)
{
    return &r->broker->coordinator->txns.verifications;
}

static uint32_t hash_of(const struct replica *r, int64_t producer_id)
{
    const int64_t key[] = {r->group_id, producer_id};
    return map_hash(key, sizeof(key));
}

static struct verification *find(const struct replica *r, int64_t producer_id)
{
    if (map_of(r)->n == 0) {
        return NULL;
    }
    MAP_FIND(it, map_of(r), hash_of(r, producer_id))
    {
        struct verification *v = container_of(it, struct verification, link);
        if (v->replica == r && v->producer_id == producer_id) {
            return v;
        }
    }
    return NULL;
}

static struct txn_waiter *first_of(const struct verification *v)
{
    return list_empty(&v->waiters) ? NULL : list_entry(v->waiters.next, struct txn_waiter, link);
}

static bool still_leads(const struct verification *v)
{
    const struct replica *r = v->replica;
    return r->group != NULL && group_is_leader(r->group) && replica_term(r) == v->term;
}

/* The remaining waiters get the status. */
static void end(struct verification *v, int status)
{
    map_remove(map_of(v->replica), &v->link);
    replica_wait_end(&v->watch);
    for (struct list *el = list_pop(&v->waiters); el != NULL; el = list_pop(&v->waiters)) {
        struct txn_waiter *waiter = list_entry(el, struct txn_waiter, link);
        (void)waiter->cb(waiter, status, 0);
    }
    free(v);
}

static void on_answer(struct meta_request *request, const struct error *err, const uint8_t *reply,
                      size_t len);

static int ask(struct verification *v, const struct txn_waiter *waiter)
{
    const struct replica *r = v->replica;
    Weir__TransactionCall m = WEIR__TRANSACTION_CALL__INIT;
    m.topic = unconst(r->topic->name);
    m.number = r->topic->number;
    m.partition = r->partition;
    m.producer_id = v->producer_id;
    m.epoch = (uint32_t)waiter->epoch;
    m.id = unconst(waiter->id);
    m.adds = waiter->adds;
    return txn_call(part_replica(part_of(r->broker->coordinator, waiter->id)), &v->request,
                    META_TXN_VERIFY, &m, on_answer);
}

static void ask_or_end(struct verification *v)
{
    const struct txn_waiter *first = first_of(v);
    int rv = first != NULL ? ask(v, first) : 0;
    if (first == NULL || rv != 0) {
        end(v, rv == WEIR_ECLOSED ? WEIR_ENOTLEADER : rv);
    }
}

static int read_answer(const uint8_t *reply, size_t len, uint64_t *ret_serial)
{
    Weir__TransactionCall *m = weir__transaction_call__unpack(NULL, len, reply);
    if (m == NULL) {
        return WEIR_ENOMEM;
    }
    int status = m->refusal <= TXN_NO_ROOM ? (int)m->refusal : TXN_WRONG_PHASE;
    *ret_serial = m->serial;
    weir__transaction_call__free_unpacked(m, NULL);
    if (*ret_serial != 0 && fault_on("txn_not_verified")) {
        return 0;
    }
    return status == TXN_CONCURRENT ? WEIR_ETIMEOUT : status;
}

static void on_answer(struct meta_request *request, const struct error *err, const uint8_t *reply,
                      size_t len)
{
    struct verification *v = container_of(request, struct verification, request);
    assert(!list_empty(&v->waiters));
    const struct txn_waiter asked = *list_entry(v->waiters.next, struct txn_waiter, link);
    uint64_t serial = 0;
    if (!still_leads(v) || err->code == WEIR_ECLOSED) {
        end(v, WEIR_ENOTLEADER);
        return;
    }
    int status = err->code != 0 ? err->code : read_answer(reply, len, &serial);
    for (struct txn_waiter *w = first_of(v);
         w != NULL && w->epoch == asked.epoch && strcmp(w->id, asked.id) == 0; w = first_of(v)) {
        list_remove(&w->link);
        status = w->cb(w, status, serial);
        if (status > 0) {
            break; /* the next write may have come after this refusal, in a later transaction */
        }
    }
    ask_or_end(v);
}

static void on_replica_changed(struct replica_waiter *watch)
{
    struct verification *v = container_of(watch, struct verification, watch);
    if (still_leads(v)) {
        replica_wait(v->replica, watch);
    } else {
        meta_request_cancel(&v->request);
        end(v, WEIR_ENOTLEADER);
    }
}

int txn_verify(struct replica *r, const struct txn_claim *claim, struct txn_waiter *waiter,
               txn_waiter_cb cb)
{
    if (!group_name_valid(claim->id)) {
        return WEIR_EINVAL;
    }
    if (!cluster_has_level(&r->broker->cluster_view.cluster, 2) ||
        packs_support(r->broker) == PACKS_MISSING) {
        return WEIR_EUNAVAILABLE; /* this view may only lag behind the coordinator's */
    }
    *waiter = (struct txn_waiter){.cb = cb, .epoch = claim->producer.epoch, .adds = claim->adds};
    (void)snprintf(waiter->id, sizeof(waiter->id), "%s", claim->id);
    struct verification *v = find(r, claim->producer.id);
    if (v == NULL) {
        v = malloc(sizeof(*v));
        if (v == NULL) {
            return WEIR_ENOMEM;
        }
        *v = (struct verification){
            .replica = r, .producer_id = claim->producer.id, .term = replica_term(r)};
        int rv = ask(v, waiter);
        if (rv != 0) {
            free(v);
            return rv == WEIR_ECLOSED ? WEIR_ENOTLEADER : rv;
        }
        list_init(&v->waiters);
        map_add(map_of(r), &v->link, hash_of(r, v->producer_id));
        replica_waiter_init(&v->watch, on_replica_changed);
        replica_wait(r, &v->watch);
    }
    list_push_back(&v->waiters, &waiter->link);
    return 0;
}

bool txn_is_verifying(const struct replica *r, int64_t producer_id)
{
    return find(r, producer_id) != NULL;
}

void txn_verify_again(const struct replica *r, int64_t producer_id)
{
    struct verification *v = find(r, producer_id);
    if (v != NULL && !fault_on("txn_not_verified")) {
        meta_request_cancel(&v->request);
        ask_or_end(v);
    }
}
