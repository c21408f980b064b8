#include "store/file.h"

#include <stdio.h>

#include "base/env_call.h"
#include "base/system/blocks.h"

#define SUSPECT "~"

static void path_of(const struct store_file *f, const char *end, char ret_path[STORE_PATH_MAX])
{
    (void)snprintf(ret_path, STORE_PATH_MAX, "%s/%.2s/%s%s", f->dir, f->name, f->name, end);
}

static void folder_of(const struct store_file *f, char ret_path[STORE_PATH_MAX])
{
    (void)snprintf(ret_path, STORE_PATH_MAX, "%s/%.2s/%.16s", f->dir, f->name, f->name);
}

/* Folders that exist are synced too: another thread, or a process that crashed, may have made
 * them. */
static int make_folders(const struct store_file *f)
{
    char path[STORE_PATH_MAX];
    folder_of(f, path);
    int rc = env_dir_make(f->env, path, NULL);
    (void)snprintf(path, sizeof(path), "%s/%.2s", f->dir, f->name);
    rc = rc == 0 ? env_dir_sync(f->env, path, NULL) : rc;
    return rc == 0 ? env_dir_sync(f->env, f->dir, NULL) : rc;
}

static int create(struct store_file *f, struct store_change *change, const char *end,
                  struct env_file **ret_handle)
{
    char path[STORE_PATH_MAX];
    const int flags = ENV_OPEN_WRITE | ENV_OPEN_CREATE;
    path_of(f, end, path);
    change->created = true;
    f->entry_synced = false;
    int rc = WEIR_ENOTFOUND;
    if (change->folder_ready) {
        rc = env_file_open(f->env, path, flags, ret_handle, NULL);
    }
    if (rc != WEIR_ENOTFOUND) {
        return rc;
    }
    rc = make_folders(f);
    change->folder_ready = rc == 0;
    return rc == 0 ? env_file_open(f->env, path, flags, ret_handle, NULL) : rc;
}

static int open_existing(struct store_file *f)
{
    char path[STORE_PATH_MAX];
    if (f->handle != NULL) {
        return 0;
    }
    path_of(f, "", path);
    f->entry_synced = false;
    return env_file_open(f->env, path, ENV_OPEN_WRITE, &f->handle, NULL);
}

void store_file_close(struct store_file *f)
{
    env_file_close(f->handle);
    f->handle = NULL;
}

int store_file_suspect(struct store_file *f, struct store_change *change)
{
    struct env_file *mark = NULL;
    int rc = create(f, change, SUSPECT, &mark);
    env_file_close(mark);
    return rc;
}

int store_file_trust(struct store_file *f)
{
    char path[STORE_PATH_MAX];
    path_of(f, SUSPECT, path);
    int rc = env_unlink(f->env, path, NULL);
    return rc == WEIR_ENOTFOUND ? 0 : rc;
}

int store_file_remove(struct store_file *f)
{
    char path[STORE_PATH_MAX];
    store_file_close(f);
    path_of(f, "", path);
    int rc = env_unlink(f->env, path, NULL);
    if (rc != 0 && rc != WEIR_ENOTFOUND) {
        return rc;
    }
    int trusted = store_file_trust(f);
    return trusted != 0 ? trusted : rc;
}

int store_file_size(struct store_file *f, uint64_t *ret_size)
{
    int rc = open_existing(f);
    return rc == 0 ? env_file_size(f->handle, ret_size, NULL) : rc;
}

int store_file_read(struct store_file *f, uint64_t position, void *buf, size_t n)
{
    size_t got = 0;
    int rc = open_existing(f);
    rc = rc == 0 ? env_file_pread(f->handle, buf, n, position, &got, NULL) : rc;
    return rc == 0 && got < n ? WEIR_ENOTFOUND : rc;
}

/* The mark of a gap becomes durable with the write. */
static int prepare_write(struct store_file *f, struct store_change *change, uint64_t position,
                         size_t n)
{
    uint64_t free_bytes = 0, end = 0;
    int rc = env_dir_free_bytes(f->env, f->dir, &free_bytes, NULL);
    if (rc == 0 && free_bytes < change->free_bytes_min + n) {
        return WEIR_ENOSPC;
    }
    if (rc == 0 && f->handle == NULL) {
        rc = create(f, change, "", &f->handle);
    }
    if (rc == 0 && position > 0) {
        rc = env_file_size(f->handle, &end, NULL);
    }
    return rc == 0 && position > end ? store_file_suspect(f, change) : rc;
}

static int write_bytes(struct store_file *f, uint64_t position, const struct http_body *bytes)
{
    size_t done = 0;
    if (bytes->len >= BLOCKS_WRITE_MIN) {
        ssize_t n = env_file_write_blocks(f->handle, bytes->data, bytes->len, position);
        if (n < 0) {
            return (int)n;
        }
        done = (size_t)n;
    }
    return env_file_pwrite(f->handle, bytes->data + done, bytes->len - done, position + done, NULL);
}

int store_file_write(struct store_file *f, struct store_change *change, uint64_t position,
                     const struct http_body *bytes)
{
    char folder[STORE_PATH_MAX];
    int rc = prepare_write(f, change, position, bytes->len);
    if (rc != 0) {
        return rc;
    }
    rc = write_bytes(f, position, bytes);
    rc = rc == 0 ? env_file_sync(f->handle, NULL) : rc;
    if (rc == 0 && !f->entry_synced) {
        folder_of(f, folder);
        rc = env_dir_sync(f->env, folder, NULL);
    }
    if (rc != 0) {
        store_file_close(f);                 /* no later sync of this descriptor proves anything */
        (void)store_file_suspect(f, change); /* a part of the bytes may be on the disk */
        return rc;
    }
    f->entry_synced = true;
    env_file_uncache(f->handle, position + bytes->len); /* viewers are served from our own cache */
    return 0;
}
