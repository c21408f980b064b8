#include "clients/log/append_at.h"

#include "clients/log/client_priv.h"

static void on_answer(struct broker_request *request, int status, const struct frame *reply,
                      const ProtobufCMessage *head)
{
    struct append_at *req = request->data;
    (void)reply;
    (void)head;
    if (status == WEIR_ENOTLEADER) {
        (void)client_topic_doubt(req->topic);
    }
    req->cb(req, status);
}

int append_at_start(struct weir_client *client, const char *topic, uint32_t partition,
                    const struct bytes *batch, struct append_at *req, append_at_cb cb)
{
    struct client_topic *t = client_topic_get(client, topic);
    if (client->closing || t == NULL || partition >= t->n_partitions) {
        return WEIR_EUNAVAILABLE;
    }
    struct client_broker *leader = client_leader_of(client, t->partitions[partition]);
    if (leader == NULL || !leader->ready) {
        (void)client_topic_doubt(t);
        return WEIR_EUNAVAILABLE;
    }
    Weir__BrokerProduce m = WEIR__BROKER_PRODUCE__INIT;
    m.topic = t->name;
    m.partition = partition;
    req->cb = cb;
    req->topic = t;
    req->request.data = req;
    return broker_link_request(leader->link, BROKER_PRODUCE, &m.base, batch->data, batch->len,
                               BROKER_PRODUCED, &req->request, on_answer);
}
