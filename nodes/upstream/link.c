#include "nodes/upstream/link.h"

#include <stdlib.h>
#include <string.h>

#include "nodes/upstream/viewer_pieces.h"
#include "proto/frame.h"

#define WRITE_BYTES 512  /* about the memory of a queued write, without its frame */
#define PIECE_US    1000 /* a timer of 0 may fire again in the same turn */

struct link {
    struct env *env;
    struct env_stream *stream;
    struct link_events events;
    struct frame_parser parser;
    struct env_defer defer;      /* the start, then the report of a failure */
    int failure;                 /* 0: none */
    size_t n_writes;             /* the link stays until they have ended */
    struct viewer_pieces pieces; /* the stream is not read while some are left */
    struct env_timer piece_timer;
    bool delivering, freed;
};

struct link_write {
    struct env_send send;
    struct link *link;
    struct http_body *frame;
};

void link_free(struct link *link)
{
    if (link == NULL) {
        return;
    }
    if (!link->freed) {
        link->freed = true;
        env_defer_cancel(&link->defer);
        env_timer_close(&link->piece_timer);
        viewer_pieces_close(&link->pieces);
        env_stream_close(link->stream, NULL, NULL);
    }
    if (!link->delivering && link->n_writes == 0) {
        frame_parser_close(&link->parser);
        free(link);
    }
}

static void report_failure(struct env_defer *defer)
{
    struct link *link = defer->data;
    link->events.closed(link->events.data, link->failure);
}

/* The owner learns of it later, because it may be sending to a list of links now. */
static void fail(struct link *link, int status)
{
    if (link->failure == 0 && !link->freed) {
        link->failure = status;
        env_stream_read_stop(link->stream);
        env_defer_cancel(&link->defer);
        env_defer(link->env, &link->defer, report_failure);
    }
}

/* --- Receiving --- */

static void on_piece_due(struct env_timer *timer);

/* Takes the message's head. */
static void deliver(struct link *link, struct link_message message)
{
    if (json_is_object(message.head)) {
        link->events.message(link->events.data, &message);
    } else {
        fail(link, WEIR_EPROTO);
    }
    json_decref(message.head);
}

/* 1: a frame was taken. 0: none is complete. */
static int take_frame(struct link *link)
{
    struct frame frame;
    int rc = frame_parser_next(&link->parser, &frame, NULL);
    if (rc != 1) {
        return rc;
    }
    if (!link->events.is_from_relay || frame.head_len <= LINK_HEAD_UP_MAX) {
        json_t *head = json_loadb((const char *)frame.head, frame.head_len, 0, NULL);
        deliver(link, (struct link_message){(enum link_type)frame.type, head, frame.attachment,
                                            frame.attachment_len});
        return 1;
    }
    if (frame.type != LINK_VIEWERS) {
        return WEIR_ETOOBIG;
    }
    rc = viewer_pieces_open(&link->pieces, frame.head, frame.head_len);
    rc = rc == 0 ? frame_parser_keep(&link->parser) : rc;
    return rc == 0 ? 1 : rc;
}

static void deliver_all(struct link *link)
{
    int rc = 1;
    link->delivering = true;
    if (viewer_pieces_left(&link->pieces)) {
        deliver(link, (struct link_message){.type = LINK_VIEWERS,
                                            .head = viewer_pieces_next(&link->pieces)});
    }
    while (rc == 1 && !link->freed && link->failure == 0 && !viewer_pieces_left(&link->pieces)) {
        rc = take_frame(link);
    }
    link->delivering = false;
    if (link->freed) {
        link_free(link);
    } else if (rc < 0) {
        fail(link, rc);
    } else if (viewer_pieces_left(&link->pieces)) {
        env_stream_read_stop(link->stream);
        env_timer_start(&link->piece_timer, PIECE_US, on_piece_due);
    }
}

static void on_read(struct env_stream *stream, const uint8_t *data, size_t n, int status)
{
    struct link *link = env_stream_data(stream);
    int rc = status < 0 ? status : frame_parser_feed(&link->parser, data, n);
    if (rc != 0) {
        fail(link, rc);
    } else {
        deliver_all(link);
    }
}

static void start_reading(struct env_defer *defer)
{
    struct link *link = defer->data;
    env_stream_read_start(link->stream, on_read);
    deliver_all(link);
}

