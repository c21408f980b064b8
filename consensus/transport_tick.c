/* The transport's timer: its clock, the ticks of groups and links, pings and dialling.
 *
 * The timer rests while all groups sleep and all peers are heard: it then runs only as often as the
 * pings need it. It is back at its full rate before a silent peer's election timeout ends. */
#include <sys/param.h>

#include "base/system/period.h"
#include "consensus/transport_impl.h"

#define TICK_US_MIN   1000
#define TICK_SLICE_NS 1000000
#define REST_TICKS    5 /* a rest is at most that long, */
#define REST_US_MAX   125000
#define REST_PINGS    4 /* and an election timeout has at least that many */

static void tick(struct env_timer *timer);

/* --- The clock and the timer --- */

uint64_t transport_clock_ns(const struct transport *t)
{
    uint64_t since_ns = env_now_ns(t->env) - t->clock_at_ns;
    uint64_t most_ns = (MAX(t->rest_us, t->tick_us) + t->tick_us) * 1000;
    return t->clock_ns + (since_ns < most_ns ? since_ns : most_ns);
}

/* Adds the time since the last check, and starts a new interval. */
static void check_clock(struct transport *t)
{
    t->clock_ns = transport_clock_ns(t);
    t->clock_at_ns = env_now_ns(t->env);
}

static void tick_after(struct transport *t, uint64_t delay_us)
{
    t->tick_due_ns = env_now_ns(t->env) + delay_us * 1000;
    env_timer_start(&t->timer, delay_us, tick);
}

static void end_rest(struct transport *t)
{
    if (t->rest_us != 0 && t->tick_due_ns > env_now_ns(t->env) + t->tick_us * 1000) {
        check_clock(t);
        t->rest_us = 0;
        tick_after(t, t->tick_us);
    }
}

void transport_ticks_start(struct transport *t)
{
    tick_after(t, 0);
}

void transport_ticks_attach(struct transport *t, uint32_t tick_ms)
{
    uint64_t tick_us = MAX((uint64_t)tick_ms * 1000, TICK_US_MIN);
    check_clock(t);
    t->tick_us = MIN(t->tick_us, tick_us);
    end_rest(t);
}

/* --- Sleeping groups --- */

/* Few groups share one tick, in which the processor's caches are warm. */
static uint64_t sleep_due_ns(const struct transport *t, uint64_t now_ns)
{
    if (transport_has_many_groups(t)) {
        return now_ns + TRANSPORT_SLEEP_TICK_NS;
    }
    return period_end_ns(now_ns, TRANSPORT_SLEEP_TICK_NS);
}

void transport_set_sleeping(struct transport *t, uint32_t group_id, bool sleeping)
{
    struct transport_group *group = transport_group(t, group_id);
    if (group == NULL || group->sleeping == sleeping) {
        return;
    }
    group->sleeping = sleeping;
    if (sleeping) {
        t->n_awake--;
        group->due_ns = sleep_due_ns(t, env_now_ns(t->env));
    } else {
        t->n_awake++;
        end_rest(t);
    }
}

void transport_tick_at_beat(struct transport *t, uint32_t group_id)
{
    struct transport_group *group = transport_group(t, group_id);
    if (group != NULL) {
        group->due_ns = 0;
    }
}

void transport_tick_sleeping(struct transport *t)
{
    t->ticks_sleeping = true;
}

void transport_watch(struct transport *t, uint32_t peer_id, uint32_t silence_ms)
{
    struct peer *peer = transport_peer(t, peer_id);
    if (peer != NULL) {
        peer->watched_until_ns = t->clock_at_ns + TRANSPORT_WATCH_NS;
        peer->watch_silence_ns = (uint64_t)silence_ms * 1000000;
    }
}

uint64_t transport_silent_ns(struct transport *t, uint32_t peer_id)
{
    const struct peer *peer = transport_peer(t, peer_id);
    if (peer == NULL || peer->link == NULL) {
        return 0;
    }
    return transport_clock_ns(t) - peer->link->received_ns;
}

bool transport_peer_knows_sleep(struct transport *t, uint32_t peer_id)
{
    return transport_peer_level(t, peer_id) > 0;
}

bool transport_peer_sleeps_through_writes(struct transport *t, uint32_t peer_id)
{
    const struct peer *peer = transport_peer(t, peer_id);
    return peer != NULL && peer->link != NULL &&
           (peer->link->features & LINK_FEATURES_WRITES_ASLEEP) != 0;
}

static void watch(struct transport *t, struct peer *peer, uint64_t now_ns)
{
    if (peer->link == NULL || now_ns >= peer->watched_until_ns) {
        return;
    }
    if (t->beat) {
        struct transport_message ping = {.peer_id = peer->id, .type = PEER_PING};
        (void)transport_send(t, &ping); /* a full queue has other bytes for the peer */
    }
    if (transport_silent_ns(t, peer->id) >= peer->watch_silence_ns) {
        t->ticks_sleeping = true;
    }
}

/* --- Ticks --- */

