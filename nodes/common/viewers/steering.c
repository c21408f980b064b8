#include "nodes/common/viewers/steering.h"

#include <stdio.h>
#include <string.h>
#include <strings.h>

#include "base/metrics.h"
#include "nodes/common/relays/relays.h"
#include "nodes/common/viewers/person.h"
#include "nodes/common/viewers/viewers.h"
#include "nodes/upstream/audience.h"
#include "nodes/upstream/control.h"
#include "nodes/upstream/parents.h"
#include "nodes/upstream/regions.h"
#include "nodes/upstream/steer.h"
#include "nodes/upstream/ticket.h"
#include "views/accounts/accounts.h"

#define HEADERS_MAX 512

METRIC_STATIC(counter, redirects, "weir_relay_redirects_total",
              "Master playlists that were redirected to a relay.");

static bool is_https(const char *url)
{
    return strncasecmp(url, "https:", strlen("https:")) == 0;
}

/* Without the account: a page must get the same relay with and without its cookie. */
static uint64_t viewer_of(const struct http_exchange *ex)
{
    return person_of(
        &(struct person_fields){.agent = http_header(ex, "user-agent"), .peer = http_peer(ex)});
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

static struct steer_choice choose(const struct node *node, const struct http_exchange *ex,
                                  const char *channel, bool prefers_asked,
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
                                    .secure = http_is_secure(ex) || is_https(own_url)};
    if (asked != NULL) {
        request.asked = prefers_asked ? asked->name : NULL;
        return choose_in(node, list, &request, asked->region);
    }
    char region[CONFIG_NAME_MAX];
    if (region_of_viewer(config, ex, region)) {
        choice = choose_in(node, list, &request, region);
    }
    if (choice.n == 0) {
        choice = choose_in(node, list, &request, steer_largest_region(list, request.secure));
    }
    return choice;
}

/* NULL: the viewer stays here. */
static const struct relay_entry *
redirect_target(const struct node *node, const struct http_exchange *ex, const char *channel)
{
    const struct relay_entry *self = NULL;
    const struct steer_choice choice = choose(node, ex, channel, true, &self);
    for (unsigned i = 0; i < choice.n; i++) {
        const struct relay_entry *relay = choice.relays[i];
        if (self != NULL && strcmp(relay->name, self->name) == 0) {
            return NULL;
        }
        if (node->upstream == NULL || !upstream_relay_has_failed(node->upstream, relay)) {
            return relay;
        }
    }
    return NULL;
}

/* A log-in would not follow the redirect. Any ticket is enough, as in viewers_see. */
static bool may_redirect(const struct node *node, struct http_exchange *ex)
{
    char token[ACCOUNT_SECRET_MAX];
    return viewers_is_viewer(node, ex) && http_header(ex, TICKET_HEADER) == NULL &&
           http_query(ex, STEERING_PARAMETER) == NULL && http_header(ex, "authorization") == NULL &&
           !node_cookie(http_header(ex, "cookie"), NODE_COOKIE, token, sizeof(token));
}

bool steering_redirect(const struct node *node, struct http_exchange *ex, const char *channel)
{
    const struct relay_entry *to =
        may_redirect(node, ex) ? redirect_target(node, ex, channel) : NULL;
    if (to == NULL) {
        return false;
    }
    char headers[HEADERS_MAX];
    (void)snprintf(headers, sizeof(headers),
                   "Location: %s/hls/%s/master.m3u8?" STEERING_PARAMETER "=1\r\n"
                   "Cache-Control: no-store\r\n" HTTP_OPEN,
                   to->public_url, channel);
    metric_add(redirects, 1);
    http_respond(ex, 302, "text/plain; charset=utf-8", headers, NULL);
    return true;
}

json_t *steering_relays_json(const struct node *node, struct http_exchange *ex, const char *channel)
{
    const struct relay_entry *asked = NULL;
    /* A page starts at the relay that has served it. Later it spreads with the audience. */
    bool prefers_asked = node->upstream == NULL;
    /* Without a channel, the address spreads viewers over all relays. */
    const struct steer_choice choice =
        choose(node, ex, channel != NULL ? channel : http_peer(ex), prefers_asked, &asked);
    json_t *list = choice.n > 0 ? json_array() : NULL;
    for (unsigned i = 0; i < choice.n; i++) {
        const struct relay_entry *relay = choice.relays[i];
        (void)json_array_append_new(list,
                                    json_pack("{s:s, s:s, s:s}", "name", relay->name, "region",
                                              relay->region, "public", relay->public_url));
    }
    return list;
}
