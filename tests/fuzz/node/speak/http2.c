/* HTTP/2 through nghttp2, which sends invalid fields too. `frames` adds frames of any kind. */
#include <nghttp2/nghttp2.h>
#include <stdlib.h>
#include <string.h>

#include "finding.h"
#include "sim.h"
#include "speak/protocol.h"

#define FIELDS_MAX 256

struct stream {
    struct list link;
    json_t *request;
    size_t sent;
    struct bytes head, body;
};

struct session {
    nghttp2_session *library;
    struct list streams;
    json_t *answer; /* the newest */
};

struct fields {
    nghttp2_nv at[FIELDS_MAX];
    size_t n;
    json_t *texts; /* owns the values */
};

static int on_header(nghttp2_session *library, const nghttp2_frame *frame, const uint8_t *name,
                     size_t name_len, const uint8_t *value, size_t value_len, uint8_t flags,
                     void *data)
{
    struct stream *s = nghttp2_session_get_stream_user_data(library, frame->hd.stream_id);
    (void)flags, (void)data;
    bytes_printf(&s->head, "%.*s: %.*s\r\n", (int)name_len, name, (int)value_len, value);
    return 0;
}

static int on_data(nghttp2_session *library, uint8_t flags, int32_t id, const uint8_t *bytes,
                   size_t n, void *data)
{
    struct stream *s = nghttp2_session_get_stream_user_data(library, id);
    (void)flags, (void)data;
    bytes_put(&s->body, bytes, n);
    return 0;
}

static int on_stream_closed(nghttp2_session *library, int32_t id, uint32_t error, void *data)
{
    struct session *session = data;
    const struct stream *s = nghttp2_session_get_stream_user_data(library, id);
    const size_t at = strlen(":status: ");
    bool is_whole = error == 0 && s->head.len > at;
    json_decref(session->answer);
    session->answer = is_whole
                          ? http_answer_of((int)strtol((const char *)s->head.data + at, NULL, 10),
                                           s->head.data, s->head.len, &s->body)
                          : json_pack("{s:i}", "reset", (int)error);
    return 0;
}

static ssize_t read_body(nghttp2_session *library, int32_t id, uint8_t *to, size_t room,
                         uint32_t *flags, nghttp2_data_source *source, void *data)
{
    struct stream *s = source->ptr;
    const json_t *body = json_object_get(s->request, "body");
    size_t left = json_string_length(body) - s->sent, n = left < room ? left : room;
    (void)library, (void)id, (void)data;
    memcpy(to, json_string_value(body) + s->sent, n);
    s->sent += n;
    *flags |= n == left ? NGHTTP2_DATA_FLAG_EOF : 0;
    return (ssize_t)n;
}

static void collect_output(struct client *c)
{
    const struct session *session = c->state;
    const uint8_t *data = NULL;
    for (ssize_t n; (n = nghttp2_session_mem_send(session->library, &data)) > 0;) {
        bytes_put(&c->out, data, (size_t)n);
    }
}

static void open_session(struct client *c, json_t *step)
{
    struct session *session = sim_alloc(sizeof(*session));
    nghttp2_session_callbacks *callbacks = NULL;
    list_init(&session->streams);
    c->state = session;
    if (nghttp2_session_callbacks_new(&callbacks) != 0) {
        finding("out of memory");
    }
    nghttp2_session_callbacks_set_on_header_callback(callbacks, on_header);
    nghttp2_session_callbacks_set_on_data_chunk_recv_callback(callbacks, on_data);
    nghttp2_session_callbacks_set_on_stream_close_callback(callbacks, on_stream_closed);
    (void)nghttp2_session_client_new(&session->library, callbacks, session);
    nghttp2_session_callbacks_del(callbacks);
    const nghttp2_settings_entry window = {
        NGHTTP2_SETTINGS_INITIAL_WINDOW_SIZE,
        (uint32_t)get_up_to(step, "window", UINT16_MAX, INT32_MAX)};
    (void)nghttp2_submit_settings(session->library, NGHTTP2_FLAG_NONE, &window, 1);
    client_dial(c, SITE_HTTP, step);
}

