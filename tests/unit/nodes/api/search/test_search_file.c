/* The search index on disk: restarts, crashes, damage, failing disks and erasure. */
#include <errno.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "base/system/files.h"
#include "indexed.h"

#define DAY_MS (86400 * SECOND_MS)

static const struct search_position position = {
    .cluster_id = UINT64_MAX - 1, .accounts = {2, {70, 80}}, .private = {1, {9}}};

/* --- Files --- */

static const char *path_of(const char *suffix)
{
    static char path[PATH_MAX];
    (void)snprintf(path, sizeof(path), "%s/" SEARCH_FILE_NAME "%s", file.folder, suffix);
    return path;
}

static struct bytes read_file(const char *suffix)
{
    struct bytes content;
    bytes_init(&content, 64u << 20);
    assert_int_equal(file_read_whole(file.env, path_of(suffix), &content, NULL), 0);
    return content;
}

static void write_file(const char *suffix, const uint8_t *data, size_t len)
{
    FILE *out = fopen(path_of(suffix), "we");
    assert_non_null(out);
    assert_int_equal(fwrite(data, 1, len, out), len);
    assert_int_equal(fclose(out), 0);
}

static bool files_have(const char *text)
{
    struct bytes db = read_file(""), log = read_file("-wal");
    bool has = memmem(db.data, db.len, text, strlen(text)) != NULL ||
               (log.len > 0 && memmem(log.data, log.len, text, strlen(text)) != NULL);
    bytes_close(&db);
    bytes_close(&log);
    return has;
}

static void close_index(void)
{
    search_index_close(search);
    search = NULL;
}

static int reopen(void)
{
    close_index();
    return search_index_open(&file, NULL, &search, NULL);
}

static void commit(void)
{
    assert_int_equal(search_index_commit(search, NULL), 0);
}

static void fill(void)
{
    put_channel(&(struct entry){"tides", "Lantern Tides", "Games", NULL, NULL, false});
    complete();
    assert_int_equal(search_index_set_position(search, &position, NULL), 0);
    commit();
}

static void has_position(const struct search_position *expected)
{
    struct search_position stored;
    assert_int_equal(search_index_position(search, &stored, NULL), 0);
    assert_true(search_position_equals(&stored, expected));
}

/* --- Starting again --- */

static void opened_index__has_its_rows_words_and_position(void **state)
{
    (void)state;
    fill();
    assert_int_equal(reopen(), 0);
    has_position(&position);
    complete();
    finds("lantern", "tides ");
    means("lantren", "Lantern Tides");
    put_channel(&(struct entry){"tides", "Paper Boats", "Games", NULL, NULL, false});
    finds("lantern", "");
    means("papre", "Paper Boats");
}

static void crash__keeps_the_last_commit_with_its_position(void **state)
{
    struct search_position later = position;
    (void)state;
    fill();
    put_channel(&(struct entry){"boats", "Paper Boats", NULL, NULL, NULL, false});
    later.accounts.next[1]++;
    assert_int_equal(search_index_set_position(search, &later, NULL), 0);
    commit();
    struct bytes db = read_file(""), log = read_file("-wal");
    for (size_t torn = 0; torn <= 1; torn++) {
        close_index();
        write_file("", db.data, db.len);
        write_file("-wal", log.data, log.len - torn);
        assert_int_equal(reopen(), 0);
        has_position(torn ? &position : &later);
        complete();
        finds("paper", torn ? "" : "boats ");
    }
    bytes_close(&db);
    bytes_close(&log);
}

static void put_clip(uint64_t id, const char *title)
{
    struct search_clip clip = {.channel = "tides", .id = id, .created_ms = START_MS};
    (void)snprintf(clip.title, sizeof(clip.title), "%s", title);
    (void)snprintf(clip.json, sizeof(clip.json), "{\"title\":\"%s\"}", title);
    assert_int_equal(search_index_clip(search, &clip, NULL), 0);
}

