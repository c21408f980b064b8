/* Front loop. */
#ifndef NODES_HOMES_REFUSAL_H
#define NODES_HOMES_REFUSAL_H

struct homes;

/* Why the controller does not accept this node. NULL: it does, or has not answered. */
const char *homes_refusal(const struct homes *h);

#endif
