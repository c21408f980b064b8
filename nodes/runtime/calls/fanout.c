#include <assert.h>
#include <stdlib.h>
#include <string.h>

#include "nodes/runtime/calls/priv.h"

#define PARTITIONS_AT_ONCE 8
#define NODES_AT_ONCE      16

struct lane {
    struct fanout *fanout;
    struct call *call;
    uint32_t target;
};

struct fanout {
    const struct node *node;
    const struct call_type *type;
    ProtobufCMessage *request;
    struct fanout_events events;
    struct fanout **handle;
    struct env_timer start;
    struct lane lanes[NODES_AT_ONCE];
    unsigned n_open;
    uint32_t home_partitions; /* at the start */
    uint32_t next, n_targets;
    uint32_t targets[];
};

void fanout_cancel(struct fanout **handle)
{
    struct fanout *f = *handle;
    if (f == NULL) {
        return;
    }
    *handle = NULL;
    for (unsigned i = 0; i < NODES_AT_ONCE; i++) {
        call_cancel(&f->lanes[i].call);
    }
    env_timer_close(&f->start);
    message_free(f->request);
    free(f);
}

static void on_reply(void *data, int rc, const void *reply);

static int call_target(struct fanout *f, struct lane *lane)
{
    if (f->type->target == CALL_ALL_NODES) {
        const struct config_node *to = node_with_id(f->node, lane->target);
        return to != NULL ? call_node(f->node, to, f->request, on_reply, lane, &lane->call)
                          : CALL_NOT_SERVED;
    }
    if (f->home_partitions != homes_partitions(f->node->homes)) {
        return WEIR_EUNAVAILABLE; /* the cluster has gained partitions meanwhile */
    }
    const ProtobufCFieldDescriptor *key =
        protobuf_c_message_descriptor_get_field_by_name(f->type->request, f->type->key);
    assert(key->type == PROTOBUF_C_TYPE_UINT32);
    memcpy((uint8_t *)f->request + key->offset, &lane->target, sizeof(lane->target));
    return call_home(f->node, f->request, on_reply, lane, &lane->call);
}

static void fill_lane(struct fanout *f, struct lane *lane)
{
    while (f->next < f->n_targets) {
        *lane = (struct lane){.fanout = f, .target = f->targets[f->next++]};
        if (f->events.wants != NULL && !f->events.wants(f->events.data, lane->target)) {
            continue;
        }
        int rc = call_target(f, lane);
        if (rc == 0) {
            call_prefer_self(lane->call);
            f->n_open++;
            return;
        }
        f->events.each(f->events.data, lane->target, rc, NULL);
    }
}

static void finish_if_done(struct fanout *f)
{
    const struct fanout_events events = f->events;
    if (f->n_open > 0) {
        return;
    }
    fanout_cancel(f->handle);
    if (events.done != NULL) {
        events.done(events.data);
    }
}

static void on_reply(void *data, int rc, const void *reply)
{
    struct lane *lane = data;
    struct fanout *f = lane->fanout;
    f->n_open--;
    f->events.each(f->events.data, lane->target, rc, reply);
    fill_lane(f, lane);
    finish_if_done(f);
}

static void on_start(struct env_timer *timer)
{
    struct fanout *f = timer->data;
    unsigned n_lanes = f->type->target == CALL_ALL_NODES ? NODES_AT_ONCE : PARTITIONS_AT_ONCE;
    for (unsigned i = 0; i < n_lanes; i++) {
        fill_lane(f, &f->lanes[i]);
    }
    finish_if_done(f);
}

/* The members, then the other front nodes. */
static void list_nodes(struct fanout *f)
{
    const struct config *config = f->node->config;
    for (uint32_t i = 0; i < config->n_nodes; i++) {
        if (config->nodes[i].standing != CONFIG_NODE_GONE) {
            f->targets[f->n_targets++] = config->nodes[i].id;
        }
    }
    for (uint32_t i = 0; i < homes_fronts(f->node->homes); i++) {
        const struct front_node *front = homes_front_at(f->node->homes, i);
        if (front != NULL && node_with_id(f->node, front->node.id) == &front->node) {
            f->targets[f->n_targets++] = front->node.id;
        }
    }
}

int fanout_start(const struct node *node, const ProtobufCMessage *request,
                 const struct fanout_events *events, struct fanout **handle)
{
    const struct call_type *type = call_type_of(request->descriptor);
    bool is_to_nodes = type->target == CALL_ALL_NODES;
    assert(is_to_nodes || type->target == CALL_EACH_PARTITION);
    uint32_t n = is_to_nodes ? node->config->n_nodes + homes_fronts(node->homes)
                             : call_partitions(node->homes, request);
    struct fanout *f = calloc(1, sizeof(*f) + n * sizeof(f->targets[0]));
    if (f == NULL) {
        return WEIR_ENOMEM;
    }
    f->request = call_message_copy(request);
    if (f->request == NULL || env_timer_init(node->env, &f->start) != 0) {
        fanout_cancel(&f);
        return WEIR_ENOMEM;
    }
    f->node = node;
    f->type = type;
    f->home_partitions = homes_partitions(node->homes);
    f->events = *events;
    f->handle = handle;
    f->start.data = f;
    if (is_to_nodes) {
        list_nodes(f);
    } else {
        for (; f->n_targets < n; f->n_targets++) {
            f->targets[f->n_targets] = f->n_targets;
        }
    }
    env_timer_start(&f->start, 0, on_start);
    *handle = f;
    return 0;
}

const struct config_node *node_with_id(const struct node *node, uint32_t id)
{
    const struct config_node *member = config_node_by_id(node->config, id);
    if (member != NULL && member->standing != CONFIG_NODE_GONE) {
        return member;
    }
    const struct front_node *front = homes_front(node->homes, id);
    return front != NULL ? &front->node : NULL;
}

bool node_is_holder(const struct node *node, uint32_t partition, uint32_t id)
{
    struct home_list holders;
    homes_holders(node->homes, partition, &holders);
    for (unsigned i = 0; i < holders.n; i++) {
        if (holders.at[i]->id == id) {
            return true;
        }
    }
    return false;
}