static void opened_index__drops_what_the_directory_no_longer_has(void **state)
{
    struct search_channel ended = channel_of(&(struct entry){"ended", "Chess", "Go", .live = true});
    struct search_channel runs = channel_of(&(struct entry){"runs", "Chess", "Go", .live = true});
    (void)state;
    assert_int_equal(search_index_channel(search, &ended, NULL), 0);
    assert_int_equal(search_index_channel(search, &runs, NULL), 0);
    put_broadcast("tides", 1, "Chess kept");
    put_broadcast("tides", 2, "Chess deleted");
    put_clip(1, "Chess deleted");
    put_clip(2, "Chess kept");
    fill();
    assert_int_equal(reopen(), 0);
    assert_int_equal(search_index_channel(search, &runs, NULL), 0);
    assert_int_equal(search_index_restart(search, 0, NULL), 0);
    put_broadcast("tides", 1, "Chess kept");
    put_clip(2, "Chess kept");
    assert_int_equal(search_index_sweep(search, 1, NULL), 0);
    ask("deleted");
    assert_string_equal(all("broadcasts", "title"), "Chess deleted ");
    assert_int_equal(search_index_sweep(search, 0, NULL), 0);
    complete();
    finds("chess", "runs ended ");
    assert_string_equal(all("broadcasts", "title"), "Chess kept ");
    assert_string_equal(all("clips", "title"), "Chess kept ");
    ask("go");
    json_t *category = json_array_get(json_object_get(answer, "categories"), 0);
    assert_int_equal(json_integer_value(json_object_get(category, "channels")), 1);
    assert_int_equal(search_index_channel(search, &ended, NULL), 0);
    finds("chess", "ended runs ");
}

static void unchanged_row__is_not_written(void **state)
{
    (void)state;
    fill();
    put_broadcast("tides", 1, "The harbour");
    int n_changes = sqlite3_total_changes(search->db);
    put_broadcast("tides", 1, "The harbour");
    assert_int_equal(sqlite3_total_changes(search->db), n_changes);
}

static void stored_position__is_judged_against_the_views(void **state)
{
    static const struct {
        int64_t heard_from, now, now_private;
        enum search_fit fit;
    } cases[] = {
        {80, 80, 9, SEARCH_FITS},    {0, 500, 9, SEARCH_FITS},
        {81, 81, 9, SEARCH_HAS_GAP}, {80, 80, 8, SEARCH_HAS_GAP},
        {0, 79, 9, SEARCH_UNUSABLE}, {81 + SEARCH_GAP_MAX, 81 + SEARCH_GAP_MAX, 9, SEARCH_UNUSABLE},
    };
    struct search_position heard_from = position, now = position;
    const char *reason = NULL;
    (void)state;
    for (size_t i = 0; i < sizeof(cases) / sizeof(cases[0]); i++) {
        heard_from.accounts.next[1] = cases[i].heard_from;
        now.accounts.next[1] = cases[i].now;
        now.private.next[0] = cases[i].now_private;
        assert_int_equal(search_position_fit(&position, &heard_from, &now, &reason), cases[i].fit);
    }
    now = position;
    now.cluster_id = 7;
    assert_int_equal(search_position_fit(&position, &position, &now, &reason), SEARCH_UNUSABLE);
}

/* --- Files that can't be used --- */

static void unfinished_or_other_file__is_refused(void **state)
{
    (void)state;
    put_channel(&(struct entry){"tides", "Lantern Tides", NULL, NULL, NULL, false});
    assert_int_equal(reopen(), WEIR_ENOTFOUND);
    assert_int_equal(search_file_delete(&file, NULL), 0);
    assert_int_equal(reopen(), WEIR_ENOTFOUND);
    write_file("", (const uint8_t *)"This is no database, but a long text.", 37);
    assert_int_equal(reopen(), WEIR_ECORRUPT);
    assert_int_equal(search_index_create(&file, NULL, &search, NULL), 0);
    fill();
    assert_int_equal(search_db_run(search->db, "PRAGMA user_version = 1000", NULL), 0);
    assert_int_equal(reopen(), WEIR_EVERSION);
}

