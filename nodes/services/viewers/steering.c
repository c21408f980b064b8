#include "nodes/services/viewers/steering.h"

#include <stdio.h>
#include <string.h>
#include <strings.h>

#include "base/address.h"
#include "base/metrics.h"
#include "base/text/strbuf.h"
#include "base/text/url.h"
#include "net/http/parse.h"
#include "net/http/streamed.h"
#include "net/json/grow.h"
#include "nodes/runtime/cookie.h"
#include "nodes/services/relays/relays.h"
#include "nodes/services/viewers/person.h"
#include "nodes/services/viewers/viewers.h"
#include "nodes/site/audience/right.h"
#include "nodes/upstream/audience.h"
#include "nodes/upstream/control.h"
#include "nodes/upstream/drain.h"
#include "nodes/upstream/parents.h"
#include "nodes/upstream/regions.h"
#include "nodes/upstream/siblings.h"
#include "nodes/upstream/steer.h"
#include "nodes/upstream/ticket.h"
#include "views/accounts/accounts.h"
#include "views/accounts/audience.h"

#define HEADERS_MAX 640
/* Names the first relay that has moved a request. That one serves it, should it come back. */
#define MOVED_PARAMETER   "moved"
#define MOVED_HEADERS_MAX 2048
#define TICKET_ROOT       "/hls/~"
#define BASE64URL         "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789-_"

METRIC_STATIC(counter, redirects, "weir_relay_redirects_total",
              "Master playlists that were redirected to a relay.");
METRIC_STATIC(counter, moves, "weir_relay_moved_requests_total",
              "Requests for video that were redirected by a draining relay or a full node.");

static bool is_https(const char *url)
{
    return strncasecmp(url, "https:", strlen("https:")) == 0;
}

/* Without the account: a page must get the same relay with and without its log-in. */
static uint64_t viewer_of(struct http_exchange *ex)
{
    char name[NAME_LEN_MAX + 1];
    const char *named = http_query(ex, PERSON_PARAMETER);
    if (named == NULL &&
        node_cookie(http_header(ex, "cookie"), PERSON_COOKIE, name, sizeof(name))) {
        named = name;
    }
    const struct person_fields fields = {
        .named = named, .agent = http_header(ex, "user-agent"), .peer = http_peer(ex)};
    return person_of(&fields).number;
}

/* A false header only sends that viewer elsewhere, so it needs no trusted proxy. */
static bool region_of_viewer(const struct config *config, const struct http_exchange *ex,
                             char ret_region[CONFIG_NAME_MAX])
{
    const char *header = config->relay_region_header;
    const char *value = header[0] != '\0' ? http_header(ex, header) : NULL;
    return regions_find(config->relay_networks, http_peer(ex), value, ret_region);
}

static struct steer_choice choose_in(const struct node *node, const struct relay_list *list,
                                     struct steer_request *request, const char *region)
{
    request->region = region;
    if (node->upstream != NULL) {
        request->viewers =
            relay_audience_in_region(upstream_audience(node->upstream), request->channel);
    } else if (node->viewers != NULL) {
        request->viewers = viewers_in_region(node->viewers, request->channel, region);
    }
    return steer_choose(list, request);
}

/* `ret_asked` is the relay that the viewer has asked; NULL: a node, or one of its processes. */
static const struct relay_list *relays_of(const struct node *node, const struct http_exchange *ex,
                                          const struct relay_entry **ret_asked)
{
    if (node->upstream != NULL) {
        *ret_asked = control_self(upstream_control(node->upstream));
        return control_relays(upstream_control(node->upstream));
    }
    if (node->relays == NULL) {
        return NULL;
    }
    *ret_asked = relays_sender(node->relays, ex);
    return relays_running(node->relays);
}

