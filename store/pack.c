#include "store/pack.h"

#include <assert.h>
#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#include "base/logging.h"
#include "base/system/damage_count.h"
#include "base/system/files.h"

#define CHUNK_BYTES (256u << 10)

/* --- The table --- */

/* An unreadable copy counts as damaged, unless only it may know a slot. */
static int read_table(struct media_pack *p)
{
    bool is_unreadable = false;
    for (size_t i = 0; i < 2; i++) {
        uint8_t *table = p->head + i * PACK_BLOCK_BYTES;
        size_t n = 0;
        int rc =
            env_file_pread(p->handle, table, PACK_BLOCK_BYTES, i * PACK_SECOND_TABLE_AT, &n, NULL);
        if (rc != 0 && rc != WEIR_EIO) {
            return rc;
        }
        is_unreadable = is_unreadable || rc != 0;
        memset(table + n, 0, PACK_BLOCK_BYTES - n);
    }
    int rc = media_pack_table_decode(&p->name, p->head, p->file_bytes, &p->table);
    return rc == 0 && is_unreadable && p->table.n_lost > 0 ? WEIR_ECORRUPT : rc;
}

static int write_durably(struct media_pack *p, uint64_t offset, const void *buf, size_t n)
{
    int rc = env_file_pwrite(p->handle, buf, n, offset, NULL);
    return rc == 0 ? env_file_sync(p->handle, NULL) : rc;
}

/* One copy at a time, so that a failing write can't take both. The first one has precedence, and
 * goes last: by then, all that was written before is durable. */
static int commit_table(struct media_pack *p)
{
    media_pack_table_encode(&p->name, &p->table, p->head);
    int rc = write_durably(p, PACK_SECOND_TABLE_AT, p->head + PACK_BLOCK_BYTES, PACK_BLOCK_BYTES);
    return rc == 0 ? write_durably(p, 0, p->head, PACK_BLOCK_BYTES) : rc;
}

static bool are_tables_current(const struct media_pack *p)
{
    uint8_t head[PACK_TABLES_BYTES];
    media_pack_table_encode(&p->name, &p->table, head);
    return memcmp(head, p->head, sizeof(head)) == 0;
}

static bool is_set_aside(const struct media_pack *p)
{
    return p->table.n_lost > 0;
}

bool media_pack_path(const char *dir, const char *object, char ret_path[STORE_PATH_MAX])
{
    struct media_pack_name name;
    unsigned slot = 0;
    if (!media_pack_name_of(object, &name, &slot)) {
        return false;
    }
    (void)snprintf(ret_path, STORE_PATH_MAX, "%s/%.2s/%s" PACK_SUFFIX, dir, object, name.first);
    return true;
}

