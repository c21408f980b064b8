#include "nodes/upstream/link.h"

#include <stdlib.h>
#include <string.h>

#include "net/json/text.h"

/* --- Receiving --- */

/* Takes the head. */
static int deliver(enum link_type type, json_t *head, link_message_cb cb, void *data)
{
    int rc = json_is_object(head) ? cb(data, &(struct link_message){type, head}) : WEIR_EPROTO;
    json_decref(head);
    return rc;
}

int link_receive(const struct frame *frame, link_message_cb cb, void *data)
{
    json_t *head = json_loadb((const char *)frame->head, frame->head_len, 0, NULL);
    return deliver((enum link_type)frame->type, head, cb, data);
}

int link_receive_from_relay(const struct frame *frame, struct viewer_pieces *pieces,
                            link_message_cb cb, void *data)
{
    if (frame->head_len <= LINK_HEAD_UP_MAX) {
        return link_receive(frame, cb, data);
    }
    if (frame->type != LINK_VIEWERS) {
        return WEIR_ETOOBIG;
    }
    int rc = viewer_pieces_open(pieces, frame->head, frame->head_len);
    return rc == 0 ? FRAME_UNFINISHED : rc;
}

int link_receive_piece(struct viewer_pieces *pieces, link_message_cb cb, void *data)
{
    json_t *head = viewer_pieces_next(pieces);
    bool has_more = viewer_pieces_left(pieces); /* `cb` may free them */
    int rc = deliver(LINK_VIEWERS, head, cb, data);
    return rc == 0 && has_more ? FRAME_UNFINISHED : rc;
}

/* --- Sending --- */

struct http_body *link_encode(enum link_type type, const json_t *head)
{
    char *text = head != NULL ? json_to_text(head, JSON_COMPACT) : NULL;
    if (text == NULL) {
        return NULL;
    }
    const struct frame frame = {
        .type = (uint16_t)type, .head = (const uint8_t *)text, .head_len = (uint32_t)strlen(text)};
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

/* It leaves at once: a purge should precede the answer to its request, and a close may follow. */
void link_send_frame(struct frame_stream *link, const struct http_body *frame)
{
    struct bytes *out = frame_stream_out(link);
    if (frame == NULL) {
        out->error = WEIR_ENOMEM;
        return;
    }
    bytes_put(out, frame->data, frame->len);
    frame_stream_flush(link);
}

void link_send(struct frame_stream *link, enum link_type type, json_t *head)
{
    struct http_body *frame = link_encode(type, head);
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
