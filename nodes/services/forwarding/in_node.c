#include "nodes/services/forwarding/in_node.h"

#include <stdlib.h>
#include <string.h>

#include "net/http/relayed.h"
#include "nodes/runtime/cookie.h"
#include "nodes/runtime/endpoint_lookup.h"
#include "nodes/services/encoders/publish_route.h"
#include "nodes/services/forwarding/forward.h"
#include "nodes/services/relays/relays.h"
#include "nodes/upstream/cache/cache.h"
#include "nodes/upstream/confirmation.h"
#include "nodes/upstream/to_homes.h"

struct in_node {
    struct node_forwarding forwarding;
    struct node *node;
    struct homes_listener listener;
    bool serves[CONFIG_PARTITIONS_MAX];
    struct list changes;
    /* NULL until the first request: most nodes never forward one. */
    struct outbounds *outbounds;
    struct forwarder *forwarder;
    struct cache *cache;
};

/* --- Answers to changes --- */

/* It waits until this node has folded what the home has written. */
struct change {
    struct list link;
    struct confirmation_waiter waiter;
    struct http_exchange *ex;
    int status;
    struct http_body *body;
    const char *content_type;
    char headers[];
};

static void change_free(struct change *c)
{
    list_remove(&c->link);
    http_body_unref(c->body);
    free(c);
}

/* Also without a confirmation: the change is made. */
static void change_answer(struct confirmation_waiter *waiter, bool is_confirmed)
{
    struct change *c = container_of(waiter, struct change, waiter);
    (void)is_confirmed;
    http_on_abort(c->ex, NULL, NULL);
    http_respond(c->ex, c->status, c->content_type, c->headers, http_body_ref(c->body));
    change_free(c);
}

static void on_client_gone(void *data, struct http_exchange *ex)
{
    struct change *c = data;
    (void)ex;
    confirmation_cancel(&c->waiter);
    change_free(c);
}

static void on_changed(void *data, struct http_exchange *ex,
                       const struct http_streamed_answer *answer, struct http_body *body)
{
    struct in_node *in = data;
    struct confirmation *confirmation = relays_confirmation(in->node->relays);
    size_t headers_size = strlen(answer->headers) + 1;
    size_t type_size = strlen(answer->content_type) + 1;
    upstream_stamp_change(in->node->to_homes); /* for the homes of other channels */
    /* The log's purge follows a moment after the answer. The client must not notice that here. */
    const struct endpoint *e = endpoint_find(in->node, http_method(ex), http_path(ex));
    if (e != NULL && e->caching == PURGES) {
        upstream_purge(in->node->to_homes, http_destination(ex));
    }
    struct change *c = malloc(sizeof(*c) + headers_size + type_size);
    if (c == NULL) {
        http_respond(ex, answer->status, answer->content_type, answer->headers, body);
        return;
    }
    *c = (struct change){
        .waiter.scope = SCOPE_PRIVATE, .ex = ex, .status = answer->status, .body = body};
    memcpy(c->headers, answer->headers, headers_size);
    c->content_type = memcpy(c->headers + headers_size, answer->content_type, type_size);
    list_push_back(&in->changes, &c->link);
    http_on_abort(ex, on_client_gone, c);
    confirmation_wait(confirmation, &c->waiter, confirmation_now_us(confirmation), change_answer);
}

/* --- Requests --- */

static bool has_login(const struct http_exchange *ex)
{
    return request_has_login(ex) || http_header(ex, "x-weir-secret") != NULL;
}

static enum rights_clearance clearance_of(void *data, const struct http_exchange *ex)
{
    const struct in_node *in = data;
    return relays_clearance(in->node->relays, ex);
}

/* A home sees only this node's token, and only a home knows which recordings are protected. */
static const char *clearance_line(void *data, const struct http_exchange *ex)
{
    static const char *const lines[] = {
        [CLEARANCE_VIEWER] = "",
        [CLEARANCE_CACHE] = RIGHTS_HEADER ": " RIGHTS_KEEPS "\r\n",
        [CLEARANCE_NONE] = RIGHTS_HEADER ": " RIGHTS_NEVER "\r\n",
    };
    enum rights_clearance clearance = clearance_of(data, ex);
    if (clearance == CLEARANCE_CACHE && http_header(ex, RIGHTS_UNCHECKED_HEADER) != NULL) {
        return RIGHTS_HEADER ": " RIGHTS_KEEPS "\r\n" RIGHTS_UNCHECKED_LINE;
    }
    return lines[clearance];
}

/* A reload that was forwarded before this node became a home can bring a later playlist. */
static void on_answer(void *data, const struct outbound_request *request)
{
    struct in_node *in = data;
    if (request->key != NULL && name_valid(request->key) &&
        node_serves_channel(in->node, request->key) && strstr(request->target, ".m3u8") != NULL) {
        in->forwarding.gained_us = confirmation_now_us(relays_confirmation(in->node->relays));
    }
}

