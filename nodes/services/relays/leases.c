#include "nodes/services/relays/leases.h"

#include <assert.h>
#include <stdio.h>
#include <stdlib.h>

#include "base/map.h"
#include "base/metrics.h"
#include "base/system/map_key.h"
#include "views/store/trace.h"

#define UNUSED_MS     15000
#define READS_MAX     512 /* different keys of one decision */
#define EXPIRIES_STEP 8192

METRIC_STATIC(gauge, watched, "weir_rights_watched_keys",
              "Keys of the views on which the admissions at relays depend.");
METRIC_STATIC_ARRAY(counter, revocations, "weir_rights_revocations_total",
                    "Changes after which relays must check tickets again.",
                    [false] = "scope=\"user\"", [true] = "scope=\"channel\"");

/* Exists while it has dependencies. */
struct watched_key {
    struct map_link link;
    uint64_t hash;
    struct list dependencies;
};

struct dependency_id {
    struct lease *lease;
    struct watched_key *key;
};

struct dependency {
    struct map_link link;
    struct dependency_id id;
    struct list in_key, by_age;
    int64_t read_ms;
    uint16_t holder;
};

/* Exists while it is used or has dependencies. */
struct lease {
    struct map_link link;
    struct list by_use; /* not in the list: it is unused */
    struct leases *all;
    struct rights_cursor end;
    uint64_t epoch; /* of the views */
    int64_t used_ms;
    size_t n_dependencies;
    uint16_t revoked[RIGHTS_REVOKED_MAX]; /* a ring, by position */
    char channel[NAME_LEN_MAX + 1];
};

struct leases {
    struct env *env;
    struct views *views;
    struct view_trace trace;
    struct map by_channel, keys, dependencies;
    struct list by_use, by_age; /* the oldest first */
    size_t dependencies_max;
    /* Of the running decision. READS_MAX: some may be missing. */
    size_t n_reads;
    uint64_t reads[READS_MAX];
};

static int64_t now_ms_of(const struct leases *all)
{
    return (int64_t)(env_now_ns(all->env) / 1000000);
}

static void lease_release(struct lease *lease)
{
    if (lease->n_dependencies == 0 && list_empty(&lease->by_use)) {
        map_remove(&lease->all->by_channel, &lease->link);
        free(lease);
    }
}

/* --- Dependencies --- */

/* NULL: out of memory. */
static struct watched_key *key_use(struct leases *all, uint64_t hash)
{
    struct watched_key *key = MAP_GET_KEY(&all->keys, hash, struct watched_key, hash);
    if (key != NULL) {
        return key;
    }
    key = malloc(sizeof(*key));
    if (key != NULL) {
        key->hash = hash;
        list_init(&key->dependencies);
        map_add(&all->keys, &key->link, map_hash(&hash, sizeof(hash)));
    }
    return key;
}

static void key_release(struct leases *all, struct watched_key *key)
{
    if (list_empty(&key->dependencies)) {
        map_remove(&all->keys, &key->link);
        free(key);
    }
}

/* NULL: there is no room. */
static struct dependency *dependency_new(struct dependency_id id, uint16_t holder)
{
    struct leases *all = id.lease->all;
    if (all->dependencies.n >= all->dependencies_max ||
        id.lease->n_dependencies >= all->dependencies_max / 2) {
        return NULL;
    }
    struct dependency *d = malloc(sizeof(*d));
    if (d == NULL) {
        return NULL;
    }
    *d = (struct dependency){.id = id, .holder = holder};
    list_init(&d->by_age);
    list_push_back(&id.key->dependencies, &d->in_key);
    map_add(&all->dependencies, &d->link, map_hash(&id, sizeof(id)));
    id.lease->n_dependencies++;
    metric_add(watched, 1);
    return d;
}

