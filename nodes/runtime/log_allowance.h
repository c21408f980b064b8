/* Decides when unrecorded streams must stop on a full disk. Their records would otherwise stop chat
 * and payments, and at last the deletions that free space.
 *
 *   free space, by log.free_mib_min   the records of unrecorded parts
 *   below twice that                  replace older ones (nodes/broker/trim.c)
 *   below 5/4 of it                   may take an eighth of the free space, so that chat continues
 *   below it                          may take half, so that the node can still restart
 *   no further segment fits           may take most of the reserved segments and of the memtables
 *
 * Streams stop LOG_ALLOWANCE_NOTICE_S after that, or sooner to protect deletions. Front loop. */
#ifndef NODES_RUNTIME_LOG_ALLOWANCE_H
#define NODES_RUNTIME_LOG_ALLOWANCE_H

#include <stdbool.h>
#include <stdint.h>

#define LOG_ALLOWANCE_NOTICE_S 120

struct log_space {
    uint64_t free_bytes;     /* of the data folder */
    uint64_t limit_bytes;    /* log.free_mib_min */
    uint64_t reserved_bytes; /* condition_log_reserved_bytes */
    bool must_flush_soon;    /* views_must_flush_soon */
};

/* Once a second. */
void log_allowance_tick(const struct log_space *space);
/* This node has folded a part that the disks had no space for. */
void log_allowance_count_part(void);
/* Less than twice log.free_mib_min is free. */
bool log_allowance_is_tight(void);
bool log_allowance_is_spent(void);

#endif
