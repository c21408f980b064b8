/* Time zones, and the starts of events. The C library is the reference for the system's zones. */
#include <inttypes.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>

#include <cmocka.h>
#include <uv.h>

#include "base/bytes.h"
#include "base/env_uv.h"
#include "nodes/site/schedule/event.h"
#include "nodes/site/schedule/match.h"
#include "nodes/site/schedule/zone_rule.h"

static uv_loop_t loop;
static struct env *env;
static struct zones *zones;

static int set_up(void **state)
{
    struct error err = {0};
    (void)state;
    return uv_loop_init(&loop) != 0 || env_uv_new(&loop, &env, &err) != 0 ||
           zones_new(env, &zones, &err) != 0;
}

static int tear_down(void **state)
{
    (void)state;
    zones_free(zones);
    env_uv_free(env);
    return uv_loop_close(&loop);
}

static int64_t time_s(const char *text)
{
    int64_t seconds = 0;
    assert_true(event_start_parse(text, &seconds));
    return seconds;
}

#define SAMPLES_MAX (2000 + 2 * ZONE_CHANGES_MAX)

/* Every 20th day, and both sides of each change. Returns their number. */
static size_t sample_times(const struct zone *zone, int64_t from_s, int64_t ret_times[SAMPLES_MAX])
{
    size_t n = 0;
    for (int64_t at_s = from_s; at_s <= time_s("2099-12-01T00:00"); at_s += 20LL * ZONE_DAY_S) {
        ret_times[n++] = at_s;
    }
    for (uint32_t i = 0; i < zone->n_changes; i++) {
        if (zone->changes[i].at_s > from_s) {
            ret_times[n++] = zone->changes[i].at_s - 1;
            ret_times[n++] = zone->changes[i].at_s;
        }
    }
    return n;
}

/* Asks `date` for the offsets. `tz` names the same zone. The responses are matched by their order,
 * because `date` derives its %s from the local time, which is ambiguous in a repeated hour. */
static void compare(const struct zone *zone, const char *tz, const char *from)
{
    static int64_t times[SAMPLES_MAX];
    const size_t n_times = sample_times(zone, time_s(from), times);
    struct bytes command;
    assert_true(n_times > 1000);
    bytes_init(&command, 100000);
    bytes_printf(&command, "printf '@%%s\\n'");
    for (size_t i = 0; i < n_times; i++) {
        bytes_printf(&command, " %" PRId64, times[i]);
    }
    bytes_printf(&command, " | TZ='%s' date -f - +%%z", tz);
    bytes_put_u8(&command, 0);
    FILE *answers = popen((const char *)command.data, "r");
    assert_non_null(answers);
    for (size_t i = 0; i < n_times; i++) {
        char line[64];
        assert_non_null(fgets(line, sizeof(line), answers));
        long hhmm = strtol(line, NULL, 10);
        assert_int_equal(zone_offset_s(zone, times[i]), hhmm / 100 * 3600 + hhmm % 100 * 60);
    }
    assert_int_equal(pclose(answers), 0);
    bytes_close(&command);
}

static void zones__agree_with_the_c_library(void **state)
{
    static const char *const names[] = {"Europe/Berlin",
                                        "Europe/Dublin",
                                        "America/New_York",
                                        "America/Mexico_City",
                                        "America/Santiago",
                                        "America/Nuuk",
                                        "Africa/Cairo",
                                        "Africa/Casablanca",
                                        "Asia/Gaza",
                                        "Asia/Jerusalem",
                                        "Asia/Kathmandu",
                                        "Pacific/Apia",
                                        "Pacific/Chatham",
                                        "Australia/Lord_Howe",
                                        "Antarctica/Troll",
                                        "Etc/GMT+12",
                                        "America/Argentina/Cordoba"};
    (void)state;
    for (size_t i = 0; i < sizeof(names) / sizeof(names[0]); i++) {
        const struct zone *zone = zones_find(zones, names[i]);
        assert_non_null(zone);
        compare(zone, names[i], "2000-01-01T00:00");
    }
}

