/* Frames: the units of the byte streams between nodes, and between client and broker.
 *
 * A frame is a header, a `head` (one protobuf message or one packed struct, named by the type) and
 * an `attachment` of raw bytes that carry their own checksums (record batches, raft entries), so
 * large payloads are neither copied nor summed twice. Little endian:
 *
 *   at size field
 *    0  4   crc32c of bytes 4..23 and of the head
 *    4  4   length of the whole frame, header included, bytes
 *    8  1   version, 1
 *    9  1   flags, 0
 *   10  2   type, from the tables of the protocol in use
 *   12  8   correlation: a reply repeats that of its request
 *   20  4   head_len, bytes
 *   24  head_len  head
 *   ..  rest      attachment
 *
 * No state besides the parser's own; a parser belongs to one thread. */
#ifndef PROTO_FRAME_H
#define PROTO_FRAME_H

#include "base/bytes.h"
#include "base/error.h"

#define FRAME_HEADER_SIZE 24
#define FRAME_VERSION     1
/* Default limit of a whole frame, bytes. */
#define FRAME_SIZE_MAX (32u << 20)
/* Most bytes per call of frame_parser_feed. */
#define FRAME_FEED_MAX (4u << 20)

struct frame {
    uint16_t type;
    uint64_t correlation;
    const uint8_t *head;
    uint32_t head_len;
    const uint8_t *attachment;
    uint32_t attachment_len;
};

/* Writes the header of a frame whose head and attachment the caller sends behind it. Ignores
 * frame->attachment. WEIR_ETOOBIG: the frame's length does not fit its field. */
int frame_encode_header(const struct frame *frame, uint8_t ret_header[FRAME_HEADER_SIZE],
                        struct error *err);
/* Appends the whole frame to `out`; errors stick in `out`. */
void frame_put(struct bytes *out, const struct frame *frame);

/* The frame at the start of a buffer. Results as frame_parser_next. */
int frame_decode(const uint8_t *data, size_t len, uint32_t size_max, struct frame *ret_frame,
                 struct error *err);

/* Extracts frames from a stream. Whole frames inside one feed are not copied. */
struct frame_parser {
    struct bytes kept;   /* the start of an incomplete frame */
    const uint8_t *data; /* what next() reads: the fed memory, or `kept` */
    size_t len, pos;
    uint32_t size_max;
    int failed; /* the error of next(); sticks */
};

/* size_max: larger frames are refused with WEIR_ETOOBIG before memory is allocated for them. */
void frame_parser_init(struct frame_parser *p, uint32_t size_max);
void frame_parser_close(struct frame_parser *p);
/* Applies from the next frame on; for a peer that has authenticated. */
void frame_parser_set_max(struct frame_parser *p, uint32_t size_max);
/* Offers n <= FRAME_FEED_MAX bytes, borrowed until next() returns 0 or frame_parser_keep is called.
 * Earlier bytes must be consumed (next() returned 0) or kept. WEIR_ENOMEM, WEIR_ETOOBIG. */
int frame_parser_feed(struct frame_parser *p, const void *data, size_t n);
/* 1: *ret_frame filled, its pointers valid until the next call on the parser. 0: more bytes are
 * needed. Negative: the stream is invalid and must be closed: WEIR_EVERSION (not this protocol),
 * WEIR_ETOOBIG, WEIR_ECORRUPT (checksum), WEIR_EPROTO (lengths contradict), WEIR_ENOMEM. */
int frame_parser_next(struct frame_parser *p, struct frame *ret_frame, struct error *err);
/* Copies bytes that were fed but not consumed, so that the caller may pause (back-pressure).
 * WEIR_ENOMEM, WEIR_ETOOBIG. */
int frame_parser_keep(struct frame_parser *p);

#endif