/* The result of reading the file. An answer must be right. */
static int try_file(const char *query)
{
    json_t *found = NULL;
    int rc = reopen();
    rc = rc == 0 ? search_index_complete(search, NULL) : rc;
    rc = rc == 0 ? search_index_query(search, query_of(query), &found, NULL) : rc;
    assert_true(rc != 0 || json_equal(found, answer));
    json_decref(found);
    close_index();
    return rc;
}

/* `answer` must be that of the query. */
static void damage_each_page(const char *query)
{
    close_index();
    struct bytes db = read_file("");
    uint8_t *title = memmem(db.data, db.len, "Lantern Tides", 13);
    assert_non_null(title);
    for (size_t at = (size_t)(title - db.data) % SEARCH_PAGE_SIZE; at < db.len;
         at += SEARCH_PAGE_SIZE) {
        db.data[at] ^= 1;
        write_file("", db.data, db.len);
        int rc = try_file(query);
        if (rc != WEIR_ECORRUPT && (rc != 0 || db.data + at == title)) {
            fail_msg("page %zu: %s", at / SEARCH_PAGE_SIZE, error_name(rc));
        }
        db.data[at] ^= 1;
    }
    write_file("", db.data, db.len / 2);
    assert_int_equal(try_file(query), WEIR_ECORRUPT);
    bytes_close(&db);
}

static void damaged_page__is_noticed_or_not_needed(void **state)
{
    (void)state;
    fill();
    finds("lantern", "tides ");
    damage_each_page("lantern");
}

static void damaged_page__does_not_drop_a_suggestion(void **state)
{
    (void)state;
    fill();
    means("lantren", "Lantern Tides");
    damage_each_page("lantren");
}

static void page_that_is_cut_short__is_damaged(void **state)
{
    uint8_t page[SEARCH_PAGE_SIZE];
    sqlite3_file *db = NULL;
    (void)state;
    fill();
    assert_int_equal(reopen(), 0);
    assert_int_equal(
        sqlite3_file_control(search->db, "main", SQLITE_FCNTL_FILE_POINTER, (void *)&db),
        SQLITE_OK);
    assert_int_equal(truncate(path_of(""), 2 * SEARCH_PAGE_SIZE - 10), 0);
    assert_int_equal(db->pMethods->xRead(db, page, sizeof(page), SEARCH_PAGE_SIZE), SQLITE_CORRUPT);
}

/* --- Failing disks --- */

static int put_until_it_fails(void)
{
    char name[16];
    int rc = 0;
    for (unsigned i = 0; rc == 0 && i < 1000; i++) {
        (void)snprintf(name, sizeof(name), "ch%u", i);
        struct search_channel c = channel_of(&(struct entry){.name = name, .title = "Evening"});
        rc = search_index_channel(search, &c, NULL);
        rc = rc == 0 ? search_index_commit(search, NULL) : rc;
    }
    return rc;
}

static void index__leaves_the_last_space_of_the_disk(void **state)
{
    (void)state;
    fill();
    file.keep_free_bytes = UINT64_MAX;
    assert_int_equal(reopen(), 0);
    complete();
    assert_int_equal(put_until_it_fails(), WEIR_ENOSPC);
    close_index();
    assert_int_equal(search_index_create(&file, NULL, &search, NULL), WEIR_ENOSPC);
}

static int write_error;

static ssize_t failing_write(void)
{
    errno = write_error;
    return -1;
}

/* SQLite's builds differ in the call that they use. NULL: the system's. */
static void set_write(sqlite3_syscall_ptr call)
{
    static const char *const names[] = {"write", "pwrite", "pwrite64"};
    sqlite3_vfs *vfs = sqlite3_vfs_find(NULL);
    for (size_t i = 0; i < sizeof(names) / sizeof(names[0]); i++) {
        (void)vfs->xSetSystemCall(vfs, names[i], call);
    }
}

static void failed_write__is_reported_and_keeps_the_last_commit(void **state)
{
    (void)state;
    fill();
    for (unsigned i = 0; i < 2; i++) {
        write_error = i == 0 ? ENOSPC : EIO;
        set_write((sqlite3_syscall_ptr)failing_write);
        int rc = put_until_it_fails();
        set_write(NULL);
        assert_int_equal(rc, i == 0 ? WEIR_ENOSPC : WEIR_EIO);
        assert_int_equal(reopen(), 0);
        complete();
        finds("evening", "");
        finds("lantern", "tides ");
    }
}

