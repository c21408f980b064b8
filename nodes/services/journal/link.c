/* An outgoing link carries the updates of this node's writers, and an incoming one those of another
 * node. Acknowledgements return on the same link, so the detours notice when it stalls.
 *
 *     DIALLING --> OPEN --> FAILED --> freed at the next tick; then a writer dials again
 *         '-------------------^ */
#include <stdlib.h>
#include <strings.h>

#include "base/logging.h"
#include "base/metrics.h"
#include "base/system/read_room.h"
#include "nodes/services/journal/priv.h"

METRIC_STATIC(counter, sent_bytes, "weir_journal_sent_bytes_total",
              "Bytes of live video that this node has sent to the memory of other homes.");

#define DIAL_MS       2000
#define QUEUED_MAX    (4U << 20) /* bytes; above it, entries wait in their journals */
#define FRAMES_MAX    (2 * (size_t)QUEUED_MAX)
#define STALLED_TICKS 20
#define IDLE_TICKS    240
#define INCOMING      0 /* as a node's id */

struct journal_link {
    struct map_link link;
    struct journals *journals;
    uint32_t node;
    enum { LINK_DIALLING, LINK_OPEN, LINK_FAILED } state;
    struct http_call *dial;
    struct env_stream *stream;
    struct journal_reader reader;
    struct bytes frames; /* of this turn of the loop */
    struct env_defer flush;
    size_t queued;         /* bytes of its batches */
    size_t unsent_at_tick; /* by the stream */
    struct journal_id last_served;
    unsigned quiet_ticks;
    bool awaits_ack, is_wanted, is_closing;
};

/* Frames, and the body of the last one. */
struct batch {
    struct env_send send;
    struct bytes frames;
    struct http_body *body;
    size_t len;
};

static void on_closed(void *data)
{
    struct journal_link *l = data;
    l->is_closing = false;
    if (l->journals == NULL) {
        journal_reader_close(&l->reader);
        bytes_close(&l->frames);
        free(l);
    }
}

static void disconnect(struct journal_link *l)
{
    l->state = LINK_FAILED;
    env_defer_cancel(&l->flush);
    if (l->dial != NULL) {
        http_call_cancel(l->dial);
        l->dial = NULL;
    }
    if (l->stream != NULL) {
        l->is_closing = true;
        env_stream_close(l->stream, on_closed, l);
        l->stream = NULL;
    }
}

static void link_free(struct journal_link *l)
{
    disconnect(l);
    map_remove(&l->journals->links, &l->link);
    l->journals = NULL;
    if (!l->is_closing) {
        on_closed(l);
    }
}

static void fail(struct journal_link *l, int status)
{
    if (l->state == LINK_OPEN) {
        log_debug("journal_link_closed", "node_id=%u reason=%s", l->node, error_name(status));
    }
    disconnect(l);
    if (l->node != INCOMING) {
        journal_writers_on_link(l->journals, l->node, true);
    }
}

/* --- Output --- */

static void on_sent(struct env_send *send, int status)
{
    struct batch *b = container_of(send, struct batch, send);
    struct journal_link *l = send->data;
    l->queued -= b->len;
    bytes_close(&b->frames);
    http_body_unref(b->body);
    free(b);
    if (l->state != LINK_OPEN) {
        return;
    }
    if (status < 0) {
        fail(l, status);
    } else if (l->is_wanted && l->queued < QUEUED_MAX / 2) {
        l->is_wanted = false;
        journal_writers_on_room(l->journals, &l->last_served);
    }
}

static void send_batch(struct journal_link *l, struct http_body *body)
{
    struct batch *b = bytes_error(&l->frames) == 0 ? malloc(sizeof(*b)) : NULL;
    if (b == NULL) {
        fail(l, WEIR_ENOMEM);
        return;
    }
    *b = (struct batch){.send.data = l, .frames = l->frames};
    bytes_init(&l->frames, FRAMES_MAX);
    env_defer_cancel(&l->flush);
    struct iovec iov[2] = {{b->frames.data, b->frames.len}};
    if (body != NULL) {
        b->body = http_body_ref(body);
        iov[1] = (struct iovec){body->data, body->len};
        metric_add(sent_bytes, (int64_t)body->len);
    }
    b->len = sizeof(*b) + iov[0].iov_len + iov[1].iov_len;
    l->queued += b->len;
    env_stream_send(l->stream, &b->send, iov, body != NULL ? 2 : 1, on_sent);
}

static void on_flush(struct env_defer *defer)
{
    send_batch(defer->data, NULL);
}

bool journal_link_request_room(struct journal_link *link)
{
    if (link->state != LINK_OPEN) {
        return false;
    }
    /* While writers wait for their turn, none may pass them. */
    link->is_wanted |= link->queued + link->frames.len >= QUEUED_MAX;
    return !link->is_wanted;
}

void journal_link_send(struct journal_link *link, const struct journal_message *m)
{
    if (!m->is_ack && m->update.kind != JOURNAL_NOTICE && !link->awaits_ack) {
        link->awaits_ack = true;
        link->quiet_ticks = 0;
    }
    link->last_served = m->id;
    journal_message_put(&link->frames, m);
    if (m->body != NULL) {
        send_batch(link, m->body);
    } else {
        env_defer(link->journals->node->env, &link->flush, on_flush);
    }
}

/* --- Input --- */

