/* The members of a classic group: their ids, protocols and memory. For this folder, and for
 * groups that change their protocol. */
#ifndef NODES_BROKER_GROUPS_CLASSIC_MEMBER_H
#define NODES_BROKER_GROUPS_CLASSIC_MEMBER_H

#include "nodes/broker/groups/classic/classic.h"

#define CLASSIC_NS_PER_MS UINT64_C(1000000)

static inline struct classic_member *classic_member_at(struct list *order)
{
    return list_entry(order, struct classic_member, order);
}

/* Adds a candidate. NULL: no memory. */
struct classic_member *classic_member_new(struct classic_group *g, const char *id);
/* Makes a candidate a member. */
void classic_member_admit(struct classic_group *g, struct classic_member *m);
/* It must have no waiters. */
void classic_member_free(struct classic_group *g, struct classic_member *m);
void classic_member_rename(struct classic_group *g, struct classic_member *m, const char *id);
void classic_member_renew(struct classic_member *m, uint64_t now_ns); /* its session */

/* Member or candidate; NULL: unknown. */
struct classic_member *classic_member_find(const struct classic_group *g, const char *id);
struct classic_member *classic_member_of_instance(const struct classic_group *g,
                                                  const char *instance_id);
/* The sender, if it is a member. */
enum classic_result classic_member_identify(const struct classic_group *g,
                                            const struct classic_sender *sender,
                                            struct classic_member **ret_member);

/* PREFIX-UUID. The UUID's first half is the next serial of the host. */
void classic_make_id(struct classic_host *host, const struct classic_join *join,
                     char ret_id[CLASSIC_MEMBER_ID_MAX + 1]);
uint64_t classic_id_serial(const char *id); /* 0: not an id of classic_make_id */

/* The limits allow `added` bytes in place of `removed`. */
bool classic_has_room(const struct classic_group *g, size_t added, size_t removed);
size_t classic_protocols_size(const struct classic_protocol *protocols, size_t n);
/* One allocation; NULL: no memory. */
struct classic_protocol *classic_protocols_copy(const struct classic_protocol *protocols, size_t n);
/* These copy. False: no memory, and nothing changed. */
bool classic_member_set_protocols(struct classic_group *g, struct classic_member *m,
                                  const struct classic_protocol *protocols, size_t n);
bool classic_member_set_assignment(struct classic_group *g, struct classic_member *m,
                                   struct classic_data assignment);
bool classic_member_has_protocols(const struct classic_member *m,
                                  const struct classic_protocol *protocols, size_t n);

/* All members but `except`, which may be NULL, support it. */
bool classic_all_support(const struct classic_group *g, const char *protocol,
                         const struct classic_member *except);
/* Each member votes for its first protocol that all support. The group must have members. */
const char *classic_elect_protocol(const struct classic_group *g);

#endif
