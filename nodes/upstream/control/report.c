/* The figures that a relay's process reports to its node. */
#include <math.h>
#include <sys/param.h>

#include "nodes/upstream/control/priv.h"
#include "nodes/upstream/siblings.h"

#define REPORT_US  1000000
#define BUSY_ABOVE 80 /* per cent of the nearest limit */
#define IDLE_BELOW 60
/* For each report, so that the hit ratio covers about a minute. */
#define DECAY (59.0 / 60.0)
/* Of each second in the sent rate. Segments and key frames make single seconds twice as high. */
#define RATE_WEIGHT 0.125
/* Some viewers always have a bad line. A viewer has two or three connections. */
#define CONNECTIONS_PER_TROUBLED 4
#define TROUBLED_LIMIT_MIN       20

void control_set_viewers(struct control *c, uint64_t n)
{
    c->viewers = n;
}

/* Per cent of this process's share. */
static double uplink_use(const struct control *c)
{
    uint32_t uplink_mbit = c->options.config->relay_uplink_mbit;
    return uplink_mbit > 0 ? 100 * c->sent_mbit * upstream_process()->count / uplink_mbit : 0;
}

static double trouble_use(const struct control_figures *f)
{
    uint64_t limit = MAX(f->connections / CONNECTIONS_PER_TROUBLED, TROUBLED_LIMIT_MIN);
    return 100.0 * f->troubled_addresses / (double)limit;
}

static bool is_in_use(const struct control_figures *f, const struct control_figures *before)
{
    return f->websockets > 0 || f->requests != before->requests ||
           f->downstream_requests != before->downstream_requests;
}

bool control_was_used_within(const struct control *c, int64_t time_us)
{
    struct control_figures now;
    c->options.measure(c->options.data, &now);
    return is_in_use(&now, &c->measured) ||
           c->used_us > confirmation_now_us(&c->confirmation) - time_us;
}

void control_measure(struct control *c)
{
    const struct control_figures before = c->measured;
    int64_t now_us = confirmation_now_us(&c->confirmation);
    uint64_t passed_us = (uint64_t)MAX(now_us - c->measured_us, 1);
    c->options.measure(c->options.data, &c->measured);
    c->measured_us = now_us;
    c->load = (unsigned)MIN((c->measured.cpu_us - before.cpu_us) * 100 / passed_us, 100);
    if (is_in_use(&c->measured, &before)) {
        c->used_us = now_us;
    }
    double sent_mbit = 8 * (double)(c->measured.sent_bytes - before.sent_bytes) / (double)passed_us;
    c->sent_mbit += (sent_mbit - c->sent_mbit) * RATE_WEIGHT;
    double use = MAX(c->load, c->measured.fill);
    use = fmax(use, fmax(uplink_use(c), trouble_use(&c->measured)));
    c->busy = use > BUSY_ABOVE || (c->busy && use >= IDLE_BELOW);
    c->recent_requests =
        c->recent_requests * DECAY + (double)(c->measured.requests - before.requests);
    c->recent_hits = c->recent_hits * DECAY + (double)(c->measured.hits - before.hits);
}

/* Nodes of 0.3 don't know `stopping`, but avoid an overloaded relay. */
void control_report(struct control *c)
{
    const bool is_stopping = c->drain.is_stopping;
    json_t *report =
        json_pack("{s:i, s:b, s:b, s:I, s:I, s:f, s:f}", "load", (int)c->load, "overloaded",
                  c->busy || is_stopping, "stopping", is_stopping, "connections",
                  (json_int_t)c->measured.connections, "viewers", (json_int_t)c->viewers,
                  "requests", c->recent_requests, "hits", c->recent_hits);
    control_send(c, LINK_REPORT, report); /* the next one replaces a lost one */
}

static void on_timer(struct env_timer *timer)
{
    struct control *c = timer->data;
    control_measure(c);
    control_report(c);
    env_timer_start(timer, REPORT_US, on_timer);
}

void control_report_start(struct control *c)
{
    c->options.measure(c->options.data, &c->measured);
    c->measured_us = confirmation_now_us(&c->confirmation);
    c->used_us = CONFIRMATION_NEVER;
    env_timer_start(&c->reporter, REPORT_US, on_timer);
}
