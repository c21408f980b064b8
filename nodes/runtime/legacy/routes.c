#include "nodes/runtime/legacy/routes.h"

#include <string.h>

static const struct legacy_route routes[] = {
    /* The cluster */
    {"settings", "GET", .path = "/internal/settings", .reply_body = "options"},

    /* Lists and chat */
    {"directory", "GET", .path = "/internal/directory", .reply_body = "changes",
     .needs_table = true},
    {"purges_copied", "GET", .path = "/internal/purges", .empty_is_204 = true},
    {"relay_links", "GET", .path = "/internal/relays", .reply_body = "relays"},
    {"relay_report", "POST", .path = "/internal/relays", .request_body = "relays",
     .empty_is_204 = true},
    {"viewers", "GET", .path = "/internal/viewers", .reply_body = "groups"},
    {"viewer_report", "POST", .path = "/internal/viewers/reports", .request_body = "groups",
     .reply_body = "groups"},
    {"chat_room", "GET", .path = "/internal/chat/room"},

    /* Encoders and media */
    {"channel_state", "GET", "/internal/ingest/channel", .reply_body = "copy"},
    {"standby", "GET", "/internal/standby", .write_reply = legacy_write_standby,
     .read_reply = legacy_read_standby},
    {"worker_load", "GET", .path = "/internal/transcode/load"},
    {"recording_sizes", "GET", "/internal/retention", .write_reply = legacy_write_sizes,
     .read_reply = legacy_read_sizes, .needs_table = true},

    /* Records and the API */
    {"api_step", "POST", LEGACY_STEPS_PATH, .write_request = legacy_step_write_request,
     .read_request = legacy_step_read_request, .write_reply = legacy_step_write_reply,
     .read_reply = legacy_step_read_reply, .needs_table = true},
    {"node_state", "GET", "/internal/node", .reply_body = "json"},
    {"encoder_health", "GET", "/internal/health", .reply_body = "json"},
    {"playback", "GET", .path = "/internal/playback"},
    {"keys", "GET", .path = "/internal/keys"},
    {"verdict", "GET", .path = "/internal/verdict"},
};

const struct legacy_route *legacy_route_of(const char *call)
{
    for (size_t i = 0; i < sizeof(routes) / sizeof(routes[0]); i++) {
        if (strcmp(routes[i].call, call) == 0) {
            return &routes[i];
        }
    }
    return NULL;
}
