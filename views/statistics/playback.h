/* How an audience fared: sums of its players' reports, in a fixed size. Pure. */
#ifndef VIEWS_STATISTICS_PLAYBACK_H
#define VIEWS_STATISTICS_PLAYBACK_H

#include <stdint.h>

#define STATISTICS_START_CLASSES 24
#define STATISTICS_QUALITIES_MAX 12

/* Zeroed: no report. No sum exceeds 2^53. */
struct statistics_playback {
    uint64_t viewing_ms, stalled_ms;           /* the first includes the second */
    uint64_t starts[STATISTICS_START_CLASSES]; /* by the time to the first picture */
    unsigned n_qualities;
    uint32_t quality_lines[STATISTICS_QUALITIES_MAX]; /* of the shorter side; 0: sound only */
    uint64_t quality_ms[STATISTICS_QUALITIES_MAX];
};

void statistics_playback_add_starts(struct statistics_playback *p, uint32_t start_ms, uint64_t n);
/* Without room for another quality, the time counts for the nearest one. */
void statistics_playback_add_quality(struct statistics_playback *p, uint32_t lines, uint64_t ms);
void statistics_playback_add(struct statistics_playback *p, const struct statistics_playback *more);

uint64_t statistics_playback_starts(const struct statistics_playback *p);
/* The time within which `percent` (1 to 99) of the starts had a picture; 0 without starts. */
uint32_t statistics_playback_start_ms(const struct statistics_playback *p, unsigned percent);

#endif
