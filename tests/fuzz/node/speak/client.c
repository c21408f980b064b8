#include <stdlib.h>
#include <string.h>

#include "finding.h"
#include "sim.h"
#include "speak/protocol.h"
#include "world/world.h"

#define FURTHER_ANSWERS_MS 1

struct sending {
    struct env_send send;
    struct bytes data;
};

static struct list clients = {&clients, &clients};

static void on_sent(struct env_send *send, int status)
{
    struct sending *s = container_of(send, struct sending, send);
    (void)status;
    bytes_close(&s->data);
    free(s);
}

void stream_send(struct env_stream *stream, struct bytes *data)
{
    if (stream != NULL && data->len > 0) {
        struct sending *s = sim_alloc(sizeof(*s));
        s->data = *data;
        env_stream_send(stream, &s->send, &(struct iovec){data->data, data->len}, 1, on_sent);
    } else {
        bytes_close(data);
    }
    *data = value_buffer();
}

static void on_read(struct env_stream *stream, const uint8_t *data, size_t n, int status)
{
    struct client *c = env_stream_data(stream);
    bytes_put(&c->in, data, n);
    if (status != 0 || bytes_error(&c->in) != 0) {
        client_close(c);
    }
}

static void on_connected(struct env_stream *stream, int status)
{
    struct client *c = env_stream_data(stream);
    if (status != 0) {
        client_close(c);
        return;
    }
    c->is_connected = true;
    env_stream_read_start(stream, on_read);
}

static bool is_dialled(void *data)
{
    const struct client *c = data;
    return c->is_connected || c->stream == NULL;
}

void client_dial(struct client *c, enum site_service service, json_t *step)
{
    const char *at = get_text(step, "at", "");
    struct error err = {0};
    c->port = site_port(service, at);
    if (strcmp(at, "parent") == 0) {
        return; /* the child opens these connections */
    }
    if (env_connect(c->port.sockets, c->port.host, c->port.number, on_connected, c, &c->stream,
                    &err) != 0) {
        finding("%s", err.text);
    }
    if (!world_run(HANDSHAKE_MS, is_dialled, c)) {
        client_close(c);
    }
}

static json_t *key_of(json_t *step)
{
    return json_pack("[O?, O?, O?]", json_object_get(step, "as"), json_object_get(step, "at"),
                     json_object_get(step, "connection"));
}

static struct client *client_new(const struct protocol *protocol, json_t *key)
{
    struct client *c = sim_alloc(sizeof(*c));
    *c = (struct client){.key = key,
                         .protocol = protocol,
                         .in = value_buffer(),
                         .out = value_buffer(),
                         .asked = json_array(),
                         .answers = json_array()};
    list_push_back(&clients, &c->link);
    return c;
}

struct client *client_adopt(const struct protocol *protocol, json_t *step,
                            struct env_stream *stream)
{
    struct client *c = client_new(protocol, key_of(step));
    c->stream = stream;
    env_stream_set_data(stream, c);
    on_connected(stream, 0);
    return c;
}

struct client *client_for(const struct protocol *protocol, json_t *step)
{
    json_t *key = key_of(step);
    LIST_FOREACH(it, &clients)
    {
        struct client *c = list_entry(it, struct client, link);
        if (c->protocol == protocol && c->stream != NULL && json_equal(c->key, key)) {
            json_decref(key);
            return c;
        }
    }
    struct client *c = client_new(protocol, key);
    protocol->open(c, step);
    return c;
}

void client_distort(struct client *c, json_t *step)
{
    json_t *damage = json_object_get(step, "damage");
    for (size_t i = 0; c->out.len > 0 && i + 1 < json_array_size(damage); i += 2) {
        size_t at = (size_t)json_integer_value(json_array_get(damage, i)) % c->out.len;
        c->out.data[at] = (uint8_t)json_integer_value(json_array_get(damage, i + 1));
    }
    c->is_distorted |= damage != NULL || json_object_get(step, "cut") != NULL ||
                       json_object_get(step, "raw") != NULL;
    c->out.len -= get_up_to(step, "cut", 0, c->out.len);
    value_put_text(&c->out, json_object_get(step, "raw"));
    if (get_flag(step, "stall") && c->stream != NULL) {
        env_stream_read_stop(c->stream);
    }
}

static bool take_answer(struct client *c)
{
    return c->in.len > 0 && json_array_append_new(c->answers, c->protocol->take(c)) == 0;
}

static bool is_answered(void *data)
{
    struct client *c = data;
    return take_answer(c) || c->stream == NULL;
}

json_t *client_exchange(struct client *c, uint64_t wait_ms)
{
    stream_send(c->stream, &c->out);
    while (take_answer(c)) {}
    if (world_run(wait_ms, is_answered, c) && c->protocol->answers_many) {
        (void)world_run(FURTHER_ANSWERS_MS, NULL, NULL);
        while (take_answer(c)) {}
    }
    json_t *answers = json_array_size(c->answers) > 0 ? json_copy(c->answers) : NULL;
    (void)json_array_clear(c->answers);
    return answers;
}

json_t *client_ask(struct client *c, json_t *step)
{
    if (step != NULL) {
        c->protocol->put(c, step);
    }
    json_t *answers = client_exchange(c, step == NULL && c->in.len > 0 ? 1 : HANDSHAKE_MS);
    json_t *first = json_incref(json_array_get(answers, 0));
    json_decref(answers);
    json_decref(step);
    return first;
}

json_t *client_take_frame(struct client *c, json_t *(*describe)(const struct frame *frame))
{
    size_t size = c->in.len >= FRAME_HEADER_SIZE ? load_le32(c->in.data + 4) : SIZE_MAX;
    if (size > c->in.len || size > FRAME_FEED_MAX) {
        return NULL;
    }
    struct frame_parser parser;
    struct frame frame;
    struct error err = {0};
    frame_parser_init(&parser, FRAME_SIZE_MAX);
    if (frame_parser_feed(&parser, c->in.data, size) != 0 ||
        frame_parser_next(&parser, &frame, &err) != 1) {
        finding("%s: a damaged frame has arrived: %s", c->protocol->name, err.text);
    }
    json_t *answer = describe(&frame);
    frame_parser_close(&parser);
    bytes_consume(&c->in, size);
    return answer;
}

void client_close(struct client *c)
{
    if (c->stream != NULL) {
        env_stream_close(c->stream, NULL, NULL);
        c->stream = NULL;
    }
}

void clients_hang_up(void)
{
    for (struct list *it; (it = list_pop(&clients)) != NULL;) {
        struct client *c = list_entry(it, struct client, link);
        client_close(c);
        if (c->protocol->release != NULL) {
            c->protocol->release(c);
        }
        bytes_close(&c->in);
        bytes_close(&c->out);
        json_decref(c->key);
        json_decref(c->asked);
        json_decref(c->answers);
        free(c);
    }
    (void)world_run(2, NULL, NULL);
    site_next_visitor();
}
