/* A check of the requests of backups. Loop thread. */
#ifndef NODES_API_CLUSTER_BACKUPS_H
#define NODES_API_CLUSTER_BACKUPS_H

#include "nodes/api/api.h"

struct api_request;
/* False: the request is from the backup of another cluster, and is answered. */
bool backup_require_own(struct api_request *req);

#endif
