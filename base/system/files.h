/* Reads and writes small files in one call, which blocks. An absent file is WEIR_ENOTFOUND. */
#ifndef BASE_SYSTEM_FILES_H
#define BASE_SYSTEM_FILES_H

#include "base/bytes.h"
#include "base/env.h"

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
