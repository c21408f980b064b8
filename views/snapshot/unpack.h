/* Reads and checks the chunks of a snapshot (views/snapshot/format.h). One thread at a time. */
#ifndef VIEWS_SNAPSHOT_UNPACK_H
#define VIEWS_SNAPSHOT_UNPACK_H

#include "views/snapshot/format.h"

struct snapshot_unpacker;

/* The key includes topic and partition. The entry with the offset is not passed. Entries are only
 * proven right by snapshot_unpacker_end. */
typedef void (*snapshot_entry_cb)(void *data, const uint8_t *key, size_t key_len,
                                  const uint8_t *value, size_t value_len);

/* `cb` may be NULL. NULL: out of memory. */
struct snapshot_unpacker *snapshot_unpacker_new(const struct snapshot *snapshot,
                                                snapshot_entry_cb cb, void *data);
/* May be NULL. */
void snapshot_unpacker_free(struct snapshot_unpacker *unpacker);
/* The next chunk's value. WEIR_ECORRUPT, WEIR_ENOMEM; the unpacker is then of no use. */
int snapshot_unpacker_feed(struct snapshot_unpacker *unpacker, const uint8_t *chunk, size_t len,
                           struct error *err);
/* WEIR_ECORRUPT: the snapshot is incomplete, or has another hash than its note. */
int snapshot_unpacker_end(struct snapshot_unpacker *unpacker, struct error *err);

#endif
