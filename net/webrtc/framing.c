#include "net/webrtc/framing.h"

#include <assert.h>
#include <string.h>
#include <sys/param.h>

#include "base/error.h"

int deframer_next(struct deframer *d, struct cursor *input)
{
    while (cursor_left(input) > 0) {
        if (d->n_read < FRAMING_HEADER_SIZE) {
            d->header[d->n_read++] = cursor_u8(input);
        }
        if (d->n_read < FRAMING_HEADER_SIZE) {
            continue;
        }
        const size_t len = load_be16(d->header);
        if (len > DATAGRAM_MAX) {
            return WEIR_ETOOBIG;
        }
        const size_t at = d->n_read - FRAMING_HEADER_SIZE;
        const size_t n = MIN(len - at, cursor_left(input));
        if (n > 0) {
            memcpy(d->datagram + at, cursor_take(input, n), n);
        }
        d->n_read = at + n == len ? 0 : d->n_read + n;
        if (d->n_read == 0 && len > 0) {
            return (int)len;
        }
    }
    return 0;
}

void frame_queue_init(struct frame_queue *q, size_t max_bytes)
{
    q->rest_len = 0;
    bytes_init(&q->bytes, max_bytes);
}

void frame_queue_close(struct frame_queue *q)
{
    bytes_close(&q->bytes);
}

bool frame_queue_put(struct frame_queue *q, const void *datagram, size_t len)
{
    assert(len <= DATAGRAM_MAX);
    if (bytes_reserve(&q->bytes, FRAMING_HEADER_SIZE + len) == NULL) {
        q->bytes.error = 0; /* the earlier frames are intact */
        return false;
    }
    bytes_put_be16(&q->bytes, (uint16_t)len);
    bytes_put(&q->bytes, datagram, len);
    return true;
}

static size_t end_of_frame(const struct frame_queue *q, size_t start)
{
    return start + FRAMING_HEADER_SIZE + load_be16(q->bytes.data + start);
}

unsigned frame_queue_written(struct frame_queue *q, size_t n)
{
    assert(n <= q->bytes.len);
    size_t kept_end = q->rest_len;
    while (kept_end < n) {
        kept_end = end_of_frame(q, kept_end);
    }
    unsigned n_dropped = 0;
    for (size_t at = kept_end; at < q->bytes.len; at = end_of_frame(q, at)) {
        n_dropped++;
    }
    q->bytes.len = kept_end;
    bytes_consume(&q->bytes, n);
    q->rest_len = q->bytes.len;
    return n_dropped;
}
