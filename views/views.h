/* Views: deterministic folds of the log, kept in RocksDB. Each write batch also contains the view's
 * offset.
 *
 * One `struct views` per node, on the front loop. It consumes every partition of accounts,
 * lifecycle, chat and ledger through the client and folds record by record. A fold depends only on
 * the record, its offset and append time, and the view's own state of that partition. It never
 * reads the clock, randomness or configuration. A record that breaks a rule or can't be parsed is
 * *rejected*: the fold returns the reason (a verdict) and changes only the offset. Two nodes at the
 * same offset have the same bytes: views_hash proves it.
 *
 * Listeners get every record after its write batch, accepted or rejected, in partition order.
 * Queries from a listener see the state at or after the record. During a process's life they get
 * each offset once, also when a damaged store is folded again. A listener may remove itself. */
#ifndef VIEWS_VIEWS_H
#define VIEWS_VIEWS_H

#include "base/env.h"
#include "clients/log/weir_log.h"
#include "views/name.h"

struct views;

enum view_topic {
    VIEW_ACCOUNTS,
    VIEW_LIFECYCLE,
    VIEW_CHAT,
    VIEW_LEDGER,
    VIEW_PRIVATE, /* absent until all nodes know it */
    VIEW_TOPICS
};
extern const char *const view_topic_names[VIEW_TOPICS];

/* Reasons for rejecting a record; 0 is accepted. The numbers are stable; clients see the names. */
#define VERDICT_MAP(X)                                                                             \
    X(VERDICT_OK, 0, "ok")                                                                         \
    X(VERDICT_MALFORMED, 1, "malformed")                                                           \
    X(VERDICT_EXISTS, 2, "exists")                                                                 \
    X(VERDICT_NOT_FOUND, 3, "not_found")                                                           \
    X(VERDICT_FENCED, 4, "fenced")                                                                 \
    X(VERDICT_BANNED, 5, "banned")                                                                 \
    X(VERDICT_DUPLICATE, 6, "duplicate")                                                           \
    X(VERDICT_UNBALANCED, 7, "unbalanced")                                                         \
    X(VERDICT_ORDER, 8, "out_of_order")                                                            \
    X(VERDICT_RATE, 9, "rate_limited")                                                             \
    X(VERDICT_LIMIT, 10, "limit")                                                                  \
    X(VERDICT_SLOW, 11, "slow_mode")                                                               \
    X(VERDICT_SUBSCRIBERS, 12, "subscribers_only")                                                 \
    X(VERDICT_FOLLOWERS, 13, "followers_only")                                                     \
    X(VERDICT_EMOTES, 14, "emotes_only")                                                           \
    X(VERDICT_REPEATED, 15, "not_unique")                                                          \
    X(VERDICT_LINK, 16, "no_links")                                                                \
    X(VERDICT_PAUSED, 17, "paused")                                                                \
    X(VERDICT_HELD, 18, "held")                                                                    \
    X(VERDICT_TOO_SHORT, 19, "too_short")                                                          \
    X(VERDICT_CLIPS_OFF, 20, "no_clips")                                                           \
    X(VERDICT_SUSPENDED, 21, "suspended")                                                          \
    X(VERDICT_CLOSED, 22, "closed")                                                                \
    X(VERDICT_FILTERED, 23, "filtered")                                                            \
    X(VERDICT_JOURNAL_OPEN, 24, "journal_open")                                                    \
    X(VERDICT_NONCE_USED, 25, "nonce_used")
#define X(name, value, text) name = value,
enum verdict { VERDICT_MAP(X) };
#undef X
const char *verdict_name(enum verdict verdict);

/* Creates `dir` when absent; damaged state is deleted and folded again. The client must outlive the
 * views (until views_close's cb; freeing it then completes its open requests). Folding starts at
 * once, from the stored offsets. */
int views_open(struct env *env, struct weir_client *client, const char *dir,
               struct views **ret_views, struct error *err);
/* Detached views call cb at once. */
void views_close(struct views *views, void (*cb)(void *data), void *data);
/* True once every partition has been folded up to its first high watermark; in `lifecycle`, the
 * leader's. */
bool views_ready(const struct views *views);
/* Ready, and no partition has been behind the log for more than VIEWS_BEHIND_MS. */
#define VIEWS_BEHIND_MS 10000
bool views_current(const struct views *views);
/* The same as views_ready for one key's partition. Before that, answers may be older than those of
 * this node before its restart. */
bool views_caught_up(const struct views *views, enum view_topic topic, const char *key);

/* --- Partitions that this node holds ---
 *
 * A node holds all partitions, unless it is told otherwise. One that it does not hold has no state
 * here and no events. Its reads fail with WEIR_EUNAVAILABLE, and it is never caught up. It does not
 * count for views_ready and views_current. */
