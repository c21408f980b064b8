/* The search index without a node: what people type, and what they find. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <string.h>

#include <cmocka.h>
#include <sqlite3.h>

#include "nodes/api/search/index.h"

#define SECOND_MS 1000ll
#define START_MS  (1700000000ll * SECOND_MS)

static struct search_index *search;
static json_t *answer;

/* --- Filling --- */

struct entry {
    const char *name, *title, *category, *tag, *description;
    bool live;
};

static void put_channel(const struct entry *e)
{
    static int64_t created_ms = START_MS;
    struct account_channel c = {.created_ms = created_ms += SECOND_MS, .n_tags = e->tag != NULL};
    (void)snprintf(c.name, sizeof(c.name), "%s", e->name);
    (void)snprintf(c.owner, sizeof(c.owner), "%s", e->name);
    (void)snprintf(c.title, sizeof(c.title), "%s", e->title);
    (void)snprintf(c.category, sizeof(c.category), "%s", e->category == NULL ? "" : e->category);
    (void)snprintf(c.tags[0], sizeof(c.tags[0]), "%s", e->tag == NULL ? "" : e->tag);
    (void)snprintf(c.description, sizeof(c.description), "%s",
                   e->description == NULL ? "" : e->description);
    assert_int_equal(search_index_channel(search, &c, e->name, "", e->live, NULL), 0);
}

static void put_broadcast(const char *channel, uint64_t id, const char *title)
{
    struct search_broadcast b = {.id = id, .duration_ms = 5000};
    b.started_ms = START_MS + (int64_t)id * SECOND_MS;
    b.has_thumbnail = id % 2 == 1;
    (void)snprintf(b.channel, sizeof(b.channel), "%s", channel);
    (void)snprintf(b.title, sizeof(b.title), "%s", title);
    (void)snprintf(b.category, sizeof(b.category), "Talk");
    assert_int_equal(search_index_broadcast(search, &b, NULL), 0);
}

static int setup(void **state)
{
    (void)state;
    assert_int_equal(search_index_open(NULL, &search, NULL), 0);
    return 0;
}

static int teardown(void **state)
{
    (void)state;
    json_decref(answer);
    answer = NULL;
    search_index_close(search);
    return 0;
}

static void complete(void)
{
    assert_int_equal(search_index_complete(search, NULL), 0);
}

/* --- Asking --- */

static void ask(const char *query)
{
    json_decref(answer);
    answer = NULL;
    assert_int_equal(search_index_query(search, query, 10, &answer, NULL), 0);
}

/* The members `member` of all items, each with a blank behind it. */
static const char *all(const char *list, const char *member)
{
    static char text[1024];
    size_t i, len = 0;
    json_t *item;
    text[0] = '\0';
    json_array_foreach(json_object_get(answer, list), i, item)
    {
        len += (size_t)snprintf(text + len, sizeof(text) - len, "%s ",
                                json_string_value(json_object_get(item, member)));
    }
    return text;
}

static void finds(const char *query, const char *channels)
{
    ask(query);
    const char *found = all("channels", "name");
    if (strcmp(found, channels) != 0) {
        fail_msg("\"%s\" finds \"%s\" instead of \"%s\"", query, found, channels);
    }
}

static void means(const char *query, const char *meant)
{
    ask(query);
    const char *found = json_string_value(json_object_get(answer, "meant"));
    if (strcmp(found == NULL ? "" : found, meant) != 0) {
        fail_msg("\"%s\" means \"%s\" instead of \"%s\"", query, found, meant);
    }
}

/* --- Tests --- */

