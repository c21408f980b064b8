/* The links between nodes: one TCP connection per pair of nodes carries all groups, both ways. The
 * node with the lower id dials. After two seconds without a link the other one dials too, because
 * the lower one may not know it: it was down when the other one joined. Of two links between the
 * same incarnations of two nodes, the one that the lower id dialled stays.
 *
 * Frames are those of proto/frame.h. The first ones on a link prove knowledge of the cluster secret
 * (HMAC over both sides' nonces) and carry the node id, the cluster's id and the sender's
 * incarnation. The cluster's id is a random number that never changes. A node of another cluster is
 * refused; a node without a cluster id learns it from the first peer that proves itself.
 *
 * A link is never replaced by one from another incarnation. After a restart the old link breaks or
 * falls silent, and then the new one is accepted. If the old one lives on, two processes have the
 * same id: the later one is told so, and withdraws.
 *
 * An unknown node is accepted if it proves itself and names our cluster's id, unless it was
 * removed: it may have newer entries about the cluster's members. Peers are added, moved and
 * removed while the transport runs.
 *
 * Sends of one turn of the loop leave in one writev per peer. The bytes queued per peer are
 * bounded; past the bound messages are dropped, which Raft tolerates. When the link to a peer
 * closes, every group is notified at once, for a fast failover. Loop thread only. */
#ifndef CONSENSUS_TRANSPORT_H
#define CONSENSUS_TRANSPORT_H

#include "base/env.h"
#include "proto/frame.h"

struct transport;

struct transport_peer {
    uint32_t id;
    const char *name;
    const char *host;
    uint16_t port;
};

struct transport_options {
    struct env *sockets; /* makes the links; NULL: the transport's env */
    uint32_t self_id;
    /* The index of this shard, of the node's n_shards (config/shard.h; 0: one). Peers must have the
     * same. */
    uint32_t shard, n_shards;
    uint64_t cluster_id; /* 0: unknown yet */
    /* Not one of the cluster's founders, so its peers differ from theirs. */
    bool joining;
    /* This node learned the cluster's id from a peer. May be NULL. */
    void (*cluster_learned)(void *data, uint64_t cluster_id);
    void *data;
    const char *listen_host;
    uint16_t listen_port;
    const struct transport_peer *peers; /* without this node */
    unsigned n_peers;
    const char *secret;
    const char *other_secret; /* also accepted from peers; NULL or "": none */
    uint64_t queue_bytes_max; /* per peer */
    /* Limit of accepted connections from one address that have not proven themselves; 0: none. */
    uint32_t per_address_max;
};

/* Listens and starts dialling. -EADDRINUSE names the address. */
int transport_new(struct env *env, const struct transport_options *options,
                  struct transport **ret_transport, struct error *err);
/* All groups must be closed. */
void transport_close(struct transport *t, void (*cb)(void *data), void *data);
/* Sets the cluster's id (from the log). WEIR_EEXISTS: it has another one already. */
int transport_set_cluster(struct transport *t, uint64_t cluster_id);
uint64_t transport_cluster(const struct transport *t); /* 0: unknown */
/* This cluster replaces that one: its nodes are told so when they dial. 0: none. */
void transport_set_former(struct transport *t, uint64_t cluster_id);
/* A peer has proven that its cluster replaces this node's. This one has no links from then on. */
bool transport_is_replaced(const struct transport *t);
/* Adds a node, or changes its name or address (its link is then closed and dialled again).
 * WEIR_EINVAL: an invalid id or host; WEIR_ETOOBIG: too many peers. Not from a handler. */
int transport_add_peer(struct transport *t, const struct transport_peer *peer, struct error *err);
/* Closes the node's link and refuses it from now on, also as an unknown node. Not from a
 * handler. */
void transport_remove_peer(struct transport *t, uint32_t peer_id);
bool transport_connected(const struct transport *t, uint32_t peer_id);
/* From now on, a peer counts as connected only once it has announced this level of the log. The
 * links of older versions stay open, but carry nothing for groups. Not from a handler. */
