#include "nodes/upstream/cache/from_parent.h"

#include <string.h>

/* Nodes give no longer lifetimes, up to the largest `media.segment_ms`. */
#define SHORTEST_S  1
#define LIVE_S      5
#define THUMBNAIL_S 5
#define RELOAD_S    60
#define PICTURE_S   300

int64_t from_parent_lifetime_max_s(const struct cache_object *object, int status)
{
    if (status != 200 || object->kind == CACHE_STATE) {
        return SHORTEST_S;
    }
    if (object->kind != CACHE_VIDEO) {
        return PICTURE_S;
    }
    switch (object->path.target) {
    case EDGE_INIT:
    case EDGE_SEGMENT:
    case EDGE_PART:
        return FROM_PARENT_IMMUTABLE_S;
    case EDGE_PLAYLIST:
        return object->reload.has_msn ? RELOAD_S : LIVE_S;
    case EDGE_THUMB:
    case EDGE_VOD_THUMB:
    case EDGE_POSTER:
        return THUMBNAIL_S;
    default:
        return SHORTEST_S;
    }
}

/* Whole values are compared: browsers take the last type of a list, and obey any charset. */
const char *from_parent_content_type(const struct http_head *head)
{
    static const char *const types[] = {
        "application/json", "application/vnd.apple.mpegurl",
        "image/jpeg",       "image/webp",
        "text/plain",       "text/plain; charset=utf-8",
        "text/vtt",         "text/vtt; charset=utf-8",
        "video/mp4",        "audio/mp4",
    };
    const char *type = http_head_field(head, "content-type");
    if (head->status == 204) {
        return NULL;
    }
    for (size_t i = 0; type != NULL && i < sizeof(types) / sizeof(types[0]); i++) {
        if (strcmp(type, types[i]) == 0) {
            return types[i];
        }
    }
    return "application/octet-stream";
}

void from_parent_put_fields(const struct http_head *head, struct bytes *out)
{
    static const struct {
        const char *name, *value;
    } fields[] = {
        {"Access-Control-Allow-Origin", "*"},
        {"Access-Control-Expose-Headers", "*"},
        {"Retry-After", "1"},
    };
    for (size_t i = 0; i < sizeof(fields) / sizeof(fields[0]); i++) {
        const char *value = http_head_field(head, fields[i].name);
        if (value != NULL && strcmp(value, fields[i].value) == 0) {
            bytes_printf(out, "%s: %s\r\n", fields[i].name, fields[i].value);
        }
    }
    bytes_printf(out, "X-Content-Type-Options: nosniff\r\n");
}
