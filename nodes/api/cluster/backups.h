/* Keeps the metric of the newest backup's age current. Loop thread. */
#ifndef NODES_API_CLUSTER_BACKUPS_H
#define NODES_API_CLUSTER_BACKUPS_H

#include "nodes/api/api.h"

struct backup_gauge;
int backup_gauge_new(const struct node *node, struct backup_gauge **ret_gauge, struct error *err);
void backup_gauge_free(struct backup_gauge *gauge); /* may be NULL */

#endif
