/* Publishes the state of this machine as metrics: when weir started, how busy the processors are,
 * and when the disk will be full. /metrics and nodes/api/cluster/state.c read them. Loop thread. */
#ifndef NODES_INGEST_MACHINE_H
#define NODES_INGEST_MACHINE_H

#include <sched.h>
#include <stdio.h>

#include "nodes/runtime/role.h"

struct machine;
int machine_new(struct node *node, struct machine **ret_machine);
void machine_free(struct machine *m); /* may be NULL */

/* The time that processors were busy and that has passed, from a line of /proc/stat. False: it has
 * another form. Pure. */
bool machine_parse_stat(const char *text, uint64_t *ret_busy, uint64_t *ret_all);

struct machine_times {
    uint64_t busy, all;
};
/* The same for the allowed processors together, from all of /proc/stat. */
struct machine_times machine_read_stat(FILE *stat, const cpu_set_t *allowed);

#endif