/* These files leave all years after their first change to the rule. */
static void zones__follow_their_rule_and_refuse_a_cut_file(void **state)
{
    static const struct {
        const char *path, *tz;
    } files[] = {
        {"tests/fuzz/corpus/zone/north", "CET-1CEST,M3.5.0,M10.5.0/3"},
        {"tests/fuzz/corpus/zone/south", "<+1030>-10:30<+11>-11,M10.1.0,M4.1.0"},
        {"tests/fuzz/corpus/zone/dates", "<+0330>-3:30<+0430>,J80/24,J264/24"},
    };
    (void)state;
    for (size_t i = 0; i < sizeof(files) / sizeof(files[0]); i++) {
        uint8_t data[256];
        struct zone zone;
        FILE *file = fopen(files[i].path, "rb");
        assert_non_null(file);
        size_t len = fread(data, 1, sizeof(data), file);
        (void)fclose(file);
        assert_int_equal(zone_parse(data, len, &zone), 0);
        compare(&zone, files[i].tz, "2021-01-01T00:00");
        for (size_t cut = 0; cut < len; cut++) {
            assert_int_equal(zone_parse(data, cut, &zone), WEIR_EINVAL);
        }
    }
}

static void rules__are_refused_unless_whole(void **state)
{
    static const char *const wrong[] = {"",
                                        "CET",
                                        "CET-1CEST",
                                        "CET-1CEST,M13.1.0,M1.1.0",
                                        "<+03-3",
                                        "CET-1CEST,J0,J5",
                                        "CET-99999999999",
                                        "CET-1CEST,M3.5.0,M10.5.0x"};
    struct zone_rule rule;
    (void)state;
    for (size_t i = 0; i < sizeof(wrong) / sizeof(wrong[0]); i++) {
        assert_false(zone_rule_parse(wrong[i], &rule));
    }
}

static void names__are_those_of_zones_only(void **state)
{
    static const char *const wrong[] = {"",
                                        "Europe",
                                        "Europe/",
                                        "Europe//Berlin",
                                        "localtime",
                                        "Europe/Berlin/",
                                        "right/UTC",
                                        "Mars/Olympus",
                                        "Europe/../Europe/Berlin"};
    (void)state;
    for (size_t i = 0; i < sizeof(wrong) / sizeof(wrong[0]); i++) {
        assert_null(zones_find(zones, wrong[i]));
    }
    const struct zone *former = zones_find(zones, "Asia/Calcutta");
    assert_non_null(former);
    assert_int_equal(zone_offset_s(former, time_s("2024-01-01T00:00")), 19800);
    assert_ptr_equal(zones_find(zones, "Asia/Calcutta"), former);
}

static void starts__are_real_times(void **state)
{
    static const char *const wrong[] = {"",
                                        "2027-02-29T10:00",
                                        "2027-3-1T10:00",
                                        "2027-03-01T24:00",
                                        "2027-03-01T10:00Z",
                                        "1999-12-31T23:59",
                                        "2100-01-01T00:00"};
    int64_t local_s = 0;
    (void)state;
    for (size_t i = 0; i < sizeof(wrong) / sizeof(wrong[0]); i++) {
        assert_false(event_start_parse(wrong[i], &local_s));
    }
    assert_int_equal(time_s("2000-03-01T00:01"), 951868860);
}