void transport_hold_back_older(struct transport *t, uint32_t level);
/* The level of the log (MetaLevel) that the peer has announced. 0: none, or it is not linked. */
uint32_t transport_peer_level(struct transport *t, uint32_t peer_id);
/* The peer is linked, and knows packs (log/records/pack.h). */
bool transport_peer_knows_packs(struct transport *t, uint32_t peer_id);
/* The peer is linked, but held back as an older version. */
bool transport_peer_is_held_back(struct transport *t, uint32_t peer_id);
/* A peer is linked to another process with this node's id. This one has no links from then on. */
bool transport_is_duplicate(const struct transport *t);
/* The port listened on (for options with port 0). */
uint16_t transport_port(const struct transport *t);
uint32_t transport_self(const struct transport *t);
/* Monotonic clock for measuring how long a peer has been silent. A period in which this loop did
 * not run, and so read nothing, ends one tick after the tick that it missed. May be slower than
 * env_now_ns. */
uint64_t transport_clock_ns(const struct transport *t);

/* --- For groups (consensus/group.c) --- */

/* Called on the loop. */
struct transport_handler {
    void *data;
    /* A message of the group from an authenticated peer; body is what follows the prefix of
     * consensus/message.h in the head. Everything is borrowed until the return. Negative: the
     * message is malformed and the link is closed. */
    int (*receive)(void *data, uint32_t peer_id, uint16_t type, const void *body, size_t len,
                   const void *attachment, size_t attachment_len, struct error *err);
    void (*link)(void *data, uint32_t peer_id, bool up);
    /* About every tick_ms of transport_attach, and only after the sockets have been read. */
    void (*tick)(void *data);
};
/* `handler` is copied. WEIR_EEXISTS, WEIR_ENOMEM. */
int transport_attach(struct transport *t, uint32_t group_id, uint32_t tick_ms,
                     const struct transport_handler *handler, struct error *err);
#define TRANSPORT_TICK_MS_MAX 50
/* True in every second tick, and in late ones. Groups send their heartbeats then, so that one write
 * to a peer carries all of them. */
bool transport_tick_is_beat(const struct transport *transport);
/* More groups than that get their ticks in slices, and spread their costly upkeep over time. */
#define TRANSPORT_FEW_GROUPS 256
bool transport_has_many_groups(const struct transport *t);

/* Sleeping groups (consensus/sleep.c) get a tick about once a second. In every beat, one of them
 * gets a tick. While all groups sleep, beats are up to five ticks apart. */
void transport_set_sleeping(struct transport *t, uint32_t group_id, bool sleeping);
/* This sleeping group gets a tick in the next beat. */
void transport_tick_at_beat(struct transport *t, uint32_t group_id);
/* From a tick: all later sleeping groups get this tick too. */
void transport_tick_sleeping(struct transport *t);
/* For the next seconds, the peer gets a ping in every beat. While it has been silent for
 * silence_ms, all sleeping groups get every tick. */
void transport_watch(struct transport *t, uint32_t peer_id, uint32_t silence_ms);
/* Time since the peer's last bytes, by transport_clock_ns; 0 without a link. */
uint64_t transport_silent_ns(struct transport *t, uint32_t peer_id);
/* The peer is connected and understands PEER_SLEEP. An older version would close the link. */
bool transport_peer_knows_sleep(struct transport *t, uint32_t peer_id);
/* The peer is connected, and entries don't wake its replicas. They do before 0.4. */
bool transport_peer_sleeps_through_writes(struct transport *t, uint32_t peer_id);

/* No handler call after this. */
void transport_detach(struct transport *t, uint32_t group_id);

#define TRANSPORT_IOV_MAX 256
/* Called once, later, when the message was sent (0) or never will be (negative). */
typedef void (*transport_release_cb)(void *arg, int status);
struct transport_message {
    uint32_t peer_id, group_id;
    uint16_t type;
    const void *body; /* copied */
    size_t len;
    const struct iovec *attachment; /* the array is copied, the memory borrowed until release */
    unsigned n_attachment;          /* at most TRANSPORT_IOV_MAX */
    transport_release_cb release;   /* may be NULL when there is no attachment */
    void *arg;
    bool patient; /* may wait for the next write to that peer, at most until the next beat */
};
/* Queues the message. WEIR_ECLOSED (no link to that peer), WEIR_EBUSY (its queue is full),
 * WEIR_ENOMEM: release is not called. */
int transport_send(struct transport *t, const struct transport_message *m);
/* What waits to be sent to that peer. */
uint64_t transport_queued_bytes(struct transport *t, uint32_t peer_id);

#endif
