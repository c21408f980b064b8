#include "nodes/runtime/log_allowance.h"

#include <inttypes.h>
#include <sys/param.h>

#include "base/logging.h"

#define PART_BYTES 220 /* of its record */
#define FREE_SHARE 8
#define BYTES_MIN  (UINT64_C(256) << 10U) /* each partition has reserved at least 2 MiB */

static uint64_t used_bytes, exceeded_s;

void log_allowance_tick(uint64_t free_bytes, uint64_t limit_bytes)
{
    if (free_bytes >= 2 * limit_bytes) {
        used_bytes = 0;
    }
    exceeded_s = used_bytes > MAX(free_bytes / FREE_SHARE, BYTES_MIN) ? exceeded_s + 1 : 0;
    if (exceeded_s == 1) {
        log_error("disk_full_for_streams",
                  "free_mib=%" PRIu64 " streams_stop_in_s=%d advice=\"%s\"", free_bytes >> 20U,
                  LOG_ALLOWANCE_NOTICE_S, "delete recordings or add space");
    }
}

void log_allowance_count_part(void)
{
    used_bytes += PART_BYTES;
}

bool log_allowance_is_spent(void)
{
    return exceeded_s > LOG_ALLOWANCE_NOTICE_S;
}
