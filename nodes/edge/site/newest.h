/* The newest public recordings of a channel, for its pages and link previews. Loop thread. */
#ifndef NODES_EDGE_SITE_NEWEST_H
#define NODES_EDGE_SITE_NEWEST_H

#include "nodes/edge/edge.h"
#include "nodes/edge/site/address.h"

#define EDGE_NEWEST_MAX 20

/* The preview of an offline channel shows its newest video, and other sites keep that for long. So
 * a request for it waits for the channel's index. Players don't. False: the request was answered,
 * or its handler runs again later. */
bool edge_newest_await(const struct endpoint_call *call, const struct edge_address *address);

/* By their dates, or by their starts while the channel's index is still being read.
 * True: a non-zero result of `cb` has ended the walk. */
bool edge_newest_walk(const struct edge *e, const char *channel, lifecycle_broadcast_cb cb,
                      void *data);

#endif
