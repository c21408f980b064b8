#include "nodes/upstream/forward/forward.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/admission.h"
#include "base/map.h"
#include "base/metrics.h"
#include "net/http/relayed.h"
#include "net/http/traffic.h"
#include "net/proxy/watch.h"
#include "nodes/upstream/forward/headers.h"
#include "nodes/upstream/forward/tunnel.h"

#define TIMEOUT_MS 60000
/* Bodies up to this size are sent in one piece, and need no share of `held_max`. */
#define SMALL_BYTES (16u << 10)
/* A download stops reading with so many unsent bytes. */
#define PAUSE_BYTES  (64u << 10)
#define WHOLE_MAX    (32u << 20)
#define TARGET_MAX   (3 * HTTP_LINE_MAX)
#define REFUSAL_MAX  256
#define REFUSAL_HEAD "Cache-Control: no-store\r\n" HTTP_OPEN
#define BUSY         "this relay is busy; try again"

#define ADDRESS_SLOTS 4096
#define ADDRESS_SHARE 16 /* the fraction of the places that one address gets when half are used */

METRIC_STATIC(counter, forwarded, "weir_relay_forwarded_total",
              "Requests that were passed to a node, without the cache.");

/* Places for requests or for downloads, of which no single address can take all. */
struct places {
    unsigned max, n_used;
    unsigned n_used_by[ADDRESS_SLOTS]; /* by a hash of the address */
};

struct forwarder {
    struct upstream *upstream;
    struct outbounds *outbounds;
    enum forward_scope scope;
    struct list requests, tunnels;
    struct places request_places, download_places;
    size_t held_bytes, held_max;
    struct forward_hooks hooks; /* zeroed: none */
};

enum stage {
    STAGE_WAITING,  /* the viewer has received nothing yet */
    STAGE_SENDING,  /* a download; the viewer is receiving a piece */
    STAGE_STARVING, /* a download; the viewer waits for the next piece */
};

struct request {
    struct list link;
    struct forwarder *forwarder;
    struct http_exchange *ex;
    struct outbound *outbound; /* NULL: the answer is complete */
    enum stage stage;
    unsigned address_slot;
    bool is_live;
    bool has_token;       /* of a relay, which the node checks */
    struct bytes headers; /* of the answer, NUL, its content type, NUL */
    struct bytes body;    /* not passed on yet */
    uint64_t length;      /* in the answer's head */
    size_t held_bytes;
};

static const char *error_code_of(int status)
{
    if (status == 431) {
        return "too_big";
    }
    return status == 404 ? "not_found" : "unavailable";
}

static void refuse(struct http_exchange *ex, int status, const char *code, const char *message,
                   const char *headers)
{
    char text[REFUSAL_MAX];
    bool is_json = strncmp(http_path(ex), "/api/", strlen("/api/")) == 0;
    if (is_json) {
        (void)snprintf(text, sizeof(text), "{\"error\":\"%s\",\"message\":\"%s\"}", code, message);
    } else {
        (void)snprintf(text, sizeof(text), "%s\n", message);
    }
    http_respond(ex, status, is_json ? "application/json" : "text/plain; charset=utf-8", headers,
                 http_body_copy(text, strlen(text)));
}

void forward_refuse(struct http_exchange *ex, int status, const char *message)
{
    refuse(ex, status, error_code_of(status), message, REFUSAL_HEAD);
}

void forward_refuse_unconfirmed(struct upstream *u, struct http_exchange *ex)
{
    refuse(ex, 503, "unavailable",
           "the partition of this request has no leader, or its fold has stopped",
           upstream_is_downstream(u, ex) ? REFUSAL_HEAD OUTBOUND_PASSED_ON_HEADER ": 1\r\n"
                                         : REFUSAL_HEAD);
}

void forward_refuse_failed(struct http_exchange *ex, int code)
{
    bool is_node = http_destination(ex) != NULL;
    if (code == WEIR_EUNKNOWN) {
        refuse(ex, 503, "unknown_outcome",
               "the node with this change does not answer; check whether it was stored",
               REFUSAL_HEAD);
    } else if (code == WEIR_ETIMEOUT) {
        forward_refuse(ex, 504,
                       is_node ? "the home of this request has not answered in time"
                               : "the cluster has not answered this relay in time");
    } else if (code == WEIR_EBUSY || code == WEIR_ENOMEM) {
        traffic_note_trouble(http_peer(ex));
        forward_refuse(ex, 503, is_node ? "this node is busy; try again" : BUSY);
    } else {
        forward_refuse(ex, 503,
                       is_node ? "this node reaches no home that can answer this request"
                               : "this relay can't reach the cluster");
    }
}

