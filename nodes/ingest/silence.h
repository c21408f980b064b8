/* Measures how long channels have been silent: without a claim, a new part, or a report of an
 * encoder. It uses this node's monotonic clock from the moment this node saw the last activity.
 * Append times come from other machines, and a clock that jumps must not end a broadcast. Time in
 * which this node itself was stalled does not count.
 *
 * Call silence_round, then silence_ms for every live channel; channels left out of a round are
 * forgotten. A call is O(1) on average. Loop thread. */
#ifndef NODES_INGEST_SILENCE_H
#define NODES_INGEST_SILENCE_H

#include <stdbool.h>
#include <stdint.h>

/* Rounds further apart than this: this node was stalled. */
#define SILENCE_ROUND_MS_MAX 5000

struct silence;

int silence_new(struct silence **ret_silence);
void silence_free(struct silence *s); /* may be NULL */
void silence_round(struct silence *s, uint64_t now_ns);
/* `epoch`: offset of its newest claim, `end_us`: end of its timeline. 0 on the first call, and when
 * memory is short. */
uint64_t silence_ms(struct silence *s, const char *channel, int64_t epoch, int64_t end_us);
/* Before silence_ms: the time since the previous round does not count for this channel. */
void silence_pause(struct silence *s, const char *channel);
/* A node has reported an encoder. Ignores channels that are in no round. */
void silence_report(struct silence *s, const char *channel, uint64_t now_ns);
/* UINT64_MAX: there was none. */
uint64_t silence_report_age_ms(const struct silence *s, const char *channel, uint64_t now_ns);
/* True: the last activity was a report, not a claim or a part. */
bool silence_follows_report(const struct silence *s, const char *channel);

#endif
