/* A partition's state as bytes, below the tables. Only for the engine: views use entry.h, whose
 * functions these implement (views/txn.c). A key has 1 to FOLD_KEY_MAX bytes. */
#ifndef VIEWS_SCHEMA_RAW_H
#define VIEWS_SCHEMA_RAW_H

#include "views/fold.h"

/* 0, WEIR_ENOTFOUND, or an error that stops the view. Only fold_read uses views/cache.h. */
int fold_get(struct fold_txn *txn, const void *key, size_t key_len, struct bytes *out);
int fold_read(struct fold_txn *txn, const void *key, size_t key_len, const uint8_t **ret_value,
              size_t *ret_len);

int fold_put(struct fold_txn *txn, const void *key, size_t key_len, const void *value,
             size_t value_len);
int fold_delete(struct fold_txn *txn, const void *key, size_t key_len);
int fold_replace(struct fold_txn *txn, const void *key, size_t key_len, const void *value,
                 size_t value_len);
int fold_append(struct fold_txn *txn, const void *key, size_t key_len, const void *data,
                size_t len);

struct raw_entry {
    struct fold_txn *txn;
    const uint8_t *key, *value;
    size_t key_len, value_len;
};
typedef int (*raw_entry_cb)(void *data, const struct raw_entry *entry);
int fold_scan(struct fold_txn *txn, const void *prefix, size_t prefix_len, bool reverse,
              raw_entry_cb cb, void *data);
/* Starts at the first key >= `from` (reverse: at the last key <= `from`). */
int fold_scan_from(struct fold_txn *txn, const void *prefix, size_t prefix_len, const void *from,
                   size_t from_len, bool reverse, raw_entry_cb cb, void *data);

#endif
