/* The coordinator's internals: coordinator.c (partitions of `groups`, folding, members, timeouts),
 * store.c (writes, reads and the topics of offsets), classic_groups.c (groups of Kafka's members),
 * managed_groups.c (those of KIP-848),
 * requests.c (requests of consumers), describe.c (requests of operators) and expire.c (abandoned
 * groups, deleted topics). Kafka's handlers use them, too. */
#ifndef NODES_BROKER_GROUPS_COORDINATOR_PRIV_H
#define NODES_BROKER_GROUPS_COORDINATOR_PRIV_H

#include "base/logging.h"
#include "nodes/broker/broker_priv.h"
#include "nodes/broker/groups/classic/classic.h"
#include "nodes/broker/groups/coordinator.h"
#include "nodes/broker/groups/managed/managed.h"
#include "nodes/broker/groups/places.h"
#include "nodes/broker/groups/state.h"
#include "nodes/broker/groups/view.h"
#include "nodes/broker/transactions/priv.h"

#define GROUP_COMMIT_MAX      GROUP_SLOTS_MAX /* partitions in one commit */
#define GROUP_BATCH_BYTES_MAX (16u << 20)

/* One partition of `groups`. */
struct groups_part {
    struct coordinator *coordinator;
    uint32_t index;
    struct group_view view;
    int64_t next;      /* offset to be folded next */
    uint32_t n_resets; /* partition_resets of the log that is folded */
    bool fold_failed;  /* logged */
    struct env_timer fold;
    bool folding;      /* the timer runs */
    size_t held_bytes; /* of txn_shard.held_bytes, those that wait for its leader */
    /* As leader */
    uint64_t term; /* 0: not leading */
    uint64_t leading_since_ns;
    uint64_t generation; /* new groups start above it */
    struct list states;  /* struct group_state.link */
    struct map states_by_name;
    struct map classics; /* struct classic_group.link */
    struct classic_host classic_host;
    bool classics_loaded;
    struct map managed; /* struct managed_group.link */
    struct managed_host managed_host;
    bool managed_loaded;
    char managed_next[GROUP_NAME_MAX + 1]; /* loading continues with this group; or "" */
    struct log_throttle refusals;
    uint64_t topics_version; /* that the states follow */
    uint64_t expire_at_ns;
    struct list reads;  /* struct groups_read.link: waiting for commits */
    struct list writes; /* struct groups_write.link: in flight */
    struct txn_part txns;
    struct group_commits commits;
    struct group_places places;
    bool expiring; /* a batch of expire.c is in flight */
};

struct coordinator {
    struct txn_shard txns;
    struct broker *broker;
    struct groups_part *parts;
    uint32_t n_parts;
};

/* coordinator.c */
struct replica *part_replica(const struct groups_part *part); /* NULL: there is none */
struct groups_part *part_of(struct coordinator *co, const char *name);
bool part_is_led(const struct groups_part *part); /* by this shard */
/* Drops what belongs to an earlier term. */
void part_check_leadership(struct groups_part *part);
/* 0: this node leads the partition and has folded all of it. */
int part_ready(struct groups_part *part);
/* This node has led it so briefly that members may not have polled yet. */
bool part_is_new(const struct groups_part *part);
struct group_state *part_state(struct groups_part *part, const char *group); /* or NULL */
int part_state_make(struct groups_part *part, const char *group, struct group_state **ret_group);
/* Call after any change of members. Assigns when due, answers polls that have news, and drops a
 * group without members. */
void part_state_run(struct groups_part *part, struct group_state *g, uint64_t now_ns);
void part_member_leave(struct groups_part *part, struct membership *m);
void part_member_refuse(struct groups_part *part, struct membership *m, int code);
uint32_t coordinator_topic_partitions(const struct coordinator *co, const char *topic);

/* store.c */

/* Records for a partition of `groups`: begin, add to `builder`, then part_write. */
struct groups_batch {
    struct bytes bytes;
    struct batch_builder builder;
    int64_t now_ms;
    bool uses_reserve; /* a full disk takes it, too */
};
void groups_batch_begin(struct groups_batch *batch, const struct groups_part *part);
/* Adds tombstones for everything that is stored of the group. */
void groups_batch_forget(struct groups_batch *batch, struct groups_part *part, const char *group);

