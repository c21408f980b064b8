/* Forwards a request to the homes of what this node does not serve (docs/internals/homes.md).
 * Front loop. */
#ifndef NODES_SERVICES_FORWARDING_FORWARD_H
#define NODES_SERVICES_FORWARDING_FORWARD_H

#include "nodes/homes/homes.h"
#include "nodes/runtime/role.h"

/* False: this node serves the channel, and the caller goes on. True: the exchange is no longer the
 * caller's, and its abort callback is replaced. The request runs again from its beginning, so
 * nothing may have been changed or counted for it. Its body must not have been taken.
 *
 * The home sees the viewer's address, scheme, host and log-in. It sees the cluster secret only if
 * the request has it. A request from another node gets HOME_MISDIRECTED instead. */
bool home_forward_channel(const struct node *node, struct http_exchange *ex, const char *channel);
/* The same, but the home with this node id answers while it works, even if this node is one too. */
bool home_forward_preferring(const struct node *node, struct http_exchange *ex, const char *channel,
                             uint32_t node_id);
/* As home_forward_channel, for a partition of the homes, or for HOMES_DIRECTORY. */
bool home_forward(const struct node *node, struct http_exchange *ex, uint32_t partition);
/* Forwards it even if this node serves the partition. */
void home_forward_to_other(const struct node *node, struct http_exchange *ex, uint32_t partition);
void home_forward_channel_to_other(const struct node *node, struct http_exchange *ex,
                                   const char *channel);
/* The same, and the home with this node id is tried first. */
void home_forward_channel_to(const struct node *node, struct http_exchange *ex, const char *channel,
                             uint32_t node_id);
/* Forwards it to another node with the role `ingest`, which need not be a home. */
void home_forward_to_ingest(const struct node *node, struct http_exchange *ex);

/* Holds the request until this home has folded all that is committed so far, or for
 * CONFIRMATION_WAIT_US. `cb` does not run if the client leaves. */
void home_catch_up(const struct node *node, struct http_exchange *ex,
                   void (*cb)(void *data, struct http_exchange *ex, bool has_caught_up),
                   void *data);
/* For a live playlist after a move: this home must list all that was published before that time of
 * its confirmation's clock. Otherwise CONFIRMATION_NEVER. */
int64_t home_playlist_need_us(const struct node *node, struct http_exchange *ex);

/* This node serves the partition, or one that reports to the controller does. */
bool home_is_running(const struct node *node, uint32_t partition);
/* The node with this id serves the partition. */
bool home_is_at(const struct node *node, uint32_t node_id, uint32_t partition);
/* Every front node serves the partition. */
bool home_is_everywhere(const struct node *node, uint32_t partition);

/* Counts a request that a home answers by other means than these. */
void home_count_forwarded(void);

/* This node has written a record to `topic`. The requests that it forwards from now on see it. */
void home_note_change(const struct node *node, enum view_topic topic);

/* True for a request that another node has forwarded, or has made through its `to_homes`. */
bool home_is_forwarded(const struct node *node, const struct http_exchange *ex);
/* The filter of `node->internal`. Only other nodes get its routes for viewers. */
bool home_filter_internal(void *node, struct http_exchange *ex);
/* Answers with HOME_MISDIRECTED. */
void home_refuse_misdirected(struct http_exchange *ex);

#endif
