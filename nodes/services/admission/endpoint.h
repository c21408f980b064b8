/* Whether a request for anyone may see the channel that it names. Front loop. */
#ifndef NODES_SERVICES_ADMISSION_ENDPOINT_H
#define NODES_SERVICES_ADMISSION_ENDPOINT_H

#include "nodes/runtime/endpoint.h"

/* By the channel's state and audience, and the row's guard. False: the request was answered or
 * forwarded, or it waits. */
bool endpoint_admits_anyone(const struct node *node, const struct endpoint_call *call);
/* 404 */
void endpoint_respond_unknown(struct http_exchange *ex);

#endif
