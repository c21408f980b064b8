/* All that a camera sends, and the address of a source. */
#include <assert.h>
#include <stdlib.h>
#include <string.h>

#include "media/input/libraries.h"
#include "media/input/pull/rtsp.h"

#define PIECE_BYTES 301

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

static void try_address(const struct source_address *from, const uint8_t *data, size_t size)
{
    struct source_address a;
    char *text = strndup((const char *)data, size);
    if (text != NULL && source_address_parse(text, &a, NULL) == 0) {
        assert(strchr(a.origin, '@') == NULL && strpbrk(a.url, " \r\n") == NULL);
        (void)source_address_is_refused(&a, a.stream_id);
        (void)source_address_follow(from, text, &a);
    }
    free(text);
}

/* A new client continues where a closed one has stopped. */
static void try_resuming(const struct source_address *address, const struct bytes *wire,
                         struct bytes *requests)
{
    struct input_message m;
    for (size_t at = 0;
         at < wire->len && input_wire_decode(wire->data + at, wire->len - at, &m) == 1;
         at += INPUT_HEADER_SIZE + m.len) {
        char *text = (unsigned)m.type == PULL_WIRE_RESUME ? strndup(m.data, m.len) : NULL;
        if (text != NULL) {
            struct pull_output output;
            assert(m.len < PULL_TEXT_MAX);
            pull_output_init(&output);
            rtsp_free(rtsp_new(address, text, 1, requests, &output, 0));
            pull_output_close(&output);
            free(text);
        }
    }
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    struct source_address address;
    struct pull_output output;
    struct bytes requests;
    if (loaded.av_read_frame == NULL && input_libraries_load(NULL) != 0) {
        abort();
    }
    loaded.av_log_set_level(AV_LOG_QUIET);
    (void)source_address_parse("rtsp://a:b@camera.example/stream", &address, NULL);
    try_address(&address, data, size);
    bytes_init(&requests, 65536);
    pull_output_init(&output);
    struct rtsp *r = rtsp_new(&address, "", 1, &requests, &output, 0);
    for (size_t used = 0, end = size % PIECE_BYTES; r != NULL && end <= size; end += PIECE_BYTES) {
        rtsp_tick(r, (int64_t)end);
        used += rtsp_receive(r, data + used, end - used);
        assert(output.is_over || end - used <= RTSP_MESSAGE_MAX);
    }
    if (r != NULL) {
        rtsp_closed(r);
        try_resuming(&address, &output.wire, &requests);
    }
    rtsp_free(r);
    pull_output_close(&output);
    bytes_close(&requests);
    return 0;
}
