#include "media/package/cadence.h"

#include <stdlib.h>

#define ROW_BYTES      8
#define MISSES_PERCENT 5

/* Quarters of a tick between pictures, at 15, 14.985, 24, 23.976, 25, 30, 29.97, 48, 50, 60, 59.94
 * and 120 pictures a second. */
static const int64_t quarter_steps[] = {24000, 24024, 15000, 15015, 14400, 12000,
                                        12012, 7500,  7200,  6000,  6006,  3000};

struct fit {
    uint64_t samples, misses; /* misses: pictures off the grid, which starts again there */
    int64_t moved;            /* the sum of all distances */
    int64_t last;             /* distance at the end */
};

void cadence_put(struct bytes *table, uint32_t value)
{
    uint8_t *row = table->len >= ROW_BYTES ? table->data + table->len - ROW_BYTES : NULL;
    if (row != NULL && load_be32(row + 4) == value) {
        store_be32(row, load_be32(row) + 1);
    } else {
        bytes_put_be32(table, 1);
        bytes_put_be32(table, value);
    }
}

/* The nearest number of steps. */
static int64_t steps_in(int64_t ticks, int64_t quarters)
{
    return (4 * ticks + (ticks < 0 ? -quarters : quarters) / 2) / quarters;
}

/* Lays the grid over the durations. `out` may be NULL. */
static struct fit lay(const struct bytes *durations, int64_t quarters, struct bytes *out)
{
    struct fit fit = {0};
    int64_t given = 0, laid = 0, origin = 0, steps = 0;
    for (size_t at = 0; at + ROW_BYTES <= durations->len; at += ROW_BYTES) {
        int64_t duration = load_be32(durations->data + at + 4), n = steps_in(duration, quarters);
        for (uint32_t left = load_be32(durations->data + at); left > 0; left--) {
            given += duration;
            steps += n;
            int64_t next = origin + steps * quarters / 4;
            if (n == 0 || llabs(next - given) > CADENCE_TOLERANCE) {
                fit.misses++;
                next = origin = given > laid ? given : laid + 1;
                steps = 0;
            }
            if (out != NULL) {
                cadence_put(out, (uint32_t)(next - laid));
            }
            laid = next;
            fit.samples++;
            fit.moved += llabs(laid - given);
        }
    }
    fit.last = laid - given;
    return fit;
}

static void snap_compositions(struct bytes *compositions, int64_t quarters)
{
    for (size_t at = 0; at + ROW_BYTES <= compositions->len; at += ROW_BYTES) {
        int64_t given = (int32_t)load_be32(compositions->data + at + 4);
        int64_t exact = steps_in(given, quarters) * quarters / 4;
        if (llabs(exact - given) <= CADENCE_TOLERANCE) {
            store_be32(compositions->data + at + 4, (uint32_t)exact);
        }
    }
}

int64_t cadence_restore(struct bytes *durations, struct bytes *compositions)
{
    struct fit best = {.misses = UINT64_MAX};
    int64_t quarters = 0;
    for (size_t i = 0; i < sizeof(quarter_steps) / sizeof(quarter_steps[0]); i++) {
        struct fit fit = lay(durations, quarter_steps[i], NULL);
        if (fit.misses < best.misses || (fit.misses == best.misses && fit.moved < best.moved)) {
            best = fit;
            quarters = quarter_steps[i];
        }
    }
    if (quarters == 0 || best.misses * 100 > best.samples * MISSES_PERCENT ||
        bytes_error(durations) != 0) {
        return 0;
    }
    struct bytes exact;
    bytes_init(&exact, ROW_BYTES * (best.samples + 1));
    (void)lay(durations, quarters, &exact);
    bytes_close(durations);
    *durations = exact;
    snap_compositions(compositions, quarters);
    return best.last;
}
