#include "media/worker/overload.h"

#define TRIAL_US            60000000ll
#define BUDGET_REST_PERCENT 20

void overload_init(struct overload *o, unsigned rungs)
{
    *o = (struct overload){.all = rungs, .active = rungs, .rest_us = OVERLOAD_REST_US};
}

static void rest(struct overload *o, int64_t now_us)
{
    o->changed_us = now_us;
    o->idle_us = 0;
    o->late = false;
}

void overload_add(struct overload *o, bool keeps_up, int64_t now_us)
{
    if (o->active == o->all) {
        rest(o, now_us);
    }
    o->all++;
    o->active += keeps_up;
    o->is_cheap = o->is_cheap || !keeps_up;
}

void overload_remove(struct overload *o)
{
    o->all--;
    if (o->active > o->all) {
        o->active = o->all;
    }
}

void overload_drop(struct overload *o, unsigned active, int64_t now_us)
{
    if (now_us < o->trial_until_us && o->rest_us < OVERLOAD_REST_US_MAX) {
        o->rest_us *= 2;
    }
    o->trial_until_us = 0;
    o->active = active;
    o->is_cheap = true;
    rest(o, now_us);
}

/* Frames also wait when a new worker gets seconds of them at once. Then the work is clearly faster
 * than the clock. */
static bool falls_behind(struct overload *o, const struct overload_frame *f)
{
    bool was_late = o->late;
    int64_t took_us = f->now_us - o->late_us, done_us = f->media_us - o->late_media_us;
    bool is_last_step = o->is_cheap && o->active == 1;
    o->late = f->waited_us > (is_last_step ? OVERLOAD_LAST_WAIT_US : OVERLOAD_WAIT_US);
    if (was_late && took_us < (o->is_cheap ? OVERLOAD_WINDOW_US : OVERLOAD_WINDOW_US / 2)) {
        return false;
    }
    o->late_us = f->now_us;
    o->late_media_us = f->media_us;
    /* After a step to the cheap preset, a short wait only has to shrink. */
    bool may_be_slow = o->is_cheap && f->waited_us < 2 * OVERLOAD_WAIT_US;
    return was_late && o->late && done_us < took_us + (may_be_slow ? 0 : took_us / 8);
}

static void end_rest(struct overload *o, int64_t now_us)
{
    int64_t idle_percent = o->idle_us * 100 / (now_us - o->changed_us);
    if (o->active < o->all && idle_percent >= OVERLOAD_IDLE_PERCENT) {
        o->active++;
        o->trial_until_us = now_us + TRIAL_US;
    } else if (o->active == o->all && idle_percent >= OVERLOAD_PRESET_IDLE_PERCENT) {
        o->is_cheap = false;
        o->trial_until_us = now_us + TRIAL_US;
    }
    rest(o, now_us);
}

static void step_down(struct overload *o, const struct overload_frame *f)
{
    if (!o->is_cheap) {
        overload_drop(o, o->active, f->now_us);
        return;
    }
    /* A shorter wait also occurs while another worker resumes a rung. */
    o->is_behind = o->is_behind || f->waited_us > 2 * OVERLOAD_WAIT_US;
    if (!o->has_budget || f->waited_us > OVERLOAD_BUDGET_WAIT_US) {
        overload_drop(o, o->active - 1, f->now_us);
    }
}

/* A budget ends other streams' rungs meanwhile, so a dropped one can return sooner. */
static int64_t needed_rest_us(const struct overload *o)
{
    const bool is_short = o->has_budget && o->active < o->all && o->rest_us == OVERLOAD_REST_US;
    return is_short ? o->rest_us * BUDGET_REST_PERCENT / 100 : o->rest_us;
}

void overload_frame(struct overload *o, const struct overload_frame *f)
{
    int64_t rested_us = f->now_us - o->changed_us;
    o->idle_us += f->idle_us;
    if (o->trial_until_us != 0 && f->now_us >= o->trial_until_us) {
        o->trial_until_us = 0;
        o->rest_us = OVERLOAD_REST_US;
    }
    if (o->active > 0 && f->waited_us > OVERLOAD_WAIT_US_MAX) {
        o->is_behind = true;
        overload_drop(o, 0, f->now_us);
    } else if (o->active > 0 && falls_behind(o, f)) {
        step_down(o, f);
    } else if (o->is_cheap && f->key && rested_us >= needed_rest_us(o) &&
               f->waited_us <= OVERLOAD_WAIT_US) {
        end_rest(o, f->now_us);
    }
}
