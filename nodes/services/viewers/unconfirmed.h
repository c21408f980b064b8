/* A node that starts without a quorum may lack cuts, so it serves no video. An operator overrides
 * that for public recordings, with a file in the data folder (docs/reference/cluster.md). Front
 * loop. */
#ifndef NODES_SERVICES_VIEWERS_UNCONFIRMED_H
#define NODES_SERVICES_VIEWERS_UNCONFIRMED_H

#include "media/package/path.h"
#include "nodes/runtime/role.h"

#define UNCONFIRMED_SIGNAL_FILE "serve-recordings"

/* Once a second, on a node with views. */
void unconfirmed_tick(const struct node *node, bool has_signal_file);
/* True while the override is in effect. */
bool unconfirmed_is_serving(void);
/* The same, and the path belongs to a recording or a clip that the views list as public. */
bool unconfirmed_serves(const struct node *node, const struct edge_path *path);
/* True when the channel's recordings may be described: it has caught up, or is overridden. */
bool recordings_are_known(const struct node *node, const char *channel);

#endif
