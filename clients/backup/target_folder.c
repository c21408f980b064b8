/* A folder as a target. A file is written under one temporary name, synced, and renamed. */
#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "base/text/strbuf.h"
#include "clients/backup/environment/folder_place.h"
#include "clients/backup/manifest.h"
#include "clients/backup/target.h"

#define LOCK_NAME     "lock"
#define INCOMING_NAME "incoming"

struct folder {
    struct target base;
    struct env_file *lock;
    bool was_locked;
    bool has_yielded; /* the lock was given up, not lost */
    char node_data[CONFIG_PATH_MAX];
    struct folder_user user; /* of a writer */
};

struct path {
    char text[TARGET_TEXT_MAX];
};

static struct path path_of(struct target *t, const char *name)
{
    struct path path;
    memcpy(path.text, target_path(t, name), sizeof(path.text));
    return path;
}

static struct path parent_of(struct path path)
{
    char *slash = strrchr(path.text, '/');
    if (slash != NULL) {
        *slash = '\0';
    }
    return path;
}

static int failed(struct target *t, const char *name, int rc, struct error *err)
{
    if (rc == WEIR_ENOSPC || rc == -EDQUOT) {
        return error_set(err, WEIR_ENOSPC,
                         "%s: the target is full; free space, or lower backup.keep_days",
                         target_path(t, name));
    }
    if (rc == -EACCES) {
        return error_set(err, rc, "%s: %s; give the folder to the backup's user with chown -R",
                         target_path(t, name), error_name(rc));
    }
    return error_set(err, rc, "%s: %s", target_path(t, name), error_name(rc));
}

static int read_range(struct env_file *file, uint64_t position, uint64_t size, struct bytes *out)
{
    int rc = size == 0 ? env_file_size(file, &size, NULL) : 0;
    if (rc != 0 || size == 0) {
        return rc;
    }
    uint8_t *at = bytes_reserve(out, size);
    if (at == NULL) {
        return bytes_error(out);
    }
    return env_file_pread(file, at, size, position, &out->len, NULL);
}

static int folder_get(struct target *t, const char *name, uint64_t position, uint64_t size,
                      struct bytes *out, struct error *err)
{
    struct env_file *file = NULL;
    int rc = env_file_open(t->env, target_path(t, name), ENV_OPEN_READ, &file, NULL);
    if (rc == 0) {
        rc = read_range(file, position, size, out);
        env_file_close(file);
    }
    return rc == 0 ? 0 : failed(t, name, rc, err);
}

static int write_synced(struct env *env, const char *path, const void *data, size_t len)
{
    struct env_file *file = NULL;
    (void)env_unlink(env, path, NULL);
    int rc =
        env_file_open(env, path, ENV_OPEN_WRITE | ENV_OPEN_CREATE | ENV_OPEN_EXCL, &file, NULL);
    if (rc != 0) {
        return rc;
    }
    rc = env_file_pwrite(file, data, len, 0, NULL);
    if (rc == 0) {
        rc = env_file_sync(file, NULL);
    }
    env_file_close(file);
    return rc;
}

static int folder_put(struct target *t, const char *name, const void *data, size_t len,
                      struct error *err)
{
    const struct path incoming = path_of(t, INCOMING_NAME), path = path_of(t, name);
    const struct path parent = parent_of(path);
    int rc = write_synced(t->env, incoming.text, data, len);
    if (rc == 0) {
        rc = env_dir_make(t->env, parent.text, NULL);
    }
    if (rc == 0) {
        rc = env_rename(t->env, incoming.text, path.text, NULL);
    }
    if (rc != 0) {
        (void)env_unlink(t->env, incoming.text, NULL);
        return failed(t, name, rc, err);
    }
    rc = env_dir_sync(t->env, parent.text, NULL);
    if (rc != 0) {
        /* Never WEIR_ENOSPC, which promises that nothing was replaced. */
        return error_set(err, WEIR_EIO, "%s: %s", parent.text, error_name(rc));
    }
    return 0;
}