static unsigned address_slot_of(const struct http_exchange *ex)
{
    bool is_loopback = false;
    uint64_t key = address_key(http_peer(ex), &is_loopback);
    return map_hash(&key, sizeof(key)) % ADDRESS_SLOTS;
}

static bool places_take(struct places *p, unsigned slot, bool is_live)
{
    bool has_its_share = p->n_used >= p->max / 2 &&
                         p->n_used_by[slot] >= forward_limit(p->max / ADDRESS_SHARE, is_live);
    if (p->n_used >= forward_limit(p->max, is_live) || has_its_share) {
        return false;
    }
    p->n_used++;
    p->n_used_by[slot]++;
    return true;
}

static void places_release(struct places *p, unsigned slot)
{
    p->n_used--;
    p->n_used_by[slot]--;
}

/* Returns its exchange. */
static struct http_exchange *request_free(struct request *r)
{
    struct http_exchange *ex = r->ex;
    struct forwarder *f = r->forwarder;
    if (r->outbound != NULL) {
        outbound_cancel(r->outbound);
    }
    places_release(&f->request_places, r->address_slot);
    if (r->stage != STAGE_WAITING) {
        places_release(&f->download_places, r->address_slot);
    }
    f->held_bytes -= r->held_bytes;
    list_remove(&r->link);
    bytes_close(&r->headers);
    bytes_close(&r->body);
    free(r);
    return ex;
}

static void request_fail(struct request *r, int code)
{
    if (r->stage == STAGE_WAITING) {
        forward_refuse_failed(request_free(r), code);
    } else {
        http_flow_break(r->ex); /* on_flow_done frees it */
    }
}

static bool hold(struct request *r, size_t n)
{
    struct forwarder *f = r->forwarder;
    if (n > f->held_max - f->held_bytes) {
        return false;
    }
    f->held_bytes += n;
    r->held_bytes += n;
    return true;
}

static const char *content_type_of(const struct bytes *headers)
{
    const char *lines = (const char *)headers->data;
    return lines + strlen(lines) + 1;
}

/* NULL: out of memory. */
static struct http_body *take_body(struct request *r)
{
    struct bytes taken = r->body;
    bytes_init(&r->body, WHOLE_MAX);
    return http_body_new(taken.data, taken.len);
}

/* --- Downloads --- */

/* The request may be gone afterwards. */
static void send_piece(struct request *r)
{
    struct http_body *piece = take_body(r);
    if (piece == NULL) {
        request_fail(r, WEIR_ENOMEM);
        return;
    }
    r->stage = STAGE_SENDING;
    if (r->outbound != NULL) {
        outbound_resume(r->outbound);
    }
    http_flow_write(r->ex, piece, 0);
    http_body_unref(piece);
}

static void on_flow_more(void *data, uint64_t position)
{
    struct request *r = data;
    (void)position;
    if (r->body.len > 0) {
        send_piece(r);
    } else {
        r->stage = STAGE_STARVING;
    }
}

static void on_flow_done(void *data)
{
    (void)request_free(data);
}

static void begin_download(struct request *r, const struct http_head *head)
{
    if (!places_take(&r->forwarder->download_places, r->address_slot, r->is_live)) {
        request_fail(r, WEIR_EBUSY);
        return;
    }
    const struct http_streamed_answer answer = {.status = head->status,
                                                .content_type = content_type_of(&r->headers),
                                                .headers = (const char *)r->headers.data,
                                                .length = head->content_length};
    const struct http_flow_events events = {r, on_flow_more, on_flow_done};
    r->stage = STAGE_SENDING;
    outbound_commit(r->outbound);
    if (!http_respond_streamed(r->ex, &answer, &events)) {
        (void)request_free(r);
    }
}

/* --- The node's answer --- */

/* A node answers OPTIONS, and refuses some requests, before it checks their token. */
static bool proves_token(const struct request *r, int status)
{
    return r->has_token && status < 400 && strcmp(http_method(r->ex), "OPTIONS") != 0;
}

/* The node checks a token itself, and writes its answer for that sender. */
static bool is_from_relay(const struct request *r)
{
    const struct forwarder *f = r->forwarder;
    return r->has_token ||
           (f->scope != FORWARD_TO_HOMES && upstream_is_downstream(f->upstream, r->ex));
}

