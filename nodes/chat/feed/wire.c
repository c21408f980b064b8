#include "nodes/chat/feed/wire.h"

#include <string.h>

#include "views/text.h"

struct feed_frame feed_frame(enum feed_type type, const char *room, uint64_t subscription)
{
    struct feed_frame frame = {.type = (uint16_t)type, .subscription = subscription};
    text_copy(frame.room, sizeof(frame.room), room);
    return frame;
}

void feed_frame_put(struct bytes *out, const struct feed_frame *frame)
{
    size_t start = out->len;
    size_t name_len = strlen(frame->room);
    const uint8_t no_header[FRAME_HEADER_SIZE] = {0};
    bytes_put(out, no_header, sizeof(no_header));
    bytes_put_u8(out, frame->detail);
    bytes_put_le64(out, (uint64_t)frame->offset);
    bytes_put_le64(out, (uint64_t)frame->number);
    bytes_put_u8(out, (uint8_t)name_len);
    bytes_put(out, frame->room, name_len);
    bytes_put(out, frame->body, frame->body_len);
    if (bytes_error(out) == 0) {
        size_t head_at = start + FRAME_HEADER_SIZE;
        const struct frame outer = {.type = frame->type,
                                    .correlation = frame->subscription,
                                    .head = out->data + head_at,
                                    .head_len = (uint32_t)(out->len - head_at)};
        struct error err;
        out->error = frame_encode_header(&outer, out->data + start, &err);
    }
}

bool feed_frame_parse(const struct frame *outer, struct feed_frame *ret_frame)
{
    struct cursor in;
    struct feed_frame frame = {.type = outer->type, .subscription = outer->correlation};
    cursor_init(&in, outer->head, outer->head_len);
    frame.detail = cursor_u8(&in);
    frame.offset = (int64_t)cursor_le64(&in);
    frame.number = (int64_t)cursor_le64(&in);
    size_t name_len = cursor_u8(&in);
    const uint8_t *name = cursor_take(&in, name_len);
    if (!cursor_ok(&in) || name_len > NAME_LEN_MAX || frame.offset < FEED_NOW) {
        return false;
    }
    memcpy(frame.room, name, name_len);
    if (strlen(frame.room) != name_len || (name_len > 0 && !name_valid(frame.room))) {
        return false;
    }
    frame.body_len = cursor_left(&in);
    frame.body = cursor_take(&in, frame.body_len);
    *ret_frame = frame;
    return true;
}

void feed_item_put(struct bytes *out, const struct room_event *event)
{
    bytes_put_le64(out, (uint64_t)event->offset);
    bytes_put_le64(out, (uint64_t)event->time_ms);
    bytes_put_u8(out, event->flags);
    bytes_put_le32(out, (uint32_t)event->json.len);
    bytes_put(out, event->json.data, event->json.len);
}

bool feed_item_take(struct cursor *in, struct room_event *ret_event)
{
    struct room_event event = {0};
    event.offset = (int64_t)cursor_le64(in);
    event.time_ms = (int64_t)cursor_le64(in);
    event.flags = cursor_u8(in);
    size_t len = cursor_le32(in);
    const uint8_t *json = cursor_take(in, len);
    if (!cursor_ok(in) || len == 0) {
        return false;
    }
    event.json = feed_text(json, len);
    *ret_event = event;
    return true;
}

struct bytes feed_text(const uint8_t *text, size_t len)
{
    union {
        const uint8_t *borrowed;
        uint8_t *data;
    } same = {text};
    return (struct bytes){.data = same.data, .len = len};
}
