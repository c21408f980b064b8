#include "nodes/edge/hls/live_audio.h"

#include <string.h>
#include <sys/param.h>

#include "base/timing/timing.h"
#include "media/package/rendition.h"
#include "nodes/services/journal/published.h"

/* A segment stays available for one more window after it has left a playlist (section 6.2.2). */
#define WINDOWS 2

static int is_live_audio(void *data, const struct lifecycle_rendition *r)
{
    (void)data;
    return strcmp(r->name, RENDITION_LIVE_AUDIO) == 0;
}

int live_audio_exists(const struct edge *e, const char *channel, uint64_t broadcast)
{
    const struct lifecycle_channel *c = published_live(e->node, channel);
    if (c != NULL && c->broadcast.id == broadcast) {
        return lifecycle_rendition_find(c, RENDITION_LIVE_AUDIO) != NULL;
    }
    return lifecycle_renditions(e->node->views, channel, broadcast, is_live_audio, NULL);
}

int live_audio_includes(const struct edge *e, const char *channel, uint64_t broadcast,
                        const char *rendition)
{
    const struct rendition what = rendition_of(rendition);
    if (what.kind != RENDITION_SOUND || what.track == 0) {
        return 0;
    }
    return live_audio_exists(e, channel, broadcast);
}

bool live_audio_has_expired(const struct edge *e, const struct edge_path *path,
                            const struct lifecycle_rendition *r)
{
    if (live_audio_includes(e, path->channel, path->broadcast, r->name) == 0) {
        return false;
    }
    const uint64_t window = MAX(e->node->config->media_window_segments, EDGE_TV_WINDOW);
    if (path->msn + (WINDOWS * window) < r->next_msn) {
        return true;
    }
    struct lifecycle_broadcast b;
    return lifecycle_broadcast(e->node->views, path->channel, path->broadcast, &b) == 0 &&
           b.ended_ms != 0 &&
           env_wall_ms(e->node->env) - b.ended_ms > (int64_t)timing_ms(TIMING_LIVE_AUDIO);
}
