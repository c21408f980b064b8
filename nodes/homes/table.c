#include "nodes/homes/table.h"

#include <assert.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

struct home_table *home_table_new(void)
{
    return calloc(1, sizeof(struct home_table));
}

void home_table_free(struct home_table *table)
{
    if (table == NULL) {
        return;
    }
    for (uint32_t slot = 0; slot < table->n_slots; slot++) {
        free(table->fronts[slot]);
    }
    map_close(&table->by_id);
    map_close(&table->by_name);
    free(table);
}

void home_table_clear(struct home_table *table)
{
    map_close(&table->by_id);
    map_close(&table->by_name);
    for (uint32_t slot = 0; slot < table->n_slots; slot++) {
        if (table->fronts[slot] != NULL) {
            *table->fronts[slot] = (struct home_front){.state = FRONT_REMOVED, .slot = slot};
        }
    }
    memset(table->partitions, 0, sizeof(table->partitions));
    table->version = 0;
    table->n_partitions = 0;
}

static uint32_t hash_id(uint32_t id)
{
    return id * 2654435761U;
}

int home_table_set_front(struct home_table *table, const struct home_front *front)
{
    assert(front->slot < HOMES_NODES_MAX && front->front.node.id != 0);
    struct home_front *at = table->fronts[front->slot];
    if (at == NULL) {
        at = calloc(1, sizeof(*at));
    }
    if (at == NULL) {
        return WEIR_ENOMEM;
    }
    bool is_live = at->front.node.id != front->front.node.id || at->front.is_live;
    if (at->front.node.id != 0) {
        map_remove(&table->by_id, &at->by_id);
        map_remove(&table->by_name, &at->by_name);
    }
    *at = *front;
    at->front.is_live = is_live;
    map_add(&table->by_id, &at->by_id, hash_id(at->front.node.id));
    map_add(&table->by_name, &at->by_name, map_hash_text(at->front.node.name));
    table->fronts[front->slot] = at;
    table->n_slots = MAX(table->n_slots, front->slot + 1);
    assert(table->by_id.n == table->by_name.n && table->by_id.n <= table->n_slots);
    table->version = MAX(table->version, front->version);
    return 0;
}

void home_table_set_partition(struct home_table *table, const struct home_partition *partition)
{
    assert(partition->index <= partition->n_partitions && partition->n_places <= HOMES_LIST_MAX);
    assert(partition->n_partitions > 0 && partition->n_partitions < HOME_INDEXES_MAX);
    assert(table->n_partitions == 0 || partition->n_partitions % table->n_partitions == 0);
    table->partitions[partition->index] = *partition;
    table->n_partitions = partition->n_partitions;
    table->version = MAX(table->version, partition->version);
}

uint64_t home_table_version(const struct home_table *table)
{
    return table != NULL ? table->version : 0;
}

uint32_t home_table_size(const struct home_table *table)
{
    return table != NULL && table->n_partitions > 0 ? table->n_partitions + 1 : 0;
}

bool home_table_tracks_media(const struct home_table *table)
{
    return home_table_size(table) > 0;
}

bool home_table_admits_old_nodes(const struct home_table *table)
{
    return home_table_size(table) == 0;
}

struct home_front *home_table_front(const struct home_table *table, uint32_t id)
{
    if (table == NULL) {
        return NULL;
    }
    MAP_FIND(it, &table->by_id, hash_id(id))
    {
        struct home_front *front = list_entry(it, struct home_front, by_id);
        if (front->front.node.id == id) {
            return front;
        }
    }
    return NULL;
}

struct home_front *home_table_named(const struct home_table *table, const char *name)
{
    if (table == NULL) {
        return NULL;
    }
    MAP_FIND(it, &table->by_name, map_hash_text(name))
    {
        struct home_front *front = list_entry(it, struct home_front, by_name);
        if (front->state != FRONT_REMOVED && strcmp(front->front.node.name, name) == 0) {
            return front;
        }
    }
    return NULL;
}

unsigned home_table_places_of(const struct home_table *table, uint32_t id)
{
    unsigned n = 0;
    for (uint32_t i = 0; i < home_table_size(table); i++) {
        n += home_partition_place(&table->partitions[i], id) != NULL;
    }
    return n;
}

const struct home_place *home_partition_place(const struct home_partition *partition, uint32_t id)
{
    for (unsigned i = 0; i < partition->n_places; i++) {
        if (partition->places[i].id == id) {
            return &partition->places[i];
        }
    }
    return NULL;
}

bool home_partition_moves(const struct home_partition *partition)
{
    for (unsigned i = 0; i < partition->n_places; i++) {
        if (partition->places[i].state != HOME_SERVING || partition->places[i].lacks_media) {
            return true;
        }
    }
    return false;
}
