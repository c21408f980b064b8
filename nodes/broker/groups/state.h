/* The members of one consumer group and the partitions they hold: soft state of the group's
 * coordinator, without any input or output of its own. The caller passes the time.
 *
 * A partition has a *target*, the member that should have it, and a *holder*, the one that may
 * consume it and commit. The target gets it only once it has no holder: the old one released it in
 * a poll, or is gone. Every poll lists the partitions that the member holds, so a new coordinator
 * learns them. Such a claim is accepted unless another member holds the partition or was assigned
 * it since.
 *
 * The generation grows with every change of members. Each holding remembers the generation it was
 * assigned in; a commit of an older one is fenced.
 *
 * Groups of KIP-848 (managed/managed.h) use it without polls, and store it. Loop thread only. */
#ifndef NODES_BROKER_GROUPS_STATE_H
#define NODES_BROKER_GROUPS_STATE_H

#include <stdbool.h>

#include "base/error.h"
#include "base/list.h"
#include "config/config.h"
#include "nodes/broker/groups/assign.h"
#include "nodes/broker/groups/view.h"

/* For Weir's own members. */
#define GROUP_TOPICS_MAX     64
#define GROUP_MEMBERS_MAX    256u
#define GROUP_SLOTS_MAX      4096u /* partitions of all topics of a group */
#define GROUP_MEMBER_ID_MAX  63    /* bytes */
#define GROUP_SESSION_MS_MIN 500u
#define GROUP_SESSION_MS_MAX 600000u
#define GROUP_LOST_LINK_NS   1000000000u /* for a member to reconnect */
#define GROUP_SETTLE_NS      300000000u  /* a new group waits this long for more members */
#define GROUP_FAILOVER_NS    1500000000u /* after a failover: for the members' claims */

struct membership {
    struct list link; /* group_state.members, in the order of joining */
    struct group_state *group;
    char id[GROUP_NAME_MAX + 1];
    char client[128];
    char peer[64];
    struct topic_set topics; /* of group_state.topics */
    uint64_t sequence;
    uint64_t session_ns, deadline_ns;
    uint32_t n_held;
    uint32_t index; /* while assigning */
    bool refused;   /* its last poll had a rejected claim: answer it at once */
    /* The coordinator's: the waiting poll, and the member's connection. */
    void *conn; /* NULL: gone */
    struct list conn_link;
    bool waiting;
    uint64_t correlation, wait_until_ns;
};

/* Commits of a partition of `groups`. They end in the order in which they were proposed. */
struct group_commits {
    uint64_t proposed, ended;
};

struct group_slot {
    uint32_t topic, partition;
    struct membership *holder, *target;
    uint64_t assigned; /* generation of the last assignment or commit; 0: unknown */
    uint64_t since;    /* commits of the holder carry this generation or a later one */
    uint64_t after;    /* assignable once group_commits.ended reaches this: an unanswered commit of
                     * the last holder could still move the group back */
    /* The member whose claim was rejected in a poll that is not answered yet. The answer omits the
     * slot, even if it is free by now: the member would continue at its old position. */
    const struct membership *refused;
    bool listed;      /* in the current poll */
    bool is_revoking; /* KIP-848: its holder was told to release it */
    bool is_pending;  /* not assignable: an unfinished transaction has an offset for it */
};

struct group_topic {
    char name[TOPIC_NAME_MAX];
    uint32_t n_partitions, first_slot;
    uint8_t id[TOPIC_ID_SIZE]; /* KIP-848 */
    uint32_t number;           /* the coordinator's: topic.number */
    uint64_t since;            /* older generations had another topic of this name */
};

struct group_limits {
    uint32_t topics, members, slots;
};

struct group_state {
    struct list link; /* the coordinator's */
    struct map_link name_link;
    char name[GROUP_NAME_MAX + 1];
    const struct group_commits *commits;
    uint64_t generation;
    struct group_limits limits; /* at first those above */
    bool assigns_ranges;
    struct group_topic *topics;
    uint32_t *by_name; /* their indexes, sorted */
    uint32_t n_topics, cap_topics;
    struct group_slot *slots;
    uint32_t n_slots, cap_slots;
    struct list members;
    uint32_t n_members;
    bool dirty; /* assign again, not before: */
    uint64_t assign_at_ns;
};

/* A member's poll. */
struct group_poll {
    const char *member, *client, *peer;
    uint64_t generation, sequence;
    uint32_t session_ms;
    struct topic_set topics; /* see group_state_topic */
};

/* New generations are above `generation`. `commits` is kept, and updated by the caller. */
int group_state_new(const char *name, const struct group_commits *commits, uint64_t generation,
                    uint64_t now_ns, uint64_t settle_ns, struct group_state **ret_group);
void group_state_free(struct group_state *g);

/* Finds, adds or enlarges a topic, and returns its index. WEIR_ETOOBIG (too many topics or
 * partitions), WEIR_ENOMEM. */
int group_state_topic(struct group_state *g, const char *topic, uint32_t n_partitions,
                      uint32_t *ret_topic);
/* The topic was deleted. Its holders lose their partitions, and their claims and commits are
 * rejected. `n_partitions`: of a new topic with its name, or 0. */
void group_state_replace_topic(struct group_state *g, uint32_t topic, uint32_t n_partitions);
/* The log has a commit of this generation, from before this coordinator. Older claims, of members
 * that had timed out, are rejected. */
void group_state_committed(struct group_state *g, uint32_t topic, uint32_t partition,
                           uint64_t generation);
/* Removes the topics without subscribers and holders. The others get new indexes. */
void group_state_prune(struct group_state *g);
struct group_topic *group_state_find_topic(const struct group_state *g, const char *topic);
struct group_slot *group_state_slot(struct group_state *g, const char *topic, uint32_t partition);
struct membership *group_state_member(struct group_state *g, const char *id);
/* Adds a member, as the beginning of `size` zeroed bytes. WEIR_EBUSY: too many; WEIR_ENOMEM. */
int group_state_join(struct group_state *g, const char *id, size_t size,
                     struct membership **ret_member);
/* Starts a generation, which needs a new assignment. */
void group_state_changed(struct group_state *g);
/* The slot must have no holder. */
void membership_hold(struct membership *m, struct group_slot *slot);
void group_state_release(const struct group_state *g, struct group_slot *slot);

/* A poll, in three steps: begin, owned for each partition that the member lists, end. Begin adds an
 * unknown member. WEIR_EBUSY: too many members; WEIR_ENOMEM; WEIR_EFENCED: an outdated poll,
 * without effect. */
int group_poll_begin(struct group_state *g, const struct group_poll *poll, uint64_t now_ns,
                     struct membership **ret_member);
void group_poll_owned(struct group_state *g, struct membership *m, uint64_t generation,
                      struct group_slot *slot);
void group_poll_end(struct group_state *g, struct membership *m);

/* Assigns again when due. True: something changed; membership_news says for which members. */
bool group_state_assign(struct group_state *g, uint64_t now_ns);
/* The member must release a partition, can get one, or had a claim rejected. */
bool membership_news(const struct membership *m);
/* Assigns the member its free partitions. It then holds every slot that membership_may_have. */
void membership_give(struct membership *m);
bool membership_may_have(const struct membership *m, const struct group_slot *slot);
/* It may consume and commit the slot, in this generation. */
bool membership_holds(const struct membership *m, const struct group_slot *slot,
                      uint64_t generation);
/* Frees it, after the caller has answered its poll and unlinked it from its connection. */
void membership_leave(struct membership *m, uint64_t now_ns);

#endif
