/* The handlers of the overlays' feeds. Loop thread. */
#ifndef NODES_CHAT_HTTP_ALERTS_H
#define NODES_CHAT_HTTP_ALERTS_H

#include "nodes/runtime/endpoint.h"

void chat_serve_alerts(const struct endpoint_call *call);
void chat_serve_overlay(const struct endpoint_call *call);

#endif
