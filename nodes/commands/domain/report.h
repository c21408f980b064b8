/* What `weir domain` prints: the site's addresses, and what the operator must still change. */
#ifndef NODES_COMMANDS_DOMAIN_REPORT_H
#define NODES_COMMANDS_DOMAIN_REPORT_H

#include "nodes/commands/domain/nodes.h"

/* Appends a sentence for each relay and each address of a node that depends on this host.
 * Takes `steps`, and returns it or NULL. */
json_t *domain_list_uses(const struct domain_nodes *nodes, const char *host, json_t *steps);
/* `with_services`: also the steps at outside services, which Weir can't check. */
enum cli_exit domain_report(const struct domain_nodes *nodes, bool with_services);

#endif
