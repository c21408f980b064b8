/* The check of right.h for connections that stay open: instant mode and the chat. It works at
 * homes, at other nodes and at relays. Callers repeat it every WATCHER_CHECK_MS. Loop thread. */
#ifndef NODES_SERVICES_ADMISSION_WATCHER_H
#define NODES_SERVICES_ADMISSION_WATCHER_H

#include "nodes/site/audience/right.h"
#include "nodes/upstream/ticket.h"
#include "views/accounts/accounts.h"

#define WATCHER_CHECK_MS        1000
#define WATCHER_CREDENTIAL_SIZE TICKET_TEXT_MAX

enum watcher_verdict {
    WATCHER_REFUSED,
    WATCHER_ADMITTED,
    WATCHER_UNDECIDED /* a home is being asked, or a view is built: repeat the call soon */
};

/* For the live broadcast of a protected channel. The ticket may be NULL or "". */
enum watcher_verdict watcher_check(const struct node *node, const char *channel,
                                   const char *ticket);

/* True while this process may have missed the end of a right, because no quorum has confirmed it
 * or its lease. Nobody may then read, whatever watcher_check says. It is cheap. A node is only
 * confirmed on demand, so this can also be true for a moment after a time without calls. */
bool watcher_is_unconfirmed(const struct node *node, const char *channel);

/* On a node. A ticket that stands for a log-in, whether its user has the right or not. Its text
 * changes once a day, so answers about it can be kept. It ends at `until_ms` at the latest. */
void watcher_ticket_of_login(const struct node *node, const char *channel, const char *user,
                             const uint8_t token_hash[ACCOUNT_HASH_SIZE], int64_t until_ms,
                             char ret_ticket[WATCH_TICKET_SIZE]);

/* The token or ticket of the relay that has sent the request; "": a sibling, a process in front of
 * this node, or a node. A link keeps it, because a new relay can get a revoked one's name. The
 * request must be from one of these. */
void watcher_child_credential(const struct node *node, const struct http_exchange *ex,
                              char ret_credential[WATCHER_CREDENTIAL_SIZE]);
/* False when such a request may be one that the child forwards for a viewer. */
bool watcher_child_asks_itself(const struct node *node, const struct http_exchange *ex);
/* False once the child is revoked. At a relay, also while it is not listed. */
bool watcher_knows_child(const struct node *node, const char *credential);
/* True while the child may carry protected channels. */
bool watcher_trusts_child(const struct node *node, const char *credential);

#endif
