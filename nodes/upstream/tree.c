#include "nodes/upstream/tree.h"

#include <string.h>

#include "nodes/upstream/order.h"

#define REGION_CHAIN_MAX 8

/* A parent sees all that its children fetch. */
static bool may_be_parent(const struct relay_entry *relay, const struct relay_entry *self)
{
    return !relay->unreachable && !relay_is_draining(relay) && (relay->trusted || !self->trusted);
}

/* The relays of a region that work and are before `self`, which may be in another region. False:
 * too many have failed. */
static bool working_before_self(const struct tree_view *view, const char *region,
                                const char *channel, struct order *ret_order)
{
    struct order order = order_of_region(view->list, region, channel);
    const struct relay_entry *self = relay_list_find(view->list, view->self);
    unsigned working = 0;
    unsigned failed = 0;
    for (unsigned i = 0; i < order.n && strcmp(order.places[i].relay->name, view->self) != 0; i++) {
        if (!may_be_parent(order.places[i].relay, self)) {
            continue;
        }
        if (view->has_failed(view->data, order.places[i].relay)) {
            failed++;
        } else {
            order.places[working++] = order.places[i];
        }
    }
    order.n = working;
    *ret_order = order;
    return failed < TREE_FAILED_MAX;
}

static const struct relay_entry *root_of(const struct tree_view *view, const char *region,
                                         const char *channel)
{
    struct order order;
    const struct relay_entry *root = NULL;
    if (working_before_self(view, region, channel, &order) && order.n > 0) {
        root = order.places[0].relay;
    }
    order_close(&order);
    return root;
}

/* Regions have no order, so a root uses another region only if that leads to the nodes. */
static const struct relay_entry *upstream_root(const struct tree_view *view,
                                               const struct relay_entry *self, const char *channel)
{
    const struct relay_entry *first = NULL;
    const struct relay_entry *at = self;
    for (unsigned i = 0; i <= REGION_CHAIN_MAX; i++) {
        if (at->upstream_region[0] == '\0') {
            return first;
        }
        if (strcmp(at->upstream_region, self->region) == 0) {
            return NULL;
        }
        at = root_of(view, at->upstream_region, channel);
        if (at == NULL) {
            return NULL;
        }
        if (first == NULL) {
            first = at;
        }
    }
    return NULL;
}

const struct relay_entry *tree_parent(const struct tree_view *view, const char *channel)
{
    const struct relay_entry *self = relay_list_find(view->list, view->self);
    if (self == NULL) {
        return NULL;
    }
    struct order earlier;
    const struct relay_entry *parent = NULL;
    if (working_before_self(view, self->region, channel, &earlier)) {
        parent = earlier.n > 0 ? earlier.places[(earlier.n - 1) / view->children].relay
                               : upstream_root(view, self, channel);
    }
    order_close(&earlier);
    return parent;
}