static void weekly_events__keep_their_local_time(void **state)
{
    static const struct {
        const char *after, *next; /* in UTC */
    } cases[] = {
        {"2020-01-01T00:00", "2024-03-17T01:30"},
        {"2024-03-17T01:29", "2024-03-17T01:30"},
        {"2024-03-17T01:30", "2024-03-24T01:30"},
        {"2024-03-25T00:00", "2024-03-31T01:30"}, /* skipped: the clocks show 03:30 */
        {"2024-04-01T00:00", "2024-04-07T00:30"},
        {"2024-10-21T00:00", "2024-10-27T00:30"}, /* repeated: the first one */
        {"2024-10-27T00:30", "2024-11-03T01:30"},
    };
    struct schedule_event e = {.local_s = time_s("2024-03-17T02:30"), .weekly = true};
    const struct zone *zone = zones_find(zones, "Europe/Berlin");
    (void)state;
    for (size_t i = 0; i < sizeof(cases) / sizeof(cases[0]); i++) {
        assert_int_equal(event_start_after_ms(&e, zone, time_s(cases[i].after) * 1000),
                         time_s(cases[i].next) * 1000);
    }
    e.weekly = false;
    assert_int_equal(event_start_after_ms(&e, zone, time_s("2024-03-17T01:30") * 1000),
                     EVENT_NEVER);
}

static void exceptions__leave_out_and_move_weeks(void **state)
{
    static const char text[] = "2024-03-18T19:00 2024-04-01=2024-03-30T10:00 2024-03-18 2024-04-08";
    static const char *const starts[] = {"2024-03-25T18:00", "2024-03-30T09:00",
                                         "2024-04-15T17:00"};
    static const char *const wrong[] = {"",
                                        "2024-03-11",
                                        "2024-03-26",
                                        "2024-04-08",
                                        "2024-03-25T19:00",
                                        "2024-03-25=",
                                        "2024-03-25=2024-03-31T19:01",
                                        "2024-03-25=2024-03-29T10:01"};
    struct schedule_event e = {.weekly = true};
    const struct zone *zone = zones_find(zones, "Europe/Berlin");
    char again[EVENT_TIMES_SIZE];
    int64_t start_ms = 0;
    (void)state;
    assert_true(event_times_parse(&e, text));
    for (size_t i = 0; i < sizeof(wrong) / sizeof(wrong[0]); i++) {
        assert_false(event_exception_add(&e, wrong[i]));
    }
    event_times_format(&e, again);
    assert_string_equal(again, text);
    for (size_t i = 0; i < sizeof(starts) / sizeof(starts[0]); i++) {
        start_ms = event_start_after_ms(&e, zone, start_ms);
        assert_int_equal(start_ms, time_s(starts[i]) * 1000);
    }
    e.weekly = false;
    assert_false(event_times_parse(&e, text));
}

static void holidays__are_ranges_of_real_days(void **state)
{
    static const char *const wrong[] = {"",
                                        "2027-02-29",
                                        "2027-03-02/2027-03-01",
                                        "2027-03-01/",
                                        "2027-03-01Easter",
                                        "2027-03-01 a\nb",
                                        "2027-03-01 12345678901234567890123456789012345678901"};
    struct holiday h;
    (void)state;
    for (size_t i = 0; i < sizeof(wrong) / sizeof(wrong[0]); i++) {
        assert_false(holiday_parse(wrong[i], &h));
    }
    assert_true(holiday_parse("2028-02-28/2028-03-01 Leap days", &h));
    assert_int_equal(h.days.last - h.days.first, 2);
    assert_string_equal(h.name, "Leap days");
}

/* Monday 00:30 in Auckland is a Sunday in UTC. Summer time ends on 7 April. */
static void terms__skip_local_holidays_and_end(void **state)
{
    static const char *const starts[] = {"2024-03-17T11:30", "2024-04-01T21:00",
                                         "2024-04-14T12:30"};
    struct schedule_event e = {.weekly = true, .minutes = 45, .holidays.n = 2};
    const struct zone *zone = zones_find(zones, "Pacific/Auckland");
    int64_t start_ms = 0;
    (void)state;
    assert_true(event_times_parse(&e, "2024-03-18T00:30 2024-04-01=2024-04-02T10:00 "
                                      "2024-04-29=2024-04-27T10:00"));
    assert_true(holiday_parse("2024-03-25/2024-04-14", &e.holidays.at[0]));
    assert_true(holiday_parse("2024-04-22", &e.holidays.at[1]));
    assert_true(event_day_parse("2024-04-28", &e.until_day));
    for (size_t i = 0; i < sizeof(starts) / sizeof(starts[0]); i++) {
        start_ms = event_start_after_ms(&e, zone, start_ms);
        assert_int_equal(start_ms, time_s(starts[i]) * 1000);
    }
    assert_int_equal(event_start_after_ms(&e, zone, start_ms), EVENT_NEVER);
    assert_int_equal(event_date_at(&e, zone, 2 * start_ms).start_ms, start_ms);
}

