/* The file of the search index. The input changes a copy of the golden file, which is then used as
 * at a node's start. Its first byte chooses how:
 *
 *   even  damage: le16 bytes to cut off, then pairs of a be24 place and a byte to XOR there.
 *         Each answer is an error, or that of the golden file.
 *   odd   values with right checksums: a column, a length and a value, repeatedly.
 *         Any answer is allowed. */
#include <limits.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/param.h>
#include <unistd.h>

#include "base/env_loop.h"
#include "base/system/files.h"
#include "nodes/api/search/index.h"
#include "nodes/services/directory/bookmark.h"

#define COUNT(array) (sizeof(array) / sizeof((array)[0]))
#define VALUES_MAX   16
#define NOW_MS       1800000000000

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

static const char *const queries[] = {"lantern", "lantren", "papreboats", "games", "tides calm"};
static const char *const columns[][2] = {
    {"channel", "id"},          {"channel", "name"},
    {"channel", "category_id"}, {"channel", "display_name"},
    {"channel", "title"},       {"channel", "title_words"},
    {"channel", "name_words"},  {"channel", "category_words"},
    {"category", "words"},      {"category", "n_live"},
    {"broadcast", "channel"},   {"broadcast", "broadcast"},
    {"broadcast", "title"},     {"broadcast", "title_words"},
    {"clip", "channel"},        {"clip", "json"},
    {"word", "text"},           {"word", "n"},
    {"position", "topic"},      {"position", "next"},
    {"state", "removals"},      {"state", "purged_ms"},
    {"bookmark", "part"},       {"bookmark", "data"},
};

static char folder[] = "/tmp/weir-fuzz-XXXXXX";
static struct env_loop *loop;
static struct search_file file = {.kind = &search_index_kind, .folder = folder};
static struct bytes golden;
static json_t *right_answers[COUNT(queries)];

static void require(bool condition)
{
    if (!condition) {
        abort();
    }
}

static void write_file(const uint8_t *data, size_t len)
{
    char path[PATH_MAX];
    (void)snprintf(path, sizeof(path), "%s/" SEARCH_FILE_NAME, folder);
    require(search_file_delete(&file, NULL) == 0);
    FILE *out = fopen(path, "we");
    require(out != NULL && fwrite(data, 1, len, out) == len && fclose(out) == 0);
}

/* --- Using it --- */

static void ask(struct search_index *index, bool must_be_right)
{
    const struct search_language_page page = {.language = "pt"};
    const struct search_position now = {.cluster_id = UINT64_MAX - 1, .accounts = {2, {99, 99}}};
    struct search_position stored;
    const char *reason = NULL;
    json_t *names = NULL;
    if (search_index_position(index, &stored, NULL) == 0) {
        (void)search_position_fit(&stored, &now, &now, &reason);
    }
    for (size_t i = 0; i < COUNT(queries); i++) {
        json_t *answer = NULL;
        struct search_query query = {.limit = 10, .suggests = true, .scopes = SEARCH_ALL_SCOPES};
        (void)snprintf(query.text, sizeof(query.text), "%s", queries[i]);
        int rc = search_index_query(index, &query, &answer, NULL);
        if (right_answers[i] == NULL) {
            require(rc == 0);
            right_answers[i] = json_incref(answer);
        }
        require(rc != 0 || !must_be_right || json_equal(answer, right_answers[i]));
        json_decref(answer);
    }
    (void)search_index_names(index, &page, 10, &names, NULL);
    json_decref(names);
}

static void read_bookmarks(struct search_index *index)
{
    static struct directory_bookmarks bookmarks;
    (void)search_index_bookmarks(index, &bookmarks, NULL);
    for (size_t p = 0; p < COUNT(bookmarks.of); p++) {
        weir__directory_bookmark__free_unpacked(bookmark_unpack(bookmarks.of[p]), NULL);
    }
    directory_bookmarks_clear(&bookmarks);
}