/* --- Erasure --- */

static bool purges(int64_t now_ms)
{
    assert_int_equal(search_index_begin_purge(search, now_ms, DAY_MS, NULL), 0);
    bool has_begun = search_index_is_purging(search);
    while (search_index_is_purging(search)) {
        assert_int_equal(search_index_purge_step(search, NULL), 0);
    }
    return has_begun;
}

/* FTS5 stores only the end in which a word differs from the one before. */
static void put_marked(unsigned i, const char *mark)
{
    char name[24], text[32];
    (void)snprintf(name, sizeof(name), "n%u%s", i, mark);
    (void)snprintf(text, sizeof(text), "t%u%s", i, mark);
    put_channel(&(struct entry){name, text, text, text, text, false});
    put_broadcast(name, i, text);
    put_clip(i, text);
}

static void remove_marked(unsigned i)
{
    char name[24];
    (void)snprintf(name, sizeof(name), "n%uerased", i);
    assert_int_equal(search_index_remove_channels_of(search, name, NULL), 0);
    assert_int_equal(search_index_remove_broadcast(search, name, i, NULL), 0);
    assert_int_equal(search_index_remove_clip(search, "tides", i, NULL), 0);
}

static void removed_text__leaves_the_files_with_a_purge(void **state)
{
    enum { MANY = 600 };
    (void)state;
    for (unsigned i = 0; i < MANY; i++) {
        if (i == MANY / 2) {
            fill();
        }
        put_marked(i, i % 3 == 0 ? "erased" : "staying");
    }
    assert_false(purges(START_MS));
    for (unsigned i = 0; i < MANY; i += 3) {
        remove_marked(i);
    }
    commit();
    assert_true(files_have("erased"));
    assert_true(purges(START_MS));
    assert_false(files_have("erased"));
    assert_true(files_have("staying"));
    finds("t1staying", "n1staying ");
    assert_false(purges(START_MS + DAY_MS));
}

static void purge__is_due_once_in_its_interval_also_after_a_restart(void **state)
{
    (void)state;
    fill();
    put_marked(1, "erased");
    remove_marked(1);
    assert_true(purges(START_MS));
    put_marked(2, "erased");
    remove_marked(2);
    commit();
    assert_int_equal(reopen(), 0);
    complete();
    assert_false(purges(START_MS + DAY_MS - 1));
    assert_true(purges(START_MS + DAY_MS));
    assert_false(files_have("erased"));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(opened_index__has_its_rows_words_and_position, setup,
                                        teardown),
        cmocka_unit_test_setup_teardown(crash__keeps_the_last_commit_with_its_position, setup,
                                        teardown),
        cmocka_unit_test_setup_teardown(opened_index__drops_what_the_directory_no_longer_has, setup,
                                        teardown),
        cmocka_unit_test_setup_teardown(unchanged_row__is_not_written, setup, teardown),
        cmocka_unit_test_setup_teardown(stored_position__is_judged_against_the_views, setup,
                                        teardown),
        cmocka_unit_test_setup_teardown(unfinished_or_other_file__is_refused, setup, teardown),
        cmocka_unit_test_setup_teardown(damaged_page__is_noticed_or_not_needed, setup, teardown),
        cmocka_unit_test_setup_teardown(damaged_page__does_not_drop_a_suggestion, setup, teardown),
        cmocka_unit_test_setup_teardown(page_that_is_cut_short__is_damaged, setup, teardown),
        cmocka_unit_test_setup_teardown(index__leaves_the_last_space_of_the_disk, setup, teardown),
        cmocka_unit_test_setup_teardown(failed_write__is_reported_and_keeps_the_last_commit, setup,
                                        teardown),
        cmocka_unit_test_setup_teardown(removed_text__leaves_the_files_with_a_purge, setup,
                                        teardown),
        cmocka_unit_test_setup_teardown(purge__is_due_once_in_its_interval_also_after_a_restart,
                                        setup, teardown),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
