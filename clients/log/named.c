/* Named producers: id and epoch come from the coordinator of the name, the leader of its partition
 * of topic `groups`. */

#include "base/logging.h"
#include "clients/log/client_priv.h"

#define ASK_AGAIN_US 20000u

static void on_producer(struct broker_request *req, int status, const struct frame *reply,
                        const ProtobufCMessage *head)
{
    struct weir_client *c = req->data;
    struct named *n = &c->named;
    (void)reply;
    if (c->closing) {
        return;
    }
    if (n->asked_ms != 0) {
        transaction_note_epoch(c, status, head);
    }
    transaction_kick(c);
    if (status == WEIR_EFENCED || status == WEIR_EAUTH) {
        n->denied = status == WEIR_EAUTH;
        n->fenced = true;
        producer_pump_all(c);
        return;
    }
    if (status != 0) {
        /* Also after an unknown outcome, because a further epoch is harmless. */
        n->ask_at_ns = env_now_ns(c->env) + ASK_AGAIN_US * 1000u;
        client_refresh(c);
        client_tick_within(c, ASK_AGAIN_US);
        return;
    }
    const Weir__BrokerProducer *m = (const Weir__BrokerProducer *)head;
    n->id = m->id;
    n->epoch = m->epoch;
    n->wanted = false;
    log_debug("producer_named", "client=%s producer=%s id=%lld epoch=%u", c->name, n->name,
              (long long)n->id, n->epoch);
    producer_pump_all(c);
}

int named_refusal(const struct weir_client *c)
{
    return c->named.denied ? WEIR_EAUTH : WEIR_EFENCED;
}

void named_ask(struct weir_client *c)
{
    struct named *n = &c->named;
    Weir__BrokerInitProducer m = WEIR__BROKER_INIT_PRODUCER__INIT;
    uint64_t now = env_now_ns(c->env);
    if (n->name == NULL || !n->wanted || n->fenced || n->request.active || c->closing ||
        now < n->ask_at_ns) {
        return;
    }
    const struct client_partition *p = client_groups_partition(c, n->name);
    struct client_broker *b = p != NULL ? client_leader_of(c, p) : NULL;
    n->ask_at_ns = now + ASK_AGAIN_US * 1000u;
    client_tick_within(c, ASK_AGAIN_US);
    if (b == NULL || !b->ready) {
        return;
    }
    m.name = n->name;
    m.owner = n->owner;
    m.again = n->id >= 0;
    m.transaction_ms = n->asked_ms = c->transaction.timeout_ms;
    n->request.data = c;
    (void)broker_link_request(b->link, BROKER_INIT_PRODUCER, &m.base, NULL, 0, BROKER_PRODUCER,
                              &n->request, on_producer); /* refused: tried again at the next tick */
}

bool named_is_fenced(const struct weir_client *c, int64_t id, int16_t epoch)
{
    const struct named *n = &c->named;
    return n->name == NULL || (!n->wanted && id == n->id && epoch >= (int32_t)n->epoch);
}
