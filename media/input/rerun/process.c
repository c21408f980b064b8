#include "media/input/rerun/process.h"

#include <stdlib.h>
#include <unistd.h>

#include "media/input/rerun/splice.h"
#include "media/input/wire.h"
#include "media/sandbox.h"

#define READ_BYTES (256u << 10)

struct output {
    int fd;
    struct bytes pending;
};

static void flush(struct output *out)
{
    if (bytes_error(&out->pending) != 0 ||
        !sandbox_move(out->fd, out->pending.data, out->pending.len, true)) {
        _exit(EXIT_FAILURE);
    }
    bytes_reset(&out->pending);
}

static void on_tag(void *data, enum rtmp_media type, uint32_t timestamp_ms, const uint8_t *body,
                   size_t len)
{
    struct output *out = data;
    const struct input_message m = {.type =
                                        type == RTMP_VIDEO ? INPUT_WIRE_VIDEO : INPUT_WIRE_AUDIO,
                                    .number = timestamp_ms,
                                    .data = body,
                                    .len = len};
    input_wire_put(&out->pending, &m);
    if (out->pending.len >= READ_BYTES) {
        flush(out);
    }
}

static int take_frames(struct frame_parser *parser, struct splice *splice, struct output *out)
{
    struct frame frame;
    int rc = frame_parser_next(parser, &frame, NULL);
    for (; rc == 1; rc = frame_parser_next(parser, &frame, NULL)) {
        if (splice_take(splice, &frame) != 0) {
            input_wire_put(&out->pending, &(const struct input_message){.type = INPUT_WIRE_CLOSE});
        }
        flush(out);
    }
    return rc;
}

int splice_process_main(unsigned long memory_bytes)
{
    static uint8_t input[READ_BYTES];
    struct error err = {0};
    struct output out = {.fd = PROCESS_FD};
    struct frame_parser parser;
    struct splice splice;
    bytes_init(&out.pending, SPLICE_FRAME_MAX);
    frame_parser_init(&parser, SPLICE_FRAME_MAX);
    splice_init(&splice, on_tag, &out);
    int rc = sandbox_enter(PROCESS_FD, memory_bytes, &err);
    while (rc == 0) {
        ssize_t n = read(PROCESS_FD, input, sizeof(input));
        rc = n > 0 ? frame_parser_feed(&parser, input, (size_t)n) : WEIR_ECLOSED;
        if (rc == 0) {
            rc = take_frames(&parser, &splice, &out);
        }
    }
    _exit(rc == WEIR_ECLOSED ? EXIT_SUCCESS : EXIT_FAILURE);
}
