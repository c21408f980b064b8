/* /robots.txt (RFC 9309), for a web app without such a file. Loop thread. */
#ifndef NODES_EDGE_SITE_ROBOTS_H
#define NODES_EDGE_SITE_ROBOTS_H

#include "nodes/edge/edge.h"

#define EDGE_ROBOTS "robots.txt"

void edge_robots_send(struct edge *e, struct http_exchange *ex);

#endif
