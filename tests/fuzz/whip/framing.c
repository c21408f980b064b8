/* A stream of ICE-TCP. The first byte is the size of its pieces. Its datagrams pass through a queue
 * whose writes are cut at that size too, and must still arrive whole. */
#include <assert.h>
#include <string.h>
#include <sys/param.h>

#include "net/webrtc/framing.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

struct line {
    struct frame_queue queue;
    struct deframer reader;
    unsigned n_missing; /* neither read nor dropped */
};

static void write_some(struct line *line, size_t max)
{
    const size_t n = MIN(max, line->queue.bytes.len);
    struct cursor written;
    int len = 0;
    cursor_init(&written, line->queue.bytes.data, n);
    while ((len = deframer_next(&line->reader, &written)) > 0) {
        line->n_missing--;
    }
    assert(len == 0);
    line->n_missing -= frame_queue_written(&line->queue, n);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    struct deframer deframer = {0};
    struct line line = {0};
    const size_t piece = size > 0 ? data[0] + 1U : 1;
    int len = 0;
    frame_queue_init(&line.queue, DATAGRAM_MAX);
    for (size_t at = 1; at < size && len == 0; at += piece) {
        struct cursor input;
        cursor_init(&input, data + at, MIN(piece, size - at));
        while ((len = deframer_next(&deframer, &input)) > 0) {
            const uint8_t *end = input.data + input.pos;
            assert(len <= DATAGRAM_MAX && memcmp(deframer.datagram, end - len, (size_t)len) == 0);
            line.n_missing += frame_queue_put(&line.queue, deframer.datagram, (size_t)len);
        }
        write_some(&line, piece / 2);
    }
    write_some(&line, SIZE_MAX);
    assert(line.n_missing == 0 && line.reader.n_read == 0);
    frame_queue_close(&line.queue);
    return 0;
}
