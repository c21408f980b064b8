/* Tries at other nodes. A node without the route of calls is called in the form of
 * legacy/routes.h. A slow call looks like a frozen node, so a quiet node gets a probe. */
#include <stdlib.h>

#include "net/http/streamed.h"
#include "nodes/runtime/calls/priv.h"
#include "nodes/runtime/legacy/members.h"
#include "nodes/runtime/legacy/routes.h"
#include "nodes/upstream/to_homes.h"

#define LEGACY_NS  10000000000U /* then the node may have been upgraded */
#define TARGET_MAX 8192

struct peer {
    struct map_link link; /* by id, which is its hash */
    const struct node *node;
    struct config_node to;
    uint64_t legacy_until_ns;
    bool has_table; /* legacy/members.h */
    struct list attempts;
    struct env_timer quiet;
    struct http_call *probe;
};

static struct peer *peer_of(const struct node *node, uint32_t id)
{
    struct map_link *known = map_find(&node->calls->peers, NULL, id);
    if (known != NULL) {
        return container_of(known, struct peer, link);
    }
    struct peer *peer = calloc(1, sizeof(*peer));
    if (peer == NULL || env_timer_init(node->env, &peer->quiet) != 0) {
        free(peer);
        return NULL;
    }
    peer->node = node;
    peer->quiet.data = peer;
    list_init(&peer->attempts);
    map_add(&node->calls->peers, &peer->link, id);
    return peer;
}

void call_peers_close(struct calls *calls)
{
    if (calls->client != NULL) {
        http_client_free(calls->client);
    }
    if (calls->probes != NULL) {
        http_client_free(calls->probes);
    }
    MAP_FOREACH(it, &calls->peers)
    {
        struct peer *peer = container_of(it, struct peer, link);
        map_remove(&calls->peers, it);
        env_timer_close(&peer->quiet);
        free(peer);
    }
}

static void fail_in_transit(struct attempt *a, int rc)
{
    if (rc != WEIR_ETOOBIG && call_is_to_homes(a->type)) {
        upstream_home_failed(a->node->to_homes, a->peer->to.id);
    }
    attempt_end(a, rc, NULL);
}

/* --- Silence --- */

static void on_quiet(struct env_timer *timer);

static void watch_from_now(struct peer *peer)
{
    if (peer->probe != NULL) {
        http_call_cancel(peer->probe);
        peer->probe = NULL;
    }
    if (list_empty(&peer->attempts)) {
        env_timer_stop(&peer->quiet);
    } else {
        env_timer_start(&peer->quiet, timing_us(TIMING_CALL_QUIET), on_quiet);
    }
}

static void on_probed(void *data, int status, struct http_body *body)
{
    struct peer *peer = data;
    (void)body;
    peer->probe = NULL;
    if (status < 0 && status != WEIR_ECLOSED) {
        const struct config_address *at = config_internal(peer->node->config, &peer->to);
        http_client_drop_idle(peer->node->calls->client, at->host, at->port);
        while (!list_empty(&peer->attempts)) {
            fail_in_transit(list_entry(peer->attempts.next, struct attempt, link), WEIR_ETIMEOUT);
        }
    }
    watch_from_now(peer);
}

static void on_quiet(struct env_timer *timer)
{
    struct peer *peer = timer->data;
    const struct node *node = peer->node;
    const struct http_call_options options =
        node_request(node, &peer->to, "/healthz", timing_ms(TIMING_CALL_PROBE), 4096);
    if (list_empty(&peer->attempts) ||
        http_call(node->calls->probes, &options, on_probed, peer, &peer->probe, NULL) != 0) {
        watch_from_now(peer);
    }
}

/* --- Requests --- */

/* Takes the bytes of `out`. */
static void send_request(struct attempt *a, const char *method, struct legacy_request *out,
                         http_call_cb cb)
{
    bytes_put_u8(&out->target, 0);
    struct http_call_options options = node_request(
        a->node, &a->peer->to, (const char *)out->target.data,
        timing_ms(a->type->timeout) + call_wait_ms(a->request), call_reply_max(a->type));
    int rc = bytes_error(&out->target) != 0 ? bytes_error(&out->target) : bytes_error(&out->body);
    options.method = method;
    options.body = call_body_of(&out->body);
    if (rc == 0) {
        rc = options.body != NULL
                 ? http_call(a->node->calls->client, &options, cb, a, &a->http, NULL)
                 : WEIR_ENOMEM;
    }
    http_body_unref(options.body);
    bytes_close(&out->target);
    if (rc != 0) {
        attempt_end(a, rc, NULL);
    }
}

