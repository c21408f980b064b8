/* Holds requests while this home may lack live video that viewers have already seen.
 *
 * A confirmation (nodes/upstream/confirmation.h) covers only the log. For an open journal, the home
 * asks the worker's node for its length, and waits for that many entries. This needs neither the
 * log nor a disk. Front loop. */
#ifndef NODES_EDGE_HLS_CATCH_UP_H
#define NODES_EDGE_HLS_CATCH_UP_H

#include "nodes/edge/edge.h"

/* Before that, this node may lack a cut or a suspension. */
bool edge_has_caught_up(const struct node *node, const char *channel);
/* For a request before then. A site's only node runs it again later. Others refuse it. */
void edge_await_log(struct edge *e, struct http_exchange *ex, const struct edge_path *path);
/* Calls edge_answer now or later, runs the request again, forwards it, or refuses it. */
void edge_answer_when_current(struct edge *e, struct http_exchange *ex,
                              const struct edge_path *path);
/* The channel has changed. */
void edge_catch_up_wake(struct edge *e, const char *channel);
void edge_catch_up_tick(struct edge *e);
/* Refuses the held requests. */
void edge_catch_up_close(struct edge *e);

#endif
