/* After a restart, the index reads only the videos that have changed. Its first answer is right. */
#include <string.h>
#include <unistd.h>

#include "base/metrics.h"
#include "failing.h"
#include "nodes/api/search/index.h"
#include "nodes/services/directory/priv.h"
#include "proto/accounts.pb-c.h"
#include "proto/checksummed.h"
#include "proto/messages.h"
#include "served.h"
#include "views/accounts/audience.h"
#include "views/chat/erasure.h"
#include "views/chat/record.h"

#define OTHERS 100 /* videos of another channel, which never change */
#define CLIP   7
#define MAKER  "n1" /* of feed_clip */

/* --- The site --- */

static void record_other(uint64_t id)
{
    f.channel = "other";
    assert_int_equal(feed_claim(&f, "n1", id), VERDICT_OK);
    assert_int_equal(feed_assign(&f, f.session, "n2"), VERDICT_OK);
    assert_int_equal(feed_start(&f, 0, 0, false), VERDICT_OK);
    feed_segments(&f, 0, 0, 1);
    assert_int_equal(feed_end(&f, f.session), VERDICT_OK);
    f.channel = FEED_CHANNEL;
}

static size_t n_found(const char *path, const char *list)
{
    RUN_UNTIL(get(path) == 200);
    return json_array_size(json_object_get(answer.json, list));
}

static size_t n_videos(void)
{
    return n_found("/api/search?q=lighthouse", "broadcasts");
}

static size_t n_clips(void)
{
    return n_found("/api/search?q=demo", "clips");
}

/* The node is stopped afterwards. */
static void store_site(uint32_t level)
{
    stop_node();
    feed_level(VIEW_ACCOUNTS, level);
    feed_level(VIEW_CHAT, level);
    feed_rules(&f, level);
    make_demo();
    create_user("bob", "Bob");
    create_user(MAKER, MAKER);
    create_channel("other", "bob");
    for (uint64_t id = 1; id <= OTHERS; id++) {
        record_other(id);
    }
    feed_live(&f);
    feed_segments(&f, 0, 0, 8);
    assert_int_equal(feed_end(&f, f.session), VERDICT_OK);
    describe_broadcast("The old lighthouse");
    assert_int_equal(feed_clip(&f, CLIP, 0, 6000), VERDICT_OK);
    start_node();
    RUN_UNTIL(n_videos() == 1 && n_clips() == 1);
    stop_node();
}

static int64_t videos_read(void)
{
    return metric_value(metric_counter("weir_homes_directory_videos_read_total", "", "Videos."));
}

/* Returns how many videos the index has read before its first answer. */
static int64_t start_search(void)
{
    const int64_t before = videos_read();
    start_node();
    RUN_UNTIL(get("/api/search?q=x") == 200);
    return videos_read() - before;
}

static void resume(void)
{
    assert_in_range(start_search(), 1, OTHERS / 10);
}

/* What the file has, before any check of a response. The node is stopped. */
static int64_t n_rows(const char *sql)
{
    const struct search_file file = {.kind = &search_index_kind, .env = node.env, .folder = f.dir};
    sqlite3 *db = NULL;
    int64_t n = 0;
    assert_int_equal(search_file_open(&file, &db, NULL), 0);
    assert_int_equal(search_db_number(db, sql, &n, NULL), 0);
    assert_int_equal(sqlite3_close(db), SQLITE_OK);
    return n;
}

#define PUBLIC_VIDEOS "SELECT count(*) FROM broadcast WHERE channel = 'demo' AND scope = ''"
#define CLIPS         "SELECT count(*) FROM clip"

static void resume_with(int64_t videos, int64_t clips)
{
    resume();
    stop_node();
    assert_int_equal(n_rows(PUBLIC_VIDEOS), videos);
    assert_int_equal(n_rows(CLIPS), clips);
}