/* Minutes after the start of the first of two lessons, which last 45 each. */
static int64_t minute_ms(int minute)
{
    return (time_s("2030-01-07T09:00") + (60LL * minute)) * 1000;
}

static struct event_link lesson(int n)
{
    if (n != 1 && n != 2) {
        return (struct event_link){0};
    }
    return (struct event_link){(uint64_t)n, 1, minute_ms(45 * (n - 1)), minute_ms(45 * n)};
}

static void broadcasts__find_their_lesson(void **state)
{
    enum { DIVIDE = -1 };
    static const struct {
        int started, now, expected, own, previous, pause;
        bool is_divided, is_camera;
    } cases[] = {
        {-31, -31, .expected = 0},
        {-31, 0, .expected = DIVIDE},
        {-30, -30, .expected = 1},
        {-10, 5, .expected = 1},
        {20, 20, .expected = 1},
        {38, 38, 1, .previous = 1},
        {41, 41, 2, .previous = 1},
        {41, 42, 2, .own = 2},
        {0, 45, DIVIDE, .own = 1},
        {43, 43, 1, .previous = 1, .is_divided = true},
        {45, 45, 2, .previous = 1, .is_divided = true},
        {45, 200, 2, .own = 2},
        {95, 95, 2, .previous = 2, .pause = 1},
        {99, 99, 0, .previous = 2, .pause = 5},
        {1485, 1485, 0, .previous = 2, .is_divided = true},
        {-10, -10, 0, .is_camera = true},
        {-10, 0, DIVIDE, .is_camera = true},
        {45, 90, DIVIDE, .own = 2, .is_camera = true},
        {90, 90, 0, .previous = 2, .is_divided = true, .is_camera = true},
    };
    (void)state;
    for (size_t i = 0; i < sizeof(cases) / sizeof(cases[0]); i++) {
        const int running = (cases[i].now + 45) / 45;
        const struct lifecycle_broadcast b = {
            .started_ms = minute_ms(cases[i].started),
            .since_ms = minute_ms(cases[i].is_divided ? 0 : cases[i].started),
            .is_camera = cases[i].is_camera};
        const struct match_facts facts = {.now_ms = minute_ms(cases[i].now),
                                          .broadcast = &b,
                                          .own = lesson(cases[i].own),
                                          .running = lesson(running),
                                          .next = lesson(running + 1),
                                          .previous = lesson(cases[i].previous),
                                          .previous_ended_ms =
                                              minute_ms(cases[i].started - cases[i].pause)};
        const struct match match = match_decide(&facts);
        const int found = match.action == MATCH_DIVIDE ? DIVIDE : (int)match.link.event;
        if (found != cases[i].expected) {
            fail_msg("case %zu gives %d", i, found);
        }
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(zones__agree_with_the_c_library),
        cmocka_unit_test(zones__follow_their_rule_and_refuse_a_cut_file),
        cmocka_unit_test(rules__are_refused_unless_whole),
        cmocka_unit_test(names__are_those_of_zones_only),
        cmocka_unit_test(starts__are_real_times),
        cmocka_unit_test(weekly_events__keep_their_local_time),
        cmocka_unit_test(exceptions__leave_out_and_move_weeks),
        cmocka_unit_test(holidays__are_ranges_of_real_days),
        cmocka_unit_test(terms__skip_local_holidays_and_end),
        cmocka_unit_test(broadcasts__find_their_lesson),
    };
    return cmocka_run_group_tests(tests, set_up, tear_down);
}