static int deliver(struct journal_link *l, const struct journal_message *m)
{
    struct journal_message ack;
    if (m->is_ack == (l->node == INCOMING)) {
        return WEIR_EPROTO;
    }
    if (m->is_ack) {
        journal_writers_on_ack(l->journals, l->node, m);
        return 0;
    }
    if (l->queued > QUEUED_MAX) { /* the other node reads no acknowledgements */
        return WEIR_EBUSY;
    }
    int rc = journal_copies_receive(l->journals, m, false, &ack);
    if (rc > 0) {
        journal_link_send(l, &ack);
    }
    return rc;
}

static int deliver_all(struct journal_link *l, const uint8_t *data, size_t n)
{
    struct cursor input;
    cursor_init(&input, data, n);
    for (;;) {
        int rc = journal_reader_next(&l->reader, &input);
        if (rc <= 0) {
            return rc;
        }
        rc = deliver(l, &l->reader.message);
        if (rc < 0) {
            return rc;
        }
    }
}

static void on_read(struct env_stream *stream, const uint8_t *data, size_t n, int status)
{
    struct journal_link *l = env_stream_data(stream);
    l->quiet_ticks = 0;
    l->awaits_ack = false;
    int rc = status < 0 ? status : deliver_all(l, data, n);
    if (rc < 0) {
        fail(l, rc);
    }
}

static struct iovec room(struct env_stream *stream)
{
    const struct journal_link *l = env_stream_data(stream);
    return journal_reader_room(&l->reader);
}

/* --- Opening --- */

static struct journal_link *link_new(struct journals *j, uint32_t node)
{
    struct journal_link *l = calloc(1, sizeof(*l));
    if (l == NULL) {
        return NULL;
    }
    l->journals = j;
    l->node = node;
    l->flush.data = l;
    bytes_init(&l->frames, FRAMES_MAX);
    journals_start_ticks(j);
    map_add(&j->links, &l->link, node);
    return l;
}

static void attach(struct journal_link *l, struct env_stream *stream, const uint8_t *early,
                   size_t n_early)
{
    l->state = LINK_OPEN;
    l->stream = stream;
    env_stream_set_data(stream, l);
    env_stream_read_into(stream, room, on_read);
    if (n_early > 0) {
        on_read(stream, early, n_early, 0);
    }
}

static void on_dialled(void *data, int status, struct env_stream *stream, const uint8_t *early,
                       size_t n_early)
{
    struct journal_link *l = data;
    l->dial = NULL;
    if (stream == NULL) {
        fail(l, status);
        return;
    }
    attach(l, stream, early, n_early);
    journal_writers_on_link(l->journals, l->node, false);
}

static int dial(struct journal_link *l)
{
    const struct node *node = l->journals->node;
    const struct config_node *to = node_with_id(node, l->node);
    if (to == NULL) {
        return WEIR_ENOTFOUND;
    }
    const struct http_call_options request = node_request(node, to, JOURNAL_PATH, DIAL_MS, 4096);
    return http_dial_upgrade(node->http_client, &request, JOURNAL_PROTOCOL, on_dialled, l, &l->dial,
                             NULL);
}

struct journal_link *journal_link_to(struct journals *j, uint32_t node)
{
    struct journal_link *l = (struct journal_link *)map_find(&j->links, NULL, node);
    if (l == NULL) {
        l = link_new(j, node);
        if (l != NULL && dial(l) != 0) {
            l->state = LINK_FAILED;
        }
    }
    return l != NULL && l->state != LINK_FAILED ? l : NULL;
}

static void on_upgraded(void *data, struct env_stream *stream, const uint8_t *early, size_t n_early)
{
    struct journal_link *l = link_new(data, INCOMING);
    if (l == NULL) {
        env_stream_close(stream, NULL, NULL);
        return;
    }
    attach(l, stream, early, n_early);
}

static void on_request(void *data, struct http_exchange *ex)
{
    const struct journals *j = data;
    if (!node_authorised(j->node, ex)) {
        return;
    }
    const char *protocol = http_header(ex, "upgrade");
    if (protocol == NULL || strcasecmp(protocol, JOURNAL_PROTOCOL) != 0) {
        http_respond(ex, 426, "", "Upgrade: " JOURNAL_PROTOCOL "\r\n", NULL);
        return;
    }
    http_upgrade(ex, "Upgrade: " JOURNAL_PROTOCOL "\r\nConnection: Upgrade\r\n", on_upgraded, data);
}

int journal_links_start(struct journals *j, struct error *err)
{
    const struct http_route route = {
        .method = "GET", .path = JOURNAL_PATH, .handler = on_request, .data = j};
    return node_routes(j->node, &route, 1, err);
}

static void check_progress(struct journal_link *l)
{
    size_t unsent = env_stream_queued_bytes(l->stream);
    l->quiet_ticks = unsent < l->unsent_at_tick ? 0 : l->quiet_ticks + 1;
    l->unsent_at_tick = unsent;
    if (l->quiet_ticks >= (l->awaits_ack ? STALLED_TICKS : IDLE_TICKS)) {
        fail(l, WEIR_ETIMEOUT);
    }
}

void journal_links_tick(struct journals *j)
{
    MAP_FOREACH(it, &j->links)
    {
        struct journal_link *l = container_of(it, struct journal_link, link);
        if (l->state == LINK_OPEN) {
            check_progress(l);
        }
        if (l->state == LINK_FAILED) {
            link_free(l);
        }
    }
}

void journal_links_stop(struct journals *j)
{
    MAP_FOREACH(it, &j->links)
    {
        link_free(container_of(it, struct journal_link, link));
    }
}
