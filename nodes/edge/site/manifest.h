/* The manifest of the installed web app: the page's file, with the site's name, colour and logo. */
#ifndef NODES_EDGE_SITE_MANIFEST_H
#define NODES_EDGE_SITE_MANIFEST_H

#include "nodes/edge/edge.h"

#define EDGE_MANIFEST "site.webmanifest"

void edge_manifest_send(struct edge *e, struct http_exchange *ex);

#endif
