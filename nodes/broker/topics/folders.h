/* Deletes the folders and votes of deleted topics, and the folders of replicas that have moved to
 * other nodes. Such a replica may come back at any time, and must not find a part of its files. So
 * its folder is first renamed to `log/discarded.SHARD.RANDOM`.
 *
 * It compares the names in `log/` with the saved view, after every start and whenever such a
 * replica has closed. So it also finishes after a crash, and on a node that was down during the
 * deletion. Files are deleted off the loop, one folder at a time. Loop thread. */
#ifndef NODES_BROKER_TOPICS_FOLDERS_H
#define NODES_BROKER_TOPICS_FOLDERS_H

#include "base/bytes.h"
#include "base/env.h"
#include "nodes/broker/cluster/cluster.h"

struct broker;
struct replica;

struct folders {
    bool due;
    uint64_t not_before_ns;
    struct bytes names; /* of the folders that are left to look at, each with its zero */
    size_t at;
    bool erasing;
    char name[256];                        /* of the one being erased */
    char path[CONFIG_PATH_MAX + 32 + 256]; /* of `io` */
    struct env_io io;
};

void folders_check_soon(struct broker *b);
/* At each sweep. */
void folders_tick(struct broker *b);
/* For a replica that passes cluster_view_may_delete. Sets r->deleted if it succeeds. */
void folders_discard(struct replica *r);
/* While stopping: a deletion in progress is one more part to wait for. */
void folders_close(struct broker *b);

#endif