static void on_piece_due(struct env_timer *timer)
{
    struct link *link = timer->data;
    if (link->failure == 0) {
        start_reading(&link->defer);
    }
}

struct link *link_open(struct env *env, struct env_stream *stream, const uint8_t *early,
                       size_t n_early, const struct link_events *events)
{
    struct link *link = calloc(1, sizeof(*link));
    if (link == NULL || env_timer_init(env, &link->piece_timer) != 0) {
        free(link);
        env_stream_close(stream, NULL, NULL);
        return NULL;
    }
    link->env = env;
    link->stream = stream;
    link->events = *events;
    link->defer.data = link;
    link->piece_timer.data = link;
    frame_parser_init(&link->parser, LINK_FRAME_MAX);
    env_stream_set_data(stream, link);
    if (n_early > 0 && (frame_parser_feed(&link->parser, early, n_early) != 0 ||
                        frame_parser_keep(&link->parser) != 0)) {
        link_free(link);
        return NULL;
    }
    env_defer(env, &link->defer, start_reading);
    return link;
}

/* --- Sending --- */

struct http_body *link_encode(enum link_type type, const json_t *head, const void *attachment,
                              size_t n)
{
    char *text = head != NULL ? json_dumps(head, JSON_COMPACT) : strdup("{}");
    if (text == NULL || n > LINK_FRAME_MAX) {
        free(text);
        return NULL;
    }
    const struct frame frame = {.type = (uint16_t)type,
                                .head = (const uint8_t *)text,
                                .head_len = (uint32_t)strlen(text),
                                .attachment = attachment,
                                .attachment_len = (uint32_t)n};
    struct bytes out;
    bytes_init(&out, LINK_FRAME_MAX);
    frame_put(&out, &frame);
    free(text);
    if (bytes_error(&out) != 0) {
        bytes_close(&out);
        return NULL;
    }
    return http_body_new(out.data, out.len);
}

/* The reader detects a broken connection. */
static void on_sent(struct env_send *send, int status)
{
    struct link_write *write = send->data;
    struct link *link = write->link;
    (void)status;
    http_body_unref(write->frame);
    free(write);
    link->n_writes--;
    if (link->freed) {
        link_free(link);
    }
}

static size_t unsent_bytes(const struct link *link)
{
    return env_stream_queued_bytes(link->stream) + link->n_writes * WRITE_BYTES;
}

size_t link_held_bytes(const struct link *link)
{
    return link->parser.kept.cap + link->pieces.channels.cap + unsent_bytes(link);
}

void link_send_frame(struct link *link, struct http_body *frame)
{
    if (link->failure != 0) {
        return;
    }
    if (env_stream_queued_bytes(link->stream) > LINK_UNSENT_MAX) {
        fail(link, WEIR_EBUSY);
        return;
    }
    struct link_write *write = frame != NULL ? calloc(1, sizeof(*write)) : NULL;
    if (write == NULL) {
        fail(link, WEIR_ENOMEM);
        return;
    }
    link->n_writes++;
    write->link = link;
    write->send.data = write;
    write->frame = http_body_ref(frame);
    const struct iovec iov = {.iov_base = frame->data, .iov_len = frame->len};
    env_stream_send(link->stream, &write->send, &iov, 1, on_sent);
}

void link_send(struct link *link, enum link_type type, json_t *head)
{
    struct http_body *frame = head != NULL ? link_encode(type, head, NULL, 0) : NULL;
    link_send_frame(link, frame);
    http_body_unref(frame);
    json_decref(head);
}

/* --- Members --- */

int64_t link_number(const json_t *object, const char *name, int64_t max)
{
    json_int_t value = json_integer_value(json_object_get(object, name));
    return value >= 0 && value <= max ? value : 0;
}

bool link_text(const json_t *object, const char *name, char *ret_text, size_t size)
{
    const char *text = json_string_value(json_object_get(object, name));
    ret_text[0] = '\0';
    if (text == NULL || strlen(text) >= size) {
        return false;
    }
    for (const char *c = text; *c != '\0'; c++) {
        if (*c < ' ' || *c > '~' || *c == '"' || *c == '\\') {
            return false;
        }
    }
    memcpy(ret_text, text, strlen(text) + 1);
    return true;
}
