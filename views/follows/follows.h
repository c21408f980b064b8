/* Who follows which channel. From rules level 13 on, `lifecycle` has each follow twice: in the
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
 * FollowCheck makes the user's side deliver a follow again, whatever its state. Tasks write it
 * where the sides may differ: for a provisional version, and for all follows in a new era.
 *
 * `accounts` has the earlier follows, and takes no new ones. nodes/api/follows/mover.h imports them
 * on both sides, and then drops them. Until then, an earlier follow counts on a side that has no
 * state of its own for it. Each change names the earlier follow, and imports it first.
 *
 * Queries return 0, WEIR_EUNAVAILABLE (this node lacks the partition), or an error of the store.
 * Loop thread of the views. */
#ifndef VIEWS_FOLLOWS_FOLLOWS_H
#define VIEWS_FOLLOWS_FOLLOWS_H

#include "proto/lifecycle.pb-c.h"
#include "views/accounts/accounts.h"

#define FOLLOWS_RULES       VIEW_RULES_13
#define FOLLOWS_TASK_ID     1
#define FOLLOWS_DELIVERY_MS 5000
#define FOLLOWS_RECORD_MAX  256 /* names in one record */
#define FOLLOWS_SLICE_MAX   128
#define FOLLOWS_DAY_MS      INT64_C(86400000) /* an ended follow is kept for at least that long */
#define FOLLOWS_ERA_OFFSETS (INT64_C(1) << 32)

/* For the record of the user's side at this offset. Pure. */
static inline int64_t follows_provisional_version(int64_t offset)
{
    return 2 * offset;
}
static inline int64_t follows_version(int64_t offset)
{
    return follows_provisional_version(offset) + 1;
}

static inline bool follows_is_provisional(int64_t version)
{
    return version > 0 && version % 2 == 0;
}
/* The number of a time's day, from 1 on. Pure. */
static inline int64_t follows_day(int64_t ms)
{
    return ms > 0 ? ms / FOLLOWS_DAY_MS + 1 : 1;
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
/* The ended follows that this side still keeps, by name, behind `after`. The time is their end. */
int follows_ended(struct views *views, enum follow_side side, const char *owner, const char *after,
                  follows_cb cb, void *data);

/* --- Sweeps of a partition (sweep.c) --- */

/* A restore or a recovery skips offsets, and so begins a new era. The first one is 0. */
int64_t follows_era(const struct views *views, uint32_t partition);

struct follows_sweep {
    int64_t era;
    enum follow_side side;
    struct follow_names after;
    bool is_done;
};
/* The last FollowsSweep under this name; zeroes without one. */
int follows_sweep_get(struct views *views, const char *name, struct follows_sweep *ret_sweep);
/* The present follows behind the sweep's place, on its side. `account_ms` is 0 on a channel's. */
typedef int (*follows_sweep_cb)(void *data, const struct follow_names *names, int64_t account_ms);
int follows_sweep_next(struct views *views, uint32_t partition, const struct follows_sweep *sweep,
                       follows_sweep_cb cb, void *data);

#endif