enum view_hold {
    VIEW_HELD,
    VIEW_HELD_ASIDE, /* folded and readable, but it does not count for those two either */
    VIEW_NOT_HELD,   /* its stored state is deleted; listeners get `skipped` */
    VIEW_UNDECIDED, /* its stored state stays, and is not folded further; the views are not ready */
};
struct view_submit;
struct view_division {
    void *data;
    enum view_hold (*hold)(void *data, enum view_topic topic, uint32_t partition);
    /* Gets the verdict of a stored record from a node that holds its partition. It ends with
     * views_submit_decided, in a later turn of the loop. A negative result: it has not begun. */
    int (*ask_verdict)(void *data, struct view_submit *req);
};
/* Call it in the turn of the loop that opens the views, and whenever `hold` may give other results.
 * NULL: they stay as they are. */
void views_divide(struct views *views, const struct view_division *division);
/* True for the topics that are keyed by channel. */
bool views_topic_is_divided(enum view_topic topic);
bool views_hold(const struct views *views, enum view_topic topic, uint32_t partition);
bool views_hold_key(const struct views *views, enum view_topic topic, const char *key);
bool views_partition_caught_up(const struct views *views, enum view_topic topic,
                               uint32_t partition);

struct view_event {
    enum view_topic topic;
    uint32_t partition;
    int64_t offset;
    int64_t append_ms;
    enum verdict verdict;
    /* What the verdict refers to, else 0: see each view's header. */
    int64_t detail;
    /* The decoded record: Weir__AccountsRecord, Weir__LifecycleRecord, Weir__ChatRecord or
     * Weir__LedgerRecord; NULL when malformed. Borrowed. */
    const void *record;
    /* Extra data for listeners, by topic (views/chat/chat.h: struct chat_outcome, ...); may be
     * NULL. Borrowed. */
    const void *outcome;
    bool rules; /* raises the level of fold rules; not passed to listeners */
};
struct view_listener {
    void *data;
    void (*event)(void *data, const struct view_event *event);
    /* The partition has loaded a snapshot, so records were skipped. Whatever was derived from its
     * events must be read from the view again. May be NULL. */
    void (*skipped)(void *data, enum view_topic topic, uint32_t partition);
    struct list link;
};
void views_listen(struct views *views, enum view_topic topic, struct view_listener *listener);
void views_unlisten(struct view_listener *listener);
/* Grows whenever the topic's state changes without an event: by a snapshot, a rebuild or a new
 * level. What was read before is then outdated. */
uint64_t views_resets(const struct views *views, enum view_topic topic);

/* Produces `value` (a packed record) under `key` and waits until this node's view has folded it:
 * read your own writes, with the verdict. status 0: verdict, partition, offset and detail are
 * valid. WEIR_EUNKNOWN: the outcome is unknown, or it was stored but not folded here within
 * VIEWS_SUBMIT_FOLD_MS. Other values: as in weir_produce. In a partition that this node does not
 * hold, another node has folded it. */
#define VIEWS_SUBMIT_FOLD_MS 10000
typedef void (*view_submit_cb)(struct view_submit *req, int status, enum verdict verdict);
struct view_submit {
    void *data;
    view_submit_cb cb;
    uint32_t partition; /* out */
    int64_t offset;     /* out */
    int64_t detail;     /* out: of the record's event */
    struct weir_produce produce;
    struct list link;
    struct views *views;
    uint32_t topic;
    uint64_t sent_ns, deadline_ns;
};
int views_submit(struct views *views, enum view_topic topic, const char *key, const void *value,
                 size_t len, struct view_submit *req, view_submit_cb cb);
/* Of this node's records for the key's partition, as commit_pace_is_slow. */
bool views_commits_are_slow(const struct views *views, enum view_topic topic, const char *key);

/* For view_division. */
void views_submit_decided(struct view_submit *req, int status, enum verdict verdict,
                          int64_t detail);
/* Completes like views_submit, for a record that somebody has stored. cb may run at once.
 * WEIR_EUNAVAILABLE: this node does not hold the partition. */
int views_await(struct views *views, enum view_topic topic, uint32_t partition, int64_t offset,
                struct view_submit *req, view_submit_cb cb);

/* The same for a message: a whole record of the topic, or the body of one (views/record.h). */
struct ProtobufCMessage;
int views_submit_message(struct views *views, enum view_topic topic, const char *name,
                         const struct ProtobufCMessage *message, struct view_submit *req,
                         view_submit_cb cb);

/* Waits until this node's view of the key's partition includes everything that any node
 * acknowledged before the call. status: 0; WEIR_ETIMEOUT: not within VIEWS_CATCH_UP_MS; or the
 * leader's error. Refused now: WEIR_ECLOSED (also when detached), WEIR_EUNAVAILABLE,
 * WEIR_ENOMEM. */
