/* The service that captions recordings and uploads through the speech server
 * (views/captions/speech.h). Without such a server it does nothing. Loop thread. */
#ifndef NODES_MAINTENANCE_TRANSCRIPTION_TRANSCRIBER_H
#define NODES_MAINTENANCE_TRANSCRIPTION_TRANSCRIBER_H

#include "nodes/runtime/role.h"

int transcriber_start(struct node *node, void **ret_state, struct error *err);
void transcriber_stop(void *state, void (*cb)(void *data), void *data);

#endif
