#include "nodes/services/admission/guard.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "net/http/caching.h"
#include "nodes/runtime/endpoint_lookup.h"
#include "nodes/services/forwarding/stopped.h"
#include "nodes/services/relays/relays.h"
#include "nodes/site/secrets/pass.h"

#define REFUSAL_MAX 256
#define MEMBER_MAX  48
/* Caches must not give a refusal to a request with a log-in. */
#define HEADERS "Cache-Control: no-store\r\nVary: Authorization, Cookie\r\n" HTTP_OPEN

static void respond(struct http_exchange *ex, int status, const char *json)
{
    http_respond(ex, status, "application/json", HEADERS, http_body_copy(json, strlen(json)));
}

static void refuse_unknown(struct http_exchange *ex)
{
    respond(ex, 503, "{\"error\":\"unavailable\",\"message\":\"this node is still starting\"}");
}

/* `more`: further members of the answer, each after a comma. */
static void refuse(const struct node *node, struct http_exchange *ex, const char *channel,
                   const struct account_audience *audience, const char *more)
{
    static const char *const needs[AUDIENCE_LEVELS] = {
        [AUDIENCE_PASSWORD] = "a password",
        [AUDIENCE_USERS] = "a log-in",
        [AUDIENCE_INVITED] = "an invitation",
        [AUDIENCE_SUBSCRIBERS] = "a subscription to the channel",
    };
    char json[REFUSAL_MAX];
    if (!audience_is_protected(audience->level)) {
        refuse_unknown(ex);
        return;
    }
    const struct view_stop *stop = views_stop_of_key(node->views, VIEW_ACCOUNTS, channel);
    if (stop == NULL && audience->level == AUDIENCE_SUBSCRIBERS) {
        stop = views_stop_of_key(node->views, VIEW_LEDGER, channel);
    }
    if (stop != NULL) { /* the visitor may have the right */
        stopped_refuse(node, ex, stop);
        return;
    }
    if (watch_may_lack_right(node->views, channel, audience)) {
        respond(ex, 503,
                "{\"error\":\"unavailable\",\"message\":\"this node is building its views\"}");
        return;
    }
    (void)snprintf(json, sizeof(json),
                   "{\"error\":\"protected\",\"message\":\"this needs %s\",\"audience\":\"%s\","
                   "\"tier\":%" PRIu32 "%s}",
                   needs[audience->level], audience_level_names[audience->level], audience->tier,
                   more);
    respond(ex, 403, json);
}

void watch_refuse(const struct node *node, struct http_exchange *ex, const char *channel)
{
    struct account_audience audience;
    const struct view_stop *stop = watch_stopped_fold(node->views, channel, NULL);
    if (stop != NULL) {
        stopped_refuse(node, ex, stop);
    } else if (watch_audience(node->views, channel, &audience) != 0) {
        refuse_unknown(ex);
    } else {
        refuse(node, ex, channel, &audience, "");
    }
}

void watch_refuse_broadcast(const struct node *node, struct http_exchange *ex, const char *channel,
                            uint64_t broadcast)
{
    struct account_audience audience;
    char member[MEMBER_MAX] = ",\"broadcast\":\"live\"";
    if (broadcast != WATCH_LIVE) {
        (void)snprintf(member, sizeof(member), ",\"broadcast\":\"%016" PRIx64 "\"", broadcast);
    }
    if (watch_needed_audience(node->views, channel, broadcast, &audience) != 0) {
        refuse_unknown(ex);
    } else if (audience_is_protected(audience.level)) {
        refuse(node, ex, channel, &audience, member);
    } else {
        watch_refuse(node, ex, channel); /* its signed address is for another broadcast */
    }
}

void watch_user_of(const struct node *node, const struct http_exchange *ex,
                   char ret_user[NAME_LEN_MAX + 1])
{
    struct pass_holder holder;
    ret_user[0] = '\0';
    if (pass_identify(node, ex, &holder)) {
        memcpy(ret_user, holder.identity.user.name, NAME_LEN_MAX + 1);
    }
}

bool watch_leave_to_cache(const struct node *node, struct http_exchange *ex, uint64_t broadcast)
{
    if (!endpoint_is_for_admitted(ex) || relays_clearance(node->relays, ex) != CLEARANCE_CACHE) {
        return false;
    }
    const struct endpoint *e = endpoint_find(node, "GET", http_path(ex));
    if (e == NULL || !endpoint_takes_shared(e)) {
        return false;
    }
    http_share_with_admitted(ex, broadcast);
    return true;
}

enum video_link { REFUSES_VIDEO_LINK, TAKES_VIDEO_LINK };

/* For what is protected. `broadcast` NULL: only the channel counts. */
static bool admit(const struct node *node, struct http_exchange *ex, const char *channel,
                  const uint64_t *broadcast, const char *ticket, enum video_link link)
{
    http_mark_protected(ex);
    if (http_header(ex, "x-weir-secret") != NULL) {
        return node_authorised(node, ex);
    }
    const uint64_t without_video = channel[0] != '\0' ? RIGHTS_OF_CHANNEL : RIGHTS_OF_SITE;
    if (watch_leave_to_cache(node, ex, broadcast != NULL ? *broadcast : without_video)) {
        return true;
    }
    if (ticket == NULL) {
        ticket = http_query(ex, WATCH_TICKET_PARAMETER);
    }
    char user[NAME_LEN_MAX + 1];
    watch_user_of(node, ex, user);
    const bool passes_channel =
        watch_admits(node, channel, user, ticket) ||
        (link == TAKES_VIDEO_LINK && watch_sole_broadcast(node, channel, user, ticket) != 0);
    if (!passes_channel) {
        watch_refuse(node, ex, channel);
        return false;
    }
    if (broadcast != NULL && !watch_admits_broadcast(node, channel, *broadcast, user, ticket)) {
        watch_refuse_broadcast(node, ex, channel, *broadcast);
        return false;
    }
    return node->relays == NULL || relays_node_knows_rights(node->relays, ex, channel);
}

bool watch_guard(const struct node *node, struct http_exchange *ex, const char *channel,
                 const char *ticket)
{
    return !watch_is_protected(node->views, channel) ||
           admit(node, ex, channel, NULL, ticket, REFUSES_VIDEO_LINK);
}

bool watch_guard_broadcast(const struct node *node, struct http_exchange *ex, const char *channel,
                           uint64_t broadcast, const char *ticket)
{
    return !watch_broadcast_is_protected(node->views, channel, broadcast) ||
           admit(node, ex, channel, &broadcast, ticket, TAKES_VIDEO_LINK);
}

bool watch_guard_any_video(const struct node *node, struct http_exchange *ex, const char *channel)
{
    return !watch_is_protected(node->views, channel) ||
           admit(node, ex, channel, NULL, NULL, TAKES_VIDEO_LINK);
}

bool watch_is_confined(const struct node *node, struct http_exchange *ex, const char *channel,
                       uint64_t *ret_broadcast)
{
    char user[NAME_LEN_MAX + 1];
    const char *ticket = http_query(ex, WATCH_TICKET_PARAMETER);
    if (!watch_is_protected(node->views, channel) || http_header(ex, "x-weir-secret") != NULL ||
        watch_leave_to_cache(node, ex, RIGHTS_OF_CHANNEL)) {
        return false;
    }
    watch_user_of(node, ex, user);
    if (watch_admits(node, channel, user, ticket)) {
        return false;
    }
    *ret_broadcast = watch_sole_broadcast(node, channel, user, ticket);
    return true;
}
