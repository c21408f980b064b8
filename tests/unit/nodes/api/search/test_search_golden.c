/* A stored search index of the present version is resumed as it is. So a new index of the same rows
 * must have the same tables and words; else SEARCH_FILE_VERSION must grow, with a new file. */
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/crc32c.h"
#include "base/system/files.h"
#include "indexed.h"

#define CONTENT_SIZE (SEARCH_PAGE_SIZE - 4)

static const struct search_position position = {
    .cluster_id = UINT64_MAX - 1, .accounts = {2, {70, INT64_C(1) << 32}}, .private = {1, {9}}};

static uint8_t bookmark[] = {1, 0, 2};

/* --- The rows --- */

static void put_in_language(const struct entry *e, const char *language, uint32_t partition)
{
    struct search_channel c = channel_of(e);
    c.account.created_ms = START_MS + partition;
    c.partition = partition;
    (void)snprintf(c.account.language, sizeof(c.account.language), "%s", language);
    (void)snprintf(c.shown_name, sizeof(c.shown_name), "%s", e->live ? "Gezeiten" : "");
    assert_int_equal(search_index_channel(search, &c, NULL), 0);
}

static void put_rows(void)
{
    const struct search_clip clip = {.channel = "tides",
                                     .id = 5,
                                     .created_ms = START_MS,
                                     .title = "Lantern falls",
                                     .json = "{\"title\":\"Lantern falls\"}"};
    put_in_language(&(struct entry){"tides", "Lantern Tides", "Games", "calm", "By the sea", true},
                    "pt-BR", 0);
    put_in_language(&(struct entry){"paper_boats", "Café Straße 東京", "Crafts", NULL, NULL, false},
                    "fi", 1);
    const struct search_broadcast hidden = {.channel = "tides",
                                            .id = 2,
                                            .reach = FINDABLE_BY_MEMBERS,
                                            .title = "Lantern lesson",
                                            .description = "Knots",
                                            .chapters = "Start\nBowline\n"};
    assert_int_equal(search_index_broadcast(search, &hidden, NULL), 0);
    const struct search_broadcast dated = {.channel = "tides",
                                           .id = 3,
                                           .title = "Regatta",
                                           .started_ms = START_MS,
                                           .date_ms = START_MS / 2};
    assert_int_equal(search_index_broadcast(search, &dated, NULL), 0);
    put_broadcast("tides", 1, "The lantern harbour");
    assert_int_equal(search_index_clip(search, &clip, NULL), 0);
    complete();
    assert_int_equal(search_index_set_position(search, &position, NULL), 0);
    const ProtobufCBinaryData bytes = {sizeof(bookmark), bookmark};
    assert_int_equal(search_index_set_bookmark(search, 7, bytes, NULL), 0);
    assert_int_equal(search_index_commit(search, NULL), 0);
}

/* --- Files --- */

static const char *golden_path(void)
{
    static char path[64];
    (void)snprintf(path, sizeof(path), "tests/golden/search/index-v%d.db", SEARCH_FILE_VERSION);
    return path;
}

static const char *own_path(void)
{
    static char path[PATH_MAX];
    (void)snprintf(path, sizeof(path), "%s/" SEARCH_FILE_NAME, file.folder);
    return path;
}

static struct bytes read_file(const char *path)
{
    struct bytes content;
    bytes_init(&content, 1U << 20);
    assert_int_equal(file_read_whole(file.env, path, &content, NULL), 0);
    return content;
}

static void copy_file(const char *from, const char *to)
{
    struct bytes content = read_file(from);
    FILE *out = fopen(to, "we");
    assert_non_null(out);
    assert_int_equal(fwrite(content.data, 1, content.len, out), content.len);
    assert_int_equal(fclose(out), 0);
    bytes_close(&content);
}

static void open_golden(void)
{
    search_index_close(search);
    search = NULL;
    copy_file(golden_path(), own_path());
    assert_int_equal(search_index_open(&file, NULL, &search, NULL), 0);
}

static int put_row(void *out, int n, char **values, char **names)
{
    for (int i = 0; i < n; i++) {
        bytes_printf(out, "%s=%s\n", names[i], values[i] != NULL ? values[i] : "NULL");
    }
    return 0;
}

