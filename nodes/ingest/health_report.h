/* The figures and the advice of one encoder as JSON, for the other nodes: GET /internal/health with
 * ?channel=. nodes/api/channels/health.c passes it on. */
#ifndef NODES_INGEST_HEALTH_REPORT_H
#define NODES_INGEST_HEALTH_REPORT_H

#include <jansson.h>

#include "net/http.h"
#include "nodes/ingest/health.h"

#define HEALTH_PATH "/internal/health"

/* Adds the members of `more`, and releases it. */
void health_respond(struct http_exchange *ex, const struct health *h, int64_t now_ms, json_t *more);

#endif