static struct steer_choice choose(const struct node *node, struct http_exchange *ex,
                                  const char *channel, bool needs_trust, bool prefers_asked,
                                  const struct relay_entry **ret_asked)
{
    const struct config *config = node->config;
    const struct relay_list *list = relays_of(node, ex, ret_asked);
    const struct relay_entry *asked = *ret_asked;
    struct steer_choice choice = {0};
    if (list == NULL || list->n == 0 || !config->relay_steering) {
        return choice;
    }
    /* A proxy that is not trusted may have ended the viewer's TLS. */
    const char *own_url = asked != NULL ? asked->public_url : config->site_url;
    struct steer_request request = {.channel = channel,
                                    .viewers_each = config->relay_viewers_each,
                                    .viewer = viewer_of(ex),
                                    .secure = http_is_secure(ex) || is_https(own_url),
                                    .needs_trust = needs_trust};
    char region[CONFIG_NAME_MAX];
    if (asked != NULL) {
        request.asked = prefers_asked ? asked->name : NULL;
        choice = choose_in(node, list, &request, asked->region);
    } else if (region_of_viewer(config, ex, region)) {
        choice = choose_in(node, list, &request, region);
    }
    /* A viewer at a relay stays in its region, unless that relay can't serve the channel. */
    if (choice.n == 0 && (asked == NULL || relay_is_draining(asked) ||
                          drain_has_begun(node->upstream) || (needs_trust && !asked->trusted))) {
        choice = choose_in(node, list, &request, steer_largest_region(list, &request));
    }
    return choice;
}

/* NULL: the viewer stays here. */
static const struct relay_entry *redirect_target(const struct node *node, struct http_exchange *ex,
                                                 const char *channel, bool needs_trust)
{
    const struct relay_entry *self = NULL;
    const struct steer_choice choice = choose(node, ex, channel, needs_trust, true, &self);
    for (unsigned i = 0; i < choice.n; i++) {
        const struct relay_entry *relay = choice.relays[i];
        /* The list of a node of 0.3 may offer a relay that stops. */
        bool is_self = self != NULL && strcmp(relay->name, self->name) == 0;
        if (is_self && !drain_has_begun(node->upstream)) {
            return NULL;
        }
        if (!is_self &&
            (node->upstream == NULL || !upstream_relay_has_failed(node->upstream, relay))) {
            return relay;
        }
    }
    return NULL;
}

/* Any ticket of a relay is enough, as in viewers_see. */
static bool is_of_viewer(const struct node *node, const struct http_exchange *ex)
{
    return viewers_is_viewer(node, ex) && http_header(ex, TICKET_HEADER) == NULL;
}

/* It would not follow a redirect. */
static bool has_login(const struct http_exchange *ex)
{
    char token[ACCOUNT_SECRET_MAX];
    return http_header(ex, "authorization") != NULL ||
           cookie_login(http_header(ex, "cookie"), false, token) != COOKIE_NONE;
}

static bool may_redirect(const struct node *node, struct http_exchange *ex)
{
    return is_of_viewer(node, ex) && http_query(ex, STEERING_PARAMETER) == NULL && !has_login(ex);
}

/* Only a node knows it. */
static bool is_protected(const struct node *node, const char *channel)
{
    return node->views != NULL && channel != NULL &&
           watch_broadcast_is_protected(node->views, channel, WATCH_LIVE);
}

/* The length of "~TICKET/" after /hls/ in the request's path; 0: there is none. */
static size_t ticket_len_of(const struct http_exchange *ex)
{
    const char *path = http_path(ex);
    if (strncmp(path, TICKET_ROOT, strlen(TICKET_ROOT)) != 0) {
        return 0;
    }
    const char *ticket = path + strlen(TICKET_ROOT);
    size_t n = strspn(ticket, BASE64URL);
    return n < WATCH_TICKET_SIZE && ticket[n] == '/' ? n + 2 : 0;
}

/* A relay takes a ticket as the sign of a protected channel. Only a ticket in the path follows the
 * redirect. */
