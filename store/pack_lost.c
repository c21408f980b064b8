/* Decides when a pack that is set aside (pack.h) has no bytes left to protect. Nothing says which
 * lost slots had objects. So it walks over the bytes that no slot covers: each run of them must
 * begin and end like the file of a lost slot's object. */
#include <stdio.h>
#include <string.h>
#include <sys/param.h>

#include "base/crc32c.h"
#include "store/pack.h"

/* The checksums are of whole blocks, filled up with zeros. */
struct refetched {
    uint64_t last_block_at;
    uint32_t first_crc, last_crc;
};

struct walk {
    const struct media_pack *pack;
    struct refetched files[PACK_SLOTS];
    unsigned n_files;
};

static bool block_crc(struct env_file *file, uint64_t offset, uint32_t *ret_crc)
{
    uint8_t block[PACK_BLOCK_BYTES] = {0};
    size_t n = 0;
    if (env_file_pread(file, block, sizeof(block), offset, &n, NULL) != 0) {
        return false;
    }
    *ret_crc = crc32c(0, block, sizeof(block));
    return true;
}

static int open_beside(const struct media_pack *p, unsigned slot, const char *end,
                       struct env_file **ret_file)
{
    char object[STORE_OBJECT_NAME_MAX + 1], path[sizeof(p->folder) + sizeof(object) + 1];
    media_pack_name_object(&p->name, slot, object);
    (void)snprintf(path, sizeof(path), "%s%s%s", p->folder, strchr(object, '/'), end);
    return env_file_open(p->env, path, ENV_OPEN_READ, ret_file, NULL);
}

static bool is_trusted(const struct media_pack *p, unsigned slot)
{
    struct env_file *mark = NULL;
    int rc = open_beside(p, slot, STORE_SUSPECT_SUFFIX, &mark);
    env_file_close(mark);
    return rc == WEIR_ENOTFOUND;
}

static void note_file(struct walk *w, unsigned slot)
{
    struct refetched *r = &w->files[w->n_files];
    struct env_file *file = NULL;
    uint64_t size = 0;
    if (open_beside(w->pack, slot, "", &file) != 0) {
        return;
    }
    if (env_file_size(file, &size, NULL) == 0 && size > 0 && is_trusted(w->pack, slot)) {
        r->last_block_at = (size - 1) / PACK_BLOCK_BYTES * PACK_BLOCK_BYTES;
        w->n_files +=
            block_crc(file, 0, &r->first_crc) && block_crc(file, r->last_block_at, &r->last_crc);
    }
    env_file_close(file);
}

/* How many bytes from `at` on need no protection; 0: none. A file counts only once. */
static uint64_t count_safe_bytes(struct walk *w, uint64_t at)
{
    static const uint8_t zeros[PACK_BLOCK_BYTES];
    const struct media_pack *p = w->pack;
    uint32_t crc = 0, last_crc = 0;
    for (const struct media_pack_slot *s = p->table.slots; s < p->table.slots + PACK_SLOTS; s++) {
        if (s->offset == at) {
            return roundup(s->size, PACK_BLOCK_BYTES);
        }
    }
    if (!block_crc(p->handle, at, &crc)) {
        return 0;
    }
    for (unsigned i = 0; i < w->n_files; i++) {
        const struct refetched r = w->files[i];
        if (r.first_crc == crc && block_crc(p->handle, at + r.last_block_at, &last_crc) &&
            r.last_crc == last_crc) {
            w->files[i] = w->files[--w->n_files];
            return r.last_block_at + PACK_BLOCK_BYTES;
        }
    }
    return crc == crc32c(0, zeros, sizeof(zeros)) ? PACK_BLOCK_BYTES : 0;
}

void media_pack_reclaim(struct media_pack *p)
{
    if (p->table.n_lost == 0) {
        return;
    }
    struct walk w = {.pack = p};
    for (unsigned i = 0; i < PACK_SLOTS; i++) {
        if (p->table.slots[i].state == PACK_LOST) {
            note_file(&w, i);
        }
    }
    for (uint64_t at = PACK_HEAD_BYTES; at < p->file_bytes;) {
        uint64_t n = count_safe_bytes(&w, at);
        if (n == 0) {
            return;
        }
        at += n;
    }
    for (struct media_pack_slot *s = p->table.slots; s < p->table.slots + PACK_SLOTS; s++) {
        if (s->state == PACK_LOST) {
            s->state = PACK_REMOVED;
        }
    }
    p->table.n_lost = 0;
}
