/* Named producers. The coordinator of a name assigns its id with the next epoch, as for a
 * transactional id (transactions/state.h). Leaders of partitions reject older epochs: permanently
 * where the newer one has written (log/producers.h), elsewhere as soon as their node has the
 * record. */
#include <stdio.h>
#include <stdlib.h>
#include <sys/param.h>

#include "base/logging.h"
#include "nodes/broker/groups/coordinator_priv.h"
#include "nodes/broker/transactions/native.h"

struct submission {
    struct txn_request request;
    struct conn *conn;
    uint64_t correlation;
    char name[GROUP_PLAIN_NAME_MAX + 1];
};

static void refuse(struct conn *c, uint64_t correlation, const char *name, int status)
{
    const struct replica *r = part_replica(part_of(c->broker->coordinator, name));
    if (status == TXN_FENCED) {
        status = WEIR_EFENCED; /* with the text that 0.3 sends */
    }
    txn_native_refuse(c, correlation, status, r);
}

static void on_done(struct txn_request *request, int status)
{
    struct submission *s = request->data;
    struct conn *c = s->conn;
    c->n_produces--;
    if (status == 0) {
        Weir__BrokerProducer m = WEIR__BROKER_PRODUCER__INIT;
        m.id = request->producer.id;
        m.epoch = (uint32_t)request->producer.epoch;
        m.has_transactions = request->command.verb != TXN_NAME;
        if (request->command.verb == TXN_NAME || request->command.verb == TXN_INIT) {
            log_info("producer_named", "name=\"%s\" id=%lld epoch=%u client=\"%s\"", s->name,
                     (long long)m.id, m.epoch, c->name);
        }
        broker_conn_reply(c, BROKER_PRODUCER, s->correlation, &m.base);
    } else {
        refuse(c, s->correlation, s->name, status);
    }
    free(s);
    broker_conn_settle(c);
}

static int submit(struct conn *c, uint64_t correlation, const char *name,
                  const struct txn_command *command)
{
    struct submission *s = calloc(1, sizeof(*s));
    if (s == NULL) {
        return WEIR_ENOMEM;
    }
    s->request.data = s;
    s->request.command = *command;
    s->conn = c;
    s->correlation = correlation;
    (void)snprintf(s->name, sizeof(s->name), "%s", name);
    int rv = txn_submit(c->broker, name, &s->request, on_done);
    if (rv != 0) {
        free(s);
        return rv;
    }
    c->n_produces++;
    return 0;
}

static int take_name(struct conn *c, uint64_t correlation, const Weir__BrokerInitProducer *m)
{
    struct groups_part *part = part_of(c->broker->coordinator, m->name);
    const struct txn_command command = {.verb = m->transaction_ms != 0 ? TXN_INIT : TXN_NAME,
                                        .producer.id = -1,
                                        .timeout_ms = (int32_t)MIN(m->transaction_ms, INT32_MAX),
                                        .user = group_user_of(&c->session),
                                        .owner = m->owner,
                                        .again = m->again};
    int rv = part_ready(part);
    if (rv != 0) {
        return rv;
    }
    if (command.verb == TXN_NAME && part->view.producers.n >= GROUP_PRODUCERS_MAX &&
        group_view_producer(&part->view, m->name) == NULL) {
        return WEIR_ETOOBIG;
    }
    rv = submit(c, correlation, m->name, &command);
    /* A node that has just started may not know the others' versions yet. */
    return rv == WEIR_EVERSION && part_is_new(part) ? WEIR_EUNAVAILABLE : rv;
}

int broker_handle_init_producer(struct conn *c, const struct frame *frame,
                                const ProtobufCMessage *head, struct error *err)
{
    const Weir__BrokerInitProducer *m = (const Weir__BrokerInitProducer *)head;
    (void)err;
    if (!group_name_is_plain(m->name)) {
        broker_conn_reply_error(c, frame->correlation, WEIR_EINVAL,
                                "a producer's name has 1 to 63 letters, digits, '.', '_' and '-'",
                                NULL);
        return 0;
    }
    int rv = take_name(c, frame->correlation, m);
    if (rv != 0) {
        refuse(c, frame->correlation, m->name, rv);
    }
    return 0;
}

int broker_handle_end_transaction(struct conn *c, const struct frame *frame,
                                  const ProtobufCMessage *head, struct error *err)
{
    const Weir__BrokerEndTransaction *m = (const Weir__BrokerEndTransaction *)head;
    struct txn_claim claim;
    (void)err;
    if (!txn_native_claim(m->transaction, &claim)) {
        txn_native_refuse(c, frame->correlation, WEIR_EINVAL, NULL);
        return 0;
    }
    const struct txn_command command = {.verb = m->commits ? TXN_COMMIT : TXN_ABORT,
                                        .producer = claim.producer,
                                        .raises_epoch = true};
    int rv = submit(c, frame->correlation, claim.id, &command);
    if (rv != 0) {
        refuse(c, frame->correlation, claim.id, rv);
    }
    return 0;
}
