/* Further front nodes on the machine of a node, derived from that node's configuration
 * (docs/operating/nodes/instances.md). */
#ifndef CONFIG_INSTANCE_H
#define CONFIG_INSTANCE_H

#include "config/config.h"

#define CONFIG_INSTANCES_MAX 127
/* Instance K of the node with the id N has the id K * this + N. */
#define CONFIG_INSTANCE_ID_STEP (UINT32_C(1) << 24)
/* Of each instance: those of node_addresses in their order, then IRC without and with TLS. An
 * instance has no `kafka`, and its `whip` is UDP with the number of its `rtmp`. These two are the
 * last addresses. */
#define CONFIG_INSTANCE_ADDRESSES (NODE_ADDRESSES - 2)
#define CONFIG_INSTANCE_PORTS     (CONFIG_INSTANCE_ADDRESSES + 2)
#define CONFIG_INSTANCE_PORT_BASE 20000

struct config_instance {
    uint32_t number;    /* 1..CONFIG_INSTANCES_MAX */
    uint32_t port_base; /* its ports begin at port_base + number * CONFIG_INSTANCE_PORTS */
};

/* Turns a loaded configuration into that of the instance. WEIR_ECONFIG: it is unchanged. */
int config_make_instance(struct config *config, const struct config_instance *instance,
                         struct error *err);

#endif
