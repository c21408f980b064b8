#include "jepsen/workloads/copies.h"

#include <glob.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>

#include "base/crc32c.h"
#include "jepsen/history/memory.h"
#include "jepsen/hosts/homes.h"
#include "store/pack_format.h"

#define PATH_SIZE 512

void copies_expect(struct copies *c, const struct copies_segment *segment)
{
    c->at = memory_grow(c->at, c->n, &c->cap, sizeof(*c->at));
    c->at[c->n++] = *segment;
}

void copies_close(struct copies *c)
{
    free(c->at);
    *c = (struct copies){0};
}

/* An object may go on with a part that was never committed. */
static bool is_at(FILE *f, uint64_t offset, const struct copies_segment *s)
{
    uint8_t *bytes = memory_need(malloc(s->size + 1));
    bool is_same = fseeko(f, (off_t)offset, SEEK_SET) == 0 &&
                   fread(bytes, 1, s->size, f) == s->size && crc32c(0, bytes, s->size) == s->crc;
    free(bytes);
    return is_same;
}

static bool is_in_pack(FILE *f, const char *path, const struct copies_segment *s)
{
    char first[STORE_OBJECT_NAME_MAX + 1];
    uint8_t head[PACK_TABLES_BYTES];
    struct media_pack_name name;
    struct media_pack_table table;
    struct stat st;
    unsigned first_slot = 0;
    const char *file = strrchr(path, '/') + 1;
    (void)snprintf(first, sizeof(first), "%.16s/%.*s", s->broadcast,
                   (int)(strlen(file) - strlen(PACK_SUFFIX)), file);
    if (!media_pack_name_of(first, &name, &first_slot) ||
        fread(head, PACK_BLOCK_BYTES, 1, f) != 1 ||
        fseeko(f, PACK_SECOND_TABLE_AT, SEEK_SET) != 0 ||
        fread(head + PACK_BLOCK_BYTES, PACK_BLOCK_BYTES, 1, f) != 1 || fstat(fileno(f), &st) != 0 ||
        media_pack_table_decode(&name, head, (uint64_t)st.st_size, &table) != 0) {
        return false;
    }
    const struct media_pack_slot *slot = &table.slots[s->msn % PACK_SLOTS];
    return media_pack_slot_has_object(slot) && slot->size >= s->size && is_at(f, slot->offset, s);
}

static bool is_in_file(const char *path, const struct copies_segment *s)
{
    FILE *f = fopen(path, "re");
    if (f == NULL) {
        return false;
    }
    bool found = media_pack_is_file_name(path) ? is_in_pack(f, path, s) : is_at(f, 0, s);
    (void)fclose(f);
    return found;
}

/* Searches the files of all workers that have this number and suffix. */
static bool is_in_files(const struct host *host, const struct copies_segment *s, uint64_t number,
                        const char *suffix)
{
    char pattern[PATH_SIZE];
    glob_t files = {0};
    bool found = false;
    (void)snprintf(pattern, sizeof(pattern), "%s/data/store/%.2s/%s/%s-*-%" PRIu64 ".m4s%s",
                   host->disk, s->broadcast, s->broadcast, s->rendition, number, suffix);
    (void)glob(pattern, 0, NULL, &files);
    for (size_t i = 0; i < files.gl_pathc && !found; i++) {
        found = is_in_file(files.gl_pathv[i], s);
    }
    globfree(&files);
    return found;
}

/* Packs come last, because the segment may move into one meanwhile. */
static bool has_copy(const struct host *host, const struct copies_segment *s)
{
    return is_in_files(host, s, s->msn, "") ||
           is_in_files(host, s, s->msn - s->msn % PACK_SLOTS, PACK_SUFFIX);
}

const struct copies_segment *copies_find_lacking(const struct copies *c, const struct hosts *h)
{
    struct hosts_homes homes = {0};
    for (size_t i = 0; i < c->n; i++) {
        const struct copies_segment *s = &c->at[i];
        bool is_next_channel = i == 0 || s->channel != c->at[i - 1].channel;
        if (is_next_channel && !hosts_homes_of(h, h->at[0].program, s->channel, &homes)) {
            return s;
        }
        unsigned n = 0;
        for (unsigned k = 0; k < h->n; k++) {
            n += (homes.serving >> k & 1U) != 0 && has_copy(&h->at[k], s);
        }
        if (n < COPIES_WANTED) {
            return s;
        }
    }
    return NULL;
}
