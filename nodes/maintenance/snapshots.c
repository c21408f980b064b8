#include "nodes/maintenance/snapshots.h"

#include <assert.h>
#include <sys/param.h>

#include "clients/log/binding.h"
#include "nodes/homes/homes.h"
#include "nodes/runtime/log_allowance.h"
#include "views/backup.h"
#include "views/snapshot/snapshots.h"

#define EVERY_MS_MIN 500

static uint32_t rank(void *data, enum view_topic topic, uint32_t partition, uint64_t turn)
{
    const struct node *node = data;
    uint32_t place = node_rank_in(node, topic, partition, turn);
    return place == NODE_RANK_NEVER ? SNAPSHOTS_NO_RANK : place;
}

static_assert(HOMES_LIST_MAX <= SNAPSHOTS_VOTERS_MAX, "every home has a vote");

/* If several sets of homes fold the partition, the first one votes. */
static void voters(void *data, enum view_topic topic, uint32_t partition,
                   struct snapshots_voters *list)
{
    const struct node *node = data;
    const uint32_t served =
        views_topic_is_divided(topic) ? partition % homes_partitions(node->homes) : HOMES_DIRECTORY;
    struct home_list others;
    homes_route(node->homes, served, NULL, &others);
    for (unsigned i = 0; i < others.n; i++) {
        list->ids[list->n++] = others.at[i]->id;
    }
    if (homes_serves(node->homes, served)) {
        list->ids[list->n++] = node->self->id;
    }
}

static bool is_alone(void *data)
{
    const struct node *node = data;
    return homes_is_alone(node->homes);
}

static int64_t held_from(void *data, const char *topic, uint32_t partition)
{
    const struct node *node = data;
    return backup_held_from(node->views, client_binding(node->client)->id, topic, partition,
                            env_wall_ms(node->env));
}

/* A log is trimmed up to the older of two snapshots, so two intervals must fit into the
 * retention. */
static uint64_t every_ms(const struct config *config)
{
    uint64_t fitting_ms = MAX(config_retain_ms_min(config) / 7 * 3, EVERY_MS_MIN);
    return MIN(config->log_snapshot_ms, fitting_ms);
}

int node_snapshots_start(struct node *node, void **ret_state, struct error *err)
{
    struct snapshots *snapshots = NULL;
    const struct snapshots_options options = {
        .node_id = node->self->id,
        .every_ms = every_ms(node->config),
        .growth_bytes_min = (uint64_t)node->config->log_snapshot_mib << 20,
        .data = node,
        .rank = rank,
        .voters = voters,
        .is_alone = is_alone,
        .is_tight = log_allowance_is_tight,
        .held_from = held_from,
    };
    int rc = snapshots_start(node->views, &options, &snapshots, err);
    if (rc == 0) {
        *ret_state = snapshots;
    }
    return rc;
}

void node_snapshots_stop(void *state)
{
    snapshots_stop(state);
}