static void change(struct search_index *index)
{
    const struct search_channel channel = {.account = {.name = "tides", .title = "Night Lantern"}};
    if (search_index_channel(index, &channel, NULL) != 0 ||
        search_index_restart(index, 0, NULL) != 0 || search_index_sweep(index, 0, NULL) != 0 ||
        search_index_complete(index, NULL) != 0 || search_index_commit(index, NULL) != 0) {
        return;
    }
    int rc = search_index_begin_purge(index, NOW_MS, 1000, NULL);
    while (rc == 0 && search_index_is_purging(index)) {
        rc = search_index_purge_step(index, NULL);
    }
}

static void use(bool must_be_right)
{
    struct search_index *index = NULL;
    if (search_index_open(&file, NULL, &index, NULL) == 0) {
        ask(index, must_be_right);
        read_bookmarks(index);
        change(index);
        search_index_close(index);
    }
}

/* --- Changing it --- */

static void write_damaged(struct cursor *input)
{
    struct bytes copy;
    size_t cut = cursor_le16(input);
    bytes_init(&copy, golden.len);
    bytes_put(&copy, golden.data, golden.len);
    require(bytes_error(&copy) == 0);
    while (cursor_left(input) >= 4) {
        size_t at = cursor_be24(input) % copy.len;
        copy.data[at] ^= cursor_u8(input);
    }
    write_file(copy.data, copy.len - MIN(cut, copy.len));
    bytes_close(&copy);
}

/* Eight bytes are a number, none are NULL, and others are a text. */
static void set_column(sqlite3 *db, size_t column, const uint8_t *value, size_t len)
{
    char sql[96];
    sqlite3_stmt *stmt = NULL;
    (void)snprintf(sql, sizeof(sql), "UPDATE OR IGNORE %s SET %s = ?1", columns[column][0],
                   columns[column][1]);
    require(sqlite3_prepare_v2(db, sql, -1, &stmt, NULL) == SQLITE_OK);
    if (len == sizeof(int64_t)) {
        (void)sqlite3_bind_int64(stmt, 1, (int64_t)load_le64(value));
    } else if (len > 0) {
        (void)sqlite3_bind_text(stmt, 1, (const char *)value, (int)len, SQLITE_STATIC);
    }
    (void)sqlite3_step(stmt);
    (void)sqlite3_finalize(stmt);
}

static void write_values(struct cursor *input)
{
    sqlite3 *db = NULL;
    write_file(golden.data, golden.len);
    require(search_file_open(&file, &db, NULL) == 0);
    require(search_db_run(db, "PRAGMA synchronous = OFF", NULL) == 0);
    for (unsigned i = 0; i < VALUES_MAX && cursor_left(input) >= 2; i++) {
        size_t column = cursor_u8(input) % COUNT(columns), len = cursor_u8(input);
        len = MIN(len, cursor_left(input));
        set_column(db, column, cursor_take(input, len), len);
    }
    (void)sqlite3_close(db);
}

static void stop(void)
{
    (void)search_file_delete(&file, NULL);
    (void)rmdir(folder);
    env_loop_free(loop);
}

static void start(void)
{
    char path[64];
    (void)snprintf(path, sizeof(path), "tests/golden/search/index-v%d.db", SEARCH_FILE_VERSION);
    require(mkdtemp(folder) != NULL && env_loop_new(&loop, NULL) == 0 && atexit(stop) == 0);
    file.env = env_loop_env(loop);
    bytes_init(&golden, 1U << 20);
    require(file_read_whole(file.env, path, &golden, NULL) == 0);
    write_file(golden.data, golden.len);
    use(true);
    require(right_answers[0] != NULL);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    struct cursor input;
    if (loop == NULL) {
        start();
    }
    cursor_init(&input, data, size);
    bool is_damage = cursor_u8(&input) % 2 == 0;
    if (is_damage) {
        write_damaged(&input);
    } else {
        write_values(&input);
    }
    use(is_damage);
    return 0;
}
