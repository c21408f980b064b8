#include "nodes/services/forwarding/isolation.h"

#include "clients/log/controller.h"
#include "nodes/homes/homes.h"

#define BROKER_SILENT_NS 1500000000U /* three pings */

/* Members may be polled over HTTP, so a broker is the better sign. */
static bool is_running(const struct node *node, const struct config_node *home)
{
    if (!home->no_log) {
        return client_node_silent_ns(node->client, home->id) < BROKER_SILENT_NS;
    }
    const struct front_node *front = homes_front(node->homes, home->id);
    return front != NULL && front->is_live;
}

bool isolation_others_can_store(const struct node *node, uint32_t partition)
{
    struct home_list homes;
    unsigned n = 0;
    homes_targets(node->homes, partition, &homes);
    for (unsigned i = 0; i < homes.n; i++) {
        n += homes.at[i]->id != node->self->id && is_running(node, homes.at[i]);
    }
    return n >= node->config->media_replicas;
}

bool isolation_is_evident(const struct node *node)
{
    if (node->views == NULL || node->config->media_replicas < 2) {
        return false;
    }
    for (uint32_t i = 0; i < homes_fronts(node->homes); i++) {
        const struct front_node *front = homes_front_at(node->homes, i);
        if (front != NULL && front->is_live && front->node.id != node->self->id) {
            return false;
        }
    }
    return isolation_others_can_store(node, 0);
}
