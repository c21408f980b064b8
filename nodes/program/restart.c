#include "nodes/program/restart.h"

#include "base/system/kept_ports.h"
#include "net/http/retire.h"
#include "nodes/services/health/condition.h"
#include "views/accounts/private.h"
#include "views/stop/stop.h"

/* The ports of a moved site are opened when the views are ready. */
#define UNUSED_AFTER_S 3

void restart_keep_ports(const struct node *node, unsigned *ready_s)
{
    if (node->is_stopping || (node->views != NULL && !views_running_are_ready(node->views))) {
        return;
    }
    if (*ready_s < UNUSED_AFTER_S && ++*ready_s == UNUSED_AFTER_S) {
        kept_ports_drop_unused();
    }
    const struct config *config = node->config;
    const uint16_t ports[] = {
        config->listen.http.port,  config->listen.https.port,   config->listen.rtmp.port,
        config->listen.rtmps.port, config->site_move.http_port, config->site_move.https_port,
    };
    /* After a rollback, 0.5 could not open a port that systemd holds. */
    const bool keeps = node->views != NULL && condition_is_only_node(node) &&
                       private_at_level(node->views, VIEW_RULES_16);
    kept_ports_store(ports, keeps ? sizeof(ports) / sizeof(ports[0]) : 0);
}

void restart_leave_ports(const struct node *node)
{
    if (node->homes != NULL && condition_is_only_node(node) &&
        kept_ports_has(node->config->listen.http.port)) {
        http_server_leave_ports(node->http, "/hls/");
    }
}
