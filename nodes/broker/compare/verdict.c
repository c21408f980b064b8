#include "nodes/broker/compare/verdict.h"

#include <string.h>

#include "base/system/majority.h"

enum aspect { ASPECT_START, ASPECT_ENTRIES, ASPECTS };

struct vote {
    uint8_t bytes[PARTITION_HASH_SIZE];
};

static bool has_vote(const struct replica_report *r, enum aspect aspect)
{
    return r->has_answered && (aspect == ASPECT_START || r->has_hash);
}

static struct vote vote_of(const struct replica_report *r, enum aspect aspect)
{
    struct vote vote = {0};
    if (aspect == ASPECT_START) {
        memcpy(vote.bytes, &r->start_offset, sizeof(r->start_offset));
    } else {
        memcpy(vote.bytes, r->hash, sizeof(r->hash));
    }
    return vote;
}

/* True if two healthy replicas in these states would have equal votes. */
static bool must_agree(const struct range_reports *reports, const struct replica_report *a,
                       const struct replica_report *b, enum aspect aspect)
{
    if (!a->is_current || !b->is_current) {
        return false;
    }
    if (aspect == ASPECT_START) {
        return !reports->start_has_moved;
    }
    return a->compacted_offset == b->compacted_offset && a->tombstones_ms == b->tombstones_ms &&
           !a->is_compacting && !b->is_compacting;
}

static enum range_finding judge_one(const struct range_reports *reports,
                                    const struct replica_report *suspect, enum aspect aspect)
{
    const struct vote own = vote_of(suspect, aspect);
    struct vote votes[COMPARE_MEMBERS_MAX];
    unsigned n_votes = 0;
    unsigned n_voters = 0;
    enum range_finding finding = RANGE_EQUAL;
    for (const struct replica_report *r = reports->at; r < reports->at + reports->n; r++) {
        n_voters += r->is_voter;
        if (!has_vote(r, aspect)) {
            continue;
        }
        const struct vote vote = vote_of(r, aspect);
        const bool counts = must_agree(reports, suspect, r, aspect);
        if (counts && r->is_voter) {
            votes[n_votes++] = vote;
        }
        if (memcmp(&vote, &own, sizeof(own)) != 0 && finding != RANGE_DISPUTED) {
            finding = counts ? RANGE_DISPUTED : RANGE_UNDECIDED;
        }
    }
    const struct vote *right = majority_of(votes, n_votes, sizeof(own), n_voters);
    return right != NULL && memcmp(right, &own, sizeof(own)) != 0 ? RANGE_OUTVOTED : finding;
}

struct range_verdict range_judge(const struct range_reports *reports)
{
    struct range_verdict verdict = {RANGE_EQUAL};
    for (enum aspect aspect = 0; aspect < ASPECTS; aspect++) {
        for (const struct replica_report *r = reports->at; r < reports->at + reports->n; r++) {
            const enum range_finding finding =
                has_vote(r, aspect) ? judge_one(reports, r, aspect) : RANGE_EQUAL;
            if (finding > verdict.finding) {
                verdict = (struct range_verdict){finding, aspect == ASPECT_START,
                                                 finding == RANGE_OUTVOTED ? r->id : 0};
            }
        }
    }
    return verdict;
}
