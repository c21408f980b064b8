#include "log/transactions/aborted.h"

#include <assert.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#include "base/error.h"

void aborted_close(struct aborted_ranges *list)
{
    free(list->all);
    *list = (struct aborted_ranges){0};
}

int aborted_reserve(struct aborted_ranges *list, uint32_t n)
{
    if (n <= list->cap - list->n) {
        return 0;
    }
    if (n > UINT32_MAX / 2 - list->n) {
        return WEIR_ENOMEM;
    }
    uint32_t cap = MAX(list->n + n, 2 * list->n);
    struct aborted_range *all = realloc(list->all, cap * sizeof(*all));
    if (all == NULL) {
        return WEIR_ENOMEM;
    }
    list->all = all;
    list->cap = cap;
    return 0;
}

uint32_t aborted_count_below(const struct aborted_ranges *list, int64_t offset)
{
    uint32_t low = 0, high = list->n;
    while (low < high) {
        uint32_t middle = low + (high - low) / 2;
        if (list->all[middle].marker < offset) {
            low = middle + 1;
        } else {
            high = middle;
        }
    }
    return low;
}

void aborted_insert(struct aborted_ranges *list, const struct aborted_range *range)
{
    uint32_t i = aborted_count_below(list, range->marker);
    if (i < list->n && list->all[i].marker == range->marker) {
        return;
    }
    assert(list->n < list->cap);
    memmove(&list->all[i + 1], &list->all[i], (list->n - i) * sizeof(*range));
    list->all[i] = *range;
    list->n++;
}

bool aborted_covers(const struct aborted_ranges *list, int64_t producer_id, int64_t offset)
{
    for (uint32_t i = aborted_count_below(list, offset); i < list->n; i++) {
        const struct aborted_range *range = &list->all[i];
        if (range->producer_id == producer_id) {
            return range->first <= offset;
        }
        if (range->stable > offset) {
            break;
        }
    }
    return false;
}