static void dial_if_due(struct transport *t, struct peer *peer, uint64_t now_ns)
{
    struct error err = {0};
    bool ours = peer->id > t->self_id;
    if (t->duplicate || t->replaced || peer->id == 0 || peer->unknown || peer->link != NULL ||
        peer->dialing != NULL || now_ns < peer->next_dial_ns ||
        (!ours && now_ns < peer->alone_ns + TRANSPORT_LONELY_NS)) {
        return;
    }
    peer->next_dial_ns = now_ns + (ours ? TRANSPORT_DIAL_RETRY_NS : TRANSPORT_LONELY_RETRY_NS);
    if (link_dial(t, peer, &err) != 0 &&
        log_throttle_pass(&peer->complaints, now_ns, TRANSPORT_COMPLAIN_NS)) {
        log_warn("peer_dial_failed", "peer=%s reason=\"%s\"", peer->name, err.text);
    }
}

bool transport_tick_is_beat(const struct transport *t)
{
    return t->beat;
}

bool transport_has_many_groups(const struct transport *t)
{
    return t->n_groups > TRANSPORT_FEW_GROUPS;
}

static void continue_round(struct env_defer *defer);

static void tick_groups(struct transport *t, bool in_slices)
{
    struct tick_round *round = &t->round;
    uint64_t end_ns = in_slices ? env_now_ns(t->env) + TICK_SLICE_NS : 0;
    for (unsigned i = transport_group_position(t, round->next_id); i < t->n_groups; i++) {
        struct transport_group *group = &t->groups[i];
        if (group->sleeping) {
            bool is_due = t->beat && round->began_ns >= group->due_ns;
            if (!t->ticks_sleeping && !round->one_sleeping && !is_due) {
                continue;
            }
            round->one_sleeping = false;
            group->due_ns = sleep_due_ns(t, round->began_ns);
        }
        group->handler.tick(group->handler.data);
        if (in_slices && i + 1 < t->n_groups && env_now_ns(t->env) >= end_ns) {
            round->next_id = t->groups[i + 1].id;
            env_defer(t->env, &round->rest, continue_round);
            return;
        }
    }
    t->ticks_sleeping = false;
}

static void continue_round(struct env_defer *defer)
{
    tick_groups(defer->data, true);
}

/* Late heartbeats would cause elections, and so more work. Slices delay them by up to a tick. */
static void finish_round(struct transport *t)
{
    if (t->round.rest.scheduled) {
        env_defer_cancel(&t->round.rest);
        tick_groups(t, false);
    }
}

/* 0: the timer can't rest. */
static uint64_t possible_rest_us(struct transport *t, uint64_t now_ns)
{
    uint64_t rest_us = MIN(REST_TICKS * t->tick_us, REST_US_MAX);
    if (t->n_awake > 0) {
        return 0;
    }
    for (unsigned i = 0; i < t->n_peers; i++) {
        const struct peer *peer = &t->peers[i];
        if (peer->id != 0 && !peer->unknown && peer->link == NULL) {
            return 0; /* it is being dialled */
        }
        if (now_ns >= peer->watched_until_ns) {
            continue;
        }
        if (transport_silent_ns(t, peer->id) >= peer->watch_silence_ns / 2) {
            return 0;
        }
        rest_us = MIN(rest_us, peer->watch_silence_ns / 1000 / REST_PINGS);
    }
    return rest_us;
}

/* A rest ends together with the loop's aligned timers. */
static void plan_tick(struct transport *t, uint64_t now_ns)
{
    t->rest_us = possible_rest_us(t, now_ns);
    if (t->rest_us == 0) {
        tick_after(t, t->tick_us);
        return;
    }
    t->tick_due_ns = period_end_ns(now_ns, t->rest_us * 1000);
    env_timer_start_aligned(&t->timer, t->rest_us, tick);
}

static void tick(struct env_timer *timer)
{
    struct transport *t = timer->data;
    uint64_t now_ns = env_now_ns(t->env);
    check_clock(t);
    /* After a stall of this loop its peers may have sent messages that were not read. So the
     * sockets are read before peers count as silent. This delays one tick only, or a loop that is
     * always late would never send a heartbeat. */
    t->tick_delayed = !t->tick_delayed && now_ns > t->tick_due_ns + 2 * t->tick_us * 1000;
    if (t->tick_delayed) {
        t->rest_us = 0;
        tick_after(t, TICK_US_MIN);
        return;
    }
    bool has_rested = t->rest_us != 0;
    plan_tick(t, now_ns);
    finish_round(t);
    t->beat = has_rested || t->rest_us != 0 || now_ns - t->beat_ns >= 2 * t->tick_us * 1000;
    t->beat_ns = t->beat ? now_ns : t->beat_ns;
    for (unsigned i = 0; i < t->n_peers; i++) {
        struct peer *peer = &t->peers[i];
        dial_if_due(t, peer, now_ns);
        watch(t, peer, now_ns);
        if (t->beat && peer->link != NULL && !list_empty(&peer->queue)) {
            transport_flush_soon(peer);
        }
    }
    LIST_FOREACH_SAFE(el, next, &t->links)
    {
        link_tick(list_entry(el, struct peer_link, link));
    }
    t->round = (struct tick_round){.began_ns = now_ns, .one_sleeping = t->beat, .rest.data = t};
    tick_groups(t, transport_has_many_groups(t));
}
