#include "nodes/runtime/log_allowance.h"

#include <inttypes.h>

#include "base/logging.h"

#define PART_BYTES    220 /* of its record */
#define FREE_SHARE    8
#define SEGMENT_BYTES (UINT64_C(5) << 20U) /* the smallest one, with a margin */
/* Each partition has reserved at least 2 MiB. */
#define RESERVED_LOW_BYTES (UINT64_C(1) << 20U)
#define RESERVED_MIN_BYTES (RESERVED_LOW_BYTES / 2)

static struct log_space newest;
static uint64_t used_bytes, exceeded_s;

static bool is_exceeded(const struct log_space *s)
{
    if (s->free_bytes < SEGMENT_BYTES) {
        return used_bytes > 0 && (s->reserved_bytes < RESERVED_LOW_BYTES || s->must_flush_soon);
    }
    return used_bytes > s->free_bytes / (s->free_bytes < s->limit_bytes ? 1 : FREE_SHARE);
}

void log_allowance_tick(const struct log_space *space)
{
    newest = *space;
    if (space->free_bytes >= space->limit_bytes / 4 * 5 && space->free_bytes >= SEGMENT_BYTES) {
        used_bytes = 0;
    }
    exceeded_s = is_exceeded(space) ? exceeded_s + 1 : 0;
    if (exceeded_s == 1) {
        log_error("disk_full_for_streams",
                  "free_mib=%" PRIu64 " streams_stop_in_s=%d advice=\"%s\"",
                  space->free_bytes >> 20U, log_allowance_is_spent() ? 0 : LOG_ALLOWANCE_NOTICE_S,
                  "delete recordings or add space");
    }
}

void log_allowance_count_part(void)
{
    used_bytes += PART_BYTES;
}

bool log_allowance_is_tight(void)
{
    return newest.free_bytes < 2 * newest.limit_bytes;
}

bool log_allowance_is_spent(void)
{
    return exceeded_s > (newest.reserved_bytes < RESERVED_MIN_BYTES ? 0 : LOG_ALLOWANCE_NOTICE_S);
}
