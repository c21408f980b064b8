#include "nodes/program/detours.h"

#include <stdlib.h>

#include "nodes/detour/monitor.h"
#include "nodes/detour/protocol.h"
#include "nodes/detour/server.h"
#include "nodes/detour/sockets.h"
#include "nodes/homes/homes.h"

#define LIST_PERIOD_US 1000000

struct detours {
    struct node *node;
    struct detour_table *table;
    struct detour_sockets *sockets;
    struct detour_server *server;
    struct env_timer timer;
};

static void list_nodes(struct env_timer *timer)
{
    struct detours *d = container_of(timer, struct detours, timer);
    const struct node *node = d->node;
    for (uint32_t i = 0; i < homes_fronts(node->homes); i++) {
        const struct front_node *front = homes_front_at(node->homes, i);
        if (front != NULL) {
            detour_table_list(d->table, DETOUR_FROM_FRONT, &front->node);
        }
    }
    for (uint32_t i = 0; i < node->config->n_nodes; i++) {
        if (node->config->nodes[i].standing != CONFIG_NODE_GONE) {
            detour_table_list(d->table, DETOUR_FROM_FRONT, &node->config->nodes[i]);
        }
    }
    detour_table_end_list(d->table, DETOUR_FROM_FRONT);
    env_timer_start_aligned(timer, LIST_PERIOD_US, list_nodes);
}

static void on_probe(void *data, struct http_exchange *ex)
{
    const struct detours *d = data;
    if (node_authorised(d->node, ex)) {
        detour_serve_probe(d->server, ex);
    }
}

static void on_tunnel(void *data, struct http_exchange *ex)
{
    const struct detours *d = data;
    if (node_authorised(d->node, ex)) {
        detour_serve_tunnel(d->server, ex);
    }
}

static void on_offer(void *data, struct http_exchange *ex)
{
    const struct detours *d = data;
    if (node_authorised(d->node, ex)) {
        detour_serve_offer(d->server, ex);
    }
}

int detours_add_routes(struct detours *d, struct error *err)
{
    const struct http_route routes[] = {
        {.method = "GET", .path = DETOUR_PROBE_PATH, .handler = on_probe, .data = d},
        {.method = "GET", .path = DETOUR_TUNNEL_PATH, .handler = on_tunnel, .data = d},
        {.method = "GET", .path = DETOUR_OFFER_PATH, .handler = on_offer, .data = d},
    };
    return node_routes(d->node, routes, sizeof(routes) / sizeof(routes[0]), err);
}

static bool open_parts(struct detours *d, struct env *direct)
{
    struct node *node = d->node;
    if (env_timer_init(node->env, &d->timer) != 0 ||
        detour_sockets_new(node->env, direct, d->table, &d->sockets, NULL) != 0) {
        return false;
    }
    d->server = detour_server_new(node->env, direct, d->table);
    node->sockets = detour_sockets_env(d->sockets);
    node->links = detour_monitor_new(node->env, d->sockets, d->table);
    return d->server != NULL && node->links != NULL;
}

int detours_start(struct node *node, struct env *direct, struct detour_table *table,
                  struct detours **ret_detours, struct error *err)
{
    struct detours *d = calloc(1, sizeof(*d));
    if (d == NULL) {
        return error_set(err, WEIR_ENOMEM, "no memory for detours");
    }
    d->node = node;
    d->table = table;
    if (!open_parts(d, direct)) {
        detours_free(d);
        return error_set(err, WEIR_ENOMEM, "no memory for detours");
    }
    /* A node with only the log has no client that would keep these lists current. */
    if (node->config->roles != CONFIG_ROLE_LOG) {
        list_nodes(&d->timer);
    }
    *ret_detours = d;
    return 0;
}

void detours_free(struct detours *d)
{
    if (d == NULL) {
        return;
    }
    detour_monitor_free(d->node->links);
    d->node->links = NULL;
    d->node->sockets = NULL;
    detour_server_free(d->server);
    detour_sockets_free(d->sockets);
    env_timer_close(&d->timer);
    free(d);
}
