/* What `weir cluster add`, `drain` and `remove` mean for the homes. */

#include "nodes/broker/placement/priv.h"

bool fronts_may_keep_media(const struct fronts *f, const struct home_front *front)
{
    const struct front_seen *last = &f->seen[front->slot];
    if (last->id == front->front.node.id && last->is_drained) {
        return last->kept > 0;
    }
    const struct front_seen *seen = fronts_seen(f, front);
    /* It has not seen the record that ended its last move. */
    for (uint32_t i = 0; seen != NULL && i < home_table_size(f->cluster->homes); i++) {
        if (f->cluster->homes->partitions[i].version > seen->version) {
            return true;
        }
    }
    return seen == NULL || seen->kept > 0;
}

static int check_others_suffice(const struct fronts *f, const struct home_front *front,
                                struct error *err)
{
    const struct home_table *table = f->cluster->homes;
    unsigned left = 0;
    for (uint32_t slot = 0; slot < table->n_slots; slot++) {
        const struct home_front *other = table->fronts[slot];
        left +=
            other != NULL && other != front && other->may_be_home && other->state == FRONT_ACTIVE;
    }
    if (left == 0 && home_table_places_of(table, front->front.node.id) > 0) {
        return error_set(err, WEIR_EINVAL, "without %s no node could be a home: add a node first",
                         front->front.node.name);
    }
    return 0;
}

static int check_removal(const struct fronts *f, const struct home_front *front, bool is_dead,
                         struct error *err)
{
    const char *name = front->front.node.name;
    bool is_up = fronts_seen(f, front) != NULL;
    bool is_home = home_table_places_of(f->cluster->homes, front->front.node.id) > 0;
    if (!f->knows_health) {
        return error_set(err, WEIR_EBUSY,
                         "the controller has just started and does not know yet which nodes are "
                         "up; try again");
    }
    if (is_dead) {
        return is_up
                   ? error_set(err, WEIR_EINVAL, "node %s is alive: drain it, then remove it", name)
                   : 0;
    }
    if (is_up && (is_home || fronts_may_keep_media(f, front))) {
        return error_set(err, WEIR_EINVAL,
                         "node %s is not drained yet: weir cluster drain %s --wait", name, name);
    }
    if (is_home) {
        return error_set(err, WEIR_EINVAL,
                         "node %s does not answer and is still a home: if it is gone for good, "
                         "weir cluster remove %s --dead",
                         name, name);
    }
    return 0;
}

static int check_change(const struct fronts *f, const Weir__ClusterChange *m,
                        const struct home_front *front, struct error *err)
{
    switch (m->action) {
    case WEIR__CLUSTER_CHANGE__ACTION__DRAIN:
        return check_others_suffice(f, front, err);
    case WEIR__CLUSTER_CHANGE__ACTION__REMOVE:
        return check_removal(f, front, m->dead != 0, err);
    default:
        return 0;
    }
}

bool fronts_is_own_change(const struct fronts *f, const Weir__ClusterChange *m)
{
    const struct home_front *front = home_table_named(f->cluster->homes, m->name);
    return front != NULL && cluster_node(f->cluster, front->front.node.id) == NULL;
}

int fronts_plan_change(const struct fronts *f, const Weir__ClusterChange *m,
                       struct home_front *ret_front, struct error *err)
{
    const struct home_front *front = home_table_named(f->cluster->homes, m->name);
    enum front_state state = FRONT_ACTIVE;
    if (m->action == WEIR__CLUSTER_CHANGE__ACTION__DRAIN) {
        state = FRONT_DRAINING;
    } else if (m->action == WEIR__CLUSTER_CHANGE__ACTION__REMOVE) {
        state = FRONT_REMOVED;
    } else if (m->action != WEIR__CLUSTER_CHANGE__ACTION__ADD) {
        return error_set(err, WEIR_EINVAL, "unknown cluster change");
    } else if (m->id != 0 && (m->id != front->front.node.id || !m->no_log)) {
        return error_set(err, WEIR_EEXISTS, "node %s has the id %u and log=no", m->name,
                         front->front.node.id);
    }
    int rc = check_change(f, m, front, err);
    if (rc == 0) {
        *ret_front = *front;
        ret_front->state = state;
        ret_front->version = f->cluster->homes->version + 1;
    }
    return rc;
}

int fronts_check_member_change(const struct fronts *f, const Weir__ClusterChange *m,
                               const struct config_node *member, struct error *err)
{
    const struct home_front *front = home_table_front(f->cluster->homes, member->id);
    if (front == NULL) {
        return 0;
    }
    if (cluster_node(f->cluster, member->id) == NULL) {
        return error_set(err, WEIR_EEXISTS, "id %u is or was that of front node %s: use a new id",
                         member->id, front->front.node.name);
    }
    return check_change(f, m, front, err);
}
