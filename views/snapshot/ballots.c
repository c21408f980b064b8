#include "views/snapshot/ballots.h"

#include <string.h>

#include "base/system/majority.h"

void ballots_add(struct ballots *ballots, const struct ballot *ballot)
{
    struct ballot *place = &ballots->at[0];
    for (unsigned i = 0; i < SNAPSHOTS_VOTERS_MAX; i++) {
        struct ballot *b = &ballots->at[i];
        if (b->offset != 0 && b->node == ballot->node) {
            place = b;
            break;
        }
        if (b->offset < place->offset) {
            place = b;
        }
    }
    if (ballot->offset >= place->offset) {
        *place = *ballot;
    }
}

/* NULL: the node has none that can be compared with `own`. */
static const struct ballot *ballot_of(const struct ballots *ballots, const struct ballot *own,
                                      uint32_t node)
{
    if (node == own->node) {
        return own;
    }
    for (unsigned i = 0; i < SNAPSHOTS_VOTERS_MAX; i++) {
        const struct ballot *b = &ballots->at[i];
        if (b->node == node && b->offset == own->offset && b->layout == own->layout) {
            return b;
        }
    }
    return NULL;
}

enum ballots_result ballots_count(const struct ballots *ballots, const struct ballot *own,
                                  const struct snapshots_voters *voters)
{
    uint8_t hashes[SNAPSHOTS_VOTERS_MAX][SNAPSHOT_HASH_SIZE];
    unsigned n = 0;
    unsigned n_others = 0;
    bool differs = false;
    for (unsigned i = 0; i < voters->n; i++) {
        const struct ballot *b = ballot_of(ballots, own, voters->ids[i]);
        if (b != NULL) {
            memcpy(hashes[n++], b->hash, SNAPSHOT_HASH_SIZE);
            n_others += b != own;
            differs = differs || memcmp(b->hash, own->hash, SNAPSHOT_HASH_SIZE) != 0;
        }
    }
    if (!differs) {
        return n_others > 0 ? BALLOTS_AGREE : BALLOTS_TOO_FEW;
    }
    const void *right = majority_of(hashes, n, SNAPSHOT_HASH_SIZE, voters->n);
    if (right == NULL) {
        return n < voters->n ? BALLOTS_OPEN : BALLOTS_DISPUTED;
    }
    return memcmp(right, own->hash, SNAPSHOT_HASH_SIZE) == 0 ? BALLOTS_AGREE : BALLOTS_OUTVOTED;
}
