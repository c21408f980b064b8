#include "clients/log/controller.h"

#include "clients/log/client_priv.h"

int client_find_controller(struct weir_client *client, struct client_controller *ret_controller)
{
    const struct client_topic *meta = client_topic_get(client, CONFIG_TOPIC_META);
    if (client->closing || !client->informed || meta == NULL) {
        return WEIR_EUNAVAILABLE;
    }
    if (meta->n_partitions == 0) {
        return WEIR_ENOTFOUND;
    }
    const struct client_broker *leader = client_leader_of(client, meta->partitions[0]);
    if (leader == NULL || !leader->ready) {
        return WEIR_EUNAVAILABLE;
    }
    *ret_controller = (struct client_controller){.link = leader->link,
                                                 .term = meta->partitions[0]->term,
                                                 .meta_offset = client->meta_offset};
    return 0;
}

unsigned client_describe_at_all(struct weir_client *client, const struct bytes *attachment,
                                struct broker_request *requests, broker_reply_cb cb, void *data)
{
    const Weir__ClusterDescribe head = WEIR__CLUSTER_DESCRIBE__INIT;
    unsigned n = 0;
    if (client->closing || bytes_error(attachment) != 0) {
        return 0;
    }
    for (unsigned i = 0; i < client->n_brokers && n < CONFIG_NODES_MAX; i++) {
        const struct client_broker *b = client->brokers[i];
        if (b->ready && b->shard == 0) {
            requests[n].data = data;
            n += broker_link_request(b->link, BROKER_CLUSTER_DESCRIBE, &head.base, attachment->data,
                                     attachment->len, BROKER_CLUSTER, &requests[n], cb) == 0;
        }
    }
    return n;
}

void client_be_one_of_many(struct weir_client *client)
{
    client->is_one_of_many = true;
}
