/* Opens the index, and changes its rows.
 *
 * FTS5 writes a segment whenever a statement begins that may change several rows, or has a trigger.
 * So each statement here changes one row. */
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include <sodium.h>

#include "base/grow.h"
#include "nodes/services/transcripts/index_priv.h"
#include "nodes/services/transcripts/rows.h"
#include "views/text.h"

#define PROGRESS_OPS 256 /* steps of SQLite between two checks */

const struct search_file_kind transcript_index_kind = {TRANSCRIPT_FILE_NAME,
                                                       TRANSCRIPT_FILE_VERSION};

static const char tables[] =
    "CREATE TABLE channel(id INTEGER PRIMARY KEY, name TEXT UNIQUE);"
    "CREATE TABLE video(id INTEGER PRIMARY KEY, channel INTEGER, broadcast INTEGER,"
    " stamp INTEGER, UNIQUE(channel, broadcast));"
    "CREATE TABLE line(id INTEGER PRIMARY KEY, digest INTEGER, words TEXT);"
    "CREATE VIRTUAL TABLE line_text USING fts5(words, content = '', columnsize = 0,"
    " tokenize = \"ascii tokenchars '_'\");"
    "INSERT INTO line_text(line_text, rank) VALUES('usermerge', 2);"
    "CREATE TABLE state(removals INTEGER, purged_ms INTEGER);"
    "INSERT INTO state VALUES(0, 0);";
static const char *const text_tables[] = {"line_text", NULL};

static const char *const statements[TRANSCRIPT_STATEMENTS] = {
    [CHANNEL_NUMBER] = "SELECT id FROM channel WHERE name = ?1",
    [CHANNEL_ADD] = "INSERT INTO channel(name) VALUES(?1)",
    [CHANNEL_REMOVE_IF_EMPTY] =
        "DELETE FROM channel WHERE id = ?1 AND NOT EXISTS (SELECT 1 FROM video WHERE channel = ?1)",
    [VIDEO_NUMBER] = "SELECT id FROM video WHERE channel = ?1 AND broadcast = ?2",
    [VIDEO_ADD] = "INSERT INTO video(channel, broadcast, stamp) VALUES(?1, ?2, 0)",
    [VIDEO_STAMP] = "UPDATE video SET stamp = ?2 WHERE id = ?1 AND stamp <> ?2",
    [VIDEO_REMOVE] = "DELETE FROM video WHERE id = ?1",
    [VIDEO_BROADCAST] = "SELECT broadcast FROM video WHERE id = ?1 AND channel = ?2",
    [VIDEOS_READ] =
        "SELECT name, broadcast, stamp FROM video JOIN channel ON channel.id = video.channel",
    [LINE_NEXT] = "SELECT id, digest, words FROM line WHERE id >= ?1 AND id < ?2 ORDER BY id",
    [LINE_ADD] = "INSERT INTO line VALUES(?1, ?2, ?3)",
    [LINE_REMOVE] = "DELETE FROM line WHERE id = ?1",
    [TEXT_ADD] = "INSERT INTO line_text(rowid, words) VALUES(?1, ?2)",
    [TEXT_REMOVE] = "INSERT INTO line_text(line_text, rowid, words) VALUES('delete', ?1, ?2)",
    [TEXT_FIND] = "SELECT rowid FROM line_text WHERE line_text MATCH ?1 ORDER BY rowid",
    [REMOVAL_COUNT] = "UPDATE state SET removals = removals + 1",
};

/* --- Opening --- */

static int no_memory(struct error *err)
{
    return error_set(err, WEIR_ENOMEM, "search index: out of memory");
}

static int on_progress(void *data)
{
    const struct transcript_index *index = data;
    return cpu_limit_is_reached(index->limit);
}

static int create_database(struct transcript_index *index, struct error *err)
{
    int rc = search_file_create(&index->file, &index->db, err);
    if (rc == 0) {
        rc = search_file_limit_growth(&index->file, index->db, err);
    }
    if (rc == 0) {
        rc = search_db_run(index->db, tables, err);
    }
    return rc == 0 ? search_file_complete(&index->file, index->db, err) : rc;
}

static int set_up(struct transcript_index *index, bool is_new, struct error *err)
{
    int rc = is_new ? create_database(index, err) : search_file_open(&index->file, &index->db, err);
    if (rc != 0) {
        return rc;
    }
    sqlite3_progress_handler(index->db, PROGRESS_OPS, on_progress, index);
    rc = search_text_open(index->db, &index->text);
    if (rc != 0) {
        return error_set(err, rc, "search index: SQLite has no FTS5, or no memory is left");
    }
    for (unsigned i = 0; i < TRANSCRIPT_STATEMENTS; i++) {
        if (sqlite3_prepare_v3(index->db, statements[i], -1, SQLITE_PREPARE_PERSISTENT,
                               &index->statements[i], NULL) != SQLITE_OK) {
            return search_db_error(index->db, err);
        }
    }
    return 0;
}

