/* Bloom filters for groups in which keys are often missing, such as the nonces of a room. RocksDB
 * asks a filter in each memtable and in about ten files for such a key; here one word is enough.
 *
 * A group gets a filter when its misses have cost more than reading all its keys. Deleted keys
 * stay in a filter, so it fills up, and is then built again. RocksDB passes over deleted keys until
 * it has compacted them, so a group with too many of those gets no filter. Loop thread only. */
#ifndef VIEWS_STORE_FILTER_H
#define VIEWS_STORE_FILTER_H

#include "views/key_table.h"
#include "views/store.h"
#include "views/store/group.h"

/* Zeroed at first, except for the limits. All filters are dropped beyond `bytes_max`. */
struct filters {
    size_t bytes_max, bytes;
    uint64_t deleted_max; /* keys of a group, in RocksDB */
    struct key_table groups;
};

void filters_clear(struct filters *all);
/* True: the store does not have the key. */
bool filters_exclude(const struct filters *all, const struct grouped_key *key);
/* For every key that is put. */
void filters_add(struct filters *all, const struct grouped_key *key);
/* For a key that RocksDB did not have. It may read the key's group from the store, which must have
 * no unwritten changes then. A failure only leaves the group without a filter. */
void filters_note_miss(struct filters *all, struct view_store *store,
                       const struct grouped_key *key);

#endif
