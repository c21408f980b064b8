#include "nodes/bootstrap/members.h"

#include <assert.h>
#include <stdlib.h>
#include <sys/param.h>

#include "base/env_loop.h"
#include "config/instance.h"
#include "config/origin.h"
#include "nodes/bootstrap/folder.h"
#include "nodes/broker/cluster/file.h"
#include "nodes/homes/table.h"

static_assert(MEMBERS_REMOVED_MAX >= CLUSTER_NODES_MAX, "all nodes fit");

static bool load(const struct config *config, struct cluster *cluster)
{
    char path[FOLDER_PATH_SIZE];
    struct env_loop *loop = NULL;
    uint64_t id = 0;
    if (!folder_has(config->data_dir, "cluster") || cluster_bootstrap(cluster, config, NULL) != 0 ||
        env_loop_new(&loop, NULL) != 0) {
        return false;
    }
    int rc = cluster_file_load(env_loop_env(loop), folder_path(path, config->data_dir, "cluster"),
                               cluster, &id, NULL);
    env_loop_free(loop);
    return rc == 0 && cluster->id != 0;
}

static bool is_at_its_address(const struct config_node *line, const struct cluster *cluster)
{
    const struct cluster_node *stored = cluster_node(cluster, line->id);
    return stored != NULL && config_address_equals(&stored->node.peer, &line->peer);
}

static uint32_t highest_id(const struct cluster *cluster)
{
    const struct home_table *homes = cluster->homes;
    uint32_t id = cluster->nodes[cluster->n_nodes - 1].node.id;
    for (uint32_t slot = 0; homes != NULL && slot < homes->n_slots; slot++) {
        const struct home_front *front = homes->fronts[slot];
        if (front != NULL && front->front.node.id < CONFIG_INSTANCE_ID_STEP) {
            id = MAX(id, front->front.node.id);
        }
    }
    return id;
}

bool members_read(const struct config *config, struct members *ret_members)
{
    struct cluster *cluster = calloc(1, sizeof(*cluster));
    if (cluster == NULL) {
        return false;
    }
    bool is_known = load(config, cluster) && is_at_its_address(config_self(config), cluster);
    if (is_known) {
        ret_members->n = ret_members->n_removed = 0;
        ret_members->highest_id = highest_id(cluster);
    }
    for (unsigned i = 0; is_known && i < cluster->n_nodes; i++) {
        if (cluster->nodes[i].state == CLUSTER_REMOVED) {
            ret_members->removed_ids[ret_members->n_removed++] = cluster->nodes[i].node.id;
        } else if (ret_members->n < CONFIG_NODES_MAX) {
            ret_members->at[ret_members->n++] = cluster->nodes[i].node;
        }
    }
    cluster_close(cluster);
    free(cluster);
    return is_known;
}

bool members_was_removed(const struct members *members, uint32_t id)
{
    for (unsigned i = 0; i < members->n_removed; i++) {
        if (members->removed_ids[i] == id) {
            return true;
        }
    }
    return false;
}
