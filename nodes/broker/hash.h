/* Hashes a range of a replica's entries in the background. Loop thread. */
#ifndef NODES_BROKER_HASH_H
#define NODES_BROKER_HASH_H

#include "log/partition.h"

struct replica;

struct range_hash {
    uint8_t hash[PARTITION_HASH_SIZE];
    struct log_index last; /* of the hashed entries */
    uint64_t bytes;
    struct partition_compaction compaction; /* at the start */
    bool is_compacting; /* during any step: a different hash then proves nothing */
};
/* `result` is NULL after any failure. It also runs while the broker stops, which waits for it. */
typedef void (*range_hash_cb)(void *data, const struct range_hash *result);
/* For an open replica. It ends early after bytes_max. An I/O thread reads the entries first, so
 * that the loop does not wait for the disk. WEIR_ENOMEM, WEIR_EUNAVAILABLE: cb is not called. */
int range_hash_start(const struct replica *r, struct log_index first, struct log_index last,
                     uint32_t bytes_max, range_hash_cb cb, void *data);

#endif
