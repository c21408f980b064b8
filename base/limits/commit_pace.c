#include "base/limits/commit_pace.h"

#define MS_NS     UINT64_C(1000000)
#define SLOW_NS   (500 * MS_NS)
#define SERIES_NS (2000 * MS_NS)
#define VALID_NS  (10000 * MS_NS)

static bool is_recent(const struct commit_pace *pace, uint64_t now_ns)
{
    return pace->last_slow_ns != 0 && now_ns - pace->last_slow_ns < VALID_NS;
}

void commit_pace_see(struct commit_pace *pace, uint64_t sent_ns, uint64_t now_ns)
{
    if (now_ns - sent_ns < SLOW_NS) {
        *pace = (struct commit_pace){0};
        return;
    }
    if (!is_recent(pace, now_ns)) {
        pace->first_slow_ns = now_ns;
    }
    pace->last_slow_ns = now_ns;
}

bool commit_pace_is_slow(const struct commit_pace *pace, uint64_t now_ns)
{
    return is_recent(pace, now_ns) && pace->last_slow_ns - pace->first_slow_ns >= SERIES_NS;
}
