/* Chooses the nodes for puts and reads. */
#include "store/homes.h"

#include <string.h>
#include <sys/param.h>

#include "base/crc32c.h"
#include "store/cluster_priv.h"

void store_cluster_follow_homes(struct store_cluster *c, const struct store_homes *homes)
{
    c->homes = *homes;
}

bool store_peer_is_down(const struct store_cluster *c, unsigned peer)
{
    return peer != 0 && c->homes.is_down(c->homes.data, c->peers[peer].node->id);
}

bool store_is_home(const struct store_cluster *c, const char *channel)
{
    struct store_group group = {0};
    c->homes.of_channel(c->homes.data, channel, true, &group);
    for (unsigned i = 0; i < group.n; i++) {
        if (strcmp(group.at[i]->name, c->self_name) == 0) {
            return true;
        }
    }
    return false;
}

bool store_candidates_have(const struct store_candidates *list, unsigned peer)
{
    for (unsigned i = 0; i < list->n; i++) {
        if (list->peer[i] == peer) {
            return true;
        }
    }
    return false;
}

static void add_peer(struct store_candidates *list, unsigned peer)
{
    if (!store_candidates_have(list, peer) && list->n < CONFIG_NODES_MAX) {
        list->peer[list->n++] = (uint16_t)peer;
    }
}

/* NULL: there are too many peers. */
static struct store_peer *add_node(struct store_cluster *c, struct store_candidates *list,
                                   const struct config_node *node)
{
    unsigned peer = 1;
    if (strcmp(node->name, c->self_name) == 0) {
        add_peer(list, 0);
        return &c->peers[0];
    }
    while (peer < c->n_peers && c->peers[peer].node->id != node->id) {
        peer++;
    }
    if (peer == STORE_PEERS_MAX) {
        return NULL;
    }
    c->n_peers += peer == c->n_peers;
    c->peers[peer].node = node;
    add_peer(list, peer);
    return &c->peers[peer];
}

/* This node first, then the others from one that the object's name selects. So the parts of a
 * segment are on the same nodes. */
static void list_homes(struct store_cluster *c, const char *channel, bool with_leaving,
                       const char *object, struct store_candidates *ret)
{
    struct store_group group = {0};
    struct store_candidates others = {0};
    uint32_t hash = crc32c(0, object, strlen(object));
    c->homes.of_channel(c->homes.data, channel, with_leaving, &group);
    for (unsigned i = 0; i < group.n; i++) {
        bool is_self = strcmp(group.at[i]->name, c->self_name) == 0;
        struct store_peer *peer = add_node(c, is_self ? ret : &others, group.at[i]);
        if (peer != NULL) {
            peer->zone = group.zone[i];
        }
    }
    for (unsigned i = 0; i < others.n; i++) {
        add_peer(ret, others.peer[(hash % others.n + i) % others.n]);
    }
}

bool store_peer_is_healthy(const struct store_cluster *c, unsigned peer,
                           enum store_priority priority)
{
    return env_now_ns(c->env) >= c->peers[peer].health[priority].failed_until_ns &&
           !store_peer_is_down(c, peer);
}

static bool has_zone_of(const struct store_cluster *c, const struct store_candidates *list,
                        unsigned peer)
{
    for (unsigned i = 0; i < list->n; i++) {
        if (store_is_same_zone(c->peers[list->peer[i]].zone, c->peers[peer].zone)) {
            return true;
        }
    }
    return false;
}

static void add_one_of_each_zone(const struct store_cluster *c, const struct store_candidates *all,
                                 struct store_candidates *ret)
{
    for (unsigned i = 0; i < all->n; i++) {
        if (store_peer_is_healthy(c, all->peer[i], ret->priority) &&
            !has_zone_of(c, ret, all->peer[i])) {
            add_peer(ret, all->peer[i]);
        }
    }
}

static void healthy_first(const struct store_cluster *c, const struct store_candidates *all,
                          struct store_candidates *ret)
{
    for (unsigned i = 0; i < all->n; i++) {
        if (store_peer_is_healthy(c, all->peer[i], ret->priority)) {
            add_peer(ret, all->peer[i]);
        }
    }
    for (unsigned i = 0; i < all->n; i++) {
        add_peer(ret, all->peer[i]);
    }
}

static bool is_holder(const struct store_cluster *c, const struct store_put *put, unsigned peer)
{
    for (size_t i = 0; i < put->n_holders; i++) {
        if (strcmp(put->holders[i], store_peer_name(c, peer)) == 0) {
            return true;
        }
    }
    return peer == 0;
}

unsigned store_homes_for_put(struct store_cluster *c, const struct store_put *put,
                             struct store_candidates *ret)
{
    struct store_candidates homes = {0}, targets = {0};
    list_homes(c, put->channel, false, put->object, &homes);
    for (unsigned i = 0; i < homes.n; i++) {
        if (is_holder(c, put, homes.peer[i])) {
            add_peer(&targets, homes.peer[i]);
        }
    }
    for (unsigned i = 0; i < homes.n; i++) {
        add_peer(&targets, homes.peer[i]);
    }
    add_one_of_each_zone(c, &targets, ret);
    healthy_first(c, &targets, ret);
    unsigned copies = MIN(c->config->media_replicas, STORE_NODES_MAX);
    return MIN(copies, MAX(ret->n, 1));
}

/* Named homes, the other homes, then named nodes that are no homes: those have usually handed the
 * object over. */
void store_homes_for_get(struct store_cluster *c, const struct store_range *range,
                         struct store_candidates *ret)
{
    struct store_candidates homes = {0}, named = {0}, all = {0};
    const char *const *names = range->only != NULL ? &range->only : range->nodes;
    unsigned n_names = range->only != NULL ? 1 : range->n_nodes;
    for (unsigned i = 0; i < n_names; i++) {
        const struct config_node *node = c->homes.named(c->homes.data, names[i]);
        if (node != NULL) {
            (void)add_node(c, &named, node);
        }
    }
    if (range->only == NULL) {
        /* Without a channel, any homes may still have it. */
        const char *channel = range->channel != NULL ? range->channel : "";
        list_homes(c, channel, true, range->object, &homes);
    }
    for (unsigned i = 0; i < homes.n; i++) {
        if (store_candidates_have(&named, homes.peer[i]) && (homes.peer[i] != 0 || !range->quiet)) {
            add_peer(&all, homes.peer[i]);
        }
    }
    if (!range->quiet) {
        add_peer(&all, 0);
    }
    for (unsigned i = 0; i < homes.n + named.n; i++) {
        unsigned peer = i < homes.n ? homes.peer[i] : named.peer[i - homes.n];
        if (peer != 0) {
            add_peer(&all, peer);
        }
    }
    healthy_first(c, &all, ret);
}
