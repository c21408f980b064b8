/* Shared by the files of follows.
 *
 * An ended follow leaves a key, so that a late record can't bring it back. On the user's side, only
 * an import can be late, so only imported follows leave one. TASK_FORGET_FOLLOWS deletes them. */
#ifndef VIEWS_FOLLOWS_PRIV_H
#define VIEWS_FOLLOWS_PRIV_H

#include "proto/lifecycle.pb-c.h"
#include "views/follows/follows.h"
#include "views/follows/tables.h"
#include "views/lifecycle/priv.h"

/* --- state.c: 0, or an error of the store --- */

/* By side. A key is the owner, and then the other name. */
extern const struct follow_tables {
    const struct view_table *present, *ended, *totals; /* a present follow hides an ended one */
} follow_tables[];
/* Decodes an entry with such a key and a FollowState. */
int follow_stored_take(const struct stored_key *kv, const char **ret_other,
                       Weir__FollowState **ret_state);

/* True for the names of one record. */
bool follows_names_valid(char *const *names, size_t n);

/* One follow on one side. The caller sets the first five members. */
struct follow {
    struct fold_txn *txn;
    enum follow_side side;
    const char *owner, *other;
    int64_t now_ms;   /* only for a change */
    bool is_known;    /* this side has a state for it */
    int64_t since_ms; /* 0: it is not present */
    int64_t version;
};
int follow_load(struct follow *follow);
int follow_store(struct follow *follow, int64_t since_ms, int64_t version);
/* Does nothing if the follow is known, or `earlier_ms` is 0. */
int follow_import(struct follow *follow, int64_t earlier_ms);

int follow_totals_get(struct fold_txn *txn, enum follow_side side, const char *owner,
                      Weir__FollowTotals **ret_totals);
/* The present follows, with those of `accounts` that are not imported yet. */
uint64_t follow_totals_count(const Weir__FollowTotals *totals, uint64_t n_earlier);

/* --- Folds: a verdict, or an error of the store --- */

/* user.c. The event's detail is the resulting since_ms, also with VERDICT_DUPLICATE. A follow
 * above ACCOUNT_FOLLOWS_MAX is accepted, with the detail 0. */
int follows_fold_change(struct lifecycle_fold *f, const Weir__FollowChange *m);
int follows_fold_confirm(struct lifecycle_fold *f, const Weir__FollowsConfirm *m);
int follows_fold_check(struct lifecycle_fold *f, const Weir__FollowCheck *m);
int follows_fold_erase(struct lifecycle_fold *f, const Weir__FollowsErase *m);
/* Lets the user's side belong to this account. VERDICT_NOT_FOUND: it is deleted. */
int follows_enter_account(struct lifecycle_fold *f, int64_t account_ms);
/* channel.c */
int follows_fold_follower(struct lifecycle_fold *f, const Weir__FollowerChange *m);
/* import.c */
int follows_fold_import(struct lifecycle_fold *f, const Weir__FollowsImport *m);
/* ended.c */
int follows_fold_forget(struct lifecycle_fold *f, const Weir__FollowsForget *m);
/* Keeps the key of an ended follow, until a task deletes it. */
int follow_keep_ended(const struct follow *follow, int64_t version);
/* sweep.c */
int follows_fold_sweep(struct lifecycle_fold *f, const Weir__FollowsSweep *m);

#endif
