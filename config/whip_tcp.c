#include "config/whip_tcp.h"

#include <string.h>

#include "config/origin.h"
#include "config/shard.h"

#define HTTP_PORT  80
#define HTTPS_PORT 443
#define IS_OF_WEIR "is another port of Weir"

static bool collide(const struct config_address *a, const struct config_address *b)
{
    return a->port == b->port && (strcmp(a->host, b->host) == 0 || config_host_is_any(a->host) ||
                                  config_host_is_any(b->host));
}

static bool has_tcp_at(const struct config *config, const struct config_node *node,
                       const struct config_address *whip)
{
    for (unsigned i = 0; i < NODE_ADDRESSES; i++) {
        const struct node_address *kind = &node_addresses[i];
        const uint32_t n_shards = kind->sharded ? config->log_shards : 1;
        if (kind->udp || (kind->use == ADDRESS_WITH_TLS && !config_has_tls(config))) {
            continue;
        }
        for (uint32_t shard = 0; shard < n_shards; shard++) {
            struct config_address at = *node_address(node, i);
            at.port = shard_port(at.port, shard);
            if (collide(&at, whip)) {
                return true;
            }
        }
    }
    return false;
}

static bool is_of_web(uint16_t port)
{
    return port == HTTP_PORT || port == HTTPS_PORT;
}

/* A router or a container may publish the listener under another number, which browsers get. */
static bool is_published_as_other_port(const struct config *config)
{
    const struct config_node *self = config_self(config);
    const struct config_address outside = {
        .port = config->whip_public.port != 0 ? config->whip_public.port : self->whip.port};
    if (outside.port == 0 || outside.port == config->listen.whip.port) {
        return false;
    }
    return is_of_web(outside.port) || has_tcp_at(config, self, &outside) ||
           outside.port == config->site_rtmp.port || outside.port == config->site_rtmps.port;
}

/* Several nodes can share a machine. */
static const char *obstacle_at(const struct config *config, const struct config_address *whip)
{
    if (is_of_web(whip->port)) {
        return "is left to web servers";
    }
    if (whip->port == config->site_move.http_port || whip->port == config->site_move.https_port) {
        return IS_OF_WEIR;
    }
    for (uint32_t i = 0; i < config->n_nodes; i++) {
        if (has_tcp_at(config, &config->nodes[i], whip)) {
            return IS_OF_WEIR;
        }
    }
    return NULL;
}

const char *config_whip_tcp_obstacle(const struct config *config)
{
    const struct config_address *whip = &config->listen.whip;
    if (config->whip_tcp != CONFIG_AUTO) {
        return config->whip_tcp == CONFIG_NO ? "is turned off by whip.tcp" : NULL;
    }
    if (has_tcp_at(config, &config->listen, whip) || collide(&config->listen_irc, whip) ||
        collide(&config->listen_ircs, whip)) {
        return IS_OF_WEIR;
    }
    if (is_published_as_other_port(config)) {
        return "is published under a number that has another use for TCP";
    }
    return obstacle_at(config, whip);
}

const char *config_whip_tcp_obstacle_of(const struct config *config, const struct config_node *node)
{
    if (node == config_self(config) || config->whip_tcp != CONFIG_AUTO) {
        return config_whip_tcp_obstacle(config);
    }
    return obstacle_at(config, &node->whip);
}
