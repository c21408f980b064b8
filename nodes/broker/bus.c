#include "nodes/broker/bus.h"

#include <assert.h>
#include <pthread.h>
#include <stdatomic.h>
#include <stdlib.h>
#include <string.h>

#include "base/system/map_key.h"
#include "config/shard.h"
#include "nodes/broker/groups/view.h"

#define PRODUCER_KEY "producer/"

/* A shard, as the others see it. */
struct place {
    struct env *env; /* NULL: not attached */
    struct bus_events events;
    unsigned n_posted;         /* to its loop, and not run yet */
    bool news;                 /* one of them announces a new view */
    struct env_defer *drained; /* once the last has run */
    env_defer_cb drained_cb;
    struct env *drained_env;
};

struct bus {
    uint32_t n_shards;
    _Atomic uint32_t leader;
    pthread_mutex_t lock; /* of all that follows; no callback runs under it */
    struct place places[SHARDS_MAX];
    struct cluster cluster;
    bool published;
    uint64_t cluster_id;
    struct group_view producers; /* no groups in it */
    struct map leaders;          /* struct known_leader.link */
};

struct known_leader {
    struct map_link link;
    uint32_t group_id;
    struct partition_leader leader;
};

/* A call in the queue of a loop. */
struct post {
    struct env_post call;
    struct bus *bus;
    uint32_t to;
    bool news;
    struct bus_mail mail;
    uint8_t body[];
};

int bus_new(uint32_t n_shards, struct bus **ret_bus, struct error *err)
{
    assert(n_shards >= 1 && n_shards <= SHARDS_MAX);
    struct bus *bus = calloc(1, sizeof(*bus));
    if (bus == NULL) {
        return error_set(err, WEIR_ENOMEM, "no memory for the shards");
    }
    bus->n_shards = n_shards;
    pthread_mutex_init(&bus->lock, NULL);
    group_view_init(&bus->producers);
    *ret_bus = bus;
    return 0;
}

void bus_free(struct bus *bus)
{
    if (bus == NULL) {
        return;
    }
    for (uint32_t i = 0; i < bus->n_shards; i++) {
        assert(bus->places[i].env == NULL && bus->places[i].n_posted == 0);
    }
    MAP_FOREACH(it, &bus->leaders)
    {
        map_remove(&bus->leaders, it);
        free(container_of(it, struct known_leader, link));
    }
    group_view_close(&bus->producers);
    cluster_close(&bus->cluster);
    pthread_mutex_destroy(&bus->lock);
    free(bus);
}

uint32_t bus_shards(const struct bus *bus)
{
    return bus->n_shards;
}

/* --- Mailboxes --- */

void bus_attach(struct bus *bus, uint32_t shard, struct env *env, const struct bus_events *events)
{
    assert(shard < bus->n_shards);
    struct place *place = &bus->places[shard];
    pthread_mutex_lock(&bus->lock);
    assert(place->env == NULL && place->n_posted == 0);
    *place = (struct place){.env = env, .events = *events};
    pthread_mutex_unlock(&bus->lock);
}

void bus_detach(struct bus *bus, uint32_t shard, struct env_defer *defer, env_defer_cb cb)
{
    struct place *place = &bus->places[shard];
    pthread_mutex_lock(&bus->lock);
    struct env *env = place->env;
    bool idle = place->n_posted == 0;
    place->env = NULL;
    place->drained = idle ? NULL : defer;
    place->drained_cb = cb;
    place->drained_env = env;
    pthread_mutex_unlock(&bus->lock);
    if (idle) {
        env_defer(env, defer, cb);
    }
}

static void on_post(struct env_post *call)
{
    struct post *post = call->data;
    struct bus *bus = post->bus;
    struct place *place = &bus->places[post->to];
    pthread_mutex_lock(&bus->lock);
    struct bus_events events = place->events;
    bool attached = place->env != NULL;
    struct env_defer *drained = --place->n_posted == 0 ? place->drained : NULL;
    place->news = place->news && !post->news;
    pthread_mutex_unlock(&bus->lock);
    if (attached && post->news) {
        events.news(events.data);
    } else if (attached) {
        events.mail(events.data, &post->mail);
    }
    if (drained != NULL) {
        env_defer(place->drained_env, drained, place->drained_cb);
    }
    free(post);
}

static struct post *post_new(struct bus *bus, uint32_t to, size_t len)
{
    struct post *post = calloc(1, sizeof(*post) + len);
    if (post != NULL) {
        post->call.data = post;
        post->bus = bus;
        post->to = to;
    }
    return post;
}

