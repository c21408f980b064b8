/* A records-only cluster has no topic `private` and no API. So a backup reports to every node, and
 * each node keeps the reports itself. On the node of a site, this service does nothing.
 *
 * Its file in the data folder is one batch (log/batch.h), whose values are the records that a site
 * has in `private`. If the file is lost, the next pass replaces it. Loop thread. */
#ifndef NODES_PROGRAM_LOCAL_BACKUPS_H
#define NODES_PROGRAM_LOCAL_BACKUPS_H

#include "nodes/runtime/role.h"

int local_backups_start(struct node *node, void **ret_state, struct error *err);
void local_backups_stop(void *state, void (*cb)(void *data), void *data);

#endif
