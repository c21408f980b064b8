/* The groups of KIP-848 on a partition of `groups`. The leader keeps those with members in memory.
 * Each has at most one batch in flight. */
#include <stdlib.h>

#include "nodes/broker/groups/coordinator_priv.h"
#include "nodes/broker/groups/managed/mixed.h"
#include "proto/kafka/errors.h"

#define LOAD_BYTES  (1u << 20) /* of groups in memory, at a time */
#define LAG_NS_MAX  45000000000u
#define COMPLAIN_NS 10000000000u

struct store {
    struct groups_write write;
    uint64_t version, term;
    char group[GROUP_NAME_MAX + 1];
};

static uint64_t now_of(const struct groups_part *part)
{
    return env_now_ns(part->coordinator->broker->env);
}

struct managed_group *part_managed(struct groups_part *part, const char *group)
{
    return MAP_GET(&part->managed, group, struct managed_group, name);
}

/* After a failure, all of them. */
static void answer_waiters(struct managed_group *g, int status)
{
    LIST_FOREACH_SAFE(it, nx, &g->waiters)
    {
        struct managed_waiter *waiter = list_entry(it, struct managed_waiter, link);
        if (status != 0 || waiter->version <= g->version_stored) {
            list_remove(it);
            waiter->stored(waiter, status);
        }
    }
}

static void forget(struct groups_part *part, struct managed_group *g)
{
    map_remove(&part->managed, &g->link);
    answer_waiters(g, WEIR_ENOTLEADER);
    managed_free(g);
}

/* --- Loading --- */

static bool find_topic(struct managed_host *host, const char *name, struct managed_topic *ret_topic)
{
    const struct groups_part *part = container_of(host, struct groups_part, managed_host);
    const struct topic *t = broker_topic(part->coordinator->broker, name);
    if (t == NULL || t->hidden) {
        return false;
    }
    *ret_topic = (struct managed_topic){t->id, t->number, t->partitions};
    return true;
}

/* The wait is limited, because a recovery may have lost the topic. */
static bool lags(struct managed_host *host, const char *name, uint32_t number)
{
    const struct groups_part *part = container_of(host, struct groups_part, managed_host);
    struct view_offset offset = {.topic_number = number};
    return now_of(part) - part->leading_since_ns < LAG_NS_MAX &&
           offset_standing(part, name, &offset) == OFFSET_AHEAD;
}

static void on_lost(const struct membership *m)
{
    log_warn("group_member_lost", "group=" LOG_Q " member=" LOG_Q " client=" LOG_Q " peer=%s",
             m->group->name, m->id, m->client, m->peer);
}

static void on_full(struct managed_host *host, const char *group)
{
    struct groups_part *part = container_of(host, struct groups_part, managed_host);
    if (log_throttle_pass(&part->refusals, now_of(part), COMPLAIN_NS)) {
        log_warn("group_refused", "group=" LOG_Q " reason=" LOG_Q, group,
                 "its further topics exceed the memory for members");
    }
}

static int load(struct groups_part *part, const struct view_group *known)
{
    struct managed_group *g = managed_load(&part->managed_host, known, now_of(part));
    if (g == NULL) {
        return WEIR_ENOMEM;
    }
    if (g->state->n_members != known->managed_by_id.n) { /* the others join again */
        log_error("group_members_invalid", "group=" LOG_Q, g->name);
    }
    map_add(&part->managed, &g->link, map_hash_text(g->name));
    return group_places_add(&part->places, g->user, g->name);
}

int part_managed_load(struct groups_part *part)
{
    if (part->managed_loaded) {
        return 0;
    }
    struct view_group *next = group_view_find(&part->view, part->managed_next);
    if (next == NULL) {
        part_managed_drop(part);
        part->managed_host = (struct managed_host){
            .find_topic = find_topic,
            .lags = lags,
            .lost = on_lost,
            .full = on_full,
            .names = part->coordinator->broker->topics.names,
            .topics_version = &part->coordinator->broker->topics.version,
        };
    }
    size_t pause_at = part->managed_host.bytes + LOAD_BYTES;
    struct list *all = &part->view.in_order;
    for (struct list *it = next != NULL ? &next->order : all->next; it != all; it = it->next) {
        const struct view_group *known = list_entry(it, struct view_group, order);
        if (known->managed_by_id.n == 0 || part_classic(part, known->name) != NULL ||
            part_managed(part, known->name) != NULL) {
            continue;
        }
        if (part->managed_host.bytes >= pause_at) {
            memcpy(part->managed_next, known->name, sizeof(part->managed_next));
            return WEIR_EUNAVAILABLE;
        }
        if (load(part, known) != 0) {
            part_managed_drop(part);
            return WEIR_ENOMEM;
        }
    }
    part->managed_next[0] = '\0';
    part->managed_loaded = true;
    return 0;
}

