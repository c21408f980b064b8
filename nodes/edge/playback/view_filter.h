/* Decides which reported views of recordings count. A viewer is a user, or else an address. Only
 * hashes are kept, in fixed memory: a view that takes another one's slot lets that count again.
 * Pure. */
#ifndef NODES_EDGE_PLAYBACK_VIEW_FILTER_H
#define NODES_EDGE_PLAYBACK_VIEW_FILTER_H

#include "base/limits/token_bucket.h"

#define VIEW_FILTER_SLOTS 65536
#define VIEW_REPEAT_S     21600 /* then a viewer counts again for the same recording */
/* Over all recordings, a viewer has so many views at once, and then one in VIEW_COST_S. */
#define VIEW_BURST  60
#define VIEW_COST_S UINT64_C(10)

/* Zeroed: it has seen nothing. */
struct view_filter {
    struct seen_view {
        uint32_t hash, until_s;
    } seen[VIEW_FILTER_SLOTS];
    struct token_bucket rates[VIEW_FILTER_SLOTS];
};

/* True: the view counts, and is remembered. */
bool view_filter_take(struct view_filter *filter, uint32_t viewer_hash, uint64_t broadcast,
                      uint32_t now_s);

#endif