static int folder_remove(struct target *t, const char *name, struct error *err)
{
    const struct path path = path_of(t, name);
    int rc = env_unlink(t->env, path.text, NULL);
    if (rc == 0) {
        rc = env_dir_sync(t->env, parent_of(path).text, NULL);
    }
    return rc == 0 || rc == WEIR_ENOTFOUND ? 0 : failed(t, name, rc, err);
}

static int size_of(struct target *t, const char *name, uint64_t *ret_size)
{
    struct env_file *file = NULL;
    int rc = env_file_open(t->env, target_path(t, name), ENV_OPEN_READ, &file, NULL);
    if (rc == 0) {
        rc = env_file_size(file, ret_size, NULL);
        env_file_close(file);
    }
    return rc;
}

struct listing {
    struct target *target;
    struct target_job *job;
    int result;
};

static int list_one(void *data, const char *file)
{
    struct listing *l = data;
    struct target_job *job = l->job;
    char name[TARGET_NAME_MAX];
    uint64_t size = 0;
    if (!str_format(name, sizeof(name), "%s/%s", job->name, file) ||
        strcmp(name, job->after) <= 0) {
        return 0;
    }
    /* A file that can't be opened has no usable bytes. */
    if (job->needs_sizes && size_of(l->target, name, &size) == WEIR_ENOMEM) {
        return WEIR_ENOMEM;
    }
    l->result = job->listed(job->data, name, size);
    return l->result;
}

static int folder_list(struct target *t, struct target_job *job)
{
    struct listing l = {t, job, 0};
    int rc = env_dir_list(t->env, path_of(t, job->name).text, list_one, &l, NULL);
    if (l.result != 0 || rc == 0 || rc == WEIR_ENOTFOUND) {
        return l.result;
    }
    return failed(t, job->name, rc, &job->error);
}

/* Some network file systems report neither size nor free space. */
static int folder_require_room(struct target *t, uint64_t bytes, struct error *err)
{
    uint64_t free_bytes = 0, total_bytes = 1;
    if (env_dir_free_bytes(t->env, t->root, &free_bytes, NULL) != 0 || free_bytes >= bytes) {
        return 0;
    }
    (void)env_dir_total_bytes(t->env, t->root, &total_bytes, NULL);
    return total_bytes > 0 ? failed(t, "", WEIR_ENOSPC, err) : 0;
}

static void folder_prune(struct target *t, const char *folder)
{
    const struct folder *f = container_of(t, struct folder, base);
    folder_user_enter(&f->user);
    (void)rmdir(target_path(t, folder));
    folder_user_leave(&f->user);
}

/* The folder may have been deleted, or a disk mounted or unmounted there. The path then leads to no
 * lock file, or to one that is not held. */
static int check_lock(struct folder *f, struct error *err)
{
    struct target *t = &f->base;
    struct env_file *file = NULL;
    int rc = env_file_open(t->env, target_path(t, LOCK_NAME), ENV_OPEN_WRITE | ENV_OPEN_LOCK, &file,
                           NULL);
    env_file_close(file);
    if (rc == WEIR_EBUSY) {
        return 0;
    }
    if (rc != 0 && rc != WEIR_ENOTFOUND) {
        return failed(t, LOCK_NAME, rc, err);
    }
    env_file_close(f->lock);
    f->lock = NULL;
    return error_set(err, WEIR_EIO, "%s has disappeared or was replaced",
                     target_path(t, LOCK_NAME));
}

static int refuse_gone(const struct target *t, struct error *err)
{
    return error_set(err, WEIR_EIO,
                     "%.120s no longer has the backup; mount its disk again, or restart "
                     "`weir backup run` to begin a new one there",
                     t->root);
}

static bool lacks(struct target *t, const char *name)
{
    uint64_t size = 0;
    return size_of(t, name, &size) == WEIR_ENOTFOUND;
}