#define VIEWS_CATCH_UP_MS 3000
struct view_catch_up;
typedef void (*view_catch_up_cb)(struct view_catch_up *req, int status);
struct view_catch_up {
    void *data;
    uint32_t patience_ms; /* instead of VIEWS_CATCH_UP_MS; 0: that */
    bool has_leader;      /* out: it has answered */
    view_catch_up_cb cb;
};
int views_catch_up(struct views *views, enum view_topic topic, const char *key,
                   struct view_catch_up *req, view_catch_up_cb cb);
int views_catch_up_partition(struct views *views, enum view_topic topic, uint32_t partition,
                             struct view_catch_up *req, view_catch_up_cb cb);

/* Levels of fold rules (views/rules.h). Produce a record only to a partition that has its level. */
#define VIEW_RULES_1       1u  /* of the first release: partitions start with it */
#define VIEW_RULES_2       2u  /* tokens that expire; deleting broadcasts */
#define VIEW_RULES_3       3u  /* log-ins, roles, follows, invitations; titles of broadcasts */
#define VIEW_RULES_4       4u  /* payments, plans, tips, payouts and goals */
#define VIEW_RULES_5       5u  /* partial refunds and reversals; stream settings */
#define VIEW_RULES_6       6u  /* moderation, community features and outboxes */
#define VIEW_RULES_7       7u  /* cuts, clips, limits and tasks of recordings */
#define VIEW_RULES_8       8u  /* tasks, settings, suspensions, limits and indexes by user */
#define VIEW_RULES_9       9u  /* snapshots, migrations, erasure of text, the trash */
#define VIEW_RULES_10      10u /* site settings, audiences, schedules, webhooks, statistics */
#define VIEW_RULES_11      11u /* blocks of chat events */
#define VIEW_RULES_12      12u /* drained relays */
#define VIEW_RULES_13      13u /* follows and the rates of users in `lifecycle` */
#define VIEW_RULES_14      14u /* pulled sources, uploads, reruns and captions */
#define VIEW_RULES_15      15u /* the upgrade to 0.5 is finalized; 0.4 stops folding here */
#define VIEW_RULES_16      16u /* the upgrade to 0.6 is finalized; 0.5 stops folding here */
#define VIEW_RULES_NEWEST  VIEW_RULES_16
#define VIEW_RULES_KEY     "weir.rules"
#define VIEW_RULES_DIVIDED VIEW_RULES_9 /* all partitions have it before any node drops one */
/* The level after the last record folded here; 0: the partition is still unknown.
 * A partition that this node does not hold counts with the level of `accounts`, and at least with
 * VIEW_RULES_DIVIDED. All nodes know that level, but the partition may reach it some seconds later.
 * Its fold refuses the level's records until then. */
uint32_t views_rules(const struct views *views, enum view_topic topic, uint32_t partition);

/* True once the partition of this key accepts the records of that level. */
bool views_support(const struct views *views, enum view_topic topic, const char *key,
                   uint32_t level);
/* The same for all partitions. */
bool views_support_all(const struct views *views, enum view_topic topic, uint32_t level);
/* 0: still unknown. */
uint32_t views_partitions(const struct views *views, enum view_topic topic);
/* Partition of a key, and the view's offset (next to fold). */
uint32_t views_partition(const struct views *views, enum view_topic topic, const char *key);
int64_t views_offset(const struct views *views, enum view_topic topic, uint32_t partition);
/* BLAKE2b-256 over all keys and values of one partition's view, the offset included. */
int views_hash(struct views *views, enum view_topic topic, uint32_t partition, uint8_t ret_hash[32],
               struct error *err);

/* The same in slices, so that the loop isn't blocked, on the state at the call. One at a time per
 * request; views_close completes it with WEIR_ECLOSED. */
struct view_hash;
typedef void (*view_hash_cb)(struct view_hash *req, int status);
struct view_hash {
    void *data;
    view_hash_cb cb;
    int64_t offset;   /* out: offset of the state */
    uint8_t hash[32]; /* out */
    uint64_t keys;    /* out */
    struct list link;
    void *impl;
};
int views_hash_start(struct views *views, enum view_topic topic, uint32_t partition,
                     struct view_hash *req, view_hash_cb cb);

/* --- Without a cluster: replay, tests, fuzzers --- */

/* Consumes nothing: records come from views_feed. `partitions` has a count per topic; 0 omits the
 * topic. `env` may be NULL: then there is no views_hash_start. */
int views_open_detached(struct env *env, const char *dir, const uint32_t partitions[VIEW_TOPICS],
                        struct views **ret_views, struct error *err);
/* Folds records of one partition; those below views_offset are skipped. On failure the state
 * remains at the last complete batch. */
int views_feed(struct views *views, enum view_topic topic, uint32_t partition,
               const struct batch_record *records, unsigned n, struct error *err);
/* Flushes memory to disk in the background, as views_close does before it closes. */
void views_flush(struct views *views);

#endif
