/* What counts as a duration in a request that has no field for it. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "nodes/runtime/json/duration.h"

#define COUNT(array) (sizeof(array) / sizeof((array)[0]))

static void expect_found(const char *members, bool is_found)
{
    static const char *const known[] = {"reason", NULL};
    json_t *text = json_sprintf("{%s}", members);
    json_t *object = json_loads(json_string_value(text), 0, NULL);
    assert_non_null(object);
    if ((duration_find(object, known) != NULL) != is_found) {
        fail_msg("%s", members);
    }
    json_decref(object);
    json_decref(text);
}

static void duration__is_found_under_other_names_and_shapes(void **state)
{
    static const char *const members[] = {
        "\"duration\":60",
        "\"Seconds\":60",
        "\"secnods\":60",
        "\"duraton\":\"60\"",
        "\"minutes\":1.5",
        "\"TTL\":60",
        "\"expires_at\":\"2030-01-01T00:00:00Z\"",
        "\"until_ms\":1900000000000",
        "\"endsAt\":1900000000",
        "\"timeout\":true",
        "\"banLength\":\"600\"",
        "\"time\":600",
        "\"for\":\"10 minutes\"",
        "\"x\":\"PT1H30M\"",
        "\"permanent\":false",
        "\"data\":{\"user_id\":\"7\",\"duration\":60}",
        "\"data\":[{\"ban\":{\"seconds\":60}}]",
    };
    (void)state;
    for (size_t i = 0; i < COUNT(members); i++) {
        expect_found(members[i], true);
    }
}

static void harmless_members__are_no_duration(void **state)
{
    static const char *const members[] = {
        "",
        "\"reason\":\"10m\"",
        "\"seconds\":0,\"duration\":null,\"until\":0,\"expires_at\":\"\"",
        "\"type\":\"ban\",\"offset\":44,\"time\":1795374162543,\"by\":\"ann\"",
        "\"timestamp\":1795374162,\"created_ms\":1795374162543,\"time\":\"2027-01-08T10:00:00Z\"",
        "\"moderator_id\":123,\"version\":2,\"request_id\":\"1234567d\"",
        "\"secret\":\"x\",\"sender\":\"bot\",\"throttle\":true,\"admin\":1,\"term\":\"spam\"",
        "\"permanent\":true,\"meta\":{\"tags\":[\"raid\"],\"records\":3}",
    };
    (void)state;
    for (size_t i = 0; i < COUNT(members); i++) {
        expect_found(members[i], false);
    }
}

static void text__begins_with_a_duration_or_with_a_reason(void **state)
{
    static const char *const durations[] = {"5", "60", "600 spam", "10m", "1h30m spam", "2 days"};
    static const char *const reasons[] = {"", "spam", "3 strikes", "2nd time", "18+ links", "0"};
    (void)state;
    for (size_t i = 0; i < COUNT(durations); i++) {
        assert_true(duration_begins(durations[i]));
    }
    for (size_t i = 0; i < COUNT(reasons); i++) {
        assert_false(duration_begins(reasons[i]));
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(duration__is_found_under_other_names_and_shapes),
        cmocka_unit_test(harmless_members__are_no_duration),
        cmocka_unit_test(text__begins_with_a_duration_or_with_a_reason),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
