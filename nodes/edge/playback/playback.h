/* Receives the players' reports, and adds them to the metrics, the broadcasts' statistics and the
 * sums of the last hour. The call `playback` gives those to nodes/api/channels/playback.c.
 * Loop thread. */
#ifndef NODES_EDGE_PLAYBACK_PLAYBACK_H
#define NODES_EDGE_PLAYBACK_PLAYBACK_H

#include "nodes/runtime/endpoint.h"

struct playback;
/* Free *ret_playback also after a failure. */
int playback_new(struct node *node, struct playback **ret_playback, struct error *err);
void playback_free(struct playback *playback); /* may be NULL */

/* The endpoint for reports. */
void playback_receive(const struct endpoint_call *call);
/* The endpoint for views of recordings. */
void playback_receive_view(const struct endpoint_call *call);
/* The route PLAYBACK_SUMS_PATH. */
void playback_receive_sums(void *edge, struct http_exchange *ex);

#endif
