/* Assigns objects to nodes. Every node computes the same result from shared state, so that there is
 * no coordinator and no two nodes repair the same thing.
 *
 * The holders of an object are the able nodes among those that the log names (they had it, durably,
 * when it was announced). If these are in fewer zones than `copies`, able nodes of other zones are
 * added, and then any, up to `copies` nodes. Those with the highest hash of object and node id come
 * first ("rendezvous", Thaler and Ravishankar, 1998). So draining, removing or losing a node
 * affects only the objects that it holds, and these spread over all others.
 *
 * A named node stays a holder even in a zone that has another one. Nodes that disagree about zones,
 * such as those of 0.3, could else remove their copies for each other. Pure; any thread. */
#ifndef STORE_PLACE_H
#define STORE_PLACE_H

#include <assert.h>
#include <stdbool.h>
#include <stdint.h>

#include "store/homes.h"

/* Bit i: node i of a group. */
typedef uint32_t store_nodes;
static_assert(CONFIG_NODES_MAX <= 32, "one bit a node");

/* `able`: the nodes of the group that are not lost. `copies`: media.replicas. */
store_nodes store_place(const struct store_group *group, store_nodes able, unsigned copies,
                        const char *object, const char *const *named, unsigned n_named);

#endif
