/* Tells the directory about the live channels of this node. Loop thread. */
#ifndef NODES_EDGE_LISTINGS_PUBLISH_H
#define NODES_EDGE_LISTINGS_PUBLISH_H

/* For directory_set_lister. */
int edge_publish_live(void *edge);

#endif
