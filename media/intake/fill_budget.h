/* Limits the pictures that fill the gaps of all tracks of a stream. The encoder's times decide how
 * many are due, so a tiny packet could cause any amount of work. Without budget, filling waits.
 * Zeroed, it is full. Pure. */
#ifndef MEDIA_INTAKE_FILL_BUDGET_H
#define MEDIA_INTAKE_FILL_BUDGET_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>
#include <sys/param.h>

#include "base/limits/token_bucket.h"

/* All in bytes. */
#define FILL_BUDGET_BURST   (8 << 20) /* the last picture may exceed it */
#define FILL_BUDGET_PER_MS  (16 << 10)
#define FILL_BUDGET_PICTURE 2048 /* what a picture costs besides its size */

struct fill_budget {
    struct token_bucket bucket;
    uint64_t now; /* the bucket's clock counts bytes */
};

static inline bool fill_budget_left(const struct fill_budget *b)
{
    return token_bucket_used(&b->bucket, b->now) < FILL_BUDGET_BURST;
}

static inline void fill_budget_spend(struct fill_budget *b, size_t picture_len)
{
    token_bucket_charge(&b->bucket, picture_len + FILL_BUDGET_PICTURE, b->now);
}

static inline void fill_budget_renew(struct fill_budget *b, int64_t now_ms)
{
    b->now = (uint64_t)now_ms * FILL_BUDGET_PER_MS;
}

#endif
