#include "nodes/transcode/division_timing.h"

#include "media/worker_wire.h"

#define TRY_BEATS      (750 / WIRE_BEAT_MS) /* less than a player's buffer */
#define FORCE_BEATS    (20000 / WIRE_BEAT_MS)
#define ASKED_BEATS    (10000 / WIRE_BEAT_MS) /* requests are repeated while they matter */
#define POSTPONE_BEATS (1800000 / WIRE_BEAT_MS)
#define OVERDUE_LAG_MS 10000

static bool is_overdue(const struct division_timing *t)
{
    return !t->is_urgent && t->beats >= POSTPONE_BEATS;
}

static bool may_try(const struct division_timing *t, struct timing_facts facts)
{
    if (is_overdue(t)) {
        return facts.lag_ms < OVERDUE_LAG_MS;
    }
    return facts.is_prompt && t->stalled_beats < TRY_BEATS;
}

void division_timing_request(struct division_timing *t, bool is_routine, struct timing_facts facts)
{
    t->is_asked = true;
    t->is_urgent |= !is_routine;
    t->asked_beat = t->beats;
    if (t->state == TIMING_IDLE && (may_try(t, facts) || t->is_urgent)) {
        t->state = may_try(t, facts) ? TIMING_TRYING : TIMING_PROBING;
    }
}

static void end_try(struct division_timing *t)
{
    if (is_overdue(t)) {
        *t = (struct division_timing){0};
    } else {
        t->state = t->is_urgent ? TIMING_PROBING : TIMING_IDLE;
    }
}

void division_timing_beat(struct division_timing *t, struct timing_facts facts)
{
    t->beats += t->is_asked;
    t->stalled_beats = facts.is_at_boundary ? t->stalled_beats + 1 : 0;
    if (facts.awaits_log) {
        return;
    }
    if (t->state == TIMING_TRYING && !may_try(t, facts)) {
        end_try(t);
    } else if (t->state == TIMING_FORCING && t->stalled_beats >= FORCE_BEATS) {
        t->state = TIMING_PROBING;
    } else if (t->state == TIMING_PROBING && t->beats - t->asked_beat <= ASKED_BEATS) {
        t->state = TIMING_FORCING;
    } else if (t->state == TIMING_PROBING) {
        *t = (struct division_timing){0};
    }
}
