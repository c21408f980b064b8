#include "store/pack.h"

#include <assert.h>
#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#include "base/logging.h"

#define CHUNK_BYTES (256u << 10)

/* --- The table --- */

/* An unreadable copy counts as damaged, unless only it may know a slot. */
static int read_table(struct media_pack *p)
{
    bool is_unreadable = false;
    for (size_t at = 0; at < PACK_HEAD_BYTES; at += PACK_BLOCK_BYTES) {
        size_t n = 0;
        int rc = env_file_pread(p->handle, p->head + at, PACK_BLOCK_BYTES, at, &n, NULL);
        if (rc != 0 && rc != WEIR_EIO) {
            return rc;
        }
        is_unreadable = is_unreadable || rc != 0;
        memset(p->head + at + n, 0, PACK_BLOCK_BYTES - n);
    }
    int rc = media_pack_table_decode(&p->name, p->head, p->file_bytes, &p->table);
    return rc == 0 && is_unreadable && p->table.n_lost > 0 ? WEIR_ECORRUPT : rc;
}

static int write_table(struct media_pack *p)
{
    media_pack_table_encode(&p->name, &p->table, p->head);
    return env_file_pwrite(p->handle, p->head, PACK_HEAD_BYTES, 0, NULL);
}

static int commit_table(struct media_pack *p)
{
    int rc = write_table(p);
    return rc == 0 ? env_file_sync(p->handle, NULL) : rc;
}

int media_pack_open(struct env *env, const char *dir, const char *object, enum media_pack_mode mode,
                    struct media_pack *ret_pack)
{
    struct media_pack *p = ret_pack;
    int flags = ENV_OPEN_WRITE | (mode == PACK_CREATE ? ENV_OPEN_CREATE : 0);
    if (!media_pack_name_of(object, &p->name, &p->slot)) {
        return WEIR_ENOTFOUND;
    }
    p->env = env;
    (void)snprintf(p->folder, sizeof(p->folder), "%s/%.2s/%.16s", dir, object, object);
    (void)snprintf(p->path, sizeof(p->path), "%s/%.2s/%s" PACK_SUFFIX, dir, object, p->name.first);
    int rc = env_file_open(env, p->path, flags, &p->handle, NULL);
    if (rc != 0) {
        return rc;
    }
    p->table = (struct media_pack_table){0};
    rc = env_file_size(p->handle, &p->file_bytes, NULL);
    if (rc == 0 && p->file_bytes > 0) {
        rc = read_table(p);
    }
    if (rc != 0) {
        media_pack_close(p);
    }
    return rc;
}

void media_pack_close(struct media_pack *p)
{
    env_file_close(p->handle);
    p->handle = NULL;
}

int media_pack_mend(struct media_pack *p)
{
    uint8_t head[PACK_HEAD_BYTES];
    media_pack_table_encode(&p->name, &p->table, head);
    if (p->file_bytes == 0 || memcmp(head, p->head, sizeof(head)) == 0) {
        return 0;
    }
    int rc = commit_table(p);
    if (rc == 0) {
        log_warn("store_pack_mended", "pack=%s" PACK_SUFFIX " slots_lost=%u", p->name.first,
                 p->table.n_lost);
    }
    return rc;
}

/* Of the last object; 0: the pack has none. */
static uint64_t objects_end(const struct media_pack *p)
{
    uint64_t end = 0;
    for (const struct media_pack_slot *s = p->table.slots; s < p->table.slots + PACK_SLOTS; s++) {
        end = MAX(end, s->offset + s->size);
    }
    return end;
}

/* --- Clearing bytes that belong to no object --- */

static int write_zeros(struct media_pack *p, uint64_t from, uint64_t to)
{
    uint8_t *zeros = calloc(1, CHUNK_BYTES);
    int rc = zeros != NULL ? 0 : WEIR_ENOMEM;
    for (uint64_t at = from; rc == 0 && at < to; at += CHUNK_BYTES) {
        rc = env_file_pwrite(p->handle, zeros, MIN(CHUNK_BYTES, to - at), at, NULL);
    }
    free(zeros);
    return rc;
}

static int clear_range(struct media_pack *p, uint64_t from, uint64_t to)
{
    int rc = env_file_punch(p->handle, from, to - from);
    return rc == -EOPNOTSUPP ? write_zeros(p, from, to) : rc;
}

