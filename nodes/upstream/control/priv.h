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
    char trouble[384];
    bool token_refused; /* `trouble` says so */
    struct log_throttle complaints;

    /* lease.c */
    struct confirmation confirmation;
    struct env_timer expiry;
    bool has_lease; /* as the listeners were told */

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
    int64_t measured_us;
    double recent_requests, recent_hits;
    uint64_t viewers;
    unsigned load;
    bool busy;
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

/* --- lease.c */
void lease_extend(struct control *c, int64_t confirmed_us);
void lease_end(struct control *c);
/* NULL or "": all channels. */
void lease_purge(struct control *c, const char *channel);
/* For the head of LINK_PURGE, or an item of the welcome. */
void lease_apply_purge(struct control *c, const json_t *purge);
/* Applies the purges that were missed before this link. */
void lease_catch_up(struct control *c, const json_t *welcome);

/* --- report.c */
void control_report_start(struct control *c);
void control_report(struct control *c);

#endif
