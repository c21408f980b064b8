/* How the gateway reads text: filters, links, emoji, and the commands of IRC. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include <cmocka.h>

#include "nodes/chat/irc/slash.h"
#include "nodes/chat/sample.h"
#include "nodes/site/gate/emote_scan.h"
#include "nodes/site/gate/filter.h"
#include "nodes/site/gate/words.h"

#define EACH(i, rows) for (size_t i = 0; i < sizeof(rows) / sizeof(rows[0]); i++)

static void filters__match_what_people_type(void **state)
{
    static struct {
        char *pattern, *exception, *text;
        bool regex;
        int result;
    } rows[] = {
        {" Free  Boats ", "", "FREE   boats!", false, FILTER_MATCHES},
        {"boat", "", "boats", false, FILTER_PASSES},
        {"boat*", "", "boats", false, FILTER_MATCHES},
        {"boat*", "", "rowboat", false, FILTER_PASSES},
        {"boat", "", "ｂｏ\u200bａｔ", false, FILTER_MATCHES},
        {"ärger", "", "A\u0308RGER", false, FILTER_MATCHES},
        {"rger", "", "ärger", false, FILTER_PASSES},
        {"كلب", "", "كَـلْب", false, FILTER_MATCHES},
        {"don't", "", "don’t", false, FILTER_MATCHES},
        {"馬鹿", "", "この馬鹿が", false, FILTER_MATCHES},
        {"*ass*", "Class", "first class", false, FILTER_PASSES},
        {"*ass*", "class", "class ass", false, FILTER_MATCHES},
        {"^Straße \\D$", "", "STRASSE x", true, FILTER_MATCHES},
        {"^b", "", "ab", true, FILTER_PASSES},
        {"[А-Я]{3}", "", "da нет", true, FILTER_MATCHES},
        {"(.)\\1{4}", "", "nooooo", true, FILTER_MATCHES},
        {"(a+)+$", "", "aaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaa!", true, FILTER_UNDECIDED},
        {"a)(b", "", "", true, WEIR_EINVAL},
        {"a|", "", "", true, WEIR_EINVAL},
        {"**", "", "", false, WEIR_EINVAL},
    };
    (void)state;
    EACH(i, rows)
    {
        Weir__ChatFilter m = WEIR__CHAT_FILTER__INIT;
        struct filter *f = NULL;
        char *normal = words_normal(rows[i].text);
        m.pattern = rows[i].pattern;
        m.regex = rows[i].regex;
        m.exceptions = &rows[i].exception;
        m.n_exceptions = 1;
        int rc = filter_new(&m, &f, NULL);
        if ((rc != 0 ? rc : (int)filter_apply(f, normal)) != rows[i].result) {
            fail_msg("%s in %s", m.pattern, rows[i].text);
        }
        filter_free(f);
        free(normal);
    }
}

static void links__differ_from_sentences(void **state)
{
    static const char *const links[] = {"see example.org.", "http://10.0.0.1", "www.example.museum",
                                        "a.test/x"};
    static const char *const others[] = {"ok.then",   "1.5 or 2.0", "wait...me",
                                         "e.g. this", "awww.cute",  "."};
    (void)state;
    EACH(i, links)
    {
        assert_true(words_have_link(links[i], links[i]));
    }
    EACH(i, others)
    {
        assert_false(words_have_link(others[i], others[i]));
    }
}

static void emoji__include_sequences(void **state)
{
    const char *text = "👍🏽 ❤️🇸🇪👩‍💻1️⃣1é";
    (void)state;
    for (size_t n; (n = words_emoji_len(text)) > 0;) {
        text += n;
    }
    assert_string_equal(text, "1é");
    assert_int_equal(words_emoji_len("é"), 0);
}

static void commands__take_durations(void **state)
{
    static struct {
        char text[40];
        int64_t seconds; /* -1: refused */
    } rows[] = {{"/timeout @Bob", 600},
                {"/TIMEOUT bob 1h30m spam", 5400},
                {".timeout bob spam", 600},
                {"/timeout bob 0", -1},
                {"/timeout bob -5", -1},
                {"/timeout bob 5x", -1},
                {"/slow 0", 0},
                {"/slow fast", -1},
                {"/followers", 1},
                {"/followers 10", 600},
                {"/followers 2 days", 172800}};
    (void)state;
    EACH(i, rows)
    {
        json_t *request = NULL;
        assert_non_null(slash_parse(rows[i].text, "demo", &request));
        const json_t *seconds = json_object_get(request, "seconds");
        if (seconds == NULL) {
            seconds = json_object_get(request, "value");
        }
        assert_true(seconds == NULL || json_is_integer(seconds));
        assert_int_equal(seconds != NULL ? json_integer_value(seconds) : -1, rows[i].seconds);
        json_decref(request);
    }
}

