/* Opens the index, and changes its rows. */
#include "nodes/api/search/index_priv.h"

#include <ctype.h>
#include <stdlib.h>
#include <string.h>

#include <sodium.h>

#include "base/crc32c.h"
#include "base/text/strbuf.h"
#include "nodes/site/gate/words.h"

#define MS_BITS         (SEARCH_HASH_BITS / 2)
#define ID_TRIES        65536
#define PROGRESS_OPS    16 /* steps of SQLite between two checks; FTS5 reads a page in a few */
#define WORDS_BYTES_MAX 65536
#define UNLIMITED_PAGES 2048 /* 8 MiB */

const struct search_file_kind search_index_kind = {SEARCH_FILE_NAME, SEARCH_FILE_VERSION};

/* --- Functions for SQL --- */

/* words(TEXT) */
static void words_function(sqlite3_context *context, int n, sqlite3_value **values)
{
    struct search_index *index = sqlite3_user_data(context);
    const char *text = (const char *)sqlite3_value_text(values[0]);
    struct bytes words;
    (void)n;
    if (text == NULL) {
        sqlite3_result_error_nomem(context);
        return;
    }
    bytes_init(&words, WORDS_BYTES_MAX);
    search_text_words(index->text, text, strlen(text), &words);
    if (bytes_error(&words) != 0) {
        sqlite3_result_error_nomem(context);
    } else {
        sqlite3_result_text(context, words.len == 0 ? "" : (const char *)words.data, (int)words.len,
                            SQLITE_TRANSIENT);
    }
    bytes_close(&words);
}

/* learn(WORDS, CHANGE) */
static void learn_function(sqlite3_context *context, int n, sqlite3_value **values)
{
    struct search_index *index = sqlite3_user_data(context);
    const char *words = (const char *)sqlite3_value_text(values[0]);
    (void)n;
    if (words == NULL) {
        sqlite3_result_error_nomem(context);
        return;
    }
    int code = search_words_count(index->words, words, sqlite3_value_int(values[1]));
    if (code != SQLITE_OK) {
        sqlite3_result_error_code(context, code);
    }
}

static int on_progress(void *data)
{
    const struct search_index *index = data;
    return (index->leaving != NULL && atomic_load(index->leaving)) ||
           cpu_limit_is_reached(index->limit);
}

/* --- Opening --- */

static int prepare(struct search_index *index, unsigned from, unsigned to, struct error *err)
{
    for (unsigned i = from; i < to; i++) {
        if (sqlite3_prepare_v3(index->db, search_statements[i], -1, SQLITE_PREPARE_PERSISTENT,
                               &index->statements[i], NULL) != SQLITE_OK) {
            return search_db_error(index->db, err);
        }
    }
    return 0;
}

static int add_functions(struct search_index *index, struct error *err)
{
    const int flags = SQLITE_UTF8 | SQLITE_DETERMINISTIC;
    sqlite3_progress_handler(index->db, PROGRESS_OPS, on_progress, index);
    int rc = search_text_open(index->db, &index->text);
    if (rc != 0) {
        return error_set(err, rc, "search index: SQLite has no FTS5, or no memory is left");
    }
    if (sqlite3_create_function(index->db, "words", 1, flags, index, words_function, NULL, NULL) !=
            SQLITE_OK ||
        sqlite3_create_function(index->db, "learn", 2, SQLITE_UTF8, index, learn_function, NULL,
                                NULL) != SQLITE_OK) {
        return search_db_error(index->db, err);
    }
    return 0;
}

/* For completed tables. */
static int prepare_queries(struct search_index *index, struct error *err)
{
    int rc = search_tables_add_triggers(index->db, err);
    return rc == 0 ? prepare(index, SEARCH_CHANNELS_FIND, SEARCH_STATEMENTS, err) : rc;
}

static int create_database(struct search_index *index, struct error *err)
{
    int rc = search_file_create(&index->file, &index->db, err);
    if (rc == 0) {
        rc = search_index_begin(index, err);
    }
    return rc == 0 ? search_tables_create(index->db, err) : rc;
}

