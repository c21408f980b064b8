/* The regular expressions of subscriptions. */
#include <setjmp.h>
#include <stdarg.h>
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>

#include <cmocka.h>

#include "nodes/broker/kafka/groups/pattern.h"
#include "nodes/broker/kafka/regex/regex.h"

#define COUNT(array) (sizeof(array) / sizeof((array)[0]))
#define LONG_NAME    "customer_notifications_of_all_regions_and_all_shops-dead-letters"

struct example {
    const char *pattern, *matching, *other;
};

static int compile_linear(const char *pattern)
{
    struct regex *re = NULL;
    int rv = regex_new(pattern, &re);
    regex_free(re);
    return rv;
}

static void check(const struct example *examples, size_t n, bool is_linear)
{
    for (const struct example *e = examples; e < examples + n; e++) {
        struct topic_pattern *p = NULL;
        if (topic_pattern_new(e->pattern, &p, NULL) != 0 ||
            topic_pattern_match(p, e->matching, NULL) != 1 ||
            topic_pattern_match(p, e->other, NULL) != 0 ||
            (compile_linear(e->pattern) == 0) != is_linear) {
            fail_msg("%s", e->pattern);
        }
        topic_pattern_free(p);
    }
}

static void pattern__has_the_syntax_of_re2(void **state)
{
    static const struct example examples[] = {
        {"shop\\.[\\w-.]+", "shop.a-b.c", "shop."},
        {"[\\d-z][[:alpha:]-9][\\pL-.]", "---", "a--"},
        {"[:alpha:][.a.][=b=]", "p.=", "b.="},
        {"[]a][^]a][a-]", "]b-", "]]-"},
        {"[^\\W\\d]\\P{^Lu}", "_A", "1A"},
        {"(?P<1st>a)(?<a_name_of_more_than_thirty_two_bytes>b)", "ab", "a"},
        {"^*a\\b+-\\B$?", "a-", "a-b"},
        {"(^a.*)|(^b$)|", "", "bb"},
        {"a(?i)b|c", "C", "Ab"},
        {"(?i:a(?-i)b)c", "Abc", "AbC"},
        {"(?i)[^k]é+", "xÉé", "Ké"},
        {"\\p{Greek}+.", "αβé", "αéé"},
        {"(?ms)a$.^b\\z", "a\nb", "a-b"},
        {"\\Qa.b\\E+\\Q(", "a.bb(", "a.ba.b("},
        {"\\x41\\x{42}\\103\\_\\t", "ABC_\t", "ABC_t"},
        {"(ab|c){2,3}?d{2,}e{0}", "abcabdd", "ccccdd"},
        {"a{0,2}{x}", "{x}", "aaa{x}"},
        {".*", "a", "\xff"},
    };
    (void)state;
    check(examples, COUNT(examples), true);
}

static void pattern__never_backtracks(void **state)
{
    static const struct example examples[] = {
        {"(\\w+\\.?)+\\.events", "shop.orders.events", LONG_NAME},
        {"(.?|.?|.?){300}[XY]", LONG_NAME "X", LONG_NAME},
        {"((.*)*|)*\\d", LONG_NAME "1", LONG_NAME},
        {"([a-z_]{1,30}){1,30}", "a", LONG_NAME},
    };
    (void)state;
    check(examples, COUNT(examples), true);
}

static void pattern__keeps_what_only_pcre2_accepts(void **state)
{
    static const struct example examples[] = {
        {"(?!test).*", "orders", "test1"},
        {".*(?<!-dlq)", "orders", "orders-dlq"},
        {"a++a|b", "b", "aa"},
        {"(?<x>.)\\1", "aa", "ab"},
        {"(?x) a b\\Z", "ab", "a b"},
        {"[\\Qa-c\\E]", "-", "b"},
        {"a{1,2000}", "aa", ""},
        {"(a{1,900}-){1,20}", "a-aa-", "a"},
    };
    (void)state;
    check(examples, COUNT(examples), false);
}

static void pattern__refuses_mistakes(void **state)
{
    static const char *const mistakes[] = {"(",
                                           ")",
                                           "[",
                                           "[a-",
                                           "[z-a]",
                                           "*",
                                           "a|+",
                                           "a{2,1}",
                                           "\\",
                                           "\\p",
                                           "\\p{",
                                           "\\p{Nope}",
                                           "[[:nope:]]",
                                           "\\x{110000}",
                                           "(?P<>a)",
                                           "\xff",
                                           "((a{999}){999}){999}"};
    (void)state;
    for (size_t i = 0; i < COUNT(mistakes); i++) {
        struct topic_pattern *p = NULL;
        assert_int_equal(topic_pattern_new(mistakes[i], &p, NULL), WEIR_EINVAL);
    }
}

static void limits__hold_the_longest_pattern_but_not_any_depth(void **state)
{
    static char text[TOPIC_PATTERN_MAX + 1];
    (void)state;
    memset(text, '|', TOPIC_PATTERN_MAX);
    assert_int_equal(compile_linear(text), 0);
    memset(text, '(', TOPIC_PATTERN_MAX);
    assert_int_equal(compile_linear(text), WEIR_ETOOBIG);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(pattern__has_the_syntax_of_re2),
        cmocka_unit_test(pattern__never_backtracks),
        cmocka_unit_test(pattern__keeps_what_only_pcre2_accepts),
        cmocka_unit_test(pattern__refuses_mistakes),
        cmocka_unit_test(limits__hold_the_longest_pattern_but_not_any_depth),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
