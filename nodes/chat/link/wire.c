#include "nodes/chat/link/wire.h"

#include <stdio.h>
#include <string.h>

#define FIXED_SIZE 13

void chat_link_set_name(struct chat_link_message *m, const char *name)
{
    (void)snprintf(m->name, sizeof(m->name), "%s", name);
}

void chat_link_encode(struct bytes *out, const struct chat_link_message *m)
{
    size_t start = out->len, name_len = strlen(m->name);
    const uint8_t no_header[FRAME_HEADER_SIZE] = {0};
    bytes_put(out, no_header, sizeof(no_header));
    bytes_put_le32(out, m->number);
    bytes_put_u8(out, (uint8_t)name_len);
    bytes_put_le32(out, (uint32_t)m->json.len);
    bytes_put_le32(out, (uint32_t)m->person.len);
    bytes_put(out, m->name, name_len);
    bytes_put(out, m->json.data, m->json.len);
    bytes_put(out, m->person.data, m->person.len);
    if (bytes_error(out) != 0) {
        return;
    }
    const struct frame frame = {
        .type = m->type,
        .correlation = (uint64_t)m->viewer << 32 | m->request,
        .head = out->data + start + FRAME_HEADER_SIZE,
        .head_len = (uint32_t)(FIXED_SIZE + name_len + m->json.len + m->person.len),
    };
    struct error err;
    out->error = frame_encode_header(&frame, out->data + start, &err);
}

bool chat_link_parse(const struct frame *frame, struct chat_link_message *ret_message)
{
    struct chat_link_message m = {.type = frame->type,
                                  .viewer = (uint32_t)(frame->correlation >> 32),
                                  .request = (uint32_t)frame->correlation};
    struct cursor head;
    cursor_init(&head, frame->head, frame->head_len);
    m.number = cursor_le32(&head);
    size_t name_len = cursor_u8(&head);
    m.json.len = cursor_le32(&head);
    m.person.len = cursor_le32(&head);
    const uint8_t *name = cursor_take(&head, name_len);
    m.json.data = cursor_take(&head, m.json.len);
    m.person.data = cursor_take(&head, m.person.len);
    if (!cursor_ok(&head) || name_len > CHAT_LINK_NAME_MAX) {
        return false;
    }
    for (size_t i = 0; i < name_len; i++) {
        if (name[i] <= ' ' || name[i] > '~') { /* an address appears in the node's log */
            return false;
        }
        m.name[i] = (char)name[i];
    }
    *ret_message = m;
    return true;
}
