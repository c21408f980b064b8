/* Where a viewer in instant mode continues. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include <cmocka.h>

#include "nodes/edge/instant/source.h"

static void viewer__that_is_new_or_late_continues_at_the_newest_key_frame(void **state)
{
    struct instant_source s = {0};
    (void)state;
    instant_source_init(&s);
    assert_int_equal(instant_source_next(&s, INSTANT_NO_KEY, 0), INSTANT_NO_KEY);
    for (int64_t i = 0; i < 30; i++) {
        assert_int_equal(ring_append(&s.ring, i * 100, "h", 1, "p", 1), 0);
    }
    s.key = 25;
    ring_trim(&s.ring, 5);
    assert_int_equal(instant_source_next(&s, INSTANT_NO_KEY, 3000), 25);
    assert_int_equal(instant_source_next(&s, 4, 3000), 25);
    assert_int_equal(instant_source_next(&s, 19, 3000), 25);
    assert_int_equal(instant_source_next(&s, 21, 3000), 21);
    assert_int_equal(instant_source_next(&s, 26, 9000), 26); /* there is no later key frame */
    ring_trim(&s.ring, 27);
    assert_int_equal(instant_source_next(&s, 26, 3000), INSTANT_NO_KEY);
    instant_source_close(&s);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(viewer__that_is_new_or_late_continues_at_the_newest_key_frame),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
