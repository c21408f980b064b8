#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include <cmocka.h>

#include "base/timing/timing.h"

static int restore_defaults(void **state)
{
    (void)state;
    (void)unsetenv(TIMING_VARIABLE);
    return timing_parse("", NULL);
}

static void table__has_a_complete_row_for_each_name(void **state)
{
    (void)state;
    for (unsigned i = 0; i < TIMINGS; i++) {
        const struct timing_row *row = &timing_table[i];
        assert_non_null(row->name);
        assert_true(row->min_ms > 0 && row->min_ms < row->max_ms);
        assert_in_range(row->default_ms, row->min_ms, row->max_ms);
        assert_int_equal(row->reason[strlen(row->reason) - 1], '.');
        assert_int_equal(timing_ms((enum timing)i), row->default_ms);
    }
}

/* A shorter timeout would give a 503 although the only node that can reply is merely slow. */
static void defaults__let_the_probe_end_a_call_that_no_other_node_can_serve(void **state)
{
    (void)state;
    const uint32_t probed_ms = timing_ms(TIMING_CALL_QUIET) + timing_ms(TIMING_CALL_PROBE);
    assert_true(timing_ms(TIMING_CALL_ENCODER_HEALTH) > probed_ms);
    assert_true(timing_ms(TIMING_CALL_WHIP_SESSION) > probed_ms);
}

static int parse_one(const struct timing_row *row, uint32_t ms)
{
    char list[100];
    (void)snprintf(list, sizeof(list), "%s=%u", row->name, ms);
    return timing_parse(list, NULL);
}

static void parse__takes_exactly_the_range_of_each_row(void **state)
{
    (void)state;
    for (unsigned i = 0; i < TIMINGS; i++) {
        const struct timing_row *row = &timing_table[i];
        assert_int_equal(parse_one(row, row->min_ms), 0);
        assert_int_equal(timing_ms((enum timing)i), row->min_ms);
        assert_int_equal(parse_one(row, row->max_ms), 0);
        assert_int_equal(timing_ms((enum timing)i), row->max_ms);
        assert_int_equal(parse_one(row, row->min_ms - 1), WEIR_EINVAL);
        assert_int_equal(parse_one(row, row->max_ms + 1), WEIR_EINVAL);
    }
}

static void parse__sets_the_named_values_and_resets_the_others(void **state)
{
    (void)state;
    timing_set(TIMING_CALL_QUIET, 5000);
    assert_int_equal(timing_parse("CALL_KEYS=9000,CALL_PROBE=4000", NULL), 0);
    assert_int_equal(timing_ms(TIMING_CALL_PROBE), 4000);
    assert_int_equal(timing_us(TIMING_CALL_KEYS), 9000000);
    assert_int_equal(timing_ns(TIMING_CALL_KEYS), UINT64_C(9000000000));
    assert_int_equal(timing_ms(TIMING_CALL_QUIET), timing_table[TIMING_CALL_QUIET].default_ms);
}

static void parse__explains_a_wrong_list_and_changes_nothing(void **state)
{
    (void)state;
    static const struct {
        const char *list, *message;
    } cases[] = {
        {"CALL_KEYS", "'CALL_KEYS': expected NAME=MILLISECONDS"},
        {"CALL_KEYS,CALL_PROBE=4000", "'CALL_KEYS': expected NAME=MILLISECONDS"},
        {"CALL_KEYS=9000,", "'': expected NAME=MILLISECONDS"},
        {"CALL_KEYS=9000,CALL_KEY=9000", "'CALL_KEY=9000': unknown name"},
        {"=9000", "unknown name"},
        {"CALL_KEYS=", "'CALL_KEYS=': expected milliseconds from 1500 to 30000"},
        {"CALL_KEYS=9000ms", "expected milliseconds"},
        {"CALL_KEYS=+9000", "expected milliseconds"},
        {"CALL_KEYS=4294976296", "expected milliseconds"}, /* 2^32 + 9000 */
        {"CALL_KEYS=99999999999999999999999", "expected milliseconds"},
        {"CALL_KEYS=9000,CALL_KEYS=9000", "CALL_KEYS is set twice"},
    };
    timing_set(TIMING_CALL_KEYS, 7000);
    for (size_t i = 0; i < sizeof(cases) / sizeof(cases[0]); i++) {
        struct error err = {0};
        assert_int_equal(timing_parse(cases[i].list, &err), WEIR_EINVAL);
        assert_non_null(strstr(err.text, cases[i].message));
        assert_int_equal(timing_ms(TIMING_CALL_KEYS), 7000);
    }
}

static void environment__is_optional_and_is_named_in_errors(void **state)
{
    (void)state;
    struct error err = {0};
    assert_int_equal(timing_read_environment(&err), 0);
    assert_int_equal(setenv(TIMING_VARIABLE, "CALL_KEYS=9000", 1), 0);
    assert_int_equal(timing_read_environment(&err), 0);
    assert_int_equal(timing_ms(TIMING_CALL_KEYS), 9000);
    assert_int_equal(setenv(TIMING_VARIABLE, "fast", 1), 0);
    assert_int_equal(timing_read_environment(&err), WEIR_EINVAL);
    assert_string_equal(err.text, "WEIR_TEST_TIMING: 'fast': expected NAME=MILLISECONDS");
}

static void log__names_only_the_changed_values(void **state)
{
    (void)state;
    char text[512] = "";
    int ends[2];
    const int standard_error = dup(STDERR_FILENO);
    assert_int_equal(pipe(ends), 0);
    assert_int_equal(timing_parse("CALL_KEYS=9000,CALL_PROBE=2000", NULL), 0);
    assert_int_equal(dup2(ends[1], STDERR_FILENO), STDERR_FILENO);
    timing_log_changes();
    assert_int_equal(dup2(standard_error, STDERR_FILENO), STDERR_FILENO);
    assert_int_equal(close(standard_error), 0);
    assert_int_equal(close(ends[1]), 0);
    assert_true(read(ends[0], text, sizeof(text) - 1) > 0);
    assert_int_equal(close(ends[0]), 0);
    assert_string_equal(strchr(text, ' '),
                        " warn test_timing name=CALL_KEYS ms=9000 default_ms=3000\n");
}

#define TEST(name) cmocka_unit_test_setup(name, restore_defaults)

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(table__has_a_complete_row_for_each_name),
        TEST(defaults__let_the_probe_end_a_call_that_no_other_node_can_serve),
        TEST(parse__takes_exactly_the_range_of_each_row),
        TEST(parse__sets_the_named_values_and_resets_the_others),
        TEST(parse__explains_a_wrong_list_and_changes_nothing),
        TEST(environment__is_optional_and_is_named_in_errors),
        TEST(log__names_only_the_changed_values),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
