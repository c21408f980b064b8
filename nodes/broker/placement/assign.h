/* Decides the homes of each partition. Pure: the same input gives the same changes.
 *
 * A partition has three homes, or all nodes if there are fewer, in as many zones as possible.
 * Within that rule, and while space and load allow it, the numbers of partitions of two nodes
 * differ by one at most. A home moves only for one of these reasons:
 *
 *   repair    it is drained, removed, lost, or no longer allowed; or the partition lacks one
 *   space     its disk is full. A node gives up one partition at a time, which may free enough. A
 *             partition that can't store video gets new homes at once, beyond the limits of moves
 *   zone      another node is in a zone that the partition lacks
 *   load      it has been busy for long, and another node would be clearly less busy than it is.
 *             So a partition that is too hot for any node stays, and the others leave its homes
 *   balance   another node has at least two partitions fewer, and would not become busy
 *
 * A full node gets only the directory, or a partition that has lost all homes. Moves that can wait
 * go only to a node with room for the partition's media, and for a quarter more than it then has.
 *
 * The new home joins, and serves once it is ready. The old one leaves when all others are ready. */
#ifndef NODES_BROKER_PLACEMENT_ASSIGN_H
#define NODES_BROKER_PLACEMENT_ASSIGN_H

#include "nodes/homes/table.h"

#define ASSIGN_JOINS_MAX 4 /* partitions that one node joins at a time */
#define ASSIGN_MOVES_MIN 8 /* at a time; or a quarter of the nodes, if that is more */

/* Thousandths of a front loop's time. */
#define ASSIGN_BUSY_PERMILLE 700 /* from here on, a node gives up partitions */
#define ASSIGN_CALM_PERMILLE 500 /* up to here, it gets partitions to even out their numbers */
#define ASSIGN_GAIN_PERMILLE 150 /* that the new home stays below the old one's present load */
#define ASSIGN_PART_PERMILLE 30  /* a smaller partition is not worth a move */
/* A move for load starts only while fewer moves run than one for so many nodes, rounded up. */
#define ASSIGN_NODES_PER_LOAD_MOVE 16

enum front_health {
    FRONT_UP,
    FRONT_SILENT, /* gets no partition */
    FRONT_DOWN,   /* also loses the partitions that it joins */
    FRONT_LOST,   /* is replaced */
};

/* What the homes of a partition have reported. */
struct home_readiness {
    struct home_ready {
        uint32_t id;
        uint32_t duties; /* a bit for each enum home_duty */
        uint64_t epoch;
    } of[HOME_PLACES_MAX];
};

/* What the homes of a partition spend on it. */
struct partition_usage {
    struct place_usage {
        uint32_t id;
        struct home_partition_usage usage;
    } of[HOME_PLACES_MAX];
    uint32_t settled[HOMES_LIST_MAX]; /* the ids of the nodes that have been its homes for long */
};

/* All zero: nothing is known, and only the numbers of partitions count. */
struct assign_usage {
    struct node_usage {
        struct home_usage reported;
        bool keeps_media;     /* of a partition that it has left */
        uint64_t version;     /* of its table */
        bool is_steady;       /* its load has been measured with its present partitions */
        bool is_busy;         /* above ASSIGN_BUSY_PERMILLE, for long */
    } nodes[HOMES_NODES_MAX]; /* by slot */
    struct partition_usage partitions[HOME_INDEXES_MAX]; /* by index */
    unsigned copies;                                     /* media.replicas */
};

struct assign_input {
    const struct home_table *table;
    const enum front_health *health;        /* by slot */
    const struct home_readiness *readiness; /* by index */
    const struct assign_usage *usage;
};

/* The partitions that change, with the table's next version. */
struct assignment {
    struct home_partition changed[HOME_INDEXES_MAX];
    unsigned n_changed;
};

/* The first homes, which serve at once. The table has only front nodes. WEIR_ENOMEM. */
int assign_first(const struct assign_input *input, uint32_t n_partitions, struct assignment *ret);
/* The next step of all moves. WEIR_ENOMEM. */
int assign_next(const struct assign_input *input, struct assignment *ret);
/* Full disks leave the partition too few homes to store video. */
bool assign_lacks_space(const struct assign_input *input, const struct home_partition *p);

#endif