static const struct entry channels[] = {
    {"tides", "Lantern Tides", "Games", "cozy", "A harbour at night", false},
    {"cafe", "Élan Café: crème brûlée", "Cooking", NULL, NULL, false},
    {"tokyo", "今日は東京タワーへ行く", "旅行", NULL, NULL, false},
    {"seoul", "오늘의노래방송", NULL, NULL, NULL, false},
    {"beijing", "我们在北京吃饭", NULL, NULL, NULL, false},
    {"moscow", "Привет, ЁЛКА!", NULL, NULL, NULL, false},
    {"athens", "Καλημέρα Αθήνα", NULL, NULL, NULL, false},
    {"delhi", "हिन्दी समाचार", NULL, NULL, NULL, false},
    {"bangkok", "สวัสดีชาวโลก", NULL, NULL, NULL, false},
    {"lodz", "Łódź, Straße, smørrebrød", NULL, NULL, NULL, false},
    {"emoji", "Only 🎮❤️ today", NULL, NULL, NULL, false},
    {"late_night", "Jazz", "Music", "piano", "Songs of the harbour", false},
    {"long", "One two three four five six seven eight nine ten eleven", NULL, NULL, NULL, false},
    {"c_code", "C++ and AND or NOT \"quoted\"", NULL, NULL, NULL, false},
};

static void fill(void)
{
    for (size_t i = 0; i < sizeof(channels) / sizeof(channels[0]); i++) {
        put_channel(&channels[i]);
    }
    complete();
}

static void text__is_found_as_people_type_it(void **state)
{
    static const struct {
        const char *query, *channels;
    } cases[] = {
        {"lantern tides", "tides "},
        {"lant", "tides "},
        {"  TID   lan ", "tides "},
        {"cozy", "tides "},
        {"elan cafe", "cafe "},
        {"ÉLAN", "cafe "},
        {"cre\xcc\x80me", "cafe "}, /* the accent is a character of its own */
        {"brulee", "cafe "},
        {"東京", "tokyo "},
        {"タワー", "tokyo "},
        {"たわー", "tokyo "},
        {"東京\xe3\x80\x80行く", "tokyo "}, /* a wide blank */
        {"京東", ""},
        {"노래", "seoul "},
        {"北京", "beijing "},
        {"吃", "beijing "},
        {"привет елка", "moscow "},
        {"αθηνα", "athens "},
        {"हिन्दी", "delhi "},
        {"ชาว", "bangkok "},
        {"lodz strasse smorre", "lodz "},
        {"🎮", "emoji "},
        {"❤", "emoji "},
        {"🎲", ""},
        {"ｌａｎｔｅｒｎ", "tides "},
        {"late_night", "late_night "},
        {"latenight", "late_night "},
        {"@late_night", "late_night "},
        {"harbour", "tides late_night "},
        {"music piano harbour", "late_night "},
        {"one two three four five six seven eight nine ten eleven", "long "},
    };
    (void)state;
    fill();
    for (size_t i = 0; i < sizeof(cases) / sizeof(cases[0]); i++) {
        finds(cases[i].query, cases[i].channels);
    }
}

static void operators__are_plain_text(void **state)
{
    static const struct {
        const char *query, *channels;
    } cases[] = {
        {"\"lantern tides\"", "tides "},
        {"lantern\"", "tides "},
        {"lantern*", "tides "},
        {"(lantern", "tides "},
        {"^lantern", "tides "},
        {"{title_words} : lantern", ""},
        {"lantern OR jazz", ""},
        {"lantern NOT jazz", ""},
        {"quoted and or not", "c_code "},
        {"C++ and AND or NOT \"quoted\"", "c_code "},
        {"NEAR(lantern tides)", ""},
        {"c++", "c_code cafe tides "},
        {"lantern'; DROP TABLE channel; --", ""},
    };
    (void)state;
    fill();
    for (size_t i = 0; i < sizeof(cases) / sizeof(cases[0]); i++) {
        finds(cases[i].query, cases[i].channels);
    }
    finds("jazz", "late_night ");
}

static void query__without_words_finds_nothing(void **state)
{
    static const char *const queries[] = {"",         "   ",      "\"",       "***",
                                          "\xff\xfe", "\xe6\x9d", "\xcc\x81", "-- ?!"};
    (void)state;
    fill();
    for (size_t i = 0; i < sizeof(queries) / sizeof(queries[0]); i++) {
        means(queries[i], "");
        finds(queries[i], "");
    }
}

