/* Webhooks (docs/internals/webhooks.md).
 *
 *   outboxes, ledger --collector.c--> deliveries in `private` --sender.c--> receivers
 *
 * Loop thread. */
#ifndef NODES_API_WEBHOOKS_WEBHOOKS_H
#define NODES_API_WEBHOOKS_WEBHOOKS_H

#include "nodes/api/request.h"
#include "nodes/api/webhooks/state.h"

extern const struct endpoint api_webhooks[];

/* Stores the deliveries of a report. Call it before the report is stored, so none is lost. False:
 * the request is answered. */
struct report;
bool webhooks_announce_report(struct api_request *req, const struct report *report);

/* For the channel req->name: the list for its export, and their removal. */
json_t *webhooks_export(struct api_request *req);
bool webhooks_erase(struct api_request *req);

#endif
