#include "nodes/services/forwarding/media.h"

#include "nodes/homes/homes.h"
#include "store/homes.h"

void home_media_group(const struct node *node, const struct home_list *list,
                      struct store_group *ret_group)
{
    ret_group->n = list->n;
    for (unsigned i = 0; i < list->n; i++) {
        const struct front_node *front = homes_front(node->homes, list->at[i]->id);
        ret_group->at[i] = list->at[i];
        ret_group->zone[i] = front != NULL ? front->zone : NULL;
    }
}

static void of_channel(void *data, const char *channel, bool with_leaving, struct store_group *ret)
{
    const struct node *node = data;
    uint32_t partition = homes_partition(node->homes, channel);
    struct home_list list;
    if (with_leaving) {
        homes_holders(node->homes, partition, &list);
    } else {
        homes_targets(node->homes, partition, &list);
    }
    home_media_group(node, &list, ret);
}

static const struct config_node *named(void *data, const char *name)
{
    const struct node *node = data;
    const struct front_node *front = homes_front_named(node->homes, name);
    return front != NULL ? &front->node : NULL;
}

static bool is_down(void *data, uint32_t node_id)
{
    const struct node *node = data;
    const struct front_node *front = homes_front(node->homes, node_id);
    return front == NULL || !front->is_live;
}

void home_media_follow(struct node *node)
{
    const struct store_homes homes = {
        .data = node, .of_channel = of_channel, .named = named, .is_down = is_down};
    store_cluster_follow_homes(node->store_cluster, &homes);
}