static void longest_query__is_answered(void **state)
{
    char query[SEARCH_QUERY_MAX + 1];
    (void)state;
    fill();
    for (size_t i = 0; i < SEARCH_QUERY_MAX; i++) {
        query[i] = i % 2 == 0 ? (char)('a' + i / 2 % 26) : ' ';
    }
    query[SEARCH_QUERY_MAX] = '\0';
    finds(query, "");
    for (size_t i = 0; i + 4 <= SEARCH_QUERY_MAX; i += 4) {
        memcpy(query + i, "\xf0\xa0\x80\x80", 4);
    }
    finds(query, "");
    memset(query, 'a', SEARCH_QUERY_MAX);
    finds(query, "");
}

static void live_channels__come_first_then_better_matches(void **state)
{
    (void)state;
    put_channel(&(struct entry){"one", "Evening", NULL, NULL, "We talk about chess", false});
    put_channel(&(struct entry){"two", "Chess for beginners", NULL, NULL, NULL, false});
    put_channel(&(struct entry){"three", "Chess", NULL, NULL, NULL, false});
    complete();
    put_channel(&(struct entry){"four", "Evening", NULL, "chess", NULL, true});
    finds("chess", "four three two one ");
    put_channel(&(struct entry){"one", "Evening", NULL, NULL, "We talk about chess", true});
    put_channel(&(struct entry){"four", "Evening", NULL, "chess", NULL, false});
    finds("chess", "one three two four ");
    assert_true(json_is_true(
        json_object_get(json_array_get(json_object_get(answer, "channels"), 0), "live")));
}

static void exact_title__is_found_among_thousands(void **state)
{
    char name[16];
    (void)state;
    for (unsigned i = 0; i < 2000; i++) {
        (void)snprintf(name, sizeof(name), "ch%u", i);
        put_channel(&(struct entry){name, "Something", NULL, NULL, "art", true});
        put_broadcast(name, 10 + i, "The artist at work");
    }
    put_channel(&(struct entry){"late", "Art", NULL, NULL, NULL, true});
    put_broadcast("late", 1, "Art");
    complete();
    ask("art");
    assert_int_equal(json_array_size(json_object_get(answer, "channels")), 10);
    assert_memory_equal(all("channels", "name"), "late ", 5);
    assert_memory_equal(all("broadcasts", "channel"), "late ", 5);
}

static void categories__have_their_live_channels(void **state)
{
    (void)state;
    put_channel(&(struct entry){"one", "a", "Board games", NULL, NULL, false});
    put_channel(&(struct entry){"two", "b", "Games", NULL, NULL, false});
    put_channel(&(struct entry){"three", "c", "Board games", NULL, NULL, true});
    complete();
    put_channel(&(struct entry){"four", "d", "Board games", NULL, NULL, true});
    ask("gam");
    assert_string_equal(all("categories", "name"), "Board games Games ");
    json_t *first = json_array_get(json_object_get(answer, "categories"), 0);
    assert_int_equal(json_integer_value(json_object_get(first, "channels")), 2);
    put_channel(&(struct entry){"two", "b", "Music", NULL, NULL, false});
    ask("gam");
    assert_string_equal(all("categories", "name"), "Board games ");
}

static void changes__replace_what_was_found(void **state)
{
    (void)state;
    fill();
    put_broadcast("tides", 1, "The old harbour");
    put_broadcast("tides", 2, "The old lighthouse");
    put_channel(&(struct entry){"tides", "Paper Boats", "Games", NULL, NULL, false});
    finds("lantern", "");
    finds("paper", "tides ");
    ask("old");
    assert_string_equal(all("broadcasts", "title"), "The old lighthouse The old harbour ");
    assert_int_equal(search_index_remove_broadcast(search, "tides", 2, NULL), 0);
    ask("old");
    assert_string_equal(all("broadcasts", "title"), "The old harbour ");
    json_t *expected =
        json_pack("[{s:s, s:s, s:s, s:s, s:s, s:I, s:I, s:s}]", "channel", "tides", "display_name",
                  "tides", "broadcast", "0000000000000001", "title", "The old harbour", "category",
                  "Talk", "started_ms", START_MS + SECOND_MS, "duration_ms", 5000ll, "thumbnail",
                  "/hls/tides/0000000000000001/thumb.jpg");
    assert_true(json_equal(json_object_get(answer, "broadcasts"), expected));
    json_decref(expected);
}