static int take_lock(struct folder *f, struct error *err)
{
    struct target *t = &f->base;
    if (f->was_locked && lacks(t, LOCK_NAME) && lacks(t, MANIFEST_NAME)) {
        return refuse_gone(t, err);
    }
    int rc = env_dir_make(t->env, t->root, err);
    if (rc != 0) {
        return rc;
    }
    rc = env_file_open(t->env, target_path(t, LOCK_NAME),
                       ENV_OPEN_WRITE | ENV_OPEN_CREATE | ENV_OPEN_LOCK, &f->lock, NULL);
    if (rc == WEIR_EBUSY) {
        return error_set(err, rc, "%s is in use by another `weir backup run`", t->root);
    }
    f->was_locked |= rc == 0;
    f->has_yielded &= rc != 0;
    return rc == 0 ? 0 : failed(t, LOCK_NAME, rc, err);
}

static int folder_lock(struct target *t, struct error *err)
{
    struct folder *f = container_of(t, struct folder, base);
    if (f->lock == NULL) {
        int rc = folder_place_check_mounted(t->root, &folder_system_mounts, err);
        if (rc != 0) {
            return rc;
        }
        f->user = folder_user_choose(t->root, path_of(t, LOCK_NAME).text, f->node_data);
    }
    folder_user_enter(&f->user);
    int rc = f->lock != NULL ? check_lock(f, err) : take_lock(f, err);
    folder_user_leave(&f->user);
    return rc;
}

static void folder_unlock(struct target *t)
{
    struct folder *f = container_of(t, struct folder, base);
    env_file_close(f->lock);
    f->lock = NULL;
    f->has_yielded = true;
}

static int run_job(struct folder *f, struct target_job *job)
{
    struct target *t = &f->base;
    /* Not even one file may reach a bare mount point, and its emptiness is no damage. */
    if (f->lock != NULL && job->verb != TARGET_GET) {
        int rc = check_lock(f, &job->error);
        if (rc != 0) {
            return rc;
        }
    }
    if (f->was_locked && f->lock == NULL && !(f->has_yielded && job->verb == TARGET_GET)) {
        return refuse_gone(t, &job->error);
    }
    switch (job->verb) {
    case TARGET_GET:
        return folder_get(t, job->name, job->position, job->size, job->out, &job->error);
    case TARGET_PUT:
        return folder_put(t, job->name, job->contents, job->size, &job->error);
    case TARGET_DELETE:
        return folder_remove(t, job->name, &job->error);
    default:
        return folder_list(t, job);
    }
}

static void folder_start(struct target *t, struct target_job *job)
{
    struct folder *f = container_of(t, struct folder, base);
    folder_user_enter(&f->user);
    job->status = run_job(f, job);
    job->done = true;
    folder_user_leave(&f->user);
}

static struct target *folder_new_below(struct target *t, const char *folder)
{
    struct folder *f = calloc(1, sizeof(*f));
    (void)folder;
    if (f == NULL) {
        return NULL;
    }
    memcpy(f->node_data, container_of(t, struct folder, base)->node_data, sizeof(f->node_data));
    return &f->base;
}

static void folder_close(struct target *t)
{
    struct folder *f = container_of(t, struct folder, base);
    env_file_close(f->lock);
    free(f);
}

static const struct target_ops folder_ops = {.start = folder_start,
                                             .require_room = folder_require_room,
                                             .prune = folder_prune,
                                             .lock = folder_lock,
                                             .unlock = folder_unlock,
                                             .new_below = folder_new_below,
                                             .close = folder_close};

int target_folder_open(const struct target_options *options, struct target **ret_target,
                       struct error *err)
{
    size_t len = strlen(options->location);
    while (len > 0 && options->location[len - 1] == '/') {
        len--;
    }
    if (len == 0 || len >= CONFIG_PATH_MAX) {
        return error_set(err, WEIR_EINVAL,
                         "'%.80s' can't be a target: give a folder of its own, "
                         "with a path of less than %d bytes",
                         options->location, CONFIG_PATH_MAX);
    }
    struct folder *f = calloc(1, sizeof(*f));
    if (f == NULL) {
        return error_set(err, WEIR_ENOMEM, "out of memory");
    }
    target_init(&f->base, &folder_ops, options->env);
    if (options->config != NULL) {
        memcpy(f->node_data, options->config->data_dir, sizeof(f->node_data));
    }
    memcpy(f->base.root, options->location, len);
    *ret_target = &f->base;
    return 0;
}
