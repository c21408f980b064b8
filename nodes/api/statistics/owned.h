/* The export and the erasure of the statistics of the channel req->name. */
#ifndef NODES_API_STATISTICS_OWNED_H
#define NODES_API_STATISTICS_OWNED_H

#include "nodes/api/owned_list.h"

int statistics_export(struct owned_list *list);
bool statistics_erase(struct api_request *req);

#endif
