/* Passes a viewer's request to a node, and the node's answer to that viewer alone. Loop thread. */
#ifndef NODES_UPSTREAM_FORWARD_FORWARD_H
#define NODES_UPSTREAM_FORWARD_FORWARD_H

#include "media/package/path.h"
#include "nodes/upstream/forward/outbound.h"

enum forward_scope {
    /* A relay on a machine of its own: only with a lease. */
    FORWARD_PUBLIC,
    /* A process in front of its own node: everything, also upgrades, and also without a lease. */
    FORWARD_ALL,
    /* A node: to the homes of the request's http_destination, with the secret if it has one. */
    FORWARD_TO_HOMES,
};

struct forward_limits {
    /* At least 16 each. When half are used, an address that has a sixteenth gets no more. */
    unsigned requests, downloads;
    size_t held_bytes; /* of all uploads, and of answers without a length */
};

#define FORWARD_LIMITS {.requests = 4096, .downloads = 512, .held_bytes = 128U << 20}

/* Live video may exceed each limit of the forwarder and the cache by half. So no other requests,
 * such as those for recordings in a bucket that hangs, can use up its places. */
static inline size_t forward_limit(size_t limit, bool is_live)
{
    return is_live ? limit + limit / 2 : limit;
}

/* By the path alone. Only a cache knows whether a segment is live. */
bool forward_is_live(const struct edge_path *path);

struct forwarder;

/* Copies `limits`, and borrows the others. NULL: out of memory. */
struct forwarder *forwarder_new(struct upstream *upstream, struct outbounds *outbounds,
                                enum forward_scope scope, const struct forward_limits *limits);
/* Ends all requests and tunnels. May be NULL. */
void forwarder_free(struct forwarder *f);

struct forward_hooks {
    void *data;
    /* Gives the short answer to a successful change. It owns the reference to `body`. */
    void (*changed)(void *data, struct http_exchange *ex, const struct http_streamed_answer *answer,
                    struct http_body *body);
    /* More header lines for a request. They are static. */
    const char *(*headers)(void *data, const struct http_exchange *ex);
};
void forwarder_set_hooks(struct forwarder *f, const struct forward_hooks *hooks);

/* Answers `ex`, now or later. */
void forward(struct forwarder *f, struct http_exchange *ex);
/* The same for a request that is known to be for live video. */
void forward_live(struct forwarder *f, struct http_exchange *ex);
/* For a request that the lease leaves out. Only a process in front of its node forwards it. */
void forward_uncovered(struct forwarder *f, struct http_exchange *ex);
/* Its refusal. A child does not take it for a failure of this relay. */
void forward_refuse_unconfirmed(struct upstream *u, struct http_exchange *ex);
/* An error of the relay itself: JSON below /api/, else text. `message` needs no escaping. */
void forward_refuse(struct http_exchange *ex, int status, const char *message);
/* The same for a failed outbound request. */
void forward_refuse_failed(struct http_exchange *ex, int code);

#endif
