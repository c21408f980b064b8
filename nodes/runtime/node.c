/* Small services for all roles. */
#include <stdlib.h>

#include "nodes/runtime/role.h"

struct http_call_options node_request(const struct node *node, const struct config_node *to,
                                      const char *path, uint32_t timeout_ms, size_t response_max)
{
    const struct config_address *at = config_internal(node->config, to);
    return (struct http_call_options){.method = "GET",
                                      .host = at->host,
                                      .port = at->port,
                                      .path = path,
                                      .secret = node->config->secret,
                                      .timeout_ms = timeout_ms,
                                      .response_max = response_max};
}

static void free_submit(struct view_submit *submit, int status, enum verdict verdict)
{
    (void)status;
    (void)verdict;
    free(submit);
}

void node_submit_detached(const struct node *node, enum view_topic topic, const char *name,
                          const struct ProtobufCMessage *message)
{
    struct view_submit *submit = calloc(1, sizeof(*submit));
    if (submit != NULL &&
        views_submit_message(node->views, topic, name, message, submit, free_submit) != 0) {
        free(submit);
    }
}
