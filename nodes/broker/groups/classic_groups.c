/* The groups of Kafka's members on a partition of `groups`. The leader keeps those with members in
 * memory, and stores each of their generations. */
#include <stdio.h>
#include <stdlib.h>

#include "base/logging.h"
#include "nodes/broker/groups/coordinator_priv.h"

#define SERIAL_BITS 32

struct store {
    struct groups_write write;
    uint64_t version;
    char group[GROUP_NAME_MAX + 1];
    uint64_t term;
};

static uint64_t now_of(const struct groups_part *part)
{
    return env_now_ns(part->coordinator->broker->env);
}

struct classic_group *part_classic(struct groups_part *part, const char *group)
{
    return MAP_GET(&part->classics, group, struct classic_group, name);
}

bool part_has_kafka_members(struct groups_part *part, const char *group)
{
    const struct classic_group *g = part_classic(part, group);
    return (g != NULL && g->n_members > 0) || part_managed(part, group) != NULL;
}

static void forget(struct groups_part *part, struct classic_group *g)
{
    map_remove(&part->classics, &g->link);
    classic_free(g);
}

/* --- Loading --- */

static int load(struct groups_part *part, const char *group, const struct view_members *stored,
                struct classic_group **ret_group)
{
    struct classic_group *g = classic_new(&part->classic_host, group);
    if (g == NULL) {
        return WEIR_ENOMEM;
    }
    int rv = 0;
    if (stored != NULL) {
        rv = classic_decode(g, stored->record, stored->record_len, now_of(part));
    }
    if (rv != 0) {
        classic_free(g);
    }
    if (rv == WEIR_ECORRUPT) { /* its members join again */
        log_error("group_members_invalid", "group=" LOG_Q, group);
        g = classic_new(&part->classic_host, group);
        rv = g != NULL ? 0 : WEIR_ENOMEM;
    }
    if (rv == 0) {
        map_add(&part->classics, &g->link, map_hash_text(group));
        *ret_group = g;
    }
    return rv;
}

int part_classic_make(struct groups_part *part, const char *group, struct classic_group **ret_group)
{
    const struct view_group *known = group_view_find(&part->view, group);
    struct classic_group *g = part_classic(part, group);
    if (g != NULL) {
        *ret_group = g;
        return 0;
    }
    if (part->classics.n >= GROUP_ACTIVE_MAX ||
        (known == NULL && part->view.groups.n >= GROUP_VIEW_GROUPS_MAX)) {
        return WEIR_EBUSY;
    }
    return load(part, group, known != NULL ? known->members : NULL, ret_group);
}

static void on_lost(const struct classic_group *g, const struct classic_member *m)
{
    log_warn("group_member_lost", "group=" LOG_Q " member=" LOG_Q " client=" LOG_Q " peer=%s",
             g->name, m->id, m->client_id, m->host);
}

int part_classics_load(struct groups_part *part)
{
    if (part->classics_loaded) {
        return 0;
    }
    part->classic_host = (struct classic_host){
        .lost = on_lost,
        .delay_ms = part->coordinator->broker->config->kafka_group_delay_ms,
        .serial = part->term << SERIAL_BITS,
    };
    LIST_FOREACH(it, &part->view.in_order)
    {
        const struct view_group *known = list_entry(it, struct view_group, order);
        struct classic_group *g = NULL;
        if (known->members != NULL && known->members->n_members > 0 &&
            (load(part, known->name, known->members, &g) != 0 ||
             group_places_add(&part->places, g->user, g->name) != 0)) {
            part_classics_drop(part);
            return WEIR_ENOMEM;
        }
    }
    part->classics_loaded = true;
    return 0;
}

void part_classics_drop(struct groups_part *part)
{
    part->classics_loaded = false;
    MAP_FOREACH(it, &part->classics)
    {
        forget(part, container_of(it, struct classic_group, link));
    }
}

/* --- Storing --- */

static enum classic_result result_of(int status)
{
    if (status == WEIR_ENOTLEADER || status == WEIR_EUNKNOWN) {
        return CLASSIC_NOT_COORDINATOR;
    }
    return status == 0 ? CLASSIC_OK : CLASSIC_UNAVAILABLE;
}

static void on_stored(struct groups_write *write, int status)
{
    struct store *store = container_of(write, struct store, write);
    struct groups_part *part = write->part;
    struct classic_group *g = part->term == store->term ? part_classic(part, store->group) : NULL;
    if (g != NULL) {
        classic_end_store(g, store->version, result_of(status), now_of(part));
        if (classic_is_idle(g)) {
            forget(part, g);
        }
    }
    free(store);
}

static int store_group(struct groups_part *part, const struct classic_group *g, uint64_t version)
{
    struct groups_batch batch;
    struct bytes record;
    struct store *store = malloc(sizeof(*store));
    if (store == NULL) {
        return WEIR_ENOMEM;
    }
    store->version = version;
    store->term = part->term;
    (void)snprintf(store->group, sizeof(store->group), "%s", g->name);
    bytes_init(&record, GROUP_BATCH_BYTES_MAX);
    classic_encode(g, &record);
    int rv = bytes_error(&record);
    if (rv == 0) {
        groups_batch_begin(&batch, part);
        group_drop_managed(&batch.builder, batch.now_ms, group_view_find(&part->view, g->name));
        group_put_members(&batch.builder, batch.now_ms, g->name, &record);
        rv = part_write(part, &store->write, &batch, on_stored);
    }
    bytes_close(&record);
    if (rv != 0) {
        free(store);
    }
    return rv;
}

void part_classic_run(struct groups_part *part, struct classic_group *g)
{
    uint64_t version = 0;
    if (classic_is_idle(g)) {
        forget(part, g);
        return;
    }
    if (!classic_begin_store(g, &version)) {
        return;
    }
    int rv = store_group(part, g, version);
    if (rv != 0) {
        classic_end_store(g, version, result_of(rv), now_of(part)); /* the sweep tries again */
        return;
    }
    log_info(g->n_members > 0 ? "group_assigned" : "group_empty",
             "group=" LOG_Q " members=%u protocol=" LOG_Q " generation=%d", g->name, g->n_members,
             g->protocol, g->generation);
}

void part_classic_tick(struct groups_part *part, const char *group)
{
    struct classic_group *g = part_classic(part, group);
    if (g != NULL) {
        classic_tick(g, now_of(part));
        part_classic_run(part, g);
    }
}

void part_classics_sweep(struct groups_part *part, uint64_t now_ns)
{
    MAP_FOREACH(it, &part->classics)
    {
        struct classic_group *g = container_of(it, struct classic_group, link);
        classic_tick(g, now_ns);
        part_classic_run(part, g);
    }
}

/* --- The other kind of members --- */

static bool has_native_commit(const struct view_topic *t)
{
    for (uint32_t i = 0; i < t->n_partitions; i++) {
        if (t->offsets[i].offset >= 0 && !t->offsets[i].by_kafka) {
            return true;
        }
    }
    return false;
}

bool part_awaits_members(struct groups_part *part, const char *group)
{
    if (now_of(part) - part->leading_since_ns >= GROUP_FAILOVER_NS ||
        part_has_kafka_members(part, group)) {
        return false;
    }
    const struct view_group *known = group_view_find(&part->view, group);
    if (known == NULL) {
        return false;
    }
    LIST_FOREACH(it, &known->topics)
    {
        if (has_native_commit(list_entry(it, struct view_topic, link))) {
            return true;
        }
    }
    return false;
}
