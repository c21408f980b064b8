/* The records that a stage needs without a request. Loop thread. */
#ifndef NODES_SITE_STAGE_UPKEEP_H
#define NODES_SITE_STAGE_UPKEEP_H

#include "nodes/runtime/role.h"
#include "views/stage/stage.h"

#define STAGE_ABSENCE_MS 120000 /* after which a person no longer waits */

/* Zero it at the start. It needs no closing. */
struct stage_upkeep {
    uint64_t next_ns; /* no record is written before */
    unsigned n_absent;
    struct stage_absence {
        uint32_t id;
        uint64_t since_ns;
    } absent[STAGE_SPEAKERS_MAX];
};

/* Keeps the stage open while its host is connected. Removes the speakers who have lost their right,
 * so that their seats become free. Call it as often as you like: it does not wait, and writes only
 * what is due. */
void stage_upkeep_run(struct stage_upkeep *upkeep, const struct node *node,
                      const struct stage *stage, bool has_host);

/* Removes the people who wait without a connected page, because they would keep others out. Call it
 * like the function above. */
void stage_upkeep_remove_absent(struct stage_upkeep *upkeep, const struct node *node,
                                const struct stage *stage,
                                bool (*is_connected)(const void *data, uint32_t id),
                                const void *data);

#endif
