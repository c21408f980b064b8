/* Chooses among the addresses of the cluster. */
#include "base/map.h"
#include "nodes/upstream/siblings.h"
#include "nodes/upstream/upstream_priv.h"

#define AVOID_NS 3000000000u

int upstream_nodes_init(struct upstream *u, struct error *err)
{
    struct config_url urls[CONFIG_RELAY_URLS_MAX];
    if (upstream_process()->is_front) { /* its node's Unix socket */
        struct config_address *at = &u->nodes[u->n_nodes++].url.at;
        (void)snprintf(at->host, sizeof(at->host), "%.127s", u->config->relay_cluster);
        return 0;
    }
    int rc = config_urls_parse(u->config->relay_cluster, urls, &u->n_nodes, err);
    for (unsigned i = 0; rc == 0 && i < u->n_nodes; i++) {
        u->nodes[i].url = urls[i];
    }
    env_random(u->env, &u->own_choice, sizeof(u->own_choice));
    return rc;
}

/* The first node from the key's own one on that has not failed; else the one that failed first. */
void upstream_nodes_choose(struct upstream *u, const char *key, struct upstream_hop *ret_hop)
{
    uint32_t first = (key != NULL ? map_hash_text(key) : u->own_choice) % u->n_nodes;
    uint64_t now = env_now_ns(u->env);
    const struct upstream_node *best = &u->nodes[first];
    for (unsigned i = 1; i < u->n_nodes && best->avoid_until_ns > now; i++) {
        const struct upstream_node *other = &u->nodes[(first + i) % u->n_nodes];
        if (other->avoid_until_ns < best->avoid_until_ns) {
            best = other;
        }
    }
    upstream_hop_init(u, UPSTREAM_NODE, &best->url, ret_hop);
    upstream_hop_add_header(ret_hop, UPSTREAM_TOKEN_HEADER, u->config->relay_token);
}

void upstream_nodes_failed(struct upstream *u, const struct upstream_hop *hop)
{
    for (unsigned i = 0; i < u->n_nodes; i++) {
        struct upstream_hop own;
        upstream_hop_init(u, UPSTREAM_NODE, &u->nodes[i].url, &own);
        if (own.id == hop->id) {
            u->nodes[i].avoid_until_ns = env_now_ns(u->env) + AVOID_NS;
        }
    }
}
