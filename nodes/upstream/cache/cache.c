/* Requests: hits, waiters, rights and purges. */
#include <stdlib.h>
#include <string.h>

#include "base/metrics.h"
#include "media/package/rendition.h"
#include "nodes/upstream/cache/cache_priv.h"
#include "nodes/upstream/revocation.h"

#define WAITER_BYTES 1024 /* about what the server keeps of a request, without its text */
/* Outdated playlists that one request waits out. */
#define OUTDATED_MAX 8
#define PROTECTED_NS 5000000000U /* for `protected_until_ns` */

enum result { RESULT_HIT, RESULT_COMBINED, RESULT_MISS };

METRIC_STATIC_ARRAY(counter, viewer_requests, "weir_relay_requests_total",
                    "Viewers' requests for cacheable objects.", [RESULT_HIT] = "result=\"hit\"",
                    [RESULT_COMBINED] = "result=\"combined\"", [RESULT_MISS] = "result=\"miss\"");
METRIC_STATIC_ARRAY(
    counter, relay_requests, "weir_relay_downstream_requests_total",
    "Requests of child relays and of sibling processes.", [RESULT_HIT] = "result=\"hit\"",
    [RESULT_COMBINED] = "result=\"combined\"", [RESULT_MISS] = "result=\"miss\"");
METRIC_STATIC(gauge, waiting, "weir_relay_waiting_requests", "Requests that wait for a fetch.");

struct client {
    struct http_exchange *ex;
    struct cache_rule rule;
    bool is_from_relay;
    enum result result;
    uint64_t arrived; /* the cache's sequence */
    unsigned n_outdated;
    bool awaits_hop;   /* it wants a plain playlist, and first waits for a blocking one */
    bool is_unchecked; /* see RIGHTS_UNCHECKED_HEADER */
};

struct waiter {
    struct list link;
    struct cache *cache;
    struct client client;
    struct rights_waiter verdict;
    size_t size;
};

static void serve_again(struct cache *cache, const struct client *client);

static void count(const struct client *client, enum result result)
{
    metric_add(client->is_from_relay ? relay_requests[result] : viewer_requests[result], 1);
}

static bool is_for_live(const struct cache *cache, const struct client *client)
{
    struct cache_key key;
    return cache_key_of(client->ex, &client->rule, &key) &&
           cache_live_has(cache, key.text, &key.object);
}

static void forward_client(struct cache *cache, const struct client *client)
{
    count(client, RESULT_MISS);
    if (is_for_live(cache, client)) {
        forward_live(cache->options.forwarder, client->ex);
    } else {
        forward(cache->options.forwarder, client->ex);
    }
}

static void refuse(struct cache *cache, const struct client *client, int code)
{
    if (code == WEIR_EINVAL) {
        forward_client(cache, client);
        return;
    }
    count(client, RESULT_MISS);
    if (code == WEIR_ETOOBIG) {
        forward_refuse(client->ex, 429, "too many requests wait for distant parts of this channel");
    } else {
        forward_refuse_failed(client->ex, code);
    }
}

/* --- Waiters --- */

static struct client waiter_free(struct waiter *w)
{
    struct client client = w->client;
    w->cache->waiting_bytes -= w->size;
    metric_add(waiting, -1);
    list_remove(&w->link);
    rights_cancel(&w->verdict);
    free(w);
    return client;
}

static struct client take(struct waiter *w)
{
    struct client client = waiter_free(w);
    http_on_abort(client.ex, NULL, NULL);
    return client;
}

static struct client take_first(struct list *waiters)
{
    return take(list_entry(waiters->next, struct waiter, link));
}

static void on_abort(void *data, struct http_exchange *ex)
{
    (void)ex;
    (void)waiter_free(data);
}

static size_t size_of_request(const struct http_exchange *ex)
{
    const struct http_head *head = http_request_head(ex);
    size_t last = head->n_fields > 0 ? head->fields[head->n_fields - 1].value : head->query;
    return WAITER_BYTES + last + strlen(head->text + last) + strlen(http_path(ex));
}

static bool has_room(const struct cache *cache, const struct client *client, size_t size)
{
    const size_t bytes = cache->waiting_bytes + size;
    const size_t max = cache->options.waiting_max;
    return bytes <= max || bytes <= forward_limit(max, is_for_live(cache, client));
}