bool steering_redirect(const struct node *node, struct http_exchange *ex, const char *channel)
{
    if (!may_redirect(node, ex)) {
        return false;
    }
    size_t ticket_len = ticket_len_of(ex);
    const struct relay_entry *to = redirect_target(node, ex, channel, ticket_len > 0);
    if (to == NULL || (ticket_len == 0 && (is_protected(node, channel) ||
                                           http_query(ex, WATCH_TICKET_PARAMETER) != NULL))) {
        return false;
    }
    char headers[HEADERS_MAX];
    bool is_tv = false;
    (void)edge_profile_parse(http_query(ex, EDGE_PROFILE_PARAMETER), &is_tv);
    (void)snprintf(headers, sizeof(headers),
                   "Location: %s/hls/%.*s%s/master.m3u8?" STEERING_PARAMETER "=1%s\r\n"
                   "Cache-Control: no-store\r\n" HTTP_OPEN,
                   to->public_url, (int)ticket_len, http_path(ex) + strlen("/hls/"), channel,
                   is_tv ? "&" EDGE_PROFILE_PARAMETER "=tv" : "");
    metric_add(redirects, 1);
    http_respond(ex, 302, "text/plain; charset=utf-8", headers, NULL);
    return true;
}

/* --- Players that must leave --- */

/* NULL: this process admits every viewer. */
static struct places *places_of(const struct node *node)
{
    if (node->upstream == NULL) {
        bool has_relays = node->relays != NULL && relays_running(node->relays)->n > 0;
        return has_relays && node->viewers != NULL ? viewers_places(node->viewers) : NULL;
    }
    struct relay_audience *audience = upstream_audience(node->upstream);
    return upstream_process()->is_front && audience != NULL ? relay_audience_places(audience)
                                                            : NULL;
}

void steering_keep_place(const struct node *node, struct person person)
{
    struct places *places = places_of(node);
    if (places != NULL) {
        (void)places_take(places, person.number, node->config->relay_direct_viewers_max);
    }
}

/* Takes a place if one is free. */
static bool finds_no_place(const struct node *node, struct http_exchange *ex)
{
    struct places *places = places_of(node);
    return places != NULL && is_of_viewer(node, ex) &&
           !places_take(places, person_of_request(ex).number,
                        node->config->relay_direct_viewers_max);
}

static bool is_drained_away(const struct node *node, struct http_exchange *ex)
{
    if (!drain_refuses_viewers(node->upstream) || !node->config->relay_steering ||
        !is_of_viewer(node, ex)) {
        return false;
    }
    const char *moved_by = http_query(ex, MOVED_PARAMETER);
    const struct relay_entry *self = control_self(upstream_control(node->upstream));
    return (moved_by == NULL || strcmp(moved_by, self->name) != 0) &&
           drain_is_due(node->upstream, (uint32_t)person_of_request(ex).number);
}

/* A relay never knows it. Only a home knows which audience a past broadcast has. */
static bool knows_audience(const struct node *node, const char *channel, uint64_t broadcast)
{
    struct account_audience audience;
    if (node->views == NULL) {
        return false;
    }
    return broadcast == WATCH_LIVE || node_serves_channel(node, channel) ||
           (accounts_audience(node->views, channel, &audience) == 0 &&
            !audience.has_broadcast_audiences);
}

/* Only a ticket in the path follows a redirect. */
static bool works_elsewhere(const struct node *node, struct http_exchange *ex, const char *channel,
                            uint64_t broadcast)
{
    if (ticket_len_of(ex) > 0) {
        return true;
    }
    if (knows_audience(node, channel, broadcast)) {
        return !watch_broadcast_is_protected(node->views, channel, broadcast);
    }
    return !has_login(ex) && http_query(ex, WATCH_TICKET_PARAMETER) == NULL;
}

bool steering_turns_away(const struct node *node, struct http_exchange *ex, const char *channel)
{
    return finds_no_place(node, ex) && works_elsewhere(node, ex, channel, WATCH_LIVE) &&
           redirect_target(node, ex, channel, ticket_len_of(ex) > 0) != NULL;
}

static bool is_playback(enum edge_target target)
{
    return target == EDGE_PLAYLIST || target == EDGE_VOD_PLAYLIST || target == EDGE_INIT ||
           target == EDGE_SEGMENT || target == EDGE_PART;
}

/* For a relay whose viewers find no other one. False: the viewer would lose TLS. */
static bool put_cluster_origin(const struct node *node, const struct http_exchange *ex,
                               struct strbuf *out)
{
    const struct config_url *url = control_node(upstream_control(node->upstream));
    const char *site_url = node->config->site_url;
    if (site_url[0] != '\0') {
        strbuf_printf(out, "%s", site_url);
        return is_https(site_url) || !http_is_secure(ex);
    }
    strbuf_printf(out, "%s://%s", url->secure ? "https" : "http",
                  ADDRESS_TEXT(url->at.host, url->at.port));
    return url->secure || !http_is_secure(ex);
}

