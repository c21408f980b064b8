#include "nodes/ingest/progress/watchdog.h"

#include <sys/param.h>

#define ACTIVE_MS    1000 /* after its last frame, a track still counts as arriving */
#define PAUSE_FACTOR 3
#define SEEN_MIN     3

void watchdog_see_frame(struct watchdog *w, enum watchdog_kind kind)
{
    w->tracks[kind].has_frame = true;
}

static void end_pause(struct watchdog_track *t)
{
    if (t->missing_ms * PAUSE_FACTOR > WATCHDOG_TIMEOUT_MS) {
        t->pause_ms = MAX(t->pause_ms, t->missing_ms);
        t->steady_ms = 0;
    }
    t->idle_ms = t->missing_ms = 0;
}

static void tick_track(struct watchdog_track *t, const struct watchdog_track *other)
{
    t->idle_ms += WATCHDOG_TICK_MS;
    if (!t->has_frame) {
        bool is_awaited = t->n_seen > 0 || t->is_expected;
        if (is_awaited && other->n_seen > 0 && other->idle_ms <= ACTIVE_MS) {
            t->missing_ms += WATCHDOG_TICK_MS;
        }
        return;
    }
    t->has_frame = false;
    t->n_seen += t->n_seen < SEEN_MIN;
    t->steady_ms += t->idle_ms;
    end_pause(t);
    if (t->steady_ms >= WATCHDOG_STEADY_MS) {
        t->pause_ms = 0;
    }
}

void watchdog_tick(struct watchdog *w)
{
    tick_track(&w->tracks[WATCHDOG_VIDEO], &w->tracks[WATCHDOG_AUDIO]);
    tick_track(&w->tracks[WATCHDOG_AUDIO], &w->tracks[WATCHDOG_VIDEO]);
}

static bool is_overdue(const struct watchdog_track *t, uint32_t margin_ms)
{
    uint64_t least_ms = t->n_seen < SEEN_MIN ? WATCHDOG_FIRST_MS : WATCHDOG_TIMEOUT_MS;
    return t->missing_ms > MAX(least_ms, t->pause_ms * PAUSE_FACTOR) + margin_ms;
}

uint64_t watchdog_stopped_ms(const struct watchdog *w, enum watchdog_kind kind)
{
    return is_overdue(&w->tracks[kind], 0) ? w->tracks[kind].missing_ms : 0;
}

bool watchdog_is_overdue(const struct watchdog *w, uint32_t margin_ms)
{
    return is_overdue(&w->tracks[WATCHDOG_VIDEO], margin_ms) ||
           is_overdue(&w->tracks[WATCHDOG_AUDIO], margin_ms);
}

void watchdog_reconnect(struct watchdog *w)
{
    /* Owners switch a camera's audio off, but not its video. */
    w->tracks[WATCHDOG_VIDEO].is_expected |= w->tracks[WATCHDOG_VIDEO].n_seen > 0;
    for (struct watchdog_track *t = w->tracks; t < w->tracks + WATCHDOG_KINDS; t++) {
        end_pause(t);
        t->has_frame = false;
        t->n_seen = 0;
    }
}
