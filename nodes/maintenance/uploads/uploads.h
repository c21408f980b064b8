/* The service that converts complete uploads, and erases those that have expired
 * (views/upload/upload.h). Loop thread. */
#ifndef NODES_MAINTENANCE_UPLOADS_UPLOADS_H
#define NODES_MAINTENANCE_UPLOADS_UPLOADS_H

#include "nodes/runtime/role.h"

int uploads_start(struct node *node, void **ret_state, struct error *err);
void uploads_stop(void *state, void (*cb)(void *data), void *data);

#endif
