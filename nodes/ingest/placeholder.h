/* A publisher inside the node: a still picture and silence while a channel's encoder is away. Its
 * session has the lowest rank. Loop thread. */
#ifndef NODES_INGEST_PLACEHOLDER_H
#define NODES_INGEST_PLACEHOLDER_H

#include "nodes/ingest/grace/grace.h"
#include "nodes/ingest/session.h"

/* The session ends unused if the channel continues by itself, or is stalled (grace.h). Otherwise
 * it ends the broadcast after `length_ms` of grace time, unless an encoder is reported. `grace` is
 * borrowed. WEIR_ENOMEM. */
int placeholder_session_new(struct node *node, const struct session_owner *owner,
                            const struct grace *grace, const struct lifecycle_channel *channel,
                            uint64_t length_ms, struct session **ret_session);

#endif
