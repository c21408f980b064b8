#include "views/statistics/playback.h"

#include <sys/param.h>

#define SUM_MAX (UINT64_C(1) << 53) /* readers of JSON round larger numbers */

/* Records and stored values depend on these. */
static const uint32_t class_end_ms[STATISTICS_START_CLASSES] = {
    100,  150,  200,  250,  300,  400,  500,  600,   800,   1000,  1250,  1500,
    2000, 2500, 3000, 4000, 5000, 6000, 8000, 10000, 15000, 30000, 60000, 120000};

static void add(uint64_t *sum, uint64_t more)
{
    *sum += MIN(more, SUM_MAX - *sum);
}

void statistics_playback_add_starts(struct statistics_playback *p, uint32_t start_ms, uint64_t n)
{
    unsigned i = 0;
    while (i + 1 < STATISTICS_START_CLASSES && start_ms > class_end_ms[i]) {
        i++;
    }
    add(&p->starts[i], n);
}

static uint32_t distance(uint32_t a, uint32_t b)
{
    return a > b ? a - b : b - a;
}

void statistics_playback_add_quality(struct statistics_playback *p, uint32_t lines, uint64_t ms)
{
    unsigned at = 0;
    if (ms == 0) {
        return;
    }
    for (unsigned i = 1; i < p->n_qualities; i++) {
        if (distance(p->quality_lines[i], lines) < distance(p->quality_lines[at], lines)) {
            at = i;
        }
    }
    if (p->n_qualities == 0 ||
        (p->quality_lines[at] != lines && p->n_qualities < STATISTICS_QUALITIES_MAX)) {
        at = p->n_qualities++;
        p->quality_lines[at] = lines;
    }
    add(&p->quality_ms[at], ms);
}

void statistics_playback_add(struct statistics_playback *p, const struct statistics_playback *more)
{
    add(&p->viewing_ms, more->viewing_ms);
    add(&p->stalled_ms, more->stalled_ms);
    for (unsigned i = 0; i < STATISTICS_START_CLASSES; i++) {
        add(&p->starts[i], more->starts[i]);
    }
    for (unsigned i = 0; i < more->n_qualities; i++) {
        statistics_playback_add_quality(p, more->quality_lines[i], more->quality_ms[i]);
    }
}

uint64_t statistics_playback_starts(const struct statistics_playback *p)
{
    uint64_t n = 0;
    for (unsigned i = 0; i < STATISTICS_START_CLASSES; i++) {
        add(&n, p->starts[i]);
    }
    return n;
}

/* Assumes that the starts of a class are spread evenly. */
uint32_t statistics_playback_start_ms(const struct statistics_playback *p, unsigned percent)
{
    double rank = (double)statistics_playback_starts(p) * percent / 100;
    uint32_t from_ms = 0;
    for (unsigned i = 0; i < STATISTICS_START_CLASSES; i++) {
        const double n = (double)p->starts[i];
        if (n > 0 && rank <= n) {
            return from_ms + (uint32_t)((class_end_ms[i] - from_ms) * rank / n);
        }
        rank -= n;
        from_ms = class_end_ms[i];
    }
    return 0;
}
