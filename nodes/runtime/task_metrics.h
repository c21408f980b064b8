/* Metrics of this node's tasks, by kind. Front loop. */
#ifndef NODES_RUNTIME_TASK_METRICS_H
#define NODES_RUNTIME_TASK_METRICS_H

struct node;

/* Sets the gauges, before they are rendered. It visits each task in memory. */
void task_metrics_update(const struct node *node);

#endif
