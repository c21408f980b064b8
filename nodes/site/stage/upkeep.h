/* The records that a stage needs without a request. Loop thread. */
#ifndef NODES_SITE_STAGE_UPKEEP_H
#define NODES_SITE_STAGE_UPKEEP_H

#include "nodes/runtime/role.h"
#include "views/stage/stage.h"

/* Zero it at the start. It needs no closing. */
struct stage_upkeep {
    uint64_t next_ns; /* no record is written before */
};

/* Keeps the stage open while its host is connected. Removes the speakers who have lost their right,
 * so that their seats become free. Call it as often as you like: it does not wait, and writes only
 * what is due. */
void stage_upkeep_run(struct stage_upkeep *upkeep, const struct node *node,
                      const struct stage *stage, bool has_host);

#endif
