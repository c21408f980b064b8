#include "media/input/whip/arrivals.h"

#include <assert.h>
#include <string.h>

#define DELTA_US      250
#define REFERENCE_US  64000
#define CHUNK_SYMBOLS 7
#define CHUNK_VECTOR  0xc000U /* with symbols of two bits */

/* Each is also the size of the packet's delta. */
enum { SYMBOL_SMALL = 1, SYMBOL_LARGE = 2 };

bool rtp_arrivals_add(struct rtp_arrivals *a, uint16_t counter, int64_t now_us)
{
    int at = (int16_t)(uint16_t)(counter - a->first);
    if (!a->is_started || at >= ARRIVALS_MAX || at < -ARRIVALS_MAX) {
        if (a->n > 0) {
            return false;
        }
        a->is_started = true;
        a->first = counter;
        at = 0;
    }
    if (at >= 0) { /* else it was reported as lost */
        a->times_us[at] = now_us;
    }
    if (at >= a->n) {
        a->n = (uint16_t)(at + 1);
    }
    return true;
}

void rtp_arrivals_put_report(struct rtp_arrivals *a, struct bytes *out)
{
    uint8_t deltas[SYMBOL_LARGE * ARRIVALS_MAX];
    size_t len = 0;
    assert(a->n > 0);
    unsigned earliest = 0;
    while (earliest + 1 < a->n && a->times_us[earliest] == 0) {
        earliest++;
    }
    int64_t reference = a->times_us[earliest] / REFERENCE_US;
    int64_t last = reference * (REFERENCE_US / DELTA_US);
    bytes_put_be16(out, a->first);
    bytes_put_be16(out, a->n);
    bytes_put_be32(out, (uint32_t)reference << 8 | a->n_reports++);
    for (unsigned start = 0; start < a->n; start += CHUNK_SYMBOLS) {
        unsigned chunk = CHUNK_VECTOR;
        for (unsigned i = 0; i < CHUNK_SYMBOLS && start + i < a->n; i++) {
            int64_t delta = a->times_us[start + i] / DELTA_US - last;
            if (a->times_us[start + i] == 0 || delta < INT16_MIN || delta > INT16_MAX) {
                continue;
            }
            unsigned symbol = delta >= 0 && delta <= UINT8_MAX ? SYMBOL_SMALL : SYMBOL_LARGE;
            store_be16(deltas + len, (uint16_t)(symbol == SYMBOL_SMALL ? delta << 8 : delta));
            len += symbol;
            last += delta;
            chunk |= symbol << 2 * (CHUNK_SYMBOLS - 1 - i);
        }
        bytes_put_be16(out, (uint16_t)chunk);
    }
    bytes_put(out, deltas, len);
    memset(a->times_us, 0, a->n * sizeof(a->times_us[0]));
    a->first = (uint16_t)(a->first + a->n);
    a->n = 0;
}
