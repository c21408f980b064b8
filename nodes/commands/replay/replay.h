/* Shared by replay.c (the command), nodes.c (the nodes' hashes) and fold.c (the log). */
#ifndef NODES_COMMANDS_REPLAY_REPLAY_H
#define NODES_COMMANDS_REPLAY_REPLAY_H

#include "clients/cli/web.h"
#include <limits.h>

#include "views/snapshot/catalog.h"

#define REPLAY_SNAPSHOT UINT_MAX /* instead of a node */

struct replay_node {
    struct config_address http, internal;
    bool has_picture_refs; /* false before 0.4 (views/accounts/pictures.h) */
    bool answers;          /* it has answered every question */
};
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
    bool has_whole_pictures; /* `private` has a check of its own for nodes without references */
    unsigned *nodes;         /* those that serve it, as indexes */
    size_t n_nodes, nodes_cap;
    bool has_snapshots;            /* by its level of fold rules */
    int64_t from;                  /* offset of the snapshot that the fold began with, or 0 */
    struct replay_target *targets; /* by offset; with room for its nodes and two snapshots */
    unsigned n_targets, n_done;
};
struct replay {
    struct cli_cluster cluster;
    bool verify;
    const char *topic; /* NULL: all */
    struct replay_check *checks;
    size_t n_checks, cap_checks;
    struct replay_node *nodes; /* of the command line, then the other front nodes */
    size_t n_nodes, nodes_cap;
    uint32_t partitions[VIEW_TOPICS];
    uint64_t records;
};

void replay_add_target(struct replay_check *c, unsigned node, int64_t offset, const char *hash);

/* Makes a check of each partition. Unreachable nodes are reported on stderr; one answer is
 * enough. */
enum cli_exit replay_list_views(struct replay *r);
/* The nodes that have answered every question. */
unsigned replay_count_nodes(const struct replay *r);
void replay_close_checks(struct replay *r);
/* Adds the present state of each node as a target. */
enum cli_exit replay_ask_nodes(struct replay *r, struct replay_check *c);

/* Does all checks, with views in `dir`. */
enum cli_exit replay_fold(struct replay *r, const char *dir);

#endif