void part_managed_drop(struct groups_part *part)
{
    part->managed_loaded = false;
    part->managed_next[0] = '\0';
    MAP_FOREACH(it, &part->managed)
    {
        forget(part, container_of(it, struct managed_group, link));
    }
}

/* --- Storing --- */

static void on_stored(struct groups_write *write, int status)
{
    struct store *store = container_of(write, struct store, write);
    struct groups_part *part = write->part;
    struct managed_group *g = part->term == store->term ? part_managed(part, store->group) : NULL;
    uint64_t version = store->version;
    free(store);
    if (g == NULL) {
        return;
    }
    g->is_storing = false;
    g->store_error = status;
    if (status != 0) {
        answer_waiters(g, status); /* the sweep tries again */
        return;
    }
    managed_stored(g, version);
    answer_waiters(g, 0);
    part_managed_run(part, g, NULL);
}

static int store_changes(struct groups_part *part, const struct managed_group *g)
{
    struct groups_batch batch;
    if (!part_is_led(part) || replica_term(part_replica(part)) != part->term) {
        return WEIR_ENOTLEADER;
    }
    struct store *store = malloc(sizeof(*store));
    if (store == NULL) {
        return WEIR_ENOMEM;
    }
    store->version = g->version;
    store->term = part->term;
    memcpy(store->group, g->name, sizeof(store->group));
    groups_batch_begin(&batch, part);
    managed_put_changes(g, &batch.builder, batch.now_ms);
    int rv = part_write(part, &store->write, &batch, on_stored);
    if (rv != 0) {
        free(store);
    }
    return rv;
}

void part_managed_run(struct groups_part *part, struct managed_group *g,
                      struct managed_waiter *waiter)
{
    if (waiter != NULL && waiter->version <= g->version_stored) {
        waiter->stored(waiter, 0);
    } else if (waiter != NULL) {
        list_push_back(&g->waiters, &waiter->link);
    }
    if (g->is_storing) {
        return;
    }
    if (g->version != g->version_stored) {
        if (g->store_error == 0) {
            g->store_error = store_changes(part, g);
        }
        g->is_storing = g->store_error == 0;
        answer_waiters(g, g->store_error);
    } else if (g->state->n_members == 0) {
        log_info("group_empty", "group=" LOG_Q " generation=%d", g->name, managed_epoch(g));
        forget(part, g);
    }
}

/* --- Changes of the protocol --- */

int16_t part_managed_found(struct groups_part *part, const struct access_session *session,
                           const char *group, const struct managed_beat *beat,
                           struct managed_answer *ret_answer)
{
    const struct view_group *known = group_view_find(&part->view, group);
    struct classic_group *classic = part_classic(part, group);
    if (beat->sender.generation != MANAGED_JOIN) {
        return KAFKA_UNKNOWN_MEMBER_ID;
    }
    if (part_state(part, group) != NULL) {
        return KAFKA_GROUP_ID_NOT_FOUND;
    }
    if (part_awaits_members(part, group)) {
        return KAFKA_COORDINATOR_LOAD_IN_PROGRESS;
    }
    int rv = part_take_place(part, session, group);
    if (rv == WEIR_EBUSY) {
        return KAFKA_GROUP_MAX_SIZE_REACHED;
    }
    struct managed_group *g = rv == 0 ? managed_new(&part->managed_host, group, known) : NULL;
    if (g == NULL) {
        return KAFKA_COORDINATOR_NOT_AVAILABLE;
    }
    g->user = group_user_of(session);
    int16_t error = KAFKA_NONE;
    if (classic != NULL) {
        error = mixed_from_classic(g, classic, now_of(part));
    }
    if (error == KAFKA_NONE) {
        error = managed_heartbeat(g, beat, now_of(part), ret_answer);
    }
    if (error == KAFKA_NONE && g->lacks_room) {
        error = KAFKA_GROUP_MAX_SIZE_REACHED;
    }
    if (error != KAFKA_NONE) {
        managed_free(g);
        return error;
    }
    map_add(&part->managed, &g->link, map_hash_text(group));
    if (classic != NULL) {
        log_info("group_protocol_changed", "group=" LOG_Q " protocol=consumer", group);
        map_remove(&part->classics, &classic->link);
        classic_free(classic);
    }
    return KAFKA_NONE;
}

void part_managed_sweep(struct groups_part *part, uint64_t now_ns)
{
    MAP_FOREACH(it, &part->managed)
    {
        struct managed_group *g = container_of(it, struct managed_group, link);
        g->store_error = 0;
        managed_tick(g, now_ns);
        struct classic_group *classic = mixed_to_classic(g, &part->classic_host, now_ns);
        if (classic == NULL) {
            part_managed_run(part, g, NULL);
            continue;
        }
        log_info("group_protocol_changed", "group=" LOG_Q " protocol=classic", g->name);
        map_add(&part->classics, &classic->link, map_hash_text(g->name));
        forget(part, g);
    }
}
