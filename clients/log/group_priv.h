/* Private to a group member: group.c (joining, polls, partitions), group_commit.c and
 * group_transaction.c. */
#ifndef CLIENTS_LOG_GROUP_PRIV_H
#define CLIENTS_LOG_GROUP_PRIV_H

#include "clients/log/client_priv.h"

#define GROUP_TOPICS_MAX     64
#define GROUP_NAME_MAX       255
#define GROUP_TICK_US        50000u
#define GROUP_BACKOFF_MIN_NS 20000000u
#define GROUP_BACKOFF_MAX_NS 500000000u

enum held_state {
    HELD_RESOLVING, /* nothing is committed: requests the start and end of the log */
    HELD_SETTING,   /* commits its start before the first record, because the log's end moves */
    HELD_RUNNING,
    HELD_REVOKED, /* commits, then is dropped */
};

/* A partition that this member holds. */
struct held {
    struct list link;
    struct weir_group *group; /* NULL: dropped, freed after its request or callback */
    unsigned topic;
    uint32_t partition;
    enum held_state state;
    struct weir_consumer *consumer; /* NULL unless running */
    int64_t next;                   /* first offset not processed; -1: unknown */
    int64_t committed;              /* last one acknowledged by the coordinator; -1: none */
    int64_t committing;             /* offset in the running commit */
    bool in_transaction; /* the client's transaction has got its records below `delivered` */
    int64_t delivered;
    bool notified; /* events.assigned was called */
    /* An assignment left it out, so polls no longer report it. Another member may have it and may
     * have committed since, while our generation is already that of the assignment. */
    bool taken;
    bool unwanted; /* must be revoked */
    bool caught_up, asking;
    unsigned callbacks; /* running, nested */
    struct weir_offsets_req bounds;
};

struct weir_group {
    struct list link; /* client.groups */
    struct weir_client *client;
    struct weir_group_events events;
    struct weir_group_options options; /* with defaults; its strings are those below */
    char name[GROUP_NAME_MAX + 1];
    char member[33];
    char topics[GROUP_TOPICS_MAX][WEIR_TOPIC_NAME_SIZE];
    struct list held; /* struct held.link */
    unsigned n_held, n_revoked;
    uint64_t generation, sequence;
    bool joined; /* a poll was answered */
    /* Terms of the coordinator that knows our partitions, and of the last one polled. Commits go
     * only to the former. */
    uint64_t known_term, asked_term;
    bool fenced; /* the last commit was fenced; it is repeated once, after a poll */
    bool failed, paused;
    bool lost;  /* a partition was lost before its last commit: waiting commits must fail */
    bool stale; /* no answer for a session: others may have taken over */
    uint64_t received_ns;
    uint64_t retry_at_ns;
    unsigned failures; /* in a row */
    uint64_t revoke_deadline_ns;
    struct broker_request poll, commit, leave;
    /* Commits */
    uint64_t commit_due_ns, commit_retry_ns;
    bool commit_now;
    uint64_t round;      /* of the last commit that was sent */
    struct list commits; /* struct weir_group_commit.link, waiting for a round */
    bool is_transactional;
    bool has_pending; /* the coordinator has stored the offsets of the client's transaction */
    /* Closing */
    bool closing, left;
    uint64_t close_deadline_ns;
    void (*close_cb)(void *data);
    void *close_data;
    struct env_timer tick;
    struct env_defer step;
};

/* group.c */
void group_step_soon(struct weir_group *g);
struct client_broker *group_coordinator(struct weir_group *g); /* NULL: unknown now */
/* True when the coordinator knows our partitions. */
bool group_known(struct weir_group *g);
/* Reports our partitions again, before anything else. */
void group_report_again(struct weir_group *g);
/* After a request failed: updates the leader and delays the next attempt. */
void group_backoff(struct weir_group *g, int status, const ProtobufCMessage *head);
void group_start(struct held *h);
void group_set_paused(struct weir_group *g);
void group_revoke_unwanted(struct weir_group *g);
void group_drop_revoked(struct weir_group *g);

/* group_commit.c */
void group_commit_step(struct weir_group *g, uint64_t now_ns);
bool group_dirty(const struct held *h); /* processed and not committed */
/* Sends g->commit with the dirty offsets, or with those of the transaction. False: not sent. */
bool group_send_offsets(struct weir_group *g, struct client_broker *broker,
                        Weir__BrokerTransactionId *transaction, broker_reply_cb cb);
void group_commits_end(struct weir_group *g, int status);

#endif