static void waiter_begin(struct cache *cache, struct waiter *w, const struct client *client,
                         size_t size, struct list *waiters)
{
    *w = (struct waiter){.cache = cache, .client = *client, .size = size};
    list_init(&w->verdict.link);
    cache->waiting_bytes += size;
    metric_add(waiting, 1);
    list_push_back(waiters, &w->link);
    http_on_abort(client->ex, on_abort, w);
}

static int start_filling(struct cache *cache, struct cache_entry *entry,
                         const struct client *client)
{
    if (cache_object_is(&entry->object, EDGE_SEGMENT) && cache_join_start(cache, entry)) {
        return 0;
    }
    int rc = cache_fetch_start(cache, entry, client->ex, client->is_unchecked);
    if (rc == 0 && cache_object_is(&entry->object, EDGE_PART)) {
        cache_live_catch_up(cache, entry);
    }
    return rc;
}

static int wait_for(struct cache *cache, struct client client, const struct cache_key *key)
{
    size_t size = size_of_request(client.ex);
    if (!has_room(cache, &client, size)) {
        return WEIR_EBUSY;
    }
    struct waiter *w = malloc(sizeof(*w));
    struct cache_entry *entry = w != NULL ? cache_entry_get(cache, key) : NULL;
    if (entry == NULL) {
        free(w);
        return WEIR_ENOMEM;
    }
    if (!cache_entry_is_filling(entry)) {
        int rc = start_filling(cache, entry, &client);
        if (rc != 0) {
            cache_entry_release(cache, entry);
            free(w);
            return rc;
        }
        client.result = RESULT_MISS;
    } else if (client.result == RESULT_HIT) {
        client.result = RESULT_COMBINED;
    }
    waiter_begin(cache, w, &client, size, &entry->waiters);
    cache_live_note_use(entry, env_now_ns(cache->options.env));
    return 0;
}

/* --- Protected answers --- */

static void on_verdict(struct rights_waiter *verdict, bool is_admitted)
{
    struct waiter *w = container_of(verdict, struct waiter, verdict);
    struct cache *cache = w->cache;
    const struct client client = take(w);
    if (is_admitted) {
        serve_again(cache, &client);
    } else {
        forward_client(cache, &client);
    }
}

static void await_verdict(struct cache *cache, const struct client *client,
                          const struct rights_question *question)
{
    size_t size = size_of_request(client->ex);
    struct waiter *w = has_room(cache, client, size) ? malloc(sizeof(*w)) : NULL;
    if (w == NULL) {
        refuse(cache, client, WEIR_EBUSY);
        return;
    }
    waiter_begin(cache, w, client, size, &cache->unchecked);
    w->verdict.cb = on_verdict;
    if (rights_check(cache->options.upstream, question, &w->verdict) != RIGHTS_PENDING) {
        on_verdict(&w->verdict, false);
    }
}

/* Returns its length; 0: there is none. */
static size_t find_ticket(const struct client *client, const char **ret_ticket)
{
    if (!client->rule.is_for_admitted) {
        return edge_path_ticket(http_path(client->ex), ret_ticket);
    }
    *ret_ticket = http_query(client->ex, CACHE_TICKET_PARAMETER);
    return *ret_ticket != NULL ? strlen(*ret_ticket) : 0;
}

/* False: the request waits, or is forwarded. A node then accepts its log-in, or words the
 * refusal. */
static bool admit(struct cache *cache, const struct client *client, const char *channel,
                  uint64_t right, enum rights_clearance clearance)
{
    if (clearance == CLEARANCE_CACHE) {
        return true;
    }
    struct rights_question question = {.channel = channel, .broadcast = right};
    enum rights_verdict verdict = RIGHTS_NO;
    question.ticket_len = find_ticket(client, &question.ticket);
    if (clearance == CLEARANCE_VIEWER) {
        verdict = rights_check(cache->options.upstream, &question, NULL);
    }
    if (verdict == RIGHTS_PENDING) {
        await_verdict(cache, client, &question);
    } else if (verdict == RIGHTS_NO) {
        forward_client(cache, client);
    }
    return verdict == RIGHTS_YES;
}

static enum rights_clearance clearance_of(const struct cache *cache, const struct client *client)
{
    return cache->options.clearance_of(cache->options.data, client->ex);
}

static bool has_ticket(const struct client *client)
{
    const char *ticket = NULL;
    return find_ticket(client, &ticket) > 0;
}

static bool is_live_on_demand(const struct cache_object *object)
{
    return cache_object_is(object, EDGE_PLAYLIST) || cache_object_is(object, EDGE_THUMB);
}