static void set_ban(Weir__ChatRecord__BodyCase kind)
{
    struct chat_draft d;
    struct bytes b;
    chat_draft(&d, FEED_CHANNEL, kind);
    message_set_text(&d.body, "user", message_text(MAKER));
    message_set_text(&d.body, "by", message_text("alice"));
    bytes_init(&b, 1024);
    message_pack(&b, &d.record.base);
    const struct batch_record r = {.offset = LOG_OFFSET(views_offset(f.views, VIEW_CHAT, 0)),
                                   .timestamp_ms = FEED_START_MS,
                                   .key_len = -1,
                                   .value = b.data,
                                   .value_len = (int32_t)b.len};
    assert_int_equal(views_feed(f.views, VIEW_CHAT, 0, &r, 1, NULL), 0);
    bytes_close(&b);
}

static void set_audience(enum audience_level level)
{
    Weir__AudienceSet m = WEIR__AUDIENCE_SET__INIT;
    m.channel = message_text(FEED_CHANNEL);
    m.broadcast = FEED_BROADCAST;
    m.level = level;
    m.tier = 1;
    feed_body(&m.base);
}

/* --- Changes while the search was away --- */

static void unchanged_videos__are_not_read_again(void **state)
{
    (void)state;
    store_site(VIEW_RULES_16);
    assert_int_equal(start_search(), 0);
    assert_true(n_videos() == 1 && n_clips() == 1);
    describe_broadcast("The new pier");
    RUN_UNTIL(n_videos() == 0);
    stop_node();
    assert_int_equal(start_search(), 0);
    assert_int_equal(n_found("/api/search?q=pier", "broadcasts"), 1);
}

static void new_and_deleted_videos__are_in_the_first_answer(void **state)
{
    (void)state;
    store_site(VIEW_RULES_16);
    record_other(OTHERS + 1);
    assert_int_equal(feed_clip_delete(&f, CLIP), VERDICT_OK);
    assert_int_equal(feed_delete(&f, FEED_BROADCAST, 0), VERDICT_OK);
    resume();
    assert_true(n_videos() == 0 && n_clips() == 0);
    stop_node();
    assert_int_equal(n_rows("SELECT count(*) FROM broadcast"), OTHERS + 1);
    start_node();
}

static void cut__removes_its_clips(void **state)
{
    (void)state;
    store_site(VIEW_RULES_16);
    assert_int_equal(feed_cut(&f, 0, 8000), VERDICT_OK);
    resume_with(1, 0);
    assert_int_equal(n_rows("SELECT count(*) FROM broadcast"), OTHERS + 1);
    start_node();
}

static void audience_and_standing__reach_the_file(void **state)
{
    (void)state;
    store_site(VIEW_RULES_16);
    set_audience(AUDIENCE_USERS);
    resume_with(0, 1);
    set_audience(AUDIENCE_PUBLIC);
    resume_with(1, 1);
    suspend("alice", false, true);
    resume_with(0, 0);
    suspend("alice", false, false);
    resume_with(1, 1);
    suspend(MAKER, false, true);
    resume_with(1, 0);
    suspend(MAKER, false, false);
    resume_with(1, 1);
    set_ban(CHAT_BODY(BAN));
    resume_with(1, 0);
    set_ban(CHAT_BODY(UNBAN));
    resume_with(1, 1);
    start_node();
}

static void erased_title__leaves_the_file(void **state)
{
    (void)state;
    store_site(VIEW_RULES_16);
    assert_true(file_has("", "ighthouse"));
    views_set_retention(f.views, 1);
    assert_int_equal(feed_delete(&f, FEED_BROADCAST, 0), VERDICT_OK);
    resume();
    RUN_UNTIL(!file_has("-wal", "ighthouse") && !file_has("", "ighthouse"));
}

/* --- In doubt, all videos are read --- */

static void read_all_without_the_title(void)
{
    assert_true(start_search() > OTHERS);
    assert_int_equal(n_videos(), 0);
    stop_node();
}

/* As a snapshot does, this hides a change from the history. */
static void retitle_in_replaced_view(void)
{
    assert_int_equal(video_history_delete(f.views, &(uint8_t){VIEW_LIFECYCLE}, 1, NULL), 0);
    describe_broadcast("The new pier");
}

static void replaced_view__is_read_completely_once(void **state)
{
    (void)state;
    store_site(VIEW_RULES_16);
    retitle_in_replaced_view();
    read_all_without_the_title();
    assert_int_equal(start_search(), 0);
}