/* Of the objects that end behind `at`, the one that begins first. After a crash, they can
 * overlap. */
static const struct media_pack_slot *next_object(const struct media_pack *p, uint64_t at)
{
    const struct media_pack_slot *next = NULL;
    for (const struct media_pack_slot *s = p->table.slots; s < p->table.slots + PACK_SLOTS; s++) {
        if (s->offset + s->size > at && (next == NULL || s->offset < next->offset)) {
            next = s;
        }
    }
    return next;
}

static int cut_tail(struct media_pack *p)
{
    uint64_t end = objects_end(p);
    if (p->file_bytes <= end) {
        return 0;
    }
    int rc = env_file_truncate(p->handle, end, NULL);
    if (rc == 0) {
        p->file_bytes = end;
    }
    return rc;
}

/* Clears the gaps between objects within [from, to), and all behind the last object. */
static int clear_gaps(struct media_pack *p, uint64_t from, uint64_t to)
{
    const struct media_pack_slot *next = NULL;
    for (uint64_t at = from; at < to && (next = next_object(p, at)) != NULL;) {
        bool is_gap = next->offset > roundup(at, PACK_BLOCK_BYTES);
        int rc = is_gap ? clear_range(p, at, MIN(next->offset, to)) : 0;
        if (rc != 0) {
            return rc;
        }
        at = next->offset + next->size;
    }
    return cut_tail(p);
}

/* Clears all gaps, durably. Only then may the slots stop saying that bytes may be left. */
static int sweep(struct media_pack *p)
{
    if (objects_end(p) == 0) {
        int rc = env_unlink(p->env, p->path, NULL);
        return rc == 0 ? env_dir_sync(p->env, p->folder, NULL) : rc;
    }
    int rc = clear_gaps(p, PACK_HEAD_BYTES, UINT64_MAX);
    if (rc == 0) {
        rc = env_file_sync(p->handle, NULL);
    }
    if (rc != 0) {
        return rc;
    }
    for (struct media_pack_slot *s = p->table.slots; s < p->table.slots + PACK_SLOTS; s++) {
        s->state = media_pack_slot_has_object(s) ? PACK_PRESENT : PACK_EMPTY;
    }
    return write_table(p);
}

static int remove_present(struct media_pack *p, bool may_return)
{
    const struct media_pack_slot old = p->table.slots[p->slot];
    p->table.slots[p->slot] = (struct media_pack_slot){.state = PACK_REMOVED};
    if (objects_end(p) == 0) {
        return env_unlink(p->env, p->path, NULL);
    }
    int rc = may_return ? commit_table(p) : write_table(p);
    if (rc != 0) {
        return rc;
    }
    if (old.state == PACK_REPLACED) {
        return sweep(p);
    }
    return clear_gaps(p, old.offset, roundup(old.offset + old.size, PACK_BLOCK_BYTES));
}

int media_pack_remove(struct media_pack *p, bool may_return)
{
    const struct media_pack_slot *slot = &p->table.slots[p->slot];
    if (media_pack_slot_has_object(slot)) {
        return remove_present(p, may_return);
    }
    /* An interrupted media_pack_add leaves its bytes behind the last object. */
    uint64_t end = objects_end(p);
    bool may_have_bytes = slot->state == PACK_REMOVED || end == 0 || p->file_bytes > end;
    int rc = may_have_bytes ? sweep(p) : 0;
    return rc == 0 ? WEIR_ENOTFOUND : rc;
}

/* --- Objects --- */

uint32_t media_pack_object_size(const struct media_pack *p)
{
    return p->table.slots[p->slot].size;
}

int media_pack_read(const struct media_pack *p, uint64_t position, void *buf, size_t n)
{
    const struct media_pack_slot *slot = &p->table.slots[p->slot];
    size_t got = 0;
    if (!media_pack_slot_has_object(slot) || position + n > slot->size) {
        return WEIR_ENOTFOUND;
    }
    int rc = env_file_pread(p->handle, buf, n, slot->offset + position, &got, NULL);
    return rc == 0 && got < n ? WEIR_ENOTFOUND : rc;
}

