/* Large writes past the page cache, for calls on an io thread (base/env_call.h). */
#ifndef BASE_SYSTEM_BLOCKS_H
#define BASE_SYSTEM_BLOCKS_H

#include "base/env.h"

#define BLOCKS_SIZE 4096u
/* Below this, a second write to the disk costs more than the page cache does. */
#define BLOCKS_WRITE_MIN (64u << 10)

/* Writes up to the last whole block. Returns the number of bytes written, which may be 0, or a
 * negative code. The caller writes the rest, and syncs. The bytes are copied first, unless their
 * address and their offset in the file are equal modulo BLOCKS_SIZE. */
ssize_t env_file_write_blocks(struct env_file *file, const struct iovec *iov, unsigned n,
                              uint64_t offset);

#endif
