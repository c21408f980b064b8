#include "nodes/edge/instant/instant.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/map.h"
#include "base/metrics.h"
#include "media/package/rendition.h"
#include "net/ws.h"
#include "nodes/common/viewers/person.h"
#include "nodes/common/viewers/viewers.h"
#include "nodes/edge/instant/source.h"

METRIC_STATIC(counter, skips_total, "weir_edge_instant_skips_total",
              "Times that a late viewer was moved to the newest key frame.");

METRIC_STATIC(gauge, viewers_gauge, "weir_edge_instant_viewers", "Viewers in instant mode.");

#define POLL_US          50000
#define LINGER_MS        3000 /* of a source without viewers */
#define COUNT_MS         2000
#define WRITES_PER_MS    8 /* of a node, until the pause reaches its limit */
#define PAUSE_MS_MAX     125
#define WRITE_BYTES      (128u << 10)
#define UNSENT_BYTES     (64 << 10)
#define UNREAD_MAX       (256u << 20)
#define PATIENCE_S       5
#define PING_INTERVAL_MS 10000
#define CLOSE_ENDED      1000

struct instant {
    struct edge *edge;
    struct ws_server *ws;
    struct map audiences; /* by channel */
    char peer[80];        /* of the connection that is handed over */
    void (*closed)(void *data);
    void *closed_data;
};

/* The viewers of one rendition. */
struct audience {
    struct map_link link;
    struct instant *instant;
    struct instant_source source;
    struct list viewers;
    struct env_timer poll, write;
    int64_t written_ms, counted_ms, used_ms;
};

struct viewer {
    struct list link;
    struct ws_conn *conn;
    struct audience *audience; /* NULL: its broadcast has ended */
    uint64_t cursor, person;
};

/* --- Writing --- */

static void viewer_write(struct viewer *v, int64_t now_ms)
{
    const struct instant_source *s = &v->audience->source;
    if (v->cursor == INSTANT_NO_KEY && instant_source_is_cut(s)) {
        return;
    }
    uint64_t next = instant_source_next(s, v->cursor, now_ms);
    if (next != v->cursor && v->cursor != INSTANT_NO_KEY) {
        metric_add(skips_total, 1);
    }
    v->cursor = next;
    while (v->cursor < s->ring.head && !ws_blocked(v->conn)) {
        size_t n = 0;
        const uint8_t *frames = ring_span(&s->ring, v->cursor, WRITE_BYTES, &n, &v->cursor);
        (void)ws_send_raw(v->conn, frames, n);
    }
    if (v->cursor < s->ring.head) {
        ws_want_write(v->conn);
    }
}

static void on_write(struct env_timer *timer)
{
    struct audience *a = timer->data;
    a->written_ms = instant_source_now_ms(&a->source);
    LIST_FOREACH(it, &a->viewers)
    {
        viewer_write(list_entry(it, struct viewer, link), a->written_ms);
    }
}

static void on_arrived(struct instant_source *s)
{
    struct audience *a = container_of(s, struct audience, source);
    int64_t pause_ms = ws_server_count(a->instant->ws) / WRITES_PER_MS;
    int64_t wait_ms =
        a->written_ms + (pause_ms < PAUSE_MS_MAX ? pause_ms : PAUSE_MS_MAX) - s->heard_ms;
    if (wait_ms > 0) {
        env_timer_start(&a->write, (uint64_t)wait_ms * 1000, on_write);
    } else {
        env_timer_stop(&a->write);
        on_write(&a->write);
    }
}

/* --- Audiences --- */

static void audience_free(struct audience *a)
{
    while (!list_empty(&a->viewers)) {
        list_entry(list_pop(&a->viewers), struct viewer, link)->audience = NULL;
    }
    map_remove(&a->instant->audiences, &a->link);
    env_timer_close(&a->poll);
    env_timer_close(&a->write);
    instant_source_close(&a->source);
    free(a);
}

static void on_poll(struct env_timer *timer)
{
    struct audience *a = timer->data;
    int64_t now_ms = instant_source_now_ms(&a->source);
    a->used_ms = list_empty(&a->viewers) ? a->used_ms : now_ms;
    if (now_ms - a->used_ms > LINGER_MS || !instant_source_poll(&a->source)) {
        LIST_FOREACH(it, &a->viewers)
        {
            ws_close(list_entry(it, struct viewer, link)->conn, CLOSE_ENDED,
                     "the broadcast has ended");
        }
        audience_free(a);
        return;
    }
    if (now_ms - a->counted_ms >= COUNT_MS) {
        a->counted_ms = now_ms;
        LIST_FOREACH(it, &a->viewers)
        {
            viewers_see_person(a->instant->edge->node, a->source.channel,
                               list_entry(it, struct viewer, link)->person);
        }
    }
    env_timer_start(timer, POLL_US, on_poll);
}

/* NULL: the path names no live video. */
static const struct lifecycle_rendition *
rendition_at(const struct edge *e, const struct edge_path *path, uint64_t *ret_broadcast)
{
    const struct lifecycle_channel *c = lifecycle_live(e->node->views, path->channel);
    if (c == NULL || !rendition_has_video(path->rendition)) {
        return NULL;
    }
    *ret_broadcast = c->broadcast.id;
    return lifecycle_rendition_find(c, path->rendition);
}

