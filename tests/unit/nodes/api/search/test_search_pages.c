/* Cursors and protected rows of the search index. */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "indexed.h"

enum { MANY = 900 }; /* more than are ranked */

static void put_video(const char *channel, unsigned id, uint32_t reach, const char *title)
{
    struct search_broadcast b = {.id = id, .reach = reach, .started_ms = START_MS + id};
    (void)snprintf(b.channel, sizeof(b.channel), "%s", channel);
    (void)snprintf(b.title, sizeof(b.title), "%s %u", title, id);
    assert_int_equal(search_index_broadcast(search, &b, NULL), 0);
}

static const char *scopes_of_pupil(void)
{
    static const struct related_channels related = {.n = 1, .n_tied = 1, .names = {"school"}};
    static char scopes[SEARCH_SCOPES_SIZE];
    search_scopes_of(&related, &(struct search_refusals){0}, scopes);
    return scopes;
}

static void run(struct search_query *query)
{
    json_decref(answer);
    answer = NULL;
    assert_int_equal(search_index_commit(search, NULL), 0);
    assert_int_equal(search_index_query(search, query, &answer, NULL), 0);
}

/* Follows the cursors as a client does. No item may come twice. */
static size_t count_all(struct search_query *query, enum search_list list, const char *key,
                        void (*between_pages)(void))
{
    json_t *seen = json_object();
    query->limit = 37;
    for (size_t n = query->limit; n == query->limit;) {
        char cursor[SEARCH_CURSOR_SIZE];
        run(query);
        const json_t *items = json_object_get(answer, search_list_names[list]);
        n = json_array_size(items);
        for (size_t i = 0; i < n; i++) {
            const char *name = json_string_value(json_object_get(json_array_get(items, i), key));
            assert_null(json_object_get(seen, name));
            assert_int_equal(json_object_set_new(seen, name, json_true()), 0);
            search_cursor_format(list, &query->notes[list][i].behind, cursor);
            assert_true(search_cursor_parse(cursor, &list, &query->at[list]));
        }
        if (between_pages != NULL) {
            between_pages();
        }
    }
    size_t count = json_object_size(seen);
    json_decref(seen);
    return count;
}

static void pages__have_each_channel_and_category_once(void **state)
{
    char name[16], text[32];
    (void)state;
    for (unsigned i = 1; i < MANY; i++) {
        (void)snprintf(name, sizeof(name), "ch%u", i);
        (void)snprintf(text, sizeof(text), "%s %u", i % 3 == 0 ? "Chess" : "Fast chess", i);
        put_channel(&(struct entry){name, text, text, .live = i % 7 == 0});
    }
    put_channel(&(struct entry){"chess", "Late", "Chessboards", .live = false});
    complete();
    assert_int_equal(count_all(query_of("chess"), SEARCH_CHANNELS, "name", NULL), MANY);
    assert_int_equal(count_all(query_of("chess"), SEARCH_CATEGORIES, "name", NULL), MANY);
}

static void add_best_match(void)
{
    static unsigned id = MANY;
    put_video("club", ++id, FINDABLE_BY_ALL, "Chess");
}

static void pages__have_each_video_once_while_new_ones_arrive(void **state)
{
    (void)state;
    for (unsigned id = 1; id <= MANY; id++) {
        put_video("school", id, id % 10 == 0 ? FINDABLE_BY_MEMBERS : FINDABLE_BY_ALL,
                  id % 3 == 0 ? "Chess" : "Fast chess");
    }
    complete();
    struct search_query *query = query_of("chess");
    query->scopes = scopes_of_pupil();
    assert_int_equal(count_all(query, SEARCH_BROADCASTS, "broadcast", NULL), MANY);
    assert_int_equal(count_all(query_of("chess"), SEARCH_BROADCASTS, "broadcast", add_best_match),
                     MANY - MANY / 10);
}

static void put_of_each_reach(void)
{
    put_video("school", 1, FINDABLE_BY_MEMBERS, "Algebra");
    put_video("club", 2, FINDABLE_BY_ALL, "Rowing");
    complete();
    put_video("club", 3, FINDABLE_BY_MEMBERS, "Algebra");
    put_video("club", 4, FINDABLE_BY_USERS, "Algebra");
}

static const char *titles_for(const char *scopes, const char *text)
{
    struct search_query *query = query_of(text);
    query->scopes = scopes;
    run(query);
    return all("broadcasts", "title");
}

