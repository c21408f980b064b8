/* Limits the space that unrecorded streams take in the log of a nearly full disk. Without it they
 * would stop chat and payments, and at last the deletions that free space.
 *
 * Below twice log.free_mib_min, their records may take an eighth of the free space, or a little of
 * the log's reserved segments. Streams stop LOG_ALLOWANCE_NOTICE_S after that. Front loop. */
#ifndef NODES_RUNTIME_LOG_ALLOWANCE_H
#define NODES_RUNTIME_LOG_ALLOWANCE_H

#include <stdbool.h>
#include <stdint.h>

#define LOG_ALLOWANCE_NOTICE_S 120

/* Once a second, with the free space of the data folder and log.free_mib_min. */
void log_allowance_tick(uint64_t free_bytes, uint64_t limit_bytes);
/* This node has folded a part that the disks had no space for. */
void log_allowance_count_part(void);
bool log_allowance_is_spent(void);

#endif
