#include "base/system/files.h"

#include <limits.h>

#include "base/text/strbuf.h"

int file_read_start(struct env *env, const char *path, void *buf, size_t size, size_t *ret_len,
                    struct error *err)
{
    struct env_file *file = NULL;
    int rc = env_file_open(env, path, ENV_OPEN_READ, &file, err);
    if (rc == 0) {
        rc = env_file_pread(file, buf, size, 0, ret_len, err);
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
        rc = env_file_pread(file, out->data, size, 0, &out->len, err);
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
