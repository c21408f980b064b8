#include "nodes/relay/serve.h"

#include <stdlib.h>
#include <string.h>

#include "net/http/preflight.h"
#include "net/http/query.h"
#include "net/json/text.h"
#include "nodes/edge/playback/collector.h"
#include "nodes/program/https.h"
#include "nodes/program/metrics_page.h"
#include "nodes/relay/cores/child.h"
#include "nodes/runtime/cookie.h"
#include "nodes/runtime/endpoint_lookup.h"
#include "nodes/services/encoders/publish_route.h"
#include "nodes/services/proxy_echo.h"
#include "nodes/services/viewers/steering.h"
#include "nodes/services/viewers/viewers.h"
#include "nodes/site/clock.h"
#include "nodes/site/moved.h"
#include "nodes/upstream/cache/cache.h"
#include "nodes/upstream/control.h"
#include "nodes/upstream/forward/tunnel.h"
#include "nodes/upstream/siblings.h"

struct serve {
    struct node *node;
    struct outbounds *outbounds;
    struct forwarder *forwarder;
    struct cache *cache;
    struct playback_collector *reports; /* NULL in front of a node */
};

static struct serve *running; /* NULL: stopped */

/* Every request of a viewer for a channel's video passes here, also a download. False: it has been
 * answered. */
static bool count_and_steer(struct serve *s, struct http_exchange *ex, const struct edge_path *path)
{
    if (steering_move(s->node, ex, path)) {
        return false;
    }
    if (path->target == EDGE_PLAYLIST) {
        viewers_see(s->node, path->channel, ex);
    } else if (path->target == EDGE_VOD_PLAYLIST) {
        viewers_see_recording(s->node, path->channel, path->broadcast, ex);
    }
    return path->target != EDGE_MASTER || !steering_redirect(s->node, ex, path->channel);
}

/* False: it has been refused. A process in front of its own node serves every path. */
static bool admit(const struct serve *s, struct http_exchange *ex)
{
    if (!upstream_process()->is_front &&
        endpoint_has_reach(s->node, http_path(ex), REACH_NO_RELAY)) {
        forward_refuse(ex, 404, "a relay does not serve this path");
        return false;
    }
    return true;
}

static void on_get(void *data, struct http_exchange *ex)
{
    struct serve *s = data;
    struct cache_key key;
    if (!admit(s, ex) || !moved_redirect(s->node->config, ex)) {
        return;
    }
    if (!endpoint_cache_key(s->node, ex, &key)) {
        struct edge_path path;
        if (!edge_path_parse(http_path(ex), &path) || count_and_steer(s, ex, &path)) {
            forward(s->forwarder, ex);
        }
        return;
    }
    bool is_from_relay = upstream_is_downstream(s->node->upstream, ex);
    if (is_from_relay || key.object.kind != CACHE_VIDEO ||
        count_and_steer(s, ex, &key.object.path)) {
        cache_serve(s->cache, ex, &key, is_from_relay);
    }
}

/* A player of another origin that sends a field of its own makes a preflight request for each part.
 * False: a node must answer. */
static bool answer_preflight(const struct serve *s, struct http_exchange *ex)
{
    const char *method = http_header(ex, "Access-Control-Request-Method");
    char text[HTTP_ALLOW_SIZE];
    struct strbuf allow = strbuf_over(text, sizeof(text));
    if (strcmp(http_method(ex), "OPTIONS") != 0 || method == NULL ||
        !endpoint_allows(s->node, method, http_path(ex), &allow)) {
        return false;
    }
    http_respond_preflight(ex, text);
    return true;
}

static void on_other(void *data, struct http_exchange *ex)
{
    struct serve *s = data;
    if (!admit(s, ex) || answer_preflight(s, ex)) {
        return;
    }
    if (s->reports == NULL || !playback_collector_take(s->reports, ex)) {
        forward(s->forwarder, ex);
    }
}

/* The cache would answer a proxy that the node wants to turn away (nodes/program/ready.h). */
static bool may_be_turned_away(const struct serve *s, const struct http_exchange *ex)
{
    return !control_node_is_ready(upstream_control(s->node->upstream)) &&
           http_header(ex, "weir-if-ready") != NULL;
}

/* In front of a node, that node answers relays, and decides what can be served without a lease.
 * False: the request was forwarded, redirected or refused. */
static bool filter_for_node(void *data, struct http_exchange *ex)
{
    struct serve *s = data;
    bool is_from_relay = http_header(ex, UPSTREAM_TOKEN_HEADER) != NULL;
    if (upstream_is_from_sibling(ex)) {
        return true;
    }
    /* The node would not learn that the request has passed a proxy that is not trusted. */
    if (strcmp(http_path(ex), "/metrics") == 0 && !metrics_page_admits(s->node->config, ex)) {
        return false;
    }
    if (!is_from_relay && (!moved_redirect(s->node->config, ex) || !https_redirect(s->node, ex))) {
        return false;
    }
    if (is_from_relay || !upstream_is_confirmed(s->node->upstream) || may_be_turned_away(s, ex)) {
        forward(s->forwarder, ex);
        return false;
    }
    return true;
}

