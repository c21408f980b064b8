/* The sums of the last hour's reports, for the node and for each channel. They are kept in memory,
 * in steps of five minutes. */
#ifndef NODES_EDGE_PLAYBACK_TALLY_H
#define NODES_EDGE_PLAYBACK_TALLY_H

#include "base/limits/lru.h"
#include "nodes/edge/playback/report.h"

#define TALLY_STEP_MS 300000u
#define TALLY_STEPS   12u
/* About 22 MB. One more replaces the channel whose last report is the oldest. */
#define TALLY_CHANNELS_MAX 32768u

struct playback_window {
    uint64_t newest; /* number of the step */
    struct playback_figures steps[TALLY_STEPS];
};

struct playback_tally {
    struct playback_window all;
    struct lru channels;
};

void playback_tally_init(struct playback_tally *tally);
void playback_tally_close(struct playback_tally *tally);
/* `now_ms` never falls. Without memory, the report counts only for the node. */
void playback_tally_add(struct playback_tally *tally, const struct playback_report *report,
                        uint64_t now_ms);
/* `channel` NULL: of all. */
struct playback_figures playback_tally_sum(const struct playback_tally *tally, const char *channel,
                                           uint64_t now_ms);

#endif
