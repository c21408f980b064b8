/* Reads every block of the store once, so that RocksDB checks its checksum. */
#ifndef VIEWS_STORE_VERIFY_H
#define VIEWS_STORE_VERIFY_H

#include <pthread.h>
#include <stdatomic.h>

#include <rocksdb/c.h>

#include "views/store.h"

/* Starts zeroed. */
struct verification {
    rocksdb_t *db;
    uint8_t next_key[VIEW_KEY_MAX];
    size_t next_len;
    pthread_t thread;
    bool has_thread;
    atomic_bool is_leaving;
    atomic_bool has_failed; /* on the thread */
};

/* With `may_defer`, it reads only the beginning of a large store, and a thread reads the rest. */
int verification_start(struct verification *v, rocksdb_t *db, bool may_defer, struct error *err);
/* Call it before the store is closed. The verification can then be started again. */
void verification_stop(struct verification *v);

#endif
