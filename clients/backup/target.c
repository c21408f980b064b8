#include "clients/backup/target.h"

#include <sodium.h>
#include <string.h>
#include <strings.h>

int target_open(const struct target_options *options, struct target **ret_target, struct error *err)
{
    struct target_options folder = *options;
    if (sodium_init() < 0) {
        return error_set(err, WEIR_EUNAVAILABLE, "libsodium can't start");
    }
    if (options->location[0] == '\0') {
        return error_set(err, WEIR_EINVAL, "the target is empty: give a folder or a bucket");
    }
    if (strncasecmp(options->location, "file:///", strlen("file:///")) == 0) {
        folder.location += strlen("file://");
    } else if (strstr(options->location, "://") != NULL) {
        return target_bucket_open(options, ret_target, err);
    }
    return target_folder_open(&folder, ret_target, err);
}

void target_close(struct target *t)
{
    if (t != NULL) {
        t->ops->close(t);
    }
}

const char *target_path(struct target *t, const char *name)
{
    (void)snprintf(t->path, sizeof(t->path), "%s%s%.*s", t->root, name[0] != '\0' ? "/" : "",
                   TARGET_NAME_MAX, name);
    return t->path;
}

int target_get(struct target *t, const char *name, uint64_t position, uint64_t size,
               struct bytes *out, struct error *err)
{
    bytes_reset(out);
    return t->ops->get(t, name, position, size, out, err);
}

int target_put(struct target *t, const char *name, const void *data, size_t len, struct error *err)
{
    return t->ops->put(t, name, data, len, err);
}

int target_delete(struct target *t, const char *name, struct error *err)
{
    int rc = t->ops->remove(t, name, err);
    return rc == WEIR_ENOTFOUND ? 0 : rc;
}

int target_list(struct target *t, const char *folder, target_list_cb cb, void *data,
                struct error *err)
{
    return t->ops->list(t, folder, cb, data, err);
}

int target_require_room(struct target *t, uint64_t bytes, struct error *err)
{
    return t->ops->require_room != NULL ? t->ops->require_room(t, bytes, err) : 0;
}

void target_prune(struct target *t, const char *folder)
{
    if (t->ops->prune != NULL) {
        t->ops->prune(t, folder);
    }
}

int target_lock(struct target *t, struct error *err)
{
    return t->ops->lock(t, err);
}