static int set_up(struct search_index *index, struct error *err)
{
    bool is_new = index->state == SEARCH_FILLING;
    int rc = is_new ? create_database(index, err) : search_file_open(&index->file, &index->db, err);
    if (rc == 0) {
        rc = add_functions(index, err);
    }
    if (rc == 0) {
        rc = search_tables_create_temporary(index->db, err);
    }
    if (rc == 0) {
        rc = search_words_open(index->db, &index->words, err);
    }
    if (rc == 0) {
        rc = prepare(index, 0, SEARCH_CHANNELS_FIND, err);
    }
    return rc == 0 && !is_new ? prepare_queries(index, err) : rc;
}

static int index_new(const struct search_file *file, atomic_bool *leaving, bool is_new,
                     struct search_index **ret_index, struct error *err)
{
    struct search_index *index = calloc(1, sizeof(*index));
    if (index == NULL) {
        return error_set(err, WEIR_ENOMEM, "search index: out of memory");
    }
    index->file = *file;
    index->leaving = leaving;
    index->state = is_new ? SEARCH_FILLING : SEARCH_RESUMING;
    index->query_ns = SEARCH_TIME_NS;
    index->unlimited_pages = UNLIMITED_PAGES;
    int rc = set_up(index, err);
    if (rc != 0) {
        search_index_close(index);
        return rc;
    }
    *ret_index = index;
    return 0;
}

int search_index_create(const struct search_file *file, atomic_bool *leaving,
                        struct search_index **ret_index, struct error *err)
{
    return index_new(file, leaving, true, ret_index, err);
}

int search_index_open(const struct search_file *file, atomic_bool *leaving,
                      struct search_index **ret_index, struct error *err)
{
    return index_new(file, leaving, false, ret_index, err);
}

void search_index_close(struct search_index *index)
{
    if (index == NULL) {
        return;
    }
    for (unsigned i = 0; i < SEARCH_STATEMENTS; i++) {
        (void)sqlite3_finalize(index->statements[i]);
    }
    search_words_close(index->words);
    search_text_close(index->text);
    (void)sqlite3_close(index->db);
    free(index);
}

/* --- Transactions --- */

static bool is_in_transaction(const struct search_index *index)
{
    return sqlite3_get_autocommit(index->db) == 0;
}

int search_index_begin(struct search_index *index, struct error *err)
{
    return search_file_begin(&index->file, index->db, err);
}

/* A new index is one transaction, so that each page is written about once. */
int search_index_commit(struct search_index *index, struct error *err)
{
    if (index->state == SEARCH_FILLING) {
        return search_file_limit_growth(&index->file, index->db, err);
    }
    if (!is_in_transaction(index)) {
        return 0;
    }
    int rc = 0;
    for (enum search_statement s = SEARCH_GONE_APPLY; rc == 0 && s <= SEARCH_NEW_CLEAR; s++) {
        rc = search_index_run(index, s, err);
    }
    return rc == 0 ? search_db_run(index->db, "COMMIT", err) : rc;
}

/* The same as search_index_run. *ret_first is the first value of the row, if there is one. */
static int run(struct search_index *index, enum search_statement which, int64_t *ret_first,
               struct error *err)
{
    sqlite3_stmt *stmt = index->statements[which];
    int rc = search_index_begin(index, err);
    if (rc != 0) {
        return rc;
    }
    int code = sqlite3_step(stmt);
    if (code == SQLITE_ROW) {
        *ret_first = sqlite3_column_int64(stmt, 0);
        rc = 1;
    } else if (code != SQLITE_DONE) {
        rc = search_db_error(index->db, err);
    }
    (void)sqlite3_reset(stmt);
    return rc;
}

int search_index_run(struct search_index *index, enum search_statement which, struct error *err)
{
    int64_t first = 0;
    return run(index, which, &first, err);
}

/* --- Rows --- */

struct row {
    enum search_kind kind;
    const char *channel;
    uint64_t number; /* of a broadcast or a clip; 1 for a channel's stream */
    int64_t id;      /* or the first free one behind it */
    char scope[SEARCH_ROW_SCOPE_SIZE];
    crypto_generichash_state content;
};

