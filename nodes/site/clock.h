/* Gives pages the nodes' time (clients/web/src/net/clock.ts). */
#ifndef NODES_SITE_CLOCK_H
#define NODES_SITE_CLOCK_H

#include "net/http.h"

#define SITE_CLOCK_PATH "/api/time"

void site_clock_respond(struct http_exchange *ex, int64_t now_ms);

#endif
