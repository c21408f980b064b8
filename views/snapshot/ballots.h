/* The hashes that the homes of one partition have published, and what they say about a node's own
 * state. Pure. */
#ifndef VIEWS_SNAPSHOT_BALLOTS_H
#define VIEWS_SNAPSHOT_BALLOTS_H

#include "views/snapshot/format.h"
#include "views/snapshot/snapshots.h"

/* A node's state behind a mark. */
struct ballot {
    uint32_t node;
    uint32_t layout;
    int64_t offset; /* 0: none */
    uint8_t hash[SNAPSHOT_HASH_SIZE];
};

/* The newest ballot of each node. Zeroed at first. */
struct ballots {
    struct ballot at[SNAPSHOTS_VOTERS_MAX];
};

enum ballots_result {
    BALLOTS_TOO_FEW,  /* no other voter has a ballot for this mark and layout */
    BALLOTS_AGREE,    /* with all the others so far, or with a majority */
    BALLOTS_OUTVOTED, /* a majority has another hash */
    BALLOTS_OPEN,     /* they differ, and missing ballots may still make a majority */
    BALLOTS_DISPUTED, /* all have voted, and no hash has a majority */
};

/* In a full table, it replaces the ballot with the lowest offset. */
void ballots_add(struct ballots *ballots, const struct ballot *ballot);
/* `own` counts only if its node is a voter. It need not have been added. */
enum ballots_result ballots_count(const struct ballots *ballots, const struct ballot *own,
                                  const struct snapshots_voters *voters);

#endif