static void on_head(void *data, const struct http_head *head)
{
    static const char *const none[] = {NULL};
    static const char *const for_relays[] = {OUTBOUND_AGE_HEADER, OUTBOUND_PASSED_ON_HEADER, NULL};
    struct request *r = data;
    const char *type = http_head_field(head, "content-type");
    const char *protocol = http_head_field(head, "upgrade");
    if (proves_token(r, head->status)) {
        http_exempt_address(r->ex);
    }
    bytes_reset(&r->headers);
    bytes_reset(&r->body);
    headers_put_answer(head, is_from_relay(r) ? none : for_relays, &r->headers);
    if (head->status == 101 && protocol != NULL) {
        bytes_printf(&r->headers, "Connection: Upgrade\r\nUpgrade: %s\r\n", protocol);
    }
    bytes_put_u8(&r->headers, 0);
    bytes_printf(&r->headers, "%s", type != NULL ? type : "");
    bytes_put_u8(&r->headers, 0);
    if (bytes_error(&r->headers) != 0) {
        request_fail(r, WEIR_ENOMEM);
    } else if (head->framing == HTTP_BODY_LENGTH && head->content_length > SMALL_BYTES) {
        begin_download(r, head);
    } else {
        r->length = head->content_length;
    }
}

static void on_body(void *data, const uint8_t *bytes, size_t n)
{
    struct request *r = data;
    bytes_put(&r->body, bytes, n);
    bool needs_share = r->stage == STAGE_WAITING && r->body.len > SMALL_BYTES;
    if (bytes_error(&r->body) != 0 || (needs_share && !hold(r, n))) {
        request_fail(r, WEIR_EBUSY);
    } else if (r->stage == STAGE_STARVING) {
        send_piece(r);
    } else if (r->stage == STAGE_SENDING && r->body.len >= PAUSE_BYTES) {
        outbound_pause(r->outbound);
    }
}

static void answer_whole(struct request *r, int status)
{
    const struct forwarder *f = r->forwarder;
    struct bytes headers = r->headers;
    const struct http_streamed_answer answer = {status, content_type_of(&headers),
                                                (const char *)headers.data, r->length};
    struct http_body *body = take_body(r);
    r->headers = (struct bytes){0};
    struct http_exchange *ex = request_free(r);
    if (body == NULL) {
        forward_refuse_failed(ex, WEIR_ENOMEM);
    } else if (strcmp(http_method(ex), "HEAD") == 0) {
        http_body_unref(body);
        (void)http_respond_streamed(ex, &answer, NULL);
    } else if (f->hooks.changed != NULL && status < 400 && !http_method_is_safe(http_method(ex))) {
        f->hooks.changed(f->hooks.data, ex, &answer, body);
    } else {
        http_respond(ex, status, answer.content_type, answer.headers, body);
    }
    bytes_close(&headers);
}

static void on_done(void *data, int status)
{
    struct request *r = data;
    r->outbound = NULL;
    if (status < 0) {
        request_fail(r, status);
    } else if (r->stage == STAGE_WAITING) {
        answer_whole(r, status);
    }
}

static void on_upgraded(void *data, int status, struct env_stream *stream, const uint8_t *early,
                        size_t n_early)
{
    struct request *r = data;
    struct forwarder *f = r->forwarder;
    struct bytes headers = r->headers;
    (void)status;
    r->outbound = NULL;
    r->headers = (struct bytes){0};
    forward_tunnel_open(&f->tunnels, request_free(r), (const char *)headers.data, stream, early,
                        n_early);
    bytes_close(&headers);
}

/* --- The viewer's request --- */

static void on_abort(void *data, struct http_exchange *ex)
{
    (void)ex;
    (void)request_free(data);
}

