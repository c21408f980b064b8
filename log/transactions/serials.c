#include "log/transactions/serials.h"

#include <stdlib.h>
#include <string.h>

#include "base/error.h"
#include "base/grow.h"

void serials_close(struct serials *list)
{
    free(list->at);
    *list = (struct serials){0};
}

static size_t count_below(const struct serials *list, int64_t producer_id)
{
    size_t low = 0, high = list->n;
    while (low < high) {
        size_t middle = low + (high - low) / 2;
        if (list->at[middle].producer_id < producer_id) {
            low = middle + 1;
        } else {
            high = middle;
        }
    }
    return low;
}

uint64_t serials_get(const struct serials *list, int64_t producer_id)
{
    size_t i = count_below(list, producer_id);
    return i < list->n && list->at[i].producer_id == producer_id ? list->at[i].serial : 0;
}

int serials_put(struct serials *list, int64_t producer_id, uint64_t serial)
{
    size_t i = count_below(list, producer_id);
    if (i == list->n || list->at[i].producer_id != producer_id) {
        struct producer_serial *at = grow(list->at, list->n, &list->cap, sizeof(*at));
        if (at == NULL) {
            return WEIR_ENOMEM;
        }
        list->at = at;
        memmove(at + i + 1, at + i, (list->n++ - i) * sizeof(*at));
    }
    list->at[i] = (struct producer_serial){producer_id, serial};
    return 0;
}
