#include "base/loop_pause.h"

#include <sys/param.h>

#define WINDOW_NS 60000000000ull

static void before_poll(uv_prepare_t *prepare)
{
    struct loop_pause *p = prepare->data;
    uint64_t now_ns = uv_hrtime(), idle_ns = uv_metrics_idle_time(prepare->loop);
    uint64_t busy_ns = (now_ns - p->polled_ns) - (idle_ns - p->idle_ns);
    if (now_ns >= p->window_end_ns) {
        p->window_end_ns = now_ns + WINDOW_NS;
        p->previous_max_ns = p->window_max_ns;
        p->window_max_ns = 0;
    }
    if (p->polled_ns != 0) {
        p->window_max_ns = MAX(p->window_max_ns, busy_ns);
    }
    p->polled_ns = now_ns;
    p->idle_ns = idle_ns;
    metric_set(p->longest, (int64_t)(MAX(p->window_max_ns, p->previous_max_ns) / 1000));
}

void loop_pause_init(uv_loop_t *loop, struct loop_pause *p)
{
    *p = (struct loop_pause){.prepare.data = p};
    (void)uv_prepare_init(loop, &p->prepare);
    uv_unref((uv_handle_t *)&p->prepare);
}

void loop_pause_start(struct loop_pause *p)
{
    p->longest = metric_gauge("weir_loop_pause_max_microseconds", "",
                              "Longest pause of the front loop in the last one to two minutes.");
    (void)uv_loop_configure(p->prepare.loop, UV_METRICS_IDLE_TIME);
    (void)uv_prepare_start(&p->prepare, before_poll);
}

void loop_pause_close(struct loop_pause *p)
{
    uv_close((uv_handle_t *)&p->prepare, NULL);
}
