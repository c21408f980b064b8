/* Internals of nodes/upstream. */
#ifndef NODES_UPSTREAM_UPSTREAM_PRIV_H
#define NODES_UPSTREAM_UPSTREAM_PRIV_H

#include "base/map.h"
#include "config/relay.h"
#include "net/tls.h"
#include "nodes/upstream/home_table.h"
#include "nodes/upstream/upstream.h"

/* Channels share these slots. A collision only adds a stamp to other requests. */
#define STAMP_SLOTS 1024

struct upstream_node {
    struct config_url url;
    bool learned; /* from a node; it is used only while the given ones fail */
};

struct upstream {
    struct env *env;
    const struct config *config;
    struct tls_net *tls;
    struct http_client *plain, *secure;
    struct upstream_node nodes[CONFIG_RELAY_URLS_MAX + CONFIG_NODES_MAX];
    unsigned n_nodes;
    struct home_table homes;
    uint32_t own_choice; /* among the nodes, for requests without a key */
    int64_t all_stamped_us, stamped_us[STAMP_SLOTS];
    struct list listeners;
    struct to_homes *to_homes; /* in a node; then it has no control, parents and audience */
    struct control *control;
    struct map outages; /* health.c */
    struct map checks;  /* progress.c */
    struct parents *parents;
    struct relay_audience *audience;
    struct rights *rights;
    struct env_timer reroute;
    bool is_closed;
};

/* --- upstream.c */
/* What relays and nodes have in common. NULL: out of memory. */
struct upstream *upstream_alloc(struct env *env, struct env *sockets, const struct config *config);
/* False: no request would go there any more. */
bool upstream_has_hop(const struct upstream *u, uint64_t hop_id);
bool upstream_hop_is_among(uint64_t hop_id, const struct upstream_hop *hops, unsigned n);
/* The same in all processes. */
uint64_t upstream_hop_id(const struct config_address *at);
/* A hop without headers. */
void upstream_hop_init(struct upstream *u, enum upstream_kind kind, const struct config_url *url,
                       struct upstream_hop *ret_hop);
void upstream_hop_add_header(struct upstream_hop *hop, const char *name, const char *value);
void upstream_hop_add_age(struct upstream_hop *hop, const char *name, int64_t age_us);
int64_t upstream_now_us(const struct upstream *u);
/* Since the key's last purge, or upstream_stamp_all; at most CONFIRMATION_LEASE_US. */
int64_t upstream_stamp_age_us(const struct upstream *u, const char *key);
/* Tells the listeners later, because one of them may be the caller. */
void upstream_reroute(void *upstream);
void upstream_tell_revoked(struct upstream *u, const struct revocation *revocation);
void upstream_tell_lease(struct upstream *u, bool confirmed);
void upstream_tell_returning(struct upstream *u, bool has_files);
void upstream_tell_rerouted(struct upstream *u);
void upstream_tell_drain(struct upstream *u);

/* --- health.c and progress.c */
/* Before the hops' clients are freed. */
void health_close(struct upstream *u);
void progress_close(struct upstream *u);

/* --- siblings.c */
/* False: this process fetches the key itself. `key` may be NULL. */
bool upstream_siblings_choose(struct upstream *u, const char *key, struct upstream_hop *ret_hop);

/* --- nodes.c */
int upstream_nodes_init(struct upstream *u, struct error *err);
/* As to_homes_choose, in a relay. */
bool upstream_nodes_choose(struct upstream *u, const char *key, const struct upstream_hop *tried,
                           unsigned n_tried, struct upstream_hop *ret_hop);
bool upstream_nodes_have(const struct upstream *u, uint64_t hop_id);
void upstream_nodes_hop(struct upstream *u, unsigned index, struct upstream_hop *ret_hop);
/* Replaces the learned ones. At most CONFIG_NODES_MAX. */
void upstream_nodes_learn(struct upstream *u, const struct config_url *urls, unsigned n);
/* From LINK_HOMES. A channel's requests then go to its homes while one of them works. */
void upstream_nodes_learn_homes(struct upstream *u, const json_t *table);
bool upstream_nodes_have_home(const struct upstream *u, uint64_t hop_id);

/* --- to_homes.c */
/* The first home that is not in `tried`, among those with the best health_rank. False: there is
 * none. */
bool to_homes_choose(struct upstream *u, const char *key, const struct upstream_hop *tried,
                     unsigned n_tried, struct upstream_hop *ret_hop);
bool to_homes_have(const struct upstream *u, uint64_t hop_id);
void to_homes_add_token(const struct upstream *u, struct upstream_hop *hop, const char *header);
void to_homes_free(struct to_homes *t); /* may be NULL */

/* --- rights.c */
/* NULL: out of memory. */
struct rights *rights_new(struct upstream *u);
void rights_free(struct rights *r); /* may be NULL */

/* --- control/ */
int control_new(struct upstream *u, struct control **ret_control, struct error *err);
void control_free(struct control *control); /* may be NULL */
bool control_is_confirmed(const struct control *control);
/* The list may still have a relay whose revocation was missed. The new one is on its way. */
bool control_awaits_list(const struct control *control);

#endif
