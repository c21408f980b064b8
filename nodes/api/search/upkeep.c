/* The index's position and bookmarks, and its purges. */
#include "nodes/api/search/index_priv.h"

/* The sum of both topics' offsets must fit. */
#define OFFSET_MAX (INT64_MAX / 2 / CONFIG_PARTITIONS_MAX)

/* --- The position --- */

static int offsets_set(struct search_index *index, enum view_topic topic,
                       const struct search_offsets *offsets, struct error *err)
{
    sqlite3_stmt *stmt = index->statements[SEARCH_OFFSET_SET];
    int rc = 0;
    for (uint32_t p = 0; rc == 0 && p < offsets->n; p++) {
        (void)sqlite3_bind_int(stmt, 1, (int)topic);
        (void)sqlite3_bind_int64(stmt, 2, p);
        (void)sqlite3_bind_int64(stmt, 3, offsets->next[p]);
        rc = search_index_run(index, SEARCH_OFFSET_SET, err);
    }
    return rc;
}

int search_index_set_position(struct search_index *index, const struct search_position *position,
                              struct error *err)
{
    (void)sqlite3_bind_int64(index->statements[SEARCH_CLUSTER_SET], 1,
                             (int64_t)position->cluster_id);
    int rc = search_index_run(index, SEARCH_CLUSTER_SET, err);
    if (rc == 0) {
        rc = offsets_set(index, VIEW_ACCOUNTS, &position->accounts, err);
    }
    return rc == 0 ? offsets_set(index, VIEW_PRIVATE, &position->private, err) : rc;
}

static int offsets_get(struct search_index *index, enum view_topic topic,
                       struct search_offsets *ret, struct error *err)
{
    sqlite3_stmt *stmt = index->statements[SEARCH_OFFSETS_READ];
    (void)sqlite3_bind_int(stmt, 1, (int)topic);
    int code = sqlite3_step(stmt), rc = 0;
    for (; code == SQLITE_ROW; code = sqlite3_step(stmt)) {
        int64_t next = sqlite3_column_int64(stmt, 0);
        if (ret->n == CONFIG_PARTITIONS_MAX || next < 0 || next > OFFSET_MAX) {
            rc = error_set(err, WEIR_ECORRUPT, "search index: its position is impossible");
            break;
        }
        ret->next[ret->n++] = next;
    }
    if (rc == 0 && code != SQLITE_DONE) {
        rc = search_db_error(index->db, err);
    }
    (void)sqlite3_reset(stmt);
    return rc;
}

int search_index_position(struct search_index *index, struct search_position *ret_position,
                          struct error *err)
{
    struct search_position position = {0};
    int64_t cluster_id = 0;
    int rc = search_db_number(index->db, "SELECT cluster FROM state", &cluster_id, err);
    if (rc == 0) {
        rc = offsets_get(index, VIEW_ACCOUNTS, &position.accounts, err);
    }
    if (rc == 0) {
        rc = offsets_get(index, VIEW_PRIVATE, &position.private, err);
    }
    if (rc != 0) {
        return rc;
    }
    if (position.accounts.n == 0) {
        return error_set(err, WEIR_ENOTFOUND, "search index: its file has no position");
    }
    position.cluster_id = (uint64_t)cluster_id;
    *ret_position = position;
    return 0;
}

/* --- Bookmarks --- */

int search_index_set_bookmark(struct search_index *index, uint32_t partition,
                              ProtobufCBinaryData bookmark, struct error *err)
{
    sqlite3_stmt *stmt = index->statements[SEARCH_BOOKMARK_SET];
    (void)sqlite3_bind_int64(stmt, 1, partition);
    (void)sqlite3_bind_blob64(stmt, 2, bookmark.data, bookmark.len, SQLITE_STATIC);
    return search_index_run(index, SEARCH_BOOKMARK_SET, err);
}

static int bookmark_get(sqlite3_stmt *row, struct directory_bookmarks *all, struct error *err)
{
    const int64_t partition = sqlite3_column_int64(row, 0);
    const void *data = sqlite3_column_blob(row, 1);
    const size_t len = data != NULL ? (size_t)sqlite3_column_bytes(row, 1) : 0;
    if (partition < 0 || partition >= CONFIG_PARTITIONS_MAX) {
        return error_set(err, WEIR_ECORRUPT, "search index: a bookmark is impossible");
    }
    const int rc = directory_bookmarks_set(all, (uint32_t)partition, data, len);
    return rc == 0 ? 0 : error_set(err, rc, "search index: out of memory");
}

int search_index_bookmarks(struct search_index *index, struct directory_bookmarks *ret_bookmarks,
                           struct error *err)
{
    sqlite3_stmt *stmt = index->statements[SEARCH_BOOKMARKS_READ];
    int code = SQLITE_DONE, rc = 0;
    while (rc == 0 && (code = sqlite3_step(stmt)) == SQLITE_ROW) {
        rc = bookmark_get(stmt, ret_bookmarks, err);
    }
    if (rc == 0 && code != SQLITE_DONE) {
        rc = search_db_error(index->db, err);
    }
    (void)sqlite3_reset(stmt);
    if (rc != 0) {
        directory_bookmarks_clear(ret_bookmarks);
    }
    return rc;
}

/* --- Purges --- */

bool search_index_is_purging(const struct search_index *index)
{
    return search_purge_is_running(&index->purge);
}

int search_index_begin_purge(struct search_index *index, int64_t now_ms, int64_t interval_ms,
                             struct error *err)
{
    return search_purge_begin(&index->purge, index->db, now_ms, interval_ms, err);
}

int search_index_purge_step(struct search_index *index, struct error *err)
{
    int rc = search_index_commit(index, err);
    if (rc != 0) {
        return rc;
    }
    return search_purge_step(&index->purge, &index->file, index->db, search_text_tables, err);
}
