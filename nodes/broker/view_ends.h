/* How far this node's views had folded when it started. A log that ends earlier is an old copy. The
 * brokers start before the views, and a single append would hide that.
 *
 *     none --view_ends_expect--> expected --view_ends_publish--> published
 *
 * The node's start calls the first three functions, in their order. The others: any thread. */
#ifndef NODES_BROKER_VIEW_ENDS_H
#define NODES_BROKER_VIEW_ENDS_H

#include <stdbool.h>
#include <stdint.h>

void view_ends_expect(void);
/* The next partition of a topic, from 0 on. `topic` is static. */
void view_ends_add(const char *topic, int64_t end);
/* The cluster of the views; 0: unknown. */
void view_ends_publish(uint64_t cluster_id);

bool view_ends_are_expected(void);
/* 0: there was no such view. */
int64_t view_ends_get(uint64_t cluster_id, const char *topic, uint32_t partition);

#endif