struct groups_write;
typedef void (*groups_write_cb)(struct groups_write *write, int status);
struct groups_write {
    struct group_propose propose;
    struct groups_part *part;
    groups_write_cb cb;
    struct list link;
    struct bytes batch;
};
/* Proposes the batch and frees it. The partition must be ready. Results as of group_propose. */
int part_write(struct groups_part *part, struct groups_write *write, struct groups_batch *batch,
               groups_write_cb cb);

struct groups_read;
typedef void (*groups_read_cb)(struct groups_read *read, int status);
struct groups_read {
    struct group_read index;
    struct list link;
    uint64_t after; /* group_commits.ended */
    struct groups_part *part;
    groups_read_cb cb;
};
/* Waits for the writes in flight, and for a majority to confirm this leader. After status 0, the
 * view of a ready partition has every acknowledged commit. Errors as of group_read_index. */
int part_read(struct groups_part *part, struct groups_read *read, groups_read_cb cb);

enum offset_standing {
    OFFSET_VALID,
    OFFSET_STALE, /* of a topic that was deleted */
    OFFSET_AHEAD, /* of a topic that this node does not know yet */
};
enum offset_standing topic_standing(const struct groups_part *part, const char *topic,
                                    uint32_t topic_number);
enum offset_standing offset_standing(const struct groups_part *part, const char *topic,
                                     const struct view_offset *o);
/* NULL: none is committed for this topic. `known` may be NULL. */
const struct view_offset *part_offset(const struct groups_part *part,
                                      const struct view_group *known, const char *topic,
                                      uint32_t partition);
/* One of its offsets in this topic is OFFSET_AHEAD. */
bool part_lags(const struct groups_part *part, const struct view_group *known, const char *topic);

/* classic_groups.c */
int part_classics_load(struct groups_part *part); /* once per term; WEIR_ENOMEM */
void part_classics_sweep(struct groups_part *part, uint64_t now_ns);
/* Ends the group's overdue sessions now, before the next sweep. */
void part_classic_tick(struct groups_part *part, const char *group);
void part_classics_drop(struct groups_part *part);
struct classic_group *part_classic(struct groups_part *part, const char *group); /* or NULL */
bool part_has_kafka_members(struct groups_part *part, const char *group);
/* Finds or creates it; call part_classic_run afterwards. WEIR_EBUSY: too many groups.
 * WEIR_ENOMEM. */
int part_classic_make(struct groups_part *part, const char *group,
                      struct classic_group **ret_group);
/* Call after any change. Stores the group when due, and frees an idle one. */
void part_classic_run(struct groups_part *part, struct classic_group *g);
/* Weir's own members may have this group, and not have reached this new coordinator yet. */
bool part_awaits_members(struct groups_part *part, const char *group);

/* managed_groups.c */
/* Loads some more groups of this term. WEIR_EUNAVAILABLE: others remain. WEIR_ENOMEM. */
int part_managed_load(struct groups_part *part);
void part_managed_sweep(struct groups_part *part, uint64_t now_ns);
void part_managed_drop(struct groups_part *part);
struct managed_group *part_managed(struct groups_part *part, const char *group); /* or NULL */
/* managed_heartbeat for a group that part_managed lacks. If it succeeds, the new group replaces a
 * classic one, and has its members. */
int16_t part_managed_found(struct groups_part *part, const struct access_session *session,
                           const char *group, const struct managed_beat *beat,
                           struct managed_answer *ret_answer);
/* Call after any change. Stores the group when due, and frees an empty one. `waiter` may be NULL. */
void part_managed_run(struct groups_part *part, struct managed_group *g,
                      struct managed_waiter *waiter);

/* requests.c. The partition that coordinates the group; NULL: the request was refused. */
struct groups_part *groups_part_for(struct conn *c, const struct frame *frame, const char *group);

/* expire.c */
void part_expire(struct groups_part *part, uint64_t now_ns);

#endif
