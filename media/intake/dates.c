#include "media/intake/dates.h"

#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#include "media/intake/timeline.h"

#define CHECK_MS 990 /* between two corrections, at least */

void dates_init(struct dates *d, int64_t epoch_ms)
{
    *d = (struct dates){.all[0].wall_ms = epoch_ms, .n = 1};
}

void dates_add(struct dates *d, const struct wire_date *correction)
{
    if (d->n == DATES_MAX) {
        d->n--;
        memmove(d->all, d->all + 1, d->n * sizeof(d->all[0]));
    }
    d->all[d->n++] = *correction;
}

int64_t dates_epoch_ms(const struct dates *d, int64_t ticks)
{
    unsigned i = d->n > 0 ? d->n - 1 : 0;
    while (i > 0 && d->all[i].from > ticks) {
        i--;
    }
    return d->all[i].wall_ms;
}

/* A window lasts on both clocks, so that neither a stall nor the burst after it fills one. */
static void measure(struct dates_meter *m, int64_t at_ms, int64_t wall_ms)
{
    int64_t epoch_ms = wall_ms - at_ms;
    if (!m->started) {
        *m = (struct dates_meter){true, {epoch_ms, epoch_ms}, at_ms, wall_ms, at_ms};
    }
    if (at_ms - m->window_ms >= DATES_WINDOW_MS &&
        llabs(wall_ms - m->window_wall_ms) >= DATES_WINDOW_MS) {
        m->epochs_ms[1] = m->epochs_ms[0];
        m->epochs_ms[0] = epoch_ms;
        m->window_ms = at_ms;
        m->window_wall_ms = wall_ms;
    }
    m->epochs_ms[0] = MIN(m->epochs_ms[0], epoch_ms);
}

bool dates_measure(struct dates *d, struct dates_meter *m, const struct wire_video *frame,
                   int64_t wall_ms)
{
    int64_t at_ms = frame->dts / (TIMELINE_HZ / 1000);
    measure(m, at_ms, wall_ms);
    int64_t passed_ms = at_ms - m->checked_ms;
    if (!frame->key || passed_ms < CHECK_MS) {
        return false;
    }
    m->checked_ms = at_ms;
    int64_t epoch_ms = dates_epoch_ms(d, frame->dts);
    int64_t off_ms = MIN(m->epochs_ms[0], m->epochs_ms[1]) - epoch_ms;
    if (llabs(off_ms) <= DATES_TOLERANCE_MS) {
        return false;
    }
    epoch_ms += MAX(off_ms, -passed_ms * 99 / 100);
    dates_add(d, &(struct wire_date){frame->dts, MAX(epoch_ms, 0)});
    return true;
}