static const struct {
    enum search_statement same, remove, add;
} statements_of[] = {
    [SEARCH_CHANNEL] = {SEARCH_CHANNEL_SAME, SEARCH_CHANNEL_REMOVE, SEARCH_CHANNEL_ADD},
    [SEARCH_BROADCAST] = {SEARCH_BROADCAST_SAME, SEARCH_BROADCAST_REMOVE, SEARCH_BROADCAST_ADD},
    [SEARCH_CLIP] = {SEARCH_CLIP_SAME, SEARCH_CLIP_REMOVE, SEARCH_CLIP_ADD},
};

static sqlite3_stmt *bind_key(struct search_index *index, enum search_statement which,
                              const struct row *row)
{
    sqlite3_stmt *stmt = index->statements[which];
    (void)sqlite3_bind_text(stmt, 1, row->channel, -1, SQLITE_STATIC);
    (void)sqlite3_bind_int64(stmt, 2, (int64_t)row->number);
    return stmt;
}

static void digest_number(struct row *row, int64_t number)
{
    uint8_t bytes[8];
    store_le64(bytes, (uint64_t)number);
    (void)crypto_generichash_update(&row->content, bytes, sizeof(bytes));
}

static void row_begin(struct row *row, uint32_t reach)
{
    search_scope_of(reach, row->channel, row->scope);
    row->id |= reach != FINDABLE_BY_ALL ? SEARCH_PROTECTED : 0;
    (void)crypto_generichash_init(&row->content, NULL, 0, crypto_generichash_BYTES_MIN);
    digest_number(row, row->id);
}

/* These two set a parameter of the kind's ADD. `text` may be NULL. */
static void row_text(struct search_index *index, struct row *row, int at, const char *text)
{
    const char *content = text != NULL ? text : "";
    (void)sqlite3_bind_text(index->statements[statements_of[row->kind].add], at, text, -1,
                            SQLITE_STATIC);
    (void)crypto_generichash_update(&row->content, (const uint8_t *)content, strlen(content) + 1);
}

static void row_number(struct search_index *index, struct row *row, int at, int64_t number)
{
    (void)sqlite3_bind_int64(index->statements[statements_of[row->kind].add], at, number);
    digest_number(row, number);
}

static int row_remove(struct search_index *index, const struct row *row, struct error *err)
{
    enum search_statement which = statements_of[row->kind].remove;
    (void)bind_key(index, which, row);
    return search_index_run(index, which, err);
}

/* Advances row->id to the first free one. */
static int row_add(struct search_index *index, struct row *row, int64_t digest, struct error *err)
{
    enum search_statement which = statements_of[row->kind].add;
    sqlite3_stmt *stmt = bind_key(index, which, row);
    (void)sqlite3_bind_int64(stmt, 3, digest);
    for (unsigned i = 0; i < ID_TRIES; i++, row->id++) {
        (void)sqlite3_bind_int64(stmt, sqlite3_bind_parameter_count(stmt), row->id);
        int rc = search_index_run(index, which, err);
        if (rc != 0 || sqlite3_changes(index->db) > 0) {
            return rc;
        }
    }
    return error_set(err, WEIR_ETOOBIG, "search index: no id is free");
}

static int row_mark_seen(struct search_index *index, const struct row *row, struct error *err)
{
    if (index->state != SEARCH_RESUMING || row->id >= SEARCH_NOT_LIVE) {
        return 0;
    }
    (void)sqlite3_bind_int64(index->statements[SEARCH_SEEN_ADD], 1, row->id);
    return search_index_run(index, SEARCH_SEEN_ADD, err);
}

static int row_put(struct search_index *index, struct row *row, struct error *err)
{
    uint8_t hash[crypto_generichash_BYTES_MIN];
    (void)crypto_generichash_final(&row->content, hash, sizeof(hash));
    int64_t digest = (int64_t)load_le64(hash);
    enum search_statement same = statements_of[row->kind].same;
    (void)sqlite3_bind_int64(bind_key(index, same, row), 3, digest);
    int rc = run(index, same, &row->id, err);
    if (rc == 0) {
        rc = row_remove(index, row, err);
    }
    if (rc == 0) {
        rc = row_add(index, row, digest, err);
    }
    return rc < 0 ? rc : 0;
}

