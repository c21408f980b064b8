/* Follows the nodes' wall clock, by the recent renewal with the shortest round trip. */
#include <sys/param.h>

#include "nodes/upstream/control/priv.h"

#define LAST_MS 253402300799999 /* of the year 9999 */
#define AGEING  1000            /* a measurement's error grows by its age divided by this */

void control_measure_clock(struct control *c, const json_t *lease)
{
    const int64_t node_ms = link_number(lease, "now_ms", LAST_MS);
    if (node_ms == 0) {
        return; /* an older node */
    }
    const int64_t now_us = confirmation_now_us(&c->confirmation);
    const int64_t held_us = link_number(lease, "held_ms", INT32_MAX) * 1000;
    const int64_t one_way_us = MAX(now_us - c->renewal_sent_us - held_us, 0) / 2;
    if (c->has_clock && one_way_us > c->clock_error_us + (now_us - c->clock_measured_us) / AGEING) {
        return;
    }
    c->has_clock = true;
    c->clock_offset_us = node_ms * 1000 + one_way_us - now_us;
    c->clock_error_us = one_way_us;
    c->clock_measured_us = now_us;
}

bool control_site_time(const struct control *c, int64_t *ret_ms)
{
    if (c->has_clock) {
        *ret_ms = (confirmation_now_us(&c->confirmation) + c->clock_offset_us) / 1000;
    }
    return c->has_clock;
}
