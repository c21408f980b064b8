/* Who may have a protected channel's data at a relay (docs/internals/relays.md).
 *
 * A relay has no secret and no views, so it asks a home about its viewers' tickets, in batches. A
 * verdict is valid for RIGHTS_LEASE_MS after a quorum has last confirmed it. Each answer also
 * renews the channel's lease: it confirms all earlier admissions, except those that it revokes.
 * A revocation or a purge only makes the relay ask again, so only a ticket's first use waits.
 *
 * A question is `POST RIGHTS_PATH?channel=NAME` with a line `BROADCAST TICKET` for each ticket.
 * BROADCAST has 16 hexadecimal digits. rights/answer.h has the answer. Further parameters:
 *
 *   lease, position   the cursor of the last answer, or 0
 *   home              the node that should answer, if it works; 0: any home
 *   wait=1            the home may hold the question until a revocation, for up to RIGHTS_HELD_MS
 *
 * Loop thread. */
#ifndef NODES_UPSTREAM_RIGHTS_H
#define NODES_UPSTREAM_RIGHTS_H

#include "nodes/upstream/upstream.h"

#define RIGHTS_PATH        "/api/relay/rights"
#define RIGHTS_BATCH_MAX   512 /* lines */
#define RIGHTS_TICKET_SIZE 256 /* with its NUL */
#define RIGHTS_ID_DIGITS   16
#define RIGHTS_BYTES_MAX   ((size_t)RIGHTS_BATCH_MAX * (RIGHTS_ID_DIGITS + 1 + RIGHTS_TICKET_SIZE))
#define RIGHTS_HELD_MS     1000
/* A home with an older confirmation does not answer, so that there is time to ask another. */
#define RIGHTS_CONFIRMED_MS 2000
/* Also for a node's own viewers. It outlasts an election, and with the chat's half second between
 * checks, a right still ends within 5 s. */
#define RIGHTS_LEASE_MS 4200

/* In place of a broadcast: only the channel's right counts, or that of a private site too. */
#define RIGHTS_OF_CHANNEL UINT64_MAX
#define RIGHTS_OF_SITE    (UINT64_MAX - 1)

/* --- Relays --- */

/* This process may carry protected channels. Always true in a node, and in front of one. A change
 * is a `rerouted` event of upstream_listen. When any relay loses its trust, all are purged. */
bool upstream_is_trusted(const struct upstream *u);
/* The request comes from a sibling, or from a child that is trusted. The parents of a trusted relay
 * are trusted too (tree.h). */
bool upstream_is_trusted_downstream(struct upstream *u, const struct http_exchange *ex);

/* A relay's cache sends RIGHTS_KEEPS with its fetches: it will check its viewers. A node that is no
 * home sends RIGHTS_NEVER with what it forwards for a relay that is not trusted. */
#define RIGHTS_HEADER "X-Weir-Protected"
#define RIGHTS_KEEPS  "keep"
#define RIGHTS_NEVER  "never"
/* On a fetch that a stranger may have caused, because the cache learns from the answer whether it
 * must check its viewers. For a protected channel, such a fetch causes no encoding. */
#define RIGHTS_UNCHECKED_HEADER "X-Weir-Unchecked"
#define RIGHTS_UNCHECKED_LINE   RIGHTS_UNCHECKED_HEADER ": 1\r\n"

/* What the sender of a request may get of a protected channel. */
enum rights_clearance {
    CLEARANCE_VIEWER, /* what its log-in or its ticket admits it to */
    CLEARANCE_CACHE,  /* everything, marked as of http_keep_for_relay */
    CLEARANCE_NONE,
};
/* For a request to a relay. */
enum rights_clearance upstream_clearance(struct upstream *u, const struct http_exchange *ex);

/* --- Viewers --- */

/* Its texts are borrowed during a call. */
struct rights_question {
    const char *channel;
    uint64_t broadcast; /* or WATCH_LIVE, or RIGHTS_OF_x */
    const char *ticket; /* needs no NUL, and may be any text */
    size_t ticket_len;
};

enum rights_verdict {
    RIGHTS_NO, /* also at a relay that is not trusted, and when too many tickets are new */
    RIGHTS_YES,
    RIGHTS_PENDING, /* a node is being asked */
};

struct rights_waiter {
    struct list link;
    /* Runs once, later, within 4 s. False also when no node has answered. */
    void (*cb)(struct rights_waiter *waiter, bool is_admitted);
};

/* With RIGHTS_PENDING, `waiter` waits; it may be NULL, and its `cb` must be set. For a lasting
 * connection, ask again at least once a second. */
enum rights_verdict rights_check(struct upstream *u, const struct rights_question *question,
                                 struct rights_waiter *waiter);
/* True: the channel's lease has run out, so its admissions are void. */
bool rights_have_lapsed(const struct upstream *u, const char *channel);
/* For a waiter whose callback has not run. All must be cancelled before upstream_close. */
void rights_cancel(struct rights_waiter *waiter);

#endif
