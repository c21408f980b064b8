/* Writes past the page cache, for files opened with ENV_OPEN_APPEND. Used by the io threads of the
 * real env only.
 *
 * Direct writes consist of whole blocks. The first block is completed with the bytes already in the
 * file, the last one with zeros, which follow any log's end. A block that is written again keeps
 * its bytes up to its old end, so a torn write can't damage durable data.
 *
 * The first write to a block of reserved space changes the file system's metadata, so the next sync
 * waits for its journal. Small writes therefore sometimes add zeros up to 256 KiB ahead. Later
 * writes find written blocks and sync three times faster. But zeros double the bytes, and syncs that
 * run together share the journal's work. So larger writes add none while the disk is busy.
 *
 * One thread at a time works on a file. */
#ifndef BASE_UV_DIRECT_H
#define BASE_UV_DIRECT_H

#include "base/env.h"

struct direct;

/* NULL: out of memory. `fd` is the file's own, for reading; the caller keeps it. */
struct direct *direct_new(int fd);
void direct_free(struct direct *d); /* NULL is allowed */
/* Call this after the file was changed by other means. Not while a write runs. */
void direct_forget(struct direct *d); /* NULL is allowed */
/* Writes the whole request. False: direct writes don't work here (file system, memory), and nothing
 * was written; use the page cache. `is_busy`: all io threads have work. */
bool direct_write(struct direct *d, const struct env_io *io, bool is_busy, int *ret_status);
/* env_file_write_blocks, for any file: it adds no zeros. */
ssize_t direct_write_blocks(int fd, const struct iovec *iov, unsigned n, uint64_t offset);
/* Frees the buffer of a thread that has written and now ends. */
void direct_thread_end(void);

#endif
