/* Reads bits, most significant first, as in MPEG headers. Reads past the end fail, stick and return
 * zeros, like base's cursor. Pure. */
#ifndef MEDIA_CODEC_BITS_H
#define MEDIA_CODEC_BITS_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

struct bits {
    const uint8_t *data;
    size_t n_bits, pos;
    bool failed;
};

uint32_t bits_read(struct bits *b, unsigned n); /* n <= 32 */
/* Exp-Golomb codes, ISO/IEC 14496-10, clause 9.1. */
uint32_t bits_ue(struct bits *b);
int32_t bits_se(struct bits *b);
/* Copies a NAL unit, in which 00 00 03 means 00 00 (clause 7.3.1), up to `size` bytes. */
size_t bits_unescape(const uint8_t *in, size_t len, uint8_t *out, size_t size);

#endif
