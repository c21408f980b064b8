/* Refuses the requests that need a partition whose fold has stopped (views/stop/stop.h). Front
 * loop. */
#ifndef NODES_SERVICES_FORWARDING_STOPPED_H
#define NODES_SERVICES_FORWARDING_STOPPED_H

#include "nodes/runtime/role.h"
#include "views/stop/stop.h"

/* Answers 503, and names the partition and the offset. A relay or a node learns from the answer
 * whether another node can do better. */
void stopped_refuse(const struct node *node, struct http_exchange *ex,
                    const struct view_stop *stop);
/* For video, its lists, and pictures. False: the request was refused. */
bool stopped_admit(const struct node *node, struct http_exchange *ex);
/* True if another node folds a partition that the chat needs, and that has stopped here. */
bool stopped_chat_runs_elsewhere(const struct views *views);

#endif