static void add_field(struct fields *fields, const char *name, json_t *value)
{
    for (size_t i = 0; i < json_array_size(value); i++) {
        add_field(fields, name, json_array_get(value, i));
    }
    if (json_is_array(value) || json_is_null(value) || fields->n == FIELDS_MAX) {
        return;
    }
    json_t *text = value_as_text(value);
    (void)json_array_append_new(fields->texts, text);
    fields->at[fields->n++] = (nghttp2_nv){.name = (uint8_t *)(uintptr_t)name,
                                           .value = (uint8_t *)(uintptr_t)json_string_value(text),
                                           .namelen = strlen(name),
                                           .valuelen = json_string_length(text)};
}

static void submit(struct session *session, struct stream *s)
{
    struct fields fields = {.texts = json_pack("[s]", "https")};
    json_t *headers = json_object_get(s->request, "headers"), *value = NULL;
    const char *name = NULL;
    add_field(&fields, ":method", json_object_get(s->request, "method"));
    add_field(&fields, ":scheme", json_array_get(fields.texts, 0));
    add_field(&fields, ":path", json_object_get(s->request, "target"));
    json_object_foreach(headers, name, value)
    {
        add_field(&fields, strcmp(name, "host") == 0 ? ":authority" : name, value);
    }
    const nghttp2_data_provider body = {.source.ptr = s, .read_callback = read_body};
    bool has_body = json_string_length(json_object_get(s->request, "body")) > 0;
    (void)nghttp2_submit_request(session->library, NULL, fields.at, fields.n,
                                 has_body ? &body : NULL, s);
    json_decref(fields.texts);
}

static void put_frame(struct bytes *out, json_t *frame)
{
    json_t *payload = value_as_text(json_object_get(frame, "payload"));
    bytes_put_be24(out, json_string_length(payload) & 0xffffff);
    bytes_put_u8(out, (uint8_t)get_number(frame, "type", 0));
    bytes_put_u8(out, (uint8_t)get_number(frame, "flags", 0));
    bytes_put_be32(out, (uint32_t)get_number(frame, "stream", 0));
    value_put_text(out, payload);
    json_decref(payload);
}

static void put(struct client *c, json_t *step)
{
    struct session *session = c->state;
    struct stream *s = sim_alloc(sizeof(*s));
    *s = (struct stream){
        .request = http_request_of(c, step), .head = value_buffer(), .body = value_buffer()};
    list_push_back(&session->streams, &s->link);
    submit(session, s);
    collect_output(c);
    json_t *frames = json_object_get(step, "frames");
    for (size_t i = 0; i < json_array_size(frames); i++) {
        put_frame(&c->out, json_array_get(frames, i));
        c->is_distorted = true;
    }
}

static json_t *take(struct client *c)
{
    struct session *session = c->state;
    if (nghttp2_session_mem_recv(session->library, c->in.data, c->in.len) < 0) {
        client_close(c);
    }
    bytes_reset(&c->in);
    collect_output(c);
    stream_send(c->stream, &c->out);
    json_t *answer = session->answer;
    session->answer = NULL;
    return answer;
}

static void release(struct client *c)
{
    struct session *session = c->state;
    nghttp2_session_del(session->library);
    for (struct list *it; (it = list_pop(&session->streams)) != NULL;) {
        struct stream *s = list_entry(it, struct stream, link);
        json_decref(s->request);
        bytes_close(&s->head);
        bytes_close(&s->body);
        free(s);
    }
    json_decref(session->answer);
    free(session);
}

static json_t *invent(void)
{
    return routes_invent("http2");
}

const struct protocol protocol_http2 = {
    .name = "http2",
    .open = open_session,
    .put = put,
    .take = take,
    .wait_ms = 100,
    .success = "\"http_status\":2",
    .check = http_check,
    .release = release,
    .invent = invent,
    .weight = 4,
};
