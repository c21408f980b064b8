/* FFmpeg gets the playlist of a refused quality where other players get 404. So caches keep its
 * live playlists apart, and fetch them in its name, at a URL of their own. Loop thread. */
#ifndef NODES_UPSTREAM_CACHE_FFMPEG_H
#define NODES_UPSTREAM_CACHE_FFMPEG_H

#include <string.h>

#include "net/http.h"
#include "net/http/query.h"

#define CACHE_FFMPEG_AGENT     "Lavf/"
#define CACHE_FFMPEG_PARAMETER "for"
#define CACHE_FFMPEG_VALUE     "ffmpeg"
#define CACHE_FFMPEG_HEADER    "X-Weir-Only-For-Ffmpeg"

static inline bool cache_is_from_ffmpeg(const struct http_exchange *ex)
{
    const char *agent = http_header(ex, "user-agent");
    return agent != NULL && strncmp(agent, CACHE_FFMPEG_AGENT, strlen(CACHE_FFMPEG_AGENT)) == 0;
}

/* For a response that other players must not get. At their URL, it is private, because foreign
 * caches would share it. At FFmpeg's own URL, a header tells Weir's caches to do the same. */
static inline void cache_keep_for_ffmpeg(struct http_exchange *ex)
{
    const char *value = http_query(ex, CACHE_FFMPEG_PARAMETER);
    if (value != NULL && strcmp(value, CACHE_FFMPEG_VALUE) == 0) {
        http_add_to_success(ex, CACHE_FFMPEG_HEADER ": 1\r\n");
    } else {
        http_keep_private(ex);
    }
}

#endif