static void channel_of_a_deleted_user__is_not_found(void **state)
{
    (void)state;
    fill();
    assert_int_equal(search_index_owner(search, "tides", "", NULL), 0);
    finds("lantern", "");
    assert_int_equal(search_index_owner(search, "tides", "Tides", NULL), 0);
    finds("lantern", "tides ");
    assert_string_equal(all("channels", "display_name"), "Tides ");
}

static void typing_mistakes__lead_to_the_nearest_name(void **state)
{
    (void)state;
    fill();
    put_broadcast("tides", 1, "Thunderstorm watching");
    means("lantren", "Lantern Tides");
    means("kantern", "Lantern Tides");
    means("lanternn tydes", "Lantern Tides");
    means("lanterntides", "Lantern Tides");
    means("lantr", "Lantern Tides");
    means("cokking", "Cooking");
    means("musci", "Music");
    means("bejing", "beijing");
    means("Приевт", "Привет, ЁЛКА!");
    means("thuderstrom", "Thunderstorm watching");
    means("qqqqqqqq", "");
    means("lantern", ""); /* it was found */
    put_channel(&(struct entry){"tides", "Paper Boats", "Games", NULL, NULL, false});
    means("lantren", "");
}

static void order__does_not_depend_on_the_order_of_changes(void **state)
{
    char first[1024];
    (void)state;
    for (uint64_t id = 1; id <= 9; id++) {
        put_broadcast("tides", id, "Same title");
    }
    complete();
    ask("same");
    (void)snprintf(first, sizeof(first), "%s", all("broadcasts", "broadcast"));
    search_index_close(search);
    assert_int_equal(search_index_open(NULL, &search, NULL), 0);
    complete();
    for (uint64_t id = 9; id >= 1; id--) {
        put_broadcast("tides", id, "Same title");
    }
    ask("same");
    assert_string_equal(all("broadcasts", "broadcast"), first);
}

static void full_memory__is_an_error_and_no_crash(void **state)
{
    struct error err = {0};
    struct account_channel c = {.created_ms = START_MS};
    int rc = 0;
    (void)state;
    fill();
    (void)sqlite3_hard_heap_limit64(sqlite3_memory_used() + 100000);
    memset(c.description, 'x', sizeof(c.description) - 1);
    for (unsigned i = 0; i < 10000 && rc == 0; i++) {
        (void)snprintf(c.name, sizeof(c.name), "ch%u", i);
        rc = search_index_channel(search, &c, "x", "", false, &err);
    }
    (void)sqlite3_hard_heap_limit64(0);
    assert_int_equal(rc, WEIR_ENOMEM);
    assert_true(err.text[0] != '\0');
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(text__is_found_as_people_type_it, setup, teardown),
        cmocka_unit_test_setup_teardown(operators__are_plain_text, setup, teardown),
        cmocka_unit_test_setup_teardown(query__without_words_finds_nothing, setup, teardown),
        cmocka_unit_test_setup_teardown(longest_query__is_answered, setup, teardown),
        cmocka_unit_test_setup_teardown(live_channels__come_first_then_better_matches, setup,
                                        teardown),
        cmocka_unit_test_setup_teardown(exact_title__is_found_among_thousands, setup, teardown),
        cmocka_unit_test_setup_teardown(categories__have_their_live_channels, setup, teardown),
        cmocka_unit_test_setup_teardown(changes__replace_what_was_found, setup, teardown),
        cmocka_unit_test_setup_teardown(channel_of_a_deleted_user__is_not_found, setup, teardown),
        cmocka_unit_test_setup_teardown(typing_mistakes__lead_to_the_nearest_name, setup, teardown),
        cmocka_unit_test_setup_teardown(order__does_not_depend_on_the_order_of_changes, setup,
                                        teardown),
        cmocka_unit_test_setup_teardown(full_memory__is_an_error_and_no_crash, setup, teardown),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
