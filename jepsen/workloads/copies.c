#include "jepsen/workloads/copies.h"

#include <glob.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>

#include "base/bytes.h"
#include "jepsen/history/memory.h"
#include "jepsen/hosts/homes.h"
#include "store/pack_format.h"

#define PATH_SIZE 512
#define BOX_HEAD  8

/* A part ends with its `mdat` box. */
static size_t first_part_size(const uint8_t *bytes, size_t size)
{
    for (size_t at = 0; size - at >= BOX_HEAD;) {
        size_t box_size = load_be32(bytes + at);
        if (box_size < BOX_HEAD || box_size > size - at) {
            break;
        }
        if (memcmp(bytes + at + 4, "mdat", 4) == 0) {
            return at + box_size;
        }
        at += box_size;
    }
    return size;
}

void copies_expect(struct copies *c, const struct copies_segment *segment, const uint8_t *bytes,
                   size_t size)
{
    for (size_t at = 0; at < size;) {
        struct copies_part part = {.segment = *segment,
                                   .size = first_part_size(bytes + at, size - at)};
        part.bytes = memory_need(malloc(part.size));
        memcpy(part.bytes, bytes + at, part.size);
        c->at = memory_grow(c->at, c->n, &c->cap, sizeof(*c->at));
        c->at[c->n++] = part;
        at += part.size;
    }
}

void copies_close(struct copies *c)
{
    for (size_t i = 0; i < c->n; i++) {
        free(c->at[i].bytes);
    }
    free(c->at);
    *c = (struct copies){0};
}

static bool is_in_object(FILE *f, uint64_t offset, size_t size, const struct copies_part *part)
{
    uint8_t *bytes = memory_need(malloc(size + 1));
    bool found = fseeko(f, (off_t)offset, SEEK_SET) == 0 && fread(bytes, 1, size, f) == size &&
                 memmem(bytes, size, part->bytes, part->size) != NULL;
    free(bytes);
    return found;
}

static bool is_in_pack(FILE *f, const char *path, size_t size, const struct copies_part *part)
{
    char first[STORE_OBJECT_NAME_MAX + 1];
    uint8_t head[PACK_TABLES_BYTES];
    struct media_pack_name name;
    struct media_pack_table table;
    unsigned first_slot = 0;
    const char *file = strrchr(path, '/') + 1;
    (void)snprintf(first, sizeof(first), "%.16s/%.*s", part->segment.broadcast,
                   (int)(strlen(file) - strlen(PACK_SUFFIX)), file);
    if (!media_pack_name_of(first, &name, &first_slot) ||
        fread(head, PACK_BLOCK_BYTES, 1, f) != 1 ||
        fseeko(f, PACK_SECOND_TABLE_AT, SEEK_SET) != 0 ||
        fread(head + PACK_BLOCK_BYTES, PACK_BLOCK_BYTES, 1, f) != 1 ||
        media_pack_table_decode(&name, head, size, &table) != 0) {
        return false;
    }
    const struct media_pack_slot *slot = &table.slots[part->segment.msn % PACK_SLOTS];
    return media_pack_slot_has_object(slot) && is_in_object(f, slot->offset, slot->size, part);
}

static bool is_in_file(const char *path, const struct copies_part *part)
{
    FILE *f = fopen(path, "re");
    if (f == NULL) {
        return false;
    }
    struct stat st;
    size_t size = fstat(fileno(f), &st) == 0 ? (size_t)st.st_size : 0;
    bool found = media_pack_is_file_name(path) ? is_in_pack(f, path, size, part)
                                               : is_in_object(f, 0, size, part);
    (void)fclose(f);
    return found;
}

/* Searches the files of all workers that have this number and suffix. */
static bool is_in_files(const struct host *host, const struct copies_part *part, uint64_t number,
                        const char *suffix)
{
    char pattern[PATH_SIZE];
    glob_t files = {0};
    bool found = false;
    (void)snprintf(pattern, sizeof(pattern), "%s/data/store/%.2s/%s/%s-*-%" PRIu64 ".m4s%s",
                   host->disk, part->segment.broadcast, part->segment.broadcast,
                   part->segment.rendition, number, suffix);
    (void)glob(pattern, 0, NULL, &files);
    for (size_t i = 0; i < files.gl_pathc && !found; i++) {
        found = is_in_file(files.gl_pathv[i], part);
    }
    globfree(&files);
    return found;
}

/* Packs come last, because the segment may move into one meanwhile. */
static bool has_copy(const struct host *host, const struct copies_part *part)
{
    return is_in_files(host, part, part->segment.msn, "") ||
           is_in_files(host, part, part->segment.msn - part->segment.msn % PACK_SLOTS, PACK_SUFFIX);
}

unsigned copies_count(const struct copies_part *part, const struct hosts *h, unsigned serving)
{
    unsigned n = 0;
    for (unsigned i = 0; i < h->n; i++) {
        n += (serving >> i & 1U) != 0 && has_copy(&h->at[i], part);
    }
    return n;
}

const struct copies_segment *copies_find_lacking(const struct copies *c, const struct hosts *h)
{
    struct hosts_homes homes = {0};
    for (size_t i = 0; i < c->n; i++) {
        const struct copies_segment *s = &c->at[i].segment;
        bool is_next_channel = i == 0 || s->channel != c->at[i - 1].segment.channel;
        if (is_next_channel && !hosts_homes_of(h, h->at[0].program, s->channel, &homes)) {
            return s;
        }
        if (copies_count(&c->at[i], h, homes.serving) < COPIES_WANTED) {
            return s;
        }
    }
    return NULL;
}
