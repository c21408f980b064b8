/* Internals of the cache, only for its own files.
 *
 * Answering a request may run the next one of its connection at once, and that may remove any
 * entry. So waiters are moved out of their entry before the first of them is answered. */
#ifndef NODES_UPSTREAM_CACHE_CACHE_PRIV_H
#define NODES_UPSTREAM_CACHE_CACHE_PRIV_H

#include "base/limits/lru.h"
#include "nodes/upstream/cache/cache.h"
#include "nodes/upstream/cache/response.h"

#define CACHE_PATH_BYTES   256
#define CACHE_OBJECT_SHARE 8 /* an answer may take this fraction of the cache */

struct cache {
    struct cache_options options;
    struct upstream_listener listener;
    struct map entries, channels;
    struct lru stored; /* entries with a response; it gets the bytes that are not arriving */
    size_t arriving_bytes, waiting_bytes;
    unsigned n_fetches;
    uint64_t sequence;     /* orders the arrivals of requests and the starts of fetches */
    struct list due_joins; /* entries of which a part has arrived */
    struct env_defer join_defer;
    struct list unchecked; /* waiters whose tickets a node is asked about */
};

/* Exists while it has entries. Those that belong to no channel are in "". */
struct cache_channel {
    struct map_link link;
    struct list entries, renditions;
    struct list joins; /* entries of segments that wait for their parts */
    unsigned n_far_reloads;
    uint64_t protected_until_ns; /* shortly after a marked answer; 0: the last one was public */
    char name[EDGE_CHANNEL_MAX + 1];
};

/* Exists while it has a response, a fetch or a join. Only the last two have waiters. */
struct cache_entry {
    struct lru_entry cached;
    struct map_link link;
    struct list in_channel, join, waiters;
    struct list in_rendition; /* a stored live part or reload, with `drops_old_parts` */
    struct cache_channel *channel;
    struct cache_response *response; /* NULL: none; may be stale */
    struct cache_fetch *fetch;       /* NULL: none */
    struct cache_object object;
    char text[];
};

/* --- entries.c --- */

void cache_entries_init(struct cache *cache);
struct cache_entry *cache_entry_find(const struct cache *cache, const char *text);
/* Finds or adds it. NULL: out of memory. */
struct cache_entry *cache_entry_get(struct cache *cache, const struct cache_key *key);
/* The path of a part of the same rendition as this segment or part. */
void cache_entry_part_path(const struct cache_entry *entry, uint64_t msn, unsigned part,
                           char ret_path[CACHE_PATH_BYTES]);
bool cache_entry_is_filling(const struct cache_entry *entry);
/* Frees an entry that has no reason to exist. */
void cache_entry_release(struct cache *cache, struct cache_entry *entry);
/* Takes a reference; NULL removes the response. May evict other entries. */
void cache_entry_store(struct cache *cache, struct cache_entry *entry,
                       struct cache_response *response);
struct cache_channel *cache_channel_find(const struct cache *cache, const char *name);
/* For an arriving answer; evicts entries. False: too much is arriving. */
bool cache_reserve(struct cache *cache, size_t n, bool is_live);
void cache_unreserve(struct cache *cache, size_t n);

/* --- cache.c --- */

/* The entry's fetch or join has ended with `response` or `code`. WEIR_EINVAL: each waiter
 * must be forwarded. `started`: the sequence at its start. The entry may be gone afterwards. */
void cache_complete(struct cache *cache, struct cache_entry *entry, struct cache_response *response,
                    int code, uint64_t started);

/* --- fetch.c --- */

/* `ex`: the request that needs it; NULL: none. `is_unchecked`: see RIGHTS_UNCHECKED_HEADER.
 * WEIR_EBUSY, WEIR_ENOMEM; WEIR_ETOOBIG: too many reloads of the channel wait for distant parts. */
int cache_fetch_start(struct cache *cache, struct cache_entry *entry,
                      const struct http_exchange *ex, bool is_unchecked);
void cache_fetch_cancel(struct cache_fetch *fetch); /* may be NULL */
/* Starts a fetch of the media at this path, unless it is stored or arriving. */
void cache_prefetch(struct cache *cache, const char *path);

/* --- live.c --- */

/* Records what a live playlist says, and fetches its new parts. Before it is stored. */
void cache_live_note(struct cache *cache, struct cache_entry *entry,
                     struct cache_response *response);
/* The entry has just got its response. */
void cache_live_note_stored(const struct cache *cache, struct cache_entry *entry);
/* A client has asked for a part or a segment. */
void cache_live_note_use(const struct cache_entry *entry, uint64_t now_ns);
/* A part is missing. Fetches those from it to the live edge too, which its viewer needs next. */
void cache_live_catch_up(struct cache *cache, const struct cache_entry *entry);
/* What a request for this live playlist can get without a fetch; NULL: nothing. Borrowed. */
struct cache_response *cache_live_find(struct cache *cache, const struct cache_key *key,
                                       struct cache_entry *entry, uint64_t now_ns);
/* True for a plain playlist when a client of any process may have been given a newer one. */
bool cache_live_is_outdated(const struct cache *cache, const struct cache_entry *entry,
                            const struct cache_response *response, uint64_t now_ns);
/* The blocking reload that waits until the hop has the newest state of this plain playlist. False:
 * none is known. */
bool cache_live_reload_key(const struct cache *cache, const struct cache_key *plain,
                           uint64_t now_ns, struct cache_key *ret_key);
/* True for a blocking reload that no player at the live edge sends. */
bool cache_live_is_far(const struct cache_entry *entry);
/* True for what a player near the live edge needs. `text` is that of its key. */
bool cache_live_has(const struct cache *cache, const char *text, const struct cache_object *object);
/* Of a segment; 0: unknown. */
unsigned cache_live_count_parts(const struct cache_entry *entry);
void cache_live_forget(struct cache_channel *channel);

/* --- join.c --- */

/* Makes a segment of its parts, and fetches the missing ones. False: they are unknown. */
bool cache_join_start(struct cache *cache, struct cache_entry *entry);
/* The fetch of a part has ended. */
void cache_join_wake(struct cache *cache, struct cache_channel *channel);

#endif
