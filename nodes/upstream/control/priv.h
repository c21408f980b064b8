/* Internals of the relay's end of the control link. */
#ifndef NODES_UPSTREAM_CONTROL_PRIV_H
#define NODES_UPSTREAM_CONTROL_PRIV_H

#include "base/logging.h"
#include "nodes/upstream/confirmation.h"
#include "nodes/upstream/control.h"
#include "nodes/upstream/links/hop_link.h"
#include "nodes/upstream/upstream_priv.h"

enum control_state {
    CONTROL_UNLINKED,
    CONTROL_GREETING,
    CONTROL_LINKED,
    CONTROL_RENEWING,
};

/* Drawn in nodes/upstream/drain.h. */
enum drain_state { DRAIN_SERVING, DRAIN_WAITING, DRAIN_MOVING, DRAIN_EMPTY };

struct drain {
    enum drain_state state;
    struct env_timer timer;
    unsigned ticks_left; /* of the state */
    uint64_t due_turns;  /* viewers with a lower hash must leave */
    bool is_stopping;
    void (*stopped)(void *data);
    void *stopped_data;
};

struct control {
    struct upstream *upstream;
    struct control_options options;
    struct log_throttle wrong_tickets;

    /* dial.c */
    enum control_state state;
    struct env_timer timer;  /* of the state */
    unsigned node;           /* in upstream->nodes */
    struct hop_link link;    /* its failures count since the last lease */
    int64_t renewal_sent_us; /* of the last one */
    int64_t renewal_took_us;
    unsigned n_lagging_nodes; /* left in a row because a scope lagged */
    int64_t stays_until_us;   /* at this node, even if one does */
    char trouble[384];
    bool token_refused;   /* `trouble` says so */
    bool is_node_unready; /* for viewers, at the last renewal */
    struct log_throttle complaints;

    /* lease.c */
    struct confirmation confirmation;
    struct env_timer expiry;
    bool has_lease; /* as the listeners were told */
    /* A node has reported a lost quorum. For CONFIRMATION_LEASE_US, the lease has this length. */
    int64_t outage_reported_us, extended_us;
    bool owes_purge; /* it may have missed purges, or have fetched from a hop that has */

    /* clock.c */
    bool has_clock;
    int64_t clock_offset_us; /* the nodes' wall clock less the own monotonic one */
    int64_t clock_error_us, clock_measured_us;

    /* control.c */
    struct relay_list relays;
    bool awaits_list;        /* see control_awaits_list */
    struct relay_entry self; /* without a name: unknown */
    char announcement[RELAY_ANNOUNCEMENT_MAX + 1];

    /* report.c */
    struct env_timer reporter;
    struct control_figures measured;
    int64_t measured_us, used_us; /* the latter: when it last had viewers or children */
    double sent_mbit;             /* a second, smoothed */
    double recent_requests, recent_hits;
    uint64_t viewers;
    unsigned load;
    bool busy;

    struct drain drain;
};

/* --- control.c */
/* WEIR_EPROTO. */
int control_welcome(struct control *c, const json_t *welcome);
int control_receive(struct control *c, const struct link_message *message);

/* --- clock.c */
/* For the answer to the last renewal, when it arrives. */
void control_measure_clock(struct control *c, const json_t *lease);

/* --- dial.c */
extern const struct hop_link_kind control_link;
/* Asks for a lease that is newer than this moment. */
void control_renew_now(void *control);

/* --- drain.c */
/* After a change of `self`. */
void drain_follow_operator(struct control *c);
void drain_on_tick(struct env_timer *timer);

/* --- lease.c */
void lease_extend(struct control *c, int64_t confirmed_us, const struct confirmation_lags *lags);
/* Before lease_extend: at `at_us`, a node without a quorum has allowed a lease of that length. */
void lease_note_outage(struct control *c, int64_t at_us, int64_t length_us);
bool lease_is_extended(const struct control *c);
void lease_end(struct control *c);
/* NULL or "": all channels. */
void lease_purge(struct control *c, const char *channel);
/* For the head of LINK_PURGE, or an item of the welcome. */
void lease_apply_purge(struct control *c, const json_t *purge);
/* Applies the purges that were missed before this link. */
void lease_catch_up(struct control *c, const json_t *welcome);

/* --- report.c */
void control_report_start(struct control *c);
/* Once a second. */
void control_measure(struct control *c);
void control_report(struct control *c);
bool control_was_used_within(const struct control *c, int64_t time_us);

#endif
