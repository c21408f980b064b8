/* The file of chapters and captions, without a node. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>
#include <uv.h>

#include "base/env_uv.h"
#include "base/system/files.h"
#include "base/text/strbuf.h"
#include "nodes/services/transcripts/index_priv.h"
#include "nodes/services/transcripts/rows.h"

#define TIME_NS UINT64_C(600000000000)
#define GOLDEN  "tests/golden/search/transcripts-v1.db"
_Static_assert(TRANSCRIPT_FILE_VERSION == 1, "a new version needs a new golden file");

static uv_loop_t loop;
static char folder[64], path[PATH_MAX];
static struct search_file file;
static struct transcript_index *texts;
static bool is_incomplete; /* the last search */

static int setup(void **state)
{
    (void)state;
    (void)snprintf(folder, sizeof(folder), "/tmp/weir-transcripts-XXXXXX");
    assert_non_null(mkdtemp(folder));
    (void)snprintf(path, sizeof(path), "%s/" TRANSCRIPT_FILE_NAME, folder);
    file = (struct search_file){.kind = &transcript_index_kind, .folder = folder};
    assert_int_equal(uv_loop_init(&loop), 0);
    assert_int_equal(env_uv_new(&loop, &file.env, NULL), 0);
    return transcript_index_create(&file, &texts, NULL);
}

static void close_index(void)
{
    transcript_index_close(texts);
    texts = NULL;
}

static int teardown(void **state)
{
    (void)state;
    close_index();
    assert_int_equal(search_file_delete(&file, NULL), 0);
    assert_int_equal(rmdir(folder), 0);
    env_uv_free(file.env);
    return uv_loop_close(&loop);
}

/* --- Changes and searches --- */

static struct transcript_video video_of(const char *channel, uint64_t broadcast)
{
    struct transcript_video video = {.broadcast = broadcast, .stamp = UINT64_MAX - broadcast};
    assert_true(str_copy(video.channel, sizeof(video.channel), channel));
    return video;
}

/* Replaces the rows of the first language from that number on. An empty text has no row. */
static int try_put(const char *channel, uint64_t broadcast, int64_t from, const char *const *rows)
{
    const struct transcript_video video = video_of(channel, broadcast);
    struct transcript_range range = {transcript_key(1, from), transcript_key(2, 0), {0}};
    bytes_init(&range.rows, 1U << 20);
    for (int64_t i = 0; rows[i] != NULL; i++) {
        if (rows[i][0] != '\0') {
            bytes_put_le32(&range.rows, (uint32_t)transcript_key(1, from + i));
            bytes_put(&range.rows, rows[i], strlen(rows[i]) + 1);
        }
    }
    const int rc = transcript_index_put(texts, &video, &range, NULL);
    bytes_close(&range.rows);
    return rc == 0 ? transcript_index_commit(texts, NULL) : rc;
}
#define PUT(channel, broadcast, from, ...)                                                         \
    assert_int_equal(try_put(channel, broadcast, from, (const char *const[]){__VA_ARGS__, NULL}), 0)

/* Each hit as "BROADCAST:ROW,ROW ". */
static const char *find_within(const char *channel, const char *words, uint64_t time_ns)
{
    static char text[256];
    struct strbuf out = strbuf_over(text, sizeof(text));
    struct transcript_query query = {.time_ns = time_ns, .n_channels = 1};
    struct transcript_hits hits = {0};
    assert_true(str_copy(query.text, sizeof(query.text), words));
    assert_true(str_copy(query.channels[0], sizeof(query.channels[0]), channel));
    assert_int_equal(transcript_index_find(texts, &query, &hits, NULL), 0);
    text[0] = '\0';
    for (size_t i = 0; i < hits.n; i++) {
        strbuf_printf(&out, "%d", (int)hits.at[i].broadcast);
        for (unsigned k = 0; k < hits.at[i].n_keys; k++) {
            const int number = (int)transcript_number_of(hits.at[i].keys[k]);
            strbuf_printf(&out, "%c%d", k == 0 ? ':' : ',', number);
        }
        strbuf_printf(&out, " ");
    }
    is_incomplete = hits.is_incomplete;
    free(hits.at);
    return text;
}
#define FINDS(channel, words, hits) assert_string_equal(find_within(channel, words, TIME_NS), hits)