static void protected_video__is_found_only_in_its_scope(void **state)
{
    (void)state;
    put_of_each_reach();
    assert_string_equal(titles_for(NULL, "algebra"), "");
    assert_string_equal(titles_for(scopes_of_pupil(), "alg"), "Algebra 4 Algebra 1 ");
    assert_string_equal(titles_for(SEARCH_ALL_SCOPES, "algebra"), "Algebra 4 Algebra 3 Algebra 1 ");
    assert_string_equal(titles_for(SEARCH_ALL_SCOPES, "§users"), "");
    put_video("club", 5, FINDABLE_BY_ALL, "Algebro");
    means("algebra", "Algebro 5"); /* a known word would not be corrected */
}

static void refused_audience__is_skipped_only_in_its_channel(void **state)
{
    enum { CLASS_A = 1000, CLASS_B };
    static const struct related_channels related = {.n_tied = 2, .names = {"school", "club"}};
    static char scopes[SEARCH_SCOPES_SIZE];
    struct search_refusals refusals = {0};
    (void)state;
    put_video("school", 1, FINDABLE_BY_MEMBERS, "Algebra");
    put_video("school", 2, CLASS_A, "Algebra");
    put_video("club", 3, CLASS_B, "Algebra");
    for (unsigned id = 4; id < MANY; id++) {
        put_video("school", id, CLASS_B, "Algebra");
    }
    complete();
    search_refusals_add(&refusals, "school", FINDABLE_BY_MEMBERS);
    for (uint32_t i = 0; i < 2 * SEARCH_REFUSALS_MAX; i++) {
        search_refusals_add(&refusals, "school", CLASS_B + i);
    }
    search_scopes_of(&related, &refusals, scopes);
    assert_string_equal(titles_for(scopes, "algebra"), "Algebra 3 Algebra 2 Algebra 1 ");
}

static void protected_stream__gives_no_category_and_no_suggestion(void **state)
{
    struct search_channel c = channel_of(&(struct entry){"school", "Algebra", .category = "Maths"});
    (void)state;
    c.stream_reach = FINDABLE_BY_MEMBERS;
    assert_int_equal(search_index_channel(search, &c, NULL), 0);
    complete();
    finds("school", "school ");
    assert_string_equal(all("channels", "title"), " ");
    means("algebar", "");
    finds("maths", "");
    assert_string_equal(all("categories", "name"), "");
    (void)titles_for(scopes_of_pupil(), "maths");
    assert_string_equal(all("channels", "title"), "Algebra ");
}

static void newest_videos__are_merged_by_their_milliseconds(void **state)
{
    static struct search_query query = {.is_newest = true, .limit = 2};
    (void)state;
    put_of_each_reach();
    for (enum search_list list = 0; list < SEARCH_LISTS; list++) {
        query.at[list].stage = list == SEARCH_BROADCASTS ? SEARCH_REST : SEARCH_ENDED;
    }
    query.scopes = scopes_of_pupil();
    run(&query);
    assert_string_equal(all("broadcasts", "title"), "Algebra 4 Rowing 2 ");
    run(&query);
    assert_string_equal(all("broadcasts", "title"), "Algebra 1 ");
}

static void put_dated(unsigned id, uint32_t reach, int64_t date_ms)
{
    struct search_broadcast b = {.channel = "school",
                                 .id = id,
                                 .reach = reach,
                                 .started_ms = START_MS + id,
                                 .date_ms = date_ms};
    (void)snprintf(b.title, sizeof(b.title), "Choir %u", id);
    assert_int_equal(search_index_broadcast(search, &b, NULL), 0);
}

static struct search_query *ordered_query(const char *text, enum search_order order)
{
    struct search_query *query = query_of(text);
    query->order = order;
    query->scopes = scopes_of_pupil();
    query->is_newest = text[0] == '\0';
    for (enum search_list list = 0; query->is_newest && list < SEARCH_LISTS; list++) {
        query->at[list].stage = list == SEARCH_BROADCASTS ? SEARCH_REST : SEARCH_ENDED;
    }
    return query;
}

static const char *titles_by(const char *text, enum search_order order)
{
    run(ordered_query(text, order));
    return all("broadcasts", "title");
}

