/* A front node's side of the homes:
 *
 *   homes.c    the queries of homes.h, and its listeners
 *   members.c  the table that is derived from the members
 *   report.c   reports to the controller, and its replies
 *   usage.c    the resources that it reports
 *   upgrade.c  the state of an upgrade, from those replies
 *   stored.c   the copy in the data folder */
#ifndef NODES_HOMES_PRIV_H
#define NODES_HOMES_PRIV_H

#include "clients/log/controller.h"
#include "nodes/homes/division.h"
#include "nodes/homes/members.h"
#include "nodes/homes/meter.h"
#include "nodes/homes/table.h"
#include "nodes/homes/upgrade.h"

struct homes_saving;

struct homes {
    struct env *env;
    const struct config *config;
    struct weir_client *client; /* NULL: detached */
    struct home_front self;     /* as it is reported */
    struct home_table *table;   /* the controller's; empty until it divides the cluster */
    uint64_t cluster_id;        /* of the table; 0: not known */
    bool is_known;
    uint32_t rules_known;
    struct upgrade upgrade;
    struct list listeners;
    struct env_defer notify;

    /* What the next report says */
    uint64_t ready_epochs[HOME_INDEXES_MAX][HOME_DUTIES];
    bool has_served[HOME_INDEXES_MAX]; /* since the start; for a fault (base/fault.h) */
    bool may_divide;
    bool may_return; /* an instance, until the controller has decided about this start */
    uint32_t kept;
    unsigned n_places; /* of this node in the table */
    uint64_t left_ns;  /* when that number last fell, or the start */
    uint32_t down_checksum;
    struct home_usage usage;
    uint32_t media_mib[CONFIG_PARTITIONS_MAX];
    struct meter meter;

    /* members.c */
    struct home_table *derived;
    bool is_derived_stale; /* for lack of memory */
    struct member_facts facts[CONFIG_NODES_MAX];

    /* report.c */
    struct env_timer timer;
    struct broker_request request;
    struct client_controller asked;
    uint64_t asked_ns, due_ns;
    char refusal[ERROR_TEXT_MAX]; /* the controller's last one; "": none */
    bool has_logged_outside;

    /* stored.c */
    struct homes_saving *saving; /* NULL: no write runs */
    bool is_unsaved;
    uint64_t saved_ns;
};

/* homes.c. After a change of the table or of an order. */
void homes_changed(struct homes *h);

/* members.c. WEIR_ENOMEM. */
int homes_derive(struct homes *h);

/* report.c. WEIR_ENOMEM. */
int homes_report_start(struct homes *h, struct weir_client *client);
void homes_report_soon(struct homes *h);
void homes_report_stop(struct homes *h);

/* usage.c. Appends to a packed HomesRequest. */
void homes_put_usage(const struct homes *h, struct bytes *out);

/* After the table has changed from `n_before` partitions. */
void homes_inherit_usage(struct homes *h, uint32_t n_before);

/* stored.c. False: there is no usable file. */
bool homes_load(struct homes *h);
/* The node has run in this data folder before. */
bool homes_has_views(const struct homes *h);
/* Starts a write if one is due. */
void homes_save(struct homes *h, uint64_t now_ns);
/* A running write goes on without `h`. */
void homes_save_detach(struct homes *h);

#endif
