/* Notices that one track of a source has stopped while the other continues.
 *
 * Only time in which the other track arrives counts, so a stalled connection stops no track.
 * A track that never began has not stopped. Slides and voice-activated audio pause by design, so
 * each pause raises the track's timeout. Starts zeroed. Pure. */
#ifndef NODES_INGEST_PROGRESS_WATCHDOG_H
#define NODES_INGEST_PROGRESS_WATCHDOG_H

#include <stdbool.h>
#include <stdint.h>

#define WATCHDOG_TICK_MS    250
#define WATCHDOG_TIMEOUT_MS 10000
#define WATCHDOG_FIRST_MS   70000  /* instead, while the interval between frames is unknown */
#define WATCHDOG_STEADY_MS  120000 /* without a pause: earlier ones are forgotten */

enum watchdog_kind { WATCHDOG_VIDEO, WATCHDOG_AUDIO, WATCHDOG_KINDS };

struct watchdog_track {
    bool has_frame;   /* since the last tick */
    bool is_expected; /* an earlier connection had it */
    unsigned n_seen;  /* ticks with frames, up to a few */
    uint64_t idle_ms;
    uint64_t missing_ms; /* the part of idle_ms in which the other track arrived */
    uint64_t pause_ms;   /* the longest one */
    uint64_t steady_ms;
};

struct watchdog {
    struct watchdog_track tracks[WATCHDOG_KINDS];
};

void watchdog_see_frame(struct watchdog *w, enum watchdog_kind kind);
void watchdog_tick(struct watchdog *w);
/* For how long the track has been missing; 0: it has not stopped. */
uint64_t watchdog_stopped_ms(const struct watchdog *w, enum watchdog_kind kind);
/* True if a track has exceeded its timeout by more than `margin_ms`. */
bool watchdog_is_overdue(const struct watchdog *w, uint32_t margin_ms);
/* The source has a new connection. Timeouts stay raised, so reconnects that don't help get rare. */
void watchdog_reconnect(struct watchdog *w);

#endif
