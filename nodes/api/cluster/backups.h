/* The metrics of backups, and a check of their requests. Loop thread. */
#ifndef NODES_API_CLUSTER_BACKUPS_H
#define NODES_API_CLUSTER_BACKUPS_H

#include "nodes/api/api.h"

struct api_request;
/* False: the request is from the backup of another cluster, and is answered. */
bool backup_require_own(struct api_request *req);

struct backup_gauge;
int backup_gauge_new(const struct node *node, struct backup_gauge **ret_gauge, struct error *err);
void backup_gauge_free(struct backup_gauge *gauge); /* may be NULL */

#endif
