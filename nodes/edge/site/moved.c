#include "nodes/edge/site/moved.h"

#include <stdio.h>
#include <string.h>

#include "net/http/parse.h"
#include "nodes/site/audience/right.h"
#include "nodes/site/channel_look.h"
#include "views/accounts/addresses.h"
#include "views/accounts/standing.h"

/* The addresses of a hidden channel reveal nothing about each other. */
static bool is_hidden(const struct node *node, const char *channel)
{
    return accounts_channel_state_of(node->views, channel) == ACCOUNT_SUSPENDED ||
           watch_is_protected(node->views, "");
}

void edge_moved_resolve(const struct node *node, struct edge_address *a)
{
    char channel[NAME_LEN_MAX + 1] = "";
    if (a->place == EDGE_CHANNEL && accounts_address(node->views, a->channel, channel) == 0 &&
        !is_hidden(node, channel)) {
        memcpy(a->channel, channel, sizeof(channel));
    }
}

/* The name in the path of a resolved address. The page of a protected channel is served without
 * its data, so the script needs the channel's name. */
static void name_in_path(const struct node *node, const struct edge_address *a,
                         char ret_name[NAME_LEN_MAX + 1])
{
    if (a->place == EDGE_CHANNEL && !a->embed && !a->dock && !a->has_broadcast && a->clip == 0) {
        channel_address(node, a->channel, ret_name);
        if (strcmp(ret_name, a->channel) == 0 ||
            (!is_hidden(node, a->channel) && !watch_is_protected(node->views, a->channel))) {
            return;
        }
    }
    memcpy(ret_name, a->channel, sizeof(a->channel));
}

void edge_moved_path(const struct node *node, const struct edge_address *a,
                     char ret_path[EDGE_ADDRESS_PATH_MAX])
{
    struct edge_address shown = *a;
    name_in_path(node, a, shown.channel);
    edge_address_path(&shown, false, ret_path);
}

/* Not permanent: a channel can return to an earlier address. */
static void redirect(struct http_exchange *ex, const struct edge_address *to)
{
    char path[EDGE_ADDRESS_PATH_MAX];
    char target[HTTP_LINE_MAX];
    char headers[HTTP_HEADERS_MAX];
    edge_address_path(to, to->embed, path);
    if (http_target(ex, target, sizeof(target)) < 0) {
        http_respond_text(ex, 414, "the address is too long for a redirect");
        return;
    }
    const char *query = target + strcspn(target, "?");
    (void)snprintf(headers, sizeof(headers), "Location: %s%s%s\r\nCache-Control: no-store\r\n",
                   to->dock ? "/dock" : "", path, query);
    http_respond(ex, 302, "text/plain", headers, NULL);
}

bool edge_moved_redirect(const struct node *node, struct http_exchange *ex, struct edge_address *a)
{
    const struct edge_address asked = *a;
    if (a->place != EDGE_CHANNEL) {
        return false;
    }
    edge_moved_resolve(node, a);
    struct edge_address right = *a;
    name_in_path(node, a, right.channel);
    if (strcmp(right.channel, asked.channel) == 0) {
        return false;
    }
    redirect(ex, &right);
    return true;
}