static void sample__keeps_the_rate_and_counts_the_rest(void **state)
{
    struct sample s = {0};
    uint32_t admitted = 0, reported = 0;
    (void)state;
    for (int64_t ms = 5000; ms < 15000; ms++) {
        admitted += sample_admit(&s, 20, ms);
        reported += sample_report(&s, ms);
    }
    assert_in_range(admitted, 239, 241);
    assert_int_equal(admitted + reported + s.skipped, 10000);
}

struct marking {
    const char *rest; /* of the text */
    char marked[512];
};

static bool mark_emote(void *data, const struct emote_place *place)
{
    struct marking *m = data;
    if (!emote_place_is(place, "marahi") && !emote_place_is(place, "wave") &&
        !emote_place_is(place, "1")) {
        return false;
    }
    size_t n = strlen(m->marked);
    (void)snprintf(m->marked + n, sizeof(m->marked) - n, "%.*s{%.*s}",
                   (int)(place->start - m->rest), m->rest, (int)(place->end - place->start),
                   place->start);
    m->rest = place->end;
    return true;
}

static void expect_emotes(const char *expected)
{
    char text[256];
    size_t n = 0;
    for (const char *p = expected; *p != '\0'; p++) {
        if (*p != '{' && *p != '}') {
            text[n++] = *p;
        }
    }
    text[n] = '\0';
    struct marking m = {.rest = text};
    (void)emote_scan(text, mark_emote, &m);
    n = strlen(m.marked);
    (void)snprintf(m.marked + n, sizeof(m.marked) - n, "%s", m.rest);
    assert_string_equal(m.marked, expected);
}

static void emotes__are_codes_and_whole_words(void **state)
{
    char line[256];
    FILE *examples = fopen("tests/golden/chat/emote_words.txt", "r");
    (void)state;
    assert_non_null(examples);
    while (fgets(line, sizeof(line), examples) != NULL) {
        line[strcspn(line, "\n")] = '\0';
        if (line[0] != '#') {
            expect_emotes(line);
        }
    }
    assert_int_equal(fclose(examples), 0);
}

static void emotes__fill_a_message_with_emoji_and_spaces(void **state)
{
    static const struct {
        const char *text;
        bool has_only_emotes;
    } rows[] = {
        {"maraHi", true}, {"wave :wave: 👍🏽 2️⃣", true}, {"wave hello", false}, {"wave!", false},
        {"2", false},     {":unknown:", false},
    };
    (void)state;
    EACH(i, rows)
    {
        struct marking m = {.rest = rows[i].text};
        assert_int_equal(emote_scan(rows[i].text, mark_emote, &m), rows[i].has_only_emotes);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(filters__match_what_people_type),
        cmocka_unit_test(links__differ_from_sentences),
        cmocka_unit_test(emoji__include_sequences),
        cmocka_unit_test(emotes__are_codes_and_whole_words),
        cmocka_unit_test(emotes__fill_a_message_with_emoji_and_spaces),
        cmocka_unit_test(commands__take_durations),
        cmocka_unit_test(sample__keeps_the_rate_and_counts_the_rest),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
