/* The answers of an HLS server. Each begins with "@@@", the number of its fetch, and the first
 * digit of its status. */
#include <stdlib.h>
#include <string.h>

#include "media/input/libraries.h"
#include "media/input/pull/hls.h"

#define HEAD_BYTES 5

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    const struct source_address address = {.url = "http://video.example/a/master.m3u8"};
    struct pull_output output;
    int64_t now_ms = 0;
    if (loaded.av_read_frame == NULL && input_libraries_load(NULL) != 0) {
        abort();
    }
    loaded.av_log_set_level(AV_LOG_QUIET);
    pull_output_init(&output);
    struct hls *h = hls_new(&address, &output, now_ms);
    while (h != NULL && size >= HEAD_BYTES && !output.is_over) {
        const uint8_t *body = data + HEAD_BYTES;
        const uint8_t *next = memmem(body, size - HEAD_BYTES, "@@@", 3);
        size_t len = next != NULL ? (size_t)(next - body) : size - HEAD_BYTES;
        now_ms += 300;
        hls_tick(h, now_ms);
        hls_receive(h, PULL_MESSAGE(BODY, .caller = data[3], .data = body, .len = len));
        hls_receive(h, PULL_MESSAGE(FETCHED, .caller = data[3], .number = data[4] % 8 * 100U));
        data += HEAD_BYTES + len;
        size -= HEAD_BYTES + len;
    }
    hls_free(h);
    pull_output_close(&output);
    return 0;
}
