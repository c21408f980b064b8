/* Reads a stopped node's partition folder in any state. Reports every readable frame and every
 * damaged place. Changes nothing in the folder. Any loop thread; synchronous. */
#ifndef LOG_DUMP_H
#define LOG_DUMP_H

#include "base/env.h"
#include "log/frame.h"

/* A pack (frame.more > 0) is reported as one batch without records. */
struct dump_entry {
    const char *file; /* name in the folder */
    uint64_t at;      /* byte position */
    struct frame frame;
    const uint8_t *payload; /* valid during the callback */
};

struct dump_events {
    void *data;
    void (*entry)(void *data, const struct dump_entry *entry);
    /* `file` is damaged from byte `at` on. `next`: the entry expected there, 0 when unknown. */
    void (*damage)(void *data, const char *file, uint64_t at, uint64_t next, const char *what);
};

/* Reports entries and damage in log order. Entries before index `first` are checked but not
 * reported. An end that was never synced is no damage. WEIR_EBUSY: a node has the folder open.
 * WEIR_ENOTFOUND: not a partition's folder. Also WEIR_ENOMEM and disk errors. */
int log_dump(struct env *env, const char *dir, uint64_t first, const struct dump_events *events,
             struct error *err);

#endif