static void close_parts(struct in_node *in)
{
    cache_free(in->cache);
    forwarder_free(in->forwarder);
    outbounds_free(in->outbounds);
    in->cache = NULL;
    in->forwarder = NULL;
    in->outbounds = NULL;
}

static bool open_parts(struct in_node *in)
{
    static struct positions positions; /* a node shares them with no other process */
    const struct node *node = in->node;
    in->outbounds = outbounds_new(node->env, node->to_homes);
    in->forwarder = forwarder_new(node->to_homes, in->outbounds, FORWARD_TO_HOMES,
                                  &(struct forward_limits)FORWARD_LIMITS);
    const struct cache_options options = {.env = node->env,
                                          .upstream = node->to_homes,
                                          .outbounds = in->outbounds,
                                          .forwarder = in->forwarder,
                                          .bytes_max = (size_t)node->config->relay_cache_mib << 20,
                                          .waiting_max = CACHE_WAITING_MAX,
                                          .positions = &positions,
                                          .revalidates_running = true,
                                          .drops_old_parts = true,
                                          .has_login = has_login,
                                          .clearance_of = clearance_of,
                                          .data = in};
    in->cache = cache_new(&options);
    if (in->outbounds == NULL || in->forwarder == NULL || in->cache == NULL) {
        close_parts(in);
        return false;
    }
    forwarder_set_hooks(in->forwarder, &(struct forward_hooks){in, on_changed, clearance_line});
    outbounds_on_answer(in->outbounds, on_answer, in);
    return true;
}

static bool is_reading(const struct http_exchange *ex)
{
    return strcmp(http_method(ex), "GET") == 0 || strcmp(http_method(ex), "HEAD") == 0;
}

/* The log has every purge, so the cache needs no flush after a time without a confirmation. It is
 * only left unused meanwhile. */
void in_node_forward(const struct node *node, struct http_exchange *ex)
{
    struct in_node *in = container_of(node->forwarding, struct in_node, forwarding);
    struct cache_key key;
    if (in->cache == NULL && !open_parts(in)) {
        forward_refuse_failed(ex, WEIR_ENOMEM);
    } else if (is_reading(ex) && endpoint_cache_key(in->node, ex, &key) &&
               relays_node_is_current(in->node->relays)) {
        cache_serve(in->cache, ex, &key, node_is_from_relay(in->node, ex));
    } else {
        forward(in->forwarder, ex);
    }
}

/* --- Moves --- */

static void on_homes_changed(void *data)
{
    struct in_node *in = data;
    const struct node *node = in->node;
    for (uint32_t p = 0; p < CONFIG_PARTITIONS_MAX; p++) {
        bool serves = homes_serves(node->homes, p % homes_partitions(node->homes));
        if (serves && !in->serves[p]) {
            in->forwarding.gained_us = confirmation_now_us(relays_confirmation(node->relays));
        } else if (!serves && in->serves[p]) {
            upstream_stamp_all(node->to_homes);
        }
        in->serves[p] = serves;
    }
}

/* --- Start and stop --- */

static bool is_current(void *data)
{
    const struct node *node = data;
    return relays_node_is_current(node->relays);
}

int in_node_start(struct node *node, void **ret_state, struct error *err)
{
    const struct to_homes_options options = {.env = node->env,
                                             .sockets =
                                                 node->sockets != NULL ? node->sockets : node->env,
                                             .config = node->config,
                                             .homes = node->homes,
                                             .is_current = is_current,
                                             .data = node};
    struct in_node *in = calloc(1, sizeof(*in));
    if (in == NULL) {
        return error_set(err, WEIR_ENOMEM, "homes: out of memory");
    }
    int rc = upstream_new_to_homes(&options, &node->to_homes, err);
    if (rc != 0) {
        free(in);
        return rc;
    }
    in->forwarding = (struct node_forwarding){.node = node, .gained_us = CONFIRMATION_NEVER};
    in->node = node;
    in->listener = (struct homes_listener){.data = in, .changed = on_homes_changed};
    list_init(&in->changes);
    homes_listen(node->homes, &in->listener);
    on_homes_changed(in);
    upstream_stamp_all(node->to_homes); /* for the purges before a restart */
    if (node->internal != NULL) {       /* other nodes' viewers arrive there */
        http_server_set_budget(node->internal, node->config->limits_request_ms_per_address);
    }
    node->forwarding = &in->forwarding;
    *ret_state = node;
    return (node->config->roles & CONFIG_ROLE_INGEST) == 0 ? publish_route_forward(node, err) : 0;
}

void in_node_stop(void *state)
{
    struct node *node = state;
    struct in_node *in = container_of(node->forwarding, struct in_node, forwarding);
    while (!list_empty(&in->changes)) {
        struct change *c = list_entry(list_pop(&in->changes), struct change, link);
        confirmation_cancel(&c->waiter);
        change_answer(&c->waiter, false);
    }
    close_parts(in);
    homes_unlisten(&in->listener);
    upstream_free(node->to_homes);
    node->to_homes = NULL;
    node->forwarding = NULL;
    free(in);
}
