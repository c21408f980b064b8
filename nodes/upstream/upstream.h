/* Where a relay gets what it serves (docs/internals/relays.md).
 *
 * A hop is a sibling process, a parent relay or a node. All of them speak the public protocols.
 * Loop thread. */
#ifndef NODES_UPSTREAM_UPSTREAM_H
#define NODES_UPSTREAM_UPSTREAM_H

#include "base/list.h"
#include "config/config.h"
#include "net/http.h"

#define UPSTREAM_TOKEN_HEADER "X-Weir-Relay"
#define UPSTREAM_HEADERS_MAX  768

struct revocation;
struct upstream;

/* `config` is borrowed. WEIR_ECONFIG, WEIR_ENOMEM. */
int upstream_new(struct env *env, const struct config *config, struct upstream **ret_upstream,
                 struct error *err);
/* Ends its connections. Open calls complete with WEIR_ECLOSED. */
void upstream_close(struct upstream *u);
/* After the loop has ended. May be NULL. */
void upstream_free(struct upstream *u);

enum upstream_kind { UPSTREAM_NODE, UPSTREAM_RELAY, UPSTREAM_SIBLING };

/* The caller's copy; it stays valid. */
struct upstream_hop {
    enum upstream_kind kind;
    bool is_home; /* of a node's upstream (to_homes.h): it may answer 421 */
    uint64_t id;  /* equal for equal hops */
    struct http_client *client;
    struct config_address at;
    char headers[UPSTREAM_HEADERS_MAX]; /* complete lines for every request to this hop */
};

/* The next hop for public data about `key`: a channel's name, or the path of what belongs to no
 * channel. A path never goes to another relay, which could change the page's scripts. With NULL it
 * is a node: for everything with a log-in. WEIR_EUNAVAILABLE: there is none. */
int upstream_choose(struct upstream *u, const char *key, struct upstream_hop *ret_hop);
/* A node that is none of the `n` hops in `tried`, and is worth a try (health.h). WEIR_EUNAVAILABLE:
 * there is none. */
int upstream_choose_other_node(struct upstream *u, const char *key,
                               const struct upstream_hop *tried, unsigned n,
                               struct upstream_hop *ret_hop);
/* For a link to a node on which the relay speaks for itself. Never for a viewer's request. */
void upstream_hop_add_link_header(const struct upstream *u, struct upstream_hop *hop);
/* A GET request to the hop, with its headers. `hop` and `path` are borrowed. */
struct http_call_options upstream_request(const struct upstream_hop *hop, const char *path,
                                          uint32_t timeout_ms, size_t response_max);
/* The hop refused a connection, broke it or was silent. It is avoided until it is ready. */
void upstream_failed(struct upstream *u, const struct upstream_hop *hop);

/* Tells the listeners, and stamps the following requests about the channel. NULL: all. */
void upstream_purge(struct upstream *u, const char *channel);
/* The same for only the pictures and cues of a channel or a user; "": of the site. Video stays. */
void upstream_purge_files(struct upstream *u, const char *name);
/* The following requests get no answer from a hop that is behind the present. */
void upstream_stamp_all(struct upstream *u);

/* The lease: the cluster has recently confirmed that this relay has missed no purge. Always true in
 * a node. */
bool upstream_is_confirmed(const struct upstream *u);
/* False: the lease leaves out the scope of this channel's video, or of this request
 * (control/scope.h). */
bool upstream_covers_channel(const struct upstream *u, const char *channel);
bool upstream_covers_request(const struct upstream *u, struct http_exchange *ex);
/* The request comes from a child relay or a sibling, not from a viewer. */
bool upstream_is_downstream(struct upstream *u, const struct http_exchange *ex);

/* Callbacks may be NULL. A callback may remove its own listener, but no other. */
struct upstream_listener {
    struct list link;
    void *data;
    /* Nothing fetched so far about this channel may be served. NULL: about any channel. */
    void (*purge)(void *data, const char *channel);
    void (*purge_files)(void *data, const char *name);
    /* Nothing that came through another relay may be served (revocation.h). */
    void (*revoked)(void *data, const struct revocation *revocation);
    /* upstream_is_confirmed has changed. */
    void (*lease)(void *data, bool confirmed);
    /* The lease is about to cover more. Nothing may be kept of the channels that it leaves out now,
     * and with `has_files` no picture. */
    void (*returning)(void *data, bool has_files);
    /* upstream_choose may give other hops now. */
    void (*rerouted)(void *data);
    /* More viewers may have to leave (drain.h). */
    void (*drain)(void *data);
};
void upstream_listen(struct upstream *u, struct upstream_listener *listener);
void upstream_unlisten(struct upstream_listener *listener);

#endif
