/* Keeps a node's views from being mixed with the records of another cluster.
 *
 *   <data>/views/cluster-ID   empty; ID has 16 hexadecimal digits, and is 0 until it is known
 *
 * Views of earlier versions have no such file. Their cluster is that of the file `homes`, or else
 * the first one that answers. Front loop. */
#ifndef NODES_PROGRAM_VIEW_ORIGIN_H
#define NODES_PROGRAM_VIEW_ORIGIN_H

#include "nodes/runtime/role.h"

#define VIEW_ORIGIN_FOREIGN_TEXT                                                                   \
    "this node's views are of another cluster than the log's nodes; after a restore or a "         \
    "recovery, run `weir cluster recover --join` here, which keeps the video"

/* Binds the node's client to that cluster. After homes_new, and before views_open. */
void view_origin_bind(struct node *node);
/* Tells the brokers how far the views are (nodes/broker/view_ends.h). Before any fold. */
void view_origin_publish_ends(const struct node *node);

#endif
