/* The search index without a node: what people type, and what they find. */
#include <stdio.h>
#include <string.h>

#include "indexed.h"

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
    put_channel(&(struct entry){"tides", "Stone Bridge", "Games", NULL, NULL, false});
    put_channel(&(struct entry){"tides", "Paper Boats", "Games", NULL, NULL, false});
    finds("lantern", "");
    finds("stone", "");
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
    assert_int_equal(search_index_remove_channels_of(search, "tides", NULL), 0);
    finds("lantern", "");
    means("lantren", "");
    ask("games");
    assert_string_equal(all("categories", "name"), "");
    finds("jazz", "late_night ");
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
    assert_int_equal(search_index_create(&file, NULL, &search, NULL), 0);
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
    struct search_channel c = {.account.created_ms = START_MS};
    int rc = 0;
    (void)state;
    fill();
    (void)sqlite3_hard_heap_limit64(sqlite3_memory_used() + 100000);
    memset(c.account.description, 'x', sizeof(c.account.description) - 1);
    for (unsigned i = 0; i < 10000 && rc == 0; i++) {
        (void)snprintf(c.account.name, sizeof(c.account.name), "ch%u", i);
        rc = search_index_channel(search, &c, &err);
    }
    (void)sqlite3_hard_heap_limit64(0);
    assert_int_equal(rc, WEIR_ENOMEM);
    assert_true(err.text[0] != '\0');
}

static void query_without_memory__leaves_the_index_usable(void **state)
{
    json_t *found = NULL;
    (void)state;
    fill();
    (void)sqlite3_hard_heap_limit64(1);
    int rc = search_index_query(search, query_of("lantern"), &found, NULL);
    (void)sqlite3_hard_heap_limit64(0);
    assert_int_equal(rc, WEIR_ENOMEM);
    finds("lantern", "tides ");
}

/* --- Bounded work --- */

static uint64_t random_state = 88172645463325252u;

static void make_name(char ret_name[9])
{
    for (unsigned i = 0; i < 8; i++) {
        random_state = random_state * 6364136223846793005u + 1442695040888963407u;
        ret_name[i] = (char)('a' + (random_state >> 33) % 26);
    }
    ret_name[8] = '\0';
}

/* The reads that it took. */
static unsigned corrects(const char *typed, const char *meant)
{
    unsigned reads_left = SEARCH_READS_MAX;
    struct bytes out;
    bytes_init(&out, 64);
    int rc = search_words_correct(search->words, typed, &reads_left, &out, NULL);
    bytes_put_u8(&out, 0);
    assert_string_equal((const char *)out.data, meant);
    assert_int_equal(rc, meant[0] != '\0');
    bytes_close(&out);
    return SEARCH_READS_MAX - reads_left;
}

static void correction__reads_few_of_many_words(void **state)
{
    char name[9], typed[16];
    (void)state;
    for (unsigned i = 0; i < 10 * SEARCH_READS_MAX; i++) {
        make_name(name);
        assert_int_equal(search_words_count(search->words, name, 1), SQLITE_OK);
    }
    for (int at = 0; at < 7; at++) {
        (void)snprintf(typed, sizeof(typed), "%.*s7%s", at, name, name + at + 1);
        assert_in_range(corrects(typed, name), 1, SEARCH_READS_MAX / 3);
        (void)snprintf(typed, sizeof(typed), "%.*s7%s", at, name, name + at);
        assert_in_range(corrects(typed, name), 1, SEARCH_READS_MAX / 3);
        (void)snprintf(typed, sizeof(typed), "%.*s%s", at, name, name + at + 1);
        assert_in_range(corrects(typed, name), 1, SEARCH_READS_MAX / 3);
    }
    (void)snprintf(typed, sizeof(typed), "7%.4s7%s", name + 1, name + 6);
    (void)corrects(typed, name);
    (void)corrects("7777777", "");
}

static void correction__takes_the_nearest_then_the_most_frequent_word(void **state)
{
    (void)state;
    assert_int_equal(search_words_count(search->words, "bark dark dark darkness painter", 1), 0);
    (void)corrects("mark", "dark");
    (void)corrects("barc", "bark");
    (void)corrects("darkmes", "darkness");
    (void)corrects("xxinter", "painter");
    (void)corrects("darkpainter", "dark painter");
    (void)corrects("pain", "pain");
    assert_int_equal(search_words_count(search->words, "dark dark", -1), 0);
    (void)corrects("mark", "bark");
}

static void put_many(const char *title, const char *description)
{
    char name[16];
    for (unsigned i = 0; i < 2100; i++) {
        (void)snprintf(name, sizeof(name), "ch%u", i);
        put_channel(&(struct entry){name, title, name, NULL, description, false});
    }
}