static void conclude(struct attempt *a, int rc, const uint8_t *packed, size_t len)
{
    ProtobufCMessage *reply = NULL;
    if (rc == 0) {
        reply = protobuf_c_message_unpack(a->type->reply, NULL, len, packed);
        rc = reply != NULL ? 0 : WEIR_EPROTO;
    }
    attempt_end(a, rc, reply);
    watch_from_now(a->peer);
}

static void on_legacy_response(void *data, int status, struct http_body *body)
{
    struct attempt *a = data;
    struct bytes packed;
    a->http = NULL;
    if (status < 0) {
        fail_in_transit(a, status);
        return;
    }
    bytes_init(&packed, call_reply_max(a->type));
    int rc = legacy_read_reply(legacy_route_of(a->type->name), status, body, &packed);
    conclude(a, rc, packed.data, packed.len);
    bytes_close(&packed);
}

static void send_legacy(struct attempt *a, const struct legacy_route *route);

static void on_legacy_views(void *data, int status, struct http_body *body)
{
    struct attempt *a = data;
    a->http = NULL;
    if (status < 0) {
        fail_in_transit(a, status);
    } else if (legacy_peer_has_table(body)) {
        a->peer->has_table = true;
        send_legacy(a, legacy_route_of(a->type->name));
    } else {
        conclude(a, CALL_NOT_SERVED, NULL, 0);
    }
}

static void send_legacy(struct attempt *a, const struct legacy_route *route)
{
    const struct homes *homes = a->node->homes;
    struct legacy_request out = {.target.max = TARGET_MAX, .body.max = CALL_REQUEST_MAX};
    bool began_with_table =
        legacy_has_table(homes) && a->home_partitions == homes_partitions(homes);
    if (route->needs_table && !began_with_table) {
        attempt_end(a, CALL_NOT_SERVED, NULL);
    } else if (route->needs_table && !a->peer->has_table) {
        bytes_printf(&out.target, LEGACY_VIEWS_PATH);
        send_request(a, "GET", &out, on_legacy_views);
    } else {
        legacy_write_request(route, a->request, &out);
        send_request(a, route->method, &out, on_legacy_response);
    }
}

static void on_response(void *data, int status, struct http_body *body)
{
    struct attempt *a = data;
    const struct legacy_route *route = legacy_route_of(a->type->name);
    a->http = NULL;
    if (status < 0) {
        fail_in_transit(a, status);
    } else if ((status == 404 || status == 405) && route != NULL) {
        a->peer->legacy_until_ns = env_now_ns(a->node->env) + LEGACY_NS;
        send_legacy(a, route);
    } else {
        conclude(a, call_error_of(status), body->data, body->len);
    }
}

void attempt_remotely(struct attempt *a, const struct config_node *to)
{
    struct peer *peer = peer_of(a->node, to->id);
    if (peer == NULL) {
        attempt_end(a, WEIR_ENOMEM, NULL);
        return;
    }
    bool was_idle = list_empty(&peer->attempts);
    peer->to = *to;
    a->peer = peer;
    list_push_back(&peer->attempts, &a->link);
    if (was_idle) {
        watch_from_now(peer);
    }
    const struct legacy_route *route = legacy_route_of(a->type->name);
    if (route != NULL && env_now_ns(a->node->env) < peer->legacy_until_ns) {
        send_legacy(a, route);
        return;
    }
    struct legacy_request out = {.target.max = TARGET_MAX, .body.max = CALL_REQUEST_MAX};
    bytes_printf(&out.target, CALLS_PATH "%s?partitions=%u", a->type->name, a->partitions);
    message_pack(&out.body, a->request);
    /* The client repeats a PUT when a kept connection turns out to be closed. */
    bool is_once = call_effect_of(a->type, a->request) == CALL_ONCE;
    send_request(a, is_once ? "POST" : "PUT", &out, on_response);
}
