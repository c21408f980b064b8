/* The work that a site causes when it runs on a given number of processes. */
#ifndef CLIENTS_CLI_PLAN_DEMAND_H
#define CLIENTS_CLI_PLAN_DEMAND_H

#include <stdbool.h>

#include "clients/cli/plan/costs.h"

#define PLAN_HOMES        3 /* of a channel */
#define PLAN_REPLICAS     3 /* of a partition */
#define PLAN_MEDIA_COPIES 2 /* the default of media.replicas */
#define PLAN_UNCOMPACTED  2 /* the most that `private` takes, relative to its live records */
#define PLAN_SEGMENT_S    2 /* of the video in one unpacked file */

/* Counts are real numbers, because they are multiplied in the search for a limit. */
struct plan_site {
    double streams, viewers, users; /* streams and viewers: at the same time */
    double mbit;                    /* of a stream's source, and of each viewer */
    double ladder_percent;          /* of the streams; the most popular ones */
    double unwatched_percent;       /* of the streams; the others share the audience */
    double lower_percent;           /* of the viewers of such a stream: they take a lower quality */
    double logged_in_percent;       /* of the viewers */
    double pages_percent;           /* of the viewers: they use Weir's page, not another player */
    double top_percent;             /* of the viewers: those of the top stream; 0: by its rank */
    double chat_per_minute;
    double webhooks_per_hour; /* deliveries of each stream */
    double days;              /* of recordings */
    bool is_even;  /* all streams have the same audience; else that of rank r has 1/r of the top */
    bool is_plain; /* viewers use HTTP */
    bool is_redundant;   /* it survives the failure of a machine */
    bool encodes_always; /* else on demand */
    bool has_no_budget;  /* media.encode_budget = no: every stream offers its whole ladder */
    bool backs_up_media;
    /* The largest machine available. */
    double cores, gbit, disk_tb, syncs;
    /* 0: chosen by the plan. */
    double nodes, partitions;
    double relays; /* beside the given `nodes` */
};

struct plan_layout {
    double fronts, partitions;
    double log_nodes, shards; /* shards of each node */
    double relays, processes; /* processes of each relay; no relays: front nodes serve viewers */
};

/* CPU time is in busy cores, traffic in bit/s, and the rest per second. */
struct plan_demand {
    double log_cores, front_cores, worker_cores, encoding_cores, relay_cores;
    double shard_cores;    /* the part of the log that is not on I/O threads */
    double front_io_cores; /* the part of the front nodes that is not on their loops */
    double records, syncs;
    double page_requests, node_requests; /* all of them, and those that a node answers */
    double encoder_bits, stored_bits, viewer_bits, front_bits, relay_bits, log_bits;
    double ladders, decoded_streams;
    double offered_qualities, encoded_qualities; /* without the sources */
    double hottest_viewers;
    double hottest_home_cores;      /* on the loop of one of its homes, after another is lost */
    double account_fold_cores;      /* on each front node */
    double account_round_s;         /* in which the replicas send one change to all front nodes */
    double pictures, picture_bytes; /* of all users and channels, without copies */
    double upload_bits; /* the part of `log_bits` that takes new pictures to all front nodes */
};

void plan_demand_of(const struct plan_site *site, const struct plan_costs *costs,
                    const struct plan_layout *layout, struct plan_demand *ret_demand);

/* With a smaller `top_percent`, the second stream would be the largest. */
double plan_top_percent_min(const struct plan_site *site);
/* Of the topics of a new site whose `chat` has `partitions`. */
double plan_ledger_partitions(double partitions);
double plan_replicas(const struct plan_layout *layout);

#endif
