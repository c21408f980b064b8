#include "nodes/upstream/control/scope.h"

#include <ctype.h>
#include <fnmatch.h>
#include <string.h>

#include "base/murmur2.h"
#include "media/package/path.h"
#include "nodes/upstream/links/progress.h"

#define CHANNELS "/api/channels/"

/* The name ends at a slash. The API also accepts capitals. */
unsigned scope_of_channel(const char *channel, uint32_t n_partitions)
{
    char name[EDGE_CHANNEL_MAX];
    size_t n = strcspn(channel, "/");
    if (n == 0 || n > sizeof(name) || n_partitions == 0) {
        return SCOPE_ACCOUNTS;
    }
    for (size_t i = 0; i < n; i++) {
        name[i] = (char)tolower((unsigned char)channel[i]);
    }
    return SCOPE_LIFECYCLE + murmur2_partition(name, n, n_partitions);
}

static bool is_at_or_below(const char *pattern, const char *path)
{
    return fnmatch(pattern, path, FNM_PATHNAME | FNM_LEADING_DIR) == 0;
}

unsigned scope_of_request(struct http_exchange *ex, uint32_t n_partitions)
{
    const char *path = http_path(ex);
    struct edge_path video;
    if (edge_path_parse(path, &video)) {
        return scope_of_channel(video.channel, n_partitions);
    }
    if (is_at_or_below(CHANNELS "*/broadcasts", path) || is_at_or_below(CHANNELS "*/clips", path) ||
        is_at_or_below(CHANNELS "*/collections", path) ||
        is_at_or_below(CHANNELS "*/schedule/*/videos", path) ||
        is_at_or_below(CHANNELS "*/offer", path)) {
        return scope_of_channel(path + strlen(CHANNELS), n_partitions);
    }
    if (strcmp(path, PROGRESS_PATH) == 0 || strcmp(path, "/api/streams") == 0) {
        const char *channel = http_query(ex, "channel");
        return scope_of_channel(channel != NULL ? channel : "", n_partitions);
    }
    bool is_picture = is_at_or_below("/api/users/*/picture", path) ||
                      is_at_or_below(CHANNELS "*/emotes/*", path) ||
                      is_at_or_below(CHANNELS "*/artwork/*", path) ||
                      is_at_or_below("/api/site/logo", path) ||
                      is_at_or_below("/api/site/cover", path);
    return is_picture ? SCOPE_PRIVATE : SCOPE_ACCOUNTS;
}
