/* Shared by transport.c (peers, groups), transport_tick.c (time) and peer_link.c (one connection:
 * proof, reading, writing). */
#ifndef CONSENSUS_TRANSPORT_IMPL_H
#define CONSENSUS_TRANSPORT_IMPL_H

#include "base/admission.h"
#include "base/auth_guard.h"
#include "base/logging.h"
#include "consensus/message.h"
#include "consensus/transport.h"

#define TRANSPORT_PEERS_MAX    15
#define TRANSPORT_UNKNOWN_MAX  4
#define TRANSPORT_REMOVED_MAX  64
#define TRANSPORT_GROUPS_MAX   16384
#define TRANSPORT_UNPROVEN_MAX 128 /* accepted; above it idle ones are closed */

/* Times, nanoseconds. */
#define TRANSPORT_DIAL_RETRY_NS 100000000ull
/* Delay after a node closed the link before it had proven itself: it may not know this node yet. */
#define TRANSPORT_REFUSED_NS 1000000000ull
/* After this long without a link the node with the higher id dials too; its dial interval. */
#define TRANSPORT_LONELY_NS       2000000000ull
#define TRANSPORT_LONELY_RETRY_NS 500000000ull
#define TRANSPORT_PING_NS         500000000ull
#define TRANSPORT_SILENCE_NS      3000000000ull
/* A second process with a peer's id is a duplicate when the first one's link has outlived its first
 * attempt by this much. The link of a process that has ended is silent, and closed much earlier. */
#define TRANSPORT_DUPLICATE_NS (2 * TRANSPORT_SILENCE_NS)
/* Between two ticks of a sleeping group, and how long its transport_watch lasts. */
#define TRANSPORT_SLEEP_TICK_NS 1000000000ull
#define TRANSPORT_WATCH_NS      (3 * TRANSPORT_SLEEP_TICK_NS)
/* Minimum interval between log lines about a failing dial. */
#define TRANSPORT_COMPLAIN_NS 10000000000ull

#define LINK_HASH_SIZE 32
/* Sleeping groups, and level 1 of `meta` (proto/topics.proto). */
#define LINK_FEATURES_1 1u
/* Packs (log/records/pack.h). */
#define LINK_FEATURES_PACKS 2u
/* All groups may sleep, and a write does not wake them. */
#define LINK_FEATURES_WRITES_ASLEEP 4u
/* The sender knows this level of the log (MetaLevel). */
#define LINK_FEATURES_LEVEL_2 8u
#define LINK_FEATURES_LEVEL_3 16u
#define LINK_FEATURES_LEVEL_4 32u

/* One message being sent; followed in memory by its iovecs and its header and head. */
struct out_frame {
    struct list link;
    size_t bytes;
    transport_release_cb release;
    void *arg;
    unsigned n_iov;
    struct iovec iov[];
};

/* A slot for a peer. It is reused only once all frames of the former peer have left. */
struct peer {
    struct transport *transport;
    uint32_t id; /* 0: free */
    /* Not configured here, but it knows the secret and the cluster. It has no address, and keeps
     * its slot only as long as its link is up. */
    bool unknown;
    char name[64];
    char host[128];
    uint16_t port;
    struct peer_link *link;    /* proven; NULL: none */
    struct peer_link *dialing; /* dialled by us, not yet proven */
    uint64_t next_dial_ns;
    struct log_throttle complaints;
    /* The last incarnation that was refused beside `link`, and when it first was; 0: none. */
    uint64_t rival, rival_ns;
    uint64_t alone_ns; /* start of the time without a link */
    struct list queue; /* of struct out_frame, this turn's */
    uint64_t queued_bytes;
    struct env_defer flush;
    uint64_t watched_until_ns, watch_silence_ns; /* transport_watch */
};

enum link_state {
    LINK_CONNECTING,     /* we dial */
    LINK_WAIT_CHALLENGE, /* we dialled and sent hello */
    LINK_WAIT_HELLO,     /* they dialled */
    LINK_WAIT_PROOF,     /* we challenged them */
    LINK_UP,
    LINK_REFUSED, /* a wrong secret, or a duplicate: closed after a delay */
    LINK_CLOSING,
};

struct peer_link {
    struct transport *transport;
    struct env_stream *stream;
    struct list link; /* in transport->links */
    enum link_state state;
    bool dialled;             /* by us */
    bool is_probed;           /* proto/port_probe.h */
    struct peer *peer;        /* NULL: has not sent its id, or is an unknown node */
    uint32_t unknown_peer_id; /* then: the id it claims */
    struct frame_parser parser;
    uint64_t peer_incarnation;
    uint64_t peer_cluster; /* 0: it knows none */
    uint32_t features;     /* the peer's LINK_FEATURES bits */
    bool serves_groups;    /* it is up, and not held back */
    bool is_held_back;     /* a message of a group has been dropped for lack of features */
    uint64_t opened_ns, received_ns, sent_ns;
    uint64_t heard_ns;                      /* received_ns by env_now_ns */
    uint64_t refuse_ns;                     /* LINK_REFUSED: when to close it */
    struct admission_entry admission_entry; /* accepted and not yet proven */
    uint8_t hello_hash[LINK_HASH_SIZE];
    uint8_t challenge_hash[LINK_HASH_SIZE];
};