static void view_that_was_built_again__is_read_although_its_offset_is_the_same(void **state)
{
    (void)state;
    store_site(VIEW_RULES_16);
    assert_int_equal(video_history_delete(f.views, &(uint8_t){VIEW_ACCOUNTS}, 1, NULL), 0);
    assert_true(start_search() > OTHERS);
}

static void other_home__continues_only_if_its_history_reaches_back(void **state)
{
    (void)state;
    store_site(VIEW_RULES_16);
    config.nodes[0].id = 2;
    assert_int_equal(start_search(), 0);
    stop_node();
    config.nodes[0].id = 3;
    retitle_in_replaced_view();
    read_all_without_the_title();
    start_node();
}

static void bookmark__begins_with_the_finalization(void **state)
{
    (void)state;
    store_site(VIEW_RULES_15);
    assert_int_equal(n_rows("SELECT count(*) FROM bookmark"), 0);
    assert_true(start_search() > OTHERS);
    feed_level(VIEW_ACCOUNTS, VIEW_RULES_16);
    feed_level(VIEW_CHAT, VIEW_RULES_16);
    feed_rules(&f, VIEW_RULES_16);
    RUN_UNTIL(node.live_channels->bookmarks.of[0].len > 0);
    stop_node();
    assert_int_equal(start_search(), 0);
}

static void damaged_bookmark__is_not_used(void **state)
{
    (void)state;
    store_site(VIEW_RULES_16);
    (void)n_rows("UPDATE bookmark SET data = substr(data, 1, length(data) - 1) RETURNING 1");
    describe_broadcast("The new pier");
    read_all_without_the_title();
    start_node();
}

static void new_index__gets_all_videos_after_a_failure(void **state)
{
    (void)state;
    store_site(VIEW_RULES_16);
    assert_int_equal(start_search(), 0);
    (void)sqlite3_hard_heap_limit64(1);
    describe_channel(FEED_CHANNEL, "Paper Boats", "Games");
    RUN_UNTIL(get("/api/search?q=x") == 503 && access(file_path(), F_OK) != 0);
    (void)sqlite3_hard_heap_limit64(0);
    assert_true(n_videos() == 1 && n_clips() == 1);
}

static void bookmark_of_version_2__has_the_documented_fields(void **state)
{
    static uint8_t golden[] = {0,    0,    0,    0,    0x08, 0x02, 0x10, 0x02, 0x18, 0x04,
                               0x22, 0x03, 0x09, 0x07, 0x05, 0x2a, 0x01, 0x03, 0x32, 0x08,
                               0x2a, 0,    0,    0,    0,    0,    0,    0};
    const ProtobufCBinaryData packed = {sizeof(golden), golden};
    (void)state;
    assert_null(bookmark_unpack(packed));
    checksummed_end(&(struct bytes){.data = golden, .len = sizeof(golden)});
    Weir__DirectoryBookmark *b = bookmark_unpack(packed);
    assert_true(b->partition == 2 && b->partitions == 4);
    assert_true(b->n_marks == 3 && b->marks[0] == 9 && b->marks[1] == 7 && b->marks[2] == 5);
    assert_true(b->n_homes == 1 && b->homes[0] == 3 && b->histories[0] == 42);
    weir__directory_bookmark__free_unpacked(b, NULL);
    golden[5] = BOOKMARK_VERSION - 1;
    checksummed_end(&(struct bytes){.data = golden, .len = sizeof(golden)});
    assert_null(bookmark_unpack(packed));
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, setup, teardown)

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(unchanged_videos__are_not_read_again),
        TEST(new_and_deleted_videos__are_in_the_first_answer),
        TEST(cut__removes_its_clips),
        TEST(audience_and_standing__reach_the_file),
        TEST(erased_title__leaves_the_file),
        TEST(replaced_view__is_read_completely_once),
        TEST(view_that_was_built_again__is_read_although_its_offset_is_the_same),
        TEST(other_home__continues_only_if_its_history_reaches_back),
        TEST(bookmark__begins_with_the_finalization),
        TEST(damaged_bookmark__is_not_used),
        TEST(new_index__gets_all_videos_after_a_failure),
        TEST(bookmark_of_version_2__has_the_documented_fields),
    };
    failing_init();
    return cmocka_run_group_tests(tests, NULL, NULL);
}
