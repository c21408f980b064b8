/* The figures and the advice of one encoder as JSON, for nodes/api/channels/health.c. */
#ifndef NODES_INGEST_HEALTH_REPORT_H
#define NODES_INGEST_HEALTH_REPORT_H

#include <jansson.h>

#include "nodes/ingest/health.h"
#include "nodes/runtime/calls/calls.h"

/* Adds the members of `more`, and releases it. */
void health_respond(struct incoming *call, const struct health *h, int64_t now_ms, json_t *more);

#endif
