/* Keeps a relay's command link to one of the nodes.
 *
 * A silent node is left only once another one has accepted a link. So a lost packet or a busy node
 * does not end a link that has no replacement. */
#ifndef NODES_CHAT_LINK_UPLINK_H
#define NODES_CHAT_LINK_UPLINK_H

#include "nodes/chat/link/stream.h"
#include "nodes/upstream/links/hop_link.h"

#define UPLINK_TICK_MS  100
#define UPLINK_ANY_NODE UINT32_MAX /* as the partition */

struct uplink_events {
    void *data;
    void (*connected)(void *data);
    void (*message)(void *data, const struct chat_link_message *m);
    /* The node has forgotten all viewers. */
    void (*lost)(void *data);
    /* An attempt has failed after some seconds without a link. */
    void (*failed)(void *data);
};

struct uplink {
    struct env *env;
    uint32_t partition; /* the link of a node leads to one of its homes */
    struct uplink_events events;
    struct hop_link links[2];
    struct hop_link *active;
    struct hop_link *standby;    /* dials while the active one is open, but silent or unfit */
    struct frame_stream *stream; /* between `connected` and `lost`; else NULL */
    bool is_unfit;               /* the node has said so */
    bool is_proven;              /* its newest ping has been answered */
    uint64_t pinged_ms;
};

/* WEIR_ENOMEM. */
int uplink_init(struct uplink *u, struct env *env, struct upstream *upstream, uint32_t partition,
                const struct uplink_events *events);
/* Dials if there is no link and no attempt has just failed. No event runs inside it. */
void uplink_connect(struct uplink *u);
/* True when there is no link, and an attempt has failed. */
static inline bool uplink_has_failed(const struct uplink *u)
{
    return u->stream == NULL && u->active->failures > 0;
}
/* Call it every UPLINK_TICK_MS while the link is needed. */
void uplink_tick(struct uplink *u, bool has_requests);
/* Without an event. It may connect again. */
void uplink_stop(struct uplink *u);
void uplink_close(struct uplink *u);

#endif
