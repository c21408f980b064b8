/* partition_hash in steps of bounded work (partition_read.c). Loop thread. */
#ifndef LOG_PARTITION_HASHER_H
#define LOG_PARTITION_HASHER_H

#include <sodium.h>

#include "log/partition.h"

/* A step decompresses no larger batch. */
#define PARTITION_HASH_QUICK_BYTES (256U << 10U)
#define PARTITION_HASH_DEFERRED    2

/* On the heap it needs aligned_alloc. */
struct partition_hasher {
    crypto_generichash_state state;
    struct log_index done, last; /* hashed so far; wanted */
    uint64_t bytes_left;
    uint64_t bytes_hashed;           /* after decompression */
    struct deferred_entry *deferred; /* NULL: none */
    /* Set before the first step: hashes all bytes of batches without records, as versions without
     * packs do. Otherwise only their offsets count, which packing keeps. */
    bool is_exact;
};

/* WEIR_EUNAVAILABLE: libsodium failed to start. */
int partition_hasher_init(struct partition_hasher *h, struct log_index first, struct log_index last,
                          uint64_t bytes_max, struct error *err);
/* Hashes whole entries until it has read `step_bytes`. 0: call again; the partition may change
 * meanwhile. 1: `ret_hash` covers the entries up to h->done.
 * PARTITION_HASH_DEFERRED: partition_hasher_expand must follow. Errors: those of partition_hash. */
int partition_hasher_step(struct partition_hasher *h, struct partition *p, uint64_t step_bytes,
                          uint8_t ret_hash[PARTITION_HASH_SIZE], struct error *err);
/* Decompresses, hashes and frees the large batch that a step has left. Any thread. Returns 0, 1
 * or an error, as a step. */
int partition_hasher_expand(struct partition_hasher *h, uint8_t ret_hash[PARTITION_HASH_SIZE],
                            struct error *err);

#endif
