/* Makes a live segment of its parts. Its bytes then leave the cluster once, also when some players
 * load parts and others segments. Over a lossy link, the parts also arrive in parallel. */
#include "nodes/upstream/cache/cache_priv.h"

#define PARTS_MAX 64

/* WEIR_EBUSY: a part is still arriving. WEIR_ENOTFOUND: the segment must be fetched. */
static int collect_parts(const struct cache *cache, const struct cache_entry *segment, unsigned n,
                         struct cache_response *ret_parts[PARTS_MAX])
{
    size_t size = 0;
    if (n == 0 || n > PARTS_MAX) {
        return WEIR_ENOTFOUND;
    }
    for (unsigned i = 0; i < n; i++) {
        char path[CACHE_PATH_BYTES];
        cache_entry_part_path(segment, segment->object.path.msn, i, path);
        const struct cache_entry *part = cache_entry_find(cache, path);
        if (part == NULL) {
            return WEIR_ENOTFOUND;
        }
        if (part->response == NULL) {
            return WEIR_EBUSY;
        }
        ret_parts[i] = part->response;
        size += part->response->body->len;
    }
    return size <= cache->options.bytes_max / CACHE_OBJECT_SHARE ? 0 : WEIR_ENOTFOUND;
}

static void advance(struct cache *cache, struct cache_entry *segment)
{
    struct cache_response *parts[PARTS_MAX];
    unsigned n = cache_live_count_parts(segment);
    int rc = collect_parts(cache, segment, n, parts);
    if (rc == WEIR_EBUSY) {
        list_push_back(&segment->channel->joins, &segment->join);
        return;
    }
    struct cache_response *joined = rc == 0 ? cache_response_join(parts, n) : NULL;
    if (joined != NULL) {
        cache_complete(cache, segment, joined, 0, ++cache->sequence);
        cache_response_unref(joined);
        return;
    }
    rc = cache_fetch_start(cache, segment, NULL, false);
    if (rc != 0) {
        cache_complete(cache, segment, NULL, rc, 0);
    }
}

static void advance_due(struct env_defer *defer)
{
    struct cache *cache = defer->data;
    while (!list_empty(&cache->due_joins)) {
        advance(cache, list_entry(list_pop(&cache->due_joins), struct cache_entry, join));
    }
}

void cache_join_wake(struct cache *cache, struct cache_channel *channel)
{
    if (!list_empty(&channel->joins)) {
        list_move_all(&cache->due_joins, &channel->joins);
        cache->join_defer.data = cache;
        env_defer(cache->options.env, &cache->join_defer, advance_due);
    }
}

bool cache_join_start(struct cache *cache, struct cache_entry *entry)
{
    unsigned n = cache_live_count_parts(entry);
    if (n == 0 || n > PARTS_MAX) {
        return false;
    }
    list_push_back(&entry->channel->joins, &entry->join);
    for (unsigned i = 0; i < n; i++) {
        char path[CACHE_PATH_BYTES];
        cache_entry_part_path(entry, entry->object.path.msn, i, path);
        cache_prefetch(cache, path);
    }
    cache_join_wake(cache, entry->channel);
    return true;
}
