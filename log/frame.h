/* A frame: one Raft entry on disk. Little endian, 8-byte aligned, one after the other in a segment
 * file (log/segment.h):
 *
 *   at size field
 *    0  4  crc32c of the segment's salt (8 bytes) and bytes 4..47
 *    4  4  crc32c of the payload and its padding
 *    8  4  payload length, bytes
 *   12  1  type: 1 batch, 2 barrier, 3 configuration, 4 control (log/types.h)
 *   13  1  version: 1, or 2 for a pack of several entries (log/records/pack.h)
 *   14  2  entries of a pack behind its first one; zero in version 1
 *   16  8  raft term
 *   24  8  raft index
 *   32  8  base offset: the partition's next offset before this entry
 *   40  8  synced index: every entry up to it was durable when this frame was written
 *   48  n  payload, then zeros to a multiple of 8
 *
 * The header has its own checksum. So a damaged payload does not hide the next frame, and sealing a
 * frame does not read the payload again (its synced index is known only when it is written).
 *
 * The salt is a random number per segment. With it, a frame inside a payload or left over from
 * another file fails its checksum.
 *
 * The synced index distinguishes damage from a torn tail. A bad frame at index j was once durable
 * if a good frame behind it has a synced index >= j. Any thread; no state. */
#ifndef LOG_FRAME_H
#define LOG_FRAME_H

#include <stdbool.h>
#include <stddef.h>

#include "base/error.h"
#include "log/types.h"

#define FRAME_HEADER_SIZE 48
#define FRAME_ALIGN       8
/* Largest payload. */
#define FRAME_PAYLOAD_MAX (32U << 20)

struct frame {
    uint32_t len;
    enum log_entry_type type;
    struct log_term term;
    struct log_index index;
    struct log_offset base_offset;
    struct log_index synced;
    uint32_t payload_crc;
    uint16_t more; /* not 0: a pack */
};

/* Index of its last entry. */
static inline uint64_t frame_last(const struct frame *f)
{
    return f->index.v + f->more;
}

/* Bytes on disk of a frame with `len` bytes of payload. */
static inline uint64_t frame_size(uint32_t len)
{
    return ((uint64_t)FRAME_HEADER_SIZE + len + FRAME_ALIGN - 1) / FRAME_ALIGN * FRAME_ALIGN;
}

/* Start of the header's checksum for a segment with this salt. */
uint32_t frame_seed(uint64_t salt);
/* Writes the frame at `at` (frame_size bytes), except the fields that frame_seal fills in. Ignores
 * synced and payload_crc of `f`. */
void frame_write(uint8_t *at, const struct frame *f, const void *payload);
void frame_seal(uint8_t *at, uint32_t seed, struct log_index synced);
/* Header of a frame that frame_write wrote; unchecked. */
struct frame frame_peek(const uint8_t *at);
/* Checks the header (48 bytes at `at`) with its checksum and bounds. */
bool frame_header_ok(const uint8_t *at, uint32_t seed, struct frame *ret_frame);
/* A salt with which the header's checksum is right. It has the effect of the segment's own. */
uint64_t frame_find_salt(const uint8_t *at);
/* Checks payload and padding, frame_size(f->len) - 48 bytes. */
bool frame_payload_ok(const struct frame *f, const uint8_t *payload);

/* The number of offsets that a payload takes, and its append time (0: none). WEIR_EPROTO: a batch
 * with a bad header, or with a size or base offset that differs from the frame's; or a malformed
 * control entry. */
int frame_meaning(const struct frame *f, const uint8_t *payload, uint32_t *ret_offsets,
                  int64_t *ret_time_ms, struct error *err);

#endif
