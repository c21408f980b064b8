/* Questions to one node of the cluster, itself included, at its /internal/. Loop thread. */
#ifndef NODES_API_CLUSTER_ASK_H
#define NODES_API_CLUSTER_ASK_H

#include "nodes/api/api.h"

/* A node that takes longer counts as down: a person waits for the page. */
#define NODES_ASK_MS 1000

/* `path` with its query. `cb` runs once, later, unless the result is negative. The role stops only
 * after that. */
struct nodes_ask;
typedef void (*nodes_ask_cb)(struct nodes_ask *ask, int status, struct http_body *body);
struct nodes_ask {
    void *data;
    nodes_ask_cb cb;
    struct api *api;
    struct http_call *call;
};
int nodes_ask(struct api *api, const struct config_node *node, const char *path,
              struct nodes_ask *ask, nodes_ask_cb cb);
/* Why there was no answer, for people: status as in http_call_cb. */
const char *nodes_ask_reason(int status);

#endif
