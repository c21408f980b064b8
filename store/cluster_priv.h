/* Internals of cluster.c (the nodes), replicate.c (puts) and fetch.c (reads). */
#ifndef STORE_CLUSTER_PRIV_H
#define STORE_CLUSTER_PRIV_H

#include "base/map.h"
#include "base/metrics.h"
#include "base/system/retry_budget.h"
#include "config/config.h"
#include "store/homes.h"
#include "store/priority.h"

#define STORE_PATH_BYTES 256
#define STORE_PEERS_MAX  (1 + 4096)

/* For one priority: a node that keeps background work waiting may serve live video well. */
struct store_peer_health {
    uint64_t failed_until_ns;
    unsigned n_puts;        /* that are running */
    uint64_t busy_since_ns; /* when n_puts left 0 */
    uint64_t stored_ns;     /* when a put last succeeded */
    uint64_t put_ns;        /* moving average of their durations */
    struct retry_budget retries;
};

struct store_peer {
    const struct config_node *node; /* NULL: this node */
    const char *zone;               /* when it was last listed as a home */
    struct store_peer_health health[STORE_PRIORITIES];
};

/* Peers in the order in which they are tried. */
struct store_candidates {
    enum store_priority priority; /* in: whose failures count */
    unsigned n, next;
    uint16_t peer[CONFIG_NODES_MAX];
};

/* Of one priority. Reads have their own connections, because puts wait for disks. */
struct store_traffic {
    struct http_client *puts, *reads; /* NULL: not needed yet */
    unsigned n_replications;
    struct retry_budget hedges, read_hedges;
};

/* Each has STORE_FETCHES_MAX and STORE_WAITERS_MAX places. */
enum store_fetch_kind { FETCH_LIVE, FETCH_RECORDING, FETCH_BUCKET, FETCH_REPAIR, FETCH_KINDS };

struct store_cluster {
    struct env *env;
    struct store *local;
    const struct http_client *http; /* the model for those of `traffic` */
    const struct config *config;
    struct store_homes homes;
    unsigned n_peers; /* this node, and then those that it has asked */
    struct store_peer peers[STORE_PEERS_MAX];
    const char *self_name;
    struct store_traffic traffic[STORE_PRIORITIES];
    struct list replications;
    struct map fetches;
    unsigned n_fetches[FETCH_KINDS], n_waiters[FETCH_KINDS];
    bool closing;
    struct metric *hedges, *failures, *remote_gets, *fetch_joined;
};

const char *store_peer_name(const struct store_cluster *c, unsigned peer);
/* For a while the peer is asked last. */
void store_peer_failed(struct store_cluster *c, unsigned peer, enum store_priority priority,
                       const char *what, int status);
/* The end of a query. Nodes before 0.5 neither send nor read it. */
const char *store_priority_query(enum store_priority priority);

struct store_call {
    unsigned peer;
    enum store_priority priority;
    const char *path;
    bool is_put;
    struct http_body *body; /* may be NULL */
    size_t size;            /* of a GET */
    uint32_t timeout_ms;    /* time for the bytes is added */
};
int store_call_peer(struct store_cluster *c, const struct store_call *call, http_call_cb cb,
                    void *data, struct http_call **ret_call);
/* These complete all puts, or all fetches, with WEIR_ECLOSED. */
void store_replicate_close(struct store_cluster *c);
void store_fetch_close(struct store_cluster *c);

/* --- homes.c --- */

bool store_candidates_have(const struct store_candidates *list, unsigned peer);
bool store_peer_is_down(const struct store_cluster *c, unsigned peer);
/* It is up, and has not failed recently. */
bool store_peer_is_healthy(const struct store_cluster *c, unsigned peer,
                           enum store_priority priority);
bool store_is_home(const struct store_cluster *c, const char *channel);
/* Returns how many of them must store it. */
unsigned store_homes_for_put(struct store_cluster *c, const struct store_put *put,
                             struct store_candidates *ret);
void store_homes_for_get(struct store_cluster *c, const struct store_range *range,
                         struct store_candidates *ret);

#endif
