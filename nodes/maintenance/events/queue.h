/* The events of a range of one partition's records that are not known to be stored. Pure. */
#ifndef NODES_MAINTENANCE_EVENTS_QUEUE_H
#define NODES_MAINTENANCE_EVENTS_QUEUE_H

#include "base/bytes.h"

struct event_queue {
    int64_t from, to;     /* it has got the events of all records in [from, to) */
    struct bytes entries; /* le64 offset | le32 length of the key | le32 of the JSON | key | JSON */
    size_t first;         /* position of the oldest entry */
};

/* Frees its memory; it is then empty, and begins at this offset. Also for a zeroed queue. */
void event_queue_reset(struct event_queue *q, int64_t offset);
/* For an offset from `to` on. `key` may be NULL. After an error, also one of `json`, the queue is
 * unchanged. */
int event_queue_add(struct event_queue *q, int64_t offset, const char *key,
                    const struct bytes *json);
void event_queue_drop_below(struct event_queue *q, int64_t offset);
/* The offset of the oldest event; -1: it is empty. */
int64_t event_queue_first(const struct event_queue *q);
size_t event_queue_bytes(const struct event_queue *q);

/* Replaces `out` with the batch that continues a partition at `base`, and returns its end. That is
 * behind an event, unless the first one is too far away for one batch: then the batch is empty.
 * An event that exceeds `bytes_max` alone becomes a gap. The queue must have an event, and none
 * below `base`. Errors stick in `out`. */
int64_t event_queue_batch(const struct event_queue *q, int64_t base, size_t bytes_max,
                          int64_t now_ms, struct bytes *out);

#endif
