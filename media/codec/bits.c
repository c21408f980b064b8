#include "media/codec/bits.h"

uint32_t bits_read(struct bits *b, unsigned n)
{
    uint32_t v = 0;
    if (b->failed || n > b->n_bits - b->pos) {
        b->failed = true;
        return 0;
    }
    for (unsigned i = 0; i < n; i++, b->pos++) {
        v = v << 1 | (((uint32_t)b->data[b->pos / 8] >> (7 - b->pos % 8)) & 1u);
    }
    return v;
}

uint32_t bits_ue(struct bits *b)
{
    unsigned zeros = 0;
    while (!b->failed && bits_read(b, 1) == 0) {
        if (++zeros > 31) {
            b->failed = true;
        }
    }
    return b->failed ? 0 : (1u << zeros) - 1 + bits_read(b, zeros);
}

int32_t bits_se(struct bits *b)
{
    uint32_t v = bits_ue(b);
    return (v & 1) != 0 ? (int32_t)((v + 1) / 2) : -(int32_t)(v / 2);
}

size_t bits_unescape(const uint8_t *in, size_t len, uint8_t *out, size_t size)
{
    size_t n = 0;
    unsigned zeros = 0;
    for (size_t i = 0; i < len && n < size; i++) {
        if (zeros >= 2 && in[i] == 3) {
            zeros = 0;
            continue;
        }
        zeros = in[i] == 0 ? zeros + 1 : 0;
        out[n++] = in[i];
    }
    return n;
}