/* The caller releases its key. */
static void dependency_free(struct leases *all, struct dependency *d)
{
    assert(d->id.lease->n_dependencies > 0);
    map_remove(&all->dependencies, &d->link);
    list_remove(&d->in_key);
    list_remove(&d->by_age);
    d->id.lease->n_dependencies--;
    lease_release(d->id.lease);
    metric_add(watched, -1);
    free(d);
}

/* False: there is no room. */
static bool depend_on(struct lease *lease, uint64_t hash, uint16_t holder, int64_t now_ms)
{
    struct leases *all = lease->all;
    struct dependency_id id = {lease, key_use(all, hash)};
    if (id.key == NULL) {
        return false;
    }
    struct dependency *d = MAP_GET_KEY(&all->dependencies, id, struct dependency, id);
    if (d == NULL) {
        d = dependency_new(id, holder);
    }
    if (d == NULL) {
        key_release(all, id.key);
        return false;
    }
    if (d->holder != holder) {
        d->holder = RIGHTS_EVERYBODY;
    }
    d->read_ms = now_ms;
    list_remove(&d->by_age);
    list_push_back(&all->by_age, &d->by_age);
    return true;
}

/* --- Revocations --- */

static void lease_revoke(struct lease *lease, uint16_t holder)
{
    lease->revoked[lease->end.position++ % RIGHTS_REVOKED_MAX] = holder;
    metric_add(revocations[holder == RIGHTS_EVERYBODY], 1);
}

static void on_written(void *data, uint64_t hash)
{
    struct leases *all = data;
    struct watched_key *key = MAP_GET_KEY(&all->keys, hash, struct watched_key, hash);
    if (key == NULL) {
        return;
    }
    LIST_FOREACH_SAFE(it, next, &key->dependencies)
    {
        struct dependency *d = list_entry(it, struct dependency, in_key);
        lease_revoke(d->id.lease, d->holder);
        dependency_free(all, d);
    }
    key_release(all, key);
}

bool lease_is_at(const struct lease *lease, struct rights_cursor cursor)
{
    return cursor.lease == lease->end.lease && cursor.position == lease->end.position;
}

void lease_report(const struct lease *lease, struct rights_cursor since,
                  struct rights_answer *answer)
{
    answer->cursor = lease->end;
    answer->n_revoked = 0;
    if (since.lease != lease->end.lease || since.position > lease->end.position ||
        lease->end.position - since.position > RIGHTS_REVOKED_MAX) {
        answer->revoked[answer->n_revoked++] = RIGHTS_EVERYBODY;
        return;
    }
    for (uint64_t at = since.position; at < lease->end.position; at++) {
        answer->revoked[answer->n_revoked++] = lease->revoked[at % RIGHTS_REVOKED_MAX];
    }
}

/* --- Decisions --- */

static void on_read(void *data, uint64_t hash)
{
    struct leases *all = data;
    for (size_t i = 0; i < all->n_reads; i++) {
        if (all->reads[i] == hash) {
            return;
        }
    }
    if (all->n_reads < READS_MAX) {
        all->reads[all->n_reads++] = hash;
    }
}

/* Trying a later time finds every kind of expiry. The first try differs between holders, so that a
 * crowd that has arrived together does not ask again together. */
static uint32_t find_duration_ms(uint16_t holder, int64_t wall_ms, lease_decision_cb admits,
                                 void *data)
{
    static_assert(4 * UINT16_MAX < RIGHTS_LEASED_MS_MAX / 2, "all holders get a long lease");
    for (uint32_t ms = RIGHTS_LEASED_MS_MAX - 4U * holder; ms >= RIGHTS_LEASE_MS; ms /= 4) {
        if (admits(data, wall_ms + ms)) {
            return ms;
        }
    }
    return 0;
}

static bool depend_on_reads(struct lease *lease, uint16_t holder)
{
    const struct leases *all = lease->all;
    const int64_t now_ms = now_ms_of(all);
    for (size_t i = 0; i < all->n_reads; i++) {
        if (!depend_on(lease, all->reads[i], holder, now_ms)) {
            return false;
        }
    }
    return all->n_reads < READS_MAX;
}

