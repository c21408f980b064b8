/* One encoder's connection, and the remaining work after it ends.
 *
 * The key is checked against the accounts view, then a SessionClaim is committed and folded. Only
 * then the encoder may start. If another encoder has the channel and sends, it waits (standby.h).
 * A session ends when another primary (rank.h) takes the channel, when its node is cut off
 * (reach.h), or when only another node can publish (progress/failover.h). The encoder gets the
 * reason and is disconnected, so that it dials another node. Slow or full disks end no session.
 * States: see the table in session_state.c. Loop thread. */
#ifndef NODES_INGEST_SESSION_H
#define NODES_INGEST_SESSION_H

#include "base/limits/shares.h"
#include "nodes/ingest/rank.h"
#include "nodes/ingest/reach.h"
#include "nodes/runtime/role.h"
#include "nodes/services/encoders/hold_watch.h"
#include "views/lifecycle/lifecycle.h"

struct grace;
struct session;

struct session_owner {
    void *data;
    /* The session is freed after this. */
    void (*closed)(void *data, struct session *s);
    /* The stream key is valid. Returns why this node has no room for the encoder, or NULL. */
    const char *(*authenticated)(void *data, const char *channel, const char *account);
    struct hold_watch *holds; /* borrowed */
    struct reach *reach;      /* borrowed */
    struct shares *targets;   /* borrowed; slots for restreams */
    /* Tries session_resume with each session of this node. May be NULL. */
    bool (*resume)(void *data, struct session *newer);
    struct grace *grace; /* borrowed; may be NULL */
};

/* Ends it at once; `closed` does not run. */
void session_kill(struct session *s);
/* As `hand_over` of a role. Call it until the session has ended. */
void session_hand_over(struct session *s, uint64_t elapsed_ms);
/* Call it for every accepted claim and end. A node may fold only some of them, so the session
 * compares states. */
void session_on_record(struct session *s, const char *channel);
/* A restream target has changed; `name` is that of its record. */
void session_on_target(struct session *s, const char *name);
/* A waiting session asks (standby.h). True: this one holds the channel, and the other must wait. */
bool session_on_standby(struct session *s, const char *channel, enum rank rank, bool is_probe);
/* True for a session of this channel that waits for it, or has it. */
bool session_is_admitted(const struct session *s, const char *channel);
bool session_is_placeholder(const struct session *s, const char *channel);
/* True for a placeholder that has not claimed its channel. */
bool session_is_spare(const struct session *s);
/* True unless it feeds a broadcast and has sent media recently. */
bool session_is_idle(const struct session *s);
/* Another account has got its slot: disconnects the encoder. The session is freed later. */
void session_on_displaced(struct session *s);
/* The channel's stream key was replaced: disconnects an encoder with the old one. */
/* NULL: that of any channel may have ended. */
void session_on_key(struct session *s, const char *channel);
/* Rejects or disconnects the encoder because this node is cut off. Idempotent. */
void session_on_cut_off(struct session *s);
/* The same while most nodes are silent, unless no other node can do better. Call it regularly. */
void session_on_silence(struct session *s);
/* True: `s` has waited for this encoder, and takes its connection. `newer` ends later. */
bool session_resume(struct session *s, struct session *newer);
/* For an operator. True: it was a session of that channel, and is freed later. */
bool session_disconnect(struct session *s, const char *channel);
/* True when the session owns the channel and receives frames. */
bool session_is_live(const struct session *s, const char *channel);
/* Answers with the figures of a live session (health_report.h). */
struct incoming;
void session_report(const struct session *s, struct incoming *call);

#endif
