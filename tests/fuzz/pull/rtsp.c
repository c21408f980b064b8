/* All that a camera sends, and the address of a source. */
#include <assert.h>
#include <stdlib.h>
#include <string.h>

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

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    struct source_address address;
    struct pull_output output;
    struct bytes requests;
    (void)source_address_parse("rtsp://a:b@camera.example/stream", &address, NULL);
    try_address(&address, data, size);
    bytes_init(&requests, 65536);
    pull_output_init(&output);
    struct rtsp *r = rtsp_new(&address, 1, &requests, &output, 0);
    for (size_t used = 0, end = size % PIECE_BYTES; r != NULL && end <= size; end += PIECE_BYTES) {
        rtsp_tick(r, (int64_t)end);
        used += rtsp_receive(r, data + used, end - used);
        assert(output.is_over || end - used <= RTSP_MESSAGE_MAX);
    }
    rtsp_free(r);
    pull_output_close(&output);
    bytes_close(&requests);
    return 0;
}
