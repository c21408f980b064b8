/* Moves one buffer at a time into RocksDB, on a thread of its own. Each partition gets one atomic
 * write. The functions are for the loop thread. */
#ifndef VIEWS_STORE_WRITER_H
#define VIEWS_STORE_WRITER_H

#include <pthread.h>
#include <stdatomic.h>

#include <rocksdb/c.h>

#include "base/error.h"
#include "views/store/buffer.h"

/* Zeroed at first. */
struct writer {
    /* Readers need it until the writer has finished. After a failure it is kept: a later
     * buffer in RocksDB would hide the missing changes behind its offsets. */
    struct buffer *buffer;
    uint64_t n_written; /* buffers */
    int status;         /* not 0: it has failed */
    struct error error; /* of that failure */
    struct view_store *store;
    bool then_flush, has_thread;
    pthread_t thread;
    atomic_bool is_running;
    int result; /* of the thread */
};

/* Takes the reference. The writer must have no buffer. */
void writer_start(struct writer *w, struct view_store *store, struct buffer *b, bool then_flush);
/* Releases the buffer if it has been written. Returns the status. */
int writer_poll(struct writer *w);
/* The same after the write's end. That takes CPU time only: a write never waits for the disk. */
int writer_wait(struct writer *w);

#endif
