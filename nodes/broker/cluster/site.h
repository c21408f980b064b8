/* Whether a cluster is a site, according to `meta`. A node's configuration may disagree. Pure. */
#ifndef NODES_BROKER_CLUSTER_SITE_H
#define NODES_BROKER_CLUSTER_SITE_H

#include "nodes/broker/cluster/cluster.h"

/* It has one of the topics that only a site has. */
bool cluster_is_site(const struct cluster *c);
/* A created topic that keeps it from becoming one: a site would fold its records, or hide it from
 * its users. NULL: none. */
const char *cluster_site_obstacle(const struct cluster *c);

#endif
