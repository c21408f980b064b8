/* A list of aborted transactions, by the offsets of their markers. Any thread; no state. */
#ifndef LOG_TRANSACTIONS_ABORTED_H
#define LOG_TRANSACTIONS_ABORTED_H

#include <stdbool.h>
#include <stdint.h>

/* The producer's batches from offset `first` to the marker are aborted. */
struct aborted_range {
    int64_t producer_id;
    int64_t first, marker;
    int64_t stable; /* no later range begins below it */
};

/* All zero: empty. */
struct aborted_ranges {
    struct aborted_range *all;
    uint32_t n, cap;
};

void aborted_close(struct aborted_ranges *list);
/* Reserves memory for n more. WEIR_ENOMEM. */
int aborted_reserve(struct aborted_ranges *list, uint32_t n);
/* Needs reserved memory. Ignores a range that the list has. */
void aborted_insert(struct aborted_ranges *list, const struct aborted_range *range);
/* The number of ranges whose marker is below the offset. */
uint32_t aborted_count_below(const struct aborted_ranges *list, int64_t offset);
/* The producer's batch at this offset is in one of the ranges. */
bool aborted_covers(const struct aborted_ranges *list, int64_t producer_id, int64_t offset);

#endif
