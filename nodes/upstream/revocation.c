#include "nodes/upstream/revocation.h"

#include <string.h>

#include "nodes/upstream/control.h"
#include "nodes/upstream/order.h"
#include "nodes/upstream/parents.h"
#include "nodes/upstream/upstream_priv.h"

/* Failures and changes of the list can make any earlier relay an ancestor. */
bool revocation_affects(const struct revocation *r, const char *channel)
{
    const struct relay_entry *self = control_self(r->upstream->control);
    if (self == NULL || channel[0] == '\0' || !parents_were_used(r->upstream->parents, channel)) {
        return false;
    }
    if (r->is_region_above) {
        return true;
    }
    return strcmp(r->relay.region, self->region) == 0 && order_is_before(&r->relay, self, channel);
}
