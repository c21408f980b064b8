/* A front node that only reports to the controller, for the simulator and the benchmark `fronts`.
 * Many of them share one copy of the table. A new home is ready after LIGHT_COPY_NS. */
#ifndef TESTS_SIM_LIGHT_FRONT_H
#define TESTS_SIM_LIGHT_FRONT_H

#include "clients/log/controller.h"
#include "nodes/homes/table.h"

#define LIGHT_FIRST_ID 100
#define LIGHT_ZONES    4
#define LIGHT_REPLIES  256
#define LIGHT_COPY_NS  UINT64_C(5000000000)

/* What the controller has sent. Nodes that share it cause fewer changes to be sent. */
struct light_received {
    uint64_t cluster_id, version;
    uint32_t down_checksum;
};

struct light_table {
    struct env *env;
    struct home_table *table;
    const uint32_t *cpu_permille; /* of each partition, at each of its homes; NULL: none */
    uint64_t epochs[HOME_INDEXES_MAX], epoch_ns[HOME_INDEXES_MAX];
    /* Most nodes get the same replies. Each is decoded once. */
    struct light_reply {
        uint32_t checksum;
        struct light_received content;
        bool has_down;
    } replies[LIGHT_REPLIES];
};

struct light_front {
    struct light_table *shared;
    struct light_received *received;
    struct home_front self;
    bool is_old; /* it reports no usage, as 0.3 */
    struct broker_request request;
};

/* Sets `self`. Numbers start at 0, and take the zones in turn. */
void light_front_describe(struct light_front *front, unsigned number);
/* The sum over the partitions that the node serves. */
uint32_t light_cpu_permille(const struct light_table *shared, uint32_t id);
/* Nothing happens while its last report is unanswered. Invalid replies abort the program. */
void light_front_report(struct light_front *front, struct broker_link *link);

#endif