static int index_new(const struct search_file *file, bool is_new,
                     struct transcript_index **ret_index, struct error *err)
{
    struct transcript_index *index = calloc(1, sizeof(*index));
    if (index == NULL) {
        return no_memory(err);
    }
    index->file = *file;
    bytes_init(&index->words, TRANSCRIPT_WORDS_MAX);
    bytes_init(&index->tagged, TRANSCRIPT_WORDS_MAX);
    const int rc = set_up(index, is_new, err);
    if (rc != 0) {
        transcript_index_close(index);
        return rc;
    }
    *ret_index = index;
    return 0;
}

int transcript_index_create(const struct search_file *file, struct transcript_index **ret_index,
                            struct error *err)
{
    return index_new(file, true, ret_index, err);
}

int transcript_index_open(const struct search_file *file, struct transcript_index **ret_index,
                          struct error *err)
{
    return index_new(file, false, ret_index, err);
}

void transcript_index_close(struct transcript_index *index)
{
    if (index == NULL) {
        return;
    }
    for (unsigned i = 0; i < TRANSCRIPT_STATEMENTS; i++) {
        (void)sqlite3_finalize(index->statements[i]);
    }
    search_text_close(index->text);
    (void)sqlite3_close(index->db);
    bytes_close(&index->words);
    bytes_close(&index->tagged);
    free(index);
}

/* --- Statements --- */

int transcript_index_run(struct transcript_index *index, enum transcript_statement which,
                         int64_t *ret_first, struct error *err)
{
    sqlite3_stmt *stmt = index->statements[which];
    const int code = sqlite3_step(stmt);
    int rc = code == SQLITE_ROW;
    if (code == SQLITE_ROW && ret_first != NULL) {
        *ret_first = sqlite3_column_int64(stmt, 0);
    } else if (code != SQLITE_ROW && code != SQLITE_DONE) {
        rc = search_db_error(index->db, err);
    }
    (void)sqlite3_reset(stmt);
    return rc;
}

static int run_with(struct transcript_index *index, enum transcript_statement which, int64_t first,
                    struct error *err)
{
    (void)sqlite3_bind_int64(index->statements[which], 1, first);
    return transcript_index_run(index, which, NULL, err);
}

static void bind_bytes(sqlite3_stmt *stmt, int at, const struct bytes *text)
{
    (void)sqlite3_bind_text(stmt, at, text->len > 0 ? (const char *)text->data : "", (int)text->len,
                            SQLITE_STATIC);
}

int transcript_index_commit(struct transcript_index *index, struct error *err)
{
    if (sqlite3_get_autocommit(index->db) != 0) {
        return 0;
    }
    const int rc = index->has_removed ? transcript_index_run(index, REMOVAL_COUNT, NULL, err) : 0;
    index->has_removed = false;
    return rc == 0 ? search_db_run(index->db, "COMMIT", err) : rc;
}

/* --- The numbers of channels and videos --- */

struct numbers {
    int64_t channel, video;
};

int transcript_index_channel(struct transcript_index *index, const char *name, int64_t *ret_number,
                             struct error *err)
{
    (void)sqlite3_bind_text(index->statements[CHANNEL_NUMBER], 1, name, -1, SQLITE_STATIC);
    return transcript_index_run(index, CHANNEL_NUMBER, ret_number, err);
}

/* Of a statement that takes a channel's number and a broadcast. */
static int run_for_video(struct transcript_index *index, enum transcript_statement which,
                         uint64_t broadcast, struct numbers *numbers, struct error *err)
{
    (void)sqlite3_bind_int64(index->statements[which], 1, numbers->channel);
    (void)sqlite3_bind_int64(index->statements[which], 2, (int64_t)broadcast);
    return transcript_index_run(index, which, &numbers->video, err);
}

static int find_or_add(struct transcript_index *index, const struct transcript_video *video,
                       struct numbers *ret, struct error *err)
{
    int rc = transcript_index_channel(index, video->channel, &ret->channel, err);
    if (rc == 0) {
        (void)sqlite3_bind_text(index->statements[CHANNEL_ADD], 1, video->channel, -1,
                                SQLITE_STATIC);
        rc = transcript_index_run(index, CHANNEL_ADD, NULL, err);
        ret->channel = sqlite3_last_insert_rowid(index->db);
    }
    if (rc < 0) {
        return rc;
    }
    rc = run_for_video(index, VIDEO_NUMBER, video->broadcast, ret, err);
    if (rc == 0) {
        rc = run_for_video(index, VIDEO_ADD, video->broadcast, ret, err);
        ret->video = sqlite3_last_insert_rowid(index->db);
    }
    if (rc >= 0 && (ret->video < 0 || ret->video >= INT32_MAX)) {
        return error_set(err, WEIR_ECORRUPT, "search index: no number is free for a video");
    }
    return rc < 0 ? rc : 0;
}

