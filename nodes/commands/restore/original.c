#include "nodes/commands/restore/original.h"

#include "base/address.h"
#include "clients/blocking/network.h"
#include "config/origin.h"

#define CONNECT_MS 2000

static bool answers(const struct config_address *at)
{
    struct blocking_probe probe = {.at = at};
    blocking_probe(&probe, 1, CONNECT_MS);
    return probe.status == 0;
}

static bool was_broker(const struct config *was, const struct config_address *at)
{
    for (uint32_t i = 0; i < was->n_nodes; i++) {
        if (config_address_equals(&was->nodes[i].broker, at)) {
            return true;
        }
    }
    return false;
}

int original_check_absent(const struct config *config, const struct config *was, struct error *err)
{
    for (uint32_t i = 0; i < config->n_nodes; i++) {
        const struct config_address *at = &config->nodes[i].broker;
        if (was_broker(was, at) && answers(at)) {
            return error_set(err, WEIR_EBUSY,
                             "a node runs at %s, an address of the original; stop it, or give the "
                             "new cluster other addresses, with --port or in cluster.node lines",
                             ADDRESS_TEXT(at->host, at->port));
        }
    }
    return 0;
}
