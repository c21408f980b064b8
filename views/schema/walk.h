/* Reads all entries of a partition from a store, without its view. Calls block. */
#ifndef VIEWS_SCHEMA_WALK_H
#define VIEWS_SCHEMA_WALK_H

#include "views/fold.h"
#include "views/store.h"

struct walked_entry {
    struct stored_key kv; /* `parts` is NULL for a key of no table; `txn` only provides memory */
    uint32_t partition;
    uint8_t first_byte; /* of the key */
    size_t bytes;       /* of the key and the value */
};

struct schema_walk {
    struct view_store *store;
    enum view_topic topic;
    const struct view_table *table; /* NULL: all keys */
    /* A non-zero result ends the walk and is returned. */
    int (*visit)(void *data, const struct walked_entry *entry, struct error *err);
    void *data;
};
int schema_walk(const struct schema_walk *walk, uint32_t partition, struct error *err);

/* The topic's partition count; 0: the store does not know it yet. */
int stored_partitions(struct view_store *store, enum view_topic topic, uint32_t *ret_n,
                      struct error *err);
/* The offset to fold next. WEIR_ENOTFOUND: the store has nothing of the partition. */
int stored_offset(struct view_store *store, enum view_topic topic, uint32_t partition,
                  int64_t *ret_offset, struct error *err);

#endif
