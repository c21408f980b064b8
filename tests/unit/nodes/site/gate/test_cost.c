/* Texts and filters that are made to cost time. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdlib.h>
#include <string.h>

#include <cmocka.h>
#include <uv.h>

#include "base/bytes.h"
#include "base/env_uv.h"
#include "base/system/cpu_limit.h"
#include "base/text/strbuf.h"
#include "nodes/site/gate/filter.h"
#include "nodes/site/gate/unicode.h"
#include "nodes/site/gate/words.h"

#define ABOVE "\u0301"
#define BELOW "\u0316"

/* Stored password hashes depend on it. */
static void unicode_map__equals_the_library(void **state)
{
    static const char *const pieces[] = {"",       "A",      "ß",      "ệ",      ABOVE,
                                         BELOW,    "\u0300", "\u0344", "\u0345", "\u00ad",
                                         "\u0f73", "\u1100", "\u1161", "한",     "\ufdfa"};
    static const utf8proc_option_t forms[] = {UTF8PROC_COMPOSE, UTF8PROC_DECOMPOSE,
                                              UTF8PROC_COMPOSE | UTF8PROC_COMPAT |
                                                  UTF8PROC_CASEFOLD | UTF8PROC_IGNORE};
    const size_t n = sizeof(pieces) / sizeof(pieces[0]);
    (void)state;
    for (size_t i = 0; i < 3 * n * n * n * n; i++) {
        char text[32] = "";
        char *end = text;
        for (size_t rest = i / 3; rest > 0; rest /= n) {
            end = stpcpy(end, pieces[rest % n]);
        }
        const utf8proc_option_t options = forms[i % 3] | UTF8PROC_STABLE;
        uint8_t *expected = NULL;
        assert_true(utf8proc_map((uint8_t *)text, end - text, &expected, options) >= 0);
        char *got = unicode_map(text, options, NULL);
        assert_string_equal(got, (char *)expected);
        free(got);
        free(expected);
    }
    assert_null(unicode_map("a\xe2\x82", UTF8PROC_COMPOSE, NULL));
}

static char *runs_of(const char *first, const char *second, size_t n)
{
    struct bytes text;
    bytes_init(&text, 8 * n);
    for (size_t i = 0; i < 2 * n; i++) {
        const char *piece = i < n ? first : second;
        bytes_put(&text, piece, strlen(piece));
    }
    bytes_put_u8(&text, 0);
    return (char *)text.data;
}

/* The library would need about an hour. */
static void marks__are_ordered_however_many(void **state)
{
    char *text = runs_of(ABOVE, BELOW, 400000);
    char *expected = runs_of(BELOW, ABOVE, 400000);
    char *got = words_composed(text, true);
    (void)state;
    assert_int_equal(strcmp(got, expected), 0);
    free(got);
    free(expected);
    free(text);
}

static void pattern__stops_inside_a_search_when_its_time_is_over(void **state)
{
    char pattern[] = "[ab]c?[0-9]";
    Weir__ChatFilter m = {0};
    struct filter *filter = NULL;
    struct env *env = NULL;
    uv_loop_t loop;
    (void)state;
    assert_int_equal(uv_loop_init(&loop), 0);
    assert_int_equal(env_uv_new(&loop, &env, NULL), 0);
    m.pattern = pattern;
    m.regex = true;
    assert_int_equal(filter_new(&m, &filter, NULL), 0);
    char *text = runs_of("a", "b", 100);

    struct cpu_limit limit = cpu_limit_start(env, 0);
    assert_int_equal(filter_apply_both(filter, text, NULL, &limit), FILTER_UNDECIDED);
    limit.cpu_end_ns = UINT64_MAX; /* as if other processes had used the time */
    assert_int_equal(filter_apply_both(filter, text, NULL, &limit), FILTER_PASSES);

    free(text);
    filter_free(filter);
    env_uv_free(env);
    assert_int_equal(uv_loop_close(&loop), 0);
}

