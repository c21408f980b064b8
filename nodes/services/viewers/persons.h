/* The persons that have watched something recently, on this node, its relays and other nodes. Pure;
 * any thread. */
#ifndef NODES_SERVICES_VIEWERS_PERSONS_H
#define NODES_SERVICES_VIEWERS_PERSONS_H

#include "nodes/upstream/sketch.h"

/* Zeroed: nobody. */
struct persons {
    struct sketch here[2]; /* in this window, and in the last one */
    struct sketch others;  /* as other nodes have answered */
};

void persons_close(struct persons *r);
/* Forgets the last window, and the other nodes' answers. */
void persons_end_window(struct persons *r);
/* The caller closes the result. */
struct sketch persons_here(const struct persons *r);
struct sketch persons_everywhere(const struct persons *r);

#endif
