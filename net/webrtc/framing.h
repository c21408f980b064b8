/* Datagrams in a stream of bytes (RFC 4571). Each follows its length, which has 2 bytes and is big
 * endian. Pure. */
#ifndef NET_WEBRTC_FRAMING_H
#define NET_WEBRTC_FRAMING_H

#include "base/bytes.h"
#include "net/webrtc/datagrams.h"

#define FRAMING_HEADER_SIZE 2

/* Starts zeroed. */
struct deframer {
    _Alignas(uint64_t) uint8_t datagram[DATAGRAM_MAX];
    uint8_t header[FRAMING_HEADER_SIZE];
    size_t n_read; /* of the current frame, with its header */
};

/* Takes bytes from `input` until `datagram` is complete, and returns its length. It skips empty
 * ones. 0: the input has ended. WEIR_ETOOBIG: a length exceeds DATAGRAM_MAX; the stream is lost. */
int deframer_next(struct deframer *d, struct cursor *input);

/* Frames that wait for one write. The first bytes may be the rest of a partly sent frame. */
struct frame_queue {
    struct bytes bytes;
    size_t rest_len;
};

void frame_queue_init(struct frame_queue *q, size_t max_bytes);
void frame_queue_close(struct frame_queue *q);
/* False: there is no room or memory for all of it, and nothing was added. */
bool frame_queue_put(struct frame_queue *q, const void *datagram, size_t len);
/* After a write of `n` bytes. Keeps the rest of a frame that has begun, and drops all later ones:
 * they would only be late. Returns their number. */
unsigned frame_queue_written(struct frame_queue *q, size_t n);

#endif
