/* `weir cluster partitions`: gives the homes a multiple of their partitions.
 *
 * A new partition has channels of one old partition, and starts at its homes. So no view and no
 * media has to move. Ordinary moves spread the partitions afterwards. */
#include <assert.h>
#include <stdlib.h>

#include "base/logging.h"
#include "nodes/broker/placement/priv.h"

static int refuse_older(const char *name, struct error *err)
{
    return error_set(err, WEIR_EINVAL, "node %s runs a version before 0.4: upgrade it first", name);
}

/* An older broker would ignore the records, and an older front node would stop serving. */
static int check_versions(const struct fronts *f, struct error *err)
{
    const struct home_table *table = f->cluster->homes;
    for (unsigned i = 0; i < f->cluster->n_nodes; i++) {
        const struct config_node *member = &f->cluster->nodes[i].node;
        const struct node_seen *broker = controller_node(f->controller, member->id);
        if (member->no_log || fronts_member(f, member->id) == NULL) {
            continue;
        }
        if (broker == NULL && !controller_settled(f->controller)) {
            return error_set(err, WEIR_EBUSY, "%s", error_name(WEIR_EBUSY)); /* it is repeated */
        }
        if (broker == NULL) {
            return error_set(err, WEIR_EINVAL, "node %s is down: all nodes with the log must be up",
                             member->name);
        }
        if (!broker->knows_more_partitions) {
            return refuse_older(member->name, err);
        }
    }
    for (uint32_t slot = 0; slot < table->n_slots; slot++) {
        const struct home_front *front = table->fronts[slot];
        if (front != NULL && front->state != FRONT_REMOVED &&
            front->rules < HOME_RULES_MORE_PARTITIONS) {
            return refuse_older(front->front.node.name, err);
        }
    }
    return 0;
}

static int check_request(const struct fronts *f, uint32_t n, struct error *err)
{
    if (!fronts_are_divided(f)) {
        const char *why = fronts_why_undivided(f);
        return error_set(err, WEIR_EINVAL, "the cluster is not divided: %s",
                         why != NULL ? why : "the division is beginning; try again");
    }
    uint32_t now = f->cluster->homes->n_partitions;
    if (n == 0 || n % now != 0 || n > CONFIG_PARTITIONS_MAX) {
        return error_set(err, WEIR_EINVAL,
                         "the homes have %u partitions: choose a multiple of that, up to %d", now,
                         CONFIG_PARTITIONS_MAX);
    }
    return n > now ? check_versions(f, err) : 0;
}

/* All epochs are new, because the partitions have other channels. */
static void cut_partitions(const struct home_table *table, uint32_t n, struct assignment *ret)
{
    assert(n < HOME_INDEXES_MAX && n % table->n_partitions == 0);
    for (uint32_t i = 0; i <= n; i++) {
        struct home_partition *p = &ret->changed[i];
        *p = table->partitions[i < n ? i % table->n_partitions : table->n_partitions];
        p->index = i;
        p->n_partitions = n;
        p->version = p->epoch = table->version + 1;
    }
    ret->n_changed = n + 1;
}

int fronts_add_partitions(struct fronts *f, uint32_t n, const struct controller_reply *reply,
                          struct error *err)
{
    int rc = check_request(f, n, err);
    if (rc != 0) {
        return rc;
    }
    const uint32_t before = f->cluster->homes->n_partitions;
    if (n == before) {
        return FRONTS_UNCHANGED;
    }
    struct assignment *next = malloc(sizeof(*next));
    if (next == NULL) {
        return error_set(err, WEIR_ENOMEM, "out of memory");
    }
    cut_partitions(f->cluster->homes, n, next);
    const struct home_records records = {
        .partitions = next->changed, .n_partitions = next->n_changed, .reply = reply};
    rc = controller_write_homes(f->controller, &records);
    free(next);
    if (rc != 0) {
        return error_set(err, rc, "%s", error_name(rc));
    }
    log_info("homes_partitions_added", "before=%u partitions=%u", before, n);
    return 0;
}
