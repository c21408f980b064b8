#include "nodes/common/homes/isolation.h"

#include "clients/log/controller.h"
#include "nodes/homes/division.h"
#include "nodes/homes/homes.h"

#define BROKER_SILENT_NS 1500000000U /* three pings */

static bool is_live(const struct node *node, const struct config_node *home)
{
    const struct front_node *front = homes_front(node->homes, home->id);
    return front != NULL && front->is_live;
}

/* In a divided cluster, the controller reports which nodes are live. */
static bool is_running(const struct node *node, const struct config_node *home)
{
    if (homes_are_divided(node->homes)) {
        return is_live(node, home);
    }
    return client_node_silent_ns(node->client, home->id) < BROKER_SILENT_NS;
}

static unsigned count_others(const struct node *node, uint32_t partition,
                             bool (*counts)(const struct node *node,
                                            const struct config_node *home))
{
    struct home_list homes;
    unsigned n = 0;
    homes_targets(node->homes, partition, &homes);
    for (unsigned i = 0; i < homes.n; i++) {
        n += homes.at[i]->id != node->self->id && counts(node, homes.at[i]);
    }
    return n;
}

bool isolation_others_can_store(const struct node *node, uint32_t partition)
{
    return count_others(node, partition, is_running) >= node->config->media_replicas;
}

bool isolation_is_evident(const struct node *node)
{
    return node->views != NULL && node->config->media_replicas > 1 &&
           count_others(node, 0, is_live) == 0 && isolation_others_can_store(node, 0);
}