static bool is_recorded_playlist(const struct cache_object *object)
{
    return cache_object_is(object, EDGE_VOD_MASTER) || cache_object_is(object, EDGE_VOD_PLAYLIST) ||
           cache_object_is(object, EDGE_CLIP_MASTER) || cache_object_is(object, EDGE_CLIP_PLAYLIST);
}

static bool is_recorded_thumbnail(const struct cache_object *object)
{
    return cache_object_is(object, EDGE_VOD_THUMB) || cache_object_is(object, EDGE_POSTER);
}

/* Requests for these can cause encoding. */
static bool is_on_demand(const struct cache_object *object)
{
    return is_live_on_demand(object) || is_recorded_playlist(object) ||
           is_recorded_thumbnail(object);
}

/* A viewer with a ticket is checked however old the mark is. Else one who reloads rarely would
 * never count, and the quality would pause. A recording's channel may have no mark at all. */
static bool expects_mark(const struct cache *cache, const struct client *client,
                         const struct cache_object *object, uint64_t now_ns)
{
    if (is_recorded_playlist(object) && has_ticket(client)) {
        return true;
    }
    const struct cache_channel *channel = cache_channel_find(cache, object->path.channel);
    return channel != NULL && channel->protected_until_ns != 0 &&
           (now_ns < channel->protected_until_ns || has_ticket(client));
}

/* Only the answer's mark decides who gets it. But a stranger's fetch must cause no encoding. The
 * time for which a reload blocks would also tell about the broadcast, and strangers would use up
 * the places for distant reloads. Sets `is_unchecked`, and returns as `admit`. */
static bool admit_fetch(struct cache *cache, struct client *client,
                        const struct cache_object *object, uint64_t now_ns)
{
    if (!is_on_demand(object)) {
        return true;
    }
    enum rights_clearance clearance = clearance_of(cache, client);
    if (clearance == CLEARANCE_CACHE) {
        client->is_unchecked = http_header(client->ex, RIGHTS_UNCHECKED_HEADER) != NULL;
        return true;
    }
    /* A past broadcast can be public while the live one is protected. */
    bool may_be_public = !is_live_on_demand(object) && !has_ticket(client);
    client->is_unchecked = may_be_public || !expects_mark(cache, client, object, now_ns);
    return client->is_unchecked ||
           admit(cache, client, object->path.channel, object->path.broadcast, clearance);
}

/* The fetch had no ticket. A hop refuses it, for example, while it does not know this relay yet. */
static bool may_get_another_answer(const struct cache *cache, const struct client *client,
                                   const struct cache_response *response)
{
    if (response->status == 403 && has_ticket(client)) {
        return true;
    }
    return response->is_for_anonymous && cache->options.has_login(client->ex);
}

/* --- Serving --- */

static void answer(struct cache *cache, const struct client *client, const struct edge_path *path,
                   struct cache_response *response, uint64_t now_ns)
{
    enum rights_clearance clearance = CLEARANCE_VIEWER;
    if (may_get_another_answer(cache, client, response)) {
        forward_client(cache, client);
        return;
    }
    if (cache_response_is_protected(response)) {
        clearance = clearance_of(cache, client);
        uint64_t right = client->rule.is_for_admitted ? response->right : path->broadcast;
        if (!admit(cache, client, path->channel, right, clearance)) {
            return;
        }
    }
    count(client, client->result);
    cache_response_send(response, client->ex, client->is_from_relay, clearance == CLEARANCE_CACHE,
                        now_ns);
}

static struct cache_response *find_fresh(struct cache *cache, const struct cache_key *key,
                                         uint64_t now_ns)
{
    struct cache_entry *entry = cache_entry_find(cache, key->text);
    if (cache_object_is(&key->object, EDGE_PLAYLIST)) {
        return cache_live_find(cache, key, entry, now_ns);
    }
    if (entry == NULL || entry->response == NULL ||
        !cache_response_is_fresh(entry->response, now_ns)) {
        return NULL;
    }
    lru_touch(&cache->stored, &entry->cached);
    cache_live_note_use(entry, now_ns);
    return entry->response;
}

