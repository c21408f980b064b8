/* Large writes past the page cache, for calls on an io thread (base/env_call.h). */
#ifndef BASE_SYSTEM_BLOCKS_H
#define BASE_SYSTEM_BLOCKS_H

#include "base/env.h"

/* Writes up to the last whole block. Returns the number of bytes written, which may be 0, or a
 * negative code. The caller writes the rest, and syncs. */
ssize_t env_file_write_blocks(struct env_file *file, const void *buf, size_t n, uint64_t offset);

#endif
