#include "clients/log/together.h"

#include "clients/log/client_priv.h"

bool together_with_last(struct weir_client *client, const char *topic, uint32_t partition,
                        size_t bytes)
{
    const struct client_topic *t = client_topic_get(client, topic);
    if (t == NULL || partition >= t->n_partitions || !list_empty(&t->early)) {
        return false;
    }
    const struct client_partition *p = t->partitions[partition];
    return p->open != NULL && producer_open_has_room(p, bytes + RECORD_OVERHEAD_MAX);
}
