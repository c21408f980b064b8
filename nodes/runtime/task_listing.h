/* What one node does in the background, for operators. A listing is a JSON object:
 *
 * | tasks    | the first matching tasks; each is a `Task` of answers.shapes        |
 * | counts   | {kind, partition, all, running, failing}, of all the matching tasks |
 * | routines | `Routines` of answers.shapes                                        |
 * | requests | the API role adds the waiting requests, by what they wait for       |
 *
 * Running tasks come first, then failing ones, then those that wait for a place. Within each group
 * the oldest one is first. task_overview.h joins the listings of all nodes. Front loop. */
#ifndef NODES_RUNTIME_TASK_LISTING_H
#define NODES_RUNTIME_TASK_LISTING_H

#include <jansson.h>

#include "nodes/runtime/calls/calls.h"
#include "proto/calls/tasks.pb-c.h"
#include "views/lifecycle/task.h"

#define TASKS_LISTED_MAX 1000

/* Part of the interface: in the API, and as labels of metrics. */
extern const char *const task_kind_names[TASK_KINDS];

/* Visits each task once in memory, and reads the view only for the listed ones. NULL: out of
 * memory. */
json_t *task_listing_json(const struct node *node, const Weir__TaskListRequest *filter);
/* The order of two elements of `tasks`, as for qsort. */
int task_listing_compare(const json_t *a, const json_t *b);

/* Serves the call task_list, unless the node has the role api, which does so itself. */
void task_listing_serve(struct node *node);
/* Ends such a call, and takes the listing. It may be NULL. */
void task_listing_reply(struct incoming *in, json_t *listing);

#endif
