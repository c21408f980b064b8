/* Named producers. The coordinator of a name assigns its id with the next epoch, as for a
 * transactional id (transactions/state.h). Leaders of partitions reject older epochs: permanently
 * where the newer one has written (log/producers.h), elsewhere as soon as their node has the
 * record. */
#include <stdio.h>
#include <stdlib.h>

#include "base/logging.h"
#include "nodes/broker/groups/coordinator_priv.h"

struct init {
    struct txn_request request;
    struct conn *conn;
    uint64_t correlation;
    char name[GROUP_PLAIN_NAME_MAX + 1];
};

static void refuse(struct conn *c, uint64_t correlation, const char *name, int status)
{
    if (status > 0) {
        status = status == TXN_CONCURRENT ? WEIR_EBUSY : WEIR_EFENCED;
    }
    broker_conn_reply_error(c, correlation, status, error_name(status),
                            part_replica(part_of(c->broker->coordinator, name)));
}

static void on_named(struct txn_request *request, int status)
{
    struct init *init = request->data;
    struct conn *c = init->conn;
    c->n_produces--;
    if (status == 0) {
        Weir__BrokerProducer m = WEIR__BROKER_PRODUCER__INIT;
        m.id = request->producer.id;
        m.epoch = (uint32_t)request->producer.epoch;
        log_info("producer_named", "name=\"%s\" id=%lld epoch=%u client=\"%s\"", init->name,
                 (long long)m.id, m.epoch, c->name);
        broker_conn_reply(c, BROKER_PRODUCER, init->correlation, &m.base);
    } else {
        refuse(c, init->correlation, init->name, status);
    }
    free(init);
    broker_conn_settle(c);
}

static int begin(struct conn *c, uint64_t correlation, const Weir__BrokerInitProducer *m)
{
    struct groups_part *part = part_of(c->broker->coordinator, m->name);
    int rv = group_name_is_plain(m->name) ? part_ready(part) : WEIR_EINVAL;
    if (rv != 0) {
        return rv;
    }
    if (part->view.producers.n >= GROUP_PRODUCERS_MAX &&
        group_view_producer(&part->view, m->name) == NULL) {
        return WEIR_ETOOBIG;
    }
    struct init *init = calloc(1, sizeof(*init));
    if (init == NULL) {
        return WEIR_ENOMEM;
    }
    init->request.data = init;
    init->request.command =
        (struct txn_command){.verb = TXN_NAME, .owner = m->owner, .again = m->again};
    init->conn = c;
    init->correlation = correlation;
    (void)snprintf(init->name, sizeof(init->name), "%s", m->name);
    rv = txn_submit(c->broker, m->name, &init->request, on_named);
    if (rv != 0) {
        free(init);
        return rv;
    }
    c->n_produces++;
    return 0;
}

int broker_handle_init_producer(struct conn *c, const struct frame *frame,
                                const ProtobufCMessage *head, struct error *err)
{
    const Weir__BrokerInitProducer *m = (const Weir__BrokerInitProducer *)head;
    (void)err;
    int rv = begin(c, frame->correlation, m);
    if (rv != 0) {
        refuse(c, frame->correlation, m->name, rv);
    }
    return 0;
}
