/* Turns rows of the index into items of a response. */
#include <inttypes.h>
#include <stdio.h>

#include "nodes/api/search/index_priv.h"
#include "nodes/runtime/json/build.h"

const char *search_text_at(sqlite3_stmt *row, int column)
{
    const char *text = (const char *)sqlite3_column_text(row, column);
    return text == NULL ? "" : text;
}

static json_int_t number_at(sqlite3_stmt *row, int column)
{
    return sqlite3_column_int64(row, column);
}

static json_t *channel_json(sqlite3_stmt *row)
{
    return JSON_OBJECT(JSON_TEXT("name", search_text_at(row, 0)),
                       JSON_TEXT("display_name", search_text_at(row, 1)),
                       JSON_TEXT("title", search_text_at(row, 2)),
                       JSON_TEXT("category", search_text_at(row, 3)),
                       JSON_FLAG("live", sqlite3_column_int(row, 4)));
}

static json_t *category_json(sqlite3_stmt *row)
{
    return JSON_OBJECT(JSON_TEXT("name", search_text_at(row, 0)),
                       JSON_INT("channels", number_at(row, 1)));
}

static json_t *video_json(sqlite3_stmt *row)
{
    char id[17];
    const char *channel = search_text_at(row, 0);
    const json_int_t date_ms = number_at(row, 8);
    json_t *thumbnail = json_null();
    (void)snprintf(id, sizeof(id), "%016" PRIx64, (uint64_t)number_at(row, 2));
    if (number_at(row, 7) != 0) {
        thumbnail = json_sprintf("/hls/%s/%s/thumb.jpg%s", channel, id, search_text_at(row, 9));
    }
    json_t *video = JSON_OBJECT(
        JSON_TEXT("channel", channel), JSON_TEXT("display_name", search_text_at(row, 1)),
        JSON_TEXT("broadcast", id), JSON_TEXT("title", search_text_at(row, 3)),
        JSON_TEXT("category", search_text_at(row, 4)), JSON_INT("started_ms", number_at(row, 5)),
        JSON_INT("duration_ms", number_at(row, 6)), JSON_TAKE("thumbnail", thumbnail));
    return date_ms != 0 ? json_with_field(video, "date_ms", json_integer(date_ms)) : video;
}

static json_t *found_clip_json(sqlite3_stmt *row)
{
    json_t *clip = json_loads(search_text_at(row, 0), 0, NULL);
    return json_with_field(clip, "display_name", json_string(search_text_at(row, 1)));
}

static const struct {
    enum search_statement read;
    json_t *(*make)(sqlite3_stmt *row);
} lists[SEARCH_LISTS] = {
    [SEARCH_CHANNELS] = {SEARCH_CHANNEL_READ, channel_json},
    [SEARCH_CATEGORIES] = {SEARCH_CATEGORY_READ, category_json},
    [SEARCH_BROADCASTS] = {SEARCH_BROADCAST_READ, video_json},
    [SEARCH_CLIPS] = {SEARCH_CLIP_READ, found_clip_json},
};

/* Owns `item`, which is NULL if `row` had none or there was no memory. */
static int finish_read(const struct search_index *index, sqlite3_stmt *row, json_t *item,
                       json_t **ret_item, struct error *err)
{
    if (sqlite3_reset(row) != SQLITE_OK) {
        json_decref(item);
        return search_db_error(index->db, err);
    }
    if (item == NULL) {
        return error_set(err, WEIR_ENOMEM, "search: out of memory");
    }
    *ret_item = item;
    return 0;
}

static json_t *begin_read(sqlite3_stmt *row, enum search_list list, int64_t id)
{
    (void)sqlite3_bind_int64(row, 1, id);
    return sqlite3_step(row) == SQLITE_ROW ? lists[list].make(row) : NULL;
}

int search_item_read(struct search_index *index, enum search_list list, enum search_order order,
                     int64_t id, const char *scopes, json_t **ret_item,
                     struct search_note *ret_note, struct error *err)
{
    const enum search_statement which =
        list == SEARCH_BROADCASTS ? search_video_statements[order].read : lists[list].read;
    sqlite3_stmt *row = index->statements[which];
    json_t *item = begin_read(row, list, id);
    struct search_note note = {.is_protected = id >= SEARCH_PROTECTED};
    if (item != NULL && list == SEARCH_CHANNELS) {
        note.is_stream = number_at(row, 5) != 0;
        note.has_stream = search_scopes_include(scopes, search_text_at(row, 6));
    }
    const int rc = finish_read(index, row, item, ret_item, err);
    if (rc == 0) {
        *ret_note = note;
    }
    return rc;
}

int search_mapped_item_read(struct search_index *index, enum search_list list, int64_t id,
                            json_t **ret_item, struct error *err)
{
    sqlite3_stmt *row = index->statements[lists[list].read];
    json_t *item = begin_read(row, list, id);
    if (item != NULL && list == SEARCH_BROADCASTS) {
        item = json_with_field(item, "summary", json_string(search_text_at(row, 10)));
    }
    return finish_read(index, row, item, ret_item, err);
}
