/* What the replicas' reports about one range of their log prove. Pure. */
#ifndef NODES_BROKER_COMPARE_VERDICT_H
#define NODES_BROKER_COMPARE_VERDICT_H

#include "log/partition.h"

#define COMPARE_MEMBERS_MAX 16

struct replica_report {
    uint32_t id;
    bool is_voter;
    bool has_answered; /* and is healthy, in the leader's term */
    /* It has applied all entries that the leader had at its first question. Only then does a
     * difference count. */
    bool is_current;
    int64_t start_offset;
    bool has_hash; /* of the whole range */
    uint8_t hash[PARTITION_HASH_SIZE];
    int64_t compacted_offset, tombstones_ms;
    bool is_compacting;
};

struct range_reports {
    struct replica_report at[COMPARE_MEMBERS_MAX]; /* of all members, also silent ones */
    unsigned n;
    bool start_has_moved; /* on the leader, since its first question */
};

enum range_finding {
    RANGE_EQUAL,
    RANGE_UNDECIDED, /* lag, retention or compaction may explain the differences */
    RANGE_DISPUTED,  /* replicas differ, but none against a majority of the voters */
    RANGE_OUTVOTED,
};
struct range_verdict {
    enum range_finding finding;
    /* Of the last two findings. */
    bool is_about_start;
    uint32_t outvoted_id; /* one of them; 0: none */
};

struct range_verdict range_judge(const struct range_reports *reports);

#endif