static void wide_ranges__are_refused_only_with_rare_syntax(void **state)
{
    static struct {
        char pattern[64];
        int result;
    } rows[] = {
        {"[\\x{80}-\\x{10ffff}][😀-🙏][🌀-🗿][🚀-🛅]", 0},
        {"(?#)[a-\\x{10ffff}b-\\o{4177777}]", WEIR_EINVAL},
        {"[a-\\x{10ffff}b-\\x{10ffff}]1\\Q\\E?x", WEIR_EINVAL},
        {"(?xx)[a- \\E\\N{U+10ffff}b-\U0010fffd]", WEIR_EINVAL},
        {"[一-鿿぀-ヿ가-힣\\x{20000}-\\x{323af}]{5}", 0},
        {"[\\x{e0020}-\\x{e007f}\\x{e0100}-\\x{e01ef}]", 0},
        {"(?i)[\\x{10000}-\\x{10ffff}].*[\\x{10000}-\\x{10ffff}]", 0},
    };
    (void)state;
    for (size_t i = 0; i < sizeof(rows) / sizeof(rows[0]); i++) {
        Weir__ChatFilter m = {0};
        struct filter *filter = NULL;
        m.pattern = rows[i].pattern;
        m.regex = true;
        assert_int_equal(filter_check_cost(&m, NULL), rows[i].result);
        if (i == 1) { /* as a stored one */
            assert_int_equal(filter_new(&m, &filter, NULL), 0);
            assert_int_equal(filter_apply(filter, "c"), FILTER_MATCHES);
        }
        filter_free(filter);
    }
}

static struct filter *pattern_of(const char *start, const char *end)
{
    char pattern[200];
    Weir__ChatFilter m = {.pattern = pattern, .regex = true};
    struct filter *filter = NULL;
    (void)str_print(pattern, sizeof(pattern), "%s%s", start, end);
    assert_int_equal(filter_check_cost(&m, NULL), 0);
    assert_int_equal(filter_new(&m, &filter, NULL), 0);
    return filter;
}

static void folded_classes__match_the_same_texts(void **state)
{
    static const char never[] = "|^no[a-\\x{10ffff}][a-\\x{10ffff}]";
    static const char *const patterns[] = {
        "[\\x80-\\x{10ffff}]",  "[^\\x{2000}-\\x{10427}]", "[]A-F]|Z",
        "[^-B-D-X\\d]{1,2}?",   "\\[|\\Q[A\\E|[\\]Q-]",    "[Б-Ж\\x{394}\\p{Nd}]+",
        "(?i)[\\t-C\\x{1e900}]"};
    enum { N = sizeof(patterns) / sizeof(patterns[0]) };
    struct filter *plain[N];
    struct filter *folded[N];
    (void)state;
    for (size_t i = 0; i < N; i++) {
        plain[i] = pattern_of(patterns[i], "(?#a comment prevents the folding)");
        folded[i] = pattern_of(patterns[i], never);
    }
    for (utf8proc_int32_t code = ' '; code < 0x20000; code++) {
        uint8_t text[5] = {0};
        if (code > 0xff && utf8proc_tolower(code) == code) {
            continue;
        }
        (void)utf8proc_encode_char(code, text);
        char *normal = words_normal((const char *)text);
        for (size_t i = 0; i < N; i++) {
            if (filter_apply(plain[i], normal) != filter_apply(folded[i], normal)) {
                fail_msg("%s differs for U+%04X", patterns[i], (unsigned)code);
            }
        }
        free(normal);
    }
    for (size_t i = 0; i < N; i++) {
        filter_free(plain[i]);
        filter_free(folded[i]);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(unicode_map__equals_the_library),
        cmocka_unit_test(marks__are_ordered_however_many),
        cmocka_unit_test(pattern__stops_inside_a_search_when_its_time_is_over),
        cmocka_unit_test(wide_ranges__are_refused_only_with_rare_syntax),
        cmocka_unit_test(folded_classes__match_the_same_texts),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