static void own_date__decides_only_if_it_is_asked_for(void **state)
{
    (void)state;
    put_dated(1, FINDABLE_BY_ALL, 0);
    put_dated(2, FINDABLE_BY_ALL, START_MS - SECOND_MS);
    complete();
    put_dated(3, FINDABLE_BY_MEMBERS, START_MS / 2);
    put_dated(4, FINDABLE_BY_ALL, -START_MS);
    assert_string_equal(titles_by("", SEARCH_BY_START), "Choir 4 Choir 3 Choir 2 Choir 1 ");
    assert_string_equal(titles_by("", SEARCH_BY_DATE), "Choir 1 Choir 2 Choir 3 Choir 4 ");
    assert_string_equal(titles_by("choir", SEARCH_BY_START), "Choir 3 Choir 4 Choir 2 Choir 1 ");
    assert_string_equal(titles_by("choir", SEARCH_BY_DATE), "Choir 3 Choir 1 Choir 2 Choir 4 ");
    put_dated(4, FINDABLE_BY_ALL, 0);
    assert_int_equal(search_index_remove_broadcast(search, "school", 2, NULL), 0);
    assert_string_equal(titles_by("choir", SEARCH_BY_DATE), "Choir 3 Choir 4 Choir 1 ");
}

static void later_date__moves_no_video_ahead(void **state)
{
    (void)state;
    put_dated(1, FINDABLE_BY_ALL, START_MS + (INT64_C(3600) * SECOND_MS));
    put_dated(2, FINDABLE_BY_ALL, 0);
    complete();
    assert_string_equal(titles_by("", SEARCH_BY_DATE), "Choir 2 Choir 1 ");
    assert_string_equal(titles_by("choir", SEARCH_BY_DATE), "Choir 2 Choir 1 ");
}

static void archive_with_one_date__displaces_no_newer_video(void **state)
{
    enum { ARCHIVE = 4 * MANY }; /* so that some hashes are equal */
    (void)state;
    put_dated(1, FINDABLE_BY_ALL, 0);
    for (unsigned id = 2; id <= ARCHIVE; id++) {
        put_dated(id, FINDABLE_BY_ALL, START_MS / 2);
    }
    complete();
    static const char *const texts[] = {"", "choir"};
    for (size_t i = 0; i < sizeof(texts) / sizeof(texts[0]); i++) {
        assert_memory_equal(titles_by(texts[i], SEARCH_BY_DATE), "Choir 1 ", strlen("Choir 1 "));
        struct search_query *query = ordered_query(texts[i], SEARCH_BY_DATE);
        assert_int_equal(count_all(query, SEARCH_BROADCASTS, "broadcast", NULL), ARCHIVE);
    }
}

static void map__has_each_public_video_in_one_range(void **state)
{
    enum { RANGES = 4 };
    json_t *seen = json_object();
    (void)state;
    for (unsigned id = 1; id <= MANY; id++) {
        put_dated(id, id % 10 == 0 ? FINDABLE_BY_USERS : FINDABLE_BY_ALL, 0);
    }
    complete();
    uint64_t n_read = 0;
    for (int64_t key = 0; key < SEARCH_MAP_KEYS; key += SEARCH_MAP_KEYS / RANGES) {
        struct search_map map = {
            .list = SEARCH_BROADCASTS, .key = key, .end_key = key + (SEARCH_MAP_KEYS / RANGES)};
        while (!map.has_ended) {
            json_t *items = NULL;
            assert_int_equal(search_index_map(search, &map, &items, NULL), 0);
            for (size_t i = 0; i < json_array_size(items); i++) {
                const json_t *id = json_object_get(json_array_get(items, i), "broadcast");
                assert_int_equal(json_object_set_new(seen, json_string_value(id), json_true()), 0);
            }
            json_decref(items);
        }
        assert_in_range(map.n_read, MANY / RANGES / 2, MANY / RANGES * 2);
        n_read += map.n_read;
    }
    assert_int_equal(n_read, MANY - (MANY / 10));
    assert_int_equal(json_object_size(seen), n_read);
    json_decref(seen);
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, setup, teardown)

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(pages__have_each_channel_and_category_once),
        TEST(pages__have_each_video_once_while_new_ones_arrive),
        TEST(protected_video__is_found_only_in_its_scope),
        TEST(refused_audience__is_skipped_only_in_its_channel),
        TEST(protected_stream__gives_no_category_and_no_suggestion),
        TEST(newest_videos__are_merged_by_their_milliseconds),
        TEST(own_date__decides_only_if_it_is_asked_for),
        TEST(later_date__moves_no_video_ahead),
        TEST(archive_with_one_date__displaces_no_newer_video),
        TEST(map__has_each_public_video_in_one_range),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
