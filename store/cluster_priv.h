/* Internals of cluster.c (the nodes, and puts) and fetch.c (reads). */
#ifndef STORE_CLUSTER_PRIV_H
#define STORE_CLUSTER_PRIV_H

#include "base/map.h"
#include "base/metrics.h"
#include "config/config.h"
#include "store/homes.h"

#define STORE_ERROR_BODY_MAX 1024
#define STORE_PATH_BYTES     256
#define STORE_PEERS_MAX      (1 + 4096)

struct store_peer {
    const struct config_node *node; /* NULL: this node */
    const char *zone;               /* when it was last listed as a home */
    uint64_t failed_until_ns;
};

/* Peers in the order in which they are tried. */
struct store_candidates {
    unsigned n, next;
    uint16_t peer[CONFIG_NODES_MAX];
};

struct store_cluster {
    struct env *env;
    struct store *local;
    struct http_client *http;
    const struct config *config;
    struct store_homes homes;
    unsigned n_peers; /* this node, and then those that it has asked */
    struct store_peer peers[STORE_PEERS_MAX];
    const char *self_name;
    struct list replicates;
    unsigned n_replicates;
    struct map fetches;
    unsigned n_waiters;
    bool closing;
    struct metric *hedges, *failures, *remote_gets, *fetch_joined;
};

const char *store_peer_name(const struct store_cluster *c, unsigned peer);
/* For a while the peer is asked last. */
void store_peer_failed(struct store_cluster *c, unsigned peer, const char *what, int status);
int store_call_peer(struct store_cluster *c, unsigned peer, const char *method, const char *path,
                    struct http_body *body, size_t response_max, http_call_cb cb, void *data,
                    struct http_call **ret_call);
/* Completes all fetches with WEIR_ECLOSED. */
void store_fetch_close(struct store_cluster *c);

/* --- homes.c --- */

bool store_peer_is_down(const struct store_cluster *c, unsigned peer);
bool store_is_home(const struct store_cluster *c, const char *channel);
/* Returns how many of them must store it. */
unsigned store_homes_for_put(struct store_cluster *c, const char *channel, const char *object,
                             struct store_candidates *ret);
void store_homes_for_get(struct store_cluster *c, const struct store_range *range,
                         struct store_candidates *ret);

#endif
