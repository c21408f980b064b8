/* Produce requests of Weir's own protocol. */
#include <stdlib.h>
#include <string.h>

#include "nodes/broker/append.h"
#include "nodes/broker/broker_priv.h"
#include "nodes/broker/groups/view.h"
#include "nodes/broker/transactions/native.h"

struct produce {
    struct append append;
    struct conn *conn;
    uint64_t correlation;
};

static void refuse(struct conn *c, const struct replica *r, const struct frame *frame, int code,
                   const char *text)
{
    metric_add(c->broker->metrics.refused, 1);
    broker_conn_reply_error(c, frame->correlation, code, text, r);
}

static void on_appended(struct append *a, int status)
{
    struct produce *p = a->data;
    struct conn *c = p->conn;
    c->n_produces--;
    c->produce_bytes -= a->bytes;
    if (status == 0) {
        Weir__BrokerProduced m = WEIR__BROKER_PRODUCED__INIT;
        m.base_offset = a->propose.base.v;
        broker_conn_reply(c, BROKER_PRODUCED, p->correlation, &m.base);
    } else if (a->refusal != 0) {
        txn_native_refuse(c, p->correlation, (int)a->refusal, a->replica);
    } else {
        broker_conn_reply_error(c, p->correlation, status, error_name(status), a->replica);
    }
    free(p);
    broker_conn_settle(c);
}

/* According to the records of `groups` that any shard of this node has folded. */
static bool is_fenced(const struct broker *b, const char *name, const struct batch_info *info)
{
    if (!group_name_valid(name)) {
        return false;
    }
    if (b->bus != NULL) {
        return bus_producer_fences(b->bus, name, info->producer_id, info->producer_epoch);
    }
    return view_producer_fences(coordinator_known_producer(b->coordinator, name), info->producer_id,
                                info->producer_epoch);
}

/* `a` is zeroed, or has passed append_read. */
static void produce(struct conn *c, const struct frame *frame, const Weir__BrokerProduce *m,
                    struct append a)
{
    struct broker *b = c->broker;
    struct replica *r = broker_replica(b, m->topic, m->partition);
    struct error why = {0};
    if (r == NULL) {
        broker_conn_reply_error(c, frame->correlation, WEIR_ENOTFOUND, "no such topic or partition",
                                NULL);
        return;
    }
    int rv = append_check_replica(r, &why);
    if (rv == WEIR_EUNAVAILABLE || rv == WEIR_ENOTLEADER) {
        refuse(c, r, frame, rv, why.text);
        return;
    }
    a.propose.age_ms = m->age_ms;
    a.transactional_id = m->in_transaction ? m->producer : NULL;
    a.adds_partition = true;
    if (rv == 0) {
        struct append_client client = {.peer = c->peer, .name = c->name, .has_times = m->has_times};
        rv = append_check(&a, r, frame->attachment, frame->attachment_len, &client, &why);
    }
    if (rv != 0) {
        broker_conn_reply_error(c, frame->correlation, rv, why.text, NULL);
        return;
    }
    if (m->producer[0] != '\0' && is_fenced(b, m->producer, &a.summary.info)) {
        refuse(c, r, frame, WEIR_EFENCED, "a newer producer has taken this name");
        return;
    }
    struct produce *p = malloc(sizeof(*p));
    if (p == NULL) {
        refuse(c, r, frame, WEIR_EBUSY, "out of memory");
        return;
    }
    *p = (struct produce){.append = a, .conn = c, .correlation = frame->correlation};
    p->append.data = p;
    rv = append_start(&p->append, r, frame->attachment, on_appended, &why);
    if (rv != 0) {
        free(p);
        refuse(c, r, frame, rv, why.text);
        return;
    }
    c->n_produces++;
    c->produce_bytes += p->append.bytes;
}

/* --- Large batches of users, and batches that get another codec --- */

/* The connection's further requests wait, which keeps the order. */
struct reading {
    struct turn turn;
    struct conn *conn;
    struct frame frame; /* without its head */
    ProtobufCMessage *head;
    struct append append;
    struct bytes converted;
    struct error error;
    uint8_t batch[];
};

static void read_off_loop(struct turn *turn)
{
    struct reading *r = container_of(turn, struct reading, turn);
    r->error.code =
        append_read(&r->append, r->batch, r->frame.attachment_len, BATCH_PLAIN_MAX, &r->error);
}

static void on_read(struct turn *turn)
{
    struct reading *r = container_of(turn, struct reading, turn);
    const Weir__BrokerProduce *m = (const Weir__BrokerProduce *)r->head;
    struct conn *c = r->conn;
    const struct replica *replica = broker_replica(c->broker, m->topic, m->partition);
    if (r->error.code != 0 && replica != NULL) {
        const struct append_client client = {.peer = c->peer, .name = c->name};
        append_refuse(replica, &client, r->error.text);
        broker_conn_reply_error(c, r->frame.correlation, r->error.code, r->error.text, NULL);
    } else if (c->state != CONN_CLOSED) {
        produce(c, &r->frame, m, r->append);
    }
    bytes_close(&r->converted);
    message_free(r->head);
    free(r);
    c->n_produces--;
    c->awaits_turn = false;
    broker_conn_settle(c);
}

int broker_handle_produce(struct conn *c, const struct frame *frame, const ProtobufCMessage *head,
                          struct error *err)
{
    const Weir__BrokerProduce *m = (const Weir__BrokerProduce *)head;
    const struct topic *topic = broker_topic(c->broker, m->topic);
    bool converts =
        topic != NULL && append_needs_codec(topic, frame->attachment, frame->attachment_len);
    if (!converts &&
        (c->session.kind != ACCESS_USER || frame->attachment_len <= APPEND_QUICK_BYTES_MAX)) {
        produce(c, frame, m, (struct append){0});
        return 0;
    }
    struct reading *r = calloc(1, sizeof(*r) + frame->attachment_len);
    if (r == NULL || message_unpack(frame, &r->head, err) != 0) {
        free(r);
        refuse(c, NULL, frame, WEIR_EBUSY, "out of memory");
        return 0;
    }
    memcpy(r->batch, frame->attachment, frame->attachment_len);
    if (converts) {
        (void)append_plan_codec(&r->append, topic, r->batch, frame->attachment_len, &r->converted);
    }
    r->conn = c;
    r->frame = (struct frame){.correlation = frame->correlation,
                              .attachment = r->batch,
                              .attachment_len = frame->attachment_len};
    c->n_produces++;
    c->awaits_turn = true;
    turn_init(&r->turn);
    turn_offload(c->share, &r->turn, read_off_loop, on_read);
    return 0;
}
