/* Limits the pictures that fill the gaps of all tracks of a stream. The encoder's times decide how
 * many are due, so a tiny packet could cause any amount of work. Without budget, filling waits.
 * Zeroed, it is full. Pure. */
#ifndef MEDIA_INTAKE_FILL_BUDGET_H
#define MEDIA_INTAKE_FILL_BUDGET_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>
#include <sys/param.h>

/* All in bytes. */
#define FILL_BUDGET_BURST   (8 << 20) /* the last picture may exceed it */
#define FILL_BUDGET_PER_MS  (16 << 10)
#define FILL_BUDGET_PICTURE 2048 /* what a picture costs besides its size */

struct fill_budget {
    int64_t spent, now_ms;
};

static inline bool fill_budget_left(const struct fill_budget *b)
{
    return b->spent < FILL_BUDGET_BURST;
}

static inline void fill_budget_spend(struct fill_budget *b, size_t picture_len)
{
    b->spent += (int64_t)picture_len + FILL_BUDGET_PICTURE;
}

static inline void fill_budget_renew(struct fill_budget *b, int64_t now_ms)
{
    b->spent = MAX(b->spent - (now_ms - b->now_ms) * FILL_BUDGET_PER_MS, 0);
    b->now_ms = now_ms;
}

#endif
