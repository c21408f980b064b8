#include "media/worker/encoding/halve.h"

#include <assert.h>
#include <string.h>

#define PLANES 3
#define LANES  8 /* 16 bytes, which SSE2 and NEON have */

/* Each lane has two neighbouring samples, or their sum. */
typedef uint16_t pairs __attribute__((vector_size(2 * LANES)));
typedef uint16_t means __attribute__((vector_size(4 * LANES)));
typedef uint8_t samples __attribute__((vector_size(2 * LANES)));

static inline pairs add_neighbours(const uint8_t *line)
{
    pairs both;
    memcpy(&both, line, sizeof(both));
    return (both & 0xff) + (both >> 8);
}

static inline pairs average(const uint8_t *upper, const uint8_t *lower)
{
    return (add_neighbours(upper) + add_neighbours(lower) + 2) >> 2;
}

static void halve_line(const uint8_t *upper, const uint8_t *lower, uint8_t *out, size_t width)
{
    size_t x = 0;
    for (; x + sizeof(samples) <= width; x += sizeof(samples)) {
        const size_t left = 2 * x, right = left + sizeof(pairs);
        const union {
            pairs halves[2];
            means all;
        } wide = {{average(upper + left, lower + left), average(upper + right, lower + right)}};
        const samples narrow = __builtin_convertvector(wide.all, samples);
        memcpy(out + x, &narrow, sizeof(narrow));
    }
    for (; x < width; x++) {
        const int sum = upper[2 * x] + upper[2 * x + 1] + lower[2 * x] + lower[2 * x + 1];
        out[x] = (uint8_t)((sum + 2) / 4);
    }
}

void halve(const AVFrame *from, AVFrame *to)
{
    assert(from->width == 2 * to->width && from->height == 2 * to->height);
    assert(to->width % 2 == 0 && to->height % 2 == 0);
    for (int i = 0; i < PLANES; i++) {
        const int shift = i == 0 ? 0 : 1;
        const ptrdiff_t stride = from->linesize[i];
        for (ptrdiff_t y = 0; y < to->height >> shift; y++) {
            const uint8_t *upper = from->data[i] + 2 * y * stride;
            halve_line(upper, upper + stride, to->data[i] + y * to->linesize[i],
                       (size_t)(to->width >> shift));
        }
    }
}
