/* What a node and `weir utterances` exchange, as messages of media/input/wire.h. Their caller is 0.
 * The data of each one begins with a time: 8 bytes, signed, little endian.
 *
 *   type       from     number            time                 rest of the data
 *   96 START   node     enum split_mode   from_ms
 *   97 INIT    node     0                 0                    an init segment
 *   98 MEDIA   node     1: the last part  offset_us            the next part of a segment
 *   99 BREAK   node     0                 0
 *  100 PIECE   process  0                 start_ms             samples: 16 bits, little endian
 *  101 DONE    process  0                 splitter_done_ms
 *
 * A DONE follows the pieces of each BREAK, and of each last part. Pure. */
#ifndef MEDIA_INPUT_SPEECH_WIRE_H
#define MEDIA_INPUT_SPEECH_WIRE_H

#include "media/input/wire.h"

#define SPEECH_WIRE_PART_BYTES ((size_t)1 << 20)
#define SPEECH_WIRE_TIME_MAX   (INT64_C(1) << 56) /* so that no sum overflows */

enum speech_wire_type {
    SPEECH_WIRE_START = 96,
    SPEECH_WIRE_INIT,
    SPEECH_WIRE_MEDIA,
    SPEECH_WIRE_BREAK,
    SPEECH_WIRE_PIECE,
    SPEECH_WIRE_DONE,
};

struct speech_message {
    enum speech_wire_type type;
    uint32_t number;
    int64_t time;
    const void *data;
    size_t len;
};

/* Errors stick in `out`. */
void speech_wire_put(struct bytes *out, const struct speech_message *m);
/* The result borrows from `m`. False: it is malformed. */
bool speech_wire_get(const struct input_message *m, struct speech_message *ret_message);

#endif
