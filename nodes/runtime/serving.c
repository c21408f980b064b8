/* What this node answers for, by topic and by channel. */
#include <stdio.h>

#include "nodes/homes/homes.h"
#include "nodes/runtime/role.h"
#include "nodes/runtime/serving.h"

/* The first partition of the homes that this node serves and that covers the topic's partition. */
static bool find_served(const struct node *node, enum view_topic topic, uint32_t partition,
                        uint32_t *ret_served)
{
    uint32_t n = homes_partitions(node->homes);
    uint32_t step = views_partitions(node->views, topic); /* 0: not known yet */
    for (uint32_t p = partition % n; p < n; p += step > 0 ? step : n) {
        if (homes_serves(node->homes, p)) {
            *ret_served = p;
            return true;
        }
    }
    return false;
}

bool node_serves(const struct node *node, enum view_topic topic, uint32_t partition)
{
    uint32_t served;
    return !views_topic_is_divided(topic) || find_served(node, topic, partition, &served);
}

bool node_serves_channel(const struct node *node, const char *channel)
{
    return homes_serves_channel(node->homes, channel);
}

/* Topics that every node folds are led by the homes of the directory. A topic with fewer partitions
 * has several sets of homes for each. */
uint32_t node_rank_in(const struct node *node, enum view_topic topic, uint32_t partition,
                      uint64_t turn)
{
    uint32_t served = HOMES_DIRECTORY;
    if (views_topic_is_divided(topic) && !find_served(node, topic, partition, &served)) {
        return NODE_RANK_NEVER;
    }
    if (!homes_serves(node->homes, served)) {
        return NODE_RANK_NEVER;
    }
    bool is_first_set = served == HOMES_DIRECTORY || served <= partition;
    return homes_rank(node->homes, served, turn) + (is_first_set ? 0 : HOMES_EACH);
}

const struct config_node *node_named(const struct node *node, const char *name)
{
    const struct config_node *member = config_node_by_name(node->config, name);
    const struct front_node *front = member == NULL ? homes_front_named(node->homes, name) : NULL;
    return front != NULL ? &front->node : member;
}

void home_name_in(const struct node *node, const char *prefix, uint32_t partition,
                  char ret_name[NAME_LEN_MAX + 1])
{
    uint32_t suffix = 0;
    do {
        (void)snprintf(ret_name, NAME_LEN_MAX + 1, "%.16s_%x", prefix, suffix++);
    } while (homes_partition(node->homes, ret_name) != partition % homes_partitions(node->homes));
}
