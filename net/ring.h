/* The newest events of a room or a stream as complete WebSocket frames, contiguous, so that one write
 * sends everything a connection has not seen. Frames are numbered from 0; a reader is a number. New
 * frames evict the oldest: a reader whose number is below `tail` has missed some.
 *
 * Grows from small to its limits. A frame never wraps around the end. One thread. */
#ifndef NET_RING_H
#define NET_RING_H

#include <stddef.h>
#include <stdint.h>

struct ring_frame {
    uint64_t at; /* in the stream of all frames; the bytes are at `at % size` */
    int64_t offset;
    uint32_t len;
};

struct ring {
    uint8_t *data;
    struct ring_frame *frames; /* [number % n_frames] */
    size_t size, size_max;     /* bytes, powers of two */
    uint32_t n_frames, n_frames_max;
    uint64_t tail, head; /* frames [tail, head) are stored */
    uint64_t end;        /* position behind the newest */
    int64_t whole_from;  /* every event from this offset on is stored */
};

/* Limits are rounded up to powers of two. The caller appends every event from `whole_from` on. */
void ring_init(struct ring *ring, uint32_t frames_max, size_t bytes_max, int64_t whole_from);
void ring_close(struct ring *ring);
/* Offsets ascend. WEIR_ENOMEM, WEIR_ETOOBIG (the frame is lost, and whole_from moves behind it). */
int ring_append(struct ring *ring, int64_t offset, const void *header, size_t header_len,
                const void *payload, size_t payload_len);
/* Drops the frames below `number`, so that the ring need not grow. */
void ring_trim(struct ring *ring, uint64_t number);
/* Drops all frames and frees their memory. Numbers continue. */
void ring_release(struct ring *ring);
/* Bytes that it has allocated. */
static inline size_t ring_memory(const struct ring *ring)
{
    return ring->size + ring->n_frames * sizeof(struct ring_frame);
}
/* Number of the first frame with an offset above `after`; head when there is none. */
uint64_t ring_find(const struct ring *ring, int64_t after);
/* Bytes of whole frames from `number` (tail <= number < head), contiguous, at most `cap` or one
 * frame. *ret_next: the number behind them. */
const uint8_t *ring_span(const struct ring *ring, uint64_t number, size_t cap, size_t *ret_n,
                         uint64_t *ret_next);
static inline int64_t ring_offset(const struct ring *ring, uint64_t number)
{
    return ring->frames[number & (ring->n_frames - 1)].offset;
}

#endif
