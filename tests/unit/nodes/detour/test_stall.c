#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "nodes/detour/stall.h"

/* Events: c connected, s sent, r received, and a dot for each tick. */
static unsigned stalls_in(const char *events)
{
    struct stall_detector d = {0};
    unsigned n = 0;
    for (; *events != '\0'; events++) {
        if (*events == 'c') {
            stall_note_connected(&d);
        } else if (*events == 's') {
            stall_note_sent(&d);
        } else if (*events == 'r') {
            stall_note_received(&d);
        } else if (stall_tick(&d) == DETOUR_STALLED) {
            n++;
        }
    }
    return n;
}

static void usual_traffic__is_no_stall(void **state)
{
    (void)state;
    assert_int_equal(stalls_in(".c.........."), 0);
    assert_int_equal(stalls_in("csr..........s.r.........."), 0);
    assert_int_equal(stalls_in("csr.s...sr.s...sr."), 0); /* long polls between pings */
}

static void silence__is_reported_once(void **state)
{
    (void)state;
    assert_int_equal(stalls_in("............"), 1);
    assert_int_equal(stalls_in("cs............"), 1);
    assert_int_equal(stalls_in("csr.r.r.r............"), 1);
}

static void unanswered_sender__is_reported_each_second(void **state)
{
    (void)state;
    assert_int_equal(stalls_in("cs.s.s.s.s.s.s.s."), 2);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(usual_traffic__is_no_stall),
        cmocka_unit_test(silence__is_reported_once),
        cmocka_unit_test(unanswered_sender__is_reported_each_second),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
