#include "nodes/services/encoders/whip.h"

#include <string.h>

#include "base/text/strbuf.h"
#include "config/origin.h"
#include "nodes/homes/homes.h"

struct config_address whip_public_address(const struct config *config, const char *site_host)
{
    const struct config_address *listener = &config->listen.whip;
    const struct config_node *self = config_self(config);
    struct config_address at = config->whip_public;
    if (at.port == 0) {
        at = self->whip.port != 0 ? self->whip : *listener;
        /* The line's port stays: a container may publish the listener under it. */
        if (config_is_loopback(at.host) && config_host_is_any(listener->host)) {
            memcpy(at.host, listener->host, sizeof(at.host));
        }
    }
    if (config_host_is_any(at.host) &&
        (site_host[0] == '\0' || !str_copy(at.host, sizeof(at.host), site_host))) {
        memcpy(at.host, self->rtmp.host, sizeof(at.host));
    }
    return at;
}

static void add_others(const struct node *node, bool with_port, struct whip_nodes *list)
{
    uint32_t n = homes_fronts(node->homes);
    uint64_t start = env_random_u64(node->env) >> 1;
    for (uint32_t i = 0; i < n && list->n < WHIP_NODES_MAX; i++) {
        const struct front_node *f = homes_front_at(node->homes, (uint32_t)((start + i) % n));
        if (f == NULL || f->node.id == node->self->id || (f->roles & CONFIG_ROLE_INGEST) == 0 ||
            (f->node.whip.port != 0) != with_port || f->node.standing != CONFIG_NODE_IN) {
            continue;
        }
        list->is_offered |= with_port;
        if (f->is_live) {
            list->ids[list->n++] = f->node.id;
        }
    }
}

struct whip_nodes whip_nodes(const struct node *node)
{
    struct whip_nodes list = {0};
    if ((node->config->roles & CONFIG_ROLE_INGEST) != 0 && node->config->listen.whip.port != 0) {
        list = (struct whip_nodes){.ids = {node->self->id}, .n = 1, .is_offered = true};
    }
    add_others(node, true, &list);
    add_others(node, false, &list); /* the optional ports of a later member may be unknown here */
    return list;
}
