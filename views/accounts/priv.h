/* Internals of the accounts view, shared by its files. The table of keys is in accounts.c. */
#ifndef VIEWS_ACCOUNTS_PRIV_H
#define VIEWS_ACCOUNTS_PRIV_H

#include "proto/accounts.pb-c.h"
#include "views/accounts/accounts.h"
#include "views/values.h"

#define ACCOUNT_TOKEN_PREFIX "wt_"

/* The name has no NUL. */
struct view_key account_key(char kind, const char *name);

int account_user_get(struct fold_txn *txn, const char *name, struct account_user *ret);
int account_user_put(struct fold_txn *txn, const struct account_user *u);

/* One record being folded. Its functions set a verdict and return 0, or return an error of the
 * store. */
struct account_fold {
    struct fold_txn *txn;
    const struct fold_record *record;
    struct account_outcome *outcome;
    enum verdict verdict;
};
/* Sets *ret. On failure the verdict has the reason, or the return value. */
int account_user_require(struct account_fold *f, const char *name, struct account_user *ret);

/* --- tokens.c --- */
int account_fold_token_issue(struct account_fold *f, const Weir__TokenIssue *m);
int account_fold_token_revoke(struct account_fold *f, const Weir__TokenRevoke *m);
int account_fold_sessions_end(struct account_fold *f, const Weir__SessionsEnd *m);
int account_revoke_all(struct account_fold *f, struct account_user *user);

/* --- roles.c, follow.c, invites.c --- */
int account_fold_role_set(struct account_fold *f, const Weir__RoleSet *m);
int account_fold_follow_set(struct account_fold *f, const Weir__FollowSet *m);
int account_unfollow_all(struct account_fold *f, const char *user);
int account_fold_invite_create(struct account_fold *f, const Weir__InviteCreate *m);
int account_fold_invite_use(struct account_fold *f, const Weir__InviteUse *m);

/* Parses the name in a secret: `prefix` name `_` random. */
bool account_secret_name(const char *secret, const char *prefix, char ret_name[NAME_LEN_MAX + 1]);

#endif
