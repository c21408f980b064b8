#include "nodes/chat/feed/wire.h"

#include <string.h>

#include "base/crc32c.h"
#include "views/text.h"

#define PREFIX_SIZE 8 /* size and CRC */

struct feed_frame feed_frame(enum feed_type type, const char *room, uint32_t subscription)
{
    struct feed_frame frame = {.type = (uint8_t)type, .subscription = subscription};
    text_copy(frame.room, sizeof(frame.room), room);
    return frame;
}

void feed_frame_put(struct bytes *out, const struct feed_frame *frame)
{
    size_t start = out->len;
    size_t name_len = strlen(frame->room);
    bytes_put_le64(out, 0);
    bytes_put_u8(out, frame->type);
    bytes_put_u8(out, frame->detail);
    bytes_put_le32(out, frame->subscription);
    bytes_put_le64(out, (uint64_t)frame->offset);
    bytes_put_le64(out, (uint64_t)frame->number);
    bytes_put_u8(out, (uint8_t)name_len);
    bytes_put(out, frame->room, name_len);
    bytes_put(out, frame->body, frame->body_len);
    if (bytes_error(out) == 0) {
        uint8_t *prefix = out->data + start;
        size_t size = out->len - start - PREFIX_SIZE;
        store_le32(prefix, (uint32_t)size);
        store_le32(prefix + 4, crc32c(0, prefix + PREFIX_SIZE, size));
    }
}

int64_t feed_frame_take(const uint8_t *data, size_t n, struct feed_frame *ret_frame)
{
    if (n < PREFIX_SIZE) {
        return 0;
    }
    uint32_t size = load_le32(data);
    if (size > FEED_FRAME_MAX) {
        return WEIR_EPROTO;
    }
    if (n - PREFIX_SIZE < size) {
        return 0;
    }
    if (crc32c(0, data + PREFIX_SIZE, size) != load_le32(data + 4)) {
        return WEIR_ECORRUPT;
    }
    struct cursor in;
    struct feed_frame frame = {0};
    cursor_init(&in, data + PREFIX_SIZE, size);
    frame.type = cursor_u8(&in);
    frame.detail = cursor_u8(&in);
    frame.subscription = cursor_le32(&in);
    frame.offset = (int64_t)cursor_le64(&in);
    frame.number = (int64_t)cursor_le64(&in);
    size_t name_len = cursor_u8(&in);
    const uint8_t *name = cursor_take(&in, name_len);
    if (!cursor_ok(&in) || name_len > NAME_LEN_MAX || frame.offset < FEED_NOW) {
        return WEIR_EPROTO;
    }
    memcpy(frame.room, name, name_len);
    if (strlen(frame.room) != name_len || (name_len > 0 && !name_valid(frame.room))) {
        return WEIR_EPROTO;
    }
    frame.body_len = cursor_left(&in);
    frame.body = cursor_take(&in, frame.body_len);
    *ret_frame = frame;
    return (int64_t)size + PREFIX_SIZE;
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