static struct audience *audience_get(struct instant *in, const struct edge_path *path)
{
    uint64_t broadcast = 0;
    struct node *node = in->edge->node;
    const struct lifecycle_rendition *r = rendition_at(in->edge, path, &broadcast);
    if (r == NULL) {
        return NULL;
    }
    MAP_FIND(it, &in->audiences, map_hash_text(path->channel))
    {
        struct audience *a = container_of(it, struct audience, link);
        if (a->source.broadcast == broadcast && a->source.rendition == r->id &&
            strcmp(a->source.channel, path->channel) == 0) {
            return a;
        }
    }
    struct audience *a = calloc(1, sizeof(*a));
    if (a == NULL) {
        return NULL;
    }
    a->instant = in;
    a->source = (struct instant_source){
        .node = node, .broadcast = broadcast, .rendition = r->id, .arrived = on_arrived};
    memcpy(a->source.channel, path->channel, sizeof(a->source.channel));
    instant_source_init(&a->source);
    list_init(&a->viewers);
    map_add(&in->audiences, &a->link, map_hash_text(path->channel));
    if (env_timer_init(node->env, &a->poll) < 0 || env_timer_init(node->env, &a->write) < 0) {
        audience_free(a);
        return NULL;
    }
    a->poll.data = a->write.data = a;
    env_timer_start(&a->poll, 0, on_poll);
    return a;
}

/* --- Connections --- */

static int on_opened(void *data, struct ws_conn *c, const char *protocol)
{
    struct instant *in = data;
    struct viewer *v = ws_user(c);
    struct edge_path path;
    char text[4096], agent[1024];
    (void)protocol;
    if (!ws_field(c, WS_PATH, text, sizeof(text)) || !edge_path_parse(text, &path) ||
        (v->audience = audience_get(in, &path)) == NULL) {
        return -1;
    }
    v->conn = c;
    v->cursor = INSTANT_NO_KEY;
    v->person = person_of(
        &(struct person_fields){.cookies = ws_field(c, WS_COOKIE, text, sizeof(text)) ? text : NULL,
                                .agent = ws_field(c, WS_AGENT, agent, sizeof(agent)) ? agent : NULL,
                                .peer = ws_peer(c)});
    list_push_back(&v->audience->viewers, &v->link);
    metric_add(viewers_gauge, 1);
    ws_want_write(c);
    return 0;
}

static void on_message(void *data, struct ws_conn *c, const uint8_t *text, size_t n, bool binary)
{
    (void)data;
    (void)text;
    (void)n;
    (void)binary;
    ws_close(c, 1003, "viewers send no messages");
}

static void on_writable(void *data, struct ws_conn *c)
{
    struct viewer *v = ws_user(c);
    (void)data;
    if (v->audience != NULL) {
        viewer_write(v, instant_source_now_ms(&v->audience->source));
    }
}

static void on_closed(void *data, struct ws_conn *c)
{
    struct viewer *v = ws_user(c);
    (void)data;
    list_remove(&v->link);
    metric_add(viewers_gauge, -1);
}

/* With the first viewer: a server has tables for all descriptors. */
static struct instant *instant_new(struct edge *e)
{
    static const char *const protocols[] = {INSTANT_PROTOCOL};
    struct instant *in = calloc(1, sizeof(*in));
    const struct ws_options options = {.protocols = protocols,
                                       .n_protocols = 1,
                                       .message_max = 1,
                                       .ping_interval_ms = PING_INTERVAL_MS,
                                       .connections_max = e->node->config->media_instant_max,
                                       .per_address_max = e->node->config->limits_chat_per_address,
                                       .unread_max = UNREAD_MAX,
                                       .patience_s = PATIENCE_S,
                                       .unsent_max = UNSENT_BYTES,
                                       .port = INSTANT_PORT};
    const struct ws_events events = {in,         sizeof(struct viewer), on_opened,
                                     on_message, on_writable,           on_closed};
    if (in == NULL || ws_server_new(e->node->env, &options, &events, &in->ws, NULL) < 0) {
        free(in);
        return NULL;
    }
    in->edge = e;
    return in;
}

static void on_stream(void *data, struct env_stream *stream, const uint8_t *head, size_t n)
{
    struct instant *in = data;
    (void)ws_server_adopt(in->ws, stream, in->peer, head, n, NULL); /* the page uses LL-HLS */
}

void instant_request(struct edge *e, struct http_exchange *ex, const struct edge_path *path)
{
    uint64_t broadcast = 0;
    const char *offer = http_header(ex, "sec-websocket-protocol");
    const char *wrong =
        ws_handshake_error(http_header(ex, "upgrade"), http_header(ex, "sec-websocket-key"),
                           http_header(ex, "sec-websocket-version"));
    if (wrong != NULL) {
        edge_error(ex, 426, "%s\n", wrong);
    } else if (offer != NULL && !ws_protocol_offered(offer, INSTANT_PROTOCOL)) {
        edge_error(ex, 400, "the subprotocol here is " INSTANT_PROTOCOL "\n");
    } else if (rendition_at(e, path, &broadcast) == NULL) {
        edge_error(ex, 404, "%s has no live video %s\n", path->channel, path->rendition);
    } else if (e->node->config->media_instant_max == 0 ||
               (e->instant == NULL && (e->instant = instant_new(e)) == NULL) ||
               !ws_server_has_room(e->instant->ws, http_peer(ex))) {
        edge_error(ex, 503, "this node has no room in instant mode; use the playlist\n");
    } else {
        (void)snprintf(e->instant->peer, sizeof(e->instant->peer), "%s", http_peer(ex));
        http_hand_over(ex, on_stream, e->instant);
    }
}

static void on_server_closed(void *data)
{
    struct instant in = *(struct instant *)data;
    free(data);
    in.closed(in.closed_data);
}

void instant_free(struct instant *in, void (*cb)(void *data), void *data)
{
    if (in == NULL) {
        cb(data);
        return;
    }
    MAP_FOREACH(it, &in->audiences)
    {
        audience_free(container_of(it, struct audience, link));
    }
    in->closed = cb;
    in->closed_data = data;
    ws_server_close(in->ws, on_server_closed, in);
}