static void serve(struct cache *cache, const struct client *client, const struct cache_key *key)
{
    if (!upstream_is_confirmed(cache->options.upstream)) {
        forward(cache->options.forwarder, client->ex); /* it refuses, unless the node is local */
        return;
    }
    if (!upstream_covers_request(cache->options.upstream, client->ex)) {
        forward_uncovered(cache->options.forwarder, client->ex);
        return;
    }
    uint64_t now_ns = env_now_ns(cache->options.env);
    struct cache_response *response = find_fresh(cache, key, now_ns);
    if (response != NULL) {
        (void)cache_response_ref(response);
        answer(cache, client, &key->object.path, response, now_ns);
        cache_response_unref(response);
        return;
    }
    struct client next = *client;
    if (!admit_fetch(cache, &next, &key->object, now_ns)) {
        return;
    }
    /* A hop that lags would answer the same plain request with the same playlist at once. */
    struct cache_key reload;
    next.awaits_hop = client->awaits_hop && cache_live_reload_key(cache, key, now_ns, &reload);
    int rc = wait_for(cache, next, next.awaits_hop ? &reload : key);
    if (rc != 0) {
        refuse(cache, client, rc);
    }
}

static void serve_again(struct cache *cache, const struct client *client)
{
    struct cache_key key;
    if (cache_key_of(client->ex, &client->rule, &key)) {
        serve(cache, client, &key);
    } else {
        forward_client(cache, client);
    }
}

void cache_serve(struct cache *cache, struct http_exchange *ex, const struct cache_key *key,
                 bool is_from_relay)
{
    const struct client client = {.ex = ex,
                                  .rule = key->rule,
                                  .is_from_relay = is_from_relay,
                                  .result = RESULT_HIT,
                                  .arrived = ++cache->sequence};
    serve(cache, &client, key);
}

/* An answer that is not fresh only serves requests that are older than its fetch. Else a viewer
 * could miss a change that was complete before the viewer's request. */
static bool suits(const struct cache_response *response, const struct client *client,
                  uint64_t started, uint64_t now_ns)
{
    return client->arrived < started || response->status >= 500 ||
           cache_response_is_fresh(response, now_ns);
}

static void await_hop(struct cache *cache, struct client *client)
{
    if (client->n_outdated++ == OUTDATED_MAX) {
        refuse(cache, client, WEIR_EUNAVAILABLE);
        return;
    }
    client->awaits_hop = true;
    serve_again(cache, client);
}

void cache_complete(struct cache *cache, struct cache_entry *entry, struct cache_response *response,
                    int code, uint64_t started)
{
    uint64_t now_ns = env_now_ns(cache->options.env);
    const struct edge_path path = entry->object.path;
    bool is_outdated = false;
    struct list waiters;
    list_init(&waiters);
    list_move_all(&waiters, &entry->waiters);
    bool is_success = response != NULL && response->status == 200;
    /* A recording can be protected while the live video is not. */
    if (is_success && is_live_on_demand(&entry->object)) {
        entry->channel->protected_until_ns =
            cache_response_is_protected(response) ? now_ns + PROTECTED_NS : 0;
    }
    if (is_success && cache_object_is(&entry->object, EDGE_PLAYLIST)) {
        cache_live_note(cache, entry, response);
        is_outdated = cache_live_is_outdated(cache, entry, response, now_ns);
    } else if (cache_object_is(&entry->object, EDGE_PART)) {
        cache_join_wake(cache, entry->channel);
    }
    cache_entry_store(cache, entry, response != NULL && response->is_storable ? response : NULL);
    cache_entry_release(cache, entry);
    while (!list_empty(&waiters)) {
        struct client client = take_first(&waiters);
        if (response == NULL) {
            refuse(cache, &client, code);
        } else if (is_outdated) {
            await_hop(cache, &client);
        } else if (client.awaits_hop && response->status < 500) {
            client.awaits_hop = false;
            serve_again(cache, &client);
        } else if (suits(response, &client, started, now_ns)) {
            answer(cache, &client, &path, response, now_ns);
        } else {
            serve_again(cache, &client);
        }
    }
}

/* --- Purges --- */

/* Moves its waiters to `waiters`. A channel ends with its last entry. */
static void drop_entry(struct cache *cache, struct cache_entry *entry, struct list *waiters)
{
    list_move_all(waiters, &entry->waiters);
    list_remove(&entry->join);
    cache_fetch_cancel(entry->fetch);
    cache_entry_store(cache, entry, NULL);
    cache_entry_release(cache, entry);
}

