/* What a relay must drop when another relay is revoked (docs/internals/relays.md).
 *
 * No relay's word about the origin of its data is needed. Data only flows along the order of a
 * channel (tree.h), and from a region to those below it. Loop thread. */
#ifndef NODES_UPSTREAM_REVOCATION_H
#define NODES_UPSTREAM_REVOCATION_H

#include "nodes/upstream/relay_list.h"
#include "nodes/upstream/upstream.h"

struct revocation {
    const struct upstream *upstream;
    struct relay_entry relay;
    uint64_t hop_id;      /* of that relay */
    bool is_region_above; /* this relay's region may fetch from its region */
};

/* True when data of the channel may have come through the revoked relay. */
bool revocation_affects(const struct revocation *revocation, const char *channel);

#endif
