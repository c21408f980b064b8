#include "nodes/common/viewers/peers.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>

#include "nodes/homes/homes.h"

#define ANSWER_MAX (32U << 20)
#define TIMEOUT_MS 3000

struct peer {
    struct map_link link;
    struct viewer_peers *peers;
    struct http_call *call;
    uint32_t id;
    bool has_answered; /* the last request */
    bool is_listed;    /* in this round */
};

static struct peer *find(const struct viewer_peers *peers, uint32_t id)
{
    MAP_FIND(it, &peers->by_id, id)
    {
        struct peer *p = container_of(it, struct peer, link);
        if (p->id == id) {
            return p;
        }
    }
    return NULL;
}

static void peer_free(struct peer *p)
{
    if (p->call != NULL) {
        http_call_cancel(p->call);
        p->peers->n_open--;
    }
    map_remove(&p->peers->by_id, &p->link);
    free(p);
}

static void on_answer(void *data, int status, struct http_body *body)
{
    struct peer *p = data;
    p->call = NULL;
    p->has_answered = status == 200;
    p->peers->n_open--;
    p->peers->answered(p->peers->data, status == 200 ? body : NULL);
}

static void ask(struct viewer_peers *peers, const struct config_node *other)
{
    const struct node *node = peers->node;
    char path[sizeof(VIEWER_PEERS_PATH) + 24];
    struct peer *p = find(peers, other->id);
    if (p == NULL) {
        p = malloc(sizeof(*p));
        if (p == NULL) {
            return;
        }
        *p = (struct peer){.peers = peers, .id = other->id};
        map_add(&peers->by_id, &p->link, p->id);
    }
    p->is_listed = true;
    if (p->call == NULL) {
        (void)snprintf(path, sizeof(path), VIEWER_PEERS_PATH "?node=%" PRIu32, node->self->id);
        const struct http_call_options options =
            node_request(node, other, path, TIMEOUT_MS, ANSWER_MAX);
        peers->n_open += http_call(node->http_client, &options, on_answer, p, &p->call, NULL) == 0;
    }
}

static void ask_members(struct viewer_peers *peers)
{
    const struct config *config = peers->node->config;
    for (uint32_t i = 0; i < config->n_nodes; i++) {
        const struct config_node *other = &config->nodes[i];
        if (other->standing != CONFIG_NODE_GONE && other->id != peers->node->self->id) {
            ask(peers, other);
        }
    }
}

static void ask_other_homes(struct viewer_peers *peers)
{
    const struct homes *homes = peers->node->homes;
    for (uint32_t partition = 0; partition < homes_partitions(homes); partition++) {
        struct home_list others = {0};
        if (homes_serves(homes, partition)) {
            homes_route(homes, partition, NULL, &others);
        }
        for (unsigned i = 0; i < others.n; i++) {
            ask(peers, others.at[i]);
        }
    }
}

void viewer_peers_ask(struct viewer_peers *peers)
{
    if (homes_are_divided(peers->node->homes)) {
        ask_other_homes(peers);
    } else {
        ask_members(peers);
    }
    MAP_FOREACH(it, &peers->by_id)
    {
        struct peer *p = container_of(it, struct peer, link);
        if (p->is_listed) {
            p->is_listed = false;
        } else {
            peer_free(p);
        }
    }
}

static bool counts_channel(const struct homes *homes, uint64_t id, const char *channel)
{
    struct home_list others;
    if (!homes_are_divided(homes)) {
        return true;
    }
    homes_route(homes, homes_partition(homes, channel), NULL, &others);
    for (unsigned i = 0; i < others.n; i++) {
        if (others.at[i]->id == id) {
            return true;
        }
    }
    return false;
}

bool viewer_peers_is_first(const struct viewer_peers *peers, const char *channel)
{
    const struct node *node = peers->node;
    if (!node_serves_channel(node, channel)) {
        return false;
    }
    MAP_FOREACH(it, &peers->by_id)
    {
        const struct peer *p = container_of(it, struct peer, link);
        if (p->has_answered && p->id < node->self->id &&
            counts_channel(node->homes, p->id, channel)) {
            return false;
        }
    }
    return true;
}

bool viewer_peers_asks_for(const struct node *node, struct http_exchange *ex, const char *channel)
{
    uint64_t id = 0;
    return http_query_number(ex, "node", 10, UINT32_MAX, &id) != 0 ||
           counts_channel(node->homes, id, channel);
}

void viewer_peers_close(struct viewer_peers *peers)
{
    MAP_FOREACH(it, &peers->by_id)
    {
        peer_free(container_of(it, struct peer, link));
    }
}
