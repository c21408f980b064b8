#include "nodes/broker/cluster/packs.h"

#include "nodes/broker/broker_priv.h"

enum packs_support packs_support(const struct broker *b)
{
    const struct cluster *c = &b->cluster_view.cluster;
    enum packs_support support = PACKS_EVERYWHERE;
    if (c->level >= 2) { /* cluster_has_level is also true without `meta` */
        return support;
    }
    for (unsigned i = 0; i < c->n_nodes; i++) {
        const struct cluster_node *member = &c->nodes[i];
        uint32_t id = member->node.id;
        if (id == b->self->id || member->node.no_log || member->state == CLUSTER_REMOVED ||
            transport_peer_knows_packs(b->transport, id)) {
            continue;
        }
        if (transport_connected(b->transport, id)) {
            return PACKS_MISSING;
        }
        support = PACKS_UNCERTAIN;
    }
    return support;
}
