/* Any bytes as the head of a command link's message: what parses is written back the same. */
#include <assert.h>
#include <string.h>

#include "nodes/chat/link/wire.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

static void write_back(const struct chat_link_message *m, const uint8_t *head)
{
    struct bytes out;
    struct frame_parser parser;
    struct frame frame;
    struct error err;
    bytes_init(&out, CHAT_LINK_FRAME_DOWN_MAX);
    frame_parser_init(&parser, CHAT_LINK_FRAME_DOWN_MAX);
    chat_link_encode(&out, m);
    if (bytes_error(&out) == 0) {
        assert(frame_parser_feed(&parser, out.data, out.len) == 0);
        assert(frame_parser_next(&parser, &frame, &err) == 1);
        assert(frame.type == m->type && memcmp(frame.head, head, frame.head_len) == 0);
    }
    frame_parser_close(&parser);
    bytes_close(&out);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    const struct frame frame = {.type = CHAT_LINK_OUTPUT, .head = data, .head_len = (uint32_t)size};
    struct chat_link_message m;
    if (chat_link_parse(&frame, &m)) {
        assert(strlen(m.name) + m.json.len + m.person.len < size);
        write_back(&m, data);
    }
    return 0;
}
