#include "nodes/upstream/drain.h"

#include <sys/param.h>

#include "nodes/upstream/control/priv.h"

#define TICK_US 250000
/* Times are in ticks, so that a pause of the process does not send all viewers away at once. */
#define WAITING_TICKS        4
#define MOVING_TICKS_MIN     12
#define MOVING_TICKS_MAX     120
#define CONNECTIONS_PER_TICK 25
#define CLOSING_TICKS        2 /* for the last viewers to get their notice */
#define ALL_TURNS            (UINT64_C(1) << 32)
/* A player asks for something at least this often. */
#define IDLE_US 10000000

static void enter(struct drain *d, enum drain_state state, unsigned ticks)
{
    d->state = state;
    d->ticks_left = ticks;
}

static unsigned moving_ticks(const struct control *c)
{
    if (c->drain.is_stopping) {
        return MOVING_TICKS_MIN;
    }
    uint64_t ticks = MAX(c->measured.connections / CONNECTIONS_PER_TICK, MOVING_TICKS_MIN);
    return (unsigned)MIN(ticks, MOVING_TICKS_MAX);
}

static void advance(struct control *c)
{
    struct drain *d = &c->drain;
    if (d->state == DRAIN_MOVING) {
        d->due_turns += (ALL_TURNS - d->due_turns) / d->ticks_left;
    }
    if (d->ticks_left == 0 || --d->ticks_left > 0) {
        return;
    }
    if (d->state == DRAIN_WAITING) {
        enter(d, DRAIN_MOVING, moving_ticks(c));
    } else if (d->state == DRAIN_MOVING) {
        enter(d, DRAIN_EMPTY, CLOSING_TICKS);
        log_info("relay_drained", "name=%s", c->self.name);
    }
}

static bool is_complete(const struct drain *d)
{
    return d->state == DRAIN_EMPTY && d->ticks_left == 0;
}

/* It goes on when the process is empty, because a handshake may end later. */
void drain_on_tick(struct env_timer *timer)
{
    struct control *c = timer->data;
    struct drain *d = &c->drain;
    advance(c);
    if (d->due_turns > 0) {
        upstream_tell_drain(c->upstream);
    }
    if (d->is_stopping && is_complete(d)) {
        d->stopped(d->stopped_data);
        return;
    }
    env_timer_start(timer, TICK_US, drain_on_tick);
}

static void begin(struct control *c)
{
    log_info("relay_draining", "name=%s", c->self.name);
    enter(&c->drain, DRAIN_WAITING, WAITING_TICKS);
    env_timer_start(&c->drain.timer, TICK_US, drain_on_tick);
}

void drain_follow_operator(struct control *c)
{
    struct drain *d = &c->drain;
    if (c->self.drained && d->state == DRAIN_SERVING) {
        begin(c);
    } else if (!c->self.drained && !d->is_stopping && d->state != DRAIN_SERVING) {
        log_info("relay_undrained", "name=%s", c->self.name);
        enter(d, DRAIN_SERVING, 0);
        d->due_turns = 0;
        env_timer_stop(&d->timer);
    }
}

bool drain_before_stop(struct upstream *u, void (*cb)(void *data), void *data)
{
    struct control *c = u->control;
    struct drain *d = &c->drain;
    if (control_self(c) == NULL || !control_is_confirmed(c) || is_complete(d) ||
        !control_was_used_within(c, IDLE_US)) {
        return false;
    }
    d->is_stopping = true;
    d->stopped = cb;
    d->stopped_data = data;
    if (d->state == DRAIN_SERVING) {
        begin(c);
    } else if (d->state == DRAIN_MOVING) {
        d->ticks_left = MIN(d->ticks_left, MOVING_TICKS_MIN);
    }
    control_report(c);
    return true;
}

static enum drain_state state_of(const struct upstream *u)
{
    return u != NULL && u->control != NULL ? u->control->drain.state : DRAIN_SERVING;
}

bool drain_has_begun(const struct upstream *u)
{
    return state_of(u) != DRAIN_SERVING;
}

bool drain_refuses_viewers(const struct upstream *u)
{
    return state_of(u) >= DRAIN_MOVING;
}

bool drain_is_due(const struct upstream *u, uint32_t hash)
{
    return drain_refuses_viewers(u) && hash < u->control->drain.due_turns;
}
