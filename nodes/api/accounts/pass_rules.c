#include "nodes/api/accounts/pass_rules.h"

#include <string.h>

/* A change is refused unless it is listed. List none that gives anybody access which outlasts the
 * pass: a secret, a role, an audience, a way to log in, or an address that gets data or money. */
static const struct {
    const char *method, *path;
} changes[] = {
    /* Viewers */
    {"POST", "/api/logout"},
    {"DELETE", "/api/me/tokens/ID"},
    {"PUT", "/api/me/picture"},
    {"DELETE", "/api/me/picture"},
    {"PUT", "/api/me/shown-name"},
    {"PUT", "/api/me/language"},
    {"PUT", "/api/me/notifications"},
    {"DELETE", "/api/me/push/ID"},
    {"DELETE", "/api/me/reminders/ID"},
    {"DELETE", "/api/me/clips/NAME/ID"},
    {"POST", "/api/reports"},
    {"PUT", "/api/channels/NAME/follow"},
    {"DELETE", "/api/channels/NAME/follow"},
    {"POST", "/api/channels/NAME/subscribe"},
    {"POST", "/api/channels/NAME/tip"},
    {"POST", "/api/channels/NAME/clips"},
    {"PUT", "/api/channels/NAME/schedule/ID/reminder"},
    /* A channel's team */
    {"POST", "/api/channels"},
    {"POST", "/api/channels/NAME"},
    {"POST", "/api/channels/NAME/end"},
    {"DELETE", "/api/channels/NAME/hold"},
    {"PUT", "/api/channels/NAME/bans/ID"},
    {"DELETE", "/api/channels/NAME/bans/ID"},
    {"PUT", "/api/channels/NAME/settings"},
    {"PUT", "/api/channels/NAME/goal"},
    {"PUT", "/api/channels/NAME/ladder"},
    {"PUT", "/api/channels/NAME/languages"},
    {"PUT", "/api/channels/NAME/placeholder"},
    {"POST", "/api/channels/NAME/schedule"},
    {"PUT", "/api/channels/NAME/schedule/ID"},
    {"DELETE", "/api/channels/NAME/schedule/ID"},
    {"PUT", "/api/channels/NAME/artwork/ID"},
    {"DELETE", "/api/channels/NAME/artwork/ID"},
    {"PUT", "/api/channels/NAME/emotes/ID"},
    {"DELETE", "/api/channels/NAME/emotes/ID"},
    {"PUT", "/api/channels/NAME/broadcasts/ID/title"},
    {"POST", "/api/channels/NAME/broadcasts/ID/export"},
    {"DELETE", "/api/channels/NAME/broadcasts/ID"},
    {"DELETE", "/api/channels/NAME/clips/ID"},
    {"POST", "/api/channels/NAME/cut"},
    {"PUT", "/api/channels/NAME/trash/ID"},
    {"DELETE", "/api/channels/NAME/trash/ID"},
    {"DELETE", "/api/channels/NAME/addresses"},
    {"DELETE", "/api/channels/NAME/restream/ID"},
    {"DELETE", "/api/channels/NAME/webhooks/ID"},
    /* The staff */
    {"DELETE", "/api/admin/reports/ID"},
    {"PUT", "/api/admin/users/NAME/suspension"},
    {"DELETE", "/api/admin/users/NAME/picture"},
    {"DELETE", "/api/admin/users/NAME/shown-name"},
    {"PUT", "/api/admin/channels/NAME/suspension"},
    {"POST", "/api/admin/channels/NAME/end"},
    {"PUT", "/api/admin/channels/NAME/trash/ID"},
    {"DELETE", "/api/admin/channels/NAME/clips/ID"},
    {"DELETE", "/api/admin/channels/NAME/emotes/ID"},
    {"DELETE", "/api/admin/channels/NAME/artwork/ID"},
};

bool pass_may_request(const struct endpoint *endpoint)
{
    if (endpoint->right == API_ANYONE || strcmp(endpoint->method, "GET") == 0) {
        return true;
    }
    for (size_t i = 0; i < sizeof(changes) / sizeof(changes[0]); i++) {
        if (strcmp(endpoint->method, changes[i].method) == 0 &&
            strcmp(endpoint->path, changes[i].path) == 0) {
            return true;
        }
    }
    return false;
}
