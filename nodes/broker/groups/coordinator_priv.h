/* The coordinator's internals: coordinator.c (partitions of `groups`, folding, members, timeouts),
 * requests.c (requests of consumers), describe.c (requests of operators) and
 * expire.c (offsets of abandoned groups). */
#ifndef NODES_BROKER_GROUPS_COORDINATOR_PRIV_H
#define NODES_BROKER_GROUPS_COORDINATOR_PRIV_H

#include "nodes/broker/broker_priv.h"
#include "nodes/broker/groups/coordinator.h"
#include "nodes/broker/groups/state.h"
#include "nodes/broker/groups/view.h"

#define GROUP_COMMIT_MAX      GROUP_SLOTS_MAX /* partitions in one commit */
#define GROUP_BATCH_BYTES_MAX (2u << 20)

/* One partition of `groups`. */
struct groups_part {
    struct coordinator *coordinator;
    uint32_t index;
    struct group_view view;
    int64_t next;     /* offset to be folded next */
    bool fold_failed; /* logged */
    struct env_timer fold;
    bool folding; /* the timer runs */
    /* As leader */
    uint64_t term; /* 0: not leading */
    uint64_t leading_since_ns;
    uint64_t generation; /* new groups start above it */
    struct list states;  /* struct group_state.link */
    uint32_t n_states;
    uint64_t expire_at_ns;
    struct group_commits commits;
    bool expiring; /* a batch of expire.c is in flight */
};

struct coordinator {
    struct list inits; /* of named producers, not committed yet */
    struct broker *broker;
    struct groups_part *parts;
    uint32_t n_parts;
};

/* coordinator.c */
struct replica *part_replica(const struct groups_part *part); /* NULL: there is none */
struct groups_part *part_of(struct coordinator *co, const char *name);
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

/* requests.c. The partition that coordinates the group; NULL: the request was refused. */
struct groups_part *groups_part_for(struct conn *c, const struct frame *frame, const char *group);

/* expire.c */
void part_expire(struct groups_part *part, uint64_t now_ns);

#endif