struct rights_grant lease_decide(struct lease *lease, const char *user, lease_decision_cb admits,
                                 void *data)
{
    struct leases *all = lease->all;
    const int64_t wall_ms = env_wall_ms(all->env);
    struct rights_grant grant = {.holder = (uint16_t)(1 + map_hash_text(user) % UINT16_MAX)};
    assert(all->trace.read == NULL);
    all->n_reads = 0;
    all->trace.read = on_read;
    grant.is_admitted = admits(data, wall_ms);
    if (grant.is_admitted) {
        grant.leased_ms = find_duration_ms(grant.holder, wall_ms, admits, data);
    }
    all->trace.read = NULL;
    if (grant.leased_ms > 0 && !depend_on_reads(lease, grant.holder)) {
        grant.leased_ms = 0;
    }
    return grant;
}

/* --- Leases --- */

static struct lease *lease_new(struct leases *all, const char *channel)
{
    struct lease *lease = calloc(1, sizeof(*lease));
    if (lease == NULL) {
        return NULL;
    }
    env_random(all->env, &lease->end.lease, sizeof(lease->end.lease));
    lease->end.lease = lease->end.lease % INT64_MAX + 1;
    lease->all = all;
    lease->epoch = views_trace_epoch(all->views);
    list_init(&lease->by_use);
    (void)snprintf(lease->channel, sizeof(lease->channel), "%s", channel);
    map_add(&all->by_channel, &lease->link, map_hash_text(channel));
    return lease;
}

struct lease *leases_use(struct leases *all, const char *channel)
{
    struct lease *lease = MAP_GET(&all->by_channel, channel, struct lease, channel);
    if (lease == NULL) {
        lease = lease_new(all, channel);
    }
    if (lease == NULL) {
        return NULL;
    }
    if (lease->epoch != views_trace_epoch(all->views)) {
        lease->epoch = views_trace_epoch(all->views);
        lease_revoke(lease, RIGHTS_EVERYBODY);
    }
    lease->used_ms = now_ms_of(all);
    list_remove(&lease->by_use);
    list_push_back(&all->by_use, &lease->by_use);
    return lease;
}

static void expire(struct leases *all, int64_t now_ms, size_t n_max)
{
    LIST_FOREACH_SAFE(it, next, &all->by_use)
    {
        struct lease *lease = list_entry(it, struct lease, by_use);
        if (now_ms - lease->used_ms <= UNUSED_MS) {
            break;
        }
        list_remove(it);
        lease_release(lease);
    }
    LIST_FOREACH_SAFE(it, next, &all->by_age)
    {
        struct dependency *d = list_entry(it, struct dependency, by_age);
        struct watched_key *key = d->id.key;
        if (now_ms - d->read_ms <= RIGHTS_LEASED_MS_MAX || n_max-- == 0) {
            break;
        }
        dependency_free(all, d);
        key_release(all, key);
    }
}

void leases_expire(struct leases *all)
{
    expire(all, now_ms_of(all), EXPIRIES_STEP);
}

struct leases *leases_new(struct env *env, struct views *views, size_t keys_max)
{
    struct leases *all = calloc(1, sizeof(*all));
    if (all == NULL) {
        return NULL;
    }
    all->env = env;
    all->views = views;
    all->dependencies_max = keys_max;
    all->trace.data = all;
    all->trace.written = on_written;
    all->trace.seed = map_hash_text("leases");
    list_init(&all->by_use);
    list_init(&all->by_age);
    views_trace(views, &all->trace);
    return all;
}

void leases_free(struct leases *all)
{
    if (all == NULL) {
        return;
    }
    views_trace(all->views, NULL);
    expire(all, INT64_MAX, SIZE_MAX);
    assert(all->by_channel.n == 0 && all->keys.n == 0);
    free(all);
}
