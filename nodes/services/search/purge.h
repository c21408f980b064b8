/* Removes erased words from the files of an index.
 *
 * FTS5 only notes that a row's words are gone. A purge merges all segments of each table, which
 * drops them. Then it empties the write-ahead log, which has earlier contents of pages.
 *
 * The index counts its removals in the only row of a table `state(removals, purged_ms)`. Its FTS5
 * tables have a `usermerge` of 2, or else a purge could end in the middle of a merge. One thread at
 * a time. */
#ifndef NODES_SERVICES_SEARCH_PURGE_H
#define NODES_SERVICES_SEARCH_PURGE_H

#include "nodes/services/search/file.h"

/* Zeroed: none runs. */
struct search_purge {
    enum { PURGE_NONE, PURGE_BEGIN_TABLE, PURGE_MERGE } step;
    unsigned table;
    int64_t began_ms, n_removals;
};

/* Begins one, if something was removed and the last one began `interval_ms` ago. */
int search_purge_begin(struct search_purge *purge, sqlite3 *db, int64_t now_ms, int64_t interval_ms,
                       struct error *err);
/* Does a few milliseconds of it, outside a transaction. `tables` ends with NULL. */
int search_purge_step(struct search_purge *purge, const struct search_file *file, sqlite3 *db,
                      const char *const *tables, struct error *err);

static inline bool search_purge_is_running(const struct search_purge *purge)
{
    return purge->step != PURGE_NONE;
}

#endif
