/* The service that captions recordings and uploads through the speech server
 * (views/captions/speech.h). Without such a server it does nothing. Loop thread. */
#ifndef NODES_MAINTENANCE_TRANSCRIPTS_TRANSCRIPTS_H
#define NODES_MAINTENANCE_TRANSCRIPTS_TRANSCRIPTS_H

#include "nodes/runtime/role.h"

int transcripts_start(struct node *node, void **ret_state, struct error *err);
void transcripts_stop(void *state, void (*cb)(void *data), void *data);

#endif
