#include "nodes/broker/kafka/records/aborted_list.h"

#include <stdlib.h>
#include <sys/param.h>

#include "log/batch.h"

struct listed {
    struct aborted_range range;
    int64_t appears_at; /* the offset of its first batch in the response, or else of its marker */
};

static int compare(int64_t a, int64_t b)
{
    return (a > b) - (a < b);
}

static int by_producer(const void *left, const void *right)
{
    const struct listed *a = left, *b = right;
    int order = compare(a->range.producer_id, b->range.producer_id);
    return order != 0 ? order : compare(a->range.marker, b->range.marker);
}

static int by_appearance(const void *left, const void *right)
{
    const struct listed *a = left, *b = right;
    return compare(a->appears_at, b->appears_at);
}

static int locate_batch(const void *key, const void *element)
{
    const struct batch_info *batch = key;
    const struct aborted_range *range = &((const struct listed *)element)->range;
    if (batch->producer_id != range->producer_id) {
        return compare(batch->producer_id, range->producer_id);
    }
    return (batch->base_offset.v > range->marker) - (batch->base_offset.v < range->first);
}

int aborted_list_fill(const struct aborted_ranges *aborted, const uint8_t *batches, size_t len,
                      struct kafka_fetch_response_aborted_transaction *ret_list)
{
    struct batch_info batch;
    struct listed *all = calloc(aborted->n, sizeof(*all));
    if (all == NULL) {
        return WEIR_ENOMEM;
    }
    for (uint32_t i = 0; i < aborted->n; i++) {
        all[i] = (struct listed){aborted->all[i], aborted->all[i].marker};
    }
    qsort(all, aborted->n, sizeof(*all), by_producer);
    for (size_t at = 0; at < len && batch_parse(batches + at, len - at, &batch, NULL) == 0;
         at += batch.size) {
        struct listed *found = bsearch(&batch, all, aborted->n, sizeof(*all), locate_batch);
        if (found != NULL && batch.record_count > 0) {
            found->appears_at = MIN(found->appears_at, batch.base_offset.v);
        }
    }
    qsort(all, aborted->n, sizeof(*all), by_appearance);
    for (uint32_t i = 0; i < aborted->n; i++) {
        ret_list[i].producer_id = all[i].range.producer_id;
        ret_list[i].first_offset = all[i].range.first;
    }
    free(all);
    return 0;
}
