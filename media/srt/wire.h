/* Messages between a node and its SRT process. Each is a frame of proto/frame.h, which has the
 * version and the checksum. Its correlation names the caller. It has no attachment, and this head:
 *
 *   at size field
 *    0  4   number, little endian
 *    4  rest data
 *
 *   type       from     number              data
 *   1 START    node     latency, ms         passphrase
 *   2 CHECK    process  0                   address, a space, stream id; during the handshake
 *   3 VERDICT  node     1: let it connect
 *   4 OPEN     process  0                   as CHECK; the caller is connected
 *   5 ACCEPT   node     0                   its key is valid: parse its stream
 *   6 CLOSE    both     1: a proper end     from the process: why the stream is unusable, or nothing
 *   8 AUDIO    process  time stamp, ms      FLV tag body
 *   9 VIDEO    process  the same
 *
 * Pure. */
#ifndef MEDIA_SRT_WIRE_H
#define MEDIA_SRT_WIRE_H

#include "proto/frame.h"

#define SRT_CALLERS_MAX 128
#define SRT_WIRE_MAX    (8u << 20)
#define SRT_TEXT_MAX    768

enum srt_wire_type {
    SRT_WIRE_START = 1,
    SRT_WIRE_CHECK,
    SRT_WIRE_VERDICT,
    SRT_WIRE_OPEN,
    SRT_WIRE_ACCEPT,
    SRT_WIRE_CLOSE,
    SRT_WIRE_AUDIO = 8,
    SRT_WIRE_VIDEO,
};

struct srt_message {
    enum srt_wire_type type;
    uint32_t caller, number;
    const void *data;
    size_t len;
};

/* Errors stick in `out`. */
void srt_wire_put(struct bytes *out, const struct srt_message *m);
/* Results as frame_parser_next. */
int srt_wire_next(struct frame_parser *p, struct srt_message *ret_message);
/* The data as text that is safe in a line of the log: other bytes become spaces. */
void srt_wire_text(const struct srt_message *m, char ret_text[SRT_TEXT_MAX]);

#endif
