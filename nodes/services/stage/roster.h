/* Who is connected to a stage's room, and who is paired with whom (docs/internals/stage.md).
 *
 * The stage itself says who is admitted and on air. The roster only follows it: each change ends
 * the pairs that are no longer permitted, and makes the missing ones. It does no I/O, and allocates
 * nothing. */
#ifndef NODES_SERVICES_STAGE_ROSTER_H
#define NODES_SERVICES_STAGE_ROSTER_H

#include <netinet/in.h>

#include "base/list.h"
#include "config/config.h"
#include "nodes/services/stage/messages.h"
#include "views/stage/stage.h"

#define ROSTER_SOURCES_EACH 2 /* of a seat, so that OBS can show a speaker in two scenes */
#define ROSTER_SOURCES_MAX  (STAGE_SEATS * ROSTER_SOURCES_EACH)
/* The members who can have pairs at one time. */
#define ROSTER_ACTIVE_MAX     (1 + STAGE_SEATS + ROSTER_SOURCES_MAX)
#define ROSTER_PAIRS_MAX      (STAGE_SEATS * (STAGE_SEATS + 1) / 2 + ROSTER_SOURCES_MAX)
#define ROSTER_CANDIDATES_MAX 16
#define ROSTER_ID_LEN         16
#define ROSTER_PASSWORD_LEN   32
#define ROSTER_PEER_SIZE      64

/* How a page has reached the site. The forwarder chooses the page's candidates by it. */
struct roster_origin {
    char peer[ROSTER_PEER_SIZE];
    char site_host[CONFIG_URL_MAX];
    char asked_host[CONFIG_URL_MAX]; /* "": the request has passed a proxy or another node */
};

struct roster_candidate {
    char host[INET6_ADDRSTRLEN];
    uint16_t port;
    bool is_tcp;
};

/* Where one page reaches the forwarder. They depend on what it has sent, so only it gets them. */
struct roster_routes {
    struct roster_candidate candidates[ROSTER_CANDIDATES_MAX];
    unsigned n;
    bool has_failed; /* there are none, and none is on its way */
};

/* One page. Its owner sets the first group before it joins. */
struct roster_member {
    enum stage_role role;
    uint32_t id;   /* of a speaker, or STAGE_HOST */
    uint32_t seat; /* of a source */
    int64_t joined_ms;
    struct roster_origin origin;

    uint64_t heard_ns; /* its last message */
    struct stage_status status;
    struct roster_routes routes;

    struct list link;
    uint64_t serial; /* unique in the roster */
};

struct roster_side {
    struct roster_member *member;
    char ufrag[ROSTER_ID_LEN + 1], password[ROSTER_PASSWORD_LEN + 1]; /* of the node */
    /* Of the browser; "": its description has not arrived. */
    char peer_ufrag[STAGE_CREDENTIAL_MAX + 1], peer_password[STAGE_CREDENTIAL_MAX + 1];
};

enum { ROSTER_OFFERER, ROSTER_ANSWERER, ROSTER_SIDES };

struct roster_pair {
    char id[ROSTER_ID_LEN + 1];
    struct roster_side sides[ROSTER_SIDES];
};

typedef void (*roster_random)(void *data, void *ret_bytes, size_t n);

/* Others only read it. */
struct roster {
    struct stage stage;
    struct list members; /* the oldest first */
    struct roster_pair pairs[ROSTER_PAIRS_MAX];
    unsigned n_pairs;
    uint64_t version; /* grows with each change of the pairs, or of the active members */
    uint64_t n_joined;
    roster_random random;
    void *random_data;
};

/* It begins with a closed stage. */
void roster_init(struct roster *r, roster_random random, void *random_data);
/* Speakers who are not in the stage stay members without pairs, until their owner removes them. */
void roster_set_stage(struct roster *r, const struct stage *stage);

/* The member that must leave before `newcomer` can join. NULL: none. Of two sources, it is the one
 * that has been silent longer, which is usually the newcomer's former socket. */
struct roster_member *roster_rival(const struct roster *r, const struct roster_member *newcomer);
void roster_join(struct roster *r, struct roster_member *m);
void roster_leave(struct roster *r, struct roster_member *m);

/* Only a member with candidates gets pairs. Its pairs stay while it has any. */
void roster_set_routes(struct roster *r, struct roster_member *m,
                       const struct roster_routes *routes);

/* Stores the browser's credentials, and returns the member who gets the description. NULL: `m` has
 * no such pair, has described it already, or answers before the offer. */
struct roster_member *roster_describe(struct roster *r, const struct roster_member *m,
                                      const struct stage_message *description);
/* Replaces the pair by a new one. False: `m` has no such pair. */
bool roster_restart(struct roster *r, const struct roster_member *m, const char *pair_id);

/* The host with STAGE_HOST, or a speaker. NULL: not connected. */
struct roster_member *roster_person(const struct roster *r, uint32_t id);
/* NULL: it has left. */
struct roster_member *roster_find(const struct roster *r, uint64_t serial);
/* The host and the admitted speakers of an open stage, and the sources of speakers on air. */
bool roster_is_active(const struct roster *r, const struct roster_member *m);
/* ROSTER_SIDES: it is on neither side. */
unsigned roster_side_of(const struct roster_pair *pair, const struct roster_member *m);

#define ROSTER_MEMBER(it) list_entry(it, struct roster_member, link)

#endif
