#include "nodes/services/viewers/unconfirmed.h"

#include "base/logging.h"
#include "base/metrics.h"
#include "nodes/site/audience/right.h"
#include "views/store/notes.h"

/* Views that are still being rebuilt may have a recording without its audience. Notes are deleted
 * with any view's state, so this one can't outlast what it describes. */
#define WERE_READY_NOTE "views.were_ready"
#define NO_MAJORITY_NS  3000000000u

METRIC_STATIC(gauge, serving, "weir_recordings_unconfirmed",
              "1 while this node serves recordings that no quorum has confirmed since its start.");

void unconfirmed_tick(const struct node *node, bool has_signal_file)
{
    const bool is_ready = views_ready(node->views);
    const bool were_ready = views_note(node->views, WERE_READY_NOTE) != 0;
    if (is_ready && !were_ready) {
        views_set_note(node->views, WERE_READY_NOTE, 1);
    }
    const bool serves = has_signal_file && !is_ready && were_ready &&
                        weir_client_no_majority_ns(node->client) > NO_MAJORITY_NS;
    if (serves && !unconfirmed_is_serving()) {
        log_warn("recordings_unconfirmed", "reason=" LOG_Q,
                 "the data folder has " UNCONFIRMED_SIGNAL_FILE "; recent cuts may be missing");
    }
    metric_set(serving, serves);
}

bool unconfirmed_is_serving(void)
{
    return metric_value(serving) != 0;
}

static bool is_recorded(enum edge_target target)
{
    static const bool recorded[EDGE_TARGETS] = {
        [EDGE_VOD_MASTER] = true, [EDGE_VOD_PLAYLIST] = true, [EDGE_VOD_THUMB] = true,
        [EDGE_INIT] = true,       [EDGE_SEGMENT] = true,      [EDGE_PREVIEW] = true,
        [EDGE_EXPORT] = true,     [EDGE_CLIP_MASTER] = true,  [EDGE_CLIP_PLAYLIST] = true,
        [EDGE_CLIP_THUMB] = true, [EDGE_CLIP_VIDEO] = true,   [EDGE_POSTER] = true,
    };
    return recorded[target];
}

bool unconfirmed_serves(const struct node *node, const struct edge_path *path)
{
    return unconfirmed_is_serving() && is_recorded(path->target) &&
           !watch_broadcast_is_protected(node->views, path->channel, path->broadcast);
}

bool recordings_are_known(const struct node *node, const char *channel)
{
    return views_caught_up(node->views, VIEW_LIFECYCLE, channel) ||
           (unconfirmed_is_serving() && !watch_is_protected(node->views, channel));
}
