/* Slows down a source that is faster than real time, while its video waits to be recorded.
 *
 * It is still read a little faster than real time. So a live encoder is never held up, whatever the
 * disks do. Starts zeroed. Pure. */
#ifndef NODES_INGEST_PROGRESS_THROTTLE_H
#define NODES_INGEST_PROGRESS_THROTTLE_H

#include "base/limits/token_bucket.h"

struct throttle {
    uint32_t resent_ms; /* its first video of this length is no lead; the owner sets it */
    bool has_media;
    int64_t first_ms, sent_ms; /* on the timeline */
    struct token_bucket lead;  /* over real time */
};

void throttle_see_media(struct throttle *t, int64_t timeline_ms, uint64_t now_ms);
/* True: it is some seconds ahead of real time. */
bool throttle_is_ahead(const struct throttle *t, uint64_t now_ms);
/* True: don't read the source now. `is_congested`: its worker can't take more frames. */
bool throttle_holds(const struct throttle *t, int64_t recorded_ms, bool is_congested,
                    uint64_t now_ms);

#endif
