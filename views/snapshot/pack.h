/* Makes the chunks of a snapshot (views/snapshot/format.h) from a view partition. */
#ifndef VIEWS_SNAPSHOT_PACK_H
#define VIEWS_SNAPSHOT_PACK_H

#include "views/snapshot/format.h"

struct snapshot_packer;

/* On the views' thread: pins the partition's present state, which must include a record. Nothing is
 * read yet. The views must outlive the packer. NULL: out of memory, or no such partition. */
struct snapshot_packer *snapshot_packer_new(struct views *views, enum view_topic topic,
                                            uint32_t partition);
/* May be NULL. */
void snapshot_packer_free(struct snapshot_packer *packer);

/* The following functions read the disk. They may run on any one thread at a time. */

/* Replaces `chunk` with the next chunk's value, of at most bytes_max. 1: there is one. 0: all were
 * returned. Else an error. */
int snapshot_packer_next(struct snapshot_packer *packer, size_t bytes_max, struct bytes *chunk,
                         struct error *err);
/* Instead of snapshot_packer_next: only hashes some keys. 1: there are more. 0: done. */
int snapshot_packer_hash(struct snapshot_packer *packer, struct error *err);

/* Topic, partition, offset and layout; once done, also chunks, bytes, keys and hash. The caller
 * adds mark_ms and the place of the chunks. */
struct snapshot *snapshot_packer_result(struct snapshot_packer *packer);

#endif
