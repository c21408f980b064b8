/* What this node reports about its resources. The controller places homes by it. `h` may be NULL.
 * Front loop. */
#ifndef NODES_HOMES_USAGE_H
#define NODES_HOMES_USAGE_H

#include <stdbool.h>
#include <stdint.h>

struct homes;

/* `spare_bytes`: until the disk is too full for video. */
void homes_report_space(struct homes *h, bool is_full, uint64_t spare_bytes);
/* The media of a partition that belongs on this node. */
void homes_report_media(struct homes *h, uint32_t partition, uint64_t bytes);
/* Records or requests that this node has handled for a partition. Those of the directory do not
 * count. */
void homes_count_work(struct homes *h, uint32_t partition, uint64_t n);
/* Every few seconds. `cpu_ns`: the front thread's processor time since its start. */
void homes_report_cpu(struct homes *h, uint64_t cpu_ns);

#endif
