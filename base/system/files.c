#include "base/system/files.h"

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