/* --- Files --- */

static struct bytes read_file(const char *name)
{
    struct bytes content;
    bytes_init(&content, 1U << 24);
    assert_int_equal(file_read_whole(file.env, name, &content, NULL), 0);
    return content;
}

static void write_file(const char *name, struct bytes content)
{
    FILE *out = fopen(name, "we");
    assert_non_null(out);
    assert_int_equal(fwrite(content.data, 1, content.len, out), content.len);
    assert_int_equal(fclose(out), 0);
    bytes_close(&content);
}

static bool files_have(const char *word)
{
    char wal[PATH_MAX + 8];
    bool is_there = false;
    (void)snprintf(wal, sizeof(wal), "%s-wal", path);
    for (const char *const *name = (const char *const[]){path, wal, NULL}; *name != NULL; name++) {
        struct bytes content = read_file(*name);
        is_there |= content.len > 0 && memmem(content.data, content.len, word, strlen(word));
        bytes_close(&content);
    }
    return is_there;
}

/* --- Tests --- */

static void words__are_found_as_people_type_them(void **state)
{
    (void)state;
    PUT("club", 1, 0, "The playground needs\na new FENCE.", "Café an der Straße", "東京の天気です");
    FINDS("club", "fence playground", "1:0 ");
    FINDS("club", "play", "1:0 ");
    FINDS("club", "pla", "");
    FINDS("club", "cafe strasse", "1:1 ");
    FINDS("club", "天気", "1:2 ");
    FINDS("club", "気天", "");
    FINDS("club", "fence cafe", "");
    FINDS("club", "\"fence\" OR * NEAR(", "");
    FINDS("club", "?!", "");
}

static void frequent_word__is_no_beginning(void **state)
{
    static const char *rows[TRANSCRIPT_FREQUENT_ROWS];
    (void)state;
    for (unsigned i = 0; i + 1 < TRANSCRIPT_FREQUENT_ROWS; i++) {
        rows[i] = "with";
    }
    assert_int_equal(try_put("club", 1, 0, rows), 0);
    PUT("club", 2, 0, "without");
    FINDS("club", "with", "1:0,1,2,3,4,5 2:0 ");
    PUT("club", 3, 0, "with");
    FINDS("club", "with", "1:0,1,2,3,4,5 3:0 ");
    assert_false(is_incomplete);
}

static void channels__share_nothing(void **state)
{
    (void)state;
    PUT("club", 1, 0, "budget");
    PUT("school", 1, 0, "", "budgets");
    PUT("club", 2, 0, "the budget");
    FINDS("club", "budg", "1:0 2:0 ");
    FINDS("school", "budg", "1:1 ");
    FINDS("nobody", "budg", "");
    FINDS("club", "2_budgets", "");
}

static void rows_with_the_phrase__come_first(void **state)
{
    const char *apart = "a lane to cycle on";
    (void)state;
    PUT("club", 1, 0, apart, apart, apart, apart, apart, apart, apart, "the cycle lane");
    PUT("club", 2, 0, apart, "cycle lanes");
    FINDS("club", "cycle lane", "1:7,0,1,2,3,4 2:1,0 ");
}

static void range__replaces_only_its_rows(void **state)
{
    (void)state;
    PUT("club", 1, 0, "vote one", "vote two", "vote three", "vote four");
    PUT("club", 1, 1, "", "vote thirty");
    FINDS("club", "vote", "1:0,2 ");
    FINDS("club", "three", "");
    const int n_changes = sqlite3_total_changes(texts->db);
    PUT("club", 1, 0, "vote one", "", "vote thirty");
    assert_int_equal(sqlite3_total_changes(texts->db), n_changes);
}

