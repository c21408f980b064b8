#include "nodes/site/gate/text.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stdint.h>
#include <stdio.h>
#include <string.h>

#include <cmocka.h>

struct sample {
    const char *what, *text;
};
#define EACH(s, samples)                                                                           \
    for (const struct sample *s = samples; s < samples + sizeof(samples) / sizeof(samples[0]); s++)

static void text_fault__accepts_real_messages(void **state)
{
    static const struct sample samples[] = {
        {"one letter", "a"},
        {"emoji with joiners", "👨‍👩‍👧‍👦 👩🏽‍🚀 ❤️‍🔥 1️⃣"},
        {"flags", "🇩🇪 🏴󠁧󠁢󠁥󠁮󠁧󠁿 🏴󠁧󠁢󠁷󠁬󠁳󠁿"},
        {"Persian with zero-width non-joiner", "می‌خواهم نمی‌شود"},
        {"Indic with joiners", "क्‍ष श्री ক্‌ষ ශ්‍රී"},
        {"vocalised Arabic", "بِسْمِ ٱللَّٰهِ ٱلرَّحْمَٰنِ ٱلرَّحِيمِ"},
        {"Hebrew with points and accents", "בְּרֵאשִׁ֖ית בָּרָ֣א אֱלֹהִ֑ים"},
        {"Thai", "ผู้ใหญ่ที่นี่น่ารักดีจัง น้ำ"},
        {"Vietnamese, decomposed", "Tie\u0302\u0301ng Vie\u0323\u0302t"},
        {"Korean jamo", "\u1112\u1161\u11ab\u1100\u1173\u11af"},
        {"Japanese", "が\u3099んばって　ください"},
        {"Khmer and Burmese", "ស្ត្រី ကျွန်ုပ်တို့ ဩဇာ"},
        {"Tibetan, the tallest stack", "ཧྐྵྨླྺྼྻྂ"},
        {"Greek, decomposed", "α\u0313\u0301\u0345"},
        {"phonetics", "ɔ̝̃̀ː"},
        {"Braille art", "⣿⣿⠀⠀⠀⠀⠀⠀⠀⠀⠀⠀⠀⠀⠀⠀⠀⠀⠀⠀⠀⠀⠀⠀⠀⠀⠀⠀⣿⣿"},
        {"bidi marks", "\u200fשלום (world)\u200e \u202eabc\u202c"},
        {"two spaces", " a  b "},
    };
    (void)state;
    EACH(s, samples)
    {
        const char *why = text_fault(s->text);
        if (why != NULL) {
            print_error("%s: %s\n", s->what, why);
        }
        assert_null(why);
    }
}

static void text_fault__refuses_invisible_text(void **state)
{
    static const struct sample samples[] = {
        {"nothing", ""},
        {"spaces", "   "},
        {"line breaks", "\r\n \n"},
        {"no-break and wide spaces", "\u00a0\u3000\u2003"},
        {"zero-width space", "\u200b"},
        {"word joiner and soft hyphen", "\u2060\u00ad"},
        {"Braille blank", "\u2800"},
        {"Hangul fillers", "\u3164\u115f\u1160\uffa0"},
        {"tag characters", "\U000e0041\U000e0042"},
        {"variation selectors", "\ufe0f\U000e0100"},
        {"joiners", "\u200d\u200c"},
        {"empty note head", "\U0001d159"},
        {"bidi controls", "\u202e\u202c\u2066\u2069"},
        {"byte order mark", "\ufeff"},
    };
    (void)state;
    EACH(s, samples)
    {
        if (text_fault(s->text) == NULL) {
            print_error("%s is accepted\n", s->what);
        }
        assert_non_null(text_fault(s->text));
    }
}

static void repeat(char *out, const char *first, const char *s, unsigned n)
{
    size_t len = strlen(first);
    memcpy(out, first, len + 1);
    for (; n > 0; n--, len += strlen(s)) {
        memcpy(out + len, s, strlen(s) + 1);
    }
}

static void text_fault__refuses_stacks_and_hidden_runs(void **state)
{
    static const struct {
        const char *first, *mark;
        unsigned max;
    } runs[] = {
        {"e", "\u0301", TEXT_ACCENTS_MAX},       {"ก", "็", TEXT_MARKS_MAX},
        {"e", "\u034f\u0301", TEXT_ACCENTS_MAX}, {"a", "\u200b", TEXT_HIDDEN_MAX},
        {"a", "\U000e0041", TEXT_HIDDEN_MAX},    {"a", "\u2800", TEXT_BLANK_MAX},
        {"a", "\u2800 ", TEXT_BLANK_MAX},
    };
    char text[CHAT_TEXT_MAX + 1];
    (void)state;
    for (size_t i = 0; i < sizeof(runs) / sizeof(runs[0]); i++) {
        repeat(text, runs[i].first, runs[i].mark, runs[i].max);
        assert_null(text_fault(text));
        repeat(text, runs[i].first, runs[i].mark, runs[i].max + 1);
        assert_non_null(text_fault(text));
    }
    assert_non_null(text_fault("Z̸̢̧̛͓̺̹a̵̢̛͔̹͇̋͌l̷̛̙̆̓̂͜ǵ̸̡̛̱̪͝ỏ̷̢͚̰̈"));
}

static void text_fault__counts_code_points(void **state)
{
    char text[4 * CHAT_TEXT_CODEPOINTS_MAX + 16];
    (void)state;
    repeat(text, "", "😀", CHAT_TEXT_CODEPOINTS_MAX);
    assert_null(text_fault(text));
    repeat(text, "a", "😀", CHAT_TEXT_CODEPOINTS_MAX);
    assert_non_null(text_fault(text));
    repeat(text, "", "x", CHAT_TEXT_CODEPOINTS_MAX);
    assert_null(text_fault(text));
    repeat(text, "", "x", CHAT_TEXT_CODEPOINTS_MAX + 1);
    assert_non_null(text_fault(text));
    assert_non_null(text_fault("tab\t"));
    assert_non_null(text_fault("bell\a"));
}

static void text_repair_json__replaces_only_parts_of_characters(void **state)
{
    static const char *const cases[][2] = {
        {"\"cut \\ud83d\"", "\"cut \\ufffd\""},
        {"\"\\ude00 cut\"", "\"\\ufffd cut\""},
        {"\"\\ud83d\\ud83d\\ude00\"", "\"\\ufffd\\ud83d\\ude00\""},
        {"\"a\\u0000b\"", "\"a\\ufffdb\""},
        {"\"cut \xf0\x9f\x98\"", "\"cut ???\""},
        {"\"whole \\ud83d\\ude00 \\\\ud83d é\"", NULL},
        {"\"\\ud83", NULL},
        {"\"\\", NULL},
        {"", NULL},
    };
    (void)state;
    for (size_t i = 0; i < sizeof(cases) / sizeof(cases[0]); i++) {
        char text[64];
        size_t n = strlen(cases[i][0]);
        memcpy(text, cases[i][0], n + 1);
        assert_int_equal(text_repair_json(text, n), cases[i][1] != NULL);
        assert_string_equal(text, cases[i][1] != NULL ? cases[i][1] : cases[i][0]);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(text_fault__accepts_real_messages),
        cmocka_unit_test(text_fault__refuses_invisible_text),
        cmocka_unit_test(text_fault__refuses_stacks_and_hidden_runs),
        cmocka_unit_test(text_fault__counts_code_points),
        cmocka_unit_test(text_repair_json__replaces_only_parts_of_characters),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
