/* This node's view of the cluster. It folds the committed records of `meta` from the local replica,
 * saves the result in a file, and applies it: it adds and removes peers of the transport, opens and
 * closes replicas, and notifies watching clients.
 *
 * With several shards, the first one folds for all. It publishes its view once the file is on disk
 * (bus.h); the others apply their copy.
 *
 * A replica that has moved away is closed and its files are deleted, in this order: the leader of
 * its group removes this node from the group (reconcile.c), the leader of `meta` writes a placement
 * without it (controller.c), this node saves its file, then deletes the replica's. After a crash
 * the next start continues. Loop thread. */
#ifndef NODES_BROKER_CLUSTER_VIEW_H
#define NODES_BROKER_CLUSTER_VIEW_H

#include "base/env.h"
#include "nodes/broker/cluster/cluster.h"

struct broker;
struct replica;

struct cluster_view {
    struct broker *broker;
    struct cluster cluster;
    uint64_t cluster_id;  /* learned from a peer or from `meta`; 0: not known */
    bool known;           /* `cluster` is from `meta`, not only from the configuration */
    struct replica *meta; /* NULL: no such topic, so the cluster never changes */
    struct bytes batches;
    struct env_defer fold;
    uint64_t done_changes; /* value of cluster.changes that was last applied */
    uint64_t done_ns;
    int64_t done_next; /* value of cluster.next at that time */
    bool unsaved;
    bool has_save_failed;
    struct cluster_saving *saving;              /* NULL: no write runs */
    uint64_t saving_changes, saving_cluster_id; /* the state that it writes */
    bool unread; /* folding, or copying the first shard's view, has failed: tried again */
    uint64_t saved_homes, saved_ns; /* version of the homes in the file, and when it was written */
    bool unpublished;               /* the other shards lack the newest view */
    /* Not NULL: a second fold, from the start of `meta`. The file may lack older records: of
     * topics that are new in the configuration, or those that an older program has ignored. */
    struct cluster *reread;
    /* See cluster_view_doubt. DOUBT_REBUILDING: `reread` will replace `cluster`. */
    enum { DOUBT_NONE, DOUBT_WAITING, DOUBT_REBUILDING } doubt;
    bool notified_removed;
    uint64_t reported_differs; /* topics, as bits */
    char path[CONFIG_PATH_MAX + 32];
};

/* The errors of cluster_view_open that follow from the configuration. */
int cluster_view_check(struct env *env, const struct config *config, struct error *err);
/* Loads the file, if there is one. Before the transport and the replicas are opened. */
int cluster_view_open(struct cluster_view *m, struct broker *b, struct error *err);
/* Marks the replicas that are wanted, before they are opened. */
void cluster_view_place(struct cluster_view *m);
void cluster_view_close(struct cluster_view *m);

/* It is known that no other member has the log. */
bool cluster_view_is_alone(const struct cluster_view *m);

/* Once the cluster has a level, an older program must neither lead nor count as a copy: it would
 * lose created topics. Called when the transport is opened, and with each change of the view. */
void cluster_view_hold_back_older(const struct cluster_view *m);

/* Gives the members' addresses to the table of detours, at the same times. */
void cluster_view_list_members(const struct cluster_view *m);

/* For all shards but the first: applies the newer view of the bus. */
void cluster_view_follow(struct cluster_view *m);
/* A peer reported the cluster's id. */
void cluster_view_learned(void *data, uint64_t cluster_id);
/* `meta` has new committed records. */
void cluster_view_news(struct cluster_view *m);
/* Call it when a replica was opened or outvoted. If it is a rejoining `meta`, the view may come
 * from wrong records. It stays in use until that replica has rejoined, and is then folded again. */
void cluster_view_doubt(struct cluster_view *m, const struct replica *r);
/* At each sweep: retries, and deletes files. */
void cluster_view_tick(struct cluster_view *m, uint64_t now_ns);
/* All records of `meta` that this node knows to be committed are folded and applied. */
bool cluster_view_current(const struct cluster_view *m);
/* The view is on disk, and has placed this closed replica elsewhere. */
bool cluster_view_may_delete(const struct cluster_view *m, const struct replica *r);
/* This node's own entry; NULL: not a member (yet). */
const struct cluster_node *cluster_view_self(const struct cluster_view *m);
/* Whether the founders of this replica's group may start it with an empty log. */
bool cluster_view_may_found(const struct cluster_view *m, const struct replica *r);
/* The founding voters to open a group with; none if the group exists already. */
unsigned cluster_view_voters(const struct cluster_view *m, const struct replica *r,
                             uint32_t ret_ids[CLUSTER_NODES_MAX]);

#endif
