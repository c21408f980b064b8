#include "nodes/detour/table.h"

#include <pthread.h>
#include <stdlib.h>
#include <string.h>

#include "base/map.h"
#include "config/shard.h"

enum listing { NOT_LISTED, IN_LATEST_LIST, IN_NEXT_LIST };

struct entry {
    struct map_link link; /* by id, which is its hash */
    struct detour_node node;
    enum listing listings[DETOUR_SOURCES];
    struct detour_path path;
    struct detour_observations observations;
    struct list observed;
};

struct detour_table {
    const struct config *config;
    uint32_t n_shards;
    pthread_mutex_t lock; /* of the following */
    struct map entries;
    struct list observed;
};

struct detour_table *detour_table_new(const struct config *config)
{
    struct detour_table *t = calloc(1, sizeof(*t));
    if (t == NULL) {
        return NULL;
    }
    t->config = config;
    /* Only nodes with the log are configured with the number of shards. */
    t->n_shards = (config->roles & CONFIG_ROLE_LOG) != 0 ? config->log_shards : SHARDS_MAX;
    pthread_mutex_init(&t->lock, NULL);
    list_init(&t->observed);
    return t;
}

static void entry_remove(struct detour_table *t, struct entry *e)
{
    map_remove(&t->entries, &e->link);
    list_remove(&e->observed);
    free(e);
}

void detour_table_free(struct detour_table *t)
{
    if (t == NULL) {
        return;
    }
    MAP_FOREACH(it, &t->entries)
    {
        entry_remove(t, container_of(it, struct entry, link));
    }
    pthread_mutex_destroy(&t->lock);
    free(t);
}

const struct config *detour_table_config(const struct detour_table *t)
{
    return t->config;
}

static struct entry *entry_of(const struct detour_table *t, uint32_t id)
{
    struct map_link *link = map_find(&t->entries, NULL, id);
    return link != NULL ? container_of(link, struct entry, link) : NULL;
}

/* --- Nodes --- */

static void list_locked(struct detour_table *t, enum detour_source source,
                        const struct config_node *node)
{
    struct entry *e = entry_of(t, node->id);
    if (e == NULL) {
        e = calloc(1, sizeof(*e));
        if (e == NULL) {
            return;
        }
        list_init(&e->observed);
        map_add(&t->entries, &e->link, node->id);
    }
    e->listings[source] = IN_NEXT_LIST;
    if (source == DETOUR_FROM_FRONT && e->listings[DETOUR_FROM_LOG] != NOT_LISTED) {
        return;
    }
    e->node = (struct detour_node){.id = node->id, .internal = *config_internal(t->config, node)};
    memcpy(e->node.name, node->name, sizeof(e->node.name));
    if (!node->no_log) {
        e->node.broker = node->broker;
        e->node.peer = node->peer;
    }
}

void detour_table_list(struct detour_table *t, enum detour_source source,
                       const struct config_node *node)
{
    pthread_mutex_lock(&t->lock);
    list_locked(t, source, node);
    pthread_mutex_unlock(&t->lock);
}

void detour_table_end_list(struct detour_table *t, enum detour_source source)
{
    pthread_mutex_lock(&t->lock);
    MAP_FOREACH(it, &t->entries)
    {
        struct entry *e = container_of(it, struct entry, link);
        e->listings[source] = e->listings[source] == IN_NEXT_LIST ? IN_LATEST_LIST : NOT_LISTED;
        if (e->listings[DETOUR_FROM_FRONT] == NOT_LISTED &&
            e->listings[DETOUR_FROM_LOG] == NOT_LISTED) {
            entry_remove(t, e);
        }
    }
    pthread_mutex_unlock(&t->lock);
}

size_t detour_table_size(struct detour_table *t)
{
    pthread_mutex_lock(&t->lock);
    size_t n = t->entries.n;
    pthread_mutex_unlock(&t->lock);
    return n;
}

bool detour_table_get(struct detour_table *t, uint32_t id, struct detour_node *ret_node)
{
    pthread_mutex_lock(&t->lock);
    const struct entry *e = entry_of(t, id);
    if (e != NULL) {
        *ret_node = e->node;
    }
    pthread_mutex_unlock(&t->lock);
    return e != NULL;
}

static bool is_shard_of(const struct config_address *first, uint32_t shard,
                        const struct config_address *address)
{
    return first->port != 0 && shard_port(first->port, shard) == address->port &&
           strcmp(first->host, address->host) == 0;
}

struct config_address detour_listener_address(const struct detour_node *node, unsigned listener)
{
    if (listener == 0) {
        return node->internal;
    }
    struct config_address address = listener % 2 == 1 ? node->broker : node->peer;
    bool exists = address.port != 0 && listener <= 2 * SHARDS_MAX;
    address.port = exists ? shard_port(address.port, (listener - 1) / 2) : 0;
    return address;
}

