/* What all nodes do in the background, and what it waits for. Loop thread. */
#ifndef NODES_API_CLUSTER_TASKS_H
#define NODES_API_CLUSTER_TASKS_H

struct api;

/* Serves the call task_list: this node's listing, with its waiting requests. */
void api_tasks_serve(struct api *api);

#endif