static void search_without_time__says_so(void **state)
{
    (void)state;
    PUT("club", 1, 0, "vote");
    assert_string_equal(find_within("club", "vote", 0), "");
    assert_true(is_incomplete);
    FINDS("club", "vote", "1:0 ");
    assert_false(is_incomplete);
}

static void purge__erases_removed_words_and_names(void **state)
{
    const struct transcript_video video = video_of("xylophones", 1);
    (void)state;
    PUT("club", 1, 0, "stays", "quagmire");
    PUT("xylophones", 1, 0, "zeppelin");
    PUT("club", 1, 1, "corrected");
    assert_int_equal(transcript_index_remove(texts, &video, NULL), 0);
    assert_int_equal(transcript_index_begin_purge(texts, 1000, 1000, NULL), 0);
    assert_true(files_have("uagmire") && files_have("eppelin"));
    while (transcript_index_is_purging(texts)) {
        assert_int_equal(transcript_index_purge_step(texts, NULL), 0);
    }
    assert_false(files_have("uagmire") || files_have("eppelin") || files_have("xylophones"));
    FINDS("club", "stays", "1:0 ");
}

static void full_disk__refuses_new_rows(void **state)
{
    static char row[20000];
    (void)state;
    memset(row, 'a', sizeof(row) - 1);
    texts->file.keep_free_bytes = file.keep_free_bytes = UINT64_MAX;
    assert_int_equal(try_put("club", 1, 0, (const char *const[]){row, NULL}), WEIR_ENOSPC);
    close_index();
    assert_int_equal(transcript_index_create(&file, &texts, NULL), WEIR_ENOSPC);
}

static void damaged_page__is_noticed(void **state)
{
    struct transcript_video *videos = NULL;
    size_t n = 0;
    (void)state;
    PUT("club", 1, 0, "vote");
    close_index();
    struct bytes content = read_file(path);
    ((uint8_t *)memmem(content.data, content.len, "club", 4))[0] ^= 1;
    write_file(path, content);
    assert_int_equal(transcript_index_open(&file, &texts, NULL), 0);
    assert_int_equal(transcript_index_videos(texts, &videos, &n, NULL), WEIR_ECORRUPT);
}

/* Putting the same rows changes nothing, and removing them leaves no word in FTS5. */
static void golden_file__is_resumed_with_the_same_words(void **state)
{
    struct transcript_video *videos = NULL;
    size_t n = 0;
    (void)state;
    PUT("club", 7, 0, "Café an der Straße", "", "東京");
    close_index();
    if (getenv("WEIR_WRITE_GOLDEN") != NULL) {
        write_file(GOLDEN, read_file(path));
    }
    write_file(path, read_file(GOLDEN));
    assert_int_equal(transcript_index_open(&file, &texts, NULL), 0);
    assert_int_equal(transcript_index_videos(texts, &videos, &n, NULL), 0);
    assert_true(n == 1 && videos[0].broadcast == 7 && videos[0].stamp == UINT64_MAX - 7);
    free(videos);
    PUT("club", 7, 0, "Café an der Straße", "", "東京");
    assert_int_equal(sqlite3_total_changes(texts->db), 0);
    FINDS("club", "cafe strasse", "7:0 ");
    FINDS("club", "東京", "7:2 ");
    PUT("club", 7, 0, "");
    FINDS("club", "cafe", "");
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, setup, teardown)

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(words__are_found_as_people_type_them),
        TEST(frequent_word__is_no_beginning),
        TEST(channels__share_nothing),
        TEST(rows_with_the_phrase__come_first),
        TEST(range__replaces_only_its_rows),
        TEST(search_without_time__says_so),
        TEST(purge__erases_removed_words_and_names),
        TEST(full_disk__refuses_new_rows),
        TEST(damaged_page__is_noticed),
        TEST(golden_file__is_resumed_with_the_same_words),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
