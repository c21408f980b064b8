/* Keeps few unsent bytes in a connection's socket, so that its owner decides late what to send.
 *
 * TCP_NOTSENT_LOWAT alone is not enough: the kernel fills its last buffer up to 64 KiB regardless,
 * and libwebsockets or TLS keep the rest of a write. So this measures the kernel's queue:
 * seldom while the client keeps up, and before each write while it lags. Loop thread. */
#ifndef NET_WS_PACE_H
#define NET_WS_PACE_H

#include "net/flight.h"
#include "net/ws.h"

#define WS_PACE_WRITE_MAX  (128u << 10)
#define WS_PACE_UNSENT_MAX (64 << 10) /* for ws_options.unsent_max */

/* Starts as zero. */
struct ws_pace {
    size_t unmeasured; /* bytes written since the queue was read */
    int64_t congested_ms;
    bool is_lagging;
    bool limits_flight; /* the owner sets it: unacknowledged bytes are limited, too */
    bool is_held;       /* by that limit. No event follows, so the owner must ask again soon */
    struct flight flight;
};

/* Returns the size for the next write. 0: write nothing; `writable` follows. `is_bulk`: the owner
 * has more to send than its steady flow. Call it only when the connection is not blocked. */
size_t ws_pace_measure(struct ws_pace *pace, struct ws_conn *c, bool is_bulk, int64_t now_ms);

static inline void ws_pace_count(struct ws_pace *pace, size_t written)
{
    pace->unmeasured += written;
}

#endif
