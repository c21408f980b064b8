/* Replaces the state of a view partition with a snapshot. The views' thread; not during a fold.
 *
 * The partition can't be read or fed meanwhile. Its offset is stored last, so after a crash the
 * keys of an unfinished load are recognised and deleted. */
#ifndef VIEWS_SNAPSHOT_LOAD_H
#define VIEWS_SNAPSHOT_LOAD_H

#include "views/snapshot/format.h"

struct snapshot_loader;

/* Deletes the present state. WEIR_EINVAL: no such partition. WEIR_EVERSION: another layout. */
int snapshot_load_begin(struct views *views, const struct snapshot *snapshot,
                        struct snapshot_loader **ret_loader, struct error *err);
/* The value of the next chunk (snapshot_has_chunk). After an error, call snapshot_load_abort. */
int snapshot_load_chunk(struct snapshot_loader *loader, const uint8_t *chunk, size_t len,
                        struct error *err);
/* Checks the hash, and frees the loader. 0: the view is at the snapshot's offset. Else it is empty,
 * at offset 0. */
int snapshot_load_end(struct snapshot_loader *loader, struct error *err);
/* Frees the loader. The view is empty, at offset 0. */
void snapshot_load_abort(struct snapshot_loader *loader);

#endif
