/* The route on which pages broadcast, and its WebSocket server. Loop thread. */
#ifndef NODES_INGEST_BROWSER_INPUT_H
#define NODES_INGEST_BROWSER_INPUT_H

#include "nodes/ingest/publisher.h"

struct browser_input;

int browser_input_new(struct node *node, publisher_seat_cb seat, void *data,
                      struct browser_input **ret_input, struct error *err);
/* After the sessions have ended. `cb` gets the `data` from above, perhaps at once. */
void browser_input_close(struct browser_input *in, void (*cb)(void *data));

#endif
