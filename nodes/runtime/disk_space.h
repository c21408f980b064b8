/* The space of the video's disk, as nodes/program/watch.h has measured it within the last second.
 * Asking the disk itself could stop the loop. Front loop. */
#ifndef NODES_RUNTIME_DISK_SPACE_H
#define NODES_RUNTIME_DISK_SPACE_H

#include <stdbool.h>
#include <stdint.h>

struct disk_space {
    uint64_t free_bytes, total_bytes;
};

/* NULL: the measurement has failed. */
void disk_space_set(const struct disk_space *space);
/* False: it is unknown. */
bool disk_space_get(struct disk_space *ret_space);

#endif
