#include "nodes/ingest/progress/on_air.h"

#include <stdlib.h>

#include "nodes/ingest/rank.h"
#include "nodes/services/journal/published.h"

#define RECENT_MS 2000 /* half a lease, so that a dead holder is replaced in time */

static bool is_on_air(const struct task *t, enum rank rank)
{
    if (t->stored.epoch == 0) {
        return false;
    }
    const struct lifecycle_channel *live = published_live(t->node, t->channel);
    return live != NULL && rank_of_label(live->encoder) == rank &&
           llabs(env_wall_ms(t->node->env) - live->part_ms) < RECENT_MS;
}

bool on_air_pull(const struct task *t)
{
    return is_on_air(t, RANK_PULL);
}

bool on_air_rerun(const struct task *t)
{
    return is_on_air(t, RANK_RERUN);
}
