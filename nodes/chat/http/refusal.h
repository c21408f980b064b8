/* Errors of the chat's HTTP handlers, in the API's format. Loop thread. */
#ifndef NODES_CHAT_HTTP_REFUSAL_H
#define NODES_CHAT_HTTP_REFUSAL_H

#include "nodes/runtime/endpoint.h"

void chat_http_refuse(struct http_exchange *ex, int status, const char *code, const char *text);
/* False: a parameter is invalid, and the request was answered. */
bool chat_http_check_query(const struct endpoint_call *call);

#endif