struct transport_group {
    uint32_t id;
    bool sleeping;
    uint64_t due_ns; /* next tick while it sleeps */
    struct transport_handler handler;
};

/* One tick of all groups. */
struct tick_round {
    uint64_t began_ns;
    uint32_t next_id;  /* groups may come and go between two slices */
    bool one_sleeping; /* the next sleeping group gets the tick */
    struct env_defer rest;
};

struct transport {
    struct env *env;
    struct env *sockets;
    uint32_t self_id;
    uint32_t shard, n_shards;
    uint64_t incarnation;
    uint64_t cluster;  /* 0: unknown yet */
    uint64_t founders; /* hash of the founders' ids; 0: joins an existing cluster */
    void (*cluster_learned)(void *data, uint64_t cluster_id);
    void *data;
    struct log_throttle refusals; /* of unknown nodes */
    char *secret, *other_secret;
    uint64_t former; /* transport_set_former */
    uint64_t queue_bytes_max;
    struct env_listener *listener;
    struct peer peers[TRANSPORT_PEERS_MAX + TRANSPORT_UNKNOWN_MAX];
    unsigned n_peers; /* slots used at least once */
    uint32_t removed[TRANSPORT_REMOVED_MAX];
    unsigned n_removed;
    struct transport_group *groups; /* by id */
    unsigned n_groups, cap_groups, n_awake;
    struct list links;
    struct admission admission;
    struct auth_guard auth;
    struct env_timer timer;
    uint64_t tick_us, tick_due_ns;
    uint64_t rest_us;               /* replaces tick_us until the next tick; 0: it does not */
    uint64_t clock_ns, clock_at_ns; /* transport_clock_ns as of a tick at this time */
    uint64_t beat_ns;               /* time of the last tick that was a beat */
    struct tick_round round;
    bool tick_delayed, beat;
    bool ticks_sleeping; /* in this tick, all of them */
    bool duplicate;      /* transport_is_duplicate */
    bool replaced;       /* transport_is_replaced */
    uint32_t level_min;  /* peers below it are held back */
    bool closing;
    struct env_defer closed;
    void (*close_cb)(void *data);
    void *close_data;
};

/* transport.c */
struct peer *transport_peer(struct transport *t, uint32_t id);
void transport_learn_cluster(struct transport *t, uint64_t cluster_id);
struct transport_group *transport_group(struct transport *t, uint32_t id);
/* Position of `id` in `groups`, or where to insert it. */
unsigned transport_group_position(const struct transport *t, uint32_t id);
void transport_flush_soon(struct peer *peer); /* at the end of this turn */
/* An unknown node with this id may have a link. */
bool transport_accepts_unknown(const struct transport *t, uint32_t id, uint64_t its_cluster);
/* Returns a slot for it; NULL: none is free. */
struct peer *transport_unknown_peer(struct transport *t, uint32_t id);
/* A better link to this incarnation of the peer exists: both ends come to the same decision. */
bool transport_link_is_surplus(const struct peer_link *link);
/* A peer has found that this process is a duplicate: ends all links. */
void transport_withdraw(struct transport *t, const struct peer *by);
/* The same when a peer's cluster replaces this one. */
void transport_retire(struct transport *t, const struct peer *by);
/* Called when the link is up, or is closed: updates the peer and notifies the groups. */
void transport_link_up(struct peer_link *link);
void transport_link_down(struct peer_link *link);
/* For a link that is up: notifies the groups if they may now use it, or no longer. */
void transport_link_review(struct peer_link *link);
void transport_link_freed(struct transport *t);

/* transport_tick.c */
void transport_ticks_start(struct transport *t);
void transport_ticks_attach(struct transport *t, uint32_t tick_ms); /* for a new group */

/* peer_link.c */
void link_accept(struct transport *t, struct env_stream *stream);
int link_dial(struct transport *t, struct peer *peer, struct error *err);
/* Logs the reason unless why is NULL. The link is freed later; transport_link_freed follows. */
void link_close(struct peer_link *link, const char *why);
int link_send_features(struct peer_link *link);
void link_tick(struct peer_link *link);
/* Writes what is queued for the link's peer. */
void link_flush(struct peer_link *link);
/* Allocates a frame of the link protocol or of a group. NULL: no memory. */
struct out_frame *link_frame(struct transport *t, const struct transport_message *m);

#endif