static int64_t line_id(const struct numbers *numbers, int64_t key)
{
    return (numbers->video << TRANSCRIPT_KEY_BITS) + key;
}

/* --- Lines --- */

void transcript_words_tag(int64_t channel, const char *words, size_t len, struct bytes *out)
{
    char tag[24];
    (void)snprintf(tag, sizeof(tag), "%" PRIx64 "_", (uint64_t)channel);
    const size_t tag_len = strlen(tag);
    for (size_t at = 0; at < len;) {
        const char *blank = memchr(words + at, ' ', len - at);
        const size_t end = blank != NULL ? (size_t)(blank - words) + 1 : len;
        bytes_put(out, tag, tag_len);
        bytes_put(out, words + at, end - at);
        at = end;
    }
}

/* Adds index->words to FTS5, or removes them. */
static int change_text(struct transcript_index *index, enum transcript_statement which,
                       int64_t channel, int64_t id, struct error *err)
{
    bytes_reset(&index->tagged);
    transcript_words_tag(channel, (const char *)index->words.data, index->words.len,
                         &index->tagged);
    if (bytes_error(&index->words) != 0 || bytes_error(&index->tagged) != 0) {
        return no_memory(err);
    }
    bind_bytes(index->statements[which], 2, &index->tagged);
    return run_with(index, which, id, err);
}

struct line {
    int64_t id, digest;
};

/* Reads the first line of a range, with its words in index->words. 0: there is none. */
static int read_line(struct transcript_index *index, int64_t from_id, int64_t to_id,
                     struct line *ret_line, struct error *err)
{
    sqlite3_stmt *stmt = index->statements[LINE_NEXT];
    (void)sqlite3_bind_int64(stmt, 1, from_id);
    (void)sqlite3_bind_int64(stmt, 2, to_id);
    const int code = sqlite3_step(stmt);
    int rc = code == SQLITE_ROW;
    if (code == SQLITE_ROW) {
        const unsigned char *words = sqlite3_column_text(stmt, 2);
        *ret_line = (struct line){sqlite3_column_int64(stmt, 0), sqlite3_column_int64(stmt, 1)};
        bytes_reset(&index->words);
        bytes_put(&index->words, words, (size_t)sqlite3_column_bytes(stmt, 2));
        rc = words != NULL ? 1 : no_memory(err);
    } else if (code != SQLITE_DONE) {
        rc = search_db_error(index->db, err);
    }
    (void)sqlite3_reset(stmt);
    return rc;
}

/* Removes the lines of a range up to `kept`, which may be NULL. 1: that one is there. */
static int remove_lines(struct transcript_index *index, int64_t channel, int64_t from_id,
                        int64_t to_id, const struct line *kept, struct error *err)
{
    for (struct line line = {0}; from_id < to_id; from_id = line.id + 1) {
        int rc = read_line(index, from_id, to_id, &line, err);
        if (rc <= 0 || (kept != NULL && line.id == kept->id && line.digest == kept->digest)) {
            return rc;
        }
        index->has_removed = true;
        rc = change_text(index, TEXT_REMOVE, channel, line.id, err);
        if (rc == 0) {
            rc = run_with(index, LINE_REMOVE, line.id, err);
        }
        if (rc != 0) {
            return rc;
        }
    }
    return 0;
}

static int add_line(struct transcript_index *index, int64_t channel, const struct line *line,
                    const char *text, struct error *err)
{
    bytes_reset(&index->words);
    search_text_words(index->text, text, strlen(text), &index->words);
    const int rc = change_text(index, TEXT_ADD, channel, line->id, err);
    if (rc != 0) {
        return rc;
    }
    (void)sqlite3_bind_int64(index->statements[LINE_ADD], 2, line->digest);
    bind_bytes(index->statements[LINE_ADD], 3, &index->words);
    return run_with(index, LINE_ADD, line->id, err);
}

static int64_t digest_of(const char *text)
{
    uint8_t hash[crypto_generichash_BYTES_MIN];
    (void)crypto_generichash(hash, sizeof(hash), (const uint8_t *)text, strlen(text), NULL, 0);
    return (int64_t)load_le64(hash);
}

