#include "nodes/broker/groups/summary.h"

#include "nodes/broker/groups/classic/consumer.h"

bool part_summary(struct groups_part *part, const char *group, struct group_summary *ret_summary)
{
    struct group_summary s = {.name = group,
                              .native = part_state(part, group),
                              .managed = part_managed(part, group),
                              .known = group_view_find(&part->view, group),
                              .protocol_type = "",
                              .state = classic_state_name(CLASSIC_EMPTY)};
    const struct classic_group *classic = part_classic(part, group);
    if (s.native != NULL) {
        s.state = classic_state_name(s.native->dirty ? CLASSIC_JOINING : CLASSIC_STABLE);
        s.generation = s.native->generation;
        s.n_members = s.native->n_members;
    } else if (s.managed != NULL) {
        s.is_managed = true;
        s.protocol_type = CONSUMER_PROTOCOL_TYPE;
        s.state = managed_state_name(s.managed);
        s.generation = (uint64_t)managed_epoch(s.managed);
        s.n_members = s.managed->state->n_members;
    } else if (classic != NULL) {
        s.classic = classic;
        s.protocol_type = classic->protocol_type;
        s.state = classic_state_name(classic->state);
        s.generation = (uint64_t)classic->generation;
        s.n_members = classic->n_members;
    } else if (s.known == NULL) {
        if (pending_of_group(&part->view, group) == NULL) {
            return false;
        }
    } else if (s.known->members != NULL) {
        s.is_managed = s.known->members->is_managed;
        s.protocol_type = s.known->members->protocol_type;
        s.generation = (uint32_t)s.known->members->generation;
    } else {
        s.generation = s.known->generation_max;
    }
    *ret_summary = s;
    return true;
}

void part_each_group(struct groups_part *part,
                     void (*visit)(void *data, const struct group_summary *summary), void *data)
{
    struct group_summary s;
    LIST_FOREACH(it, &part->view.in_order)
    {
        if (part_summary(part, list_entry(it, struct view_group, order)->name, &s)) {
            visit(data, &s);
        }
    }
    LIST_FOREACH(it, &part->states)
    {
        if (part_summary(part, list_entry(it, struct group_state, link)->name, &s) &&
            s.known == NULL) {
            visit(data, &s);
        }
    }
    MAP_FOREACH(it, &part->managed)
    {
        if (part_summary(part, container_of(it, struct managed_group, link)->name, &s) &&
            s.known == NULL) {
            visit(data, &s);
        }
    }
    MAP_FOREACH(it, &part->classics)
    {
        if (part_summary(part, container_of(it, struct classic_group, link)->name, &s) &&
            s.known == NULL && s.native == NULL) {
            visit(data, &s);
        }
    }
    MAP_FOREACH(it, &part->view.pending.groups)
    {
        if (part_summary(part, container_of(it, struct pending_set, link)->name, &s) &&
            s.known == NULL && s.native == NULL && s.managed == NULL && s.classic == NULL) {
            visit(data, &s);
        }
    }
}

size_t part_groups_max(const struct groups_part *part)
{
    return part->view.groups.n + part->states_by_name.n + part->classics.n + part->managed.n +
           part->view.pending.groups.n;
}
