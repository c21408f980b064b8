/* Shared by replay.c (the command), nodes.c (the nodes' hashes) and fold.c (the log). */
#ifndef CLIENTS_CLI_REPLAY_REPLAY_H
#define CLIENTS_CLI_REPLAY_REPLAY_H

#include "clients/cli/web.h"
#include <limits.h>

#include "views/snapshot/catalog.h"

#define REPLAY_TARGETS_MAX (CONFIG_NODES_MAX + 2)
#define REPLAY_SNAPSHOT    UINT_MAX /* instead of a node */

/* The state of one partition on one node, or in one snapshot. */
struct replay_target {
    unsigned node;
    int64_t offset;
    char hash[65];
    char ours[65]; /* "": not reached */
};
struct replay_check {
    enum view_topic topic;
    uint32_t partition;
    uint32_t nodes;     /* a bit for each one that has the view */
    bool has_snapshots; /* by its level of fold rules */
    int64_t from;       /* offset of the snapshot that the fold began with, or 0 */
    struct replay_target targets[REPLAY_TARGETS_MAX]; /* by offset */
    unsigned n_targets, n_done;
};
struct replay {
    struct cli_cluster cluster;
    bool verify;
    const char *topic; /* NULL: all */
    struct replay_check *checks;
    size_t n_checks, cap_checks;
    uint32_t nodes; /* a bit for each one that has answered every question */
    uint32_t partitions[VIEW_TOPICS];
    uint64_t records;
};

/* -1: it has no view. */
int replay_topic_of(const char *name);
void replay_add_target(struct replay_check *c, unsigned node, int64_t offset, const char *hash);

/* Makes a check of each partition. Unreachable nodes are reported on stderr; one answer is
 * enough. */
enum cli_exit replay_list_views(struct replay *r);
/* Adds the present state of each node as a target. */
enum cli_exit replay_ask_nodes(struct replay *r, struct replay_check *c);

/* Does all checks, with views in `dir`. */
enum cli_exit replay_fold(struct replay *r, const char *dir);

#endif
