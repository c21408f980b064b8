/* What a backup copies: a running cluster, or a model of one in tests. Calls block. */
#ifndef CLIENTS_BACKUP_SOURCE_H
#define CLIENTS_BACKUP_SOURCE_H

#include "base/bytes.h"
#include "base/env.h"
#include "clients/backup/topic_name.h"
#include "config/config.h"

#define SOURCE_READ_BYTES (4u << 20) /* a read ends with the batch that reaches this */
#define SOURCE_AHEAD      16         /* prefetched answers that are kept */

struct source_topic {
    char name[BACKUP_TOPIC_SIZE]; /* topic_name.h */
    uint32_t partitions;
    bool compacted;
    bool keeps_versions; /* min.compaction.lag.ms: only the log may drop a replaced record */
};
struct source_cluster {
    uint64_t id;
    int64_t time_ms;  /* 0: unknown */
    int64_t ahead_ms; /* this machine's clock, at least; negative: behind. Of writer_describe */
    struct source_topic topics[CONFIG_TOPICS_MAX];
    unsigned n_topics;
    const struct source_topic *created; /* at run time; valid until the next description */
    size_t n_created;
    uint32_t last_number; /* of all topics that were ever created */
};

/* As BrokerOffsetsRequest.Pause. */
enum source_pause {
    PAUSE_NONE = 0,
    PAUSE_COMMITS = 1,
    RESUME_COMMITS = 2,
    PAUSE_COMPACTION = 3,
    RESUME_COMPACTION = 4,
};
/* As BrokerOffsetsRequest.Hold. */
enum source_hold { HOLD_NONE = 0, HOLD_BEGIN = 1, HOLD_RENEW = 2 };
/* It is the same at both ends of a pause that was not interrupted. */
struct pause_stamp {
    uint64_t term, progress;
};

/* Offsets [start, end) of a partition. */
struct source_range {
    const char *topic;
    uint32_t partition;
    int64_t start, end;
    bool reads_deleted;      /* for `read`: also deleted records, while the log holds them */
    enum source_hold hold;   /* for `bounds`: of the records from `start` on */
    enum source_pause pause; /* for `bounds`, which sets the following */
    int status;              /* not 0: the offsets are unknown */
    bool has_transactions;
    struct pause_stamp stamp;
    int64_t tombstones_ms; /* compaction may have removed earlier markers */
};

struct source;
struct source_ops {
    int64_t (*now_ms)(struct source *s);
    int (*describe)(struct source *s, struct source_cluster *ret_cluster, struct error *err);
    /* Sets the offsets of each range. They cover all records acknowledged before the call.
     * A range whose leader does not answer gets a status instead. It is WEIR_ERANGE if the topic
     * is deleted. */
    int (*bounds)(struct source *s, struct source_range *ranges, size_t n, struct error *err);
    /* Replaces the contents of `out` with the range's first entries, at least one. WEIR_ERANGE: the
     * log no longer has its start, or its topic. WEIR_ECORRUPT with source.lost_to: every replica
     * has lost the first records. */
    int (*read)(struct source *s, const struct source_range *range, struct bytes *out,
                struct error *err);
    /* A request to the API of any node. `json` may be NULL. `out` gets the answer's body. */
    int (*ask)(struct source *s, const char *method, const char *path, const char *json,
               struct bytes *out, struct error *err);
    /* A PUT to every node at once. It succeeds if one accepts it. For a records-only cluster. */
    int (*tell_all)(struct source *s, const char *path, const char *json, struct error *err);
    /* A hint that `ask` will GET this path, whose answer never changes. May be NULL. */
    void (*prefetch)(struct source *s, const char *path);
};
struct source {
    const struct source_ops *ops;
    struct config_address preferred; /* port 0: none */
    bool is_records_only;            /* its cluster */
    int64_t lost_to;                 /* of the last `read`: the offset behind a loss; else 0 */
};
/* Requests to the API go to this node first, until it fails one. */
void source_prefer(struct source *s, const struct config_address *at);

/* --- A cluster --- */

struct source_options {
    struct env *sockets;         /* NULL: without TLS */
    const struct config *config; /* for the topics; borrowed, as are the following */
    const struct config_address *brokers, *http;
    unsigned n_brokers, n_http;
    const char *secret;
    uint32_t timeout_ms;
};
int source_open(const struct source_options *options, struct source **ret_source,
                struct error *err);
/* From a callback of the loop: the running call and all later ones fail with WEIR_ECLOSED. */
void source_interrupt(struct source *s);
/* Runs the loop for that time. */
int source_sleep(struct source *s, int64_t ms);
void source_close(struct source *s); /* NULL is allowed */

#endif
