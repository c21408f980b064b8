#include "nodes/ingest/tracking/candidates.h"

#include <string.h>

#include "base/crc32c.h"
#include "nodes/homes/homes.h"

#define OTHERS 2
_Static_assert(HOMES_LIST_MAX + OTHERS <= CANDIDATES_MAX, "all candidates fit");

static void add_front(struct candidates *c, const struct front_node *front)
{
    if (front == NULL || !front->is_live || (front->roles & CONFIG_ROLE_TRANSCODE) == 0 ||
        front->node.standing != CONFIG_NODE_IN) {
        return;
    }
    for (unsigned i = 0; i < c->n; i++) {
        if (c->at[i]->id == front->node.id) {
            return;
        }
    }
    c->at[c->n++] = &front->node;
}

void candidates_find(const struct node *node, const char *channel, uint32_t round,
                     struct candidates *ret)
{
    const struct homes *homes = node->homes;
    struct home_list targets;
    *ret = (struct candidates){0};
    homes_targets(homes, homes_partition(homes, channel), &targets);
    for (unsigned i = 0; i < targets.n; i++) {
        add_front(ret, homes_front(homes, targets.at[i]->id));
    }
    ret->n_homes = ret->n;
    uint32_t n_fronts = homes_fronts(homes);
    uint64_t first = crc32c(round, channel, strlen(channel));
    for (uint32_t i = 0; i < n_fronts && ret->n < ret->n_homes + OTHERS; i++) {
        add_front(ret, homes_front_at(homes, (uint32_t)((first + i) % n_fronts)));
    }
}

bool candidate_is_avoided(const struct avoided avoided[CANDIDATES_MAX],
                          const struct config_node *node, uint64_t now_ns)
{
    for (unsigned i = 0; i < CANDIDATES_MAX; i++) {
        if (avoided[i].node_id == node->id && avoided[i].until_ns > now_ns) {
            return true;
        }
    }
    return false;
}
