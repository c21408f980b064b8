/* A user's share of a partition of `groups`. A group counts for the user of its last commit, and
 * without offsets for the user who has opened it. A user may take three quarters of what the others
 * leave, so some room remains for the next. Pure. */
#ifndef NODES_BROKER_GROUPS_USAGE_H
#define NODES_BROKER_GROUPS_USAGE_H

#include "nodes/broker/access/session.h"

#define GROUP_USERS (ACCESS_USERS_MAX + 1)

struct group_usage {
    size_t groups, offsets, bytes;
};

/* Below GROUP_USERS. All clients without a user are 0. */
uint16_t group_user_of(const struct access_session *session);
/* The user of a record; 0 if it is out of range. */
uint16_t group_user_stored(uint32_t user);
/* The user, who has `own` of `total`, may add `more`. */
bool group_share_allows(size_t own, size_t total, size_t more, size_t limit);
void group_usage_add(struct group_usage *sum, const struct group_usage *part);
void group_usage_subtract(struct group_usage *sum, const struct group_usage *part);

#endif