static int64_t hash_of(const char *name, uint64_t id)
{
    uint64_t hash = (id ^ 14695981039346656037u) * 1099511628211u;
    for (; *name != '\0'; name++) {
        hash = (hash ^ (uint8_t)*name) * 1099511628211u;
    }
    return (int64_t)(hash >> (64 - SEARCH_HASH_BITS));
}

static int64_t map_key_of(const struct row *row)
{
    uint8_t number[8];
    store_le64(number, row->number);
    return crc32c(crc32c(0, row->channel, strlen(row->channel)), number, sizeof(number));
}

/* --- Channels --- */

bool search_language_key(const char *language, unsigned n_parts,
                         char ret_key[ACCOUNT_LANGUAGE_MAX + 1])
{
    unsigned part = 1;
    size_t len = 0;
    for (; len < ACCOUNT_LANGUAGE_MAX && language[len] != '\0'; len++) {
        if (language[len] == '-' && part++ == n_parts) {
            break;
        }
        ret_key[len] = (char)tolower((uint8_t)language[len]);
    }
    ret_key[len] = '\0';
    return len > 0 && part >= n_parts;
}

/* Spellings that differ only in letter case or blanks are one category. */
static int bind_category_id(sqlite3_stmt *stmt, int at, const char *category, struct error *err)
{
    uint8_t hash[crypto_generichash_BYTES_MIN];
    char *normal = words_normal(category);
    if (normal == NULL) {
        return error_set(err, WEIR_ENOMEM, "search index: out of memory");
    }
    if (normal[0] == '\0') {
        (void)sqlite3_bind_null(stmt, at);
    } else {
        (void)crypto_generichash(hash, sizeof(hash), (uint8_t *)normal, strlen(normal), NULL, 0);
        (void)sqlite3_bind_int64(stmt, at, (int64_t)(load_le64(hash) % SEARCH_NOT_LIVE));
    }
    free(normal);
    return 0;
}

/* Only public rows count for categories and languages. */
static int put_channel_row(struct search_index *index, const struct search_channel *channel,
                           bool is_stream, struct error *err)
{
    const struct account_channel *c = &channel->account;
    const enum findable_reach reach = is_stream ? channel->stream_reach : channel->reach;
    const bool is_public = reach == FINDABLE_BY_ALL;
    const bool has_title = is_stream || channel->stream_reach == FINDABLE_BY_ALL;
    const char *category = has_title ? c->category : "", *spoken = is_public ? c->language : "";
    char language[ACCOUNT_LANGUAGE_MAX + 1], dialect[ACCOUNT_LANGUAGE_MAX + 1];
    char tags[ACCOUNT_TAGS_MAX * (ACCOUNT_TAG_MAX + 1) + 1] = "";
    struct strbuf b = strbuf_over(tags, sizeof(tags));
    for (uint32_t i = 0; has_title && i < c->n_tags; i++) {
        strbuf_printf(&b, "%s ", c->tags[i]);
    }
    struct row row = {.kind = SEARCH_CHANNEL, .channel = c->name, .number = is_stream};
    row.id = (channel->live ? 0 : SEARCH_NOT_LIVE) + (c->created_ms / 1000 << SEARCH_HASH_BITS) +
             hash_of(c->name, 0);
    row_begin(&row, reach);
    row_text(index, &row, 4, c->owner);
    row_number(index, &row, 5, channel->partition);
    row_text(index, &row, 6, search_language_key(spoken, 1, language) ? language : NULL);
    row_text(index, &row, 7, search_language_key(spoken, 2, dialect) ? dialect : NULL);
    row_text(index, &row, 9, channel->display_name);
    row_text(index, &row, 10, has_title ? c->title : "");
    row_text(index, &row, 11, category);
    row_text(index, &row, 12, channel->shown_name);
    row_text(index, &row, 13, tags);
    row_text(index, &row, 14, c->description);
    row_text(index, &row, 15, row.scope);
    row_number(index, &row, 16, map_key_of(&row));
    int rc =
        bind_category_id(index->statements[SEARCH_CHANNEL_ADD], 8, is_public ? category : "", err);
    if (rc == 0) {
        rc = row_put(index, &row, err);
    }
    return rc == 0 ? row_mark_seen(index, &row, err) : rc;
}

