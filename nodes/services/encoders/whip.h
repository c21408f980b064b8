/* Where WHIP encoders send their media (docs/internals/whip.md). Loop thread. */
#ifndef NODES_SERVICES_ENCODERS_WHIP_H
#define NODES_SERVICES_ENCODERS_WHIP_H

#include "nodes/runtime/role.h"
#include "nodes/runtime/url_parts.h"

#define WHIP_REPORT_PATH "/internal/whip" /* nodes/ingest/udp/whip_report.h */
#define WHIP_SECRET_SIZE 33               /* of a session, with its NUL */
#define WHIP_NODES_MAX   4

/* The host may be a name. It is `site_host` if the node knows no other. */
struct config_address whip_public_address(const struct config *config, const char *site_host);

struct whip_nodes {
    uint32_t ids[WHIP_NODES_MAX];
    unsigned n;
    bool is_offered; /* some node is known to have the port, even if it is down */
};
/* The nodes to try: this one, then others from a random start. */
struct whip_nodes whip_nodes(const struct node *node);

#endif