static void frequent_beginning__stands_for_its_known_words(void **state)
{
    (void)state;
    put_many("Lighthouse", NULL);
    put_channel(&(struct entry){"lighthouse", "Rocks", NULL, NULL, NULL, false});
    put_channel(&(struct entry){"other", "Sand", NULL, NULL, "lighthearted", false});
    complete();
    finds("lighth sand", "other ");
    search->unlimited_pages = 0;
    search->query_ns = UINT64_MAX / 4;
    finds("lighth sand", "");
    finds("lighth ch2099", "ch2099 ");
    finds("lighthe sand", "other ");
    ask("lighth");
    assert_int_equal(json_array_size(json_object_get(answer, "channels")), 10);
    assert_null(json_object_get(answer, "incomplete"));
    ask("ch2099");
    assert_string_equal(all("categories", "name"), "ch2099 ");
}

static void search_without_time__says_so_and_finds_a_name(void **state)
{
    (void)state;
    put_many("Evening", "harbour");
    put_channel(&(struct entry){"harbour", "Rocks", NULL, NULL, NULL, false});
    complete();
    search->unlimited_pages = 0;
    search->query_ns = 0;
    finds("harbour", "harbour ");
    assert_true(json_is_true(json_object_get(answer, "incomplete")));
    search->query_ns = UINT64_MAX / 4;
    ask("harbour");
    assert_int_equal(json_array_size(json_object_get(answer, "channels")), 10);
    assert_null(json_object_get(answer, "incomplete"));
}

static void put_in_language(const char *name, uint32_t partition, const char *language)
{
    struct search_channel c = channel_of(&(struct entry){.name = name, .title = ""});
    c.partition = partition;
    (void)snprintf(c.account.language, sizeof(c.account.language), "%s", language);
    assert_int_equal(search_index_channel(search, &c, NULL), 0);
}

static void has_names(struct search_language_page page, const char *expected)
{
    json_t *names = NULL;
    assert_int_equal(search_index_names(search, &page, 3, &names, NULL), 0);
    char *text = json_dumps(names, JSON_COMPACT);
    assert_string_equal(text, expected);
    free(text);
    json_decref(names);
}

static void language__has_its_names_by_partition_and_name(void **state)
{
    (void)state;
    put_in_language("rio", 0, "pt-BR");
    put_in_language("porto", 0, "PT");
    put_in_language("bahia", 1, "pt-br-x");
    put_in_language("faro", 1, "pt");
    put_in_language("other", 0, "ptx");
    put_in_language("none", 0, "");
    complete();
    has_names((struct search_language_page){"pt", "", 0}, "[\"porto\",\"rio\",\"bahia\"]");
    has_names((struct search_language_page){"Pt", "rio", 0}, "[\"bahia\",\"faro\"]");
    has_names((struct search_language_page){"pt-BR", "", 0}, "[\"rio\",\"bahia\"]");
    put_in_language("rio", 0, "es");
    has_names((struct search_language_page){"pt-BR", "", 0}, "[\"bahia\"]");
    has_names((struct search_language_page){"p", "", 0}, "[]");
}

/* -1: nothing is found. */
static int details_in(const char *text)
{
    struct search_query *query = query_of(text);
    json_t *found = NULL;
    query->reads_details = true;
    assert_int_equal(search_index_query(search, query, &found, NULL), 0);
    const bool is_found = json_array_size(json_object_get(found, "broadcasts")) > 0;
    assert_true(json_is_null(json_object_get(found, "meant")));
    json_decref(found);
    return is_found ? (int)query->notes[SEARCH_BROADCASTS][0].details : -1;
}

static void details__count_only_if_asked_for_and_suggest_nothing(void **state)
{
    const struct search_broadcast meeting = {.channel = "club",
                                             .id = 1,
                                             .title = "Council on parks",
                                             .description = "With the allotments",
                                             .chapters = "Cycle lane\nParks\n"};
    (void)state;
    assert_int_equal(search_index_broadcast(search, &meeting, NULL), 0);
    complete();
    ask("cycle");
    assert_string_equal(all("broadcasts", "title"), "");
    assert_int_equal(details_in("club council"), SEARCH_DETAILS_UNUSED);
    assert_int_equal(details_in("parks"), SEARCH_DETAILS_ADD);
    assert_int_equal(details_in("cycle lane"), SEARCH_DETAILS_NEEDED);
    assert_int_equal(details_in("council allot"), SEARCH_DETAILS_NEEDED);
    assert_int_equal(details_in("alotments"), -1);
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
        cmocka_unit_test_setup_teardown(correction__reads_few_of_many_words, setup, teardown),
        cmocka_unit_test_setup_teardown(correction__takes_the_nearest_then_the_most_frequent_word,
                                        setup, teardown),
        cmocka_unit_test_setup_teardown(frequent_beginning__stands_for_its_known_words, setup,
                                        teardown),
        cmocka_unit_test_setup_teardown(search_without_time__says_so_and_finds_a_name, setup,
                                        teardown),
        cmocka_unit_test_setup_teardown(language__has_its_names_by_partition_and_name, setup,
                                        teardown),
        cmocka_unit_test_setup_teardown(query_without_memory__leaves_the_index_usable, setup,
                                        teardown),
        cmocka_unit_test_setup_teardown(details__count_only_if_asked_for_and_suggest_nothing, setup,
                                        teardown),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
