#include "nodes/common/audience/watcher.h"

#include <stdio.h>
#include <string.h>

#include "base/bytes.h"
#include "nodes/common/relays/relays.h"
#include "nodes/upstream/control.h"
#include "nodes/upstream/rights.h"
#include "nodes/upstream/siblings.h"
#include "nodes/upstream/ticket.h"

#define DAY_MS 86400000

/* --- Viewers --- */

static enum watcher_verdict ask_home(struct upstream *upstream, const char *channel,
                                     const char *ticket)
{
    const struct rights_question question = {channel, WATCH_LIVE, ticket, strlen(ticket)};
    switch (rights_check(upstream, &question, NULL)) {
    case RIGHTS_YES:
        return WATCHER_ADMITTED;
    case RIGHTS_PENDING:
        return WATCHER_UNDECIDED;
    default:
        return WATCHER_REFUSED;
    }
}

static enum watcher_verdict read_views(const struct node *node, const char *channel,
                                       const char *ticket)
{
    return watch_admits_broadcast(node, channel, WATCH_LIVE, "", ticket) ? WATCHER_ADMITTED
                                                                         : WATCHER_REFUSED;
}

/* Only homes know subscriptions. What a ticket says about one is not believed: it may have been
 * refunded since. */
static enum watcher_verdict check_away(const struct node *node, const char *channel,
                                       const char *text)
{
    struct watch_ticket ticket;
    enum watcher_verdict verdict = read_views(node, channel, text);
    if (!watch_ticket_read(node->config, channel, text, env_wall_ms(node->env), &ticket) ||
        ticket.kind != WATCH_TICKET_LOGIN ||
        (verdict == WATCHER_ADMITTED && ticket.paid_until_ms == 0)) {
        return verdict;
    }
    return ask_home(node->to_homes, channel, text);
}

enum watcher_verdict watcher_check(const struct node *node, const char *channel, const char *ticket)
{
    if (ticket == NULL || ticket[0] == '\0') {
        return WATCHER_REFUSED;
    }
    if (node->upstream != NULL) {
        return ask_home(node->upstream, channel, ticket);
    }
    if (node->to_homes != NULL && !node_serves_channel(node, channel)) {
        return check_away(node, channel, ticket);
    }
    return read_views(node, channel, ticket);
}

void watcher_ticket_of_login(const struct node *node, const char *channel, const char *user,
                             const uint8_t token_hash[ACCOUNT_HASH_SIZE],
                             char ret_ticket[WATCH_TICKET_SIZE])
{
    struct watch_ticket ticket = {.kind = WATCH_TICKET_LOGIN,
                                  .expires_ms = (env_wall_ms(node->env) / DAY_MS + 2) * DAY_MS,
                                  .proof = load_be64(token_hash)};
    (void)snprintf(ticket.user, sizeof(ticket.user), "%s", user);
    watch_ticket_write(node->config, channel, &ticket, ret_ticket);
}

/* --- Relays --- */

static bool name_child_of_relay(struct upstream *upstream, const struct http_exchange *ex,
                                char ret_name[RELAY_NAME_MAX + 1])
{
    char name[CONFIG_NAME_MAX] = "";
    const char *ticket = http_header(ex, TICKET_HEADER);
    if (!upstream_is_downstream(upstream, ex)) {
        return false;
    }
    if (!upstream_is_from_sibling(ex) && (ticket == NULL || !ticket_child(ticket, name))) {
        return false;
    }
    (void)snprintf(ret_name, RELAY_NAME_MAX + 1, "%.*s", RELAY_NAME_MAX, name);
    return true;
}

bool watcher_name_child(const struct node *node, const struct http_exchange *ex,
                        char ret_name[RELAY_NAME_MAX + 1])
{
    struct relay_handle handle;
    if (node->upstream != NULL) {
        return name_child_of_relay(node->upstream, ex, ret_name);
    }
    if (!relays_identify_link(node->relays, ex, &handle)) {
        return false;
    }
    memcpy(ret_name, handle.name, sizeof(handle.name));
    return true;
}

bool watcher_trusts_child(const struct node *node, const char *name)
{
    if (name[0] == '\0') {
        return true;
    }
    if (node->upstream == NULL) {
        return relays_trusts_name(node->relays, name);
    }
    const struct relay_entry *child =
        relay_list_find(control_relays(upstream_control(node->upstream)), name);
    return child != NULL && child->trusted;
}
