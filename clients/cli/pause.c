#include "clients/cli/pause.h"

static void on_pause_over(struct env_timer *timer)
{
    cli_loop_stop(timer->data);
}

enum cli_exit cli_pause(uint64_t us)
{
    struct cli_loop loop;
    struct env_timer timer = {0};
    enum cli_exit rv = cli_loop_open(&loop);
    if (rv != CLI_OK) {
        return rv;
    }
    if (env_timer_init(loop.env, &timer) == 0) {
        timer.data = &loop;
        env_timer_start(&timer, us, on_pause_over);
        cli_loop_run(&loop, NULL, NULL);
        env_timer_close(&timer);
    }
    cli_loop_close(&loop);
    return CLI_OK;
}