bool media_pack_may_exist(struct env *env, const char *dir, const char *object)
{
    char path[STORE_PATH_MAX];
    struct env_file *file = NULL;
    if (!media_pack_path(dir, object, path)) {
        return false;
    }
    int rc = env_file_open(env, path, ENV_OPEN_READ, &file, NULL);
    env_file_close(file);
    return rc != WEIR_ENOTFOUND;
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
    (void)media_pack_path(dir, object, p->path);
    int rc = env_file_open(env, p->path, flags, &p->handle, NULL);
    if (rc != 0) {
        return rc;
    }
    p->table = (struct media_pack_table){0};
    memset(p->head, 0, sizeof(p->head));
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
    if (p->file_bytes == 0 || are_tables_current(p)) {
        return 0;
    }
    media_pack_reclaim(p);
    int rc = commit_table(p);
    if (rc == 0) {
        if (p->table.n_lost > 0) { /* a crash between the two writes is no damage */
            damage_count(DAMAGED_MEDIA);
        }
        log_warn("store_pack_mended", "path=" LOG_Q " slots_lost=%u", p->path, p->table.n_lost);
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

/* An interrupted media_pack_add leaves its bytes behind the last object, and no slot says whose
 * they are. */
bool media_pack_may_have(const struct media_pack *p, unsigned slot)
{
    return p->table.slots[slot].state != PACK_EMPTY ||
           p->file_bytes > MAX(objects_end(p), PACK_HEAD_BYTES);
}

/* --- Clearing bytes that belong to no object --- */

/* It skips blocks of zeros. They may be holes, which a full disk can't fill. */
static int write_zeros(struct media_pack *p, uint64_t from, uint64_t to)
{
    static const uint8_t zeros[PACK_BLOCK_BYTES];
    int rc = 0;
    for (uint64_t at = from; rc == 0 && at < to;) {
        uint8_t block[PACK_BLOCK_BYTES];
        size_t n = MIN(PACK_BLOCK_BYTES - at % PACK_BLOCK_BYTES, to - at), got = 0;
        if (env_file_pread(p->handle, block, n, at, &got, NULL) != 0 ||
            memcmp(block, zeros, got) != 0) {
            rc = env_file_pwrite(p->handle, zeros, n, at, NULL);
        }
        at += n;
    }
    return rc;
}

/* A hole splits an extent, for which a file system may need space. */
static int clear_range(struct media_pack *p, uint64_t from, uint64_t to)
{
    int rc = env_file_punch(p->handle, from, to - from);
    return rc == -EOPNOTSUPP || rc == WEIR_ENOSPC ? write_zeros(p, from, to) : rc;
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
    uint64_t end = MAX(objects_end(p), PACK_HEAD_BYTES);
    if (p->file_bytes <= end || is_set_aside(p)) {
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

/* Clears all gaps, durably. Only then may the slots stop saying that bytes may be left. The table
 * must be durable, unless it has no object. */
static int sweep(struct media_pack *p)
{
    assert(!is_set_aside(p));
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
    return commit_table(p);
}

static int remove_present(struct media_pack *p)
{
    const struct media_pack_slot old = p->table.slots[p->slot];
    p->table.slots[p->slot] = (struct media_pack_slot){.state = PACK_REMOVED};
    if (objects_end(p) == 0 && !is_set_aside(p)) {
        return env_unlink(p->env, p->path, NULL);
    }
    int rc = commit_table(p);
    if (rc != 0) {
        return rc;
    }
    if (is_set_aside(p)) {
        rc = clear_range(p, old.offset, old.offset + old.size);
        return rc == 0 && old.state == PACK_REPLACED ? WEIR_ECORRUPT : rc;
    }
    if (old.state == PACK_REPLACED) {
        return sweep(p);
    }
    return clear_gaps(p, old.offset, roundup(old.offset + old.size, PACK_BLOCK_BYTES));
}

static int remove_leftovers(struct media_pack *p)
{
    if (is_set_aside(p)) {
        return WEIR_ECORRUPT;
    }
    /* An interrupted removal may have written the table without its sync. */
    int rc = objects_end(p) > 0 ? commit_table(p) : 0;
    return rc == 0 ? sweep(p) : rc;
}

int media_pack_remove(struct media_pack *p)
{
    int rc = is_set_aside(p) ? media_pack_mend(p) : 0;
    if (rc != 0) {
        return rc;
    }
    if (media_pack_slot_has_object(&p->table.slots[p->slot])) {
        return remove_present(p);
    }
    if (objects_end(p) == 0 || media_pack_may_have(p, p->slot)) {
        rc = remove_leftovers(p);
    }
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
    /* No table on the disk may name the place. And bytes behind no table would count as lost. */
    bool is_tidy = p->file_bytes == objects_end(p) && are_tables_current(p);
    int rc = is_tidy ? 0 : commit_table(p);
    if (rc == 0) {
        rc = cut_tail(p);
    }
    if (rc != 0) {
        return rc;
    }
    uint64_t offset = MAX(roundup(p->file_bytes, PACK_BLOCK_BYTES), PACK_HEAD_BYTES);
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
    return slot->state == PACK_REPLACED && !is_set_aside(p) ? sweep(p) : 0;
}

int media_pack_add(struct media_pack *p, struct env_file *source, uint32_t size)
{
    struct media_pack_slot slot = {0};
    assert(size > 0);
    if (is_set_aside(p)) {
        return WEIR_ECORRUPT;
    }
    /* So the name of every pack with an object is durable, whichever process has created it. */
    int rc = objects_end(p) == 0 ? env_dir_sync(p->env, p->folder, NULL) : 0;
    if (rc == 0) {
        rc = begin_copy(p, size, &slot);
    }
    if (rc != 0) {
        return rc;
    }
    rc = copy(p, source, 0, slot.offset, size);
    if (rc != 0) {
        abandon_copy(p);
        return rc;
    }
    return commit_copy(p, &slot);
}

/* The object has no file to fall back on. So the new copy is durable before the slot names it. */
static int grow_object(struct media_pack *p, uint64_t position, const void *buf, size_t n)
{
    const struct media_pack_slot old = p->table.slots[p->slot];
    struct media_pack_slot slot = {0};
    int rc = begin_copy(p, (uint32_t)(position + n), &slot);
    if (rc != 0) {
        return rc;
    }
    rc = copy(p, p->handle, old.offset, slot.offset, (uint32_t)MIN(old.size, position));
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
    const uint64_t at = slot->offset + position;
    rc = write_durably(p, at, buf, n);
    /* No other object has bytes in these blocks. */
    if (rc == WEIR_EIO && file_clear_unreadable_ends(p->handle, at, at + n)) {
        rc = write_durably(p, at, buf, n);
    }
    return rc;
}
