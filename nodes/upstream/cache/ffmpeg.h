/* FFmpeg gets the playlist of a refused quality where other players get 404. So caches keep its
 * plain live playlists apart, and fetch them in its name. Pure. */
#ifndef NODES_UPSTREAM_CACHE_FFMPEG_H
#define NODES_UPSTREAM_CACHE_FFMPEG_H

#include <string.h>

#include "net/http.h"

#define CACHE_FFMPEG_AGENT "Lavf/"

static inline bool cache_is_from_ffmpeg(const struct http_exchange *ex)
{
    const char *agent = http_header(ex, "user-agent");
    return agent != NULL && strncmp(agent, CACHE_FFMPEG_AGENT, strlen(CACHE_FFMPEG_AGENT)) == 0;
}

#endif
