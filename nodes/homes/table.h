/* The table of front nodes and homes: the fold of their records in `meta` (proto/homes.proto).
 * Brokers fold it, and front nodes have a copy. Queries accept NULL as the table of a cluster that
 * is not divided. No env; one thread at a time. */
#ifndef NODES_HOMES_TABLE_H
#define NODES_HOMES_TABLE_H

#include "base/map.h"
#include "nodes/homes/homes.h"

#define HOME_INDEXES_MAX (CONFIG_PARTITIONS_MAX + 1) /* the partitions, then the directory */
#define HOME_PLACES_MAX  (2 * HOMES_EACH)            /* in a record, during a move */

/* Programs with this level of fold rules accept a table that gains partitions. */
#define HOME_RULES_MORE_PARTITIONS 12u

#define HOME_ROLES (CONFIG_ROLE_INGEST | CONFIG_ROLE_EDGE | CONFIG_ROLE_CHAT | CONFIG_ROLE_API)

/* The numbers of MetaNodeState. */
enum front_state { FRONT_ACTIVE = 1, FRONT_DRAINING = 2, FRONT_REMOVED = 3 };

struct home_front {
    struct front_node front; /* is_live is not stored */
    enum front_state state;
    bool may_be_home;
    uint32_t rules;
    int64_t down_ms; /* see HomesFront */
    uint32_t slot;
    uint64_t version;
    struct map_link by_id, by_name;
};

struct home_place {
    uint32_t id;
    enum home_state state;
    bool lacks_media; /* it serves because no other home was up */
};

struct home_partition {
    uint32_t index, n_partitions;
    uint64_t version, epoch;
    struct home_place places[HOMES_LIST_MAX];
    unsigned n_places;
};

/* See HomesUsage and HomesPartitionUsage. They are reported, but are no records. */
struct home_usage {
    bool is_known;
    bool is_full;
    uint32_t spare_mib;
    bool has_cpu;
    uint32_t cpu_permille;
};

struct home_partition_usage {
    uint32_t media_mib;
    uint32_t cpu_permille;
};

struct home_table {
    uint64_t version;      /* of the newest record */
    uint32_t n_partitions; /* 0: not divided */
    uint32_t n_slots;      /* all later ones are NULL */
    struct home_front *fronts[HOMES_NODES_MAX];
    struct home_partition partitions[HOME_INDEXES_MAX];
    struct map by_id, by_name;
};

/* NULL: no memory. */
struct home_table *home_table_new(void);
void home_table_free(struct home_table *table);
/* Forgets all records. The memory of the nodes stays valid, as that of removed ones with id 0. */
void home_table_clear(struct home_table *table);

/* Replaces the node of its slot, in the same memory. WEIR_ENOMEM. */
int home_table_set_front(struct home_table *table, const struct home_front *front);
void home_table_set_partition(struct home_table *table, const struct home_partition *partition);

uint64_t home_table_version(const struct home_table *table);
/* The number of partitions, with the directory; 0: not divided. */
uint32_t home_table_size(const struct home_table *table);
/* The controller holds a drained node until its media has moved. Else the members must be asked. */
bool home_table_tracks_media(const struct home_table *table);
/* A node before 0.3 may be a member. */
bool home_table_admits_old_nodes(const struct home_table *table);
/* In any state. NULL: none. */
struct home_front *home_table_front(const struct home_table *table, uint32_t id);
/* NULL: none, or removed. */
struct home_front *home_table_named(const struct home_table *table, const char *name);
/* The number of partitions, the directory included, in which the node has a place. */
unsigned home_table_places_of(const struct home_table *table, uint32_t id);

/* NULL: the node is no home of it. */
const struct home_place *home_partition_place(const struct home_partition *partition, uint32_t id);
/* A home joins, leaves, or lacks the media. */
bool home_partition_moves(const struct home_partition *partition);

#endif
