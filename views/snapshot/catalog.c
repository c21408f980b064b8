#include "views/snapshot/catalog.h"

#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#define CHUNKS_PER_KEPT 3
#define CHUNKS_SPARE    1024

void snapshot_catalog_close(struct snapshot_catalog *catalog)
{
    for (unsigned t = 0; t < VIEW_TOPICS; t++) {
        free(catalog->kept[t]);
    }
    *catalog = (struct snapshot_catalog){0};
}

/* NULL: out of memory. */
static struct snapshots_kept *make_place(struct snapshot_catalog *catalog, const struct snapshot *s)
{
    uint32_t had = catalog->n_kept[s->topic];
    if (s->partition >= had) {
        struct snapshots_kept *kept =
            realloc(catalog->kept[s->topic], (s->partition + 1) * sizeof(*kept));
        if (kept == NULL) {
            return NULL;
        }
        memset(kept + had, 0, (s->partition + 1 - had) * sizeof(*kept));
        catalog->kept[s->topic] = kept;
        catalog->n_kept[s->topic] = s->partition + 1;
    }
    return &catalog->kept[s->topic][s->partition];
}

static void keep(struct snapshots_kept *kept, const struct snapshot *s)
{
    if (s->offset > kept->newer.offset) {
        kept->older = kept->newer;
        kept->newer = *s;
    } else if (s->offset < kept->newer.offset && s->offset > kept->older.offset) {
        kept->older = *s;
    }
}

static void drop(struct snapshots_kept *kept, int64_t offset)
{
    if (offset == kept->newer.offset) {
        kept->newer = kept->older;
        kept->older = (struct snapshot){0};
    } else if (offset == kept->older.offset) {
        kept->older = (struct snapshot){0};
    }
}

int snapshot_catalog_fold(struct snapshot_catalog *catalog, const struct snapshot_note *note)
{
    if (note->step != SNAPSHOT_CONFIRMED && note->step != SNAPSHOT_DROPPED) {
        return 0;
    }
    struct snapshots_kept *kept = make_place(catalog, &note->snapshot);
    if (kept == NULL) {
        return WEIR_ENOMEM;
    }
    if (note->step == SNAPSHOT_CONFIRMED) {
        keep(kept, &note->snapshot);
    } else {
        drop(kept, note->snapshot.offset);
    }
    return 0;
}

const struct snapshots_kept *snapshot_catalog_kept(const struct snapshot_catalog *catalog,
                                                   enum view_topic topic, uint32_t partition)
{
    static const struct snapshots_kept none;
    return partition < catalog->n_kept[topic] ? &catalog->kept[topic][partition] : &none;
}

int64_t snapshot_catalog_source_limit(const struct snapshot_catalog *catalog, enum view_topic topic,
                                      uint32_t partition)
{
    return MAX(snapshot_catalog_kept(catalog, topic, partition)->older.offset - 1, 0);
}

int64_t snapshot_catalog_crowded_below(const struct snapshot_catalog *catalog)
{
    int64_t end = 0;
    int64_t kept_chunks = 0;
    for (unsigned t = 0; t < VIEW_TOPICS; t++) {
        for (uint32_t i = 0; i < catalog->n_kept[t]; i++) {
            const struct snapshots_kept *kept = &catalog->kept[t][i];
            end = MAX(end, kept->newer.last_chunk);
            kept_chunks += (int64_t)kept->newer.chunks + kept->older.chunks;
        }
    }
    return end - CHUNKS_PER_KEPT * kept_chunks - CHUNKS_SPARE;
}

/* The first offset of that partition of `weir.snapshots` that the snapshot needs. */
static int64_t needed_from(const struct snapshot *s, uint32_t partition)
{
    if (s->offset == 0) {
        return INT64_MAX;
    }
    if (partition == SNAPSHOT_CATALOG) {
        return s->note_offset;
    }
    return s->chunk_partition == partition ? s->first_chunk : INT64_MAX;
}

int64_t snapshot_catalog_own_limit(const struct snapshot_catalog *catalog,
                                   const uint32_t partitions[VIEW_TOPICS], uint32_t partition)
{
    int64_t limit = INT64_MAX;
    for (enum view_topic t = 0; t < VIEW_TOPICS; t++) {
        for (uint32_t i = 0; snapshot_is_for(t) && i < partitions[t]; i++) {
            const struct snapshots_kept *kept = snapshot_catalog_kept(catalog, t, i);
            if (kept->newer.offset == 0) {
                return 0;
            }
            limit = MIN(limit, needed_from(&kept->newer, partition));
            limit = MIN(limit, needed_from(&kept->older, partition));
        }
    }
    return limit == INT64_MAX ? 0 : limit;
}