bool detour_listener_number(const struct detour_node *node, const struct config_address *address,
                            unsigned *ret_listener)
{
    for (unsigned listener = 0; listener <= 2 * SHARDS_MAX; listener++) {
        const struct config_address candidate = detour_listener_address(node, listener);
        if (is_shard_of(&candidate, 0, address)) {
            *ret_listener = listener;
            return true;
        }
    }
    return false;
}

/* Lower shards come first: a shard that does not exist may have the port of another node. */
static uint32_t find_locked(const struct detour_table *t, const struct config_address *address)
{
    for (uint32_t shard = 0; shard < t->n_shards; shard++) {
        MAP_FOREACH(it, &t->entries)
        {
            const struct detour_node *node = &container_of(it, struct entry, link)->node;
            if (is_shard_of(&node->internal, 0, address) ||
                is_shard_of(&node->broker, shard, address) ||
                is_shard_of(&node->peer, shard, address)) {
                return node->id;
            }
        }
    }
    return 0;
}

uint32_t detour_table_find(struct detour_table *t, const struct config_address *address)
{
    pthread_mutex_lock(&t->lock);
    uint32_t id = address->port != 0 ? find_locked(t, address) : 0;
    pthread_mutex_unlock(&t->lock);
    return id;
}

/* A linear congruential generator with the constants of Knuth's MMIX. */
static uint32_t next_random(uint64_t *state)
{
    *state = *state * 6364136223846793005U + 1442695040888963407U;
    return (uint32_t)(*state >> 32);
}

/* Reservoir sampling. Neighbours in the table would often share a machine or a zone. */
unsigned detour_table_choose(struct detour_table *t, uint32_t target, uint64_t random, unsigned max,
                             uint32_t *ret_ids)
{
    const uint32_t self = config_self(t->config)->id;
    unsigned n_seen = 0;
    pthread_mutex_lock(&t->lock);
    MAP_FOREACH(it, &t->entries)
    {
        uint32_t id = container_of(it, struct entry, link)->node.id;
        if (id == self || id == target) {
            continue;
        }
        unsigned place = n_seen < max ? n_seen : next_random(&random) % (n_seen + 1);
        if (place < max) {
            ret_ids[place] = id;
        }
        n_seen++;
    }
    pthread_mutex_unlock(&t->lock);
    return n_seen < max ? n_seen : max;
}

/* Rendezvous hashing. Nodes of different versions must compute the same weights. */
uint32_t detour_table_rendezvous(struct detour_table *t, uint32_t id)
{
    uint32_t best = 0, best_weight = 0;
    pthread_mutex_lock(&t->lock);
    MAP_FOREACH(it, &t->entries)
    {
        const struct detour_node *node = &container_of(it, struct entry, link)->node;
        uint64_t pair = (uint64_t)id << 32 | node->id;
        uint32_t weight = next_random(&pair);
        if (node->id != id && node->broker.port != 0 && weight >= best_weight) {
            best = node->id;
            best_weight = weight;
        }
    }
    pthread_mutex_unlock(&t->lock);
    return best;
}

/* --- Paths --- */

struct detour_path detour_table_path(struct detour_table *t, uint32_t id)
{
    pthread_mutex_lock(&t->lock);
    const struct entry *e = entry_of(t, id);
    const struct detour_path path = e != NULL ? e->path : (struct detour_path){0};
    pthread_mutex_unlock(&t->lock);
    return path;
}

void detour_table_set_path(struct detour_table *t, uint32_t id, struct detour_path path)
{
    pthread_mutex_lock(&t->lock);
    struct entry *e = entry_of(t, id);
    if (e != NULL) {
        e->path = path;
        list_remove(&e->observed);
    }
    pthread_mutex_unlock(&t->lock);
}

/* --- Observations --- */

void detour_table_observe(struct detour_table *t, uint32_t id, struct detour_path path,
                          const struct config_address *address, enum detour_sign sign)
{
    pthread_mutex_lock(&t->lock);
    struct entry *e = entry_of(t, id);
    if (e != NULL && detour_path_equals(e->path, path)) {
        if (list_empty(&e->observed)) {
            e->observations = (struct detour_observations){.id = id};
            list_push_back(&t->observed, &e->observed);
        }
        e->observations.has_received |= sign == DETOUR_RECEIVING;
        bool is_of_log = !is_shard_of(&e->node.internal, 0, address);
        bool has_stalled = sign == DETOUR_STALLED || (sign == DETOUR_ENDED && is_of_log);
        e->observations.has_stalled |= has_stalled;
        if (has_stalled && is_of_log) {
            e->observations.log_address = *address;
        }
    }
    pthread_mutex_unlock(&t->lock);
}

bool detour_table_take(struct detour_table *t, struct detour_observations *ret_observations)
{
    pthread_mutex_lock(&t->lock);
    struct list *first = list_pop(&t->observed);
    if (first != NULL) {
        *ret_observations = list_entry(first, struct entry, observed)->observations;
    }
    pthread_mutex_unlock(&t->lock);
    return first != NULL;
}
