#include "nodes/api/bridge/position.h"

static uint64_t resets_of(const struct views *views)
{
    uint64_t sum = 0;
    for (enum view_topic topic = 0; topic < VIEW_TOPICS; topic++) {
        sum += views_resets(views, topic);
    }
    return sum;
}

int64_t bridge_position_load(struct bridge_position *position, struct views *views)
{
    position->resets = resets_of(views);
    position->stored = views_note(views, position->name);
    return position->stored;
}

bool bridge_position_is_due(const struct bridge_position *position, int64_t next)
{
    return next >= position->stored + BRIDGE_POSITION_STEP;
}

int64_t bridge_position_store(struct bridge_position *position, struct views *views, int64_t next)
{
    if (position->resets != resets_of(views)) {
        return bridge_position_load(position, views);
    }
    views_set_note(views, position->name, next);
    position->stored = next;
    return next;
}
