/* The HTTP server of a false relay. While a script holds its control link, the relay `child` takes
 * it for its parent. Upgraded connections become those of the steps with "at":"parent". */
#include <stdlib.h>
#include <string.h>

#include "finding.h"
#include "nodes/chat/feed/wire.h"
#include "sim.h"
#include "speak/protocol.h"
#include "world/world.h"

struct caller {
    struct list link;
    struct env_stream *stream;
    struct bytes request;
};

static struct env_listener *listener;
static struct list callers = {&callers, &callers};
static json_t *scripted;

static void caller_free(struct caller *c)
{
    if (c->stream != NULL) {
        env_stream_close(c->stream, NULL, NULL);
    }
    list_remove(&c->link);
    bytes_close(&c->request);
    free(c);
}

static void upgrade(struct caller *c, const char *name, const struct protocol *protocol)
{
    json_t *step = json_pack("{s:s}", "at", "parent");
    struct bytes *out = &client_adopt(protocol, step, c->stream)->out;
    bytes_printf(out, "HTTP/1.1 101 Switching\r\nconnection: Upgrade\r\nupgrade: %s\r\n\r\n", name);
    stream_send(c->stream, out);
    json_decref(step);
    c->stream = NULL;
    caller_free(c);
}

static void respond(struct caller *c, json_t *step)
{
    struct bytes out = value_buffer();
    json_t *body = value_as_text(json_object_get(step, "body"));
    json_t *headers = json_object_get(step, "headers");
    bytes_printf(&out, "HTTP/1.1 %lld X\r\n", (long long)get_number(step, "status", 200));
    http_put_headers(&out, headers);
    if (json_object_get(step, "chunk") == NULL &&
        json_object_get(headers, "content-length") == NULL) {
        bytes_printf(&out, "content-length: %zu\r\n", json_string_length(body));
    }
    http_put_body(&out, step, body);
    stream_send(c->stream, &out);
    json_decref(body);
    bytes_reset(&c->request);
    if (get_flag(step, "close")) {
        caller_free(c);
    }
}

static void on_read(struct env_stream *stream, const uint8_t *data, size_t n, int status)
{
    struct caller *c = env_stream_data(stream);
    if (status != 0) {
        caller_free(c);
        return;
    }
    bytes_put(&c->request, data, n);
    char *end = memmem(c->request.data, c->request.len, "\r\n\r\n", 4);
    if (end == NULL) {
        return;
    }
    *end = '\0';
    const char *head = (const char *)c->request.data;
    if (strstr(head, FEED_PROTOCOL) != NULL) {
        upgrade(c, FEED_PROTOCOL, &protocol_feed);
    } else if (strstr(head, "websocket") != NULL) {
        upgrade(c, "websocket", &protocol_instant);
    } else {
        respond(c, answers_find(scripted, head));
    }
}

static void on_accept(struct env_listener *from, struct env_stream *stream)
{
    struct caller *c = sim_alloc(sizeof(*c));
    (void)from;
    *c = (struct caller){.stream = stream, .request = value_buffer()};
    list_push_back(&callers, &c->link);
    env_stream_set_data(stream, c);
    env_stream_read_start(stream, on_read);
}

static json_t *act(json_t *step)
{
    answers_add(scripted, step);
    return NULL;
}

static void begin(void)
{
    struct error err = {0};
    scripted = json_array();
    if (env_listen(world_env(WORLD_PARENT), "", 80, on_accept, NULL, &listener, &err) != 0) {
        finding("%s", err.text);
    }
}

static void end(void)
{
    env_listener_close(listener);
    while (!list_empty(&callers)) {
        caller_free(list_entry(callers.next, struct caller, link));
    }
    json_decref(scripted);
}

const struct protocol protocol_parent = {
    .name = "parent", .act = act, .site_begins = begin, .site_ends = end};
