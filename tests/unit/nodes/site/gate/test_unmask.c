/* Spellings that read as a filtered word or a link, and ordinary texts that must pass. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdlib.h>

#include <cmocka.h>

#include "nodes/site/gate/filter.h"
#include "nodes/site/gate/words.h"
#include "proto/messages.h"

static bool matches(const char *pattern, const char *text)
{
    Weir__ChatFilter m = WEIR__CHAT_FILTER__INIT;
    struct filter *filter = NULL;
    m.pattern = message_text(pattern);
    assert_int_equal(filter_new(&m, &filter, NULL), 0);
    char *normal = words_normal(text), *unmasked = words_as_read(text, normal);
    enum filter_result result = filter_apply_both(filter, normal, unmasked, NULL);
    free(unmasked);
    free(normal);
    filter_free(filter);
    return result == FILTER_MATCHES;
}

static bool has_link(const char *text)
{
    char *normal = words_normal(text);
    bool found = words_have_link(text, normal);
    free(normal);
    return found;
}

static void disguised_words__match(void **state)
{
    (void)state;
    assert_true(matches("turnip", "you\u3164turnip"));
    assert_true(matches("turnip", "tur\U000e0000nip"));
    assert_true(matches("buy followers", "buy\u2800followers"));
    assert_true(matches("turnip", "t\u0336u\u0336r\u0336n\u0336i\u0336p\u0332"));
    assert_true(matches("turnip", "turni\u0440"));
    assert_true(matches("turnip", "\u0422URN\u0399P"));
    assert_true(matches("poppy", "\u0440\u043e\u0440\u0440\u0443"));
    assert_true(matches("репа дня", "репа днЯ"));
    assert_true(matches("дурак", "\u0434y\u0440a\u043a"));
}

static void any_blank__is_a_space(void **state)
{
    (void)state;
    assert_true(matches("buy followers", "buy\u2029followers"));
    assert_true(matches("buy followers", "buy \u2028\u1680followers"));
    assert_true(matches("turnip", "tur\ufff9n\ufffci\U00013430p"));
}

// NOLINTBEGIN(misc-misleading-bidirectional): such texts are the subject
static void reordered_words__match_as_shown_and_as_typed(void **state)
{
    (void)state;
    assert_true(matches("turnip", "tur\u202epin\u202c"));
    assert_true(matches("turnip", "\u202e\u0440inrut"));
    assert_true(matches("turnip", "a\u2029\u202epinrut"));
    assert_true(matches("turnip", "\u200fnip\u200ftur"));
    assert_true(matches("turnip", "\u2067\u2066nip\u2069\u2066tur\u2069\u2069"));
    assert_true(matches("turnip", "\u202eturnip\u202c"));
    assert_true(matches("לפת", "\u202dתפל\u202c"));
    assert_true(matches("لفت", "\u202dتفل\u202c"));
    assert_true(has_link("\u202emoc.elpmaxe"));
    assert_false(matches("turnip", "pinrut\u200f"));
    assert_false(matches("לפת", "תפל\u200f!"));
    assert_false(matches("لفت", "\u2067تفل\u2069"));
}
// NOLINTEND(misc-misleading-bidirectional)

static void ordinary_words__pass(void **state)
{
    (void)state;
    assert_false(matches("ano", "un año"));
    assert_false(matches("bot", "вот так"));
    assert_false(matches("turnip", "turnips 漢字"));
}

static void numeric_and_disguised_links__are_found(void **state)
{
    (void)state;
    assert_true(has_link("see 192.0.2.7/free"));
    assert_true(has_link("192.0.2.7:8080"));
    assert_true(has_link("example.c\u043em"));
    assert_true(has_link("example\u3002com"));
    assert_false(has_link("version 1.2.3.4, on 24.12.2026/27"));
}

static void invisible_end__is_trimmed(void **state)
{
    char text[] = "/slow 5 \u034f \U000e0000";
    (void)state;
    words_trim_end(text);
    assert_string_equal(text, "/slow 5");
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(disguised_words__match),
        cmocka_unit_test(any_blank__is_a_space),
        cmocka_unit_test(reordered_words__match_as_shown_and_as_typed),
        cmocka_unit_test(ordinary_words__pass),
        cmocka_unit_test(numeric_and_disguised_links__are_found),
        cmocka_unit_test(invisible_end__is_trimmed),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
