/* Free disk space, watched so that an operator hears of it before video is refused. */
#include <inttypes.h>

#include "base/logging.h"
#include "nodes/maintenance/recordings/recordings_priv.h"
#include "nodes/runtime/disk_space.h"

#define LOOK_US 30000000u

enum space_state space_judge(uint64_t free_bytes, uint64_t limit_bytes)
{
    return free_bytes < limit_bytes       ? SPACE_FULL
           : free_bytes < 2 * limit_bytes ? SPACE_LOW
                                          : SPACE_ENOUGH;
}

static void report(enum space_state state, uint64_t free_bytes, uint64_t limit_bytes)
{
    static const char *const advice[] = {
        [SPACE_ENOUGH] = "enough again",
        [SPACE_LOW] =
            "delete recordings (weir trash empty, weir broadcast delete), set media.retain_days or "
            "media.retain_gib, or add disk space",
        [SPACE_FULL] = "this node stores no more video; delete recordings or add disk space",
    };
    log_event(state == SPACE_ENOUGH ? LOG_INFO : LOG_WARN,
              state == SPACE_FULL ? "disk_full_for_video" : "disk_space",
              "free_mib=%" PRIu64 " video_stops_at_mib=%" PRIu64 " advice=\"%s\"", free_bytes >> 20,
              limit_bytes >> 20, advice[state]);
}

static void on_timer(struct env_timer *timer)
{
    struct space *s = timer->data;
    const struct node *node = s->recordings->node;
    uint64_t limit = config_media_free_bytes(node->config);
    struct disk_space disk;
    env_timer_start(timer, LOOK_US, on_timer);
    if (!disk_space_get(&disk)) {
        return;
    }
    enum space_state state = space_judge(disk.free_bytes, limit);
    if (state != s->state) {
        s->state = state;
        report(state, disk.free_bytes, limit);
    }
}

int space_open(struct recordings *r, struct error *err)
{
    struct space *s = &r->space;
    s->recordings = r;
    if (env_timer_init(r->node->env, &s->timer) != 0) {
        return error_set(err, WEIR_ENOMEM, "recordings: out of memory");
    }
    s->timer.data = s;
    env_timer_start(&s->timer, 0, on_timer);
    return 0;
}

void space_close(struct recordings *r)
{
    env_timer_close(&r->space.timer);
}
