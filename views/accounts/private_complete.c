#include "views/accounts/private_complete.h"

#include "views/priv.h"
#include "views/store/notes.h"

/* It is deleted with any view's state, so it can't outlast what it describes. */
#define NOTE "private.complete"

/* Its fold has stopped at the leader's last record of this node's start, or behind it. */
static bool has_stopped_later(const struct views *views, uint32_t partition)
{
    const struct view_partition *p = view_partition_get(views, VIEW_PRIVATE, partition);
    return p->stop.is_stopped && p->end_known && p->next + 1 >= p->end_req.high_watermark;
}

static bool has_reached_end(const struct views *views)
{
    if (views->private_was_complete) {
        return true;
    }
    const uint32_t n = views_partitions(views, VIEW_PRIVATE);
    for (uint32_t i = 0; i < n; i++) {
        if (!views_partition_caught_up(views, VIEW_PRIVATE, i) && !has_stopped_later(views, i)) {
            return false;
        }
    }
    return n > 0;
}

bool private_is_complete(const struct views *views)
{
    if (views->client == NULL) {
        return true;
    }
    /* Beside nodes of the first release, the views are ready without this topic. */
    return views->store != NULL && (has_reached_end(views) || views_ready(views));
}

void private_complete_load(struct views *views)
{
    views->private_was_complete = views->client != NULL && views_note(views, NOTE) != 0;
}

void private_complete_store(struct views *views)
{
    if (!views->damaged && has_reached_end(views) && views_note(views, NOTE) == 0) {
        views_set_note(views, NOTE, 1);
    }
}
