/* Whether the members with the log know packs (log/records/pack.h). An older version can replicate
 * their entries, but hashes them differently and ignores what they say about producers. Below
 * level 2 of the log, and without `meta`, the links tell the versions. Loop thread only. */
#ifndef NODES_BROKER_CLUSTER_PACKS_H
#define NODES_BROKER_CLUSTER_PACKS_H

struct broker;

enum packs_support {
    PACKS_EVERYWHERE,
    PACKS_UNCERTAIN, /* a member is not linked */
    PACKS_MISSING,   /* a linked member runs an older version */
};
enum packs_support packs_support(const struct broker *b);

#endif
