#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "base/loop_pause.h"

#define BLOCK_MS 20

static void block(uv_timer_t *timer)
{
    (void)timer;
    uv_sleep(BLOCK_MS);
}

static void blocking_callback__is_counted(void **state)
{
    uv_loop_t loop;
    uv_timer_t timer;
    struct loop_pause pause;
    (void)state;
    assert_int_equal(uv_loop_init(&loop), 0);
    assert_int_equal(uv_timer_init(&loop, &timer), 0);
    loop_pause_init(&loop, &pause);
    loop_pause_start(&pause);
    assert_int_equal(uv_timer_start(&timer, block, 0, 1), 0);
    (void)uv_run(&loop, UV_RUN_NOWAIT);
    assert_int_equal(metric_value(pause.longest), 0);
    (void)uv_run(&loop, UV_RUN_ONCE);
    (void)uv_run(&loop, UV_RUN_ONCE);
    assert_true(metric_value(pause.longest) >= BLOCK_MS * 1000);
    loop_pause_close(&pause);
    uv_close((uv_handle_t *)&timer, NULL);
    (void)uv_run(&loop, UV_RUN_DEFAULT);
    assert_int_equal(uv_loop_close(&loop), 0);
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(blocking_callback__is_counted)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