static int request_send(struct request *r)
{
    static const struct outbound_events plain = {on_head, on_body, on_done, NULL};
    static const struct outbound_events upgrading = {on_head, on_body, on_done, on_upgraded};
    const struct forwarder *f = r->forwarder;
    const char *path = http_path(r->ex);
    bool may_upgrade = f->scope == FORWARD_ALL || strcmp(path, TUNNEL_PUBLISH_PATH) == 0 ||
                       strcmp(path, TUNNEL_STAGE_PATH) == 0;
    bool upgrades = may_upgrade && http_request_head(r->ex)->upgrade;
    char target[TARGET_MAX];
    struct outbound_request request = {.key = http_destination(r->ex),
                                       .method = http_method(r->ex),
                                       .target = target,
                                       .timeout_ms = TIMEOUT_MS};
    size_t body_len = 0;
    (void)http_request_body(r->ex, &body_len);
    if (body_len > SMALL_BYTES && !hold(r, body_len)) {
        return WEIR_EBUSY;
    }
    if (http_target(r->ex, target, sizeof(target)) < 0) {
        return WEIR_ETOOBIG;
    }
    struct bytes headers;
    bytes_init(&headers, HTTP_HEAD_MAX);
    r->has_token = f->scope == FORWARD_ALL && http_header(r->ex, UPSTREAM_TOKEN_HEADER) != NULL;
    request.is_live = r->is_live;
    request.has_token = r->has_token;
    if (request.has_token) {
        headers_put_unchanged(r->ex, &headers);
    } else {
        headers_put_viewer(r->ex, &headers);
        headers_put_request(r->ex, f->scope != FORWARD_PUBLIC, &headers);
    }
    if (f->scope == FORWARD_ALL) {
        proxy_watch_put_headers(r->ex, &headers);
    }
    if (f->hooks.headers != NULL) {
        bytes_printf(&headers, "%s", f->hooks.headers(f->hooks.data, r->ex));
    }
    if (upgrades) {
        bytes_printf(&headers, "Connection: Upgrade\r\nUpgrade: %s\r\n",
                     http_header(r->ex, "upgrade"));
    }
    bytes_put_u8(&headers, 0);
    request.headers = (const char *)headers.data;
    request.body = body_len > 0 ? http_request_take_body(r->ex) : NULL;
    if (bytes_error(&headers) == 0 && (body_len == 0 || request.body != NULL)) {
        r->outbound = outbound_start(f->outbounds, &request, upgrades ? &upgrading : &plain, r);
    }
    http_body_unref(request.body);
    int failure = bytes_error(&headers) != 0 ? bytes_error(&headers) : WEIR_ENOMEM;
    bytes_close(&headers);
    return r->outbound != NULL ? 0 : failure;
}

static void start(struct forwarder *f, struct http_exchange *ex, bool is_live)
{
    if (f->scope == FORWARD_PUBLIC && !upstream_is_confirmed(f->upstream)) {
        forward_refuse_failed(ex, WEIR_EUNAVAILABLE);
        return;
    }
    unsigned address_slot = address_slot_of(ex);
    struct request *r = calloc(1, sizeof(*r));
    if (r == NULL || !places_take(&f->request_places, address_slot, is_live)) {
        free(r);
        forward_refuse_failed(ex, WEIR_EBUSY);
        return;
    }
    r->forwarder = f;
    r->ex = ex;
    r->is_live = is_live;
    r->address_slot = address_slot;
    bytes_init(&r->headers, 2 * HTTP_HEAD_MAX);
    bytes_init(&r->body, WHOLE_MAX);
    list_push_back(&f->requests, &r->link);
    int rc = request_send(r);
    if (rc == WEIR_ETOOBIG) {
        forward_refuse(request_free(r), 431, "the head of this request is too long to pass it on");
        return;
    }
    if (rc != 0) {
        request_fail(r, rc);
        return;
    }
    metric_add(forwarded, 1);
    http_on_abort(ex, on_abort, r);
}

bool forward_is_live(const struct edge_path *path)
{
    return path->target == EDGE_MASTER || path->target == EDGE_PLAYLIST ||
           path->target == EDGE_PART || path->target == EDGE_INSTANT;
}

void forward(struct forwarder *f, struct http_exchange *ex)
{
    struct edge_path path;
    start(f, ex, edge_path_parse(http_path(ex), &path) && forward_is_live(&path));
}

void forward_live(struct forwarder *f, struct http_exchange *ex)
{
    start(f, ex, true);
}

void forward_uncovered(struct forwarder *f, struct http_exchange *ex)
{
    if (f->scope == FORWARD_ALL) {
        forward(f, ex);
    } else {
        forward_refuse_unconfirmed(f->upstream, ex);
    }
}

struct forwarder *forwarder_new(struct upstream *upstream, struct outbounds *outbounds,
                                enum forward_scope scope, const struct forward_limits *limits)
{
    struct forwarder *f = calloc(1, sizeof(*f));
    if (f != NULL) {
        f->upstream = upstream;
        f->outbounds = outbounds;
        f->scope = scope;
        f->request_places.max = limits->requests;
        f->download_places.max = limits->downloads;
        f->held_max = limits->held_bytes;
        list_init(&f->requests);
        list_init(&f->tunnels);
    }
    return f;
}

void forwarder_set_hooks(struct forwarder *f, const struct forward_hooks *hooks)
{
    f->hooks = *hooks;
}

void forwarder_free(struct forwarder *f)
{
    if (f == NULL) {
        return;
    }
    while (!list_empty(&f->requests)) {
        request_fail(list_entry(f->requests.next, struct request, link), WEIR_ECLOSED);
    }
    forward_tunnels_close(&f->tunnels);
    free(f);
}
