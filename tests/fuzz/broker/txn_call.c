#include "txn_call.h"

#include <assert.h>
#include <stdio.h>
#include <string.h>

#include "nodes/broker/groups/coordinator_priv.h"
#include "proto/groups.pb-c.h"

#define REPLACES(name) __typeof__(name) model_##name __asm__("__wrap_" #name)
REPLACES(broker_topic);
REPLACES(txn_submit);
REPLACES(txn_verify_again);
REPLACES(txn_end_offsets);
REPLACES(group_propose_marker);
REPLACES(meta_request_answer);

static struct txn *served;
static unsigned n_answers;
static struct topic topic;
static struct replica replica = {.topic = &topic};
static struct groups_part only_part;

const struct topic *model_broker_topic(const struct broker *b, const char *name)
{
    static struct replica *replicas[] = {&replica};
    (void)b;
    assert(strlen(name) < sizeof(topic.name));
    topic = (struct topic){.partitions = 1, .replicas = replicas};
    (void)snprintf(topic.name, sizeof(topic.name), "%s", name);
    replica.group = (void *)&replica; /* only compared */
    return &topic;
}

int model_txn_submit(struct broker *b, const char *id, struct txn_request *request,
                     txn_request_cb cb)
{
    (void)b;
    if (!group_name_valid(id)) {
        return WEIR_EINVAL;
    }
    int status = txn_apply(served, &request->command, &(struct txn_context){0});
    request->serial = served->serial;
    cb(request, status);
    return 0;
}

void model_txn_verify_again(const struct replica *r, int64_t producer_id)
{
    (void)producer_id;
    assert(r == &replica);
}

int model_txn_end_offsets(struct groups_part *part, const struct marker *marker,
                          void (*done)(void *data, int status), void *data)
{
    assert(part == &only_part && marker->coordinator_epoch >= 0);
    done(data, 0);
    return 0;
}

int model_group_propose_marker(struct group *g, struct group_marker *req,
                               const struct marker *marker, group_marker_cb cb)
{
    assert(g == replica.group && marker->coordinator_epoch >= 0);
    cb(req, 0);
    return 0;
}

void model_meta_request_answer(struct broker *b, const struct meta_caller *caller,
                               const struct error *err, int64_t offset, void *body, size_t len)
{
    (void)b;
    (void)caller;
    (void)offset;
    Weir__TransactionCall *m = weir__transaction_call__unpack(NULL, len, body);
    assert(m != NULL && m->refusal <= TXN_NO_ROOM && (err->code == 0 || len == 0));
    weir__transaction_call__free_unpacked(m, NULL);
    n_answers++;
}

void serve_as_calls(struct txn *t, const uint8_t *body, size_t len)
{
    static struct coordinator coordinator = {.parts = &only_part, .n_parts = 1};
    static struct broker broker = {.coordinator = &coordinator};
    const struct meta_caller caller = {0};
    served = t;
    n_answers = 0;
    txn_serve_call(&broker, &caller, META_TXN_VERIFY, body, len);
    txn_serve_call(&broker, &caller, META_TXN_MARKER, body, len);
    assert(n_answers == 2 && coordinator.txns.n_calls == 0);
    served = NULL;
}