static int replace_lines(struct transcript_index *index, const struct numbers *numbers,
                         const struct transcript_range *range, struct error *err)
{
    int64_t next_id = line_id(numbers, range->from_key);
    for (size_t at = 0; at < range->rows.len;) {
        const uint8_t *row = range->rows.data + at;
        const char *text = (const char *)row + sizeof(uint32_t);
        const struct line line = {line_id(numbers, load_le32(row)), digest_of(text)};
        int rc = remove_lines(index, numbers->channel, next_id, line.id + 1, &line, err);
        if (rc == 0) {
            rc = add_line(index, numbers->channel, &line, text, err);
        }
        if (rc < 0) {
            return rc;
        }
        next_id = line.id + 1;
        at += sizeof(uint32_t) + strlen(text) + 1;
    }
    return remove_lines(index, numbers->channel, next_id, line_id(numbers, range->to_key), NULL,
                        err);
}

/* --- Videos --- */

static int begin_change(struct transcript_index *index, const struct transcript_video *video,
                        struct numbers *ret_numbers, struct error *err)
{
    const int rc = search_file_begin(&index->file, index->db, err);
    return rc == 0 ? find_or_add(index, video, ret_numbers, err) : rc;
}

int transcript_index_put(struct transcript_index *index, const struct transcript_video *video,
                         const struct transcript_range *range, struct error *err)
{
    struct numbers numbers = {0};
    int rc = begin_change(index, video, &numbers, err);
    if (rc == 0) {
        rc = replace_lines(index, &numbers, range, err);
    }
    if (rc != 0) {
        return rc;
    }
    (void)sqlite3_bind_int64(index->statements[VIDEO_STAMP], 2, (int64_t)video->stamp);
    return run_with(index, VIDEO_STAMP, numbers.video, err);
}

int transcript_index_remove(struct transcript_index *index, const struct transcript_video *video,
                            struct error *err)
{
    const struct transcript_range nothing = {.to_key = TRANSCRIPT_KEYS_END};
    struct numbers numbers = {0};
    int rc = begin_change(index, video, &numbers, err);
    if (rc == 0) {
        rc = replace_lines(index, &numbers, &nothing, err);
    }
    if (rc == 0) {
        rc = run_with(index, VIDEO_REMOVE, numbers.video, err);
    }
    return rc == 0 ? run_with(index, CHANNEL_REMOVE_IF_EMPTY, numbers.channel, err) : rc;
}

struct video_list {
    struct transcript_video *at;
    size_t n, cap;
};

static int add_video(struct video_list *list, sqlite3_stmt *row, struct error *err)
{
    const char *name = (const char *)sqlite3_column_text(row, 0);
    if (name == NULL || !name_valid(name)) {
        return error_set(err, WEIR_ECORRUPT, "search index: a channel's name is impossible");
    }
    struct transcript_video *grown = grow(list->at, list->n, &list->cap, sizeof(*grown));
    if (grown == NULL) {
        return no_memory(err);
    }
    list->at = grown;
    struct transcript_video *video = &list->at[list->n++];
    text_copy(video->channel, sizeof(video->channel), name);
    video->broadcast = (uint64_t)sqlite3_column_int64(row, 1);
    video->stamp = (uint64_t)sqlite3_column_int64(row, 2);
    return 0;
}

int transcript_index_videos(struct transcript_index *index, struct transcript_video **ret_videos,
                            size_t *ret_n, struct error *err)
{
    sqlite3_stmt *stmt = index->statements[VIDEOS_READ];
    struct video_list list = {0};
    int code = SQLITE_DONE, rc = 0;
    while (rc == 0 && (code = sqlite3_step(stmt)) == SQLITE_ROW) {
        rc = add_video(&list, stmt, err);
    }
    if (rc == 0 && code != SQLITE_DONE) {
        rc = search_db_error(index->db, err);
    }
    (void)sqlite3_reset(stmt);
    if (rc != 0) {
        free(list.at);
        return rc;
    }
    *ret_videos = list.at;
    *ret_n = list.n;
    return 0;
}

/* --- Purges --- */

int transcript_index_begin_purge(struct transcript_index *index, int64_t now_ms,
                                 int64_t interval_ms, struct error *err)
{
    const int rc = transcript_index_commit(index, err);
    return rc == 0 ? search_purge_begin(&index->purge, index->db, now_ms, interval_ms, err) : rc;
}

bool transcript_index_is_purging(const struct transcript_index *index)
{
    return search_purge_is_running(&index->purge);
}

int transcript_index_purge_step(struct transcript_index *index, struct error *err)
{
    return search_purge_step(&index->purge, &index->file, index->db, text_tables, err);
}
