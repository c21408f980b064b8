/* Walks through the public rows of the index by their keys. */
#include <assert.h>

#include "nodes/api/search/index_priv.h"

/* Counting builds no items. */
#define COUNTED_ROWS (8 * SEARCH_MAP_ROWS)

static int take_row(struct search_index *index, struct search_map *map, sqlite3_stmt *row,
                    json_t *items, struct error *err)
{
    json_t *item = NULL;
    map->key = sqlite3_column_int64(row, 0);
    map->id = sqlite3_column_int64(row, 1);
    map->n_read++;
    if (map->only_counts) {
        return 0;
    }
    const int rc = search_mapped_item_read(index, map->list, map->id, &item, err);
    if (rc == 0 && json_array_append_new(items, item) != 0) {
        return error_set(err, WEIR_ENOMEM, "search: out of memory");
    }
    return rc;
}

int search_index_map(struct search_index *index, struct search_map *map, json_t **ret_items,
                     struct error *err)
{
    assert(map->list == SEARCH_CHANNELS || map->list == SEARCH_BROADCASTS);
    const enum search_statement which =
        map->list == SEARCH_CHANNELS ? SEARCH_CHANNELS_MAPPED : SEARCH_BROADCASTS_MAPPED;
    const unsigned limit = map->only_counts ? COUNTED_ROWS : SEARCH_MAP_ROWS;
    sqlite3_stmt *stmt = index->statements[which];
    struct search_map next = *map;
    (void)sqlite3_bind_int64(stmt, 1, map->key);
    (void)sqlite3_bind_int64(stmt, 2, map->id);
    (void)sqlite3_bind_int64(stmt, 3, map->end_key);
    (void)sqlite3_bind_int64(stmt, 4, limit);
    json_t *items = json_array();
    int rc = items == NULL ? error_set(err, WEIR_ENOMEM, "search: out of memory") : 0;
    for (int code = 0; rc == 0 && (code = sqlite3_step(stmt)) != SQLITE_DONE;) {
        rc = code == SQLITE_ROW ? take_row(index, &next, stmt, items, err)
                                : search_db_error(index->db, err);
    }
    (void)sqlite3_reset(stmt);
    if (rc != 0) {
        json_decref(items);
        return rc;
    }
    next.has_ended = next.n_read - map->n_read < limit;
    *map = next;
    *ret_items = items;
    return 0;
}
