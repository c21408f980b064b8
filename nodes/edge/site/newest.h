/* The newest public recordings of a channel, for its pages and link previews. Loop thread. */
#ifndef NODES_EDGE_SITE_NEWEST_H
#define NODES_EDGE_SITE_NEWEST_H

#include "nodes/edge/library/video.h"
#include "nodes/edge/site/page.h"

#define EDGE_NEWEST_MAX 20

/* The time that orders a video. Programs keep the order of the starts unless they ask for dates,
 * but an imported archive must not look new to them either. */
int64_t edge_newest_time_ms(const struct library_video *video, bool is_by_date);

/* The preview of an offline channel shows its newest video, and other sites keep that for long. So
 * a request for it waits for the channel's index. Players don't. False: the request was answered,
 * or its handler runs again later. */
bool edge_newest_await(const struct endpoint_call *call, const struct edge_address *address);

/* Those of the subject's channel. While its index is still being read, they are ordered by their
 * starts. True: a non-zero result of `cb` has ended the walk. */
bool edge_newest_walk(const struct edge_subject *s, lifecycle_broadcast_cb cb, void *data);

#endif
