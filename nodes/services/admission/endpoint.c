#include "nodes/services/admission/endpoint.h"

#include <stdio.h>
#include <string.h>

#include "net/http/caching.h"
#include "nodes/runtime/endpoint_lookup.h"
#include "nodes/services/admission/guard.h"
#include "nodes/services/forwarding/forward.h"
#include "nodes/services/relays/relays.h"
#include "nodes/site/alerts/keys.h"
#include "nodes/site/audience/ticket.h"
#include "nodes/site/secrets/pass.h"
#include "views/accounts/standing.h"
#include "views/recording/recording.h"

/* "": the request is about the whole site. */
static const char *channel_of(const struct endpoint_call *call)
{
    if (endpoint_is_of_channel(call->endpoint)) {
        return call->name;
    }
    bool is_in_query = call->endpoint->guard == GUARD_QUERY;
    const char *channel = is_in_query ? http_query(call->ex, "channel") : NULL;
    return channel != NULL ? channel : "";
}

/* False: the request is about no single broadcast. */
static bool find_broadcast(const struct node *node, const struct endpoint_call *call,
                           uint64_t *ret_broadcast)
{
    struct clip clip;
    const char *path = call->endpoint->path;
    if (strstr(path, "/broadcasts/ID") != NULL) {
        *ret_broadcast = node_id_parse(call->id);
        return true;
    }
    if (strstr(path, "/clips/ID") != NULL &&
        clip_get(node->views, call->name, node_id_parse(call->id), &clip) == 0) {
        *ret_broadcast = clip.broadcast;
        return true;
    }
    return false;
}

/* A page plays what it has loaded for as long as this check passes. */
static bool is_check_of_ticket(const struct endpoint_call *call)
{
    return strcmp(call->endpoint->path, "/api/channels/NAME/access") == 0 &&
           http_query(call->ex, WATCH_TICKET_PARAMETER) != NULL;
}

/* Even a public channel shows its title only to those who may watch it live. */
static bool shows_protected_title(const struct node *node, const struct endpoint_call *call)
{
    if (strcmp(call->endpoint->path, "/api/channels/NAME") != 0 ||
        !watch_broadcast_is_protected(node->views, call->name, WATCH_LIVE)) {
        return false;
    }
    char user[NAME_LEN_MAX + 1];
    watch_user_of(node, call->ex, user);
    return watch_admits_broadcast(node, call->name, WATCH_LIVE, user,
                                  http_query(call->ex, WATCH_TICKET_PARAMETER));
}

/* False: it was answered or forwarded, or it waits. Only a home knows a channel's subscribers. */
static bool admit_watcher(const struct node *node, const struct endpoint_call *call)
{
    const char *channel = channel_of(call);
    bool is_in_query = channel[0] != '\0' && channel != call->name;
    if (is_in_query && home_forward_channel(node, call->ex, channel)) {
        return false;
    }
    if (node->relays != NULL && (is_check_of_ticket(call) || shows_protected_title(node, call)) &&
        !relays_node_knows_rights(node->relays, call->ex, channel)) {
        return false;
    }
    if (call->endpoint->guard == GUARD_BUYERS && watch_channel_tier(node->views, channel) > 0) {
        return watch_guard(node, call->ex, "", NULL);
    }
    uint64_t broadcast = WATCH_LIVE;
    if (is_in_query || find_broadcast(node, call, &broadcast)) {
        return watch_guard_broadcast(node, call->ex, channel, broadcast, NULL);
    }
    if (call->endpoint->takes_video_link) {
        return watch_guard_any_video(node, call->ex, channel);
    }
    return watch_guard(node, call->ex, channel, NULL);
}

static void respond_not_found(struct http_exchange *ex, const char *json)
{
    http_respond(ex, 404, "application/json", "Cache-Control: no-store\r\n" HTTP_OPEN,
                 http_body_copy(json, strlen(json)));
}

void endpoint_respond_unknown(struct http_exchange *ex)
{
    respond_not_found(ex, "{\"error\":\"not_found\",\"message\":\"no such resource\"}");
}

static void respond_hidden(struct http_exchange *ex, const char *word)
{
    char json[96];
    (void)snprintf(json, sizeof(json), "{\"error\":\"%s\",\"message\":\"this channel is %s\"}",
                   word, word);
    respond_not_found(ex, json);
}

/* False: it was answered. A closed channel still has a page that says so, with empty lists. */
static bool admit_by_state(const struct node *node, const struct endpoint_call *call)
{
    enum account_state state = accounts_channel_state_of(node->views, call->name);
    if (watch_serves(state, state == ACCOUNT_SUSPENDED && pass_admits_staff(node, call->ex))) {
        return true;
    }
    if (state == ACCOUNT_SUSPENDED) {
        respond_hidden(call->ex, accounts_channel_word(node->views, call->name));
        return false;
    }
    if (strstr(call->endpoint->path, "/ID") != NULL) {
        endpoint_respond_unknown(call->ex);
        return false;
    }
    return true;
}

static bool has_overlay_key(const struct node *node, const struct endpoint_call *call)
{
    struct field field;
    const char *key = http_query(call->ex, OVERLAY_KEY_PARAMETER);
    if (key == NULL || !field_find(call->endpoint->takes, OVERLAY_KEY_PARAMETER, &field)) {
        return false;
    }
    return overlay_key_check(node, OVERLAY_ALERTS, call->name, key) == 0 ||
           overlay_key_check(node, OVERLAY_CHAT, call->name, key) == 0;
}

bool endpoint_admits_anyone(const struct node *node, const struct endpoint_call *call)
{
    const struct endpoint *e = call->endpoint;
    if (endpoint_is_of_channel(e) && !admit_by_state(node, call)) {
        return false;
    }
    if (!endpoint_is_public(e) || e->guard == GUARD_NONE) {
        return true;
    }
    if (has_overlay_key(node, call)) {
        http_keep_private(call->ex);
        return true;
    }
    return admit_watcher(node, call);
}
