#include "nodes/api/cluster/ask.h"

#include <errno.h>
#include <stdio.h>

#define ANSWER_MAX 65536

static void on_answer(void *data, int status, struct http_body *body)
{
    struct nodes_ask *ask = data;
    struct api *api = ask->api;
    ask->cb(ask, status, body); /* may free it */
    api->n_pending--;
    api_maybe_stopped(api);
}

int nodes_ask(struct api *api, const struct config_node *node, const char *path,
              struct nodes_ask *ask, nodes_ask_cb cb)
{
    char headers[300];
    const struct config_address *at = config_internal(api->node->config, node);
    (void)snprintf(headers, sizeof(headers), "X-Weir-Secret: %s\r\n", api->node->config->secret);
    const struct http_call_options options = {.method = "GET",
                                              .host = at->host,
                                              .port = at->port,
                                              .path = path,
                                              .headers = headers,
                                              .timeout_ms = NODES_ASK_MS,
                                              .response_max = ANSWER_MAX};
    ask->api = api;
    ask->cb = cb;
    int rc = http_call(api->node->http_client, &options, on_answer, ask, &ask->call, NULL);
    api->n_pending += rc == 0;
    return rc;
}

const char *nodes_ask_reason(int status)
{
    return status == WEIR_ETIMEOUT   ? "it does not answer; check the machine and its network"
           : status == -ECONNREFUSED ? "weir does not run there; start it"
           : status > 0 ? "it has no figures: it runs another version, or not the role api"
                        : error_name(status);
}
