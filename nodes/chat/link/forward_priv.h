/* Shared by forward.c, forwarded.c, claims.c, echo.c and tickets.c. */
#ifndef NODES_CHAT_LINK_FORWARD_PRIV_H
#define NODES_CHAT_LINK_FORWARD_PRIV_H

#include "base/limits/lru.h"
#include "nodes/chat/command.h"
#include "nodes/chat/link/forward.h"
#include "nodes/chat/link/uplink.h"

/* What the present link's node knows of a viewer. */
enum forward_state {
    FORWARD_UNKNOWN,
    FORWARD_OPEN,      /* but not logged in again yet */
    FORWARD_RESTORING, /* the log-in is on its way */
    FORWARD_READY,
};

/* A connection that is logged in, or has requests without an answer. */
struct forward {
    struct conn *conn;
    struct forwarder *forwarder;
    struct map_link link;
    struct map_link of_conn; /* in chat->forwards */
    struct list turn;        /* in forwarder->to_restore, ->to_retry or ->to_claim */
    uint32_t id;
    uint32_t n_partitions; /* of the homes, when it began */
    enum forward_state state;
    uint32_t last_request;
    uint32_t restore_request;
    char *token;          /* or pass, of its log-in; NULL: it has none */
    bool tells_rooms;     /* the node knows its rooms */
    struct list pendings; /* oldest first */
    size_t pending_bytes;
    struct list echoes;
    unsigned n_echoes;
    struct lru tickets;           /* of its log-in, for protected rooms */
    struct chat_link_text person; /* IRC: of the message that is being delivered */
};

enum pending_kind {
    PENDING_LOG_IN,
    PENDING_JOIN, /* it runs here once the next hop has described the user */
    PENDING_READ,
    PENDING_SEND, /* with a nonce */
    PENDING_WRITE /* may not be repeated */
};

struct forwarded {
    struct forward *forward;
    struct list of_viewer, by_age;
    enum pending_kind kind;
    uint32_t id;
    uint32_t number;     /* of the request on a relay's link to this node */
    bool is_sent;        /* over the present link */
    bool may_have_run;   /* at an earlier node */
    uint64_t expires_ns; /* it does not expire before an older one of its list */
    char room[NAME_LEN_MAX + 1], nonce[CHAT_NONCE_MAX + 1];
    size_t len;
    uint8_t json[];
};

struct forwarder {
    struct chat *chat;
    struct uplink uplink;
    struct env_timer tick;
    bool is_ticking;
    unsigned ticks, idle_ticks;
    struct map viewers;
    uint32_t last_id;
    struct list to_restore, to_retry;
    unsigned n_restoring;
    struct list to_claim; /* ready viewers with a claim of watch time that is not sent yet */
    unsigned n_claims;    /* gathered since the last ones were sent */
    uint64_t claims_due_ns;
    struct list joins, requests; /* struct forwarded, by age */
    size_t pending_bytes;
};

/* --- forward.c */
/* Only while there is a link. */
void forward_put(struct forward *f, struct chat_link_message *m);
void forward_log_in(struct forward *f, const json_t *request, const json_t *authed);
/* Passes output of the node to the client. */
void forward_deliver(struct forward *f, const struct chat_link_message *m);
/* Frees it if it is not logged in and waits for nothing. */
void forward_release(struct forward *f);
/* Earlier requests of its connection must be answered first. forward_continue follows. */
bool forward_must_wait(const struct forward *f);

/* --- forwarded.c. Functions that answer a request free it, and may free its viewer's forward. */
/* False: the client got an error. */
bool forwarded_add(struct forward *f, const struct request *r);
void forwarded_send_all(struct forward *f);
/* NULL: it has been answered. */
struct forwarded *forwarded_find(const struct forward *f, uint32_t id);
void forwarded_answer(struct forwarded *p, const struct chat_link_message *m);
void forwarded_free(struct forwarded *p);
/* The link is lost: keeps the requests that may be repeated, and answers the others. */
void forwarded_recall(struct forwarder *fw);
/* Answers those that expire before this time. */
void forwarded_expire(struct forwarder *fw, uint64_t before_ns);

/* --- claims.c */
/* After forwarded_add. False: the caller sends the request. */
bool claims_gather(struct forward *f, const struct request *r);
void claims_send_due(struct forwarder *fw);
/* True while the viewer's only request is a gathered claim. */
bool claims_has_own(const struct forward *f);
/* Before a message that must not overtake the viewer's claim. */
void claims_send_own(struct forward *f);

/* --- echo.c */
void echo_expect(struct forward *f, const char *room, const char *nonce);
void echo_cancel(struct forward *f, const char *room, const char *nonce);
void echoes_forget(struct forward *f);

/* --- tickets.c */
void tickets_init(struct forward *f);
/* As forward_login_ticket. */
const char *tickets_get(struct forward *f, const char *room);
void tickets_take(struct forward *f, const struct chat_link_message *answer);

#endif
