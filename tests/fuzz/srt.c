/* Messages of the SRT process, and frames from MPEG-TS. */
#include "media/input/tags.h"
#include "media/input/wire.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

static void on_tag(void *data, enum rtmp_media type, uint32_t timestamp_ms, const uint8_t *body,
                   size_t len)
{
    input_wire_put(data,
                   &(struct input_message){(enum input_wire_type)type, 1, timestamp_ms, body, len});
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    char text[INPUT_TEXT_MAX];
    struct frame_parser parser;
    struct input_message m;
    struct bytes wire;
    struct cursor c;
    struct tags_stream stream = {.cb = on_tag, .data = &wire};
    bytes_init(&wire, FRAME_FEED_MAX);
    cursor_init(&c, data, size);
    for (enum tags_codec codec = TAGS_H264; codec <= TAGS_OPUS; codec++) {
        struct tags t;
        struct tags_frame frame = {.dts = (int64_t)cursor_le64(&c),
                                   .data = data,
                                   .len = size,
                                   .config = data,
                                   .config_len = size % 32};
        tags_init(&t, codec, &stream);
        tags_put(&t, &frame);
        tags_close(&t);
    }
    frame_put(&wire, &(struct frame){.head = data, .head_len = (uint32_t)size});
    bytes_put(&wire, data, size);
    frame_parser_init(&parser, INPUT_WIRE_MAX);
    int rc = frame_parser_feed(&parser, wire.data, wire.len);
    while (rc == 0 && input_wire_next(&parser, &m) == 1) {
        struct sync_sample sample;
        (void)input_wire_get_sample(&m, &sample);
        input_wire_text(&m, text);
    }
    frame_parser_close(&parser);
    bytes_close(&wire);
    return 0;
}