/* The member `relays` of /api/nodes, without a request to the cluster. */
static void on_steer(void *data, struct http_exchange *ex)
{
    const struct serve *s = data;
    if (!upstream_is_confirmed(s->node->upstream)) {
        forward_refuse(ex, 503, "this relay does not reach the cluster");
        return;
    }
    json_t *relays = steering_relays_json(s->node, ex, http_query_lower(ex, "channel"));
    json_t *answer = json_is_null(relays) ? json_object() : json_pack("{s:o}", "relays", relays);
    char *text = json_to_text(answer, JSON_COMPACT);
    struct http_body *body = text != NULL ? http_body_new((uint8_t *)text, strlen(text)) : NULL;
    json_decref(answer);
    http_respond(ex, body != NULL ? 200 : 503, "application/json",
                 "Cache-Control: no-store\r\n" HTTP_OPEN, body);
}

/* This machine's own clock may be wrong. */
static void on_time(void *data, struct http_exchange *ex)
{
    const struct serve *s = data;
    int64_t now_ms = 0;
    if (control_site_time(upstream_control(s->node->upstream), &now_ms)) {
        site_clock_respond(ex, now_ms);
    } else {
        forward(s->forwarder, ex);
    }
}

static int add_routes(struct serve *s, enum forward_scope scope, struct error *err)
{
    static const char *const methods[] = {"GET", "POST", "PUT", "DELETE", "PATCH", "OPTIONS"};
    size_t body_max = scope == FORWARD_ALL ? STORE_PUT_MAX : ENDPOINT_FILE_MAX;
    const struct http_route own[] = {
        {.method = "GET", .path = "/api/relay/steer", .handler = on_steer, .data = s},
        {.method = "GET", .path = SITE_CLOCK_PATH, .handler = on_time, .data = s},
        {.method = "GET",
         .websocket = true,
         .path = TUNNEL_STAGE_PATH,
         .handler = on_get,
         .data = s},
    };
    int rc = node_routes(s->node, own, sizeof(own) / sizeof(own[0]), err);
    for (size_t i = 0; rc == 0 && i < sizeof(methods) / sizeof(methods[0]); i++) {
        bool is_get = strcmp(methods[i], "GET") == 0;
        const struct http_route route = {.method = methods[i],
                                         .path = "/",
                                         .prefix = true,
                                         .body_max = is_get ? 0 : body_max,
                                         .in_pieces = strcmp(methods[i], "PATCH") == 0,
                                         .handler = is_get ? on_get : on_other,
                                         .data = s};
        rc = node_routes(s->node, &route, 1, err);
    }
    if (rc == 0 && scope == FORWARD_ALL) {
        rc = proxy_echo_add_routes(s->node, err);
    }
    if (rc != 0) {
        return rc;
    }
    return publish_route_add(s->node, on_get, s, err); /* the chat takes other WebSockets */
}

static void serve_free(struct serve *s)
{
    playback_collector_free(s->reports);
    cache_free(s->cache);
    forwarder_free(s->forwarder);
    outbounds_free(s->outbounds);
    free(s);
}

static enum rights_clearance clearance_of(void *upstream, const struct http_exchange *ex)
{
    return upstream_clearance(upstream, ex);
}

static bool open_parts(struct serve *s, enum forward_scope scope)
{
    static const struct forward_limits limits = FORWARD_LIMITS;
    const struct node *node = s->node;
    s->outbounds = outbounds_new(node->env, node->upstream);
    s->forwarder = forwarder_new(node->upstream, s->outbounds, scope, &limits);
    const struct cache_options options = {.env = node->env,
                                          .upstream = node->upstream,
                                          .outbounds = s->outbounds,
                                          .forwarder = s->forwarder,
                                          .positions = child_positions(),
                                          .bytes_max = (size_t)node->config->relay_cache_mib << 20,
                                          .waiting_max = CACHE_WAITING_MAX,
                                          .has_login = request_has_login,
                                          .clearance_of = clearance_of,
                                          .data = node->upstream};
    s->cache = cache_new(&options);
    if (scope == FORWARD_PUBLIC) {
        s->reports = playback_collector_new(node, s->outbounds);
        if (s->reports == NULL) {
            return false;
        }
    }
    return s->outbounds != NULL && s->forwarder != NULL && s->cache != NULL;
}

static int start(struct node *node, void **ret_state, struct error *err)
{
    enum forward_scope scope = upstream_process()->is_front ? FORWARD_ALL : FORWARD_PUBLIC;
    struct serve *s = calloc(1, sizeof(*s));
    if (s == NULL) {
        return error_set(err, WEIR_ENOMEM, "relay: out of memory");
    }
    s->node = node;
    int rc = open_parts(s, scope) ? add_routes(s, scope, err)
                                  : error_set(err, WEIR_ENOMEM, "relay: out of memory");
    if (rc != 0) {
        serve_free(s);
        return rc;
    }
    if (scope == FORWARD_ALL) {
        http_server_set_filter(node->http, filter_for_node, s);
    }
    *ret_state = running = s;
    return 0;
}

static void stop(void *state, void (*cb)(void *data), void *data)
{
    running = NULL;
    serve_free(state);
    cb(data);
}

void relay_serve_forward(struct http_exchange *ex)
{
    if (running == NULL) {
        forward_refuse(ex, 503, "this relay is stopping");
        return;
    }
    forward(running->forwarder, ex);
}

const struct role relay_serve = {.name = "serve", .start = start, .stop = stop};