static int remove_channel_row(struct search_index *index, const char *name, bool is_stream,
                              struct error *err)
{
    const struct row row = {.kind = SEARCH_CHANNEL, .channel = name, .number = is_stream};
    return row_remove(index, &row, err);
}

int search_index_channel(struct search_index *index, const struct search_channel *channel,
                         struct error *err)
{
    int rc = put_channel_row(index, channel, false, err);
    if (rc != 0) {
        return rc;
    }
    if (channel->stream_reach == FINDABLE_BY_ALL) {
        return remove_channel_row(index, channel->account.name, true, err);
    }
    return put_channel_row(index, channel, true, err);
}

int search_index_remove_channel(struct search_index *index, const char *name, struct error *err)
{
    int rc = remove_channel_row(index, name, false, err);
    return rc == 0 ? remove_channel_row(index, name, true, err) : rc;
}

int search_index_remove_channels_of(struct search_index *index, const char *owner,
                                    struct error *err)
{
    (void)sqlite3_bind_text(index->statements[SEARCH_OWNER_REMOVE], 1, owner, -1, SQLITE_STATIC);
    return search_index_run(index, SEARCH_OWNER_REMOVE, err);
}

/* --- Broadcasts and clips --- */

static int64_t newest_first(int64_t ms)
{
    return (SEARCH_END_S - ms / 1000) << SEARCH_HASH_BITS;
}

static int video_put(struct search_index *index, struct row *row, uint32_t partition,
                     struct error *err)
{
    sqlite3_stmt *listed = bind_key(index, SEARCH_LISTED_SET, row);
    (void)sqlite3_bind_int(listed, 3, (int)row->kind);
    (void)sqlite3_bind_int64(listed, 4, partition);
    int rc = search_index_run(index, SEARCH_LISTED_SET, err);
    return rc == 0 ? row_put(index, row, err) : rc;
}

static int video_remove(struct search_index *index, const struct row *row, struct error *err)
{
    (void)sqlite3_bind_int(bind_key(index, SEARCH_LISTED_REMOVE, row), 3, (int)row->kind);
    int rc = search_index_run(index, SEARCH_LISTED_REMOVE, err);
    return rc == 0 ? row_remove(index, row, err) : rc;
}

int search_index_broadcast(struct search_index *index, const struct search_broadcast *b,
                           struct error *err)
{
    struct row row = {.kind = SEARCH_BROADCAST, .channel = b->channel, .number = b->id};
    /* Uploads of one second keep their order. */
    row.id = newest_first(b->started_ms) + ((999 - b->started_ms % 1000) << MS_BITS) +
             (hash_of(b->channel, b->id) >> MS_BITS);
    const bool is_older = search_date_ms(b->started_ms, b->date_ms) != b->started_ms;
    const int64_t dated_id =
        is_older ? newest_first(b->date_ms) + hash_of(b->channel, b->id) : row.id;
    const int64_t distance = dated_id - row.id;
    row_begin(&row, b->reach);
    row_text(index, &row, 4, b->title);
    row_text(index, &row, 5, b->category);
    row_number(index, &row, 6, b->started_ms);
    row_number(index, &row, 7, b->duration_ms);
    row_number(index, &row, 8, b->has_thumbnail);
    row_text(index, &row, 9, row.scope);
    row_number(index, &row, 10, b->date_ms);
    row_text(index, &row, 11, b->thumbnail_query);
    row_text(index, &row, 12, b->description != NULL ? b->description : "");
    row_text(index, &row, 13, b->chapters != NULL ? b->chapters : "");
    row_number(index, &row, 14, distance);
    row_number(index, &row, 15, map_key_of(&row));
    return video_put(index, &row, b->partition, err);
}