static void drop_channel(struct cache *cache, struct cache_channel *channel, struct list *waiters)
{
    for (bool is_last = false; !is_last;) {
        struct cache_entry *entry =
            list_entry(channel->entries.next, struct cache_entry, in_channel);
        is_last = entry->in_channel.next == &channel->entries;
        drop_entry(cache, entry, waiters);
    }
}

static bool is_of_file(const struct cache_object *object)
{
    return object->kind == CACHE_FILE || is_recorded_thumbnail(object) ||
           (object->kind == CACHE_VIDEO && object->path.target == EDGE_SEGMENT &&
            rendition_language(object->path.rendition) != NULL);
}

static void drop_files(struct cache *cache, struct cache_channel *channel, struct list *waiters)
{
    struct list *next = channel->entries.next;
    for (bool is_last = false; !is_last;) {
        struct cache_entry *entry = list_entry(next, struct cache_entry, in_channel);
        next = next->next;
        is_last = next == &channel->entries;
        if (is_of_file(&entry->object)) {
            drop_entry(cache, entry, waiters);
        }
    }
}

static void drop_all(struct cache *cache, struct list *waiters)
{
    MAP_FOREACH(it, &cache->channels)
    {
        drop_channel(cache, container_of(it, struct cache_channel, link), waiters);
    }
}

static void serve_all_again(struct cache *cache, struct list *waiters)
{
    while (!list_empty(waiters)) {
        const struct client client = take_first(waiters);
        serve_again(cache, &client);
    }
}

static void on_purge(void *data, const char *name)
{
    struct cache *cache = data;
    struct cache_channel *channel = name != NULL ? cache_channel_find(cache, name) : NULL;
    struct list waiters;
    list_init(&waiters);
    if (name == NULL) {
        drop_all(cache, &waiters);
    } else if (channel != NULL) {
        drop_channel(cache, channel, &waiters);
    }
    serve_all_again(cache, &waiters);
}

static void on_purge_files(void *data, const char *name)
{
    struct cache *cache = data;
    struct cache_channel *channel = cache_channel_find(cache, name);
    struct list waiters;
    list_init(&waiters);
    if (channel != NULL) {
        drop_files(cache, channel, &waiters);
    }
    serve_all_again(cache, &waiters);
}

static void on_revoked(void *data, const struct revocation *revocation)
{
    struct cache *cache = data;
    struct list waiters;
    list_init(&waiters);
    MAP_FOREACH(it, &cache->channels)
    {
        struct cache_channel *channel = container_of(it, struct cache_channel, link);
        if (revocation_affects(revocation, channel->name)) {
            drop_channel(cache, channel, &waiters);
        }
    }
    /* After a false position, all true playlists would count as outdated. */
    positions_clear(cache->options.positions);
    serve_all_again(cache, &waiters);
}

static void on_lease(void *data, bool is_confirmed)
{
    if (!is_confirmed) {
        on_purge(data, NULL);
    }
}

static void on_returning(void *data, bool has_files)
{
    struct cache *cache = data;
    struct list waiters;
    list_init(&waiters);
    MAP_FOREACH(it, &cache->channels)
    {
        struct cache_channel *channel = container_of(it, struct cache_channel, link);
        if (!upstream_covers_channel(cache->options.upstream, channel->name)) {
            drop_channel(cache, channel, &waiters);
        } else if (has_files) {
            drop_files(cache, channel, &waiters);
        }
    }
    serve_all_again(cache, &waiters);
}

struct cache *cache_new(const struct cache_options *options)
{
    struct cache *cache = calloc(1, sizeof(*cache));
    if (cache == NULL) {
        return NULL;
    }
    cache->options = *options;
    cache->listener = (struct upstream_listener){.data = cache,
                                                 .purge = on_purge,
                                                 .purge_files = on_purge_files,
                                                 .revoked = on_revoked,
                                                 .lease = on_lease,
                                                 .returning = on_returning};
    cache_entries_init(cache);
    list_init(&cache->due_joins);
    list_init(&cache->unchecked);
    upstream_listen(options->upstream, &cache->listener);
    return cache;
}

void cache_free(struct cache *cache)
{
    struct list waiters;
    if (cache == NULL) {
        return;
    }
    list_init(&waiters);
    upstream_unlisten(&cache->listener);
    env_defer_cancel(&cache->join_defer);
    drop_all(cache, &waiters);
    list_move_all(&waiters, &cache->unchecked);
    while (!list_empty(&waiters)) {
        forward_refuse(take_first(&waiters).ex, 503, "this relay is stopping");
    }
    free(cache);
}
