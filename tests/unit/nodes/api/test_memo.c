/* What a node remembers for a while. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>

#include <cmocka.h>

#include "nodes/api/memo.h"

static void text__lasts_until_its_end_or_its_replacement(void **state)
{
    struct memo memo = {0};
    uint64_t left_ms = 0;
    (void)state;
    memo_put(&memo, "ann", "first", 0, 100);
    memo_put(&memo, "ann", "second", 10, 100);
    assert_string_equal(memo_get(&memo, "ann", 109, &left_ms), "second");
    assert_int_equal(left_ms, 1);
    assert_null(memo_get(&memo, "ann", 110, NULL));
    memo_put(&memo, "bea", "third", 110, 100);
    assert_int_equal(memo.texts.n, 1);
    memo_close(&memo);
}

static void full_memo__drops_the_oldest(void **state)
{
    static char large[MEMO_BYTES_MAX / 3];
    struct memo memo = {0};
    (void)state;
    memset(large, 'x', sizeof(large) - 1);
    memo_put(&memo, "ann", large, 0, 100);
    memo_put(&memo, "bea", large, 0, 100);
    memo_put(&memo, "cleo", large, 0, 100);
    assert_null(memo_get(&memo, "ann", 0, NULL));
    assert_non_null(memo_get(&memo, "bea", 0, NULL));
    memo_close(&memo);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(text__lasts_until_its_end_or_its_replacement),
        cmocka_unit_test(full_memo__drops_the_oldest),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
