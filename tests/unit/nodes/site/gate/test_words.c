/* How the gateway reads text: filters, links, emoji, and the commands of IRC. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdlib.h>
#include <string.h>

#include <cmocka.h>

#include "nodes/chat/irc/slash.h"
#include "nodes/chat/sample.h"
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

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(filters__match_what_people_type),
        cmocka_unit_test(links__differ_from_sentences),
        cmocka_unit_test(emoji__include_sequences),
        cmocka_unit_test(commands__take_durations),
        cmocka_unit_test(sample__keeps_the_rate_and_counts_the_rest),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
