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

void client_be_one_of_many(struct weir_client *client)
{
    client->is_one_of_many = true;
}
