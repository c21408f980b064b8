#include "nodes/services/admission/watcher.h"

#include <assert.h>
#include <stdio.h>
#include <string.h>
#include <sys/param.h>

#include "base/bytes.h"
#include "nodes/services/relays/relays.h"
#include "nodes/upstream/parents.h"
#include "nodes/upstream/rights.h"
#include "nodes/upstream/siblings.h"
#include "views/accounts/relays.h"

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
    if (watch_admits_broadcast(node, channel, WATCH_LIVE, "", ticket)) {
        return WATCHER_ADMITTED;
    }
    return watch_may_lack_live_right(node->views, channel) ? WATCHER_UNDECIDED : WATCHER_REFUSED;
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
    if (watch_stopped_fold(node->views, channel, &(uint64_t){WATCH_LIVE}) != NULL) {
        return WATCHER_UNDECIDED;
    }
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

bool watcher_is_unconfirmed(const struct node *node, const char *channel)
{
    if (node->upstream != NULL) {
        return rights_have_lapsed(node->upstream, channel);
    }
    if (node->relays != NULL && !relays_rights_are_confirmed(node->relays, channel)) {
        return true;
    }
    return node->to_homes != NULL && !node_serves_channel(node, channel) &&
           rights_have_lapsed(node->to_homes, channel);
}

void watcher_ticket_of_login(const struct node *node, const char *channel, const char *user,
                             const uint8_t token_hash[ACCOUNT_HASH_SIZE], int64_t until_ms,
                             char ret_ticket[WATCH_TICKET_SIZE])
{
    const int64_t end_ms = (env_wall_ms(node->env) / DAY_MS + 2) * DAY_MS;
    struct watch_ticket ticket = {.kind = WATCH_TICKET_LOGIN,
                                  .expires_ms = MIN(end_ms, until_ms),
                                  .proof = load_be64(token_hash)};
    (void)snprintf(ticket.user, sizeof(ticket.user), "%s", user);
    watch_ticket_write(node->config, channel, &ticket, ret_ticket);
}

/* --- Relays --- */

static const char *credential_of(const struct node *node, const struct http_exchange *ex)
{
    if (node->upstream != NULL) {
        const char *ticket = http_header(ex, TICKET_HEADER);
        return ticket != NULL && !upstream_is_from_sibling(ex) ? ticket : "";
    }
    char name[RELAY_NAME_MAX + 1];
    const char *token = http_header(ex, UPSTREAM_TOKEN_HEADER);
    return token != NULL && account_relay_token_name(token, name) ? token : "";
}

void watcher_child_credential(const struct node *node, const struct http_exchange *ex,
                              char ret_credential[WATCHER_CREDENTIAL_SIZE])
{
    const char *credential = credential_of(node, ex);
    assert(strlen(credential) < WATCHER_CREDENTIAL_SIZE); /* it was found valid */
    memcpy(ret_credential, credential, strlen(credential) + 1);
}

bool watcher_child_asks_itself(const struct node *node, const struct http_exchange *ex)
{
    struct relay_handle handle;
    return node->upstream != NULL || relays_identify_link(node->relays, ex, &handle);
}

/* NULL: the credential has ended. */
static const struct relay_entry *find_child(const struct node *node, const char *credential)
{
    return node->upstream != NULL ? upstream_child(node->upstream, credential)
                                  : relays_find_by_token(node->relays, credential);
}

bool watcher_knows_child(const struct node *node, const char *credential)
{
    return credential[0] == '\0' || find_child(node, credential) != NULL;
}

bool watcher_trusts_child(const struct node *node, const char *credential)
{
    if (credential[0] == '\0') {
        return true;
    }
    const struct relay_entry *child = find_child(node, credential);
    return child != NULL && child->trusted;
}
