#include "nodes/ingest/progress/delay.h"

#include <sys/param.h>

#define AUDIO_WAIT_US    500000   /* a part also waits for its audio */
#define FIRST_SEGMENT_US 20000000 /* the longest one that a worker holds back */
#define TRIAL_TICKS      (3000 / DELAY_TICK_MS)
#define CATCH_UP_TICKS   (20000 / DELAY_TICK_MS) /* a complete recording is worth this wait */
#define SKIP_PAUSE_TICKS (30000 / DELAY_TICK_MS) /* each skip costs a new worker */

void delay_see_picture(struct delay *d, int64_t at_us, bool is_key)
{
    if (!d->has_pictures) {
        d->has_pictures = true;
        d->first_us = at_us;
    }
    int64_t length_us = at_us - d->first_us;
    d->sent_us = at_us;
    d->has_segment |= length_us >= (is_key ? INT64_C(1000) * d->segment_ms : FIRST_SEGMENT_US);
}

int64_t delay_unpublished_us(const struct delay *d)
{
    int64_t from_us = MAX(d->published_us, d->first_us);
    return MAX(d->sent_us - from_us, 0);
}

static uint32_t measure_age_ms(const struct delay *d)
{
    uint32_t ticks = 0;
    while (ticks + 1 < DELAY_HISTORY && ticks < d->n_ticks &&
           d->due_us[(d->n_ticks - ticks) % DELAY_HISTORY] > d->published_us) {
        ticks++;
    }
    return ticks * DELAY_TICK_MS;
}

/* Runs only when a part was published: before that, a new worker would wait for storage too. */
static bool judge_catch_up(struct delay *d)
{
    bool is_behind = d->age_ms >= (d->is_recovering ? DELAY_FAR_MS : DELAY_MAX_MS);
    if (!is_behind || d->n_ticks < d->next_trial_tick) {
        d->trial_tick = 0;
        return false;
    }
    int64_t ticks = d->trial_tick != 0 ? (int64_t)(d->n_ticks - d->trial_tick) : 0;
    if (ticks > 0 && ticks < TRIAL_TICKS) {
        return false;
    }
    int64_t left_us = delay_unpublished_us(d);
    if (ticks > 0 && (d->trial_unpublished_us - left_us) / ticks * CATCH_UP_TICKS < left_us) {
        d->trial_tick = 0;
        d->next_trial_tick = d->n_ticks + SKIP_PAUSE_TICKS;
        return true;
    }
    d->trial_tick = d->n_ticks;
    d->trial_unpublished_us = left_us;
    return false;
}

bool delay_tick(struct delay *d, int64_t published_us)
{
    bool has_advanced = published_us > d->published_us;
    d->published_us = MAX(d->published_us, published_us);
    d->n_ticks++;
    d->due_us[d->n_ticks % DELAY_HISTORY] =
        d->has_segment ? d->sent_us - INT64_C(1000) * d->part_ms - AUDIO_WAIT_US : 0;
    d->age_ms = measure_age_ms(d);
    d->stalled_ms = has_advanced || d->age_ms == 0 ? 0 : d->stalled_ms + DELAY_TICK_MS;
    if (d->stalled_ms >= DELAY_FAR_MS) {
        d->is_recovering = true;
        d->trial_tick = 0;
    } else if (d->age_ms < DELAY_FAR_MS) {
        d->is_recovering = false;
    }
    return has_advanced && judge_catch_up(d);
}

void delay_see_recording(struct delay *d, uint64_t published_msn, uint64_t recorded_msn)
{
    bool is_overdue = (d->n_ticks - d->awaited_tick) * DELAY_TICK_MS > DELAY_RECORDING_MS;
    if (recorded_msn < d->awaited_msn) {
        d->is_recording_late |= is_overdue;
        return;
    }
    d->is_recording_late = is_overdue && recorded_msn < published_msn;
    d->awaited_msn = published_msn;
    d->awaited_tick = d->n_ticks;
}
