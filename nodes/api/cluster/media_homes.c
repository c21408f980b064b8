#include "nodes/api/cluster/media_homes.h"

#include <sys/param.h>

#include "base/address.h"
#include "config/instance.h"
#include "nodes/api/cluster/backups.h"
#include "nodes/homes/homes.h"
#include "nodes/runtime/json/build.h"
#include "nodes/services/forwarding/media.h"
#include "store/place.h"

static bool is_up(const struct node *node, uint32_t id)
{
    return id == node->self->id || homes_front(node->homes, id)->is_live;
}

/* Partitions with the same homes begin with different ones. */
static json_t *rank_json(const struct node *node, const struct home_list *homes, uint32_t id,
                         uint32_t partition)
{
    uint32_t n_up = 1;
    uint32_t n_before = 0;
    for (unsigned i = 0; i < homes->n; i++) {
        if (homes->at[i]->id != id && is_up(node, homes->at[i]->id)) {
            n_up++;
            n_before += homes->at[i]->id < id;
        }
    }
    return is_up(node, id) ? json_integer((n_before + partition) % n_up) : json_null();
}

/* If several sets of homes fold a partition of the log, the first one backs it up. */
static int add_rows(const struct node *node, uint32_t machine, uint32_t index, uint32_t n_views,
                    json_t *rows)
{
    struct home_list homes;
    homes_targets(node->homes, index % homes_partitions(node->homes), &homes);
    for (unsigned i = 0; i < homes.n; i++) {
        const uint32_t id = homes.at[i]->id;
        const struct config_address *at = config_internal(node->config, homes.at[i]);
        if (id != machine && id % CONFIG_INSTANCE_ID_STEP != machine) {
            continue;
        }
        json_t *rank = index < n_views ? rank_json(node, &homes, id, index) : json_null();
        json_t *row =
            JSON_OBJECT(JSON_INT("partition", index % n_views), JSON_INT("node", id),
                        JSON_TEXT("at", ADDRESS_TEXT(at->host, at->port)), JSON_TAKE("rank", rank));
        if (json_array_append_new(rows, row) != 0) {
            return WEIR_ENOMEM;
        }
    }
    return 0;
}

void media_homes_get(struct api_request *req)
{
    const struct node *node = req->node;
    const uint32_t machine = (uint32_t)api_query_number(req, "node", node->self->id);
    const uint32_t n_views = views_partitions(req->views, VIEW_LIFECYCLE);
    if (!backup_require_own(req)) {
        return;
    }
    json_t *rows = json_array();
    int rc = n_views > 0 && homes_are_known(node->homes) ? 0 : WEIR_EUNAVAILABLE;
    for (uint32_t i = 0; rc == 0 && i < MAX(n_views, homes_partitions(node->homes)); i++) {
        rc = add_rows(node, machine, i, n_views, rows);
    }
    api_reply_query(req, rc, "homes", JSON_OBJECT(JSON_TAKE("rows", rows)));
}

bool media_homes_places_on(const struct node *node, uint32_t node_id, const char *channel,
                           const struct lifecycle_object *o)
{
    const char *named[LIFECYCLE_NODES_MAX];
    struct home_list homes;
    struct store_group group;
    if (o->n_nodes == 0) {
        return false; /* it is in the site's bucket */
    }
    for (unsigned i = 0; i < o->n_nodes; i++) {
        named[i] = o->nodes[i];
    }
    homes_targets(node->homes, homes_partition(node->homes, channel), &homes);
    home_media_group(node, &homes, &group);
    const store_nodes all = ((store_nodes)1 << group.n) - 1;
    const store_nodes holders =
        store_place(&group, all, node->config->media_replicas, o->name, named, o->n_nodes);
    for (unsigned i = 0; i < group.n; i++) {
        if (group.at[i]->id == node_id) {
            return (holders >> i & 1) != 0;
        }
    }
    return false;
}
