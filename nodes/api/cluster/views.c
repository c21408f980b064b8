/* Status of a node and of the cluster.
 *
 * GET /internal/views: offsets of this node's views; with ?topic=&partition= also the hash of the
 * state at that offset. */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include <sodium.h>

#include "base/address.h"
#include "nodes/api/endpoint.h"

struct hash_request {
    struct api *api;
    struct http_exchange *ex;
    struct view_hash hash;
    enum view_topic topic;
    uint32_t partition;
};

static void on_abort(void *data, struct http_exchange *ex)
{
    struct hash_request *req = data;
    (void)ex;
    req->ex = NULL;
}

static void on_hash(struct view_hash *hash, int status)
{
    struct hash_request *req = hash->data;
    char hex[2 * sizeof(hash->hash) + 1];
    if (status != 0) {
        api_failed(req->ex, status, "hash");
    } else {
        sodium_bin2hex(hex, sizeof(hex), hash->hash, sizeof(hash->hash));
        api_reply(req->ex, 200,
                  json_pack("{s:s, s:i, s:I, s:I, s:s}", "topic", view_topic_names[req->topic],
                            "partition", (int)req->partition, "offset", (json_int_t)hash->offset,
                            "keys", (json_int_t)hash->keys, "hash", hex));
    }
    free(req);
}

static void reply_hash(struct api *api, struct http_exchange *ex, enum view_topic topic,
                       uint32_t partition)
{
    struct hash_request *req = calloc(1, sizeof(*req));
    if (req == NULL) {
        api_failed(ex, WEIR_ENOMEM, "hash");
        return;
    }
    req->api = api;
    req->ex = ex;
    req->topic = topic;
    req->partition = partition;
    req->hash.data = req;
    int rc = views_hash_start(api->node->views, topic, partition, &req->hash, on_hash);
    if (rc != 0) {
        free(req);
        api_failed(ex, rc, "hash");
        return;
    }
    http_on_abort(ex, on_abort, req);
}

static void reply_offsets(struct api *api, struct http_exchange *ex)
{
    json_t *list = json_array();
    for (unsigned t = 0; t < VIEW_TOPICS; t++) {
        uint32_t n = views_partitions(api->node->views, (enum view_topic)t);
        for (uint32_t i = 0; i < n; i++) {
            int64_t offset = views_offset(api->node->views, (enum view_topic)t, i);
            json_array_append_new(
                list, json_pack("{s:s, s:i, s:I, s:i}", "topic", view_topic_names[t], "partition",
                                (int)i, "offset", (json_int_t)offset, "rules",
                                (int)views_rules(api->node->views, (enum view_topic)t, i)));
        }
    }
    api_reply(ex, 200,
              json_pack("{s:s, s:b, s:o}", "node", api->node->self->name, "ready",
                        views_ready(api->node->views), "views", list));
}

static void get_views(const struct api_call *call)
{
    struct api *api = call->api;
    struct http_exchange *ex = call->ex;
    const char *topic = http_query(ex, "topic"), *number = http_query(ex, "partition");
    if (topic == NULL && number == NULL) {
        reply_offsets(api, ex);
        return;
    }
    char *end = NULL;
    unsigned long partition = number == NULL ? 0 : strtoul(number, &end, 10);
    for (unsigned t = 0; t < VIEW_TOPICS && topic != NULL; t++) {
        if (strcmp(view_topic_names[t], topic) == 0 && end != NULL && end != number &&
            *end == '\0' && partition < views_partitions(api->node->views, (enum view_topic)t)) {
            reply_hash(api, ex, (enum view_topic)t, (uint32_t)partition);
            return;
        }
    }
    api_error(ex, 404, "not_found", "no such topic and partition");
}

/* GET /api/nodes: addresses of all nodes, so that a page can switch when its node fails. `http` is
 * an address inside the cluster, and `https` one or null; `public` is a public URL or null. */
static void get_nodes(const struct api_call *call)
{
    struct api *api = call->api;
    struct http_exchange *ex = call->ex;
    const struct config *config = api->node->config;
    json_t *list = json_array();
    for (uint32_t i = 0; i < config->n_nodes; i++) {
        const struct config_node *n = &config->nodes[i];
        if (n->standing == CONFIG_NODE_GONE) {
            continue;
        }
        const char *https = n->https.port != 0 ? ADDRESS_TEXT(n->https.host, n->https.port) : NULL;
        json_array_append_new(list,
                              json_pack("{s:s, s:s, s:s?, s:s?}", "name", n->name, "http",
                                        ADDRESS_TEXT(n->http.host, n->http.port), "https", https,
                                        "public", n->public_url[0] ? n->public_url : NULL));
    }
    api_reply(ex, 200, json_pack("{s:o}", "nodes", list));
}

const struct api_endpoint api_views[] = {
    {"GET", "/api/nodes", API_ANYONE, get_nodes, "", "addresses of all nodes"},
    {"GET", "/internal/views", API_OPERATOR, get_views, "topic?, partition?",
     "offsets of this node's views; with a partition also its hash"},
    {0},
};
