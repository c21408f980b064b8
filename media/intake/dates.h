/* The dates of a stream's pictures, which follow the clock of the node that receives them.
 *
 * A date is the stream's epoch plus a time of its timeline. An encoder's clock may run fast or
 * slow, stand still, or send seconds at once. So ingest corrects the epoch at key frames, by the
 * pictures that arrived soonest in the last seconds. A stall of the line that is made up changes
 * nothing. A correction takes back less than the time since the last one, so that dates ascend.
 *
 * The worker and the transcode role get the corrections, so that all renditions, and the next
 * worker, give a picture the same date. Pure; one thread at a time. */
#ifndef MEDIA_INTAKE_DATES_H
#define MEDIA_INTAKE_DATES_H

#include "media/worker_wire.h"

#define DATES_TOLERANCE_MS 150 /* ingest may read an encoder only every 100 ms */
#define DATES_WINDOW_MS    3000
#define DATES_MAX          64 /* at most one a second: more than a new worker is fed */

struct dates {
    struct wire_date all[DATES_MAX]; /* the first one also applies before its time */
    unsigned n;
};

void dates_init(struct dates *d, int64_t epoch_ms);
void dates_add(struct dates *d, const struct wire_date *correction);
int64_t dates_epoch_ms(const struct dates *d, int64_t ticks);

/* Zeroed: no picture has come. */
struct dates_meter {
    bool started;
    int64_t epochs_ms[2];              /* the least of this window, and of the last one */
    int64_t window_ms, window_wall_ms; /* its start */
    int64_t checked_ms;
};

/* A picture arrives at `wall_ms`. True: a correction was added, which begins with it. */
bool dates_measure(struct dates *d, struct dates_meter *m, const struct wire_video *frame,
                   int64_t wall_ms);

#endif
