#include "nodes/services/search/purge.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/param.h>

#define MERGE_PAGES 16 /* of one step */

int search_purge_begin(struct search_purge *purge, sqlite3 *db, int64_t now_ms, int64_t interval_ms,
                       struct error *err)
{
    int64_t n_removals = 0, purged_ms = 0;
    if (search_purge_is_running(purge)) {
        return 0;
    }
    int rc = search_db_number(db, "SELECT removals FROM state", &n_removals, err);
    if (rc == 0) {
        rc = search_db_number(db, "SELECT purged_ms FROM state", &purged_ms, err);
    }
    /* The clock may have gone back. */
    if (rc == 0 && n_removals > 0 && llabs(now_ms - MAX(purged_ms, 0)) >= interval_ms) {
        *purge = (struct search_purge){
            .step = PURGE_BEGIN_TABLE, .began_ms = now_ms, .n_removals = n_removals};
    }
    return rc;
}

/* A negative number of pages begins a merge of all segments, and a positive one continues it. FTS5
 * has found no work if it has changed fewer than two rows. */
static int merge(struct search_purge *purge, sqlite3 *db, const char *table, struct error *err)
{
    char sql[128];
    const bool begins = purge->step == PURGE_BEGIN_TABLE;
    (void)snprintf(sql, sizeof(sql), "INSERT INTO %s(%s, rank) VALUES('merge', %d)", table, table,
                   begins ? -MERGE_PAGES : MERGE_PAGES);
    const unsigned before = (unsigned)sqlite3_total_changes(db);
    const int rc = search_db_run(db, sql, err);
    const unsigned n_changed = (unsigned)sqlite3_total_changes(db) - before;
    if (begins || n_changed >= 2) {
        purge->step = PURGE_MERGE;
    } else {
        purge->step = PURGE_BEGIN_TABLE;
        purge->table++;
    }
    return rc;
}

/* The end is noted last, so a crash repeats the purge. */
static int end(struct search_purge *purge, sqlite3 *db, struct error *err)
{
    char sql[160];
    purge->step = PURGE_NONE;
    (void)snprintf(sql, sizeof(sql),
                   "PRAGMA main.wal_checkpoint(TRUNCATE);"
                   "UPDATE state SET removals = removals - %" PRId64 ", purged_ms = %" PRId64,
                   purge->n_removals, purge->began_ms);
    return search_db_run(db, sql, err);
}

int search_purge_step(struct search_purge *purge, const struct search_file *file, sqlite3 *db,
                      const char *const *tables, struct error *err)
{
    if (tables[purge->table] == NULL) {
        return end(purge, db, err);
    }
    int rc = search_file_begin(file, db, err);
    if (rc == 0) {
        rc = merge(purge, db, tables[purge->table], err);
    }
    return rc == 0 ? search_db_run(db, "COMMIT", err) : rc;
}
