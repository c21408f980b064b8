#include "store/file.h"

#include <stdio.h>
#include <sys/param.h>

#include "base/env_call.h"
#include "base/system/blocks.h"
#include "base/system/files.h"
#include "store/pack.h"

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
    int rc = create(f, change, STORE_SUSPECT_SUFFIX, &mark);
    env_file_close(mark);
    return rc;
}

int store_file_trust(struct store_file *f)
{
    char path[STORE_PATH_MAX];
    path_of(f, STORE_SUSPECT_SUFFIX, path);
    int rc = env_unlink(f->env, path, NULL);
    return rc == WEIR_ENOTFOUND ? 0 : rc;
}

/* A running broadcast has no packs, so its requests never leave their own queues. */
static int open_pack(struct store_file *f, enum media_pack_mode mode, struct media_pack *ret_pack)
{
    if (f->uses_pack) {
        return media_pack_open(f->env, f->dir, f->name, mode, ret_pack);
    }
    if (mode == PACK_EXISTING && !media_pack_may_exist(f->env, f->dir, f->name)) {
        return WEIR_ENOTFOUND;
    }
    f->uses_pack = true;
    return STORE_FILE_USES_PACK;
}

/* WEIR_ENOTFOUND: the object is in no pack. */
static int open_packed(struct store_file *f, struct media_pack *ret_pack)
{
    int rc = open_pack(f, PACK_EXISTING, ret_pack);
    if (rc == 0 && media_pack_object_size(ret_pack) == 0) {
        media_pack_close(ret_pack);
        return WEIR_ENOTFOUND;
    }
    return rc;
}

static int remove_packed(struct store_file *f)
{
    struct media_pack pack;
    int rc = open_pack(f, PACK_EXISTING, &pack);
    if (rc != 0) {
        return rc;
    }
    if (pack.table.n_lost > 0 && open_existing(f) == 0) {
        media_pack_reclaim(&pack); /* it needs this file, which is about to go */
    }
    rc = media_pack_remove(&pack);
    media_pack_close(&pack);
    return rc;
}

static int remove_own_file(struct store_file *f)
{
    char path[STORE_PATH_MAX];
    store_file_close(f);
    path_of(f, "", path);
    return env_unlink(f->env, path, NULL);
}

/* After a crash or a repair, an object can be in both places. */
int store_file_remove(struct store_file *f, struct store_change *change)
{
    int packed = remove_packed(f);
    if (packed == STORE_FILE_USES_PACK) {
        return packed;
    }
    int own = remove_own_file(f);
    if (packed != 0 && packed != WEIR_ENOTFOUND) {
        change->pack_failed = true;
        return packed; /* the mark stays, for the copy in the pack */
    }
    if (own != 0 && own != WEIR_ENOTFOUND) {
        return own;
    }
    int rc = store_file_trust(f);
    return rc == 0 && packed != 0 && own != 0 ? WEIR_ENOTFOUND : rc;
}

int store_file_size(struct store_file *f, uint64_t *ret_size)
{
    struct media_pack pack;
    int rc = open_existing(f);
    if (rc != WEIR_ENOTFOUND) {
        return rc == 0 ? env_file_size(f->handle, ret_size, NULL) : rc;
    }
    rc = open_packed(f, &pack);
    if (rc == 0) {
        *ret_size = media_pack_object_size(&pack);
        media_pack_close(&pack);
    }
    return rc;
}

static int read_packed(struct store_file *f, uint64_t position, void *buf, size_t n)
{
    struct media_pack pack;
    int rc = open_packed(f, &pack);
    if (rc == 0) {
        rc = media_pack_read(&pack, position, buf, n);
        media_pack_close(&pack);
    }
    return rc;
}

int store_file_read(struct store_file *f, uint64_t position, void *buf, size_t n)
{
    size_t got = 0;
    int rc = open_existing(f);
    if (rc == WEIR_ENOTFOUND) {
        return read_packed(f, position, buf, n);
    }
    rc = rc == 0 ? env_file_pread(f->handle, buf, n, position, &got, NULL) : rc;
    return rc == 0 && got < n ? WEIR_ENOTFOUND : rc;
}

static int check_space(const struct store_file *f, uint64_t bytes)
{
    uint64_t free_bytes = 0;
    int rc = env_dir_free_bytes(f->env, f->dir, &free_bytes, NULL);
    return rc == 0 && free_bytes < bytes ? WEIR_ENOSPC : rc;
}

/* The mark of a gap becomes durable with the write. */
static int prepare_write(struct store_file *f, struct store_change *change, uint64_t position)
{
    uint64_t end = 0;
    int rc = f->handle == NULL ? create(f, change, "", &f->handle) : 0;
    if (rc == 0 && position > 0) {
        rc = env_file_size(f->handle, &end, NULL);
    }
    return rc == 0 && position > end ? store_file_suspect(f, change) : rc;
}

static int write_bytes(struct store_file *f, uint64_t position, const struct store_pieces *bytes)
{
    uint64_t done_to = position;
    if (bytes->len >= BLOCKS_WRITE_MIN) {
        struct iovec iov[STORE_PIECES_MAX];
        for (unsigned i = 0; i < bytes->n; i++) {
            iov[i] = (struct iovec){bytes->at[i]->data, bytes->at[i]->len};
        }
        ssize_t n = env_file_write_blocks(f->handle, iov, bytes->n, position);
        if (n < 0) {
            return (int)n;
        }
        done_to += (size_t)n;
    }
    int rc = 0;
    for (unsigned i = 0; rc == 0 && i < bytes->n; position += bytes->at[i++]->len) {
        const struct http_body *b = bytes->at[i];
        size_t done = MAX(done_to, position) - position;
        if (done < b->len) {
            rc = env_file_pwrite(f->handle, b->data + done, b->len - done, position + done, NULL);
        }
    }
    return rc;
}

