/* Invitations: codes with which people sign up, join a group, or both. Only a code's hash is
 * stored. Errors and callbacks are as in accounts.h.
 *
 * A group's invitation is in the group's partition, so one fold counts the use and adds the member.
 * A use belongs to a name, and repeating a record never takes a second one. A sign-up reserves its
 * use first, because a name without an account is never a member.
 *
 * An invitation admits nobody who was removed from the group after its creation. */
#ifndef VIEWS_ACCOUNTS_INVITES_H
#define VIEWS_ACCOUNTS_INVITES_H

#include "views/accounts/groups.h"

#define INVITE_USES_MAX   USER_GROUP_MEMBERS_MAX
#define GROUP_INVITES_MAX 20 /* that have not expired */

struct account_invite {
    uint8_t hash[ACCOUNT_HASH_SIZE];
    int64_t expires_ms;
    char by[NAME_LEN_MAX + 1];
    uint32_t n_uses, n_used;
    uint64_t group;                 /* 0: it only allows a sign-up */
    char channel[NAME_LEN_MAX + 1]; /* that it opens; may be "" */
    bool is_of_operator;
    int64_t offset;              /* of its creation; only with a group */
    char user[NAME_LEN_MAX + 1]; /* who has used one for a single sign-up; else "" */
};

/* It may have expired. */
int accounts_invite(struct views *views, const uint8_t hash[ACCOUNT_HASH_SIZE],
                    struct account_invite *ret);
/* Those that have not expired. `group` 0: those without a group. Each partition has them by
 * their expiry, and a callback's WEIR_ENOTFOUND skips the rest of one. */
typedef int (*accounts_invite_cb)(void *data, const struct account_invite *invite);
int accounts_invites(struct views *views, uint64_t group, int64_t now_ms, accounts_invite_cb cb,
                     void *data);

/* The users who were removed from a group at the offset `from` or later, and not added again. */
typedef int (*accounts_removal_cb)(void *data, const struct account_group *group, const char *user);
int accounts_removals(struct views *views, uint32_t partition, int64_t from, accounts_removal_cb cb,
                      void *data);

#endif
