#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>
#include <stdio.h>

#include "nodes/runtime/first_names.h"

#define NAMES 3000

static void first_names__are_sorted_distinct_and_limited(void **state)
{
    static const size_t limits[] = {1, 7, FIRST_NAMES_MAX};
    static struct first_names names;
    char name[16];
    (void)state;
    for (size_t i = 0; i < sizeof(limits) / sizeof(limits[0]); i++) {
        names = (struct first_names){.limit = limits[i]};
        for (unsigned n = 1; n <= 2 * NAMES; n++) { /* each name twice, out of order */
            (void)snprintf(name, sizeof(name), "u%04u", n * 1237 % NAMES);
            first_names_offer(&names, name);
        }
        assert_int_equal(names.n, limits[i]);
        for (unsigned n = 0; n < names.n; n++) {
            (void)snprintf(name, sizeof(name), "u%04u", n);
            assert_string_equal(names.sorted[n], name);
        }
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(first_names__are_sorted_distinct_and_limited),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
