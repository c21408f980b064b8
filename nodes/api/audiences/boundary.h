/* Waits until a stream's video from before a request lies in broadcasts that have ended. Pure.
 *
 *   draining  video up to the request is published    -> dividing
 *   dividing  another broadcast has begun             -> reached
 *   any       the stream has ended                    -> reached
 *
 * A stream without video has no keyframe to divide at. It is ended, which also discards the video
 * that its ingest still holds. A change that can wait leaves that to the grace period. */
#ifndef NODES_API_AUDIENCES_BOUNDARY_H
#define NODES_API_AUDIENCES_BOUNDARY_H

#include "views/lifecycle/lifecycle.h"

#define BOUNDARY_TRANSIT_MS  1000  /* from the camera's lens to the ingest */
#define BOUNDARY_IDLE_MS     8000  /* longer than a failover */
#define BOUNDARY_PATIENCE_MS 45000 /* shorter than a forwarded request may take */

/* Begin with `asked_ms`, `can_wait`, and zeros. */
struct boundary {
    int64_t asked_ms;      /* wall time of the request */
    bool can_wait;         /* for the encoder to return */
    uint64_t dividing;     /* that broadcast; 0: draining */
    int64_t active_ms;     /* the stream's lifecycle_active_ms ... */
    int64_t idle_since_ms; /* ... has been the same since this `waited_ms` */
};

enum boundary_step {
    BOUNDARY_WAIT,
    BOUNDARY_DIVIDE,
    BOUNDARY_END_STREAM,
    BOUNDARY_REACHED,
    BOUNDARY_GIVE_UP,
};

/* `live` NULL: the channel is offline. */
enum boundary_step boundary_advance(struct boundary *b, const struct lifecycle_channel *live,
                                    int64_t waited_ms);

#endif
