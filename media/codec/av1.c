#include "media/codec/av1.h"

#include <stdio.h>

#include "media/codec/bits.h"

#define HEAD_SIZE    4
#define MARKER       0x81
#define OBU_SEQUENCE 1
#define DELIMITER    0x12 /* the header of that unit, with a size */

/* AV1 Bitstream and Decoding Process Specification, 5.5.3 and 5.5.4. Returns the bits of a buffer
 * delay; 0: there is no decoder model. */
static unsigned skip_timing(struct bits *b)
{
    bits_read(b, 32);
    bits_read(b, 32);
    if (bits_read(b, 1) != 0) {
        bits_ue(b);
    }
    if (bits_read(b, 1) == 0) {
        return 0;
    }
    unsigned delay_bits = bits_read(b, 5) + 1;
    bits_read(b, 32);
    bits_read(b, 10);
    return delay_bits;
}

/* 5.5.1. */
static void skip_operating_points(struct bits *b)
{
    unsigned delay_bits = bits_read(b, 1) != 0 ? skip_timing(b) : 0;
    bool has_display_delay = bits_read(b, 1) != 0;
    for (unsigned n = bits_read(b, 5) + 1; n > 0; n--) {
        bits_read(b, 12);
        if (bits_read(b, 5) > 7) {
            bits_read(b, 1);
        }
        if (delay_bits > 0 && bits_read(b, 1) != 0) {
            bits_read(b, delay_bits);
            bits_read(b, delay_bits);
            bits_read(b, 1);
        }
        if (has_display_delay && bits_read(b, 1) != 0) {
            bits_read(b, 4);
        }
    }
}

bool av1_describe(const uint8_t *record, size_t len, struct codec_video *v)
{
    if (len <= HEAD_SIZE || record[0] != MARKER) {
        return false;
    }
    struct bits b = {.data = record + HEAD_SIZE, .n_bits = 8 * (len - HEAD_SIZE)};
    uint32_t header = bits_read(&b, 8);
    bits_read(&b, (header & 4) != 0 ? 8 : 0);
    while ((header & 2) != 0 && (bits_read(&b, 8) & 0x80) != 0) {} /* its size */
    if ((bits_read(&b, 5) & 1) != 0) {
        bits_read(&b, 5);
    } else {
        skip_operating_points(&b);
    }
    unsigned width_bits = bits_read(&b, 4) + 1, height_bits = bits_read(&b, 4) + 1;
    v->width = bits_read(&b, width_bits) + 1;
    v->height = bits_read(&b, height_bits) + 1;
    unsigned depth = (record[2] & 0x40) == 0 ? 8 : (record[2] & 0x20) == 0 ? 10 : 12;
    (void)snprintf(v->name, sizeof(v->name), "av01.%d.%02d%c.%02u", record[1] >> 5,
                   record[1] & 0x1f, (record[2] & 0x80) != 0 ? 'H' : 'M', depth);
    return !b.failed && header >> 3 == OBU_SEQUENCE;
}

size_t av1_delimiter_size(const uint8_t *frame, size_t len)
{
    return len >= 2 && frame[0] == DELIMITER && frame[1] == 0 ? 2 : 0;
}