/* A part of an unreadable block can't be written. The rest of that block then needs a repair too,
 * which the mark causes. */
static int write_over_damage(struct store_file *f, struct store_change *change,
                             const struct store_write *w)
{
    int rc = write_bytes(f, w->position, &w->bytes);
    if (rc != WEIR_EIO ||
        !file_clear_unreadable_ends(f->handle, w->position, w->position + w->bytes.len)) {
        return rc;
    }
    rc = store_file_suspect(f, change);
    return rc == 0 ? write_bytes(f, w->position, &w->bytes) : rc;
}

static int write_own_file(struct store_file *f, struct store_change *change,
                          const struct store_write *w)
{
    char folder[STORE_PATH_MAX];
    int rc = prepare_write(f, change, w->position);
    if (rc != 0) {
        return rc;
    }
    rc = write_over_damage(f, change, w);
    while (rc == 0 && w->next != NULL) {
        w = w->next;
        rc = prepare_write(f, change, w->position);
        rc = rc == 0 ? write_over_damage(f, change, w) : rc;
    }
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
    env_file_uncache(f->handle, w->position + w->bytes.len); /* viewers use our own cache */
    return 0;
}

static int write_packed(struct store_file *f, struct store_change *change, struct media_pack *pack,
                        uint64_t position, const struct store_pieces *bytes)
{
    int rc = position > media_pack_object_size(pack) ? store_file_suspect(f, change) : 0;
    if (rc != 0) {
        return rc;
    }
    for (unsigned i = 0; rc == 0 && i < bytes->n; position += bytes->at[i++]->len) {
        rc = media_pack_write(pack, position, bytes->at[i]->data, bytes->at[i]->len);
    }
    if (rc != 0) {
        (void)store_file_suspect(f, change);
    }
    return rc;
}

int store_file_write(struct store_file *f, struct store_change *change,
                     const struct store_write *writes)
{
    struct media_pack pack;
    uint64_t size = writes->bytes.len;
    for (const struct store_write *w = writes->next; w != NULL; w = w->next) {
        size += w->bytes.len;
    }
    int rc = check_space(f, change->free_bytes_min + size);
    if (rc != 0) {
        return rc;
    }
    if (writes->position == 0) {
        store_file_close(f); /* a repair of a deleted file must not write to its old descriptor */
    }
    rc = open_existing(f);
    if (rc != WEIR_ENOTFOUND) {
        return rc == 0 ? write_own_file(f, change, writes) : rc;
    }
    rc = open_packed(f, &pack);
    /* The objects of a pack with unreadable tables are repaired into files, from their start. */
    if (rc == WEIR_ENOTFOUND || (rc == WEIR_ECORRUPT && writes->position == 0)) {
        return write_own_file(f, change, writes);
    }
    if (rc != 0) {
        return rc;
    }
    for (const struct store_write *w = writes; rc == 0 && w != NULL; w = w->next) {
        rc = write_packed(f, change, &pack, w->position, &w->bytes);
    }
    media_pack_close(&pack);
    return rc;
}

/* WEIR_EBUSY: the object is suspect. */
static int check_trusted(const struct store_file *f)
{
    char path[STORE_PATH_MAX];
    struct env_file *mark = NULL;
    path_of(f, STORE_SUSPECT_SUFFIX, path);
    int rc = env_file_open(f->env, path, ENV_OPEN_READ, &mark, NULL);
    env_file_close(mark);
    if (rc == 0) {
        return WEIR_EBUSY;
    }
    return rc == WEIR_ENOTFOUND ? 0 : rc;
}

static int check_packable(struct store_file *f, const struct store_change *change,
                          uint64_t *ret_size)
{
    int rc = open_existing(f);
    if (rc == 0) {
        rc = env_file_size(f->handle, ret_size, NULL);
    }
    if (rc != 0) {
        return rc;
    }
    if (*ret_size == 0 || *ret_size > STORE_PACKED_MAX) {
        return *ret_size == 0 ? WEIR_ENOTFOUND : WEIR_ETOOBIG;
    }
    rc = check_trusted(f);
    /* The space returns at once. And a disk that lacks inodes needs packing most. */
    return rc == 0 ? check_space(f, change->free_bytes_min / 2 + *ret_size) : rc;
}

int store_file_pack(struct store_file *f, struct store_change *change, uint64_t *ret_bytes)
{
    struct media_pack pack;
    uint64_t size = 0;
    int rc = check_packable(f, change, &size);
    if (rc == 0) {
        rc = open_pack(f, PACK_CREATE, &pack);
    }
    if (rc != 0) {
        return rc;
    }
    change->created = true;
    media_pack_reclaim(&pack);
    rc = media_pack_add(&pack, f->handle, (uint32_t)size);
    media_pack_close(&pack);
    if (rc == 0) {
        rc = remove_own_file(f);
    }
    if (rc == 0) {
        *ret_bytes = size;
    }
    return rc;
}
