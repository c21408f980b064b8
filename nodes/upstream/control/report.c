/* The figures that a relay's process reports to its node. */
#include <sys/param.h>

#include "nodes/upstream/control/priv.h"

#define REPORT_US  1000000
#define BUSY_ABOVE 80 /* per cent of a processor, or of the possible connections */
#define IDLE_BELOW 60
/* For each report, so that the hit ratio covers about a minute. */
#define DECAY (59.0 / 60.0)

void control_set_viewers(struct control *c, uint64_t n)
{
    c->viewers = n;
}

static void measure(struct control *c)
{
    const struct control_figures before = c->measured;
    int64_t now_us = confirmation_now_us(&c->confirmation);
    uint64_t passed_us = (uint64_t)MAX(now_us - c->measured_us, 1);
    c->options.measure(c->options.data, &c->measured);
    c->measured_us = now_us;
    c->load = (unsigned)MIN((c->measured.cpu_us - before.cpu_us) * 100 / passed_us, 100);
    unsigned use = MAX(c->load, c->measured.fill);
    c->busy = use > BUSY_ABOVE || (c->busy && use >= IDLE_BELOW);
    c->recent_requests =
        c->recent_requests * DECAY + (double)(c->measured.requests - before.requests);
    c->recent_hits = c->recent_hits * DECAY + (double)(c->measured.hits - before.hits);
}

void control_report(struct control *c)
{
    json_t *report =
        json_pack("{s:i, s:b, s:I, s:I, s:f, s:f}", "load", (int)c->load, "overloaded", c->busy,
                  "connections", (json_int_t)c->measured.connections, "viewers",
                  (json_int_t)c->viewers, "requests", c->recent_requests, "hits", c->recent_hits);
    control_send(c, LINK_REPORT, report); /* the next one replaces a lost one */
}

static void on_timer(struct env_timer *timer)
{
    struct control *c = timer->data;
    measure(c);
    control_report(c);
    env_timer_start(timer, REPORT_US, on_timer);
}

void control_report_start(struct control *c)
{
    c->options.measure(c->options.data, &c->measured);
    c->measured_us = confirmation_now_us(&c->confirmation);
    env_timer_start(&c->reporter, REPORT_US, on_timer);
}
