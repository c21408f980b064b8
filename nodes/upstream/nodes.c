/* Chooses among the addresses of the cluster. */
#include "nodes/upstream/health.h"
#include "nodes/upstream/order.h"
#include "nodes/upstream/siblings.h"
#include "nodes/upstream/upstream_priv.h"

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

static void make_hop(struct upstream *u, const struct config_url *url, struct upstream_hop *ret_hop)
{
    upstream_hop_init(u, UPSTREAM_NODE, url, ret_hop);
    upstream_hop_add_header(ret_hop, UPSTREAM_TOKEN_HEADER, u->config->relay_token);
}

/* False: the key is no channel, or none of its homes works. */
static bool choose_home(struct upstream *u, const char *key, const struct upstream_hop *tried,
                        unsigned n_tried, struct upstream_hop *ret_hop)
{
    const struct config_url *homes[HOME_TABLE_EACH];
    const struct config_url *best = NULL;
    uint64_t best_score = 0;
    unsigned n = key != NULL && key[0] != '/' ? home_table_find(&u->homes, key, homes) : 0;
    for (unsigned i = 0; i < n; i++) {
        uint64_t id = upstream_hop_id(&homes[i]->at);
        uint64_t score = order_hash(id, key);
        if (score >= best_score && health_failed_ns(u, id) == 0 &&
            !upstream_hop_is_among(id, tried, n_tried)) {
            best = homes[i];
            best_score = score;
        }
    }
    if (best != NULL) {
        make_hop(u, best, ret_hop);
    }
    return best != NULL;
}

/* Higher is earlier in the key's order. */
static uint64_t score_of(const struct upstream *u, const struct upstream_node *node,
                         const char *key)
{
    uint64_t id = upstream_hop_id(&node->url.at);
    uint64_t score = key != NULL ? order_hash(id, key) : order_hash(id + u->own_choice, "");
    return score >> 1 | (uint64_t)!node->learned << 63;
}

/* The first node of the key's order that works; else the one with the best health_rank. So
 * a new root uses the same node as the last one. */
bool upstream_nodes_choose(struct upstream *u, const char *key, const struct upstream_hop *tried,
                           unsigned n_tried, struct upstream_hop *ret_hop)
{
    if (choose_home(u, key, tried, n_tried, ret_hop)) {
        return true;
    }
    const struct upstream_node *best = NULL;
    uint64_t best_score = 0;
    uint64_t best_rank = UINT64_MAX;
    for (unsigned i = 0; i < u->n_nodes; i++) {
        uint64_t id = upstream_hop_id(&u->nodes[i].url.at);
        uint64_t score = score_of(u, &u->nodes[i], key);
        uint64_t rank = health_rank(u, id);
        if (n_tried > 0 &&
            (!health_is_worth_trying(u, id, tried) || upstream_hop_is_among(id, tried, n_tried))) {
            continue;
        }
        if (rank < best_rank || (rank == best_rank && score > best_score)) {
            best = &u->nodes[i];
            best_score = score;
            best_rank = rank;
        }
    }
    if (best != NULL) {
        make_hop(u, &best->url, ret_hop);
    }
    return best != NULL;
}

void upstream_nodes_hop(struct upstream *u, unsigned index, struct upstream_hop *ret_hop)
{
    make_hop(u, &u->nodes[index].url, ret_hop);
}

bool upstream_nodes_have(const struct upstream *u, uint64_t hop_id)
{
    for (unsigned i = 0; i < u->n_nodes; i++) {
        if (upstream_hop_id(&u->nodes[i].url.at) == hop_id) {
            return true;
        }
    }
    return false;
}

/* The token never leaves TLS because of an address that a node has named. */
static bool needs_tls(const struct upstream *u)
{
    for (unsigned i = 0; i < u->n_nodes; i++) {
        if (!u->nodes[i].learned && u->nodes[i].url.secure) {
            return true;
        }
    }
    return false;
}

void upstream_nodes_learn_homes(struct upstream *u, const json_t *table)
{
    if (!upstream_process()->is_front) {
        home_table_set(&u->homes, table, needs_tls(u));
        upstream_reroute(u);
    }
}

bool upstream_nodes_have_home(const struct upstream *u, uint64_t hop_id)
{
    for (unsigned i = 0; i < u->homes.n_urls; i++) {
        if (upstream_hop_id(&u->homes.urls[i].at) == hop_id) {
            return true;
        }
    }
    return false;
}

void upstream_nodes_learn(struct upstream *u, const struct config_url *urls, unsigned n)
{
    while (u->nodes[u->n_nodes - 1].learned) {
        u->n_nodes--;
    }
    for (unsigned i = 0; i < n; i++) {
        if ((urls[i].secure || !needs_tls(u)) &&
            !upstream_nodes_have(u, upstream_hop_id(&urls[i].at))) {
            u->nodes[u->n_nodes++] = (struct upstream_node){.url = urls[i], .learned = true};
        }
    }
}
