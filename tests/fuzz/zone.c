/* Any bytes as the file of a time zone: its changes ascend, and each follows from the last. */
#include <assert.h>
#include <stdlib.h>

#include "nodes/site/schedule/zone.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    struct zone zone;
    if (zone_parse(data, size, &zone) != 0) {
        return 0;
    }
    for (uint32_t i = 0; i < zone.n_changes; i++) {
        const struct zone_change *c = &zone.changes[i];
        assert(i == 0 || (c[-1].at_s < c->at_s && c[-1].after_s == c->before_s));
        assert(zone_offset_s(&zone, c->at_s) == c->after_s);
        assert(llabs(zone_to_utc_s(&zone, c->at_s) - c->at_s) <= ZONE_OFFSET_MAX_S);
    }
    return 0;
}
