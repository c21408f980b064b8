/* Tells which keys a query has read, and when a fold writes one of them. So a result can be kept
 * without a list of the records that change it. An absent key counts as read, and a scan reads
 * all keys of its prefix. State in memory (views_state) is not traced. Front loop. */
#ifndef VIEWS_STORE_TRACE_H
#define VIEWS_STORE_TRACE_H

#include "views/views.h"

struct fold_txn;

/* `key` is a hash, which has no meaning in another process. It must not use the views. */
typedef void (*view_trace_cb)(void *data, uint64_t key);

/* Zeroed at first. The owner sets the members up to `seed`. */
struct view_trace {
    void *data;
    view_trace_cb read;    /* set only during a query */
    view_trace_cb written; /* during the fold; also for keys that nobody has read */
    uint64_t seed;
    /* By a key's first byte. Bit 0: keys were read. Other bits: the lengths of scanned prefixes. */
    uint64_t used[VIEW_TOPICS][UINT8_MAX + 1];
};

/* There is one trace, which is borrowed. NULL removes it. */
void views_trace(struct views *views, struct view_trace *trace);
/* Changes when results can change without a write: by a snapshot, a new level or a stopped fold. */
uint64_t views_trace_epoch(const struct views *views);

/* --- Only for the engine --- */

void trace_read(const struct fold_txn *txn, const uint8_t *key, size_t len);
void trace_scan(const struct fold_txn *txn, const uint8_t *prefix, size_t len);
void trace_write(const struct fold_txn *txn, const uint8_t *key, size_t len);

#endif
