/* A role: one job of a node. `weir node` starts those that the configuration switches on.
 *
 * Threads: the log role (nodes/broker/broker.h) runs on a loop thread of its own. All others share
 * the front loop and its services below, and reach the log only through the client. Roles never
 * include each other: they communicate through the log, the views, HTTP and the calls below. */
#ifndef NODES_RUNTIME_ROLE_H
#define NODES_RUNTIME_ROLE_H

#include "base/auth_guard.h"
#include "base/env.h"
#include "clients/log/weir_log.h"
#include "config/config.h"
#include "net/http.h"
#include "net/transfer.h"
#include "store/store.h"
#include "views/views.h"

struct calls;
struct detour_monitor;
struct endpoint;
struct homes;
struct journals;
struct node_directory;
struct node_forwarding;
struct node_relays;
struct pictures;
struct role;
struct speech;
struct transcripts;
struct upstream;
struct viewers;

/* A stream that ingest hands to a transcode role (nodes/transcode/stream.h). */
struct node_job {
    const char *channel;
    const char *names; /* of the renditions from 1 on, between commas; NULL: from an older node */
    int64_t epoch, wall_ms;
    uint64_t broadcast;
    bool discontinuity;
};

/* The front loop's services; every pointer outlives the roles. */
struct node {
    const struct config *config;
    struct config *directory; /* the same: its nodes follow the cluster */
    const struct config_node *self;
    struct env *env;
    struct auth_guard *auth;    /* NULL: failures are neither counted nor slowed */
    struct env *sockets;        /* for connections to nodes and brokers; NULL: env's own */
    struct env *public_sockets; /* TLS for viewers and encoders; NULL: not in use */
    struct upstream *upstream;  /* of a relay, which has no client, views and store; else NULL */
    struct weir_client *client;
    struct views *views;
    struct homes *homes;                  /* NULL on a relay */
    struct upstream *to_homes;            /* for channels that this node does not serve */
    struct node_forwarding *forwarding;   /* of requests for those */
    struct node_directory *live_channels; /* of all partitions */
    struct node_relays *relays;           /* what a node knows about relays; NULL on a relay */
    struct viewers *viewers;              /* NULL: this process counts none */
    struct store *store;
    struct store_cluster *store_cluster;
    struct journals *journals; /* of live video; NULL on a relay */
    struct pictures *pictures;
    struct transcripts *transcripts;     /* NULL: chapters and captions can't be searched */
    struct bucket *bucket;               /* NULL: no s3.url */
    struct http_server *http;            /* public */
    struct http_server *internal;        /* for other nodes, over TLS; NULL without tls.* */
    struct http_client *http_client;     /* to other nodes' `internal`, at config_internal */
    struct calls *calls;                 /* between nodes; NULL on a relay */
    struct detour_monitor *links;        /* to other nodes; NULL on a relay */
    struct transfers *transfers;         /* to outside services */
    struct speech *speech;               /* NULL: no speech.url */
    const struct role *const *described; /* all roles with endpoints, also those that are off */
    /* Starts a job on this node without a socket; NULL: no such role. A refusal closes `link`. */
    void (*transcode)(void *role, const struct node_job *job, struct env_stream *link);
    void *transcode_role;
    bool has_rejoined; /* the journals that were open at its start (nodes/program/ready.h) */
    bool is_stopping;  /* it takes no new work (nodes/program/handover.h) */
};

struct role {
    const char *name;
    uint32_t bit; /* CONFIG_ROLE_x */
    /* Adds its routes, opens its listeners. */
    int (*start)(struct node *node, void **ret_state, struct error *err);
    /* Moves its work to other nodes. It is called again and again before a planned stop, while all
     * services still run. True: nothing is left. May be NULL. */
    bool (*hand_over)(void *state, uint64_t elapsed_ms);
    /* Frees everything, then calls cb. The HTTP servers are drained already: no route runs. */
    void (*stop)(void *state, void (*cb)(void *data), void *data);
    const struct endpoint *const *endpoints; /* tables (endpoint.h); may be NULL */
    const char *served_at; /* for their description: "nodes with the role `edge`" */
};
extern const struct role role_ingest, role_transcode, role_edge, role_chat, role_api;

/* Adds routes. With TLS, only the internal server has /internal/, both servers have /api/admin/
 * and the lists that commands show, and the public one has the rest; forwarded requests find all
 * on the internal one. Without TLS, one server has them all. */
int node_routes(const struct node *node, const struct http_route *routes, unsigned n,
                struct error *err);

/* A GET request to a member, with the cluster secret, for `http_client`. `path` is borrowed. */
struct http_call_options node_request(const struct node *node, const struct config_node *to,
                                      const char *path, uint32_t timeout_ms, size_t response_max);

/* This node's place among those that serve a partition of a topic, for work that one of them should
 * do: later ones wait longer. Each `turn` starts with another node. NODE_RANK_NEVER: it has none.
 * For a topic that all nodes fold, only the homes of the directory have a rank. */
#define NODE_RANK_NEVER UINT32_MAX
uint32_t node_rank_in(const struct node *node, enum view_topic topic, uint32_t partition,
                      uint64_t turn);
/* This node answers for that partition of a topic, and runs its jobs (nodes/homes/homes.h). */
bool node_serves(const struct node *node, enum view_topic topic, uint32_t partition);
bool node_serves_channel(const struct node *node, const char *channel);
/* Any front node or member of the cluster. NULL: unknown. */
const struct config_node *node_named(const struct node *node, const char *name);

/* Produces a record (views_submit_message) whose loss does no harm. */
void node_submit_detached(const struct node *node, enum view_topic topic, const char *name,
                          const struct ProtobufCMessage *message);

/* An id of 16 hexadecimal digits, in either case; 0: it is none. */
uint64_t node_id_parse(const char *text);

/* A browser's log-in is a token in this cookie. Scripts of the page can't read it. */
#define NODE_COOKIE "weir_session"
/* The value of a cookie in a Cookie field, which may be NULL. False: there is none. */
bool node_cookie(const char *cookies, const char *name, char *ret_value, size_t size);

/* The HTTP status for a WEIR_E code. */
int node_http_status(int code);

/* True when the request carries the valid token of a relay. */
bool node_is_from_relay(const struct node *node, const struct http_exchange *ex);

/* True when the request carries the cluster secret (header X-Weir-Secret), compared in constant
 * time. Otherwise answers 401, now or later. Every /internal/ and /api/admin/ handler calls it
 * first. */
bool node_authorised(const struct node *node, struct http_exchange *ex);

#endif
