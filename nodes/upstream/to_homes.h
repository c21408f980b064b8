/* The upstream of a node. Its hops are the homes of what that node does not serve
 * (docs/internals/homes.md). It has no control link, no parents and no audience. Loop thread. */
#ifndef NODES_UPSTREAM_TO_HOMES_H
#define NODES_UPSTREAM_TO_HOMES_H

#include "nodes/upstream/upstream.h"

#define UPSTREAM_CHANGE_HEADER "X-Weir-Changed"
/* For the links in pages: the forwarding node's public URL, or else its own address. */
#define UPSTREAM_PUBLIC_HEADER      "X-Weir-Public"
#define UPSTREAM_ADDRESS_HEADER     "X-Weir-Address"
#define UPSTREAM_NODE_TOKEN_SIZE    68
#define UPSTREAM_PARTITION_KEY_SIZE 12
#define UPSTREAM_HOME_KEY_SIZE      24
/* The key for any other node with the role `ingest`. */
#define UPSTREAM_INGEST_KEY "#ingest"

struct home_list;
struct homes;

/* Pointers are borrowed. */
struct to_homes_options {
    struct env *env;
    struct env *sockets; /* for connections to nodes */
    const struct config *config;
    struct homes *homes;
    /* True while this node's own confirmation is within the lease. */
    bool (*is_current)(void *data);
    void *data;
};
/* Its keys are channels and those of upstream_partition_key. upstream_free may follow
 * upstream_close at once. WEIR_ENOMEM. */
int upstream_new_to_homes(const struct to_homes_options *options, struct upstream **ret_upstream,
                          struct error *err);

/* The table of health, for calls between nodes. `u` may be NULL. */
void upstream_home_failed(struct upstream *u, uint32_t node_id);
void upstream_put_failed_last(const struct upstream *u, struct home_list *homes);

/* The key for a partition of the homes, or for HOMES_DIRECTORY. */
void upstream_partition_key(uint32_t partition, char ret_key[UPSTREAM_PARTITION_KEY_SIZE]);
/* The same, with this node first among the homes that work. */
void upstream_home_key(uint32_t partition, uint32_t node_id, char ret_key[UPSTREAM_HOME_KEY_SIZE]);

/* This node has answered a change. The following requests carry its age in UPSTREAM_CHANGE_HEADER.
 * Only those that are not about video wait for it. */
void upstream_stamp_change(struct upstream *u);

/* True for the token with which nodes forward requests. It is derived from the cluster secret, and
 * has only the rights of a relay. `token` may be NULL. */
bool upstream_is_node_token(const struct config *config, const char *token);
/* The same without a check, for a token that is known to be valid. */
bool upstream_token_names_node(const char *token);

#endif
