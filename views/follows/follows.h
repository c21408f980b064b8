/* Who follows which channel. From rules level 14 on, `lifecycle` has each follow twice: in the
 * partition of the user's name, and in that of the channel. Only their homes can read them.
 *
 *     the user's partition                       the channel's partition
 *     FollowChange: decided; undelivered   --->  FollowerChange: counted; event in the outbox
 *     FollowsConfirm: delivered            <---
 *
 * The request writes all three. FollowChange also requests TASK_DELIVER_FOLLOWS, which writes the
 * other two if they are missing after FOLLOWS_DELIVERY_MS. The offset of FollowChange gives the
 * change its version, so repeated and late deliveries do no harm.
 *
 * If the user's homes don't answer, the request delivers the change that it expects, with a
 * provisional version. The task replaces that with their decision when they are back.
 *
 * `accounts` has the earlier follows, and takes no new ones. nodes/api/follows/mover.h imports them
 * on both sides, and then drops them. Until then, an earlier follow counts on a side that has no
 * state of its own for it. Each change names the earlier follow, and imports it first.
 *
 * Queries return 0, WEIR_EUNAVAILABLE (this node lacks the partition), or an error of the store.
 * Loop thread of the views. */
#ifndef VIEWS_FOLLOWS_FOLLOWS_H
#define VIEWS_FOLLOWS_FOLLOWS_H

#include "views/accounts/accounts.h"

#define FOLLOWS_RULES       VIEW_RULES_14
#define FOLLOWS_TASK_ID     1
#define FOLLOWS_DELIVERY_MS 5000
#define FOLLOWS_RECORD_MAX  256 /* names in a FollowsImport or a FollowsConfirm */
#define FOLLOWS_SLICE_MAX   128

/* For the record of the user's side at this offset. Pure. */
static inline int64_t follows_provisional_version(int64_t offset)
{
    return 2 * offset;
}
static inline int64_t follows_version(int64_t offset)
{
    return follows_provisional_version(offset) + 1;
}

/* True once `accounts` refuses this user's follows. */
bool follows_are_divided(const struct views *views, const char *user);

/* `owner` is the user or the channel whose side is read, and `other` the opposite one.
 * WEIR_ENOTFOUND: there is no such follow. */
int follows_since(struct views *views, enum follow_side side, const char *owner, const char *other,
                  int64_t *ret_since_ms);
int follows_count(struct views *views, enum follow_side side, const char *owner, uint64_t *ret_n);

/* A non-zero result of cb ends the walk and is returned. */
typedef int (*follows_cb)(void *data, const char *other, int64_t since_ms);
/* The next follows by name, at most `max`. `after` starts as "", and advances to each name for
 * which cb returns 0. 1: there may be more. WEIR_EUNAVAILABLE also for a channel whose earlier
 * followers are not indexed yet. */
int follows_slice(struct views *views, enum follow_side side, const char *owner,
                  char after[NAME_LEN_MAX + 1], unsigned max, follows_cb cb, void *data);
/* All channels that a user follows, by name. */
int follows_of_user(struct views *views, const char *user, follows_cb cb, void *data);
/* Newest first, without earlier follows that are not imported yet. */
int follows_newest(struct views *views, const char *channel, follows_cb cb, void *data);

/* The user's changes that their channels may lack. `since_ms` is 0 for an ended follow. */
typedef int (*follows_change_cb)(void *data, const char *channel, int64_t since_ms,
                                 int64_t version);
int follows_undelivered(struct views *views, const char *user, follows_change_cb cb, void *data);

#endif
