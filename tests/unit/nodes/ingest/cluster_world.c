#include "cluster_world.h"

#include <stdio.h>
#include <string.h>

#include "nodes/homes/homes.h"

struct cluster_world cluster;

__typeof__(call_node) __wrap_call_node;
int __wrap_call_node(const struct node *node, const struct config_node *to,
                     const ProtobufCMessage *request, call_cb cb, void *data, struct call **handle)
{
    (void)node;
    (void)request;
    cluster.calls[to->id] = (struct open_call){cb, data, handle};
    cluster.n_calls++;
    *handle = (struct call *)&cluster.calls[to->id];
    return 0;
}

__typeof__(call_cancel) __wrap_call_cancel;
void __wrap_call_cancel(struct call **handle)
{
    if (*handle != NULL) {
        ((struct open_call *)*handle)->cb = NULL;
    }
    *handle = NULL;
}

__typeof__(call_serve) __wrap_call_serve;
void __wrap_call_serve(const struct node *node, const ProtobufCMessageDescriptor *request,
                       call_handler handler, void *data)
{
    (void)node;
    (void)request;
    cluster.handler = handler;
    cluster.handler_data = data;
}

bool cluster_answer(uint32_t id, int rc, const void *reply)
{
    const struct open_call call = cluster.calls[id];
    if (call.cb == NULL) {
        return false;
    }
    call_cancel(call.handle);
    call.cb(call.data, rc, rc == 0 ? reply : NULL);
    return true;
}

void cluster_open(void)
{
    struct config *config = &cluster.config;
    memset(&cluster, 0, sizeof(cluster));
    virtual_env_init(&cluster.env);
    config->n_nodes = N_NODES;
    config->roles = CONFIG_ROLE_ALL;
    config->media_replicas = 2;
    config->media_grace_ms = 30000;
    for (unsigned i = 0; i < N_NODES; i++) {
        (void)snprintf(config->nodes[i].name, sizeof(config->nodes[i].name), "n%u", i + 1);
        config->nodes[i].id = i + 1;
        config->nodes[i].http.port = (uint16_t)(i + 1);
    }
    cluster.node = (struct node){.config = config, .self = config->nodes, .env = &cluster.env.base};
    cluster.node.homes = homes_new_detached(cluster.node.env, config, cluster.node.self);
}

void cluster_close(void)
{
    homes_free(cluster.node.homes);
    virtual_env_close(&cluster.env);
}
