/* A relay's process adds up the players' reports, and sends each channel's sums to a node every
 * COLLECTOR_PERIOD_US (sums.h). The first report after a quiet period is forwarded instead, so a
 * lone player's figures never wait. Loop thread. */
#ifndef NODES_EDGE_PLAYBACK_COLLECTOR_H
#define NODES_EDGE_PLAYBACK_COLLECTOR_H

#include "nodes/runtime/role.h"
#include "nodes/upstream/forward/outbound.h"

#define COLLECTOR_PERIOD_US 5000000u

struct playback_collector;
/* Borrows both. NULL: out of memory. */
struct playback_collector *playback_collector_new(const struct node *node,
                                                  struct outbounds *outbounds);
/* Drops what is not sent yet. May be NULL. */
void playback_collector_free(struct playback_collector *collector);

/* For any request. False: it is no report, or a node must answer it. */
bool playback_collector_take(struct playback_collector *collector, struct http_exchange *ex);

#endif
