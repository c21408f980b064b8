#include "nodes/commands/setup/firewall.h"

#include <stdio.h>
#include <string.h>

#include "config/shard.h"
#include "config/whip_tcp.h"
#include "nodes/commands/setup/service.h"
#include "nodes/commands/setup/unit.h"

#define UFW_SETTINGS "/etc/ufw/ufw.conf"
#define UFW_ENABLED  "ENABLED="

enum firewall { FIREWALLD, UFW };

static bool is_firewalld_active(void)
{
    struct unit unit;
    return unit_read("firewalld", &unit) && unit_is_active(&unit);
}

/* Its unit is active also while the firewall is disabled. */
static bool is_ufw_active(void)
{
    char line[256];
    bool is_active = false;
    FILE *file = fopen(UFW_SETTINGS, "re");
    if (file == NULL) {
        return false;
    }
    while (fgets(line, sizeof(line), file) != NULL) {
        if (strncmp(line, UFW_ENABLED, strlen(UFW_ENABLED)) == 0) {
            is_active = strcasestr(line, "yes") != NULL;
        }
    }
    (void)fclose(file);
    return is_active;
}

static void tell_public(enum firewall firewall, const struct config_address *at, bool is_udp)
{
    if (at->port == 0 || config_is_loopback(at->host)) {
        return;
    }
    (void)fprintf(stderr, "    %s%u/%s\n",
                  firewall == UFW ? "ufw allow " : "firewall-cmd --permanent --add-port=", at->port,
                  is_udp ? "udp" : "tcp");
}

static void tell_private(enum firewall firewall, const char *host, unsigned port)
{
    if (firewall == UFW) {
        (void)fprintf(stderr, "    ufw allow proto tcp from NETWORK to any port %u\n", port);
        return;
    }
    (void)fprintf(stderr,
                  "    firewall-cmd --permanent --add-rich-rule='rule family=%s source "
                  "address=NETWORK port port=%u protocol=tcp accept'\n",
                  strchr(host, ':') != NULL ? "ipv6" : "ipv4", port);
}

static bool is_private(const struct config_node *node, const struct config_address *at)
{
    return at == &node->peer || at == &node->broker || at == &node->internal || at == &node->kafka;
}

static bool is_behind_proxy(const struct config *config, const struct config_address *at)
{
    return config->http_proxy_only != 0 &&
           (at == &config->listen.http || at == &config->listen.https);
}

static void tell_proxy_ports(enum firewall firewall, const struct config *config)
{
    if (config->http_proxy_only == 0) {
        return;
    }
    (void)fputs("    # Only for the NETWORK of other nodes, and of a proxy on another machine:\n",
                stderr);
    for (unsigned i = 0; i < NODE_ADDRESSES; i++) {
        const struct config_address *at = node_address(&config->listen, i);
        if (service_listens(config, i) && is_behind_proxy(config, at)) {
            tell_private(firewall, config_self(config)->http.host, at->port);
        }
    }
}

static void tell(enum firewall firewall, const struct config *config)
{
    const struct config_node *listen = &config->listen;
    (void)fprintf(stderr, "%s is active. If this node's ports are still closed, open them:\n",
                  firewall == UFW ? "ufw" : "firewalld");
    for (unsigned i = 0; i < NODE_ADDRESSES; i++) {
        const struct config_address *at = node_address(listen, i);
        if (service_listens(config, i) && !is_private(listen, at) && !is_behind_proxy(config, at)) {
            tell_public(firewall, at, node_addresses[i].udp);
        }
    }
    if (config_whip_tcp_obstacle(config) == NULL) {
        tell_public(firewall, &listen->whip, false);
    }
    tell_public(firewall, &config->listen_irc, false);
    tell_public(firewall, &config->listen_ircs, false);
    tell_proxy_ports(firewall, config);
    (void)fputs("    # Only for the NETWORK of other nodes and log clients:\n", stderr);
    for (unsigned i = 0; i < NODE_ADDRESSES; i++) {
        const struct config_address *at = node_address(listen, i);
        if (!service_listens(config, i) || !is_private(listen, at)) {
            continue;
        }
        const uint32_t n_ports = node_addresses[i].sharded ? config->log_shards : 1;
        for (uint32_t shard = 0; shard < n_ports; shard++) {
            tell_private(firewall, config_self(config)->peer.host, shard_port(at->port, shard));
        }
    }
    if (firewall == FIREWALLD) {
        (void)fputs("    firewall-cmd --reload\n", stderr);
    }
}

void firewall_tell_commands(const struct config *config)
{
    if (is_firewalld_active()) {
        tell(FIREWALLD, config);
    }
    if (is_ufw_active()) {
        tell(UFW, config);
    }
}
