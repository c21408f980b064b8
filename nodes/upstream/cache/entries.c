/* The table of entries, and its memory. */
#include <assert.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/metrics.h"
#include "nodes/upstream/cache/cache_priv.h"

#define ARRIVING_SHARE 2

METRIC_STATIC(gauge, cache_bytes, "weir_relay_cache_bytes",
              "Memory of cached and arriving responses.");
METRIC_STATIC(counter, evictions, "weir_relay_evictions_total",
              "Cached responses that were evicted to make room.");

struct cache_channel *cache_channel_find(const struct cache *cache, const char *name)
{
    return MAP_GET(&cache->channels, name, struct cache_channel, name);
}

static struct cache_channel *channel_get(struct cache *cache, const char *name)
{
    struct cache_channel *channel = cache_channel_find(cache, name);
    if (channel != NULL) {
        return channel;
    }
    channel = calloc(1, sizeof(*channel));
    if (channel != NULL) {
        memcpy(channel->name, name, strlen(name) + 1);
        list_init(&channel->entries);
        list_init(&channel->renditions);
        list_init(&channel->joins);
        map_add(&cache->channels, &channel->link, map_hash_text(name));
    }
    return channel;
}

struct cache_entry *cache_entry_find(const struct cache *cache, const char *text)
{
    return MAP_GET(&cache->entries, text, struct cache_entry, text);
}

struct cache_entry *cache_entry_get(struct cache *cache, const struct cache_key *key)
{
    struct cache_entry *entry = cache_entry_find(cache, key->text);
    if (entry != NULL) {
        return entry;
    }
    size_t len = strlen(key->text);
    entry = malloc(sizeof(*entry) + len + 1);
    struct cache_channel *channel =
        entry != NULL ? channel_get(cache, key->object.path.channel) : NULL;
    if (channel == NULL) {
        free(entry);
        return NULL;
    }
    *entry = (struct cache_entry){.channel = channel, .object = key->object};
    memcpy(entry->text, key->text, len + 1);
    list_init(&entry->join);
    list_init(&entry->in_rendition);
    list_init(&entry->waiters);
    list_push_back(&channel->entries, &entry->in_channel);
    map_add(&cache->entries, &entry->link, map_hash_text(entry->text));
    return entry;
}

void cache_entry_part_path(const struct cache_entry *entry, uint64_t msn, unsigned part,
                           char ret_path[CACHE_PATH_BYTES])
{
    int folder_len = (int)(strrchr(entry->text, '/') - entry->text);
    (void)snprintf(ret_path, CACHE_PATH_BYTES, "%.*s/part-%" PRIu64 ".%u.m4s", folder_len,
                   entry->text, msn, part);
}

bool cache_entry_is_filling(const struct cache_entry *entry)
{
    return entry->fetch != NULL || !list_empty(&entry->join);
}

void cache_entry_release(struct cache *cache, struct cache_entry *entry)
{
    struct cache_channel *channel = entry->channel;
    if (entry->response != NULL || cache_entry_is_filling(entry)) {
        return;
    }
    assert(list_empty(&entry->waiters));
    list_remove(&entry->in_channel);
    map_remove(&cache->entries, &entry->link);
    free(entry);
    if (list_empty(&channel->entries)) {
        cache_live_forget(channel);
        map_remove(&cache->channels, &channel->link);
        free(channel);
    }
}

static void report_size(const struct cache *cache)
{
    metric_set(cache_bytes, (int64_t)(cache->stored.bytes + cache->arriving_bytes));
}

static void drop_response(struct cache *cache, struct cache_entry *entry)
{
    lru_remove(&cache->stored, &entry->cached);
    list_remove(&entry->in_rendition);
    cache_response_unref(entry->response);
    entry->response = NULL;
}

static void evict(struct lru *stored, void *entry)
{
    struct cache *cache = container_of(stored, struct cache, stored);
    drop_response(cache, entry);
    cache_entry_release(cache, entry);
    metric_add(evictions, 1);
}

LRU_KIND(responses, "relay_responses", .release = evict);

void cache_entries_init(struct cache *cache)
{
    lru_init(&cache->stored, &responses, LRU_UNLIMITED, cache->options.bytes_max);
}

void cache_entry_store(struct cache *cache, struct cache_entry *entry,
                       struct cache_response *response)
{
    if (response == NULL) {
        drop_response(cache, entry);
        report_size(cache);
        return;
    }
    (void)cache_response_ref(response); /* it may be the present one */
    drop_response(cache, entry);
    entry->response = response;
    size_t bytes = sizeof(*entry) + strlen(entry->text) + cache_response_size(response);
    lru_add(&cache->stored, &entry->cached, NULL, bytes);
    report_size(cache);
    cache_live_note_stored(cache, entry);
}

bool cache_reserve(struct cache *cache, size_t n, bool is_live)
{
    if (cache->arriving_bytes + n >
        forward_limit(cache->options.bytes_max / ARRIVING_SHARE, is_live)) {
        return false;
    }
    cache->arriving_bytes += n;
    cache->stored.bytes_max -= n;
    lru_trim(&cache->stored, NULL);
    report_size(cache);
    return true;
}

void cache_unreserve(struct cache *cache, size_t n)
{
    cache->arriving_bytes -= n;
    cache->stored.bytes_max += n;
    report_size(cache);
}