/* As text. It leaves out FTS5's own tables, which depend on SQLite's version. */
static struct bytes describe(void)
{
    static const char sql[] =
        "SELECT sql FROM main.sqlite_master WHERE name NOT GLOB '*_text_*' ORDER BY name;"
        "SELECT * FROM channel; SELECT * FROM category; SELECT * FROM broadcast;"
        "SELECT * FROM clip; SELECT * FROM word; SELECT * FROM position; SELECT * FROM state;"
        "SELECT * FROM listed; SELECT part, hex(data) FROM bookmark";
    struct bytes text;
    bytes_init(&text, 1U << 20);
    assert_int_equal(sqlite3_exec(search->db, sql, put_row, &text, NULL), SQLITE_OK);
    bytes_put_u8(&text, '\0');
    assert_int_equal(bytes_error(&text), 0);
    return text;
}

/* --- Tests --- */

static void new_index__has_the_tables_and_words_of_the_golden_file(void **state)
{
    (void)state;
    put_rows();
    struct bytes fresh = describe();
    if (getenv("WEIR_WRITE_GOLDEN") != NULL) {
        search_index_close(search);
        search = NULL;
        copy_file(own_path(), golden_path());
    }
    open_golden();
    struct bytes golden = describe();
    assert_string_equal((const char *)fresh.data, (const char *)golden.data);
    bytes_close(&fresh);
    bytes_close(&golden);
}

static void golden_file__is_resumed_and_answers(void **state)
{
    const struct search_language_page page = {.language = "pt"};
    struct search_position stored;
    json_t *names = NULL;
    (void)state;
    open_golden();
    assert_int_equal(search_index_position(search, &stored, NULL), 0);
    assert_true(search_position_equals(&stored, &position));
    finds("lantern", "tides ");
    assert_string_equal(all("broadcasts", "title"), "The lantern harbour ");
    assert_string_equal(all("clips", "title"), "Lantern falls ");
    finds("gezeiten", "tides ");
    finds("cafe 東京", "paper_boats ");
    means("lantren", "Lantern Tides");
    assert_int_equal(search_index_names(search, &page, 10, &names, NULL), 0);
    assert_int_equal(json_array_size(names), 1);
    assert_string_equal(json_string_value(json_array_get(names, 0)), "tides");
    json_decref(names);
    put_rows();
    assert_int_equal(search_index_remove_channel(search, "tides", NULL), 0);
    finds("lantern", "");
}

static void bookmark__is_stored_until_its_partition_restarts(void **state)
{
    static struct directory_bookmarks stored;
    (void)state;
    open_golden();
    assert_int_equal(search_index_bookmarks(search, &stored, NULL), 0);
    assert_int_equal(stored.of[7].len, sizeof(bookmark));
    assert_memory_equal(stored.of[7].data, bookmark, sizeof(bookmark));
    directory_bookmarks_clear(&stored);
    assert_int_equal(search_index_restart(search, 7, NULL), 0);
    assert_int_equal(search_index_bookmarks(search, &stored, NULL), 0);
    assert_int_equal(stored.of[7].len, 0);
}

static void golden_file__has_the_documented_checksums(void **state)
{
    (void)state;
    struct bytes db = read_file(golden_path());
    assert_true(db.len > 0 && db.len % SEARCH_PAGE_SIZE == 0);
    for (size_t at = 0; at < db.len; at += SEARCH_PAGE_SIZE) {
        uint8_t number[4];
        store_le32(number, (uint32_t)(at / SEARCH_PAGE_SIZE));
        uint32_t crc = crc32c(crc32c(0, number, sizeof(number)), db.data + at, CONTENT_SIZE);
        assert_int_equal(load_le32(db.data + at + CONTENT_SIZE), crc);
    }
    bytes_close(&db);
}

static void file_of_earlier_version__is_refused(void **state)
{
    (void)state;
    search_index_close(search);
    search = NULL;
    copy_file("tests/golden/search/index-v1.db", own_path());
    assert_int_equal(search_index_open(&file, NULL, &search, NULL), WEIR_EVERSION);
    copy_file("tests/golden/search/index-v3.db", own_path());
    assert_int_equal(search_index_open(&file, NULL, &search, NULL), WEIR_EVERSION);
    copy_file("tests/golden/search/index-v2.db", own_path());
    assert_int_equal(search_index_open(&file, NULL, &search, NULL), WEIR_EVERSION);
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, setup, teardown)

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(new_index__has_the_tables_and_words_of_the_golden_file),
        TEST(golden_file__is_resumed_and_answers),
        TEST(golden_file__has_the_documented_checksums),
        TEST(bookmark__is_stored_until_its_partition_restarts),
        TEST(file_of_earlier_version__is_refused),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