/* Call it under the lock. False: the post was dropped. */
static bool post_to(struct place *place, struct post *post)
{
    if (post == NULL || place->env == NULL || place->n_posted >= BUS_MAIL_MAX) {
        return false;
    }
    env_post(place->env, &post->call, on_post);
    place->n_posted++;
    return true;
}

bool bus_send(struct bus *bus, uint32_t to, const struct bus_mail *mail)
{
    struct post *post = post_new(bus, to, mail->len);
    if (post == NULL || to >= bus->n_shards) {
        free(post);
        return false;
    }
    post->mail = *mail;
    post->mail.body = post->body;
    if (mail->len > 0) {
        memcpy(post->body, mail->body, mail->len);
    }
    pthread_mutex_lock(&bus->lock);
    bool accepted = post_to(&bus->places[to], post);
    pthread_mutex_unlock(&bus->lock);
    if (!accepted) {
        free(post);
    }
    return accepted;
}

/* --- Cluster view --- */

int bus_publish(struct bus *bus, const struct cluster *c, uint64_t cluster_id)
{
    pthread_mutex_lock(&bus->lock);
    int rv = cluster_copy(&bus->cluster, c);
    if (rv == 0) {
        bus->cluster_id = cluster_id;
        bus->published = true;
    }
    for (uint32_t i = 1; i < bus->n_shards && rv == 0; i++) {
        struct place *place = &bus->places[i];
        struct post *post = place->env != NULL && !place->news ? post_new(bus, i, 0) : NULL;
        if (post == NULL) {
            rv = place->env != NULL && !place->news ? WEIR_ENOMEM : 0;
            continue;
        }
        post->news = true;
        if (post_to(place, post)) {
            place->news = true;
        } else {
            free(post);
            rv = WEIR_EBUSY;
        }
    }
    pthread_mutex_unlock(&bus->lock);
    return rv;
}

bool bus_take(struct bus *bus, struct cluster *c, uint64_t *ret_cluster_id)
{
    pthread_mutex_lock(&bus->lock);
    bool published = bus->published && cluster_copy(c, &bus->cluster) == 0;
    if (published) {
        *ret_cluster_id = bus->cluster_id;
    }
    pthread_mutex_unlock(&bus->lock);
    return published;
}

void bus_set_leader(struct bus *bus, uint32_t node_id)
{
    atomic_store_explicit(&bus->leader, node_id, memory_order_relaxed);
}

uint32_t bus_leader(const struct bus *bus)
{
    return atomic_load_explicit(&bus->leader, memory_order_relaxed);
}

/* --- Leaders of partitions --- */

/* Call it under the lock. */
static struct known_leader *find_leader(struct bus *bus, uint32_t group_id)
{
    return MAP_GET_KEY(&bus->leaders, group_id, struct known_leader, group_id);
}

int bus_set_partition_leader(struct bus *bus, uint32_t group_id, struct partition_leader leader)
{
    pthread_mutex_lock(&bus->lock);
    struct known_leader *known = find_leader(bus, group_id);
    if (known == NULL && leader.node_id != 0 && (known = calloc(1, sizeof(*known))) != NULL) {
        known->group_id = group_id;
        map_add(&bus->leaders, &known->link, map_hash(&group_id, sizeof(group_id)));
    }
    int rv = known == NULL && leader.node_id != 0 ? WEIR_ENOMEM : 0;
    if (known != NULL && leader.node_id != 0) {
        known->leader = leader;
    } else if (known != NULL) {
        map_remove(&bus->leaders, &known->link);
        free(known);
    }
    pthread_mutex_unlock(&bus->lock);
    return rv;
}

struct partition_leader bus_partition_leader(struct bus *bus, uint32_t group_id)
{
    pthread_mutex_lock(&bus->lock);
    const struct known_leader *known = find_leader(bus, group_id);
    struct partition_leader leader = known != NULL ? known->leader : (struct partition_leader){0};
    pthread_mutex_unlock(&bus->lock);
    return leader;
}

/* --- Named producers --- */

int bus_producer_fold(struct bus *bus, const struct batch_record *r)
{
    const size_t n = sizeof(PRODUCER_KEY) - 1;
    int rv = 0;
    if (r->key_len < (int32_t)n || memcmp(r->key, PRODUCER_KEY, n) != 0) {
        return 0;
    }
    pthread_mutex_lock(&bus->lock);
    rv = group_view_apply(&bus->producers, r);
    pthread_mutex_unlock(&bus->lock);
    return rv;
}

bool bus_producer_fences(struct bus *bus, const char *name, int64_t id, int16_t epoch)
{
    pthread_mutex_lock(&bus->lock);
    bool fences = view_producer_fences(group_view_producer(&bus->producers, name), id, epoch);
    pthread_mutex_unlock(&bus->lock);
    return fences;
}
