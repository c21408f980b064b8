#include "store/video_health.h"

#include <string.h>

void video_health_probed(struct video_health *h, int folder_errno)
{
    h->folder_errno = folder_errno;
    h->silent_ticks = 0;
}

const char *video_health_tick(struct video_health *h, const struct video_writes *now)
{
    bool lacked_space = now->is_full || h->before.is_full;
    if (now->errors > h->before.errors && !lacked_space) {
        h->failure_ticks_left = VIDEO_FAILURE_TICKS;
    } else if (now->bytes > h->before.bytes || lacked_space) {
        h->failure_ticks_left = 0;
    } else if (h->failure_ticks_left > 0) {
        h->failure_ticks_left--;
    }
    h->before = *now;
    if (++h->silent_ticks > VIDEO_SILENT_TICKS) {
        return "the disk does not answer";
    }
    if (h->folder_errno != 0) {
        return strerror(h->folder_errno);
    }
    return h->failure_ticks_left > 0 ? "writes fail" : NULL;
}