static void put_path_and_query(const struct node *node, struct http_exchange *ex,
                               struct strbuf *out)
{
    const struct http_head *head = http_request_head(ex);
    const char *query = head->query != 0 ? head->text + head->query : "";
    bool has_query = query[0] != '\0';
    url_encode(out, http_path(ex), "/");
    strbuf_printf(out, "%s%s", has_query ? "?" : "", query);
    if (drain_has_begun(node->upstream) && http_query(ex, MOVED_PARAMETER) == NULL) {
        strbuf_printf(out, "%s" MOVED_PARAMETER "=%s", has_query ? "&" : "?",
                      control_self(upstream_control(node->upstream))->name);
    }
}

bool steering_move(const struct node *node, struct http_exchange *ex, const struct edge_path *path)
{
    if (!is_playback(path->target)) {
        return false;
    }
    bool is_drained = is_drained_away(node, ex);
    if ((!is_drained && !finds_no_place(node, ex)) ||
        !works_elsewhere(node, ex, path->channel, path->broadcast)) {
        return false;
    }
    char headers[MOVED_HEADERS_MAX];
    struct strbuf out = strbuf_over(headers, sizeof(headers));
    const struct relay_entry *to = redirect_target(node, ex, path->channel, ticket_len_of(ex) > 0);
    strbuf_printf(&out, "Location: ");
    if (to != NULL) {
        strbuf_printf(&out, "%s", to->public_url);
    } else if (!is_drained || http_query(ex, MOVED_PARAMETER) != NULL ||
               !put_cluster_origin(node, ex, &out)) {
        return false;
    }
    put_path_and_query(node, ex, &out);
    strbuf_printf(&out, "\r\nCache-Control: no-store\r\n" HTTP_OPEN);
    if (!strbuf_fits(&out)) {
        return false;
    }
    metric_add(moves, 1);
    http_respond(ex, 302, "text/plain; charset=utf-8", headers, NULL);
    return true;
}

/* --- Pages --- */

/* A page finds out from the list that it was loaded from a relay, and whether that is trusted. */
static void include_asked(struct steer_choice *choice, const struct relay_entry *asked)
{
    for (unsigned i = 0; i < choice->n; i++) {
        if (strcmp(choice->relays[i]->name, asked->name) == 0) {
            return;
        }
    }
    if (choice->n == STEER_CHOICES) {
        choice->relays[STEER_CHOICES - 1] = asked;
    } else if (choice->n > 0 && relay_is_draining(asked)) {
        choice->relays[choice->n++] = asked;
    }
}

/* Takes the place of a channel's name, so that viewers without one spread over all relays. */
static const char *spreading_key(struct http_exchange *ex)
{
    const char *named = http_query(ex, PERSON_PARAMETER);
    return named != NULL && name_valid(named) ? named : http_peer(ex);
}

json_t *steering_relays_json(const struct node *node, struct http_exchange *ex, const char *channel)
{
    const struct relay_entry *asked = NULL;
    bool needs_trust = http_query(ex, "trusted") != NULL || is_protected(node, channel);
    /* A page starts at the relay that has served it. Later it spreads with the audience. */
    bool prefers_asked = node->upstream == NULL;
    struct steer_choice choice = choose(node, ex, channel != NULL ? channel : spreading_key(ex),
                                        needs_trust, prefers_asked, &asked);
    if (channel == NULL && !needs_trust && asked != NULL) {
        include_asked(&choice, asked);
    }
    json_t *list = choice.n > 0 ? json_array() : json_null();
    for (unsigned i = 0; i < choice.n; i++) {
        const struct relay_entry *relay = choice.relays[i];
        list =
            json_with_element(list, json_pack("{s:s, s:s, s:s, s:o*}", "name", relay->name,
                                              "region", relay->region, "public", relay->public_url,
                                              "trusted", relay->trusted ? json_true() : NULL));
    }
    return list;
}
