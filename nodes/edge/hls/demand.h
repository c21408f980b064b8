/* Reports the requests for a channel's qualities and thumbnails to its worker, with the size of its
 * audience.
 *
 * Every viewer's reloads reach a home, also through caches. Reports are repeated while requests
 * last, so a lost one or a new worker needs no recovery. Front loop. */
#ifndef NODES_EDGE_HLS_DEMAND_H
#define NODES_EDGE_HLS_DEMAND_H

#include "media/worker_wire.h"
#include "nodes/runtime/role.h"
#include "views/lifecycle/lifecycle.h"

/* Zeroed: nothing was reported. */
struct edge_demand {
    uint64_t reported_ns[WIRE_THUMBNAILS + 1];  /* by the bits of WATCH */
    int64_t resuming_until_us[WIRE_RENDITIONS]; /* on the stream's timeline */
};

void edge_demand_rendition(struct edge_demand *d, const struct node *node,
                           const struct lifecycle_channel *c, const struct lifecycle_rendition *r);
void edge_demand_thumbnail(struct edge_demand *d, const struct node *node,
                           const struct lifecycle_channel *c);
/* Reports only the audience, as for instant mode, whose links request their own qualities. */
void edge_demand_audience(uint64_t *reported_ns, const struct node *node,
                          const struct lifecycle_channel *c);
/* True for a rendition that is paused, or has not caught up after a pause. */
bool edge_demand_is_pending(const struct lifecycle_channel *c, const struct lifecycle_rendition *r);
/* Call it for each state of the channel. */
void edge_demand_note(struct edge_demand *d, const struct lifecycle_channel *c);
/* True while it is paused, and for longer than a request can wait after that. */
bool edge_demand_is_resuming(const struct edge_demand *d, const struct lifecycle_channel *c,
                             const struct lifecycle_rendition *r);

/* For any playlist of a recording or a clip, and for the media of its cached renditions. It keeps
 * those, and requests the renditions that the recording lacks. */
struct edge;
struct edge_path;
void edge_demand_ladder(struct edge *e, const struct http_exchange *ex,
                        const struct edge_path *path);

/* A player's first request for a playlist waits while the rendition catches up after a pause. */
struct edge_demand_hold {
    uint64_t since_ns;
    int64_t needed_us; /* on the timeline, where the source's complete segments ended; 0: nothing */
};
struct edge_demand_hold edge_demand_hold_of(const struct edge_demand *d,
                                            const struct lifecycle_channel *c,
                                            const struct lifecycle_rendition *r, uint64_t now_ns);
/* For a rendition that has a complete segment. */
bool edge_demand_holds(const struct edge_demand_hold *hold, const struct lifecycle_channel *c,
                       const struct lifecycle_rendition *r, uint64_t now_ns);

#endif