static int copy(struct media_pack *p, struct env_file *source, uint64_t from, uint64_t to,
                uint32_t size)
{
    uint8_t *buf = malloc(CHUNK_BYTES);
    int rc = buf != NULL ? 0 : WEIR_ENOMEM;
    for (uint32_t done = 0; rc == 0 && done < size; done += CHUNK_BYTES) {
        size_t n = MIN(CHUNK_BYTES, size - done), got = 0;
        rc = env_file_pread(source, buf, n, from + done, &got, NULL);
        if (rc == 0) {
            rc = got == n ? env_file_pwrite(p->handle, buf, n, to + done, NULL) : WEIR_EIO;
        }
    }
    free(buf);
    return rc;
}

/* Finds the place of a new copy of the object. It shares no block with another object, so writing
 * it can't damage one. */
static int begin_copy(struct media_pack *p, uint32_t size, struct media_pack_slot *ret_slot)
{
    int rc = cut_tail(p);
    if (rc != 0) {
        return rc;
    }
    uint64_t offset = MAX(roundup(objects_end(p), PACK_BLOCK_BYTES), PACK_HEAD_BYTES);
    if (offset / PACK_BLOCK_BYTES > UINT32_MAX) {
        return WEIR_ETOOBIG;
    }
    bool is_first = p->table.slots[p->slot].state == PACK_EMPTY;
    *ret_slot = (struct media_pack_slot){
        .state = is_first ? PACK_PRESENT : PACK_REPLACED, .offset = offset, .size = size};
    p->file_bytes = offset + size;
    return 0;
}

/* Returns the space of a copy that has failed. What stays is cleared by the next change. */
static void abandon_copy(struct media_pack *p)
{
    if (objects_end(p) == 0) {
        (void)env_unlink(p->env, p->path, NULL);
    } else {
        (void)cut_tail(p);
    }
}

static int commit_copy(struct media_pack *p, const struct media_pack_slot *slot)
{
    p->table.slots[p->slot] = *slot;
    int rc = commit_table(p);
    if (rc != 0) {
        return rc;
    }
    env_file_uncache(p->handle, p->file_bytes);
    return slot->state == PACK_REPLACED ? sweep(p) : 0;
}

int media_pack_add(struct media_pack *p, struct env_file *source, uint32_t size)
{
    struct media_pack_slot slot = {0};
    assert(size > 0);
    /* So the name of every pack with an object is durable, whichever process has created it. */
    int rc = objects_end(p) == 0 ? env_dir_sync(p->env, p->folder, NULL) : 0;
    if (rc == 0) {
        rc = begin_copy(p, size, &slot);
    }
    if (rc == 0) {
        rc = copy(p, source, 0, slot.offset, size);
    }
    if (rc != 0) {
        abandon_copy(p);
        return rc;
    }
    return commit_copy(p, &slot);
}

static int write_durably(struct media_pack *p, uint64_t offset, const void *buf, size_t n)
{
    int rc = env_file_pwrite(p->handle, buf, n, offset, NULL);
    return rc == 0 ? env_file_sync(p->handle, NULL) : rc;
}

/* The object has no file to fall back on. So the new copy is durable before the slot names it. */
static int grow_object(struct media_pack *p, uint64_t position, const void *buf, size_t n)
{
    const struct media_pack_slot old = p->table.slots[p->slot];
    struct media_pack_slot slot = {0};
    int rc = begin_copy(p, (uint32_t)(position + n), &slot);
    if (rc == 0) {
        rc = copy(p, p->handle, old.offset, slot.offset, (uint32_t)MIN(old.size, position));
    }
    if (rc == 0) {
        rc = write_durably(p, slot.offset + position, buf, n);
    }
    if (rc != 0) {
        abandon_copy(p);
        return rc;
    }
    return commit_copy(p, &slot);
}

int media_pack_write(struct media_pack *p, uint64_t position, const void *buf, size_t n)
{
    const struct media_pack_slot *slot = &p->table.slots[p->slot];
    assert(media_pack_slot_has_object(slot) && position + n <= STORE_OBJECT_MAX);
    /* Else a power failure could bring back the object's former file, which would hide this write.
     * It also makes a suspect mark durable. */
    int rc = env_dir_sync(p->env, p->folder, NULL);
    if (rc != 0) {
        return rc;
    }
    if (position + n > slot->size) {
        return grow_object(p, position, buf, n);
    }
    return write_durably(p, slot->offset + position, buf, n);
}
