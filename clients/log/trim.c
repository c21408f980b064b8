#include "clients/log/trim.h"

#include "clients/log/client_priv.h"

static void on_answer(struct broker_request *request, int status, const struct frame *reply,
                      const ProtobufCMessage *head)
{
    (void)request;
    (void)status;
    (void)reply;
    (void)head;
}

void client_trim(struct weir_client *client, const char *topic, uint32_t partition, int64_t limit)
{
    struct client_topic *t = client_topic_get(client, topic);
    if (client->closing || t == NULL || partition >= t->n_partitions) {
        return;
    }
    struct client_partition *p = t->partitions[partition];
    const struct client_broker *leader = client_leader_of(client, p);
    Weir__BrokerTrim m = WEIR__BROKER_TRIM__INIT;
    m.topic = t->name;
    m.partition = partition;
    m.limit = limit;
    if (leader != NULL && leader->ready && !p->trim.active) {
        (void)broker_link_request(leader->link, BROKER_TRIM, &m.base, NULL, 0, BROKER_TRIMMED,
                                  &p->trim, on_answer);
    }
}
