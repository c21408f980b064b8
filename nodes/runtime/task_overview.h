/* Joins the listings of all nodes (task_listing.h) into the `TaskList` of answers.shapes.
 *
 * Each home of a channel queues the channel's tasks, and one of them runs each. So a task is listed
 * once, as the node that has come furthest sees it. A partition's queued tasks are counted at the
 * home that has the most. Pure. */
#ifndef NODES_RUNTIME_TASK_OVERVIEW_H
#define NODES_RUNTIME_TASK_OVERVIEW_H

#include <jansson.h>
#include <stdbool.h>

struct task_overview {
    size_t limit;
    json_t *tasks;  /* at most `limit`, in their order */
    json_t *counts; /* by kind, and then by partition */
    json_t *nodes;
    bool is_incomplete, has_failed;
};

/* Without memory, only task_overview_finish fails. */
struct task_overview task_overview_begin(size_t limit);
/* Borrows the listing, and may keep and change its parts. */
void task_overview_add(struct task_overview *o, const char *node, const json_t *listing);
/* For a node that gave no listing. */
void task_overview_add_problem(struct task_overview *o, const char *node, const char *problem);
/* Frees the overview. NULL: memory was short. */
json_t *task_overview_finish(struct task_overview *o);

#endif
