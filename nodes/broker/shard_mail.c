/* Handles events of the bus on this shard's loop. */
#include "nodes/broker/broker_priv.h"

static void on_news(void *data)
{
    struct broker *b = data;
    if (!b->stopping) {
        cluster_view_follow(&b->cluster_view);
    }
}

static void take_report(struct broker *b, const struct bus_mail *mail)
{
    Weir__Report *m = weir__report__unpack(NULL, mail->len, mail->body);
    if (m != NULL) { /* NULL: out of memory; the next report replaces it */
        controller_take(&b->controller, (uint32_t)mail->a, (uint32_t)mail->b, m);
        weir__report__free_unpacked(m, NULL);
    }
}

static void on_mail(void *data, const struct bus_mail *mail)
{
    struct broker *b = data;
    if (b->stopping) {
        return;
    }
    switch (mail->type) {
    case BUS_CLUSTER_ID:
        if (b->cluster_view.cluster_id == 0 && transport_set_cluster(b->transport, mail->a) == 0) {
            cluster_view_learned(&b->cluster_view, mail->a);
        }
        break;
    case BUS_REPORT:
        take_report(b, mail);
        break;
    case BUS_HAND_OVER:
        report_hand_over(b, (uint32_t)mail->a, (uint32_t)mail->b, (uint32_t)mail->c);
        break;
    case BUS_BOUNDS:
        (void)bounds_take_from_shard(b, mail->body, mail->len);
        break;
    case BUS_META_ASK:
        meta_request_forward(b, (uint32_t)mail->a, mail->body, mail->len);
        break;
    case BUS_META_ANSWER:
        (void)meta_request_answered(b, mail->body, mail->len);
        break;
    }
}

void broker_attach(struct broker *b)
{
    if (b->bus != NULL) {
        const struct bus_events events = {.data = b, .news = on_news, .mail = on_mail};
        bus_attach(b->bus, b->shard, b->env, &events);
        b->attached = true;
        if (b->shard > 0) {
            cluster_view_follow(&b->cluster_view); /* published before this shard attached */
        }
    }
}

static void on_detached(struct env_defer *defer)
{
    broker_part_closed(defer->data);
}

void broker_detach(struct broker *b)
{
    if (b->attached) {
        b->attached = false;
        b->parts_open++;
        b->detached.data = b;
        bus_detach(b->bus, b->shard, &b->detached, on_detached);
    }
}
