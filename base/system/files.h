/* Reads and writes small files in one call, which blocks. An absent file is WEIR_ENOTFOUND. */
#ifndef BASE_SYSTEM_FILES_H
#define BASE_SYSTEM_FILES_H

#include "base/bytes.h"
#include "base/env.h"

/* The unit in which a disk loses data, and in which a write heals it. A write of a part of an
 * unreadable block fails, because the kernel reads the rest first. */
#define FILE_BLOCK_BYTES 4096U

/* As env_file_pread. With WEIR_EIO, *ret_len is the number of bytes before the unreadable block. */
int file_read_prefix(struct env_file *file, void *buf, size_t n, uint64_t offset, size_t *ret_len,
                     struct error *err);
/* As env_file_pread, for data with checksums: unreadable blocks are zeros, and are counted. */
int file_read_around(struct env_file *file, void *buf, size_t n, uint64_t offset, size_t *ret_len,
                     unsigned *ret_n_unreadable, struct error *err);
/* The same for the first `size` bytes of a file. It logs unreadable blocks. */
int file_salvage_start(struct env *env, const char *path, void *buf, size_t size, size_t *ret_len,
                       unsigned *ret_n_unreadable, struct error *err);

/* After a failed write of [from, to): fills its first and last block with zeros if they are
 * unreadable. True: it has done so, and the write may succeed now. */
bool file_clear_unreadable_ends(struct env_file *file, uint64_t from, uint64_t to);

/* The first `size` bytes, or all of a shorter file. */
int file_read_start(struct env *env, const char *path, void *buf, size_t size, size_t *ret_len,
                    struct error *err);
/* `out` is empty. WEIR_ECORRUPT: the file exceeds its limit. */
int file_read_whole(struct env *env, const char *path, struct bytes *out, struct error *err);
/* Writes PATH.new, syncs it, and renames it. So after a crash the file is whole or absent. The
 * caller syncs the folder. */
int file_replace(struct env *env, const char *path, const void *data, size_t len,
                 struct error *err);

#endif
