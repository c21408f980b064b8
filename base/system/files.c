#include "base/system/files.h"

#include <limits.h>
#include <string.h>
#include <sys/param.h>

#include "base/logging.h"
#include "base/system/damage_count.h"
#include "base/text/strbuf.h"

static size_t rest_of_block(uint64_t offset)
{
    return FILE_BLOCK_BYTES - (size_t)(offset % FILE_BLOCK_BYTES);
}

int file_read_prefix(struct env_file *file, void *buf, size_t n, uint64_t offset, size_t *ret_len,
                     struct error *err)
{
    int rc = env_file_pread(file, buf, n, offset, ret_len, err);
    if (rc != WEIR_EIO) {
        return rc;
    }
    *ret_len = 0;
    while (*ret_len < n) {
        const uint64_t at = offset + *ret_len;
        const size_t wanted = MIN(n - *ret_len, rest_of_block(at));
        size_t got = 0;
        rc = env_file_pread(file, (uint8_t *)buf + *ret_len, wanted, at, &got, err);
        if (rc != 0) {
            return rc;
        }
        *ret_len += got;
        if (got < wanted) {
            break;
        }
    }
    return 0;
}

int file_read_around(struct env_file *file, void *buf, size_t n, uint64_t offset, size_t *ret_len,
                     unsigned *ret_n_unreadable, struct error *err)
{
    uint8_t *bytes = buf;
    *ret_len = 0;
    *ret_n_unreadable = 0;
    while (*ret_len < n) {
        size_t got = 0;
        uint64_t size = 0;
        int rc =
            file_read_prefix(file, bytes + *ret_len, n - *ret_len, offset + *ret_len, &got, err);
        *ret_len += got;
        if (rc != WEIR_EIO) {
            return rc;
        }
        rc = env_file_size(file, &size, err);
        const uint64_t at = offset + *ret_len;
        if (rc != 0 || at >= size) {
            return rc;
        }
        const size_t left = (size_t)MIN(n - *ret_len, size - at);
        const size_t lost = MIN(left, rest_of_block(at));
        memset(bytes + *ret_len, 0, lost);
        *ret_len += lost;
        ++*ret_n_unreadable;
    }
    return 0;
}

int file_salvage_start(struct env *env, const char *path, void *buf, size_t size, size_t *ret_len,
                       unsigned *ret_n_unreadable, struct error *err)
{
    struct env_file *file = NULL;
    *ret_n_unreadable = 0;
    int rc = env_file_open(env, path, ENV_OPEN_READ, &file, err);
    if (rc != 0) {
        return rc;
    }
    rc = file_read_around(file, buf, size, 0, ret_len, ret_n_unreadable, err);
    env_file_close(file);
    if (*ret_n_unreadable > 0) {
        damage_count(DAMAGED_LOG);
        log_error("file_unreadable", "file=" LOG_Q " blocks=%u", path, *ret_n_unreadable);
    }
    return rc;
}

/* True: the block with this byte was unreadable, and is zeros now. */
static bool clear_if_unreadable(struct env_file *file, uint64_t offset)
{
    static const uint8_t zeros[FILE_BLOCK_BYTES];
    const uint64_t at = offset - (offset % FILE_BLOCK_BYTES);
    uint64_t size = 0;
    uint8_t byte = 0;
    size_t n = 0;
    return env_file_pread(file, &byte, 1, at, &n, NULL) == WEIR_EIO &&
           env_file_size(file, &size, NULL) == 0 && size > at &&
           env_file_pwrite(file, zeros, MIN(sizeof(zeros), size - at), at, NULL) == 0;
}

bool file_clear_unreadable_ends(struct env_file *file, uint64_t from, uint64_t to)
{
    const bool has_cleared_first = clear_if_unreadable(file, from);
    return (to > from && clear_if_unreadable(file, to - 1)) || has_cleared_first;
}

static int read_named(struct env_file *file, const char *path, void *buf, size_t size,
                      size_t *ret_len, struct error *err)
{
    struct error why = {0};
    const int rc = env_file_pread(file, buf, size, 0, ret_len, &why);
    return rc == 0 ? 0 : error_set(err, rc, "%s: %s", path, why.text);
}

int file_read_start(struct env *env, const char *path, void *buf, size_t size, size_t *ret_len,
                    struct error *err)
{
    struct env_file *file = NULL;
    int rc = env_file_open(env, path, ENV_OPEN_READ, &file, err);
    if (rc == 0) {
        rc = read_named(file, path, buf, size, ret_len, err);
    }
    env_file_close(file);
    return rc;
}

int file_read_whole(struct env *env, const char *path, struct bytes *out, struct error *err)
{
    struct env_file *file = NULL;
    uint64_t size = 0;
    int rc = env_file_open(env, path, ENV_OPEN_READ, &file, err);
    if (rc == 0) {
        rc = env_file_size(file, &size, err);
    }
    if (rc == 0 && size > out->max) {
        rc = error_set(err, WEIR_ECORRUPT, "%s: %llu bytes", path, (unsigned long long)size);
    }
    if (rc == 0 && bytes_reserve(out, size > 0 ? size : 1) == NULL) {
        rc = error_set(err, WEIR_ENOMEM, "%s: no memory", path);
    }
    if (rc == 0) {
        rc = read_named(file, path, out->data, size, &out->len, err);
    }
    env_file_close(file);
    return rc;
}

int file_replace(struct env *env, const char *path, const void *data, size_t len, struct error *err)
{
    char temporary[PATH_MAX];
    struct env_file *file = NULL;
    if (!str_format(temporary, sizeof(temporary), "%s.new", path)) {
        return error_set(err, WEIR_ETOOBIG, "%.200s: the path is too long", path);
    }
    int rc = env_file_open(env, temporary, ENV_OPEN_WRITE | ENV_OPEN_CREATE, &file, err);
    rc = rc == 0 ? env_file_truncate(file, 0, err) : rc;
    rc = rc == 0 ? env_file_pwrite(file, data, len, 0, err) : rc;
    rc = rc == 0 ? env_file_sync(file, err) : rc;
    env_file_close(file);
    rc = rc == 0 ? env_rename(env, temporary, path, err) : rc;
    if (rc != 0) {
        (void)env_unlink(env, temporary, NULL);
    }
    return rc;
}
