#include "nodes/commands/restore/files.h"

#include <limits.h>

#include "base/text/strbuf.h"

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
