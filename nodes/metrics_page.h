/* The answer to GET /metrics, for nodes and relays. Loop thread. */
#ifndef NODES_METRICS_PAGE_H
#define NODES_METRICS_PAGE_H

#include "net/http.h"

void metrics_page_respond(struct http_exchange *ex);

#endif
