#include "nodes/api/audiences/boundary.h"

#define DROPPED_US 10000000 /* a rendition that lags so far is no longer made */

/* A worker that lags, or has taken over, still commits earlier video. */
static bool has_video_until(const struct lifecycle_channel *live, int64_t wall_ms)
{
    bool has_any = false;
    for (unsigned i = 0; i < live->n_renditions; i++) {
        const struct lifecycle_rendition *r = live->renditions[i];
        if (r->n_segments == 0 || r->is_paused || !lifecycle_rendition_current(live, r) ||
            live->end_us - r->end_us > DROPPED_US) {
            continue;
        }
        const struct lifecycle_segment *newest = r->segments[r->n_segments - 1];
        if (newest->wall_ms + (int64_t)(newest->duration_us / 1000) < wall_ms) {
            return false;
        }
        has_any = true;
    }
    return has_any;
}

enum boundary_step boundary_advance(struct boundary *b, const struct lifecycle_channel *live,
                                    int64_t waited_ms)
{
    if (live == NULL || (b->dividing != 0 && live->broadcast.id != b->dividing)) {
        return BOUNDARY_REACHED;
    }
    if (waited_ms >= BOUNDARY_PATIENCE_MS) {
        return BOUNDARY_GIVE_UP;
    }
    if (lifecycle_active_ms(live) != b->active_ms) {
        b->active_ms = lifecycle_active_ms(live);
        b->idle_since_ms = waited_ms;
    }
    if (waited_ms - b->idle_since_ms >= BOUNDARY_IDLE_MS) {
        return b->can_wait ? BOUNDARY_WAIT : BOUNDARY_END_STREAM;
    }
    if (waited_ms >= BOUNDARY_TRANSIT_MS && has_video_until(live, b->asked_ms)) {
        b->dividing = live->broadcast.id;
    }
    return b->dividing != 0 && lifecycle_can_divide(live) ? BOUNDARY_DIVIDE : BOUNDARY_WAIT;
}
