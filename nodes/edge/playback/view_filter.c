#include "nodes/edge/playback/view_filter.h"

#include "base/map.h"

bool view_filter_take(struct view_filter *filter, uint32_t viewer_hash, uint64_t broadcast,
                      uint32_t now_s)
{
    const uint64_t key[] = {viewer_hash, broadcast};
    const uint32_t hash = map_hash(key, sizeof(key));
    struct seen_view *seen = &filter->seen[hash % VIEW_FILTER_SLOTS];
    struct token_bucket *rate = &filter->rates[viewer_hash % VIEW_FILTER_SLOTS];
    if (seen->hash == hash && now_s < seen->until_s) {
        return false;
    }
    if (!token_bucket_take(rate, VIEW_COST_S, VIEW_BURST * VIEW_COST_S, now_s)) {
        return false;
    }
    *seen = (struct seen_view){hash, now_s + VIEW_REPEAT_S};
    return true;
}
