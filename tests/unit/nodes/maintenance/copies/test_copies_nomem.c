/* Scans when memory is short: every allocation of this node, its peers and their connections fails
 * once, and later scans fetch what was missed. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

#include <cmocka.h>

#include "../../../nomem_countdown.h"
#include "../../../run_until.h"
#include "keeper.h"

#define ALLOCATIONS 150

static void scan__recovers_from_every_failed_allocation(void **state)
{
    (void)state;
    unsigned n_missed = 0;
    commit(0, "n1", "n2");
    put(1, 0, 1); /* creates the folder */
    start();
    for (unsigned i = 1; i <= ALLOCATIONS; i++) {
        RUN_UNTIL(copies->scan.routine.fiber == NULL && copies->scrub.routine.fiber == NULL);
        (void)remove_object(0);
        countdown = i;
        run_scans(1);
        countdown = 0;
        n_missed += is_whole(0) ? 0 : 1;
        RUN_UNTIL(is_whole(0));
    }
    assert_in_range(n_missed, 1, ALLOCATIONS - 1);
    assert_int_equal(copies->bytes_held, 0);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(scan__recovers_from_every_failed_allocation),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
