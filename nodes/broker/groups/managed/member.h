/* What the files of this folder share. */
#ifndef NODES_BROKER_GROUPS_MANAGED_MEMBER_H
#define NODES_BROKER_GROUPS_MANAGED_MEMBER_H

#include "nodes/broker/groups/classic/member.h"
#include "nodes/broker/groups/managed/managed.h"
#include "proto/kafka/errors.h"

struct managed_departure {
    struct list link;
    uint64_t version;
    char id[];
};

/* member.c: ids and memory. Errors are WEIR_ENOMEM, and WEIR_EBUSY for a full group. */

struct managed_member *managed_find_instance(const struct managed_group *g,
                                             const char *instance_id);
int16_t managed_identify(const struct managed_group *g, const struct classic_sender *sender,
                         struct managed_member **ret_member);
/* Adds the member, finds it, or gives it the place of its instance id. Nothing changes on failure.
 * `n_protocols` is 0 unless it is a classic member. Uses all of `beat` but its epoch and claims. */
int managed_admit(struct managed_group *g, const struct managed_beat *beat,
                  const struct classic_protocol *protocols, size_t n_protocols,
                  struct managed_member **ret_member);
/* Takes what a later heartbeat changes. */
int managed_update(struct managed_group *g, struct managed_member *m,
                   const struct managed_beat *beat);
int managed_remove(struct managed_group *g, struct managed_member *m);
/* The next batch deletes the record of this id, unless a member has it then. */
int managed_add_departure(struct managed_group *g, const char *id);
/* It must be stored again. */
void managed_touch(struct managed_group *g, struct managed_member *m);
void managed_renew(struct managed_member *m, uint64_t now_ns); /* its session */
int16_t managed_error(int status);
bool managed_share_allows(const struct managed_group *g, size_t more_bytes);
/* After the tables of topics and slots may have grown. */
void managed_charge_topics(struct managed_group *g);
void managed_report_full(const struct managed_group *g);

/* topics.c */

/* Adds the topic or enlarges it. It replaces one with another id. */
int managed_take_topic(struct managed_group *g, const char *name, const struct managed_topic *topic,
                       uint32_t *ret_index);
/* Sets its topics from its subscription. After a failure, managed_follow_topics does it. */
void managed_resolve(struct managed_group *g, struct managed_member *m);
int managed_follow_topics(struct managed_group *g);
bool managed_same_texts(struct managed_texts a, struct managed_texts b);

/* managed.c */

extern const char *const managed_assignor_names[ASSIGNOR_RANGE + 1];
int32_t managed_epoch_of(uint64_t generation);
/* Follows the topics, and sets the targets. */
int managed_assign(struct managed_group *g);
/* Sets group_slot.listed of all slots. */
void managed_list_all(struct managed_group *g, bool is_listed);
/* Moves the member towards its target. It owns the listed slots. True: it needs its assignment. */
bool managed_reconcile(struct managed_group *g, struct managed_member *m, uint64_t now_ns);
/* Starts its rebalance timeout, unless that runs. */
void managed_await_release(struct managed_member *m, uint64_t now_ns);

#endif
