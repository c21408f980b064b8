/* Finds a node that answers, but can't deliver a channel's live video.
 *
 * Silence alone proves nothing, because the encoder may pause. So the node is asked to confirm the
 * channel's partition with its leader. Request and answer fill a whole packet. A node that fails
 * this check counts as failed (health.h) only if another node passes it. Loop thread. */
#ifndef NODES_UPSTREAM_LINKS_PROGRESS_H
#define NODES_UPSTREAM_LINKS_PROGRESS_H

#include "nodes/upstream/upstream.h"

/* With `channel`, it answers 503 without that confirmation. Nodes before 0.5 answer 404. */
#define PROGRESS_PATH          "/api/relay/progress"
#define PROGRESS_PADDING_BYTES 3000
#define PROGRESS_SILENCE_MS    1500

/* The hop has sent no video of the channel for PROGRESS_SILENCE_MS. Call it as often as you like:
 * a hop gets at most a few checks a second. */
void progress_check(struct upstream *u, const struct upstream_hop *hop, const char *channel);
/* Sends one such request. `channel` "" checks only the link. Results as of http_call. */
int progress_request(const struct upstream_hop *hop, const char *channel, http_call_cb cb,
                     void *data, struct http_call **ret_call);

#endif
