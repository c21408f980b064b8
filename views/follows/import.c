/* The fold of follows that move here from `accounts`. They cause no events. */
#include "views/follows/priv.h"

static bool is_valid(const Weir__FollowsImport *m)
{
    for (size_t i = 0; i < m->n_since_ms; i++) {
        if (m->since_ms[i] < 0) {
            return false;
        }
    }
    return m->n_since_ms == m->n_names && follows_names_valid(m->names, m->n_names);
}

int follows_fold_import(struct lifecycle_fold *f, const Weir__FollowsImport *m)
{
    enum follow_side side = m->of_channel ? FOLLOWS_OF_CHANNEL : FOLLOWS_OF_USER;
    if (!is_valid(m)) {
        return VERDICT_MALFORMED;
    }
    int rc = side == FOLLOWS_OF_USER ? follows_enter_account(f, m->account_ms) : 0;
    for (size_t i = 0; rc == 0 && i < m->n_names; i++) {
        struct follow follow = {
            .txn = f->txn, .side = side, .owner = f->name, .other = m->names[i]};
        rc = follow_load(&follow);
        if (rc == 0) {
            rc = follow_import(&follow, m->since_ms[i]);
        }
    }
    return rc;
}