int search_index_remove_broadcast(struct search_index *index, const char *channel, uint64_t id,
                                  struct error *err)
{
    const struct row row = {.kind = SEARCH_BROADCAST, .channel = channel, .number = id};
    return video_remove(index, &row, err);
}

int search_index_clip(struct search_index *index, const struct search_clip *clip, struct error *err)
{
    struct row row = {.kind = SEARCH_CLIP, .channel = clip->channel, .number = clip->id};
    row.id = newest_first(clip->created_ms) + hash_of(clip->channel, clip->id);
    row_begin(&row, clip->reach);
    row_text(index, &row, 4, clip->title);
    row_text(index, &row, 5, clip->json);
    row_text(index, &row, 6, row.scope);
    return video_put(index, &row, clip->partition, err);
}

int search_index_remove_clip(struct search_index *index, const char *channel, uint64_t id,
                             struct error *err)
{
    const struct row row = {.kind = SEARCH_CLIP, .channel = channel, .number = id};
    return video_remove(index, &row, err);
}

int search_index_restart(struct search_index *index, uint32_t partition, struct error *err)
{
    (void)sqlite3_bind_int64(index->statements[SEARCH_BOOKMARK_REMOVE], 1, partition);
    int rc = search_index_run(index, SEARCH_BOOKMARK_REMOVE, err);
    if (rc != 0) {
        return rc;
    }
    (void)sqlite3_bind_int64(index->statements[SEARCH_PASS_BEGIN], 1, partition);
    return search_index_run(index, SEARCH_PASS_BEGIN, err);
}

int search_index_restart_clips(struct search_index *index, const char *channel, struct error *err)
{
    (void)sqlite3_bind_text(index->statements[SEARCH_CLIPS_OUTDATE], 1, channel, -1, SQLITE_STATIC);
    return search_index_run(index, SEARCH_CLIPS_OUTDATE, err);
}

int search_index_sweep(struct search_index *index, uint32_t partition, struct error *err)
{
    int rc = 0;
    for (enum search_statement s = SEARCH_BROADCASTS_SWEEP; rc == 0 && s <= SEARCH_LISTED_SWEEP;
         s++) {
        (void)sqlite3_bind_int64(index->statements[s], 1, partition);
        rc = search_index_run(index, s, err);
    }
    return rc;
}

/* --- Completing --- */

static int complete_new(struct search_index *index, struct error *err)
{
    int rc = search_tables_complete(index->db, err);
    if (rc == 0) {
        rc = search_db_run(index->db, "COMMIT", err);
    }
    if (rc == 0) {
        rc = search_file_complete(&index->file, index->db, err);
    }
    return rc == 0 ? prepare_queries(index, err) : rc;
}

/* A channel whose new id is taken tries the next one. */
static int end_unseen_streams(struct search_index *index, struct error *err)
{
    for (int i = 0; i < ID_TRIES; i++) {
        int rc = search_index_run(index, SEARCH_LIVE_UNSEEN, err);
        if (rc <= 0) {
            return rc;
        }
        (void)sqlite3_bind_int(index->statements[SEARCH_LIVE_END], 1, i);
        rc = search_index_run(index, SEARCH_LIVE_END, err);
        if (rc != 0) {
            return rc;
        }
    }
    return error_set(err, WEIR_ETOOBIG, "search index: no id is free");
}

static int complete_opened(struct search_index *index, struct error *err)
{
    int rc = end_unseen_streams(index, err);
    if (rc == 0) {
        rc = search_db_run(index->db, "DELETE FROM seen", err);
    }
    return rc == 0 ? search_index_commit(index, err) : rc;
}

int search_index_complete(struct search_index *index, struct error *err)
{
    int rc =
        index->state == SEARCH_FILLING ? complete_new(index, err) : complete_opened(index, err);
    index->state = SEARCH_COMPLETED;
    return rc;
}
